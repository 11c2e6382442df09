// SPDX-License-Identifier: Apache-2.0
#include "compute/apparmor.h"

#include <string>

#include "compute/xml_document.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::compute {
namespace {

constexpr const char* kConfined = "<seclabel type='dynamic' model='apparmor'/>";

std::string NicOfModel(const std::string& model, const std::string& more = "") {
  return "<interface><model type='" + model + "'/>" + more + "</interface>";
}

std::string DriverOfPlugged(const std::string& nic, const std::string& present,
                            const std::string& label = kConfined) {
  const std::string domain = "<domain><devices>" + present + "</devices>" + label + "</domain>";
  return XmlDocument(WithPermittedDriver(nic, domain)).Value("/interface/driver/@name");
}

TEST_CASE("RemoveAppArmorProfile: leaves the profiles of other domains") {
  const test::TestDirectory profiles;
  for (const char* const name : {"libvirt-a", "libvirt-a.files", "libvirt-ab", "TEMPLATE.qemu"})
    test::WriteFile(profiles / name, "");
  RemoveAppArmorProfile("a", profiles.path());
  CHECK(test::FilesBelow(profiles.path()).size() == 2);
  CHECK(std::filesystem::exists(profiles / "libvirt-ab"));
  CHECK(std::filesystem::exists(profiles / "TEMPLATE.qemu"));
}

TEST_CASE("WithPermittedDriver: a NIC does without vhost-net only if AppArmor would deny it") {
  const std::string virtio = NicOfModel("virtio");
  CHECK(DriverOfPlugged(virtio, "") == "qemu");
  CHECK(DriverOfPlugged(virtio, NicOfModel("e1000")) == "qemu");
  CHECK(DriverOfPlugged(virtio, NicOfModel("virtio", "<driver name='qemu'/>")) == "qemu");
  CHECK(DriverOfPlugged(NicOfModel("virtio", "<driver queues='2'/>"), "") == "qemu");
  CHECK(DriverOfPlugged(virtio, virtio).empty());
  CHECK(DriverOfPlugged(virtio, "", "<seclabel model='dac'/>").empty());
  CHECK(DriverOfPlugged(NicOfModel("e1000"), "").empty());
}

}  // namespace
}  // namespace sf::compute
