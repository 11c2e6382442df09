// SPDX-License-Identifier: Apache-2.0
#include "node/base/pci_device.h"

#include "tests/catch.h"

namespace sf {
namespace {

PciDevice Card(const std::string& bus, const std::string& model, const std::string& serial = "") {
  return {.functions = {{"0000:" + bus + ":00.0", model}, {"0000:" + bus + ":00.1", "10de:22ba"}},
          .serial = serial,
          .is_known_by_slot = serial.empty()};
}

std::string BusesOf(const std::vector<std::string>& models, const std::vector<PciDevice>& devices) {
  std::string buses;
  for (const PciDevice& device : ChooseDevices(models, devices).value_or(std::vector<PciDevice>()))
    buses += device.functions.front().slot.substr(5, 2);
  return buses;
}

TEST_CASE("ReadPciModel: it takes what people copy from lspci and sysfs, but no slot") {
  for (const char* const text : {"10de:2684", "[10DE:2684]", " 0x10de:0x2684\n"})
    CHECK(ReadPciModel(text) == "10de:2684");
  for (const char* const text : {"", "01:00.0", "0000:01:00.0", "10de", "10de:2684,10de:22ba"})
    CHECK_FALSE(ReadPciModel(text));
}

TEST_CASE("ChooseDevices: each model gets a function of its own, from few devices") {
  const std::vector<PciDevice> devices = {Card("01", "10de:2704"), Card("02", "10de:2684"),
                                          Card("03", "10de:2684")};
  CHECK(BusesOf({"10de:22ba", "10de:2684"}, devices) == "02");
  CHECK(BusesOf({"10de:2684", "10de:2684"}, devices) == "0203");
  CHECK(BusesOf({"10de:22ba"}, devices) == "01");
  CHECK(BusesOf({"10de:2704", "10de:2704"}, devices).empty());
}

TEST_CASE("IsSameDevice: only a serial number of its own lets a card change its slot") {
  const std::string model = "10de:2684";
  CHECK(IsSameDevice(Card("01", model), Card("01", model)));
  CHECK_FALSE(IsSameDevice(Card("01", model), Card("02", model)));
  CHECK_FALSE(IsSameDevice(Card("01", model), Card("01", "10de:2704")));
  CHECK(IsSameDevice(Card("01", model, "7"), Card("02", model, "7")));
  CHECK_FALSE(IsSameDevice(Card("01", model, "7"), Card("01", model, "8")));
  PciDevice port = Card("01", model, "7");
  port.functions.front().slot.back() = '2';
  CHECK_FALSE(IsSameDevice(Card("01", model, "7"), port));
  PciDevice twin = Card("02", model, "7");
  twin.is_known_by_slot = true;
  CHECK_FALSE(IsSameDevice(Card("01", model, "7"), twin));
  CHECK_FALSE(IsSameDevice(twin, Card("01", model, "7")));
}

}  // namespace
}  // namespace sf
