// SPDX-License-Identifier: Apache-2.0
#include "node/types/side_channels.h"

#include "tests/catch.h"

namespace sf {
namespace {

using Channels = std::vector<std::string>;

TEST_CASE("Side channels: either name gives the port of the agent, once") {
  CHECK(HasAgentChannel({"sf-agent"}));
  CHECK(HasAgentChannel(Channels{"log", "sf-agent2"}));
  CHECK_FALSE(HasAgentChannel({"log"}));
  CHECK(SerialPorts({"sf-agent2"}) == Channels{"sf-agent2", "sf-agent"});
  CHECK(SerialPorts(Channels{"sf-agent", "sf-agent2"}) == Channels{"sf-agent", "sf-agent2"});
  CHECK(SerialPorts({"log"}) == Channels{"log"});
}

TEST_CASE("Side channels: a name that is given twice is one port, because QEMU refuses two") {
  CHECK(SerialPorts(Channels{"log", "data", "log"}) == Channels{"log", "data"});
}

}  // namespace
}  // namespace sf
