// SPDX-License-Identifier: Apache-2.0
#include "images/qcow2.h"

#include <linux/fs.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <string>

#include "node/base/file.h"
#include "node/base/uuid.h"

namespace sf::images {
namespace {

constexpr std::string_view kMagic = "QFI\xfb";
constexpr std::size_t kHeaderV2Bytes = 72;
constexpr std::size_t kHeaderV3Bytes = 104;
constexpr std::uint64_t kMaxL1Bytes = 32 << 20;  // QEMU's own limits
constexpr std::uint64_t kMaxRefcountTableBytes = 8 << 20;
constexpr std::size_t kMaxBackingNameBytes = 1023;

constexpr std::uint32_t kExtensionEnd = 0;
constexpr std::uint32_t kExtensionBackingFormat = 0xe2792aca;
constexpr std::uint32_t kExtensionDataFile = 0x44415441;
constexpr std::uint32_t kExtensionBitmaps = 0x23852875;

// In the entries of the L1, L2 and bitmap tables.
constexpr std::uint64_t kOffset = 0x00fffffffffffe00;
constexpr std::uint64_t kCompressed = std::uint64_t{1} << 62;

constexpr std::size_t kAutoclearFeatures = 88;
constexpr std::uint64_t kBitmaps = 1;

// Incompatible features: a reader must refuse an image with one that it does not know.
constexpr std::uint64_t kDirty = 1;  // refcounts may be outdated, which does not affect a reader
constexpr std::uint64_t kDataFile = 1 << 2;
constexpr std::uint64_t kCompressionType = 1 << 3;
constexpr std::uint64_t kExtendedL2 = 1 << 4;
constexpr std::uint64_t kKnown = kDirty | kDataFile | kCompressionType | kExtendedL2;

/// A big-endian number. The caller has checked that it is within `bytes`.
std::uint64_t Get(std::string_view bytes, std::size_t offset, std::size_t width) {
  std::uint64_t value = 0;
  for (const char byte : bytes.substr(offset, width)) {
    value = value << 8 | static_cast<unsigned char>(byte);
  }
  return value;
}
std::uint32_t Get32(std::string_view bytes, std::size_t offset) {
  return static_cast<std::uint32_t>(Get(bytes, offset, 4));
}
std::uint64_t Get64(std::string_view bytes, std::size_t offset) { return Get(bytes, offset, 8); }

void Put(std::string& bytes, std::size_t offset, std::size_t width, std::uint64_t value) {
  for (std::size_t i = width; i-- > 0; value >>= 8) bytes[offset + i] = static_cast<char>(value);
}

/// Whether a table of `bytes` at `offset` begins at a cluster and ends within the file.
bool Fits(std::uint64_t offset, std::uint64_t bytes, std::uint64_t cluster,
          std::uint64_t file_bytes) {
  return offset % cluster == 0 && offset >= cluster && offset <= file_bytes &&
         bytes <= file_bytes - offset;
}

/// Reads the extensions after the header, to find one that names a data file. They end with a mark,
/// with the name of the backing file, or with the first cluster.
Result<void> ReadExtensions(std::string_view head, std::size_t offset, Qcow2Header& header) {
  const std::uint64_t name = Get64(head, 8);
  const std::uint64_t end = name != 0 ? name : std::uint64_t{1} << header.cluster_bits;
  while (offset < end) {
    if (offset + 8 > head.size())
      return Fail(Code::kCorrupt, "its header extensions are not terminated");
    const std::uint32_t type = Get32(head, offset);
    const std::uint64_t length = Get32(head, offset + 4);
    if (type == kExtensionEnd) return {};
    offset += 8;
    if (length > head.size() - offset) {
      return Fail(Code::kCorrupt, "a header extension reaches beyond the header");
    }
    if (type == kExtensionDataFile) header.has_data_file = true;
    if (type == kExtensionBitmaps && length >= 24) header.bitmaps_extension = offset;
    offset += (length + 7) / 8 * 8;
  }
  return {};
}

Result<void> CheckTables(std::string_view head, const Qcow2Header& header,
                         std::uint64_t file_bytes) {
  const std::uint64_t cluster = std::uint64_t{1} << header.cluster_bits;
  const bool extended =
      header.version >= 3 && (Get64(head, 72) & kExtendedL2) != 0;  // 16-byte entries
  const std::uint64_t bytes_per_l1_entry = cluster * (cluster / (extended ? 16 : 8));
  const std::uint64_t l1_bytes = std::uint64_t{Get32(head, 36)} * 8;
  const std::uint64_t l1_needed = header.virtual_bytes / bytes_per_l1_entry +
                                  (header.virtual_bytes % bytes_per_l1_entry != 0 ? 1 : 0);
  if (l1_bytes > kMaxL1Bytes || l1_needed > l1_bytes / 8) {
    return Fail(Code::kCorrupt, "its L1 table does not match its virtual size");
  }
  if (l1_bytes > 0 && !Fits(Get64(head, 40), l1_bytes, cluster, file_bytes)) {
    return Fail(Code::kCorrupt, "its L1 table lies outside of the file");
  }
  const std::uint64_t refcount_clusters = Get32(head, 56);
  if (refcount_clusters == 0 || refcount_clusters > kMaxRefcountTableBytes / cluster ||
      !Fits(Get64(head, 48), refcount_clusters * cluster, cluster, file_bytes)) {
    return Fail(Code::kCorrupt, "its refcount table lies outside of the file");
  }
  const std::uint32_t snapshots = Get32(head, 60);
  if (snapshots > 0 && !Fits(Get64(head, 64), 0, cluster, file_bytes)) {
    return Fail(Code::kCorrupt, "its snapshot table lies outside of the file");
  }
  return {};
}

/// The start of the last sector of a compressed cluster. The entry has a byte offset and, in the
/// bits above it, the number of further sectors.
std::uint64_t LastSector(std::uint64_t entry, std::uint32_t cluster_bits) {
  const std::uint32_t shift = 62 - (cluster_bits - 8);
  const std::uint64_t offset = entry & ((std::uint64_t{1} << shift) - 1);
  const std::uint64_t more = entry >> shift & ((std::uint64_t{1} << (cluster_bits - 8)) - 1);
  return offset / 512 * 512 + more * 512;
}

/// Lets XFS allocate the empty `file` in pieces of 1 MiB, as QEMU does for the files that it
/// creates. Otherwise a guest's writes fragment it. Other file systems refuse the hint.
void HintAtExtentSize(const File& file) {
  fsxattr attributes = {};
  if (::ioctl(file.descriptor(), FS_IOC_FSGETXATTR, &attributes) != 0) return;
  attributes.fsx_xflags |= FS_XFLAG_EXTSIZE;
  attributes.fsx_extsize = 1 << 20;
  (void)::ioctl(file.descriptor(), FS_IOC_FSSETXATTR, &attributes);
}

/// A bit for each `1 << granularity_bits` bytes that the guest sees.
struct DirtyBitmap {
  std::string bits;
  std::uint32_t granularity_bits = 0;

  bool IsDirty(Extent range) const {
    for (std::uint64_t bit = range.offset >> granularity_bits;
         bit <= (range.offset + range.bytes - 1) >> granularity_bits; ++bit) {
      if (bit / 8 >= bits.size() || (Get(bits, bit / 8, 1) >> bit % 8 & 1) != 0) return true;
    }
    return false;
  }
};

Result<std::string> ReadExactly(const File& file, std::uint64_t offset, std::uint64_t count) {
  if (count > kMaxL1Bytes) return Fail(Code::kCorrupt, "a table of the disk is too large");
  std::string bytes = TRY(file.ReadAt(offset, count));
  if (bytes.size() < count) return Fail(Code::kCorrupt, "a table lies outside of the disk's file");
  return bytes;
}

/// Returns the first 24 bytes of the directory's entry for this bitmap.
Result<std::string> FindBitmap(const File& file, std::string_view head, const Qcow2Header& header,
                               std::string_view name) {
  constexpr std::size_t kFixedBytes = 24;
  const std::size_t extension = header.bitmaps_extension;
  if (extension != 0 && header.version >= 3 && (Get64(head, kAutoclearFeatures) & kBitmaps) != 0) {
    const std::string directory =
        TRY(ReadExactly(file, Get64(head, extension + 16), Get64(head, extension + 8)));
    for (std::size_t at = 0; at + kFixedBytes <= directory.size();) {
      const std::size_t name_at = at + kFixedBytes + Get32(directory, at + 20);
      const std::size_t end = name_at + Get(directory, at + 18, 2);
      if (end > directory.size()) break;
      if (directory.substr(name_at, end - name_at) == name)
        return directory.substr(at, kFixedBytes);
      at = (end + 7) / 8 * 8;
    }
  }
  return Fail(Code::kNotFound, "the disk has no bitmap {}", name);
}

Result<DirtyBitmap> ReadBitmap(const File& file, std::string_view head, const Qcow2Header& header,
                               std::string_view name) {
  // QEMU has tracked all writes with it, and has stored it in the end: the flag in_use is clear.
  constexpr std::uint32_t kOnlyAuto = 2;
  constexpr std::uint64_t kDirtyTracking = 1;
  constexpr std::uint64_t kAllOnes = 1;
  const std::string entry = TRY(FindBitmap(file, head, header, name));
  DirtyBitmap bitmap{.bits = {}, .granularity_bits = static_cast<std::uint32_t>(Get(entry, 17, 1))};
  if (Get32(entry, 12) != kOnlyAuto || Get(entry, 16, 1) != kDirtyTracking ||
      bitmap.granularity_bits > 31)
    return Fail(Code::kNotFound, "the bitmap {} is incomplete", name);
  const std::size_t cluster = std::size_t{1} << header.cluster_bits;
  const std::string table =
      TRY(ReadExactly(file, Get64(entry, 0), std::uint64_t{Get32(entry, 8)} * 8));
  for (std::size_t i = 0; i < table.size(); i += 8) {
    const std::uint64_t value = Get64(table, i);
    if ((value & kOffset) != 0) {
      bitmap.bits += TRY(ReadExactly(file, value & kOffset, cluster));
    } else {
      bitmap.bits.append(cluster, (value & kAllOnes) != 0 ? '\xff' : '\0');
    }
  }
  return bitmap;
}

}  // namespace

bool IsQcow2(std::string_view head) { return head.starts_with(kMagic); }

Result<Qcow2Header> ParseQcow2Header(std::string_view head, std::uint64_t file_bytes) {
  if (!IsQcow2(head) || head.size() < kHeaderV2Bytes) {
    return Fail(Code::kCorrupt, "it has no qcow2 header");
  }
  Qcow2Header header;
  header.version = Get32(head, 4);
  if (header.version != 2 && header.version != 3) {
    return Fail(Code::kCorrupt, "unsupported qcow2 version {}: expected 2 or 3", header.version);
  }
  header.cluster_bits = Get32(head, 20);
  if (header.cluster_bits < 9 || header.cluster_bits > 21) {
    return Fail(Code::kCorrupt, "its cluster size is 2^{} bytes; 2^9 to 2^21 are allowed",
                header.cluster_bits);
  }
  header.virtual_bytes = Get64(head, 24);
  header.has_backing_file = Get64(head, 8) != 0 || Get32(head, 16) != 0;
  header.encrypted = Get32(head, 32) != 0;

  std::size_t header_bytes = kHeaderV2Bytes;
  if (header.version == 3) {
    if (head.size() < kHeaderV3Bytes) return Fail(Code::kCorrupt, "its header is truncated");
    const std::uint64_t features = Get64(head, 72);
    header.has_data_file = (features & kDataFile) != 0;
    if ((features & ~kKnown) != 0) {
      return Fail(Code::kCorrupt, "it is marked corrupt or uses unknown features (0x{:x})",
                  features & ~kKnown);
    }
    header_bytes = Get32(head, 100);
    if (Get32(head, 96) > 6 || header_bytes < kHeaderV3Bytes || header_bytes % 8 != 0 ||
        header_bytes > head.size()) {
      return Fail(Code::kCorrupt, "its header is inconsistent");
    }
  }
  TRY(ReadExtensions(head, header_bytes, header));
  TRY(CheckTables(head, header, file_bytes));
  return header;
}

Result<std::uint64_t> CompressedBytes(const File& file) {
  const std::uint64_t file_bytes = TRY(file.Size());
  const std::string head = TRY(file.ReadAt(0, kQcow2HeadBytes));
  const Qcow2Header header = TRY(ParseQcow2Header(head, file_bytes));
  const std::uint64_t cluster = std::uint64_t{1} << header.cluster_bits;
  const std::size_t entry = header.version >= 3 && (Get64(head, 72) & kExtendedL2) != 0 ? 16 : 8;
  const auto check = [&](std::uint64_t offset) -> Result<void> {
    if (offset < file_bytes) return {};
    return Fail(Code::kCorrupt,
                "it is truncated: the file has {} bytes, but refers to data at offset {}",
                file_bytes, offset);
  };
  const std::string l1 = TRY(file.ReadAt(Get64(head, 40), std::size_t{Get32(head, 36)} * 8));
  std::uint64_t compressed = 0;
  for (std::size_t i = 0; i < l1.size(); i += 8) {
    const std::uint64_t table = Get64(l1, i) & kOffset;
    if (table == 0) continue;
    TRY(check(table + cluster - 1));
    const std::string l2 = TRY(file.ReadAt(table, cluster));
    for (std::size_t j = 0; j < l2.size(); j += entry) {
      const std::uint64_t value = Get64(l2, j);
      TRY(check((value & kCompressed) != 0 ? LastSector(value, header.cluster_bits)
                                           : value & kOffset));
      if ((value & kCompressed) != 0) compressed += cluster;
    }
  }
  return compressed;
}

Result<void> CheckIsWhole(const File& file) {
  TRY(CompressedBytes(file));
  return {};
}

Result<std::optional<std::filesystem::path>> ReadBackingFile(const std::filesystem::path& overlay) {
  const File file = TRY(File::OpenForReading(overlay));
  const std::string head = TRY(file.ReadAt(0, kQcow2HeadBytes));
  if (!IsQcow2(head) || head.size() < kHeaderV2Bytes) {
    return Fail(Code::kCorrupt, "{} has no qcow2 header", overlay.string());
  }
  const std::uint64_t offset = Get64(head, 8);
  const std::size_t length = Get32(head, 16);
  if (offset == 0) return std::optional<std::filesystem::path>{};
  if (length > kMaxBackingNameBytes || offset > head.size() || length > head.size() - offset) {
    return Fail(Code::kCorrupt, "{}: the backing file name lies outside the header",
                overlay.string());
  }
  return std::optional<std::filesystem::path>(head.substr(offset, length));
}

bool IsThinFile(const std::filesystem::path& path) {
  const auto backing = ReadBackingFile(path);
  return backing && *backing && IsUuid((*backing)->string());
}

Result<std::string> ReadFirstCluster(const std::filesystem::path& path) {
  const File file = TRY(File::OpenForReading(path));
  std::uint64_t at = 40;
  for (int level = 0; level < 3; ++level) {  // the header, the L1 table, and an L2 table
    at = Get64(TRY(file.ReadAt(at, 8)), 0) & kOffset;
    if (at == 0) return "";
  }
  return file.ReadAt(at, 64 << 10);
}

Result<bool> HasData(const std::filesystem::path& overlay) {
  const File file = TRY(File::OpenForReading(overlay));
  const std::string head = TRY(file.ReadAt(0, kHeaderV2Bytes));
  if (!IsQcow2(head) || head.size() < kHeaderV2Bytes) return !head.empty();
  const std::size_t bytes = std::min<std::size_t>(std::size_t{8} * Get32(head, 36), kMaxL1Bytes);
  return TRY(file.ReadAt(Get64(head, 40), bytes)).find_first_not_of('\0') != std::string::npos;
}

Result<bool> HasBitmaps(const std::filesystem::path& overlay) {
  const std::string head = TRY(TRY(File::OpenForReading(overlay)).ReadAt(0, kHeaderV3Bytes));
  return head.size() == kHeaderV3Bytes && (Get64(head, kAutoclearFeatures) & kBitmaps) != 0;
}

Result<std::uint64_t> ReadVirtualBytes(const std::filesystem::path& overlay) {
  const File file = TRY(File::OpenForReading(overlay));
  const std::string head = TRY(file.ReadAt(0, kQcow2HeadBytes));
  return TRY(ParseQcow2Header(head, TRY(file.Size()))).virtual_bytes;
}

// Only a write or a discard changes a cluster's data, or its place in the file.
Result<std::vector<Extent>> ChangedExtents(const File& overlay, std::string_view name) {
  const std::uint64_t file_bytes = TRY(overlay.Size());
  const std::string head = TRY(overlay.ReadAt(0, kQcow2HeadBytes));
  const Qcow2Header header = TRY(ParseQcow2Header(head, file_bytes));
  const DirtyBitmap bitmap = TRY(ReadBitmap(overlay, head, header, name));
  if ((Get64(head, 72) & kExtendedL2) != 0)
    return Fail(Code::kNotFound, "the disk has subclusters");

  const std::uint64_t cluster = std::uint64_t{1} << header.cluster_bits;
  std::vector<bool> is_unchanged((file_bytes + cluster - 1) / cluster);
  const std::string l1 =
      TRY(ReadExactly(overlay, Get64(head, 40), std::uint64_t{Get32(head, 36)} * 8));
  for (std::size_t i = 0; i < l1.size(); i += 8) {
    if ((Get64(l1, i) & kOffset) == 0) continue;
    const std::string l2 = TRY(ReadExactly(overlay, Get64(l1, i) & kOffset, cluster));
    for (std::size_t j = 0; j < l2.size(); j += 8) {
      const std::uint64_t value = Get64(l2, j);
      const std::uint64_t in_file = (value & kOffset) / cluster;
      const std::uint64_t in_guest = i / 8 * (cluster / 8) + j / 8;
      if ((value & kCompressed) == 0 && in_file != 0 && in_file < is_unchanged.size())
        is_unchanged[in_file] = !bitmap.IsDirty({in_guest * cluster, cluster});
    }
  }
  std::vector<Extent> changed;
  for (std::uint64_t offset = 0; offset < file_bytes; offset += cluster) {
    if (is_unchanged[offset / cluster]) continue;
    if (changed.empty() || changed.back().offset + changed.back().bytes != offset)
      changed.push_back({offset, 0});
    changed.back().bytes += std::min(cluster, file_bytes - offset);
  }
  return changed;
}

Result<void> WriteOverlay(const std::filesystem::path& path, std::uint64_t virtual_bytes,
                          const std::optional<std::filesystem::path>& backing) {
  // The file: header | refcount table | one refcount block | L1 table. QEMU allocates the rest. One
  // block covers 32768 clusters, more than QEMU's largest L1 table needs. Extended L2 entries would
  // make scattered first writes cheaper, but flushed appends would write more.
  constexpr std::uint64_t kClusterBits = 16;
  constexpr std::uint64_t kCluster = 1 << kClusterBits;
  constexpr std::uint64_t kBytesPerL1Entry = kCluster * (kCluster / 8);
  const std::string backing_name = backing.value_or("").string();
  if (backing && (!backing->is_absolute() || backing_name.size() > kMaxBackingNameBytes)) {
    return Fail(Code::kInvalid, "{} cannot be the base of a disk: its path is relative or too long",
                backing_name);
  }
  if (virtual_bytes == 0 || virtual_bytes > kMaxL1Bytes / 8 * kBytesPerL1Entry) {
    return Fail(Code::kInvalid, "invalid disk size: {} bytes", virtual_bytes);
  }
  const std::uint64_t sectors = (virtual_bytes + 511) / 512;
  const std::uint64_t l1_entries = (virtual_bytes + kBytesPerL1Entry - 1) / kBytesPerL1Entry;
  const std::uint64_t clusters = 3 + (l1_entries * 8 + kCluster - 1) / kCluster;

  std::string header(2048, '\0');
  header.replace(0, kMagic.size(), kMagic);
  Put(header, 4, 4, 3);  // version
  Put(header, 20, 4, kClusterBits);
  Put(header, 24, 8, sectors * 512);
  Put(header, 36, 4, l1_entries);
  Put(header, 40, 8, 3 * kCluster);  // L1 table
  Put(header, 48, 8, kCluster);      // refcount table
  Put(header, 56, 4, 1);             // its clusters
  Put(header, 96, 4, 4);             // refcounts of 2^4 bits
  Put(header, 100, 4, kHeaderV3Bytes);
  std::size_t offset = kHeaderV3Bytes;
  if (backing) {
    // Set explicitly: QEMU must not detect it, because guests control the content.
    constexpr std::string_view kFormat = "qcow2";
    Put(header, offset, 4, kExtensionBackingFormat);
    Put(header, offset + 4, 4, kFormat.size());
    header.replace(offset + 8, kFormat.size(), kFormat);
    offset += 16 + 8;  // and the end mark, which is zeros
    Put(header, 8, 8, offset);
    Put(header, 16, 4, backing_name.size());
    header.replace(offset, backing_name.size(), backing_name);
  }
  std::string refcount_table(8, '\0');
  Put(refcount_table, 0, 8, 2 * kCluster);
  std::string refcounts(2 * clusters, '\0');
  for (std::uint64_t i = 0; i < clusters; ++i) Put(refcounts, 2 * i, 2, 1);

  const auto fill = [&](File& file) -> Result<void> {
    HintAtExtentSize(file);
    TRY(file.WriteAt(0, header));
    TRY(file.WriteAt(kCluster, refcount_table));
    TRY(file.WriteAt(2 * kCluster, refcounts));
    return file.Resize(clusters * kCluster);
  };
  // Not synced here, so that the guest's start does not wait for the disk.
  return WriteWhole(path, fill, Readable::kByAll, Durability::kOrdinary);
}

}  // namespace sf::images
