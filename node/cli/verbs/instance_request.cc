// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/instance_request.h"

#include <algorithm>
#include <sstream>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/netblock.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/base/typed_value.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/client.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/cli/verbs/ports.h"
#include "node/types/codec.h"
#include "node/types/endpoints/nodes.h"
#include "node/types/image_name.h"
#include "node/types/instance.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr std::int64_t kSmallMemoryMb = 128;

/// The text before the first `separator`, and the text after it; null if there is no separator.
std::pair<std::string, json> Split(const std::string& text, char separator) {
  const std::size_t at = text.find(separator);
  if (at == std::string::npos) return {text, nullptr};
  return {text.substr(0, at), text.substr(at + 1)};
}

/// Converts "size=8,bus=virtio" to an object of texts.
Result<json> ParsePairs(std::string_view flag, const std::string& text) {
  json pairs = json::object();
  std::istringstream parts(text);
  for (std::string part; std::getline(parts, part, ',');) {
    const auto [key, value] = Split(part, '=');
    if (key.empty() || value.is_null()) {
      return Fail(Code::kInvalid, "invalid {} '{}': expected key=value,key=value", flag, text);
    }
    if (Trimmed(value.get<std::string>()).empty())
      return Fail(Code::kInvalid, "{}: {} is empty", flag, key);
    pairs[key] = value;
  }
  return pairs;
}

Result<void> MakeNumber(json& pairs, const char* key) {
  if (pairs.contains(key)) pairs[key] = TRY(WholeNumber(key, pairs[key].get<std::string>()));
  return {};
}

const Parameter kFloated = {
    "-f,--floated NETWORK",
    "NETWORK or NETWORK@ADDRESS; also assigns a floating address, which needs --ports",
    {},
    Type::kMany};
const Parameter kNetworkFlag = {
    "-n,--network",
    "NETWORK or NETWORK@ADDRESS, by name or UUID; NICs from -f come first in the guest",
    {},
    Type::kMany};
const Parameter kNetworkSpec = {"-N,--networkspec SPEC",
                                "network_uuid=NETWORK,address=A,macaddress=M,model=M,float=true; "
                                "NICs from -n come first in the guest",
                                {},
                                Type::kMany};

/// The node cannot insist on ports, because the original's clients send the same requests.
Result<void> AddOpenPorts(const Arguments& given, json& networks) {
  bool uses_flag = false;
  for (json& nic : networks) {
    if (!nic.value("float", false) || nic.contains("open_ports")) continue;
    nic["open_ports"] = TRY(NeededPorts(given));
    uses_flag = true;
  }
  if (uses_flag || !Has(given, "ports")) return {};
  return Fail(Code::kInvalid, "--ports requires a floating address; add -f NETWORK");
}

Result<json> Networks(const Arguments& given) {
  json networks = json::array();
  for (const std::string& text : All(given, "floated"))
    networks.emplace_back(InterfaceOfWord(text))["float"] = true;
  for (const std::string& text : All(given, "network")) networks.push_back(InterfaceOfWord(text));
  for (const std::string& text : All(given, "networkspec")) {
    json spec = TRY(ParsePairs("--networkspec", text));
    if (spec.contains("float")) {
      const auto floats = ToFlag(spec["float"].get<std::string>());
      if (!floats) return Fail(Code::kInvalid, "--networkspec: float must be true or false");
      spec["float"] = *floats;
    }
    networks.push_back(std::move(spec));
  }
  TRY(AddOpenPorts(given, networks));
  return networks;
}

Result<json> Disks(const Arguments& given) {
  json disks = json::array();
  for (const std::string& text : All(given, "disk")) disks.push_back(TRY(DiskOfWord(text)));
  for (const std::string& text : All(given, "diskspec")) {
    json& disk = disks.emplace_back(TRY(ParsePairs("--diskspec", text)));
    if (!disk.contains("size")) continue;
    disk["size"] = TRY(Size("size", disk["size"].get<std::string>(), kGigabyte));
  }
  if (disks.empty())
    return Fail(Code::kInvalid,
                "an instance requires a disk: specify an image, --disk or --diskspec");
  return disks;
}

/// "-" is standard input.
Result<std::string> ReadFile(const std::string& path) {
  constexpr std::size_t kMostBytes = 64 << 20;  // no node can be configured to accept more
  // A job builds its request more than once, but a pipe can be read only once.
  const auto standard_input = [] {
    static const auto bytes = ReadWhole("/dev/stdin", kMostBytes);
    return bytes;
  };
  auto text = path == "-" ? standard_input() : ReadWhole(path, kMostBytes);
  if (!text) text.error().code = Code::kInvalid;
  return text;
}

Result<json> KeyText(const Arguments& given) {
  if (Has(given, "sshkeydata")) return json(Text(given, "sshkeydata"));
  if (!Has(given, "sshkey")) return json();
  const std::string text = TRY(ToUtf8(TRY(ReadFile(Text(given, "sshkey"))), Text(given, "sshkey")));
  if (Trimmed(text).empty())
    return Fail(Code::kInvalid, "SSH key file {} is empty", Text(given, "sshkey"));
  return json(text);
}

Result<json> UserData(const Arguments& given) {
  if (Has(given, "encodeduserdata")) return json(Text(given, "encodeduserdata"));
  if (!Has(given, "userdata")) return json();
  return json(EncodeBase64(TRY(ReadFile(Text(given, "userdata")))));
}

Result<json> Video(const Arguments& given) {
  json video = ToApi(VideoSpec(), Spelling::kShortest);
  if (Has(given, "windows")) video["model"] = kWindowsVideo;
  json chosen = TRY(ParsePairs("--videospec", Text(given, "videospec")));
  TRY(MakeNumber(chosen, "memory"));
  video.update(chosen);
  return video;
}

Result<json> Metadata(const Arguments& given) {
  json metadata = json::object();
  for (const std::string& text : All(given, "metadata")) {
    const auto [key, value] = Split(text, '=');
    if (value.is_null())
      return Fail(Code::kInvalid, "invalid --metadata '{}': expected key=value", text);
    metadata[key] = TRY(MetadataValue(key, value.get<std::string>()));
  }
  return metadata;
}

/// Converts the words after the name, an image or CPUs and memory, to flags.
Result<Arguments> WithFlagsOnly(Arguments given) {
  const auto words = All(given, "image");
  const std::string image = words.empty() ? "" : words.front();
  if (words.size() > 2)
    return Fail(Code::kInvalid, "unexpected argument '{}' (see --help)", words[2]);
  if (words.size() == 2) {
    if (Has(given, "cpus") || Has(given, "memory"))
      return Fail(Code::kInvalid,
                  "specify CPUs and memory either as arguments or as options, not both");
    given.insert({{"cpus", {image}}, {"memory", {words[1]}}});
    given.erase("image");
  } else if (WholeNumber("", image)) {
    return Fail(Code::kInvalid,
                "invalid image '{}'; if it is the number of CPUs, specify the memory after it",
                image);
  } else if (!image.empty()) {
    auto& disks = given["disk"];
    disks.insert(disks.begin(), image);
  }
  const InstanceSettings usual;
  given.insert(
      {{"cpus", {std::to_string(usual.cpus)}}, {"memory", {std::to_string(usual.memory_mb)}}});
  return given;
}

void AddAgentFields(const Arguments& given, json& body) {
  if (auto names = All(given, "side-channel"); !names.empty()) {
    std::erase(names, "");
    body["side_channels"] = names;
  }
  if (Has(given, "agent") || Has(given, "no-agent")) body["agent"] = !Has(given, "no-agent");
}

/// In other tools, --disk sets the size of the first disk.
void HintAtSecondDisk(const Arguments& given, const json& disks) {
  if (All(given, "image").size() != 1 || All(given, "disk").size() != 1 || disks.size() < 2) return;
  if (!disks[0].value("size", json()).is_null() || !TextAt(disks[1], "base").empty()) return;
  Hint(
      fmt::format("--disk {0} adds a second, blank disk; for one disk of that size, use --disk "
                  "{0}@{1} instead of both",
                  Text(given, "disk"), WithoutQueries(Text(given, "image"))));
}

std::vector<Parameter> FirmwareParameters() {
  return {
      {"--uefi",
       "boot with UEFI instead of BIOS (default: only if the first disk needs it)",
       {},
       Type::kSwitch},
      {"--secure-boot", "boot only signed code; needs --uefi", {}, Type::kSwitch},
      {"--nvram-template",
       "UEFI variables: label:NAME from sf image add --nvram, or sf://blob/UUID",
       &InstanceCreate::nvram_template},
      {"--tpm-template",
       "state of the TPM: label:NAME from sf image add --tpm, or sf://blob/UUID; needs --windows",
       &InstanceCreate::tpm_template}};
}

}  // namespace

// The name of a network may contain both separators, so they count only before an address.
json InterfaceOfWord(const std::string& text) {
  const std::size_t at = text.find_last_of("@:");
  if (at == std::string::npos) return {{"network_uuid", text}};
  const std::string address = text.substr(at + 1);
  const bool is_address =
      text[at] == ':' ? IpAddress::Parse(address).has_value()
                      : address == kNoAddress ||
                            (address.contains('.') &&
                             address.find_first_not_of("0123456789./") == std::string::npos);
  if (!is_address) return {{"network_uuid", text}};
  return {{"network_uuid", text.substr(0, at)}, {"address", address}};
}

Result<json> DiskOfWord(const std::string& text) {
  json disk = {{"size", nullptr}, {"base", text}, {"bus", nullptr}, {"type", "disk"}};
  const auto [size, base] = Split(text, '@');  // the first one: a URL may have another
  const bool is_name = base.is_null() && !LooksLikeSize(text);
  if (is_name || size.find_first_of(":/") != std::string::npos) return disk;
  if (text.ends_with('@'))
    return Fail(Code::kInvalid, "the image of disk {} is empty; for a blank disk, omit the @",
                text);
  disk["size"] = TRY(Size("disk size", size, kGigabyte));
  disk["base"] = base;
  return disk;
}

std::vector<Parameter> InstanceParameters() {
  std::vector<Parameter> parameters = {
      {"name", "letters, digits and hyphens; also used as the guest's host name",
       &InstanceCreate::name},
      {"[image | cpus memory]",
       "a name from sf image list, a URL, or a file such as ./disk.qcow2. The instance gets 8 "
       "GB of free disk, your SSH key and the network 'default'. The long form, such as 2 4G, "
       "specifies CPUs and memory, and applies none of these defaults",
       {},
       Type::kMany},
      {"--cpus COUNT", "virtual CPUs (default 1)"},
      {"--memory SIZE", "in MB, or with a unit: 2G (default 1G)"},
      {"-d,--disk",
       "SIZE (GB) for a blank disk, SIZE@IMAGE, or IMAGE; an image is a name from sf image "
       "list, a URL, or a file",
       {},
       Type::kMany},
      {"-D,--diskspec SPEC",
       "size=GB,base=URL,bus=BUS,type=disk|cdrom; disks from -d come first in the guest",
       {},
       Type::kMany},
      kFloated,
      OpenPortsFlag(),
      kNetworkFlag,
      kNetworkSpec,
      {"-i,--sshkey FILE", "SSH public key file to authorize for login"},
      MayBeEmpty({"-I,--sshkeydata KEY", "the SSH public key itself; '' for none"}),
      {"-u,--userdata FILE",
       "file with user data: a script or a cloud-config; - for standard input"},
      {"-U,--encodeduserdata BASE64", "user data in base64"},
      {"-p,--placement NODE", "the node to run on", &InstanceCreate::placed_on},
      {"-V,--videospec SPEC", "model=MODEL,memory=KIB,vdi=spice|vnc|spiceconcurrent"},
      {"-m,--metadata KEY=VALUE", "metadata entry", {}, Type::kMany},
      MayBeEmpty({"-s,--side-channel",
                  "name of a virtio-serial port (default: sf-agent; '' for none)",
                  {},
                  Type::kMany}),
      {"--agent", "start the agent from the config drive (default)", {}, Type::kSwitch},
      {"--no-agent", "do not start the agent", {}, Type::kSwitch},
      {"--device",
       "a PCI device from sf node devices, as VENDOR:PRODUCT, like 10de:2684; with sf group "
       "set, none removes it",
       &InstanceCreate::devices, Type::kMany},
      {"--windows", "secure boot, a TPM, and devices that Windows has drivers for; no agent",
       &InstanceCreate::windows, Type::kSwitch},
      {"--hyperv", "enable Hyper-V enlightenments, for Windows", &InstanceCreate::hyperv,
       Type::kSwitch},
      {"--configdrive TYPE", "openstack-disk or none"}};
  parameters.append_range(FirmwareParameters());
  parameters.insert(parameters.end(),
                    {{"--delete-after DURATION", "delete it after this time: 90m, 8h, 2d",
                      &InstanceCreate::delete_after_s, Type::kSeconds},
                     {"--force", "allow less than 128 MB of memory", {}, Type::kSwitch},
                     NamespaceFlag()});
  return parameters;
}

Result<json> InstanceRequest(const Arguments& typed) {
  const Arguments given = TRY(WithFlagsOnly(typed));
  const std::int64_t memory = TRY(Size("memory", Text(given, "memory"), kMegabyte));
  if (!Has(given, "force") && memory < kSmallMemoryMb) {
    return Fail(
        Code::kInvalid,
        "{} MB of memory is too little for most guests; use --force to create the instance anyway",
        memory);
  }
  // Separate statements: if a TRY in a braced list returns, g++ leaks the elements before it.
  json body;
  body["cpus"] = TRY(WholeNumber("cpus", Text(given, "cpus")));
  body["memory"] = memory;
  body["network"] = TRY(Networks(given));
  body["disk"] = TRY(Disks(given));
  if (Has(given, "image") && body["disk"][0]["size"].is_null()) body["spare_disk"] = kSpareDiskGb;
  body["ssh_key"] = TRY(KeyText(given));
  body["user_data"] = TRY(UserData(given));
  if (Has(given, "videospec")) body["video"] = TRY(Video(given));
  body["metadata"] = TRY(Metadata(given));
  AddAgentFields(given, body);
  if (Has(given, "configdrive")) body["configdrive"] = Text(given, "configdrive");
  if (Has(given, "uefi")) body["uefi"] = true;
  if (Has(given, "secure-boot")) body["secure_boot"] = true;
  // --windows switches these on, unless they are given as false.
  if (Has(given, Negated("uefi"))) body["uefi"] = false;
  if (Has(given, Negated("secure-boot"))) body["secure_boot"] = false;
  if (Has(given, "force")) body["force"] = true;
  return body;
}

Result<void> AddOwnKey(json& body) {
  auto key = EnsureOwnKey();
  if (!key) key.error().message += "; for an instance without a key, pass -I ''";
  body["ssh_key"] = TRY(std::move(key)).text;
  return {};
}

Result<void> AddDefaults(ApiClient& client, const Arguments& given, json& body) {
  HintAtSecondDisk(given, body["disk"]);
  TRY(UploadLocalImages(client, body));
  if (All(given, "image").size() == 2) return {};
  if (body["ssh_key"].is_null() && Text(given, "configdrive") != ToString(ConfigDrive::kNone))
    TRY(AddOwnKey(body));
  if (body["network"].empty()) body["network"].push_back(InterfaceOfWord(kDefaultNetwork));
  return {};
}

Result<json> InstanceChange(const Arguments& given) {
  const auto any = [&given](std::initializer_list<std::string_view> keys) {
    return std::ranges::any_of(keys, [&given](std::string_view key) { return Has(given, key); });
  };
  json body = json::object();
  if (Has(given, "cpus")) body["cpus"] = TRY(WholeNumber("cpus", Text(given, "cpus")));
  if (Has(given, "memory")) body["memory"] = TRY(Size("memory", Text(given, "memory"), kMegabyte));
  if (any({"floated", "ports", "network", "networkspec"})) body["network"] = TRY(Networks(given));
  if (any({"disk", "diskspec"})) body["disk"] = TRY(Disks(given));
  if (any({"sshkey", "sshkeydata"})) body["ssh_key"] = TRY(KeyText(given));
  if (any({"userdata", "encodeduserdata"})) body["user_data"] = TRY(UserData(given));
  AddAgentFields(given, body);
  if (Has(given, "metadata")) body["metadata"] = TRY(Metadata(given));
  if (Text(given, "device") == "none") body["devices"] = json::array();
  return body;
}

std::vector<Parameter> InterfaceParameters() {
  return {kFloated, OpenPortsFlag(), kNetworkFlag, kNetworkSpec};
}

Result<json> InterfaceRequest(const Arguments& given) {
  json networks = TRY(Networks(given));
  if (networks.size() != 1) {
    return Fail(Code::kInvalid, "specify exactly one network with -f, -n or -N");
  }
  return json{{"network", std::move(networks[0])}};
}

}  // namespace sf::cli
