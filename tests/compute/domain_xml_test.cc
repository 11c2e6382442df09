// SPDX-License-Identifier: Apache-2.0
#include "compute/domain_xml.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "tests/catch.h"

namespace {

using namespace sf::compute;
using Catch::Matchers::Contains;

DomainSpec Spec() {
  DomainSpec spec;
  spec.id = sf::InstanceId("0c44e1f2-1d2c-4b0f-9a55-5b8d5e2f2a10");
  spec.title = "web1";
  spec.cluster_id = "5f0c2f4e-0000-4000-8000-000000000001";
  spec.cpus = 3;
  spec.memory_mib = 256;
  spec.disks = {{"/srv/i/vda.qcow2", "qcow2", {"vda", Bus::kVirtio, DiskType::kDisk}},
                {"/srv/i/config.iso", "raw", {"vdb", Bus::kVirtio, DiskType::kDisk}, true, false}};
  spec.disks[0].backing = "/srv/base.qcow2";
  spec.console = {"192.0.2.1", 31000};
  spec.console_log = "/srv/i/console.log";
  spec.vdi = {"127.0.0.1", 31001};
  spec.side_channels = {{"sf-agent", "/srv/i/sf-agent"}};
  return spec;
}

std::string Xml(const DomainSpec& spec) {
  return DomainXml(spec, sf::Templates::Load({}).value()).value();
}

std::string Quoted(const std::string& text) {
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

/// The result of `query` on `xml`, by an independent parser.
std::string XPath(const std::string& xml, const std::string& query) {
  char path[] = "/tmp/sf-domain-XXXXXX";
  const int fd = mkstemp(path);
  REQUIRE(fd >= 0);
  close(fd);
  std::ofstream(path) << xml;
  const std::string command = "xmllint --xpath " + Quoted(query) + " " + path;
  FILE* pipe = popen(command.c_str(), "r");
  REQUIRE(pipe != nullptr);
  std::string out;
  for (int c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe)) out += static_cast<char>(c);
  const int status = pclose(pipe);
  std::remove(path);
  REQUIRE(status == 0);
  if (out.ends_with('\n')) out.pop_back();
  return out;
}

}  // namespace

TEST_CASE("DomainXml: contains the values of the spec") {
  const std::string xml = Xml(Spec());
  CHECK(XPath(xml, "string(/domain/@type)") == "qemu");
  CHECK(XPath(xml, "string(/domain/name)") == "sf-5f0c2f4e-0c44e1f2-1d2c-4b0f-9a55-5b8d5e2f2a10");
  CHECK(XPath(xml, "string(//*[local-name()='cluster'])") == Spec().cluster_id);
  CHECK(XPath(xml, "string(//disk[2]/target/@dev)") == "vdb");
  CHECK(XPath(xml, "count(//disk[2]/readonly) + 10 * count(//disk[1]/readonly)") == "1");
  CHECK(XPath(xml, "concat(//disk[1]/boot/@order, count(//disk[2]/boot))") == "10");
  CHECK(XPath(xml, "string(//serial/source/@service)") == "31000");
  CHECK(XPath(xml, "string(//channel/target/@name)") == "sf-agent");
  CHECK(XPath(xml, "string(//cpu/@mode)") == "maximum");
  CHECK(XPath(xml, "concat(//topology/@sockets, ' of ', //topology/@cores)") == "1 of 3");
  CHECK(XPath(xml, "string(//tb-cache)") == "128");
  CHECK(XPath(xml, "count(/domain/memoryBacking/nosharepages)") == "1");
  CHECK(XPath(xml, "count(//interface)") == "0");
}

TEST_CASE("DomainXml: the part for one NIC can be extracted, to plug it in") {
  DomainSpec spec = Spec();
  spec.interfaces = {{"sf-1", "02:00:00:00:00:01"}, {"sf-2", "02:00:00:00:00:02"}};
  const std::string part = InterfaceXml(Xml(spec), "02:00:00:00:00:02").value();
  CHECK(XPath(part, "string(/interface/target/@dev)") == "sf-2");
  CHECK(XPath(part, "string(/interface/mac/@address)") == "02:00:00:00:00:02");
  CHECK(InterfaceXml(Xml(spec), "02:00:00:00:00:03").error().code == sf::Code::kInvalid);
}

TEST_CASE("WithNicsAsIn: a NIC keeps its PCI address, also if the title is its MAC address") {
  DomainSpec spec = Spec();
  spec.title = "02:00:00:00:00:02";
  spec.interfaces = {{"sf-1", "02:00:00:00:00:01"}, {"sf-2", "02:00:00:00:00:02"}};
  const std::string xml =
      WithNicsAsIn(Xml(spec),
                   "<domain><devices><interface><mac address='02:00:00:00:00:02'/>"
                   "<address type='pci' slot='0x09'/></interface></devices></domain>");
  CHECK(XPath(xml, "count(//interface/address)") == "1");
  CHECK(XPath(xml, "string(//interface[2]/address/@slot)") == "0x09");
}

TEST_CASE("DomainXml: a KVM guest has the host's CPU and no settings of TCG") {
  DomainSpec spec = Spec();
  spec.virt_type = VirtType::kKvm;
  const std::string xml = Xml(spec);
  CHECK(XPath(xml, "string(/domain/@type)") == "kvm");
  CHECK(XPath(xml, "string(//cpu/@mode)") == "host-passthrough");
  CHECK(XPath(xml, "count(//tcg)") == "0");
}

TEST_CASE("DomainXml: the shared image below a disk is named, and its owner is not changed") {
  const std::string xml = Xml(Spec());
  const std::string below = "/domain/devices/disk[1]/backingStore";
  CHECK(XPath(xml, "string(" + below + "/source/@file)") == "/srv/base.qcow2");
  CHECK(XPath(xml, "string(" + below + "/source/seclabel/@relabel)") == "no");
  CHECK(XPath(xml, "count(/domain/devices/disk[2]/backingStore/*)") == "0");
}

TEST_CASE("DomainXml: only new instances get a tablet, a balloon and enlightenments") {
  DomainSpec spec = Spec();
  spec.virt_type = VirtType::kKvm;
  const std::string added =
      "count(//input | //memballoon[@model='virtio'] | //hyperv | //timer[@name='hypervclock'])";
  CHECK(XPath(Xml(spec), added) == "0");
  spec.new_devices = true;
  CHECK(XPath(Xml(spec), added) == "2");
  spec.hyperv = true;
  CHECK(XPath(Xml(spec), added) == "4");
  spec.virt_type = VirtType::kQemu;
  CHECK(XPath(Xml(spec), added) == "2");
}

TEST_CASE("DomainXml: has CPU shares only if the spec has some") {
  DomainSpec spec = Spec();
  CHECK(XPath(Xml(spec), "count(//cputune)") == "0");
  spec.cpu_shares = 300;
  CHECK(XPath(Xml(spec), "string(/domain/cputune/shares)") == "300");
}

TEST_CASE("DomainXml: the setting for duplicate addresses reaches a guest with either firmware") {
  DomainSpec spec = Spec();
  spec.uefi = GENERATE(false, true);
  CHECK(XPath(Xml(spec), "count(//sysinfo | //smbios)") == "0");
  spec.skips_dad = true;
  CHECK(XPath(Xml(spec), "string(/domain/os/smbios/@mode)") == "sysinfo");
  CHECK_THAT(XPath(Xml(spec), "string(/domain/sysinfo/oemStrings/entry)"),
             Contains("accept_dad=0"));
}

TEST_CASE("DomainXml: under KVM, nested virtualization is withheld for either vendor's CPU") {
  DomainSpec spec = Spec();
  spec.virt_type = GENERATE(VirtType::kKvm, VirtType::kQemu);
  const char* const disabled =
      "count(/domain/cpu/feature[@policy='disable'][@name='vmx' or @name='svm'])";
  CHECK(XPath(Xml(spec), disabled) == "0");
  spec.nested_virtualization = false;
  CHECK(XPath(Xml(spec), disabled) == (spec.virt_type == VirtType::kKvm ? "2" : "0"));
}

TEST_CASE("DomainXml: all disks share one limit") {
  DomainSpec spec = Spec();
  CHECK(XPath(Xml(spec), "count(//iotune)") == "0");
  spec.iops = 300;
  CHECK(XPath(Xml(spec), "count(//disk/iotune[total_iops_sec=300][group_name='all'])") == "2");
}

TEST_CASE("DomainXml: special characters in values are escaped") {
  const std::string evil = "</title><os/>'\"&{{uuid}}]]><!--\n\xf0\x9f\x98\x80";
  DomainSpec spec = Spec();
  spec.title = evil;
  spec.disks[0].path = evil;
  const std::string xml = Xml(spec);
  CHECK(XPath(xml, "string(/domain/title)") == evil);
  CHECK(XPath(xml, "string(//disk[1]/source/@file)") == evil);
  CHECK(XPath(xml, "count(/domain/os)") == "1");
}

TEST_CASE("DomainXml: a NUL in a value is refused, and the error names the value") {
  DomainSpec spec = Spec();
  spec.title = std::string("a\0b", 3);
  const auto xml = DomainXml(spec, sf::Templates::Load({}).value());
  REQUIRE_FALSE(xml);
  CHECK_THAT(xml.error().message, Contains("title"));
}

TEST_CASE("DomainXml: only the necessary controllers are added") {
  DomainSpec spec = Spec();
  CHECK(XPath(Xml(spec), "string(//controller[@type='usb']/@model)") == "none");
  CHECK(XPath(Xml(spec), "count(//controller[@type='scsi'])") == "0");
  spec.disks[0].device = {"sda", Bus::kScsi, DiskType::kDisk};
  spec.disks[1].device = {"sdb", Bus::kUsb, DiskType::kDisk};
  CHECK(XPath(Xml(spec), "string(//controller[@type='usb']/@model)") == "qemu-xhci");
  CHECK(XPath(Xml(spec), "string(//controller[@type='scsi']/@model)") == "virtio-scsi");
  CHECK(XPath(Xml(spec), "string(//disk[1]/address/@target)") == "0");
}

/// Checks an operator's own domain.xml.
sf::Result<void> CheckOwn(const std::string& text, std::string& path,
                          sf::Architecture architecture = sf::Architecture::kAmd64) {
  char folder[] = "/tmp/sf-template-XXXXXX";
  REQUIRE(mkdtemp(folder) != nullptr);
  path = std::string(folder) + "/domain.xml";
  std::ofstream(path) << text;
  auto checked = CheckDomainTemplate(sf::Templates::Load(folder).value(), architecture);
  std::remove(path.c_str());
  rmdir(folder);
  return checked;
}

TEST_CASE("CheckDomainTemplate: finds an unknown name in every section") {
  for (const auto architecture : {sf::Architecture::kAmd64, sf::Architecture::kArm64})
    CHECK(CheckDomainTemplate(sf::Templates::Load({}).value(), architecture));
  const auto* text =
      GENERATE("{{nmae}}", "{{#uefi}}{{nmae}}{{/uefi}}", "{{^uefi}}{{nmae}}{{/uefi}}",
               "{{#disks}}{{#read_only}}{{nmae}}{{/read_only}}{{/disks}}",
               "{{#cpu_shares}}{{nmae}}{{/cpu_shares}}", "{{#skips_dad}}{{nmae}}{{/skips_dad}}",
               "{{#interfaces}}{{nmae}}{{/interfaces}}");
  std::string path;
  const auto checked = CheckOwn(text, path);
  REQUIRE_FALSE(checked);
  CHECK_THAT(checked.error().message, Contains("nmae") && Contains(path));
}

TEST_CASE("CheckDomainTemplate: a NIC without the tap device that has the rules is refused") {
  const auto* text = GENERATE(
      "{{#interfaces}}<interface type='network'><mac address='{{mac}}'/></interface>"
      "{{/interfaces}}",
      "{{#interfaces}}<interface><target dev='{{tap}}'/></interface>{{/interfaces}}");
  std::string path;
  const auto checked = CheckOwn(text, path);
  REQUIRE_FALSE(checked);
  CHECK_THAT(checked.error().message, Contains("<target dev='{{tap}}' managed='no'/>"));
}

TEST_CASE("DomainXml: secure boot needs UEFI and q35") {
  DomainSpec spec = Spec();
  spec.secure_boot = true;
  const sf::Templates templates = sf::Templates::Load({}).value();
  CHECK(DomainXml(spec, templates).error().code == sf::Code::kInvalid);
  spec.uefi = true;
  CHECK_FALSE(DomainXml(spec, templates));
  spec.machine = Machine::kQ35;
  spec.nvram = "/srv/i/nvram";
  CHECK(XPath(Xml(spec), "string(//feature[@name='secure-boot']/@enabled)") == "yes");
}

TEST_CASE("DomainXml: an arm64 guest has UEFI and a virtio card, and nothing of a PC") {
  DomainSpec spec = Spec();
  spec.architecture = sf::Architecture::kArm64;
  spec.machine = Machine::kVirt;
  spec.nvram = "/srv/i/nvram";
  spec.virt_type = GENERATE(VirtType::kKvm, VirtType::kQemu);
  const std::string xml = Xml(spec);
  CHECK(XPath(xml, "concat(//os/type/@arch, ' ', //os/type/@machine)") == "aarch64 virt");
  CHECK(XPath(xml, "concat(//os/@firmware, ' ', //os/nvram)") == "efi /srv/i/nvram");
  CHECK(XPath(xml, "string(//video/model/@type)") == "virtio");
  CHECK(XPath(xml, "string(//gic/@version)") == (spec.virt_type == VirtType::kKvm ? "host" : "3"));
  CHECK(XPath(xml, "count(//apic | //timer | //cpu/feature)") == "0");
  CHECK(XPath(xml, "count(//cpu | //features | //clock)") == "3");
}

TEST_CASE("DomainXml: an amd64 guest has nothing of arm64, and no NVRAM without UEFI") {
  DomainSpec spec = Spec();
  spec.nvram = "/srv/i/nvram";
  const std::string xml = Xml(spec);
  CHECK(XPath(xml, "concat(//os/type/@arch, ' ', //video/model/@type)") == "x86_64 cirrus");
  CHECK(XPath(xml, "count(//gic | //controller[@type='pci'] | //input | //nvram)") == "0");
}

TEST_CASE("CheckDomainTemplate: a copy without the lines for arm64 serves only amd64") {
  const std::string text =
      "<type arch='x86_64'/>{{#interfaces}}<target dev='{{tap}}' managed='no'/>{{/interfaces}}";
  std::string path;
  CHECK(CheckOwn(text, path));
  CHECK_THAT(CheckOwn(text, path, sf::Architecture::kArm64).error().message,
             Contains("is missing the sections {{#arm64}}"));
}

TEST_CASE("DomainXml: only virtio disks use the I/O thread") {
  DomainSpec spec = Spec();
  spec.disks[1].device = {"sda", Bus::kScsi, DiskType::kDisk};
  const std::string xml = Xml(spec);
  CHECK(XPath(xml, "string(/domain/iothreads)") == "1");
  CHECK(XPath(xml, "string(//disk[1]/driver/@iothread)") == "1");
  CHECK(XPath(xml, "count(//@iothread)") == "1");
}

TEST_CASE("CopyXml: only a copy since a checkpoint is incremental") {
  const auto since = [](const std::string& checkpoint) {
    const auto xml = CopyXml({{"vda", "/srv/i/copy"}}, sf::Templates::Load({}).value(), checkpoint);
    return XPath(xml.value(), "concat(count(//incremental), ':', //incremental)");
  };
  CHECK(since("") == "0:");
  CHECK(since("base") == "1:base");
}

TEST_CASE("DomainXml: forbids suspend to RAM where QEMU offers it") {
  DomainSpec spec = Spec();
  CHECK(XPath(Xml(spec), "string(/domain/pm/suspend-to-mem/@enabled)") == "no");
  spec.architecture = sf::Architecture::kArm64;
  CHECK(XPath(Xml(spec), "count(/domain/pm)") == "0");
}
