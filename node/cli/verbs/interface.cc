// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/verb.h"
#include "node/cli/verbs/ports.h"
#include "node/types/endpoints/interfaces.h"

namespace sf::cli {

Noun InterfaceNoun() {
  const Parameter interface = {"interface", "its UUID; see `sf instance interfaces`"};
  return {
      "interface",
      "NICs of instances",
      nullptr,
      {MakeVerb("show", endpoints::kGetInterface, "Show a NIC.", "show UUID",
                Record({{"UUID", &InterfaceView::uuid},
                        {"Instance", &InterfaceView::instance_uuid},
                        {"Network", &InterfaceView::network_uuid},
                        {"Order", &InterfaceView::order},
                        {"Address", &InterfaceView::ipv4},
                        {"IPv6 address", &InterfaceView::ipv6},
                        {"Floating", &InterfaceView::floating},
                        {"Open ports", &InterfaceView::open_ports},
                        {"Published", &InterfaceView::published},
                        {"MAC", &InterfaceView::mac},
                        {"Model", &InterfaceView::model},
                        {"State", &InterfaceView::state},
                        {"Metadata", &InterfaceView::metadata},
                        {"Open to", &InterfaceView::from, Format::kOptional},
                        {"Admits", &InterfaceView::floating, Format::kAdmitted}}),
                {interface}),
       MakeVerb("float", endpoints::kFloatInterface,
                "Assign a floating address to an interface, or change what is open there.",
                "float UUID --ports 22,443", Nothing(), {interface, OpenPortsFlag(), SourcesFlag()},
                &FloatRequestOf),
       MakeVerb("defloat", endpoints::kDefloatInterface, "Release the floating address.",
                "defloat UUID", Nothing(), {interface}),
       SetMetadataVerb("interface", endpoints::kInterfaceMetadata, "set-metadata UUID role uplink"),
       DeleteMetadataVerb("interface", endpoints::kInterfaceMetadata,
                          "delete-metadata UUID role")}};
}

}  // namespace sf::cli
