// SPDX-License-Identifier: Apache-2.0
#include "images/foreign_formats.h"

#include <algorithm>

namespace sf::images {
namespace {

using namespace std::string_view_literals;

constexpr std::uint64_t kSectorBytes = 512;

/// The caller has checked that the number is within `bytes`.
std::uint64_t LittleEndian(std::string_view bytes, std::size_t offset, std::size_t width) {
  std::uint64_t value = 0;
  while (width-- > 0) value = value << 8 | static_cast<unsigned char>(bytes[offset + width]);
  return value;
}

/// Reads an image file, and names the image's format in errors.
struct Reader {
  const File& file;
  std::uint64_t size;
  const char* format;

  auto CutOff() const {
    return Fail(Code::kCorrupt, "the {} image is truncated after {} bytes", format, size);
  }
  auto Damaged() const { return Fail(Code::kCorrupt, "the {} image has a damaged header", format); }
  auto NotAlone(std::string_view other) const {
    return Fail(Code::kInvalid,
                "the {} image refers to {}; an image must be self-contained, so convert it to "
                "qcow2 first (qemu-img convert -O qcow2)",
                format, other);
  }
  Result<void> Reaches(std::uint64_t end) const { return end <= size ? Result<void>() : CutOff(); }
  Result<std::string> Read(std::uint64_t offset, std::uint64_t count) const {
    if (offset > size || count > size - offset) return CutOff();
    return file.ReadAt(offset, count);
  }
};

/// A directory lists tables, which list the sectors at which grains of data begin.
Result<std::uint64_t> CheckGrains(const Reader& vmdk, std::string_view header) {
  constexpr std::uint64_t kPerTable = 512;
  constexpr std::uint64_t kMostTables = 1 << 18;
  const std::uint64_t grain = LittleEndian(header, 20, 8);
  if (grain == 0 || grain > 4096 || LittleEndian(header, 44, 4) != kPerTable) return vmdk.Damaged();
  const std::uint64_t tables = (LittleEndian(header, 12, 8) - 1) / (grain * kPerTable) + 1;
  if (tables > kMostTables) return vmdk.Damaged();
  const std::string directory =
      TRY(vmdk.Read(LittleEndian(header, 56, 8) * kSectorBytes, 4 * tables));
  std::uint64_t grains = 0;
  std::uint64_t last = 0;
  for (std::size_t i = 0; i < tables; ++i) {
    const std::uint64_t at = LittleEndian(directory, 4 * i, 4);
    const std::string table = at > 1 ? TRY(vmdk.Read(at * kSectorBytes, 4 * kPerTable)) : "";
    for (std::size_t entry = 0; entry < table.size(); entry += 4) {
      const std::uint64_t sector = LittleEndian(table, entry, 4);
      if (sector > 1) ++grains;  // Sector 1 stands for a grain of zeros.
      last = std::max(last, sector * kSectorBytes);
    }
  }
  if (grains == 0) return 0;
  const bool compressed = LittleEndian(header, 77, 2) == 1;
  const std::string marker = TRY(vmdk.Read(last, 12));
  TRY(vmdk.Reaches(
      last + (compressed ? marker.size() + LittleEndian(marker, 8, 4) : grain * kSectorBytes)));
  return compressed ? grains * grain * kSectorBytes : 0;
}

// QEMU (block/vmdk.c) opens the files in the descriptor if the capacity is 0. It looks for a parent
// in the 20 sectors after the header, wherever the header says that the descriptor is.
Result<std::uint64_t> CheckVmdk(const Reader& vmdk) {
  constexpr auto kOtherType =
      "other files, because it is neither monolithicSparse nor streamOptimized";
  if (TRY(vmdk.Read(0, 4)) != "KDMV") return vmdk.NotAlone(kOtherType);
  std::string header = TRY(vmdk.Read(0, kSectorBytes));
  const std::string descriptor = TRY(vmdk.file.ReadAt(kSectorBytes, 20 * kSectorBytes));
  const auto has = [&](const char* text) { return descriptor.contains(text); };
  if (has("parentFileNameHint")) return vmdk.NotAlone("a parent image");
  if (LittleEndian(header, 12, 8) == 0 ||
      !(has("\"monolithicSparse\"") || has("\"streamOptimized\""))) {
    return vmdk.NotAlone(kOtherType);
  }
  if (LittleEndian(header, 56, 8) == UINT64_MAX) {  // A stream has its true header at the end.
    header = TRY(vmdk.Read(vmdk.size - 2 * kSectorBytes, kSectorBytes));
    if (!header.starts_with("KDMV")) return vmdk.CutOff();
  }
  return CheckGrains(vmdk, header);
}

Result<void> CheckVhd(const Reader& vhd) {
  constexpr char kDifferencing = 4;
  const std::string footer = TRY(vhd.Read(vhd.size - kSectorBytes, kSectorBytes));
  if (!footer.starts_with("conectix")) return vhd.CutOff();
  return footer[63] == kDifferencing ? vhd.NotAlone("a parent image") : Result<void>();
}

// Tables have entries of 32 bytes, which begin with a GUID.
Result<void> CheckVhdx(const Reader& vhdx) {
  constexpr std::size_t kTable = 64 << 10;
  const auto find = [&](std::uint64_t table, std::string_view guid) -> Result<std::string> {
    const std::size_t at = TRY(vhdx.Read(table, kTable)).find(guid);
    return at == std::string::npos ? vhdx.Damaged() : vhdx.Read(table + at + 16, 16);
  };
  const auto metadata =
      LittleEndian(TRY(find(3 * kTable, "\x06\xa2\x7c\x8b\x90\x47\x9a\x4b"sv)), 0, 8);
  const auto parameters =
      LittleEndian(TRY(find(metadata, "\x37\x67\xa1\xca\x36\xfa\x43\x4d"sv)), 0, 4);
  const bool has_parent = (LittleEndian(TRY(vhdx.Read(metadata + parameters, 8)), 4, 4) & 2) != 0;
  // QEMU itself detects missing blocks.
  return has_parent ? vhdx.NotAlone("a parent image") : Result<void>();
}

Result<void> CheckVdi(const Reader& vdi) {
  constexpr std::uint64_t kFixed = 2;  // Type 1 is dynamic, and types above 2 have a parent.
  const std::string header = TRY(vdi.Read(0, kSectorBytes));
  if (LittleEndian(header, 76, 4) > kFixed) return vdi.NotAlone("a parent image");
  const std::uint64_t data_bytes = LittleEndian(header, 376, 4) * LittleEndian(header, 388, 4);
  return vdi.Reaches(LittleEndian(header, 344, 4) + data_bytes);
}

/// Raw disks other than ISO images do not state their length.
Result<void> CheckIso(const Reader& iso) {
  constexpr std::uint64_t kBlockBytes = 2048;
  const auto volume = iso.Read(16 * kBlockBytes, kBlockBytes);
  if (!volume || !volume->starts_with("\1CD001")) return {};
  return iso.Reaches(LittleEndian(*volume, 80, 4) * kBlockBytes);
}

}  // namespace

Result<std::uint64_t> CheckForeign(const File& file, DiskFormat format) {
  const std::uint64_t size = TRY(file.Size());
  switch (format) {
    case DiskFormat::kVmdk: return CheckVmdk({file, size, "VMDK"});
    case DiskFormat::kVhd: TRY(CheckVhd({file, size, "VHD"})); break;
    case DiskFormat::kVhdx: TRY(CheckVhdx({file, size, "VHDX"})); break;
    case DiskFormat::kVdi: TRY(CheckVdi({file, size, "VDI"})); break;
    default: TRY(CheckIso({file, size, "ISO"}));
  }
  return 0;
}

}  // namespace sf::images
