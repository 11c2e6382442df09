# SPDX-License-Identifier: Apache-2.0
# The help of sf and sf-node, their manual pages, and docs/reference.md.

set(notes ${CMAKE_CURRENT_BINARY_DIR}/help_notes.cc)
sf_embed(HelpNotes ${notes} ${CMAKE_CURRENT_SOURCE_DIR}/notes.md)

sf_library(sf_help formats.cc help.cc page.cc ${notes})
target_link_libraries(sf_help PUBLIC sf_common PRIVATE CLI11::CLI11)

if(NOT SF_CLIENT_ONLY)
  add_custom_target(reference
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/print-reference $<TARGET_FILE:sf> $<TARGET_FILE:sf-node>
            > ${PROJECT_SOURCE_DIR}/docs/reference.md
    VERBATIM)
endif()
