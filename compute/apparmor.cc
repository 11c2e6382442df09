// SPDX-License-Identifier: Apache-2.0
#include "compute/apparmor.h"

#include <system_error>
#include <utility>

#include "compute/xml_document.h"

namespace sf::compute {

void RemoveAppArmorProfile(const std::string& domain_uuid, const std::filesystem::path& profiles) {
  std::error_code ignored;
  for (const char* const suffix : {"", ".files"})
    std::filesystem::remove(profiles / ("libvirt-" + domain_uuid + suffix), ignored);
}

std::string WithPermittedDriver(std::string nic_xml, const std::string& domain_xml) {
  const std::string virtio = "interface[starts-with(model/@type, 'virtio')]";
  const std::string with_vhost = "/domain/devices/" + virtio + "[not(driver/@name='qemu')]";
  const XmlDocument domain(domain_xml);
  const bool is_confined = !domain.Element("/domain/seclabel[@model='apparmor']").empty();
  if (!is_confined || !domain.Element(with_vhost).empty()) return nic_xml;
  XmlDocument nic(std::move(nic_xml));
  nic.Append("/" + virtio + "[not(driver)]", "<driver/>");
  nic.SetAttribute("/" + virtio + "/driver", "name", "qemu");
  return nic.Text();
}

}  // namespace sf::compute
