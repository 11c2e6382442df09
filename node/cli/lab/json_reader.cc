// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/json_reader.h"

#include <algorithm>
#include <sstream>
#include <utility>

namespace sf::cli {
namespace {

using nlohmann::json;

/// The library reports no positions. But it reads from a stream, so a token begins at the first
/// significant character after the previous token.
class JsonEvents final : public json::json_sax_t {
 public:
  JsonEvents(const std::string& path, const std::string& text)
      : text_(text), stream_(text), builder_(path) {}

  Result<Document> Read() && {
    json::sax_parse(stream_, this);
    TRY(outcome_);
    return std::move(builder_).Finish();
  }

  bool null() override { return AddWord("null"); }
  bool boolean(bool value) override { return AddWord(value ? "true" : "false"); }
  bool number_integer(number_integer_t value) override { return AddWord(std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return AddWord(std::to_string(value)); }
  bool number_float(number_float_t /*value*/, const string_t& word) override {
    return AddWord(word);
  }
  bool string(string_t& text) override { return Note(builder_.AddScalar(Next(), {text, text})); }
  bool key(string_t& text) override { return string(text); }
  bool binary(binary_t& /*bytes*/) override { return false; }
  bool start_object(std::size_t /*size*/) override {
    return Note(builder_.Begin(Next(), json::object()));
  }
  bool start_array(std::size_t /*size*/) override {
    return Note(builder_.Begin(Next(), json::array()));
  }
  bool end_object() override { return Note(builder_.End()); }
  bool end_array() override { return Note(builder_.End()); }
  bool parse_error(std::size_t /*offset*/, const std::string& /*token*/,
                   const json::exception& error) override {
    return Note(Fail(Code::kInvalid, "{}", error.what()));
  }

 private:
  bool AddWord(const std::string& word) {
    return Note(builder_.AddScalar(Next(), {ValueOfWord(word), word}));
  }

  bool Note(Result<void> outcome) {
    outcome_ = std::move(outcome);
    return outcome_.has_value();
  }

  /// Returns the position of the token that has just been read.
  Position Next() {
    const std::size_t begin = std::min(text_.find_first_not_of(" \t\n,:]}", read_), text_.size());
    position_ = Advance(position_, text_.substr(offset_, begin - offset_));
    offset_ = begin;
    read_ = static_cast<std::size_t>(stream_.rdbuf()->pubseekoff(0, std::ios::cur, std::ios::in));
    return position_;
  }

  std::string_view text_;
  std::istringstream stream_;
  DocumentBuilder builder_;
  Result<void> outcome_;
  std::size_t read_ = 0;
  std::size_t offset_ = 0;  ///< This is the byte offset of position_.
  Position position_;
};

}  // namespace

Result<Document> ReadJson(const std::string& path, const std::string& text) {
  return JsonEvents(path, text).Read();
}

}  // namespace sf::cli
