// SPDX-License-Identifier: Apache-2.0
// sf-services FOLDER [DNSMASQ]: serves the networks that the daemon has written into FOLDER. It is
// pid 1 of a container, so everything that it created ends with it.
// sf-services ping FOLDER NETWORK ADDRESS: pings from inside one of these networks.
#include <poll.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <vector>

#include "net/services/network_namespace.h"
#include "net/services/served_network.h"
#include "net/services/services.h"
#include "node/base/descriptor_flags.h"
#include "node/base/log.h"

namespace {

using sf::net::BootTimeNow;

/// SIGTERM, SIGINT and SIGCHLD as a descriptor. By themselves, they do not end pid 1.
int OpenSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGTERM, SIGINT, SIGCHLD}) sigaddset(&signals, number);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  return ::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
}

/// Docker may allow only 1,024 open files, and each stream needs two.
void RaiseFileLimit() {
  constexpr rlim_t kEnough = 65536;
  rlimit limit = {};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::clamp(kEnough, limit.rlim_cur, limit.rlim_max);
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

/// Returns whether to continue.
bool TakeSignals(int descriptor, sf::net::Services& services) {
  signalfd_siginfo signal = {};
  while (::read(descriptor, &signal, sizeof(signal)) == sizeof(signal)) {
    if (signal.ssi_signo != SIGCHLD) return false;
    // One signal may stand for several children.
    for (pid_t pid; (pid = ::waitpid(-1, nullptr, WNOHANG)) > 0;) services.Died(pid, BootTimeNow());
  }
  return true;
}

/// Returns after `idle`, at a signal, or when the daemon has asked for a guest. Reads logs
/// meanwhile.
void Wait(int signals, sf::net::Services& services, std::chrono::milliseconds idle) {
  const auto end = BootTimeNow() + idle;
  do {
    std::vector<pollfd> inputs = {{signals, POLLIN, 0}, {services.door(), POLLIN, 0}};
    for (const int log : services.Logs()) inputs.push_back({log, POLLIN, 0});
    const int ready = ::poll(inputs.data(), inputs.size(), static_cast<int>(idle.count()));
    if (inputs[1].revents != 0) services.AnswerDoor();
    if (ready <= 0 || inputs[0].revents != 0 || inputs[1].revents != 0) return;
    services.ReadLogs(BootTimeNow());
    idle = std::chrono::ceil<std::chrono::milliseconds>(end - BootTimeNow());
  } while (idle.count() > 0);
}

sf::Result<std::string> Ping(const char* path, const sf::NetworkId& network,
                             const std::string& address) {
  const sf::net::ServicesFolder folder(path);
  const auto contents = TRY(folder.Read());
  const auto status = TRY(folder.ReadStatus());
  const auto served = status.networks.find(network);
  const int name_space = served == status.networks.end() ? -1 : served->second.name_space;
  const auto inside =
      TRY(sf::net::OpenServed(/*process=*/1, name_space, contents.services.cluster_id, network));
  return sf::net::Ping(inside, address);
}

int PingAndPrint(char** arguments) {
  const auto lines = Ping(arguments[0], sf::NetworkId(arguments[1]), arguments[2]);
  if (!lines) std::fprintf(stderr, "%s\n", lines.error().message.c_str());
  if (!lines) return 1;
  std::fputs(lines->c_str(), stdout);
  return 0;
}

}  // namespace

int main(int count, char** arguments) {
  if (count == 5 && std::string_view(arguments[1]) == "ping") return PingAndPrint(arguments + 2);
  if (count < 2 || count > 3) {
    std::fputs("usage: sf-services DIR [DNSMASQ] | sf-services ping DIR NETWORK ADDRESS\n", stderr);
    return 2;
  }
  sf::log::SetUp(sf::log::Level::kInfo);
  RaiseFileLimit();
  // If Docker or its disk hangs, this process and each dnsmasq drop log lines instead of waiting.
  if (::getpid() == 1) sf::NonBlocking(STDERR_FILENO);
  auto services =
      sf::net::Services::Open(arguments[1], count == 3 ? arguments[2] : "/usr/sbin/dnsmasq");
  if (!services) {
    sf::log::Error("{}", services.error().message);
    return 1;
  }
  const int signals = OpenSignals();
  sf::log::Info("services started");
  while (TakeSignals(signals, *services)) Wait(signals, *services, services->Step(BootTimeNow()));
  services->StopAll();
  sf::log::Info("services ended");
  return 0;
}
