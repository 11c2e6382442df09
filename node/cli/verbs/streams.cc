// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/streams.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "node/base/number.h"
#include "node/cli/args/secret_file.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/program.h"
#include "node/cli/tunnels/local_port.h"
#include "node/cli/tunnels/standard_streams.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

const Parameter kInstance = {"instance", "its name or UUID"};

/// The console begins with the end of its log, which may be that of an earlier boot.
void HintAtBrokenBoot(ApiClient& client, const std::string& ref) {
  if (::isatty(STDERR_FILENO) != 1) return;
  const auto instance = client.Call(endpoints::kGetInstance, {ref});
  if (const std::string verdict = instance ? ExplainBoot(*instance) : ""; !verdict.empty())
    Hint(verdict);
}

Result<Outcome> Console(ApiClient& client, const Arguments& given, Style) {
  const std::string& instance = Text(given, "instance");
  auto stream = TRY(OpenStream(client, instance, {.to = "console", .take = Has(given, "take")}));
  EscapeFilter escape;
  Result<void> done;
  bool is_terminal = false;
  {
    Hint(fmt::format("connected to {}; to disconnect, type ~. at the beginning of a line",
                     instance));
    HintAtBrokenBoot(client, instance);
    constexpr std::size_t kSerialColumns = 80;
    if (const std::size_t columns = TerminalColumns();
        columns != 0 && columns != SIZE_MAX && columns != kSerialColumns)
      Hint(fmt::format("if long lines overwrite themselves, type stty cols {} in the guest",
                       columns));
    const RawTerminal raw;
    is_terminal = raw.is_terminal();
    done = UseStandardStreams(std::move(stream), &escape);
  }
  if (is_terminal) std::fputs("\n", stderr);
  if (!done) return std::unexpected(std::move(done).error());
  return Outcome{};
}

/// Splits "8080:80@back" into the local port, which is the same as the other one if it is missing,
/// and "80@back".
Result<std::pair<std::uint16_t, std::string>> SplitPorts(const std::string& text) {
  const std::size_t colon = text.find(':');
  const bool is_same = colon == std::string::npos;
  const std::string there = is_same ? text : text.substr(colon + 1);
  const auto port =
      ToNumber<std::uint16_t>(std::string_view(text).substr(0, is_same ? text.find('@') : colon));
  if (!port)
    return Fail(Code::kInvalid,
                "invalid port '{}': expected PORT or LOCAL:PORT, like 80 or 8080:80", text);
  return std::pair(*port, there);
}

/// A stream arrives at the guest's address in its network, where many servers do not listen.
void HintAtLoopback(const std::string& why, const std::string& instance, std::uint16_t here,
                    const std::string& there) {
  if (!why.ends_with(std::strerror(ECONNREFUSED))) return;
  const std::string port = there.substr(0, there.find('@'));
  Hint(fmt::format(
      "if the server listens only on the guest's 127.0.0.1, use sf ssh -N -L {}:localhost:{} {}",
      here == 0 ? port : std::to_string(here), port, instance));
}

Result<Outcome> ForwardPort(ApiClient& client, const Arguments& given, Style style) {
  const std::string& instance = Text(given, "instance");
  const std::string& ports = Text(given, "ports");
  if (Text(given, "stdio") == "-") {
    auto stream = TRY(OpenStream(client, instance, {.to = "tcp/" + ports}));
    const auto done = UseStandardStreams(std::move(stream), nullptr);
    if (done) return Outcome{};
    if (ports != "22") HintAtLoopback(done.error().message, instance, 0, ports);
    return std::unexpected(done.error());
  }
  if (Has(given, "stdio")) {
    return Fail(Code::kInvalid, "unexpected argument '{}'", Text(given, "stdio"));
  }
  const auto [here, there] = TRY(SplitPorts(ports));
  const auto report = [&instance, local = here, remote = there](const std::string& why) {
    fmt::print(stderr, "sf: {}\n", Printable(why));
    HintAtLoopback(why, instance, local, remote);
  };
  const auto port = TRY(LocalPort::Listen(client, instance, "tcp/" + there, here, report));
  const std::string notice =
      fmt::format("127.0.0.1:{} forwards to port {} of {}; press Ctrl-C to stop\n", port->port(),
                  there, instance);
  fmt::print("{}", Render(RawText(), style, notice));
  std::fflush(stdout);
  port->Wait();
  return Outcome{};
}

Result<Outcome> Screen(ApiClient& client, const Arguments& given, Style) {
  constexpr const char* kViewer = "remote-viewer";
  const std::string& instance = Text(given, "instance");
  if (FindProgram(kViewer).empty()) {
    return Fail(Code::kInternal,
                "{} is not installed (Debian package: virt-viewer); to use a viewer on another "
                "machine, get its connection file with `sf instance vdiconsolefile {}`",
                kViewer, instance);
  }
  // Fails here if there is no screen, and not later in the viewer's window.
  TRY(client.Call(endpoints::kCreateTicket, {instance}, {.to = "screen"}));
  const auto port = TRY(LocalPort::Listen(client, instance, "screen", 0));
  const std::string connection = fmt::format(
      "[virt-viewer]\ntype=vnc\nhost=127.0.0.1\nport={}\ntitle={}\ndelete-this-file=1\n",
      port->port(), instance);
  const SecretFile file = TRY(SecretFile::Make(connection, ".vv"));
  if (TRY(RunProgram({kViewer, file.path()})) == 0) return Outcome{};
  return Fail(Code::kInternal, "{} exited with an error", kViewer);
}

Verb StreamVerb(std::string_view name, std::string_view help, std::string_view example,
                std::vector<Parameter> parameters, Verb::Run run) {
  Verb verb =
      MakeVerb(name, endpoints::kCreateTicket, help, example, Nothing(), std::move(parameters));
  verb.run = run;
  return verb;
}

}  // namespace

std::vector<Verb> StreamVerbs() {
  return {StreamVerb(
              "console",
              "Connect to the serial console. To disconnect, begin a line with ~. as in ssh.",
              "console web1",
              {kInstance, {"--take", "take over the console if it is in use", {}, Type::kSwitch}},
              &Console),
          StreamVerb("forward",
                     "Forward a local port to a port of an instance. With - as the last argument, "
                     "use standard input and output, for ssh's ProxyCommand.",
                     "forward web1 8080:80",
                     {kInstance,
                      {"ports", "PORT, LOCAL:PORT, or PORT@NETWORK if there are several networks"},
                      {"[stdio]", "- for standard input and output instead of a local port"}},
                     &ForwardPort),
          StreamVerb("screen", "Open the screen with remote-viewer, from any machine.",
                     "screen web1", {kInstance}, &Screen)};
}

}  // namespace sf::cli
