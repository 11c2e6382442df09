// SPDX-License-Identifier: Apache-2.0
#include "net/services/dnsmasq_process.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <utility>
#include <vector>

#include "net/services/dnsmasq_user.h"
#include "net/services/leases.h"
#include "node/base/file.h"

namespace sf::net {
namespace {

/// The command line of dnsmasq. It has options that an operator's older copy of dnsmasq.conf may
/// lack. Options in the configuration override these.
std::vector<std::string> DnsmasqArguments(const ServicesFolder& folder, const std::string& program,
                                          const WantedNetwork& network) {
  std::vector<std::string> words = {
      program, "--keep-in-foreground",
      fmt::format("--conf-file={}", folder.ConfFile(network.uuid).string()),
      fmt::format("--dhcp-leasefile={}", folder.LeaseFile(network.uuid).string()),
      // Otherwise it stops at 1000 guests.
      fmt::format("--dhcp-lease-max={}", network.netblock.size() * (network.netblock6 ? 2 : 1)),
      // Otherwise it asks other servers for a guest's IPv6 address. Without such servers it
      // refuses the query, and then musl does not find the IPv4 address either.
      "--domain-needed",
      // As on the host, a later server is only a fallback, because it may not know internal names.
      "--strict-order",
      // A clone boots with the machine ID of its source, and so the same client ID. They would take
      // the lease from each other.
      "--dhcp-ignore-clid",
      fmt::format("--servers-file={}", folder.LocalNamesFile(network.uuid).string())};
  // Only an answer from outside opens its addresses, and a node that takes over has seen none. So
  // nobody may cache them.
  if (network.RestrictsNames())
    words.insert(words.end(), {"--cache-size=0", "--max-ttl=1", "--log-queries"});
  return words;
}

/// Runs in the child between fork and exec.
[[noreturn]] void BecomeDnsmasq(const FileDescriptor& name_space, const DnsmasqUser& user, int log,
                                char* const* arguments) {
  if (log >= 0) ::dup2(log, STDERR_FILENO);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  // SIGHUP makes dnsmasq read its hosts again. Until dnsmasq is ready, it must not end the process.
  ::signal(SIGHUP, SIG_IGN);
  if (::setns(name_space.get(), CLONE_NEWNET) == 0 && user.Become()) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // A change of the user would clear it.
    ::execv(arguments[0], arguments);
  }
  ::_exit(127);
}

}  // namespace

Result<DnsmasqProcess> StartDnsmasq(const std::string& program, const ServicesFolder& folder,
                                    const WantedNetwork& network,
                                    const FileDescriptor& name_space) {
  const DnsmasqUser user(network.vni);
  TRY(user.WriteFile(folder.LeaseFile(network.uuid), EmptyLeaseFile(),
                     DnsmasqUser::Access::kWrite));
  std::vector<std::string> words = DnsmasqArguments(folder, program, network);
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  int ends[2] = {-1, -1};
  if (network.RestrictsNames() &&
      ::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return FailErrno("make", "a socket");
  FileDescriptor ours(ends[0]);
  const FileDescriptor theirs(ends[1]);
  const pid_t child = ::fork();
  if (child == 0) BecomeDnsmasq(name_space, user, theirs.get(), arguments.data());
  if (child < 0) return FailErrno("start", "dnsmasq");
  return DnsmasqProcess{child, std::move(ours)};
}

}  // namespace sf::net
