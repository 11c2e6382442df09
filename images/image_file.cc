// SPDX-License-Identifier: Apache-2.0
#include "images/image_file.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <system_error>

#include "images/archive.h"
#include "images/foreign_formats.h"
#include "images/qcow2.h"
#include "node/base/file.h"

namespace sf::images {
namespace {

using namespace std::string_view_literals;

/// Bytes by which a format is recognised.
struct Magic {
  std::string_view name;
  std::size_t offset;
  std::string_view bytes;
};

constexpr std::array kFormats = {
    std::pair{Magic{"VMDK", 0, "KDMV"sv}, DiskFormat::kVmdk},
    std::pair{Magic{"VMDK", 0, "COWD"sv}, DiskFormat::kVmdk},
    std::pair{Magic{"VMDK", 0, "# Disk DescriptorFile"sv}, DiskFormat::kVmdk},
    std::pair{Magic{"VDI", 64, "\x7f\x10\xda\xbe"sv}, DiskFormat::kVdi},
    std::pair{Magic{"VHDX", 0, "vhdxfile"sv}, DiskFormat::kVhdx},
    std::pair{Magic{"VHD", 0, "conectix"sv}, DiskFormat::kVhd},
};

/// Formats that we do not accept. Some would otherwise be taken for a raw disk.
constexpr std::array kRefused = {
    Magic{"QED", 0, "QED\0"sv},
    Magic{"Parallels", 0, "WithoutFreeSpace"sv},
    Magic{"Parallels", 0, "WithouFreSpacExt"sv},
};

/// A fixed VHD is a raw disk with a footer.
constexpr std::string_view kVhdFooter = "conectix";
constexpr std::size_t kVhdFooterBytes = 512;

/// Raw disks, with or without partitions, have one of these. Any other file is not treated as a
/// disk, and is stored unchanged.
constexpr std::array kRawDisk = {
    Magic{"partition table or boot sector", 510, "\x55\xaa"sv},
    Magic{"ISO9660", 32769, "CD001"sv},
    Magic{"UDF", 32769, "BEA01"sv},
    Magic{"ext", 1080, "\x53\xef"sv},
    Magic{"XFS", 0, "XFSB"sv},
    Magic{"swap", 4086, "SWAPSPACE2"sv},
    Magic{"LVM", 536, "LVM2 001"sv},
    Magic{"LUKS", 0, "LUKS\xba\xbe"sv},
    Magic{"squashfs", 0, "hsqs"sv},
    Magic{"F2FS", 1024, "\x10\x20\xf5\xf2"sv},
    Magic{"erofs", 1024, "\xe2\xe1\xf5\xe0"sv},
    Magic{"btrfs", 65600, "_BHRfS_M"sv},
};
constexpr std::size_t kHeadBytes = 65600 + 8;
static_assert(kHeadBytes >= kQcow2HeadBytes);

bool Has(std::string_view head, const Magic& magic) {
  return head.size() >= magic.offset + magic.bytes.size() &&
         head.substr(magic.offset, magic.bytes.size()) == magic.bytes;
}

bool IsOfIso(const Magic& magic) { return magic.name == "ISO9660" || magic.name == "UDF"; }

Result<DiskFormat> FormatOf(const File& file, std::string_view head) {
  if (IsQcow2(head)) return DiskFormat::kQcow2;
  for (const auto& [magic, format] : kFormats) {
    if (Has(head, magic)) return format;
  }
  for (const Magic& magic : kRefused) {
    if (!Has(head, magic)) continue;
    return Fail(Code::kInvalid,
                "it is a {} image; convert it to qcow2 first (qemu-img convert -O qcow2)",
                magic.name);
  }
  const std::uint64_t bytes = std::max<std::uint64_t>(TRY(file.Size()), kVhdFooterBytes);
  if (TRY(file.ReadAt(bytes - kVhdFooterBytes, kVhdFooter.size())) == kVhdFooter)
    return DiskFormat::kVhd;
  if (std::ranges::any_of(kRawDisk, [&](const Magic& magic) { return Has(head, magic); }))
    return DiskFormat::kRaw;
  return Fail(Code::kInvalid,
              "{}expected qcow2, vmdk, vhd, vhdx, vdi, ISO, a raw disk with a "
              "partition table or a known file system, or a tar or zip archive",
              kNotADiskImage);
}

Result<void> CheckVirtualSize(std::uint64_t bytes, const DiskLimits& limits) {
  if (bytes > limits.max_virtual_bytes) {
    return Fail(Code::kTooLarge, "its virtual size of {} bytes exceeds the limit of {}", bytes,
                limits.max_virtual_bytes);
  }
  if (bytes == 0) return Fail(Code::kInvalid, "its virtual size is zero");
  return {};
}

/// kThin: the file adds to another one, which its header names.
enum class Kind { kAlone, kThin };

Result<Qcow2Header> CheckHeader(std::string_view head, std::uint64_t file_bytes, Kind kind) {
  const Qcow2Header header = TRY(ParseQcow2Header(head, file_bytes));
  if (header.has_backing_file && kind == Kind::kAlone) {
    return Fail(Code::kInvalid, "it has a backing file; an image must be self-contained");
  }
  if (header.has_data_file) {
    return Fail(Code::kInvalid, "it has an external data file; an image must be self-contained");
  }
  if (header.encrypted) return Fail(Code::kInvalid, "it is encrypted");
  return header;
}

}  // namespace

std::uint64_t AllocatedBytes(const std::filesystem::path& path) {
  constexpr std::uint64_t kSector = 512;
  struct stat status = {};
  return ::stat(path.c_str(), &status) == 0 ? static_cast<std::uint64_t>(status.st_blocks) * kSector
                                            : 0;
}

bool LooksLikeDisk(const std::filesystem::path& path) {
  const auto file = File::OpenForReading(path);
  const std::string head = file ? file->ReadAt(0, kHeadBytes).value_or("") : "";
  return file && FormatOf(*file, head) && !Has(head, {"Linux kernel", 514, "HdrS"sv});
}

bool LooksLikeIso(const std::filesystem::path& path) {
  const auto file = File::OpenForReading(path);
  const std::string head = file ? file->ReadAt(0, kHeadBytes).value_or("") : "";
  return std::ranges::any_of(
      kRawDisk, [&](const Magic& magic) { return IsOfIso(magic) && Has(head, magic); });
}

bool IsCd(const std::filesystem::path& qcow2) {
  const std::string head = ReadFirstCluster(qcow2).value_or("");
  const auto* const first =
      std::ranges::find_if(kRawDisk, [&](const Magic& magic) { return Has(head, magic); });
  return first != kRawDisk.end() && IsOfIso(*first);
}

Result<DiskImage> IdentifyDiskImage(const std::filesystem::path& path, const DiskLimits& limits) {
  const File file = TRY(File::OpenForReading(path));
  const std::uint64_t file_bytes = TRY(file.Size());
  const std::string head = TRY(file.ReadAt(0, kHeadBytes));
  DiskImage image;
  image.format = TRY(FormatOf(file, head));
  if (image.format == DiskFormat::kQcow2) {
    const Qcow2Header header = TRY(
        CheckHeader(std::string_view(head).substr(0, kQcow2HeadBytes), file_bytes, Kind::kAlone));
    TRY(CheckVirtualSize(header.virtual_bytes, limits));
    TRY(CheckIsWhole(file));
  } else {
    image.data_bytes = TRY(CheckForeign(file, image.format));
  }
  image.virtual_bytes = TRY(QemuImgVirtualSize(path, image.format));
  TRY(CheckVirtualSize(image.virtual_bytes, limits));
  return image;
}

// QEMU has written the file, but so has its guest, should it ever break out.
Result<std::uint64_t> IdentifyThinCopy(const std::filesystem::path& path) {
  const File file = TRY(File::OpenForReading(path));
  const Qcow2Header header =
      TRY(CheckHeader(TRY(file.ReadAt(0, kQcow2HeadBytes)), TRY(file.Size()), Kind::kThin));
  TRY(CheckIsWhole(file));
  return header.virtual_bytes;
}

Result<DiskImage> MakeQcow2(const std::filesystem::path& source,
                            const std::filesystem::path& destination, const DiskLimits& limits,
                            const std::stop_token& stop) {
  std::filesystem::path unpacked = destination;
  unpacked += ".unpacked";
  std::filesystem::path disk = source;
  if (TRY(Decompress(source, unpacked, limits.max_unpacked_bytes, stop, limits.room))) {
    disk = unpacked;
  }
  DiskImage image = TRY(IdentifyDiskImage(disk, limits));
  std::error_code ignored;
  if (disk != source) std::filesystem::remove(source, ignored);  // halves the space needed
  image.changed = disk != source || image.format != DiskFormat::kQcow2;
  if (image.format == DiskFormat::kQcow2) {
    TRY(ReplaceFile(disk, destination, Durability::kOrdinary));
    return image;
  }
  if (image.data_bytes > limits.max_unpacked_bytes) {
    return Fail(Code::kTooLarge, "it unpacks to more than the limit of {} bytes",
                limits.max_unpacked_bytes);
  }
  const std::uint64_t data_bytes = std::max(image.data_bytes, AllocatedBytes(disk));
  if (limits.room) TRY(limits.room(data_bytes));
  // A hostile image can use one block in many places.
  constexpr std::uint64_t kTables = 512 << 20;
  const std::uint64_t most =
      std::max(image.data_bytes, TRY(TRY(File::OpenForReading(disk)).Size())) + kTables;
  TRY(QemuImgImport(disk, image.format, destination, most, limits.convert_deadline, stop));
  std::filesystem::remove(disk, ignored);
  return image;
}

}  // namespace sf::images
