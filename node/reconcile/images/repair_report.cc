// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/repair_report.h"

#include <nlohmann/json.hpp>

#include "node/base/fields.h"
#include "node/base/file.h"
#include "node/base/json_text.h"

namespace sf::reconcile {
namespace {

constexpr const char* kReportFile = "repairs.json";

}  // namespace

void ListFields(RepairReport& report, auto field) {
  field("began_at", report.began_at);
  field("errors", report.errors);
}

Result<void> WriteRepairReport(const std::filesystem::path& storage, const RepairReport& report) {
  return WriteWhole(storage / kReportFile, JsonText(Encoded(report)), Readable::kByOwner,
                    Durability::kOrdinary);
}

RepairReport ReadRepairReport(const std::filesystem::path& storage) {
  const auto saved = nlohmann::json::parse(ReadWhole(storage / kReportFile).value_or(""), nullptr,
                                           /*allow_exceptions=*/false);
  return Decoded<RepairReport>(saved, kReportFile).value_or(RepairReport());
}

}  // namespace sf::reconcile
