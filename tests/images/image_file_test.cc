// SPDX-License-Identifier: Apache-2.0
#include "images/image_file.h"

#include "tests/catch.h"
#include "tests/images/test_images.h"

namespace sf::images {
namespace {

using Catch::Matchers::Contains;

std::string FileRefusal(const std::string& bytes, const DiskLimits& limits = {}) {
  const test::TestDirectory directory;
  test::WriteFile(directory / "image", bytes);
  const auto identified = IdentifyDiskImage(directory / "image", limits);
  REQUIRE(!identified);
  return identified.error().message;
}

std::string With(std::size_t offset, const std::string& bytes, std::size_t size = 64 << 10) {
  std::string image(size, '\0');
  return image.replace(offset, bytes.size(), bytes);
}

TEST_CASE("ImageFile: qcow2, partitioned disks, ISO9660 and ext are disk images") {
  const test::TestDirectory directory;
  const auto is = [&](const std::string& bytes, DiskFormat format, std::uint64_t virtual_bytes) {
    test::WriteFile(directory / "image", bytes);
    const auto identified = IdentifyDiskImage(directory / "image", {});
    REQUIRE(identified);
    CHECK(identified->format == format);
    CHECK(identified->virtual_bytes == virtual_bytes);
  };
  is(test::Qcow2(5 << 20), DiskFormat::kQcow2, 5 << 20);
  is(test::RawDisk(1 << 20), DiskFormat::kRaw, 1 << 20);
  is(test::RawDisk(700), DiskFormat::kRaw, 1024);
  is(With(32769, "CD001"), DiskFormat::kRaw, 64 << 10);
  is(With(1080, "\x53\xef"), DiskFormat::kRaw, 64 << 10);
}

TEST_CASE("ImageFile: a raw disk needs no partition table") {
  const test::TestDirectory directory;
  const std::pair<std::size_t, std::string> file_systems[] = {
      {0, "XFSB"}, {4086, "SWAPSPACE2"}, {0, "LUKS\xba\xbe"}, {65600, "_BHRfS_M"}};
  for (const auto& [offset, mark] : file_systems) {
    INFO(mark);
    test::WriteFile(directory / "image", With(offset, mark, 128 << 10));
    CHECK(IdentifyDiskImage(directory / "image", {}));
  }
}

TEST_CASE("ImageFile: a truncated qcow2 is refused, wherever it was cut") {
  const test::TestDirectory directory;
  std::string content(3 << 20, '\0');
  for (std::size_t i = 0; i < content.size(); ++i) content[i] = static_cast<char>(i * i >> 7);
  content.replace(510, 2, "\x55\xaa");
  test::WriteFile(directory / "raw", content);
  for (const bool compressed : {false, true}) {
    const std::string image = directory / "image";
    std::vector<std::string> convert{"qemu-img", "convert", "-f", "raw", "-O", "qcow2"};
    if (compressed) convert.emplace_back("-c");
    convert.insert(convert.end(), {(directory / "raw").string(), image});
    REQUIRE(RunChild(convert, {}));
    REQUIRE(IdentifyDiskImage(image, {}));
    const std::string whole = test::ReadFile(image);
    for (const std::size_t left :
         {whole.size() - (128 << 10), whole.size() / 2, whole.size() / 8}) {
      CAPTURE(compressed, left);
      CHECK_THAT(FileRefusal(whole.substr(0, left)),
                 Contains("truncated") || Contains("outside of"));
    }
  }
}

TEST_CASE("ImageFile: a file that is no disk image is refused") {
  for (const std::string& bytes :
       {std::string(), std::string("garbage"), std::string(1 << 20, '\0'),
        std::string("<html><title>404 Not Found</title></html>")}) {
    CHECK_THAT(FileRefusal(bytes), Contains("not a disk image"));
  }
  CHECK_THAT(FileRefusal("QFI\xfb"), Contains("no qcow2 header"));
}

TEST_CASE("ImageFile: for another format, the error names it and says how to convert it") {
  const auto is = [](const std::string& bytes, const std::string& name) {
    CHECK_THAT(FileRefusal(bytes), Contains(name) && Contains("convert it to qcow2"));
  };
  is("# Disk DescriptorFile\nversion=1\nRW 1 FLAT \"/etc/passwd\" 0\n", "VMDK");
  is(With(0, "KDMV"), "VMDK");
  is(With(0, std::string("QED\0", 4)), "QED");
  CHECK_THAT(FileRefusal(With(0, "vhdxfile")), Contains("the VHDX image"));
  CHECK_THAT(FileRefusal(With(0, "conectix")), Contains("the VHD image is truncated"));
}

TEST_CASE("ImageFile: a qcow2 that refers to another file is refused without opening that file") {
  CHECK_THAT(FileRefusal(test::Qcow2(1 << 20, "/etc/passwd")), Contains("backing file"));
  std::string with_data_file = test::Qcow2(1 << 20);
  with_data_file[79] = 1 << 2;
  CHECK_THAT(FileRefusal(with_data_file), Contains("external data file"));
  std::string encrypted = test::Qcow2(1 << 20);
  encrypted[35] = 2;
  CHECK_THAT(FileRefusal(encrypted), Contains("encrypted"));
}

TEST_CASE("ImageFile: an image that qemu-img made with a data file is refused") {
  const test::TestDirectory directory;
  REQUIRE(
      RunChild({"qemu-img", "create", "-q", "-f", "qcow2", "-o",
                "data_file=" + (directory / "data").string(), (directory / "image").string(), "1M"},
               {}));
  const auto identified = IdentifyDiskImage(directory / "image", {});
  REQUIRE(!identified);
  CHECK_THAT(identified.error().message, Contains("external data file"));
}

TEST_CASE("ImageFile: a virtual size above the limit is refused") {
  const std::uint64_t ten_tb = 10'000'000'000'000;
  CHECK_THAT(FileRefusal(test::Qcow2(ten_tb)), Contains("10000000000000") && Contains("limit"));
  CHECK_THAT(FileRefusal(test::RawDisk(1 << 20), {.max_virtual_bytes = 1 << 19}),
             Contains("limit"));
}

TEST_CASE("ImageFile: every kind of qcow2 that qemu-img writes is accepted") {
  const test::TestDirectory directory;
  test::WriteFile(directory / "raw", test::RawDisk(3 << 20));
  for (const char* options :
       {"compat=0.10", "compat=1.1", "cluster_size=512", "cluster_size=2M", "lazy_refcounts=on",
        "compression_type=zstd", "extended_l2=on,cluster_size=128k", "preallocation=metadata"}) {
    CAPTURE(options);
    const auto image = directory / "image";
    REQUIRE(RunChild({"qemu-img", "convert", "-f", "raw", "-O", "qcow2", "-o", options,
                      (directory / "raw").string(), image.string()},
                     {}));
    const auto identified = IdentifyDiskImage(image, {});
    INFO((identified ? "" : identified.error().message));
    REQUIRE(identified);
    CHECK(identified->virtual_bytes == 3 << 20);
  }
}

TEST_CASE("ImageFile: every accepted format becomes a qcow2, and no other file is left") {
  const std::string raw = test::RawDisk(1 << 20);
  const std::string qcow2 = test::Qcow2(1 << 20);
  for (const std::string& bytes :
       {raw, qcow2, test::Compressed("gzip", raw), test::Compressed("xz", qcow2)}) {
    const test::TestDirectory directory;
    test::WriteFile(directory / "fetched", bytes);
    REQUIRE(MakeQcow2(directory / "fetched", directory / "image", {}));
    CHECK(test::FilesBelow(directory.path()) == std::vector<std::string>{"image"});
    const auto made = IdentifyDiskImage(directory / "image", {});
    REQUIRE(made);
    CHECK(made->format == DiskFormat::kQcow2);
    CHECK(made->virtual_bytes == 1 << 20);
  }
}

}  // namespace
}  // namespace sf::images
