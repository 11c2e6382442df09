# SPDX-License-Identifier: Apache-2.0
# All texts for other programs, and the function that fills them in. They are built into the binary,
# so that a node needs no other files. So are the page and the guest's agent.
set(SF_TEXTS backup.xml dnsmasq.conf domain.xml egress.nft gateway.nft guest.nft images.conf)
set(SF_FIXED_TEXTS any_address.nft bridges.nft database.nft gateway_guard.nft mesh.nft ports.nft public.nft
    connections.nft publish.nft shield.nft dnsmasq6.conf forwarding6.nft gateway6.nft guest6.nft lan_guest.nft
    lan_guard.nft isolated.nft sources.nft self_test.xml)

set(builtin ${CMAKE_CURRENT_BINARY_DIR}/builtin_texts.cc)
list(TRANSFORM SF_TEXTS PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE text_paths)
sf_embed(BuiltinTexts ${builtin} ${text_paths})

set(fixed ${CMAKE_CURRENT_BINARY_DIR}/fixed_texts.cc)
list(TRANSFORM SF_FIXED_TEXTS PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE fixed_paths)
sf_embed(FixedTexts ${fixed} ${fixed_paths})

set(dashboard ${CMAKE_CURRENT_BINARY_DIR}/dashboard_texts.cc)
file(GLOB dashboard_paths CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/node/web/*.*)
sf_embed(DashboardTexts ${dashboard} ${dashboard_paths})

set(guest ${CMAKE_CURRENT_BINARY_DIR}/guest_texts.cc)
sf_embed(GuestTexts ${guest} ${PROJECT_SOURCE_DIR}/images/agent/guest_agent.py ${PROJECT_SOURCE_DIR}/images/agent/guest_agent.sh
    ${PROJECT_SOURCE_DIR}/images/machine_id.sh
    ${PROJECT_SOURCE_DIR}/images/name_servers.sh
    ${PROJECT_SOURCE_DIR}/images/rsa_host_key.sh)

sf_library(sf_templates render.cc xml_text.cc ${builtin} ${fixed} ${dashboard} ${guest})
target_link_libraries(sf_templates PUBLIC sf_base)
