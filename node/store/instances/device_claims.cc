// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/device_claims.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "node/store/access/namespace_limits.h"
#include "node/store/instances/instance_store.h"
#include "node/store/row_lock.h"
#include "node/types/error.h"

namespace sf::store {

Result<std::vector<DeviceHolder>> SelectDeviceHolders(Session& session) {
  std::vector<DeviceHolder> holders;
  for (const Row& row : TRY(session.Query(fmt::format(
           "SELECT i.uuid, i.node, i.devices FROM instances i WHERE i.devices IS NOT NULL AND {}"
           " UNION ALL SELECT instance_uuid, node, devices FROM reservations"
           " WHERE devices IS NOT NULL",
           kTakesRoom)))) {
    holders.push_back({InstanceId(row.Text(0)), NodeId(row.Text(1)), {}});
    TRY(FromText(row.Text(2), holders.back().devices));
  }
  return holders;
}

Result<void> CheckMayHaveDevices(const NamespaceId& name_space, const Limits& limits,
                                 std::size_t count) {
  const auto limit = limits.find("devices");
  if (limit == limits.end() && name_space == kSystemNamespace) return {};
  const std::int64_t most = limit == limits.end() ? 0 : limit->second;
  if (std::cmp_less_equal(count, most)) return {};
  auto refusal =
      Because(Reason::kQuotaExceeded,
              InField("devices",
                      Fail(Code::kNoCapacity,
                           "device quota exceeded in namespace {0}: {2} requested, {1} allowed; an "
                           "administrator can raise it with: sf namespace limit {0} --devices {2}",
                           name_space, most, count)));
  return WithShortage(Shortage::kPermanent, std::move(refusal));
}

Result<void> ClaimDevices(Session& session, Instance& made) {
  const HeldDevices preferred = std::exchange(made.devices, {});
  made.memory_surcharge_mb = 0;
  if (made.spec.devices.empty()) return {};
  TRY(LockRow(session, kNodeRows, made.node));
  const auto node = TRY(session.Query("SELECT hardware FROM nodes WHERE name = ?", made.node));
  Hardware hardware;
  if (!node.empty()) TRY(FromText(node[0].Text(0), hardware));

  std::vector<PciDevice> free = FreeDevices(made.node, hardware, TRY(SelectDeviceHolders(session)));
  std::stable_partition(free.begin(), free.end(), [&preferred](const PciDevice& device) {
    return std::ranges::any_of(
        preferred.list, [&device](const PciDevice& one) { return IsSameDevice(one, device); });
  });
  auto chosen = ChooseDevices(made.spec.devices, free);
  if (!chosen) {
    return Because(Reason::kDeviceBusy, Fail(Code::kNoCapacity, "node {} has no free {}", made.node,
                                             fmt::join(made.spec.devices, " and ")));
  }
  made.devices.list = *std::move(chosen);
  made.memory_surcharge_mb = hardware.SurchargeFor(made.spec.memory_mb);
  return {};
}

Result<void> CheckDeviceLimit(Session& session, const Instance& made, const Limits& limits) {
  const std::size_t count = made.devices.list.size();
  if (count == 0) return {};
  TRY(CheckMayHaveDevices(made.spec.name_space, limits, count));
  auto fits = CheckLimits(session, made.spec.name_space, limits,
                          {{"devices", static_cast<std::int64_t>(count)}});
  if (!fits && fits.error().code == Code::kNoCapacity) fits.error().reason = Reason::kDeviceBusy;
  return fits;
}

}  // namespace sf::store
