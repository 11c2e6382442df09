// SPDX-License-Identifier: Apache-2.0
#include "compute/cpu_shares.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "compute/xml_document.h"
#include "node/base/number.h"

namespace sf::compute {
namespace {

constexpr char kSharesPath[] = "/domain/cputune/shares";

/// libvirt passes shares to the kernel unchanged, and refuses those above its maximum.
struct WeightScale {
  int usual;
  int max;
};
constexpr WeightScale kCgroupV1{.usual = 1024, .max = 262144};
constexpr WeightScale kCgroupV2{.usual = 100, .max = 10000};

/// Each line is ID:CONTROLLERS:PATH, and only those of version 1 name controllers.
bool HasCpuInCgroupV1(const std::filesystem::path& own_cgroups) {
  std::ifstream file(own_cgroups);
  for (std::string id, controllers, path;
       std::getline(std::getline(std::getline(file, id, ':'), controllers, ':'), path);) {
    if (fmt::format(",{},", controllers).contains(",cpu,")) return true;
  }
  return false;
}

}  // namespace

int CpuSharesFor(int cpus, const std::filesystem::path& own_cgroups) {
  if (cpus <= 1) return 0;
  const WeightScale scale = HasCpuInCgroupV1(own_cgroups) ? kCgroupV1 : kCgroupV2;
  return std::min(cpus, scale.max / scale.usual) * scale.usual;
}

int CpuSharesIn(std::string xml) {
  return ToNumber<int>(XmlDocument(std::move(xml)).Value(kSharesPath)).value_or(0);
}

std::string WithoutCpuShares(std::string xml) {
  XmlDocument domain(std::move(xml));
  domain.Remove(kSharesPath);
  return domain.Text();
}

}  // namespace sf::compute
