// SPDX-License-Identifier: Apache-2.0
#include "images/archive.h"

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <set>
#include <string_view>

#include <fmt/ranges.h>
#include "images/image_file.h"
#include "node/base/check.h"
#include "node/base/file.h"

namespace sf::images {
namespace {

struct FreeArchive {
  void operator()(archive* handle) const { archive_free(handle); }
};
struct FreeEntry {
  void operator()(archive_entry* entry) const { archive_entry_free(entry); }
};
using Archive = std::unique_ptr<archive, FreeArchive>;
using Entry = std::unique_ptr<archive_entry, FreeEntry>;

constexpr std::size_t kBlock = 64 << 10;

std::string Reason(archive* handle) {
  const char* text = archive_error_string(handle);
  return text != nullptr ? text : "unknown error";
}

bool IsZero(std::string_view bytes) {
  return bytes.empty() ||
         (bytes[0] == 0 && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

/// Reads these compressions and nothing else: no archive formats, no external programs.
Archive NewDecompressor() {
  Archive handle(archive_read_new());
  SF_CHECK(handle != nullptr);
  SF_CHECK(archive_read_support_filter_gzip(handle.get()) == ARCHIVE_OK);
  SF_CHECK(archive_read_support_filter_xz(handle.get()) == ARCHIVE_OK);
  SF_CHECK(archive_read_support_filter_bzip2(handle.get()) == ARCHIVE_OK);
  SF_CHECK(archive_read_support_filter_zstd(handle.get()) == ARCHIVE_OK);
  SF_CHECK(archive_read_support_filter_lz4(handle.get()) == ARCHIVE_OK);
  SF_CHECK(archive_read_support_filter_lzip(handle.get()) == ARCHIVE_OK);
  SF_CHECK(archive_read_support_format_raw(handle.get()) == ARCHIVE_OK);
  SF_CHECK(archive_read_support_format_empty(handle.get()) == ARCHIVE_OK);
  return handle;
}

/// The bytes of a file after its decompression.
struct PlainBytes {
  archive* handle;
  std::uint64_t limit;
  const std::stop_token& stop;
  std::string block = {};
  bool peeked = false;  ///< `block` is still to come
  std::uint64_t done = 0;
  std::optional<Error> error = {};  ///< that ReadPlain() could not return

  /// Empty at the end.
  Result<std::string_view> Next() {
    if (std::exchange(peeked, false)) return block;
    if (stop.stop_requested()) return Fail(Code::kUnavailable, "unpacking was cancelled");
    block.resize(kBlock);
    const la_ssize_t got = archive_read_data(handle, block.data(), block.size());
    if (got < 0)
      return Fail(Code::kCorrupt, "the compressed data is corrupt or truncated: {}",
                  Reason(handle));
    block.resize(static_cast<std::size_t>(got));
    done += block.size();
    TRY(CheckLimit(done));
    return block;
  }
  Result<void> CheckLimit(std::uint64_t bytes) const {
    if (bytes <= limit) return {};
    return Fail(Code::kTooLarge, "it unpacks to more than the limit of {} bytes", limit);
  }
};

la_ssize_t ReadPlain(archive*, void* context, const void** bytes) noexcept {
  PlainBytes& plain = *static_cast<PlainBytes*>(context);
  const auto next = plain.Next();
  if (!next) plain.error = next.error();
  *bytes = plain.block.data();
  return next ? std::ssize(*next) : ARCHIVE_FATAL;
}

/// Writes unpacked data, with holes for zeros.
struct Output {
  PlainBytes& plain;
  const EnsureRoom& room;
  std::uint64_t done = 0;
  std::uint64_t written = 0;  ///< without holes
  std::uint64_t granted = 0;

  Result<void> Write(File& file, std::uint64_t offset, std::string_view bytes) {
    TRY(plain.CheckLimit(done += bytes.size()));
    if (IsZero(bytes)) return {};
    TRY(EnsureRoomUpTo(written += bytes.size(), plain.limit, granted, room));
    return file.WriteAt(offset, bytes);
  }
  std::unexpected<Error> Broken(archive* handle) const {
    if (plain.error) return std::unexpected(*plain.error);
    const std::string reason = Reason(handle);
    if (reason.starts_with("Unsupported ZIP compression method")) {
      return Fail(Code::kInvalid,
                  "the zip archive uses an unsupported compression method, such as Windows' "
                  "Deflate64; unpack it and use the disk image directly ({})",
                  reason);
    }
    return Fail(Code::kCorrupt, "the archive is corrupt or truncated: {}", reason);
  }
};

Result<void> CopyPlain(Output& output, const std::filesystem::path& path) {
  File file = TRY(File::Create(path));
  for (;;) {
    const std::string_view bytes = TRY(output.plain.Next());
    if (bytes.empty()) return file.Resize(output.done);
    TRY(output.Write(file, output.done, bytes));
  }
}

Result<void> CopyEntry(archive* handle, archive_entry* entry, Output& output,
                       const std::filesystem::path& path) {
  File file = TRY(File::Create(path));
  for (auto end = static_cast<std::uint64_t>(archive_entry_size(entry));;) {
    const void* bytes = nullptr;
    std::size_t count = 0;
    la_int64_t at = 0;
    const int status = archive_read_data_block(handle, &bytes, &count, &at);
    if (status == ARCHIVE_EOF) return file.Resize(end);
    if (status != ARCHIVE_OK) return output.Broken(handle);
    const auto offset = static_cast<std::uint64_t>(at);
    TRY(output.Write(file, offset, {static_cast<const char*>(bytes), count}));
    end = std::max(end, offset + count);
  }
}

/// Replaces the file at `path` by its content, if it is compressed, as the disks in some OVAs are.
/// That content counts towards the limit of the whole archive.
Result<void> UnpackEntry(Output& output, const std::filesystem::path& path) {
  const Archive handle = NewDecompressor();
  archive_entry* entry = nullptr;
  if (archive_read_open_filename(handle.get(), path.c_str(), kBlock) != ARCHIVE_OK ||
      archive_read_next_header(handle.get(), &entry) != ARCHIVE_OK ||
      archive_filter_count(handle.get()) != 2)
    return {};
  TRY(RemoveAll(path));  // The handle keeps the packed file open.
  File file = TRY(File::Create(path));
  PlainBytes inner{handle.get(), output.plain.limit, output.plain.stop};
  for (std::uint64_t offset = 0;; offset = inner.done) {
    const std::string_view bytes = TRY(inner.Next());
    if (bytes.empty()) return file.Resize(offset);
    TRY(output.Write(file, offset, bytes));
  }
}

/// Each entry is written to the same path of ours. Its name appears only in messages.
/// An ISO counts only if there is no other disk, because appliances often come with a CD of tools.
Result<void> CopyOnlyDisk(bool is_zip, Output& output, const std::filesystem::path& destination) {
  constexpr std::size_t kMostEntries = 1000;
  const Archive owned(archive_read_new());
  archive* const handle = owned.get();
  SF_CHECK(handle != nullptr);
  (is_zip ? archive_read_support_format_zip_streamable : archive_read_support_format_tar)(handle);
  if (archive_read_open(handle, &output.plain, nullptr, &ReadPlain, nullptr) != ARCHIVE_OK)
    return output.Broken(handle);
  const std::filesystem::path part = destination.string() + ".entry";
  std::vector<std::string> names, disks, isos;
  archive_entry* entry = nullptr;
  for (int status = 0; (status = archive_read_next_header(handle, &entry)) != ARCHIVE_EOF;) {
    if (status != ARCHIVE_OK && status != ARCHIVE_WARN) return output.Broken(handle);
    if (names.size() == kMostEntries)
      return Fail(Code::kTooLarge, "the archive has more than {} entries", kMostEntries);
    const char* const name = archive_entry_pathname(entry);
    names.push_back(name == nullptr ? "?" : std::string(name).substr(0, 80));
    if (archive_entry_is_encrypted(entry) != 0)
      return Fail(Code::kInvalid,
                  "the archive is password-protected; unpack it and use the disk image directly");
    TRY(CopyEntry(handle, entry, output, part));
    if (!LooksLikeDisk(part)) TRY(UnpackEntry(output, part));
    if (!LooksLikeDisk(part)) continue;
    const bool is_iso = LooksLikeIso(part);
    (is_iso ? isos : disks).push_back(names.back());
    if (!is_iso || disks.empty()) TRY(ReplaceFile(part, destination, Durability::kOrdinary));
  }
  // An empty disk or a floppy has no system, so the ISO beside it is an installer.
  constexpr std::uintmax_t kSmallestSystem = 3 << 20;
  std::error_code ignored;
  if (disks.empty() || std::filesystem::file_size(destination, ignored) < kSmallestSystem)
    disks.insert(disks.end(), isos.begin(), isos.end());
  while (!TRY(output.plain.Next()).empty()) {  // A compression has its checksum at the end.
  }
  if (disks.size() == 1) return RemoveAll(part);
  const auto listed = fmt::to_string(fmt::join(disks.empty() ? names : disks, ", ")).substr(0, 400);
  if (disks.empty())
    return Fail(Code::kInvalid, "the archive contains no disk image, only: {}", listed);
  return Fail(Code::kInvalid,
              "the archive contains {} disks: {}; unpack it and use each one separately",
              disks.size(), listed);
}

la_ssize_t AppendToString(archive*, void* context, const void* bytes, std::size_t count) noexcept {
  static_cast<std::string*>(context)->append(static_cast<const char*>(bytes), count);
  return static_cast<la_ssize_t>(count);
}

Result<void> AddEntry(archive* iso, const std::string& path, unsigned type,
                      std::string_view bytes) {
  const Entry entry(archive_entry_new());
  SF_CHECK(entry != nullptr);
  archive_entry_set_pathname(entry.get(), path.c_str());
  archive_entry_set_filetype(entry.get(), type);
  archive_entry_set_perm(entry.get(), type == AE_IFDIR ? 0755 : 0444);
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(bytes.size()));
  archive_entry_set_mtime(entry.get(), 0, 0);
  if (archive_write_header(iso, entry.get()) != ARCHIVE_OK ||
      archive_write_data(iso, bytes.data(), bytes.size()) !=
          static_cast<la_ssize_t>(bytes.size())) {
    return Fail(Code::kInternal, "cannot put {} on the ISO volume: {}", path, Reason(iso));
  }
  return {};
}

std::set<std::string> Directories(const std::map<std::string, std::string>& files) {
  std::set<std::string> directories;
  for (const auto& [path, bytes] : files) {
    for (auto slash = path.find('/'); slash != std::string::npos;
         slash = path.find('/', slash + 1)) {
      directories.insert(path.substr(0, slash));
    }
  }
  return directories;
}

/// libarchive writes the primary volume id in upper case and with '_' (strict ISO 9660), and keeps
/// the original only in Joliet's descriptor. genisoimage and xorriso keep both. A reader that looks
/// for config-2 only in the primary descriptor would not find the drive.
void SetPrimaryVolumeId(std::string& image, const std::string& volume_id) {
  constexpr std::size_t kVolumeIdOffset = 32808;
  constexpr std::size_t kVolumeIdBytes = 32;
  SF_CHECK(image.size() > kVolumeIdOffset + kVolumeIdBytes && volume_id.size() <= kVolumeIdBytes);
  std::string padded = volume_id;
  padded.resize(kVolumeIdBytes, ' ');
  image.replace(kVolumeIdOffset, kVolumeIdBytes, padded);
}

/// Unpacks what `handle` reads, which was opened with the result `opened`.
Result<std::optional<std::uint64_t>> Unpack(archive* handle, int opened,
                                            const std::filesystem::path& destination,
                                            std::uint64_t limit, const std::stop_token& stop,
                                            const EnsureRoom& room) {
  if (opened != ARCHIVE_OK) {
    return Fail(Code::kCorrupt, "it cannot be read: {}", Reason(handle));
  }
  archive_entry* entry = nullptr;  // owned by the handle
  const int status = archive_read_next_header(handle, &entry);
  const bool compressed = archive_filter_count(handle) > 1;
  if (!compressed && status != ARCHIVE_OK) return std::nullopt;
  if (status != ARCHIVE_OK && status != ARCHIVE_EOF) {
    return Fail(Code::kCorrupt, "the compressed data is corrupt: {}", Reason(handle));
  }
  // libarchive unpacks any number of layers. Between them, a bomb could evade our limit.
  if (archive_filter_count(handle) > 2) {
    return Fail(Code::kCorrupt, "it is compressed more than once");
  }
  if (status == ARCHIVE_EOF) return TRY(TRY(File::Create(destination)).Size());
  PlainBytes plain{handle, compressed ? limit : UINT64_MAX, stop};
  // libarchive itself would take a disk that begins with zeros for an empty tar archive.
  const std::string_view head = TRY(plain.Next());
  const bool is_zip = head.starts_with("PK\3\4");
  const bool is_archive = is_zip || (head.size() > 512 && head.substr(257, 5) == "ustar");
  if (!compressed && !is_archive) return std::nullopt;
  plain.peeked = true;
  plain.limit = limit;
  Output output{plain, room};
  TRY(is_archive ? CopyOnlyDisk(is_zip, output, destination) : CopyPlain(output, destination));
  return output.done;
}

/// A file that libarchive reads while a download writes it.
struct Source {
  GrowingFile& growing;
  const File& file;
  std::uint64_t done = 0;
  std::string piece = {};
  std::optional<Error> error = {};
};

la_ssize_t ReadNext(archive* handle, void* context, const void** bytes) noexcept {
  Source& source = *static_cast<Source*>(context);
  auto piece = source.growing.Next(source.file, source.done);
  if (!piece) {
    archive_set_error(handle, EIO, "%s", piece.error().message.c_str());
    source.error = piece.error();
    return ARCHIVE_FATAL;
  }
  source.piece = *std::move(piece);
  source.done += source.piece.size();
  *bytes = source.piece.data();
  return static_cast<la_ssize_t>(source.piece.size());
}

Result<std::optional<std::uint64_t>> UnpackGrowing(const std::shared_ptr<GrowingFile>& growing,
                                                   const File& file,
                                                   const std::filesystem::path& destination,
                                                   std::uint64_t limit, const std::stop_token& stop,
                                                   const EnsureRoom& room) {
  Source source{*growing, file};  // outlives the handle
  const Archive handle = NewDecompressor();
  const int opened = archive_read_open(handle.get(), &source, nullptr, &ReadNext, nullptr);
  auto unpacked = Unpack(handle.get(), opened, destination, limit, stop, room);
  // The download may start again after libarchive has read the first one.
  TRY(growing->AwaitEnd());
  if (source.error) return std::unexpected(*source.error);
  return unpacked;
}

}  // namespace

Result<std::optional<std::uint64_t>> Decompress(const std::filesystem::path& source,
                                                const std::filesystem::path& destination,
                                                std::uint64_t limit, const std::stop_token& stop,
                                                const EnsureRoom& room) {
  const Archive handle = NewDecompressor();
  const int opened = archive_read_open_filename(handle.get(), source.c_str(), kBlock);
  return Unpack(handle.get(), opened, destination, limit, stop, room);
}

std::future<Result<std::optional<std::uint64_t>>> DecompressWhileWritten(
    std::shared_ptr<GrowingFile> growing, File file, std::filesystem::path destination,
    std::uint64_t limit, std::stop_token stop, EnsureRoom room) {
  return std::async(std::launch::async, &UnpackGrowing, std::move(growing), std::move(file),
                    std::move(destination), limit, std::move(stop), std::move(room));
}

Result<void> WriteIso(const std::filesystem::path& path, const std::string& volume_id,
                      const std::map<std::string, std::string>& files) {
  std::string image;
  const Archive iso(archive_write_new());
  SF_CHECK(iso != nullptr);
  const std::string options =
      "iso9660:volume-id=" + volume_id + ",iso9660:rockridge=useful,iso9660:joliet";
  if (archive_write_set_format_iso9660(iso.get()) != ARCHIVE_OK ||
      archive_write_set_options(iso.get(), options.c_str()) != ARCHIVE_OK ||
      archive_write_set_bytes_in_last_block(iso.get(), 1) != ARCHIVE_OK ||
      archive_write_open(iso.get(), &image, nullptr, &AppendToString, nullptr) != ARCHIVE_OK) {
    return Fail(Code::kInternal, "cannot create an ISO volume: {}", Reason(iso.get()));
  }
  for (const std::string& directory : Directories(files)) {
    TRY(AddEntry(iso.get(), directory, AE_IFDIR, {}));
  }
  for (const auto& [name, bytes] : files) TRY(AddEntry(iso.get(), name, AE_IFREG, bytes));
  if (archive_write_close(iso.get()) != ARCHIVE_OK) {
    return Fail(Code::kInternal, "cannot finish an ISO volume: {}", Reason(iso.get()));
  }
  SetPrimaryVolumeId(image, volume_id);
  return WriteWhole(path, image, Readable::kByAll, Durability::kOrdinary);
}

Result<std::string> ReadFromIso(std::string_view image, std::string_view name) {
  const Archive iso(archive_read_new());
  SF_CHECK(iso != nullptr && archive_read_support_format_iso9660(iso.get()) == ARCHIVE_OK);
  archive_entry* entry = nullptr;  // owned by the handle
  const bool is_open =
      archive_read_open_memory(iso.get(), image.data(), image.size()) == ARCHIVE_OK;
  while (is_open && archive_read_next_header(iso.get(), &entry) == ARCHIVE_OK) {
    const char* const path = archive_entry_pathname(entry);
    if (path == nullptr || path != name) continue;
    std::string bytes(std::min(static_cast<std::size_t>(archive_entry_size(entry)), image.size()),
                      '\0');
    if (archive_read_data(iso.get(), bytes.data(), bytes.size()) == std::ssize(bytes)) return bytes;
  }
  return Fail(Code::kCorrupt, "cannot read {} from the ISO volume", name);
}

}  // namespace sf::images
