// SPDX-License-Identifier: Apache-2.0
#include "images/qemu_img.h"

#include <sys/stat.h>

#include <nlohmann/json.hpp>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/process/child_process.h"

namespace sf::images {
namespace {

constexpr auto kInfoDeadline = std::chrono::minutes(10);
constexpr auto kMeasureDeadline = std::chrono::hours(2);  // reads all tables of all layers

/// qemu-img interprets names like "nbd:..." or "json:{...}", but not after a slash.
Result<std::string> PlainName(const std::filesystem::path& path) {
  if (!path.is_absolute()) {
    return Fail(Code::kInvalid, "{} is not an absolute path", path.string());
  }
  return path.string();
}

bool IsPresent(const nlohmann::json& object, const char* key) {
  return object.contains(key) && !object[key].is_null();
}

Result<void> Convert(std::vector<std::string> how, const std::filesystem::path& destination,
                     std::chrono::seconds deadline, const std::stop_token& stop) {
  const std::string to = TRY(PlainName(destination));
  std::vector<std::string> command = {"qemu-img", "convert", "-O", "qcow2"};
  command.insert(command.end(), how.begin(), how.end());
  command.push_back(to);
  const auto converted = RunChild(command, {deadline}, stop);
  if (converted) return {};
  return Fail(converted.error().code, "cannot convert it to {}: {}", to, converted.error().message);
}

/// How qemu-img opens the first of ChildLimits::only_files. For the VHDs of most programs it would
/// compute the size from their geometry, and lose the last sectors.
std::string ImageOptions(DiskFormat format) {
  return fmt::format("driver={}{},file.driver=file,file.filename=/proc/self/fd/3", ToString(format),
                     format == DiskFormat::kVhd ? ",force_size_calc=current_size" : "");
}

Result<File> OpenForAll(const std::filesystem::path& path) {
  File file = TRY(File::OpenForReading(TRY(PlainName(path))));
  ::fchmod(file.descriptor(), static_cast<mode_t>(Readable::kByAll));
  return file;
}

}  // namespace

std::string ToString(DiskFormat format) {
  constexpr const char* kNames[] = {"raw", "qcow2", "vmdk", "vpc", "vhdx", "vdi"};
  return kNames[static_cast<int>(format)];
}

Result<void> QemuImgImport(const std::filesystem::path& source, DiskFormat format,
                           const std::filesystem::path& destination, std::uint64_t max_bytes,
                           std::chrono::seconds deadline, const std::stop_token& stop) {
  const File from = TRY(OpenForAll(source));
  const File to = TRY(File::Create(destination));
  ::fchmod(to.descriptor(), 0666);
  const auto done = RunChild({"qemu-img", "convert", "--image-opts", ImageOptions(format), "-O",
                              "qcow2", "/proc/self/fd/4"},
                             {.deadline = deadline,
                              .only_files = {from.descriptor(), to.descriptor()},
                              .file_bytes = max_bytes},
                             stop);
  ::fchmod(to.descriptor(), static_cast<mode_t>(Readable::kByAll));
  if (done) return {};
  return Fail(done.error().code, "cannot convert it to {}: {}", destination.string(),
              done.error().message);
}

Result<std::uint64_t> QemuImgVirtualSize(const std::filesystem::path& path, DiskFormat format) {
  const std::string name = TRY(PlainName(path));
  const File file = TRY(OpenForAll(path));
  auto text = RunChild({"qemu-img", "info", "--output=json", "--image-opts", ImageOptions(format)},
                       {.deadline = kInfoDeadline, .only_files = {file.descriptor()}});
  if (!text && text.error().message.contains("Could not open")) text.error().code = Code::kCorrupt;
  const auto info =
      nlohmann::json::parse(TRY(std::move(text)), nullptr, /*allow_exceptions=*/false);
  if (!info.is_object() || !info.contains("virtual-size") ||
      !info["virtual-size"].is_number_unsigned()) {
    return Fail(Code::kInternal, "cannot parse the output of qemu-img info for {}", name);
  }
  // Our own check of the header has excluded these. If QEMU reads it differently, QEMU is right.
  const auto details = info.value("/format-specific/data"_json_pointer, nlohmann::json::object());
  if (IsPresent(info, "backing-filename") || IsPresent(details, "data-file")) {
    return Fail(Code::kCorrupt, "it refers to another file");
  }
  return info["virtual-size"].get<std::uint64_t>();
}

Result<std::uint64_t> QemuImgMeasure(const std::filesystem::path& path) {
  const std::string name = TRY(PlainName(path));
  const std::string text = TRY(
      RunChild({"qemu-img", "measure", "-U", "-f", "qcow2", "-O", "qcow2", "--output=json", name},
               {kMeasureDeadline}));
  const auto sizes = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!sizes.is_object() || !sizes.contains("required") ||
      !sizes["required"].is_number_unsigned()) {
    return Fail(Code::kInternal, "cannot parse the output of qemu-img measure for {}", name);
  }
  return sizes["required"].get<std::uint64_t>();
}

Result<void> QemuImgConvert(const std::filesystem::path& source, DiskFormat format,
                            const std::filesystem::path& destination, std::chrono::seconds deadline,
                            const std::stop_token& stop) {
  const std::string from = TRY(PlainName(source));
  return Convert({"-f", ToString(format), from}, destination, deadline, stop);
}

Result<void> QemuImgCopyHead(const std::filesystem::path& source, std::uint64_t bytes,
                             const std::filesystem::path& destination) {
  const std::string from = TRY(PlainName(source));
  const std::string to = TRY(PlainName(destination));
  TRY(RunChild({"qemu-img", "dd", "-f", "qcow2", "-O", "raw", fmt::format("bs={}", bytes),
                "count=1", "if=" + from, "of=" + to},
               {kInfoDeadline}));
  return {};
}

Result<void> QemuImgConvertThin(const std::filesystem::path& source,
                                const std::filesystem::path& base,
                                const std::filesystem::path& destination,
                                std::chrono::seconds deadline, const std::stop_token& stop) {
  const std::string from = TRY(PlainName(source));
  const std::string below = TRY(PlainName(base));
  return Convert({"-f", "qcow2", "-F", "qcow2", "-B", below, from}, destination, deadline, stop);
}

// A rebase keeps the content of an overlay, so it adds what its old and its new base do not share.
Result<void> QemuImgSubtract(const std::filesystem::path& source, const std::filesystem::path& base,
                             const std::filesystem::path& destination,
                             std::chrono::seconds deadline, const std::stop_token& stop) {
  const std::string from = TRY(PlainName(source));
  const std::string below = TRY(PlainName(base));
  const std::string to = TRY(PlainName(destination));
  TRY(RunChild({"qemu-img", "create", "-q", "-f", "qcow2", "-F", "qcow2", "-b", from, to},
               {kInfoDeadline}, stop));
  const nlohmann::json overlay = {{"driver", "qcow2"},
                                  {"detect-zeroes", "on"},
                                  {"file", {{"driver", "file"}, {"filename", to}}}};
  TRY(RunChild({"qemu-img", "rebase", "-F", "qcow2", "-b", below, "json:" + overlay.dump()},
               {deadline}, stop));
  return {};
}

Result<void> QemuImgName(const std::filesystem::path& path, const std::string& base) {
  const std::string name = TRY(PlainName(path));
  TRY(RunChild({"qemu-img", "rebase", "-u", "-f", "qcow2", "-F", "qcow2", "-b", base, name},
               {kInfoDeadline}));
  return {};
}

Result<void> QemuImgGrow(const std::filesystem::path& path, std::uint64_t virtual_bytes) {
  const std::string name = TRY(PlainName(path));
  TRY(RunChild({"qemu-img", "resize", "-q", "-f", "qcow2", name, std::to_string(virtual_bytes)},
               {kInfoDeadline}));
  return {};
}

Result<void> QemuImgAddBitmap(const std::filesystem::path& path, const std::string& bitmap) {
  const std::string name = TRY(PlainName(path));
  TRY(RunChild({"qemu-img", "bitmap", "--add", "-f", "qcow2", "--", name, bitmap},
               {kInfoDeadline}));
  return {};
}

Result<void> QemuImgRemoveBitmaps(const std::filesystem::path& path) {
  const std::string name = TRY(PlainName(path));
  const auto info = nlohmann::json::parse(
      TRY(RunChild({"qemu-img", "info", "--output=json", "-f", "qcow2", name}, {kInfoDeadline})),
      nullptr, /*allow_exceptions=*/false);
  const auto bitmaps = "/format-specific/data/bitmaps"_json_pointer;
  if (!info.contains(bitmaps)) return {};
  for (const nlohmann::json& bitmap : info[bitmaps]) {
    TRY(RunChild(
        {"qemu-img", "bitmap", "--remove", "-f", "qcow2", "--", name, TextAt(bitmap, "name")},
        {kInfoDeadline}));
  }
  return {};
}

Result<void> QemuImgFlatten(const std::vector<std::filesystem::path>& layers,
                            const std::filesystem::path& destination, std::chrono::seconds deadline,
                            const std::stop_token& stop) {
  nlohmann::json disk;
  for (auto layer = layers.rbegin(); layer != layers.rend(); ++layer) {
    const std::string name = TRY(PlainName(*layer));
    disk = {{"driver", "qcow2"},
            {"file", {{"driver", "file"}, {"filename", name}}},
            {"backing", std::move(disk)}};
  }
  return Convert({"json:" + disk.dump()}, destination, deadline, stop);
}

}  // namespace sf::images
