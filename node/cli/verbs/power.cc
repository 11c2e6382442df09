// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/power.h"

#include <fmt/format.h>

#include <cstdio>
#include <string>

#include "node/base/reference.h"
#include "node/cli/output/progress.h"
#include "node/cli/verbs/tag_selection.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

Verb Power(std::string_view name, const endpoints::Operation& endpoint, std::string_view help,
           std::string_view example) {
  return MakeVerb(name, endpoint, help, example, Nothing(), {{"instance", "its name or UUID"}});
}

/// A guest needs time to shut down, or ignores the request.
Result<void> WaitUntilOff(ApiClient& client, const Arguments& given, std::string& /*response*/) {
  InstanceView instance = TRY(client.Call(endpoints::kGetInstance, {Text(given, "instance")}));
  Progress progress("the node keeps asking the guest to shut down");
  const auto is_off = [&](Elapsed waited) -> Result<bool> {
    const PowerState state = instance.power_state;
    if (state == PowerState::kOff || state == PowerState::kCrashed ||
        client.patience().count() == 0)
      return true;
    if (waited >= client.patience()) {
      return Fail(Code::kNotReady,
                  "{} is still {} after {} s; to force it off: sf instance poweroff {}",
                  instance.name, ToString(instance.power_state), client.patience().count(),
                  Text(given, "instance"));
    }
    progress.Show(instance.name, "stopping");
    return false;
  };
  return Watch(client, endpoints::kGetInstance, {Text(given, "instance")}, instance, is_off);
}

/// The start has succeeded, so a failure to read the instance is no error.
Result<void> PrintStopTime(ApiClient& client, const Arguments& given, std::string& /*response*/) {
  const auto instance = client.Call(endpoints::kGetInstance, {Text(given, "instance")});
  if (!instance || !instance->stop_at) return {};
  fmt::print(stderr, "{} will be stopped in {}, at {}. For more time, start it again.\n",
             Printable(ReferenceTo(instance->name_space, instance->name)),
             TimeLeftInWords(*instance->stop_at), LocalTime(*instance->stop_at));
  return {};
}

Verb StartVerb() {
  Verb verb = Power("start", endpoints::kPowerOnInstance,
                    "Power on an instance. In a namespace with stop-after, this also sets a new "
                    "stop time.",
                    "start web1");
  verb.finish = &PrintStopTime;
  return verb;
}

Verb PowerOnVerb() {
  Verb verb = Hidden(StartVerb());
  verb.name = "poweron";
  verb.help = "The same as start.";
  verb.example = "poweron web1";
  return verb;
}

Verb StopVerb() {
  Verb verb = Power("stop", endpoints::kShutDownInstance,
                    "Ask the operating system to shut down, and wait until the instance is off.",
                    "stop web1");
  verb.finish = &WaitUntilOff;
  return verb;
}

Verb RebootVerb() {
  Verb reboot = Power("reboot", endpoints::kRebootInstance,
                      "Reboot an instance, or reset it with --hard.", "reboot web1 --hard");
  reboot.adapt = [](Verb& verb, const Arguments& given) -> Result<void> {
    if (Has(given, "hard")) verb.calls = {endpoints::kResetInstance};
    return {};
  };
  reboot.parameters.push_back(
      {"--hard", "reset immediately, without a clean shutdown", {}, Type::kSwitch});
  reboot.parameters.push_back(
      {"--soft", "ask the operating system to reboot (default)", {}, Type::kSwitch});
  return reboot;
}

}  // namespace

std::vector<Verb> PowerVerbs() {
  return {
      WithTagSelection(StartVerb()),
      WithTagSelection(PowerOnVerb()),
      WithTagSelection(StopVerb(), TagSelection::kPoweredOn),
      WithTagSelection(RebootVerb(), TagSelection::kPoweredOn),
      WithTagSelection(Power("poweroff", endpoints::kPowerOffInstance,
                             "Power off an instance immediately, without a clean shutdown.",
                             "poweroff web1")),
      Power("pause", endpoints::kPauseInstance, "Pause an instance by stopping its virtual CPUs.",
            "pause web1"),
      Power("unpause", endpoints::kUnpauseInstance, "Resume a paused instance.", "unpause web1")};
}

}  // namespace sf::cli
