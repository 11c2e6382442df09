// SPDX-License-Identifier: Apache-2.0
#include "node/notify/notifier.h"

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/health/conditions.h"
#include "tests/catch.h"

namespace sf::notify {
namespace {

using Titles = std::vector<std::string>;

/// Three notifiers in virtual time.
struct Site {
  Seconds now = 1'800'000'000;
  std::shared_ptr<store::Picture> rows = std::make_shared<store::Picture>();
  std::map<std::string, std::unique_ptr<Notifier>> nodes;
  std::set<std::string> down, hung, without_uplink, unconfirmed;
  std::map<std::string, Seconds> clock_errors;
  std::set<Channel::Kind> refusing;
  health::Alerts alerts;
  Titles sent;
  int heartbeats = 0, failed_attempts = 0, checks = 0;
  bool reports_failures = false;

  Site() {
    rows->cluster.notifications = EncodeTargets({.webhook = {"http://a"}, .heartbeat = "http://b"});
    for (const char* const name : {"n1", "n2", "n3"}) {
      rows->nodes.emplace_back().name = NodeId(name);
      Start(name, {});
    }
  }

  void Start(const std::string& name, const SenderState& saved) {
    nodes[name] = std::make_unique<Notifier>(Notifier::Options{
        NodeId(name), saved, [this, name] { return now + clock_errors[name]; },
        [this] { return rows; }, std::bind_front(&Site::Ask, this, name),
        std::bind_front(&Site::Check, this, name), std::bind_front(&Site::Receive, this, name)});
  }

  health::Reports Ask(const std::string& asker, const std::vector<NodeRecord>& asked) {
    health::Reports reports;
    for (const NodeRecord& node : asked) {
      const std::chrono::seconds ahead(clock_errors[node.name.value] - clock_errors[asker]);
      reports[node.name] = health::Report{{.notifier = nodes[node.name.value]->Report()},
                                          health::ClockOffset{ahead, ahead}};
      if (down.contains(node.name.value)) reports[node.name] = Fail(Code::kUnavailable, "down");
    }
    return reports;
  }

  health::ClusterHealth Check(const std::string& asker) {
    ++checks;
    health::Alerts all = alerts;
    for (const std::string& name : down) all.push_back(MakeAlert(health::kNodeSilent, "", name));
    if (const std::string why = nodes[asker]->problem(); reports_failures && !why.empty())
      all.push_back(MakeAlert(health::kNotificationsFail, why, asker));
    return {rows, Ask(asker, rows->nodes), all};
  }

  Result<void> Receive(const std::string& node, const Targets& /*targets*/, Channel::Kind kind,
                       const Message& message) {
    if (without_uplink.contains(node) || refusing.contains(kind)) {
      ++failed_attempts;
      return Fail(Code::kUnavailable, "no route");
    }
    if (kind == Channel::Kind::kHeartbeat) {
      ++heartbeats;
    } else {
      sent.push_back(TitleOf(message, {node, node}).substr(sizeof "Shaken Fist"));
      if (unconfirmed.contains(node)) return WithUnknownOutcome(Fail(Code::kUnavailable, "late"));
    }
    return {};
  }

  /// Returns the senders and titles of the messages of these minutes.
  Titles Pass(Seconds minutes) {
    for (const Seconds end = now + 60 * minutes; now < end; now += kCheckPeriod) {
      for (const auto& [name, notifier] : nodes) {
        if (!down.contains(name) && !hung.contains(name)) notifier->Run();
      }
    }
    return std::exchange(sent, {});
  }

  void FillDisk(const char* node) {
    alerts.push_back(MakeAlert(health::kDiskReserve, "full", node));
  }
};

TEST_CASE("Notifier: at rest, one node checks, and sends only heartbeats") {
  Site site;
  CHECK(site.Pass(60).empty());
  CHECK(site.heartbeats == 12);
  CHECK(site.checks == 120);
}

TEST_CASE("Notifier: problems are reported after five minutes, and five minutes apart") {
  Site site;
  site.FillDisk("n2");
  CHECK(site.Pass(5).empty());
  CHECK(site.Pass(1) == Titles{"n1: 1 new problem"});
  site.alerts = {{"OfANewerRelease", "n3", "fan 2 has stopped"}};
  CHECK(site.Pass(4).empty());
  CHECK(site.Pass(1) == Titles{"n1: 1 new problem, 1 resolved problem"});
  site.alerts.clear();
  CHECK(site.Pass(10) == Titles{"n1: 1 resolved problem"});
}

TEST_CASE("Notifier: the reminder has notices and lost-found, and nothing of tenants") {
  Site site;
  site.hung = {"n2", "n3"};
  site.alerts = {MakeAlert(health::kInstancesInError, ""), MakeAlert(health::kGroupIncomplete, "")};
  CHECK(site.Pass(kDay / 60 + 1).empty());
  site.alerts.push_back(MakeAlert(health::kRebootDue, "", "n1"));
  site.alerts.push_back(MakeAlert(health::kFilesSetAside, "", "n1"));
  site.FillDisk("n1");
  CHECK(site.Pass(kDay / 60) ==
        Titles{"n1: 1 new problem", "n1: daily reminder, 1 open problem, 2 notices"});
}

TEST_CASE("Notifier: a flapping problem is reported, and then stays open") {
  Site site;
  const Seconds minutes = GENERATE(1, 10);
  std::size_t messages = 0;
  for (int flap = 0; flap < 12; ++flap) {
    site.FillDisk("n2");
    messages += site.Pass(minutes).size();
    site.alerts.clear();
    messages += site.Pass(minutes).size();
  }
  CHECK(messages == (minutes == 1 ? 1 : 5));
  CHECK(site.Pass(10) == Titles{"n1: 1 resolved problem"});
}

TEST_CASE("Notifier: an upgrade and a rolling reboot send nothing, but a third outage does") {
  Site site;
  for (const Seconds minutes : {1, 4}) {
    for (const char* const name : {"n1", "n2", "n3"}) {
      site.down = {name};
      site.alerts = {{"DatabaseCopyMissing", "", "missing", false, name},
                     MakeAlert(health::kNoNetworkServices, "none")};
      CHECK(site.Pass(minutes).empty());
      site.down.clear();
      site.alerts.clear();
      CHECK(site.Pass(4).empty());
    }
  }
  site.down = {"n1"};
  CHECK(site.Pass(1) == Titles{"n2: 1 new problem"});
}

TEST_CASE("Notifier: a wrong clock repeats no message, also when it is corrected") {
  Site site;
  const std::string node = GENERATE("n1", "n2");
  site.clock_errors[node] = GENERATE(600, -600);
  site.FillDisk("n3");
  CHECK(site.Pass(6) == Titles{"n1: 1 new problem"});
  site.down = {"n1"};
  CHECK(site.Pass(2).empty());
  site.down.clear();
  CHECK(site.Pass(1).empty());
  site.clock_errors.clear();
  CHECK(site.Pass(30).empty());
}

TEST_CASE("Notifier: the heartbeat pauses while news fails at every target") {
  Site site;
  const auto heartbeats_in = [&](Seconds minutes) {
    site.heartbeats = 0;
    site.Pass(minutes);
    return site.heartbeats;
  };
  site.hung = {"n2", "n3"};
  site.reports_failures = true;
  site.refusing = {Channel::Kind::kWebhook};
  CHECK(heartbeats_in(60) == 12);
  site.down = {"n3"};
  CHECK(heartbeats_in(20) == 4);
  CHECK(heartbeats_in(60) == 0);
  CHECK_THAT(site.nodes["n1"]->problem(), Catch::Matchers::Contains("heartbeat is paused"));
  SECTION("until no news is due") { site.down.clear(); }
  SECTION("until the target works") { site.refusing.clear(); }
  SECTION("until another target works") {
    Targets targets = DecodeTargets(site.rows->cluster.notifications);
    targets.recipients = {"ops@example.org"};
    site.rows->cluster.notifications = EncodeTargets(targets);
  }
  site.Pass(6);
  CHECK(heartbeats_in(60) == 12);
}

TEST_CASE("Notifier: the next node takes over, and neither repeats nor resolves a problem") {
  Site site;
  site.FillDisk("n1");
  CHECK(site.Pass(10) == Titles{"n1: 1 new problem"});
  site.down = {"n1"};
  site.alerts.clear();
  CHECK(site.Pass(30) == Titles{"n2: 1 new problem"});
  site.down.clear();
  CHECK(site.Pass(30) == Titles{"n1: 2 resolved problems"});
  CHECK(site.heartbeats == 14);
  site.hung = {"n1"};
  site.FillDisk("n1");
  CHECK(site.Pass(11) == Titles{"n2: 1 new problem"});
}

TEST_CASE("Notifier: failed deliveries are retried, also by other nodes") {
  Site site;
  site.without_uplink = {"n1", "n2", "n3"};
  site.FillDisk("n1");
  CHECK(site.Pass(60).empty());
  CHECK(site.failed_attempts <= 3 * 2 * 16);
  CHECK_THAT(site.nodes["n3"]->problem(), Catch::Matchers::Contains("webhook: no route"));
  site.without_uplink = {"n1"};
  CHECK(site.Pass(10) == Titles{"n2: 1 new problem"});
  CHECK(site.nodes["n3"]->problem().empty());
}

TEST_CASE("Notifier: a receiver that confirms too late is not flooded") {
  Site site;
  site.unconfirmed = {"n1", "n2", "n3"};
  site.FillDisk("n1");
  CHECK(site.Pass(10) == Titles{"n1: 1 new problem"});
  CHECK(site.nodes["n1"]->problem() == "webhook: late");
  CHECK(site.Pass(20).size() == 4);
  site.unconfirmed = {"n1"};
  CHECK(site.Pass(60) == Titles{"n2: 1 new problem"});
}

TEST_CASE("Notifier: a restart of all nodes, or a clock that is set back, loses nothing") {
  Site site;
  site.FillDisk("n1");
  CHECK(site.Pass(10).size() == 1);
  for (const char* const name : {"n1", "n2", "n3"})
    site.Start(name, DecodeState(EncodeState(site.nodes[name]->state())));
  site.now += GENERATE(3600, -3600);
  CHECK(site.Pass(10).empty());
  site.alerts.clear();
  CHECK(site.Pass(10) == Titles{"n1: 1 resolved problem"});
}

TEST_CASE("Notifier: a new webhook gets the open problems, and none after --off") {
  Site site;
  site.FillDisk("n1");
  CHECK(site.Pass(6).size() == 1);
  site.rows->cluster.notifications = EncodeTargets({.webhook = {"http://other"}});
  CHECK(site.Pass(1) == Titles{"n1: 1 new problem"});
  site.rows->cluster.notifications.clear();
  site.alerts.clear();
  CHECK(site.Pass(10).empty());
  CHECK_FALSE(site.nodes["n1"]->IsNeeded());
}

}  // namespace
}  // namespace sf::notify
