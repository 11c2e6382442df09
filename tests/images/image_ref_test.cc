// SPDX-License-Identifier: Apache-2.0
#include "images/image_ref.h"

#include "tests/catch.h"

namespace sf::images {
namespace {

using Catch::Matchers::Contains;

std::string RefRefusal(const std::string& base) {
  const auto parsed = ParseImageRef(base);
  REQUIRE(!parsed);
  CHECK(parsed.error().code == Code::kInvalid);
  return parsed.error().message;
}

TEST_CASE("ImageRef: an empty base, and the word none, mean a blank disk") {
  for (const char* base : {"", "none", "None", "NONE"}) {
    CAPTURE(base);
    const auto parsed = ParseImageRef(base);
    REQUIRE(parsed);
    CHECK(std::holds_alternative<BlankDisk>(*parsed));
  }
}

TEST_CASE("ImageRef: a URL is unchanged, except that its checksum is separated") {
  const std::string digest(64, 'a');
  for (const std::string url :
       {"http://host/image.qcow2", "HTTPS://host:8080/a?b=c&d=%20", "http://[::1]:80/x",
        "http://127.0.0.1", "http://host?only=query@home"}) {
    CAPTURE(url);
    const auto plain = ParseImageRef(url);
    REQUIRE(plain);
    CHECK(std::get<ImageUrl>(*plain).url == url);
    CHECK(!std::get<ImageUrl>(*plain).sha256);
    const auto checked = ParseImageRef(url + "#sha256=" + std::string(64, 'A'));
    REQUIRE(checked);
    CHECK(std::get<ImageUrl>(*checked).url == url);
    CHECK(std::get<ImageUrl>(*checked).sha256 == digest);
  }
}

TEST_CASE("ImageRef: images that are stored in the cloud are recognised by their kind") {
  const auto is = [](const char* base, StoredImage::Kind kind, const char* owner,
                     const char* name) {
    CAPTURE(base);
    const auto parsed = ParseImageRef(base);
    REQUIRE(parsed);
    const auto& stored = std::get<StoredImage>(*parsed);
    CHECK(stored.kind == kind);
    CHECK(stored.namespace_name == owner);
    CHECK(stored.name == name);
  };
  is("label:mine", StoredImage::Kind::kLabel, "", "mine");
  is("sf://label/team/mine", StoredImage::Kind::kLabel, "team", "mine");
  is("sf://upload/system/debian-12", StoredImage::Kind::kUpload, "system", "debian-12");
  is("sf://snapshot/5b1c6d3e", StoredImage::Kind::kSnapshot, "", "5b1c6d3e");
  is("sf://artifact/5b1c6d3e", StoredImage::Kind::kArtifact, "", "5b1c6d3e");
  is("sf://blob/5b1c6d3e", StoredImage::Kind::kBlob, "", "5b1c6d3e");
}

TEST_CASE("ImageRef: a short name leads to its URL, and an unknown one lists all") {
  const auto names =
      ReadShortNames(sf::Templates::Load({}).value(), sf::Architecture::kAmd64).value();
  for (const char* const name : {"Debian:13", "ubuntu:24.04", "alma:9", "rocky:9", "cirros"}) {
    CHECK(ParseImageUrl(name, names).value().url.starts_with("https://"));
  }
  CHECK_THAT(ParseImageUrl("debian", names).error().message, Contains("debian:12, debian:13"));
}

TEST_CASE("ImageRef: each short name leads to the vendor's image for the architecture") {
  const auto templates = sf::Templates::Load({}).value();
  const auto amd64 = ReadShortNames(templates, sf::Architecture::kAmd64).value();
  const auto arm64 = ReadShortNames(templates, sf::Architecture::kArm64).value();
  CHECK(amd64.at("debian:13").url.ends_with("/debian-13-generic-amd64.qcow2"));
  CHECK(amd64.at("cirros").url.ends_with("-x86_64-disk.img"));
  for (const auto& [name, image] : amd64) {
    CHECK_THAT(arm64.at(name).url, (Contains("arm64") || Contains("aarch64")) &&
                                       !Contains("amd64") && !Contains("x86_64"));
  }
}

TEST_CASE("ImageRef: the error for an invalid base says what is wrong") {
  CHECK_THAT(RefRefusal("./disk.qcow2"), Contains("upload the file"));
  CHECK_THAT(RefRefusal("ftp://host/x"), Contains("only http:// and https://"));
  CHECK_THAT(RefRefusal("file:///etc/passwd"), Contains("only http:// and https://"));
  CHECK_THAT(RefRefusal("http://"), Contains("no host"));
  CHECK_THAT(RefRefusal("http:///path"), Contains("no host"));
  CHECK_THAT(RefRefusal("http://host:99999/"), Contains("not a port"));
  CHECK_THAT(RefRefusal("http://host:/"), Contains("not a port"));
  CHECK_THAT(RefRefusal("http://user:secret@host/"), Contains("password") && !Contains("secret"));
  CHECK_THAT(RefRefusal("http://good.example%0d%0a@evil/"), Contains("user name"));
  CHECK_THAT(RefRefusal("http://good\\@evil/"), Contains("0x5c"));
  CHECK_THAT(RefRefusal("http://host/a b"), Contains("0x20"));
  CHECK_THAT(RefRefusal("http://host/a\r\nHost: b"), Contains("0x0d"));
  CHECK_THAT(RefRefusal(std::string("http://host/\0x", 14)), Contains("0x00"));
  CHECK_THAT(RefRefusal("http://h\xc3\xb6st/"), Contains("0xc3"));
  CHECK_THAT(RefRefusal("http://host/#sha256=1234"), Contains("64 hexadecimal"));
  CHECK_THAT(RefRefusal("http://host/#sha256=" + std::string(64, 'g')), Contains("64 hexadecimal"));
  CHECK_THAT(RefRefusal("http://host/#"), Contains("64 hexadecimal"));
  CHECK_THAT(RefRefusal("http://host/#md5=00"), Contains("sha256="));
  CHECK_THAT(RefRefusal("http://host/" + std::string(2048, 'x')), Contains("2048"));
  CHECK_THAT(RefRefusal("label:"), Contains("label:NAME"));
  CHECK_THAT(RefRefusal("sf://label/onlyname"), Contains("NAMESPACE/NAME"));
  CHECK_THAT(RefRefusal("sf://blob/"), Contains("UUID"));
  CHECK_THAT(RefRefusal("sf://instance/uuid/vda"), Contains("snapshot or blob"));
}

TEST_CASE("ImageRef: a URL's text is parsed back with its checksum, and other bases are refused") {
  const std::string plain = "http://images/tiny.qcow2";
  const std::string pinned = plain + "#sha256=" + std::string(64, 'a');
  CHECK(ToString(ParseImageUrl(plain).value()) == plain);
  CHECK(ToString(ParseImageUrl(pinned).value()) == pinned);
  for (const char* other : {"", "none", "label:golden", "sf://blob/x", "ftp://images/x"}) {
    CAPTURE(other);
    CHECK(ParseImageUrl(other).error().code == Code::kInvalid);
  }
}

TEST_CASE("ImageRef: a blob's name in the database is parsed back, and is not a URL") {
  const std::string sha256(64, 'a');
  const ImageUrl image = BlobSource("b-1", sha256);
  const auto back = ParseImageSource(ToString(image));
  REQUIRE(back);
  CHECK(BlobOf(*back) == "b-1");
  CHECK(back->sha256 == sha256);
  CHECK_FALSE(ParseImageUrl(ToString(image)));
  CHECK_FALSE(ParseImageSource("sf://blob/b-1"));
  CHECK_FALSE(BlobOf(*ParseImageSource("http://x/y")));
}

}  // namespace
}  // namespace sf::images
