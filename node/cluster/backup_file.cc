// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/backup_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/base/text.h"

namespace sf {
namespace {

using nlohmann::json;

constexpr std::string_view kBackupFormat = "shakenfist backup";
constexpr int kVersion = 1;
// Large enough for a row with the largest request or the largest answer of an agent, as JSON.
constexpr std::size_t kMaxLine = 64 << 20;
constexpr std::size_t kMaxName = 64;

std::string Sum(crypto_hash_sha256_state sum) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> digest;
  crypto_hash_sha256_final(&sum, digest.data());
  return ToHex(digest);
}

void Update(crypto_hash_sha256_state& sum, const std::string& line) {
  crypto_hash_sha256_update(&sum, reinterpret_cast<const unsigned char*>(line.data()), line.size());
}

std::unexpected<Error> Broken(std::uint64_t line, std::string_view what) {
  return Fail(Code::kCorrupt, "the backup is corrupt: line {}: {}", line, what);
}

bool IsName(const json& name) {
  if (!name.is_string()) return false;
  const auto& text = name.get_ref<const std::string&>();
  return !text.empty() && text.size() <= kMaxName &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
}

bool IsTable(const json& part) {
  const auto columns = part.find("columns");
  return part.contains("table") && IsName(part["table"]) && columns != part.end() &&
         columns->is_array() && !columns->empty() &&
         std::all_of(columns->begin(), columns->end(), IsName);
}

}  // namespace

Result<std::time_t> TimeOfBackup(const BackupHead& head) {
  std::tm parts = {};
  if (::strptime(head.taken_at.c_str(), "%Y-%m-%dT%H:%M:%SZ", &parts) == nullptr)
    return Fail(Code::kCorrupt, "the backup is corrupt: missing timestamp");
  return ::timegm(&parts);
}

// ---- written ---------------------------------------------------------------------------------

BackupWriter::BackupWriter(std::FILE* file) : file_(file) { crypto_hash_sha256_init(&sum_); }

Result<void> BackupWriter::Begin(const BackupHead& head) {
  return Write({{"format", kBackupFormat},
                {"version", kVersion},
                {"schema", head.schema},
                {"cluster", head.cluster_id},
                {"release", head.release},
                {"taken_at", head.taken_at},
                {"sequence", head.sequence}});
}

Result<void> BackupWriter::Add(const json& part) { return Write(part); }

Result<void> BackupWriter::End() {
  TRY(Write({{"lines", lines_}, {"sha256", Sum(sum_)}}));
  if (std::fflush(file_) != 0) {
    return FailErrno("write", "the backup");
  }
  return {};
}

Result<void> BackupWriter::Write(const json& line) {
  std::string text;
  try {
    text = line.dump() + "\n";
  } catch (const json::exception& e) {
    return Fail(Code::kInternal, "cannot write a row: {}", e.what());
  }
  Update(sum_, text);
  ++lines_;
  if (std::fwrite(text.data(), 1, text.size(), file_) == text.size()) return {};
  return FailErrno("write", "the backup");
}

// ---- read ------------------------------------------------------------------------------------

BackupReader::BackupReader(std::FILE* file) : file_(file) { crypto_hash_sha256_init(&sum_); }

Result<BackupHead> BackupReader::Begin() {
  const auto head = ReadLine();
  if (!head || TextAt(*head, "format") != kBackupFormat) {
    return Fail(Code::kCorrupt, "not a Shaken Fist backup");
  }
  if (head->value("version", json()) != kVersion) {
    return Fail(Code::kCorrupt, "unsupported backup format version {}: expected {}",
                head->value("version", json()).dump(), kVersion);
  }
  const json schema = head->value("schema", json());
  if (!schema.is_number_integer() || TextAt(*head, "cluster").empty()) {
    return Broken(1, "missing schema version or cluster ID");
  }
  Update(sum_, line_);
  BackupHead read{schema.get<int>(), TextAt(*head, "cluster"), TextAt(*head, "release"),
                  TextAt(*head, "taken_at")};
  const json sequence = head->value("sequence", json());
  read.sequence = sequence.is_number_unsigned()
                      ? sequence.get<std::uint64_t>()
                      : static_cast<std::uint64_t>(TimeOfBackup(read).value_or(0));
  return read;
}

Result<std::optional<json>> BackupReader::Next() {
  json part = TRY(ReadLine());
  if (part.is_object() && part.contains("sha256")) {
    TRY(CheckEnd(part));
    return std::nullopt;
  }
  if (part.is_object()) {
    if (!IsTable(part)) return Broken(lines_, "invalid table header");
    columns_ = part["columns"].size();
  } else {
    const auto is_value = [](const json& value) { return value.is_null() || value.is_string(); };
    if (!part.is_array() || part.size() != columns_ ||
        !std::all_of(part.begin(), part.end(), is_value)) {
      return Broken(lines_, "invalid table row");
    }
  }
  Update(sum_, line_);
  return std::optional<json>(std::move(part));
}

Result<json> BackupReader::ReadLine() {
  ++lines_;
  line_.clear();
  std::array<char, 1 << 16> piece;
  while (!line_.ends_with('\n') && line_.size() <= kMaxLine &&
         std::fgets(piece.data(), static_cast<int>(piece.size()), file_) != nullptr) {
    line_ += piece.data();
  }
  if (std::ferror(file_) != 0) {
    return Fail(Code::kInternal, "cannot read the backup: {}", std::strerror(errno));
  }
  if (line_.empty()) return Broken(lines_, "unexpected end of file");
  if (!line_.ends_with('\n')) return Broken(lines_, "truncated or too long");
  json line = json::parse(line_, nullptr, /*allow_exceptions=*/false);
  if (line.is_discarded()) return Broken(lines_, "invalid JSON");
  return line;
}

Result<void> BackupReader::CheckEnd(const json& end) {
  if (end.value("lines", json()) != lines_ - 1) return Broken(lines_, "lines are missing");
  if (TextAt(end, "sha256") != Sum(sum_)) {
    return Broken(lines_, "checksum mismatch");
  }
  if (std::fgetc(file_) != EOF) return Broken(lines_ + 1, "unexpected data after the end");
  return {};
}

Result<BackupHead> CheckBackup(std::FILE* file) {
  BackupReader reader(file);
  BackupHead head = TRY(reader.Begin());
  // Release 0.1.0 writes all tables, but its head counts only the steps in schema_version.
  bool in_steps = false;
  for (auto part = TRY(reader.Next()); part; part = TRY(reader.Next())) {
    if (part->is_object()) {
      in_steps = TextAt(*part, "table") == "schema_steps";
    } else if (in_steps && !part->empty() && part->front().is_string()) {
      const auto step = ToNumber<int>(part->front().get_ref<const std::string&>());
      head.schema = std::max(head.schema, step.value_or(0));
    }
  }
  if (std::fseek(file, 0, SEEK_SET) != 0) {
    return Fail(Code::kInternal, "cannot read the backup again: {}", std::strerror(errno));
  }
  return head;
}

}  // namespace sf
