// SPDX-License-Identifier: Apache-2.0
#include "node/options/config.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <sstream>

#include "node/base/text.h"
#include "node/commands/bootstrap.h"
#include "node/commands/commands.h"
#include "node/options/command_line.h"
#include "node/options/config_file.h"
#include "node/options/config_options.h"
#include "tests/catch.h"

namespace sf {
namespace {

constexpr const char* kUrl = "mysql://sf:SECRET@db/sf";

/// A node.conf that lasts as long as this object.
class File {
 public:
  explicit File(const std::string& text) {
    const int descriptor = ::mkstemp(path_.data());
    REQUIRE(descriptor >= 0);
    ::close(descriptor);
    std::ofstream(path_) << text;
  }
  ~File() { ::unlink(path_.c_str()); }
  File(const File&) = delete;
  File& operator=(const File&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_ = "/tmp/node.conf.XXXXXX";
};

/// A file with the URL of a database, because an argument must not contain it.
std::string Url() {
  static const File kFile(std::string(kUrl) + "\n");
  return kFile.path();
}

HostFacts Host() {
  return {.name = "node-1",
          .address = "192.0.2.7",
          .nic_by_address = {{"192.0.2.7", "eth0"}, {"198.51.100.7", "eth1"}},
          .cores = 3};
}

struct Parsed : CommandLine, Invocation {
  /// Returns the variable of a parameter.
  template <class T>
  T ValueOf(const std::string& name) const {
    return *std::get<T*>(
        std::ranges::find(command.parameters, name, &CommandParameter::name)->value);
  }
};

Result<Parsed> Parse(const std::vector<std::string>& arguments, const Environment& environment,
                     const HostFacts& host) {
  const CommandLine line = TRY(ReadCommandLine(NodeCommands(), arguments, environment));
  if (!line.help.empty()) return Parsed{line, {}};
  const auto invocation = TRY(ReadInvocation(line.flags, line.command.needs, environment, host));
  return Parsed{line, invocation};
}

/// Reads the options with its own file, so that a file of this host is ignored.
Result<Parsed> Read(std::vector<std::string> arguments, const Environment& environment = {},
                    const std::string& file = "", const HostFacts& host = Host()) {
  const File written(file);
  arguments.insert(arguments.end(), {"--config", written.path()});
  auto result = Parse(arguments, environment, host);
  if (!result) {
    // The file's name differs from run to run.
    std::string& message = result.error().message;
    const std::size_t at = message.find(written.path());
    if (at != std::string::npos) message.replace(at, written.path().size(), "FILE");
  }
  return result;
}

/// What `sf-node config` prints, without where each value comes from.
std::string ValuesIn(const std::string& settings) {
  std::istringstream lines(settings);
  std::string line, text;
  while (std::getline(lines, line)) text += line.substr(0, 67) + "\n";
  return text;
}

std::string ErrorOf(const std::vector<std::string>& arguments, const Environment& environment = {},
                    const std::string& file = "") {
  const auto result = Read(arguments, environment, file);
  return result ? "no error" : result.error().message;
}

}  // namespace

TEST_CASE("Config: a large host starts at most 16 guests at once") {
  HostFacts host = Host();
  host.cores = 128;
  CHECK(Read({"run", "--sql-url", Url()}, {}, "", host).value().config.builds_in_flight == 16);
}

TEST_CASE("Config: only the database has no default", "[config]") {
  const auto read = Read({"run", "--sql-url", Url()});
  REQUIRE(read);
  CHECK(read->command.name == "run");
  const Config& config = read->config;
  CHECK(config.sql.password == "SECRET");
  CHECK(config.node_name == "node-1");
  CHECK(config.node_ip == "192.0.2.7");
  CHECK(config.node_mesh_nic == "eth0");
  CHECK(config.api_addresses == std::vector<std::string>{"192.0.2.7", "127.0.0.1"});
  CHECK(config.api_port == 13000);
  CHECK(config.gossip_port == 13002);
  CHECK(config.mesh_port == 4789);
  CHECK(config.gossip_seeds.empty());
  CHECK(config.gossip_key_file.empty());
  CHECK(config.max_body == 1024 * 1024);
  CHECK(config.zone == "default");
  CHECK(config.storage_path == "/srv/shakenfist");
  CHECK(config.template_path.empty());
  CHECK(config.virt_type == VirtTypeChoice::kAuto);
  CHECK((config.console_ports.first == 30000 && config.console_ports.last == 39999));
  CHECK(config.console_address == "127.0.0.1");
  CHECK_FALSE(config.has_console_ports);
  CHECK(config.ram_overcommit_ratio == 0);
  CHECK(config.builds_in_flight == 6);
  CHECK(config.image_max_gib == 50);
  CHECK(config.image_check_interval == std::chrono::seconds(60));
}

TEST_CASE("Config: a flag wins over the environment, that over the file, that over the default",
          "[config]") {
  const std::string file =
      "# a comment\n\n SQL_URL = mysql://f:SECRET@db/sf \nZONE=file\nAPI_PORT=1\n";
  const Environment environment = {{"SHAKENFIST_ZONE", "environment"},
                                   {"SHAKENFIST_API_PORT", "2"}};
  const auto read = Read({"--api-port=3", "run"}, environment, file);
  REQUIRE(read);
  CHECK(read->config.sql.user == "f");
  CHECK(read->config.zone == "environment");
  CHECK(read->config.api_port == 3);
  CHECK(read->config.api_threads == 16);
}

TEST_CASE("Config: a seed is an address, with a port if it is not the usual one", "[config]") {
  const auto read =
      Read({"run", "--sql-url", Url(), "--gossip-seeds", "192.0.2.1, 192.0.2.2:14000"});
  REQUIRE(read);
  const auto& seeds = read->config.gossip_seeds;
  REQUIRE(seeds.size() == 2);
  CHECK((seeds[0].ip == "192.0.2.1" && seeds[0].port == 0));
  CHECK((seeds[1].ip == "192.0.2.2" && seeds[1].port == 14000));
}

TEST_CASE("Config: defaults that depend on another option use its given value", "[config]") {
  const auto read = Read({"run", "--sql-url", Url(), "--node-ip", "198.51.100.7"});
  REQUIRE(read);
  CHECK(read->config.node_mesh_nic == "eth1");
  CHECK(read->config.api_addresses.front() == "198.51.100.7");
}

TEST_CASE("Config: every command is recognised", "[config]") {
  CHECK(Read({"migrate", "--sql-url", Url()})->command.name == "migrate");
  CHECK(Read({"check", "--sql-url", Url()})->command.name == "check");
  CHECK(Parse({"probe-kvm"}, {}, {})->command.name == "probe-kvm");
  const auto backup = Read({"backup", "-", "--sql-url", Url()});
  CHECK((backup->command.name == "backup" && backup->ValueOf<std::string>("FILE") == "-"));
  const auto restore = Read({"restore", "--replace", "/a/file", "--sql-url", Url()});
  CHECK((restore->command.name == "restore" && restore->ValueOf<std::string>("FILE") == "/a/file"));
  CHECK(restore->ValueOf<bool>("--replace"));
  CHECK_FALSE(Read({"restore", "/a/file", "--sql-url", Url()})->ValueOf<bool>("--replace"));
  CHECK(ErrorOf({"backup"}) == "--to DIR or FILE is required; see sf-node --help");
  CHECK(ErrorOf({"backup", "a", "--prune"}) == "--prune requires --to; see sf-node --help");
  CHECK(ErrorOf({"backup", "a", "b"}) == "unknown command 'b'; see sf-node --help");
  CHECK(ErrorOf({}) == "missing command; see sf-node --help");
  CHECK(ErrorOf({"rum"}) == "unknown command 'rum'; see sf-node --help");
  CHECK(ErrorOf({"run", "check"}) == "unknown command 'check'; see sf-node --help");
}

TEST_CASE("Config: help names every option with its variable and default", "[config]") {
  const auto read = Parse({"--help"}, {{"SHAKENFIST_NONSENSE", ""}}, {});
  REQUIRE(read);
  for (const ConfigGroup& group : ConfigGroups()) {
    CHECK(read->help.contains("\n" + std::string(group.title) + ":\n"));
    for (const ConfigOption& option : group.options) {
      CHECK(read->help.contains("SHAKENFIST_" + std::string(option.name) + "; default:"));
    }
  }
  CHECK_THAT(read->help, Catch::Matchers::Contains("\nInternal:\n  probe-kvm "));
  CHECK(read->help.find("\n  clear-host ") < read->help.find("\nInternal:"));
  CHECK_THAT(Parse({"run", "--help"}, {}, {})->help, Catch::Matchers::Contains("sf-node run"));
  CHECK_THAT(Parse({"lost-found", "export", "--help"}, {}, {})->help,
             Catch::Matchers::Contains("\n  --disk NUMBER"));
  CHECK(Parse({"--version"}, {}, {})->help.starts_with("sf-node "));
}

TEST_CASE("Config: second ways work, but only the reference lists them", "[config]") {
  using Catch::Matchers::Contains;
  CHECK(Read({"database", "promote", "--yes", "--sql-url", Url()})->ValueOf<bool>("--yes"));
  CHECK(Read({"rotate-cluster-key", "--sql-url", Url()}));
  CHECK_THAT(Parse({"--help"}, {}, {})->help, !Contains("rotate-cluster-key"));
  CHECK_THAT(Parse({"database", "--help"}, {}, {})->help,
             Contains("recover") && !Contains("promote"));
  CHECK_THAT(Parse({"--help-markdown"}, {}, {})->help,
             Contains("sf-node rotate-cluster-key") && Contains("sf-node database promote"));
}

TEST_CASE("Config: the parameters of a command keep their rules", "[config]") {
  const auto notify = Read({"notify", "--mail", "a@b,c@d", "--from=", "--sql-url", Url()});
  REQUIRE(notify);
  CHECK(notify->ValueOf<std::vector<std::string>>("--mail").size() == 2);
  CHECK(notify->ValueOf<std::optional<std::string>>("--from") == "");
  CHECK_FALSE(notify->ValueOf<std::optional<std::string>>("--smtp"));
  CHECK(ErrorOf({"backup", "--list", "/"}, {}, "not an option") == "no error");
  CHECK(ErrorOf({"report"}, {}, "not an option") == "no error");
  CHECK(ErrorOf({"join"}, {}, "SQL_URL=wrong") == "no error");
  CHECK_THAT(ErrorOf({"setup"}, {}, "SQL_URL=wrong"), Catch::Matchers::Contains("invalid URL"));
  CHECK(
      ErrorOf({"backup", "--to", "/", "--daily", "--keep-days", "0"}).starts_with("--keep-days: "));
  CHECK(ErrorOf({"encrypt", "disks"}).starts_with("WHAT: "));
  CHECK(ErrorOf({"database", "add", "move"}) == "unknown command 'move'; see sf-node --help");
}

TEST_CASE("Config: a secret is refused as an argument, but can be in a file", "[config]") {
  CHECK(ErrorOf({"run", "--sql-url", kUrl}) ==
        "--sql-url: other users can see secrets on the command line: pass the path of a file"
        " that contains it, or set it in SHAKENFIST_SQL_URL or the configuration file");
  CHECK(Read({"run"}, {{"SHAKENFIST_SQL_URL", kUrl}})->config.sql.password == "SECRET");
  CHECK(Read({"run"}, {{"SHAKENFIST_SQL_URL", Url()}})->config.sql.password == "SECRET");
  REQUIRE(::chmod(Url().c_str(), 0644) == 0);
  CHECK_THAT(ErrorOf({"run", "--sql-url", Url()}),
             Catch::Matchers::Contains("accessible by other users"));
  REQUIRE(::chmod(Url().c_str(), 0600) == 0);
  CHECK_THAT(ErrorOf({"run", "--sql-url", "/nonexistent/url"}),
             Catch::Matchers::StartsWith("--sql-url: cannot read /nonexistent/url"));
}

TEST_CASE("Config: the settings in force are printed with their origin and no secret", "[config]") {
  const auto read = Read({"config", "--sql-url", Url()}, {{"SHAKENFIST_ZONE", "z"}});
  REQUIRE(read);
  CHECK(read->description.contains("mysql://sf:***@db:3306/sf"));
  CHECK(!read->description.contains("SECRET"));
  CHECK(read->description.contains("SHAKENFIST_ZONE\n"));
  CHECK(read->description.contains(" default\n"));
}

TEST_CASE("Config: the initial file has every option with its default", "[config]") {
  const auto printed = Parse({"config", "--defaults"}, {}, {});
  REQUIRE(printed);
  CHECK(printed->command.needs == Needs::kNothing);
  std::string file = DefaultFile();
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) {
      const std::string line = "\n#" + std::string(option.name) + "=";
      const std::size_t at = file.find(line);
      REQUIRE(at != std::string::npos);
      if (option.find == nullptr) file.erase(at + 1, 1);
    }
  }
  const auto all = Read({"config"}, {{"SHAKENFIST_SQL_URL", Url()}}, file);
  const auto none = Read({"config"}, {{"SHAKENFIST_SQL_URL", Url()}});
  REQUIRE(all);
  REQUIRE(none);
  CHECK(ValuesIn(all->description) == ValuesIn(none->description));
}

TEST_CASE("Config: every option accepts other common spellings", "[config]") {
  const std::map<std::string_view, std::string> units = {
      {"KIB", "K"}, {"MIB", "MB"}, {"GIB", " GiB"}};
  std::string file = "\xEF\xBB\xBF# made by hand\r\n";
  int sizes = 0;
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) {
      if (option.find != nullptr) continue;
      CAPTURE(option.name);
      const std::string value(option.default_text);
      file += fmt::format("{} = \"{}\"   # as it was\r\n", Lowered(option.name), value);
      const auto unit = units.find(option.value);
      if (unit == units.end()) continue;
      Config config;
      CHECK(option.set(config, value + unit->second));
      ++sizes;
    }
  }
  CHECK(sizes >= 6);
  const auto all = Read({"config"}, {{"SHAKENFIST_SQL_URL", Url()}}, file);
  const auto none = Read({"config"}, {{"SHAKENFIST_SQL_URL", Url()}});
  REQUIRE(all);
  REQUIRE(none);
  CHECK(ValuesIn(all->description) == ValuesIn(none->description));
}

TEST_CASE("Config: an unknown option is an error that names the nearest one", "[config]") {
  CHECK(ErrorOf({"run", "--api-prot", "1"}) ==
        "unknown option '--api-prot'; did you mean --api-port?");
  CHECK(ErrorOf({"run"}, {{"SHAKENFIST_NODE_IPS", "x"}}) ==
        "unknown environment variable SHAKENFIST_NODE_IPS; did you mean SHAKENFIST_NODE_IP?");
  CHECK(ErrorOf({"run"}, {}, "#\nram_reserves=1\n") ==
        "FILE:2: unknown option 'ram_reserves'; did you mean RAM_RESERVE?");
}

TEST_CASE("Config: a file may use other common spellings", "[config]") {
  const auto read =
      Read({"run"}, {},
           "zone=lab\nSHAKENFIST_NODE_NAME = n7\nLOG_JSON=True\nLOG_LEVEL=INFO\n"
           "RAM_RESERVE=2G   # for the host\nMAX_BODY=2 MiB\nDISK_RESERVE=\"20\" # quoted\n"
           "IMAGE_MAX_SIZE=1T\nUPLOAD_MAX_SIZE=2048.0\nIMAGE_ALLOW=# nobody\n"
           "SQL_URL='" +
               Url() + "'\n");
  REQUIRE(read);
  const Config& config = read->config;
  CHECK(config.zone == "lab");
  CHECK(config.node_name == "n7");
  CHECK(config.log_format == log::Format::kJson);
  CHECK(config.log_level == log::Level::kInfo);
  CHECK(config.ram_reserve_mib == 2048);
  CHECK(config.max_body == 2 << 20);
  CHECK(config.disk_reserve_gib == 20);
  CHECK(config.image_max_gib == 1024);
  CHECK(config.upload_max_bytes == std::uint64_t{2} << 30);
}

TEST_CASE("Config: the variables of clients are ignored", "[config]") {
  CHECK(Read({"run", "--sql-url", Url()}, {{"SHAKENFIST_API_URL", "x"},
                                           {"SHAKENFIST_NAMESPACE", "x"},
                                           {"SHAKENFIST_KEY", "x"},
                                           {"SHAKENFIST_ASYNC", "x"},
                                           {"SHAKENFIST_CACERT", "x"},
                                           {"SHAKENFIST_SYSTEM_KEY", "x"},
                                           {"HOME", "x"}}));
}

TEST_CASE("Config: an invalid file is an error that names the line", "[config]") {
  CHECK(ErrorOf({"run"}, {}, "\nZONE\n") == "FILE:2: invalid line: expected NAME=value");
  CHECK(ErrorOf({"run"}, {}, "ZONE=\"a\n") == "FILE:1: write the value of ZONE without quotes");
  CHECK(ErrorOf({"run"}, {}, "ZONE=a\nzone=b\n").starts_with("FILE:2: ZONE is already set at "));
  CHECK(ErrorOf({"run"}, {}, "ZONE=a\n\nZONE=b\n").starts_with("FILE:3: ZONE is already set at "));
  CHECK(ErrorOf({"run", "--sql-url", Url()}, {}, "ZONE=a b\n")
            .starts_with("FILE:1: ZONE: 'a b' is not"));
  const auto missing = Parse({"run", "--config", "/nonexistent/node.conf"}, {}, Host());
  REQUIRE_FALSE(missing);
  CHECK(missing.error().message == "cannot read /nonexistent/node.conf: No such file or directory");
  CHECK_FALSE(Parse({"run", "--sql-url", Url(), "--config", "/tmp"}, {}, Host()));
}

TEST_CASE("Config: a value out of range is an error that names where it came from", "[config]") {
  struct Case {
    std::string flag, value, reason;
  };
  const auto bad = GENERATE(values<Case>({
      {"--api-port", "0", "'0' is not a whole number from 1 to 65535"},
      {"--api-port", "65536", "'65536' is not a whole number from 1 to 65535"},
      {"--api-port", "99999999999999999999", "is not a whole number"},
      {"--api-port", "13000x", "is not a whole number"},
      {"--api-threads", "-1", "is not a whole number"},
      {"--cpu-overcommit-ratio", "nan", "is not a number from 0.1 to 100"},
      {"--ram-overcommit-ratio", "inf", "is not a number"},
      {"--node-name", "", "is not a valid name"},
      {"--node-name", "a_b", "is not a valid name"},
      {"--node-name", std::string(64, 'a'), "is not a valid name"},
      {"--node-ip", "host", "is not an IPv4 address"},
      {"--node-ip", "1.2.3", "is not an IPv4 address"},
      {"--node-mesh-nic", "../eth0", "is not a valid network interface name"},
      {"--api-address", "1.2.3.4,localhost", "'localhost' is not an IPv4 or IPv6 address"},
      {"--api-address", ", ", "expected at least one address"},
      {"--storage-path", "srv", "is not an absolute path"},
      {"--template-path", "x", "is not an absolute path"},
      {"--virt-type", "xen", "'xen' is not one of auto, kvm, qemu"},
      {"--log-level", "loud", "'loud' is not one of debug, info, warn, error"},
      {"--log-json", "perhaps", "'perhaps' is not a boolean: expected true or false"},
      {"--ram-reserve", "512K", "'512K' is not a whole number"},
      {"--ram-reserve", "-1", "'-1' is not a whole number"},
      {"--libvirt-uri", "", "must not be empty"},
      {"--floating-network", "10.0.0.0/30", "fewer than 8 addresses"},
      {"--floating-network", "127.0.0.0/24", "127.0.0.0/8 (loopback)"},
      {"--publish-address", "here", "'here' is not an IPv4 address"},
      {"--publish-address", "192.0.2.7", "must be an unused address, but is this node's own"},
      {"--publish-address", "192.168.20.9",
       "must be an unused address, but is in FLOATING_NETWORK"},
      {"--console-ports", "30000", "is not a port range"},
      {"--console-ports", "40000-30000", "is not a port range"},
      {"--console-ports", "1-2-3", "is not a port range"},
      {"--gossip-seeds", "192.0.2.1,there", "'there' is not an IPv4 address"},
      {"--gossip-seeds", "192.0.2.1:0", "is not a whole number from 1 to 65535"},
      {"--gossip-key-file", "keys", "is not an absolute path"},
      {"--api-trusted-proxies", "10.0.0.1,proxy", "'proxy' is not an address or a netblock"},
      {"--api-trusted-proxies", "10.0.0.0/33",
       "'10.0.0.0/33' has an invalid prefix length: expected 0 to 32"},
      {"--console-address", "::x", "is not an IPv4 or IPv6 address"},
  }));
  const std::string error = ErrorOf({"run", "--sql-url", Url(), bad.flag + "=" + bad.value});
  CAPTURE(bad.flag, bad.value, error);
  CHECK(error.starts_with(bad.flag + ": "));
  CHECK(error.contains(bad.reason));
}

TEST_CASE("Config: the options for networks and their guests have defaults", "[config]") {
  HostFacts host = Host();
  host.dns_servers = {IpAddress::Parse("192.0.2.53").value(),
                      IpAddress::Parse("192.0.2.5").value()};
  host.egress_nic = "eth1";
  const auto read = Read({"run", "--sql-url", Url()}, {}, "", host);
  REQUIRE(read);
  CHECK(ToString(read->config.floating_network) == "192.168.20.0/24");
  CHECK(read->config.node_egress_nic == "eth1");
  CHECK(read->config.dns_servers == host.dns_servers);
  CHECK(Read({"run", "--sql-url", Url(), "--dns-server", ""}, {}, "", host)
            ->config.dns_servers.empty());
  CHECK(Read({"run", "--sql-url", Url()})->config.dns_servers.empty());
  for (const char* block : {"10.0.0.1/24", "10.0.0.0/30", "front", ""}) {
    CAPTURE(block);
    CHECK(ErrorOf({"run", "--sql-url", Url(), "--floating-network", block})
              .starts_with("--floating-network: "));
  }
  CHECK(
      ErrorOf({"run", "--sql-url", Url(), "--dns-server", "front"}).starts_with("--dns-server: "));
}

TEST_CASE("Config: an error names a missing option and how to set it", "[config]") {
  CHECK(ErrorOf({"run"}).contains(
      "Set it with --sql-url, SHAKENFIST_SQL_URL or in the configuration file"));
  HostFacts nowhere = Host();
  nowhere.address.clear();
  // The daemon waits for it.
  const auto read = Read({"run", "--sql-url", Url()}, {}, "", nowhere);
  REQUIRE(read);
  CHECK(read->config.missing.at("NODE_IP").starts_with(
      "NODE_IP is not set: the host has no default route"));
  CHECK(read->config.api_addresses == std::vector<std::string>{"127.0.0.1"});
  nowhere = Host();
  nowhere.name = "not a name";
  CHECK(Read({"run", "--sql-url", Url()}, {}, "", nowhere)
            .error()
            .message.starts_with("NODE_NAME (default): "));
}

TEST_CASE("Config: commands that need no database ask for none", "[config]") {
  for (const char* command : {"members", "check", "clear-host", "config"}) {
    CAPTURE(command);
    const auto without = Read({command});
    REQUIRE(without);
    CHECK(without->config.missing.contains("SQL_URL"));
    CHECK(Read({command}, {}, "SQL_URL=/run/credentials/sf-node.service/sql-url\n"));
    CHECK(Read({command, "--sql-url", Url()})->config.missing.empty());
  }
  CHECK_THAT(Read({"config"})->description, Catch::Matchers::Contains("SQL_URL is not set"));
  for (const char* command : {"run", "migrate", "bootstrap-system-key", "rotate-cluster-key"}) {
    CHECK_THAT(ErrorOf({command}), Catch::Matchers::StartsWith("SQL_URL is not set"));
    CHECK_THAT(ErrorOf({command}, {}, "SQL_URL=/run/credentials/sf-node.service/sql-url\n"),
               Catch::Matchers::Contains("specify the file that its LoadCredential= reads"));
  }
}

TEST_CASE("Config: options that contradict each other are an error", "[config]") {
  CHECK(ErrorOf({"run", "--sql-url", Url(), "--api-port", "30001"}) ==
        "API_PORT 30001 is within CONSOLE_PORTS 30000-39999: change one of them");
  CHECK(ErrorOf({"run", "--sql-url", Url(), "--gossip-port", "30001"}) ==
        "GOSSIP_PORT 30001 is within CONSOLE_PORTS 30000-39999: change one of them");
  CHECK(ErrorOf({"run", "--sql-url", Url(), "--api-tls-cert", "/c.pem"}) ==
        "API_TLS_CERT is set without API_TLS_KEY: HTTPS needs both, and plain HTTP neither");
  CHECK(ErrorOf({"run", "--sql-url", Url(), "--api-tls-key", "/k.pem"}) ==
        "API_TLS_KEY is set without API_TLS_CERT: HTTPS needs both, and plain HTTP neither");
  CHECK(Read({"run", "--sql-url", Url(), "--api-tls-ca", "/ca.pem"}));
  CHECK(ErrorOf({"run", "--sql-url", Url(), "--gossip-port", "13000"}) ==
        "API_PORT and GOSSIP_PORT are both 13000: change one of them");
  CHECK(ErrorOf({"run", "--zone", "a", "--zone", "b"}).starts_with("--zone: "));
}

TEST_CASE("Config: no error repeats a password", "[config]") {
  const auto check = [](const std::string& error) {
    CHECK(error != "no error");
    CHECK(!error.contains("SECRET"));
  };
  const std::string broken = "mysql://sf:SECRET@h:x/sf";
  check(ErrorOf({"run", "--sql-url", broken}));
  check(ErrorOf({"run"}, {{"SHAKENFIST_SQL_URL", broken}}));
  check(ErrorOf({"run"}, {}, "SQL_URL=" + broken + "\n"));
  check(ErrorOf({"run"}, {}, "SQL_URL " + broken + "\n"));
  check(ErrorOf({"run"}, {}, broken + "?a=b\n"));
  check(ErrorOf({"run", kUrl}));
  check(ErrorOf({"run", std::string("--sqlurl=") + kUrl}));
  check(ErrorOf({"run", "--sqlurl", kUrl}));
  check(ErrorOf({"run", "--sql-url", Url(), kUrl}));
  check(ErrorOf({"run", "--sql-url", kUrl, "--sql-url", kUrl}));
  check(ErrorOf({kUrl}));
}

TEST_CASE("Config: the system key comes from the environment or a file, never from a flag",
          "[config]") {
  const File key("  k3y-from-file \n");
  const File empty("\n");
  const auto read = [](std::vector<std::string> more, const Environment& environment) {
    more.insert(more.begin(), {"bootstrap-system-key", "--sql-url", Url()});
    return Read(more, environment);
  };
  const auto made = read({}, {});
  REQUIRE(made);
  CHECK(made->command.name == "bootstrap-system-key");
  CHECK(made->ValueOf<std::string>("--key-name") == "bootstrap");
  CHECK_FALSE(ReadSystemKey("", {}).value());
  CHECK(ReadSystemKey(key.path(), {}).value() == "k3y-from-file");
  CHECK(read({"--key-name", "ci"}, {})->ValueOf<std::string>("--key-name") == "ci");
  const Environment environment = {{"SHAKENFIST_SYSTEM_KEY", "from-env"}};
  CHECK(ReadSystemKey("", environment).value() == "from-env");
  CHECK(read({"--key-file", key.path()}, environment).error().message ==
        "--key-file and SHAKENFIST_SYSTEM_KEY both specify a key: use only one of them");
  CHECK_FALSE(read({"--key-file", empty.path()}, {}));
  CHECK_FALSE(read({"--key-file", "/nonexistent"}, {}));
  CHECK_FALSE(read({}, {{"SHAKENFIST_SYSTEM_KEY", " "}}));
}

TEST_CASE("Config: who joins gets each option that must be the same on all nodes", "[config]") {
  const auto shared = SharedOptions({});
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) {
      std::string help(option.help);
      std::ranges::replace(help, '\n', ' ');
      if (!help.contains("must be the same on all nodes")) continue;
      INFO(option.name);
      CHECK(shared.contains(std::string(option.name)));
    }
  }
}

TEST_CASE("HostFacts: this host has a name and at least one core", "[config]") {
  const HostFacts facts = ReadHostFacts();
  CHECK_FALSE(facts.name.empty());
  CHECK(facts.cores >= 1);
  CHECK(facts.nic_by_address.count("127.0.0.1") == 0);
}

}  // namespace sf
