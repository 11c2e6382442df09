// SPDX-License-Identifier: Apache-2.0
#include "images/lost_found.h"

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>

#include "images/blob_files.h"
#include "images/image_file.h"
#include "images/kept_files.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/log.h"
#include "node/base/test_point.h"
#include "node/base/uuid.h"

namespace sf::images {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

// The folder of an entry contains these files.
constexpr const char* kNameplate = "name.json";
constexpr const char* kRecord = "lost.json";
constexpr const char* kBases = "bases";
constexpr const char* kBlobFile = "blob";

json ReadObject(const fs::path& path) {
  json read = json::parse(ReadWhole(path).value_or(""), nullptr, /*allow_exceptions=*/false);
  return read.is_object() ? read : json::object();
}

std::optional<Nameplate> ReadNameplate(const fs::path& path) {
  const json read = ReadObject(path);
  if (read.empty()) return std::nullopt;
  Nameplate plate{TextAt(read, "name")};
  for (const json& base : read.value("bases", json::array())) {
    if (base.is_string()) plate.bases.push_back(base);
  }
  return plate;
}

std::chrono::seconds TimeUntil(double moment) {
  return std::chrono::seconds(
      std::max<std::int64_t>(0, static_cast<std::int64_t>(moment) - std::time(nullptr)));
}

// Earlier releases gave each record `seconds_left`. It is ignored, so that their entries stay, too.
std::string RecordOf(const std::string& reason, json time = json::object()) {
  time["reason"] = reason;
  return time.dump() + "\n";
}

std::string RecordOfExpired(std::chrono::seconds left) {
  return RecordOf("its deadline has passed", {{"uptime_left", left.count()}});
}

Result<void> WriteRecord(const fs::path& folder, const std::string& record) {
  return WriteWhole(folder / kRecord, record, Readable::kByOwner, Durability::kLasting);
}

LostEntry ReadEntry(const fs::path& folder) {
  const json record = ReadObject(folder / kRecord);
  LostEntry entry{.id = folder.filename(),
                  .object = folder.stem(),
                  .is_instance = IsUuid(folder.stem().string()),
                  .plate = ReadNameplate(folder / kNameplate).value_or(Nameplate()),
                  .reason = TextAt(record, "reason")};
  if (const json left = record.value("uptime_left", json()); left.is_number())
    entry.left = std::chrono::seconds(left.get<std::int64_t>());
  if (const json until = record.value("undo_until", json()); until.is_number()) {
    entry.is_for_undo = true;
    entry.left = TimeUntil(until.get<double>());
  }
  for (const fs::path& file : ListFolder(folder)) {
    std::error_code no_file;
    const std::uintmax_t bytes = fs::file_size(file, no_file);
    if (!no_file) entry.bytes += bytes;
  }
  return entry;
}

/// Does nothing if `from` is missing, or `to` is there. Afterwards, `from` may be deleted.
Result<void> LinkIfNeeded(const fs::path& from, const fs::path& to) {
  if (!Exists(from) || Exists(to)) return {};
  TRY(LinkOrCopy(from, to));
  return FlushToDisk(to);
}

/// Returns the cached images below the disks in `folder`, each followed by its sidecar.
std::vector<fs::path> ImageFilesBelow(const fs::path& folder) {
  std::vector<fs::path> files;
  for (fs::path image : BackingFilesIn(folder)) {
    files.push_back(image);
    files.push_back(image.replace_extension(".json"));
  }
  return files;
}

Result<void> RemoveFilesOfEntry(const fs::path& home) {
  TRY(RemoveAll(home / kBases));
  return RemoveAll(home / kRecord);
}

/// Returns the file of a disk or a blob, and then the files below it.
Result<std::vector<fs::path>> LayersOf(const fs::path& folder, const LostEntry& entry, int disk) {
  std::vector layers = {folder /
                        (entry.is_instance ? fmt::format("disk{}.qcow2", disk) : kBlobFile)};
  if (!Exists(layers.front()) || (!entry.is_instance && disk != 0)) {
    return Fail(Code::kNotFound, "{} has no disk {}; disks are numbered from 0", entry.id, disk);
  }
  std::vector<std::string> bases = entry.plate.bases;
  if (entry.is_instance) {
    if (const auto image = TRY(ReadBackingFile(layers.front()))) bases = {image->filename()};
  }
  for (const std::string& base : bases) {
    if (Exists(layers.emplace_back(folder / kBases / base))) continue;
    return Fail(Code::kNotFound,
                "base image {} was not on this node: copy it from another node to {}", base,
                layers.back().string());
  }
  return layers;
}

}  // namespace

fs::path LostFound::NameplatePath(const std::string& object) const {
  return IsUuid(object) ? storage_ / "instances" / object / kNameplate
                        : storage_ / "blob_names" / object;
}

std::optional<Nameplate> LostFound::FindNameplate(const std::string& object) const {
  return ReadNameplate(NameplatePath(object));
}

Result<void> LostFound::PutNameplate(const std::string& object, const Nameplate& plate) const {
  const fs::path path = NameplatePath(object);
  if (!IsUuid(object)) TRY(MakeFolder(path.parent_path(), Readable::kByOwner));
  const json text = {{"name", plate.name}, {"bases", plate.bases}};
  return WriteWhole(path, text.dump() + "\n", Readable::kByOwner, Durability::kOrdinary);
}

void LostFound::PruneNameplates() const {
  for (const fs::path& plate : ListFolder(storage_ / "blob_names")) {
    if (!Exists(storage_ / "blobs" / plate.filename())) (void)RemoveAll(plate);
  }
}

Result<LostEntry> LostFound::AddInstance(const fs::path& folder, const std::string& reason) const {
  TRY(MakeFolder(folder / kBases, Readable::kByOwner));
  for (const fs::path& file : ImageFilesBelow(folder)) {
    TRY(LinkIfNeeded(file, folder / kBases / file.filename()));
  }
  return Add(folder, folder.filename(), RecordOf(reason));
}

Result<LostEntry> LostFound::AddBlob(const std::string& sha256, const std::string& reason) const {
  const fs::path blobs = storage_ / "blobs";
  const fs::path folder = storage_ / "lost-found.partial";
  TRY(RemoveAll(folder));
  TRY(MakeFolder(folder / kBases, Readable::kByOwner));
  TRY(LinkOrCopy(blobs / sha256, folder / kBlobFile));
  TRY(LinkIfNeeded(NameplatePath(sha256), folder / kNameplate));
  const Nameplate plate = FindNameplate(sha256).value_or(Nameplate());
  for (const std::string& base : plate.bases) {
    TRY(LinkIfNeeded(blobs / base, folder / kBases / base));
    TRY(LinkIfNeeded(root_ / base / kBlobFile, folder / kBases / base));
  }
  return Add(folder, sha256, RecordOf(reason));
}

Result<LostEntry> LostFound::Add(const fs::path& folder, const std::string& object,
                                 const std::string& record) const {
  TRY(MakeFolder(root_, Readable::kByOwner));
  TRY(WriteRecord(folder, record));
  fs::path place = root_ / object;
  int number = 1;
  for (const fs::path& other : ListFolder(root_)) {
    while (other.stem() == object && place <= other && number < 999) {
      place.replace_extension(fmt::format("{:03}", ++number));
    }
  }
  TestPoint("lost_found", "record");
  TRY(ReplaceFile(folder, place, Durability::kLasting));
  return ReadEntry(place);
}

std::vector<LostEntry> LostFound::List() const {
  std::vector<LostEntry> entries;
  for (const fs::path& folder : ListFolder(root_)) {
    if (Exists(folder / kRecord)) entries.push_back(ReadEntry(folder));
  }
  return entries;
}

std::optional<LostEntry> LostFound::FindNewest(const std::string& object) const {
  auto entries = List();
  std::erase_if(entries, [&](const LostEntry& entry) { return entry.object != object; });
  if (entries.empty()) return std::nullopt;
  return std::move(entries.back());
}

Result<void> LostFound::PutBack(const LostEntry& entry) const {
  const fs::path folder = root_ / entry.id;
  if (!entry.is_instance) {
    TRY(LinkIfNeeded(folder / kBlobFile, storage_ / "blobs" / entry.object));
    return Delete(entry);
  }
  return MoveOut(entry, storage_ / "instances" / entry.object);
}

Result<void> LostFound::MoveOut(const LostEntry& entry, const fs::path& home) const {
  const fs::path folder = root_ / entry.id;
  for (const fs::path& file : ImageFilesBelow(folder)) {
    TRY(LinkIfNeeded(folder / kBases / file.filename(), file));
  }
  TRY(ReplaceFile(folder, home, Durability::kLasting));
  TestPoint("lost_found", "move_out");
  return RemoveFilesOfEntry(home);
}

Result<void> LostFound::HandOver(const std::string& old, const std::string& heir) const {
  const fs::path home = storage_ / "instances" / heir;
  if (Exists(home)) return RemoveFilesOfEntry(home);
  const auto entry = FindNewest(old);
  if (!entry) return Fail(Code::kNotFound, "the disks of instance {} are gone", old);
  return MoveOut(*entry, home);
}

Result<void> LostFound::Export(const LostEntry& entry, int disk, const fs::path& to) const {
  const auto layers = TRY(LayersOf(root_ / entry.id, entry, disk));
  if (Exists(to))
    return Fail(Code::kConflict, "{} already exists; specify a new file", to.string());
  const fs::path partial = fs::absolute(to).concat(".partial");
  const auto write = [&]() -> Result<void> {
    TRY(File::Create(partial, Readable::kByOwner));
    if (layers.size() > 1) return QemuImgFlatten(layers, partial, std::chrono::days(7), {});
    std::error_code error;
    fs::copy_file(layers.front(), partial, fs::copy_options::overwrite_existing, error);
    if (!error) return {};
    return Fail(Code::kInternal, "cannot write {}: {}", to.string(), error.message());
  };
  auto written = write();
  if (written) return ReplaceFile(partial, to, Durability::kLasting);
  (void)RemoveAll(partial);
  return written;
}

Result<void> LostFound::Keep(const LostEntry& entry, const std::string& reason) const {
  return WriteRecord(root_ / entry.id, RecordOf(reason));
}

// The record is deleted last, so that the remains of an interrupted deletion are still listed.
Result<void> LostFound::Delete(const LostEntry& entry) const {
  for (const fs::path& file : ListFolder(root_ / entry.id)) {
    if (file.filename() != kRecord) TRY(RemoveAll(file));
  }
  return RemoveAll(root_ / entry.id);
}

Result<void> LostFound::Age(std::chrono::seconds elapsed) const {
  for (const LostEntry& entry : List()) {
    if (!entry.left || entry.is_for_undo) continue;
    if (*entry.left > elapsed) {
      TRY(WriteRecord(root_ / entry.id, RecordOfExpired(*entry.left - elapsed)));
      continue;
    }
    TRY(Delete(entry));
    log::Info("disks of an expired instance deleted id={} name={}", entry.id, entry.plate.name);
  }
  return {};
}

}  // namespace sf::images
