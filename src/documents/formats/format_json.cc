// RFC 8259 by Boost.JSON, with an additional check for duplicate keys.
#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include <boost/json/basic_parser_impl.hpp>

#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"
#include "documents/formats/text_scan.h"

namespace cc {
namespace {

namespace json = boost::json;

// The parser reports keys without their positions: this counts the keys, and finds a rejected one by its number.
class JsonCheckHandler {
 public:
  static constexpr std::size_t max_object_size = SIZE_MAX;
  static constexpr std::size_t max_array_size = SIZE_MAX;
  static constexpr std::size_t max_key_size = SIZE_MAX;
  static constexpr std::size_t max_string_size = SIZE_MAX;

  struct Duplicate {
    std::string key;
    std::size_t first, second;
  };
  std::optional<Duplicate> duplicate;

  FlattenedSize flat_size;  // of the document, when it is complete

  bool on_object_begin(json::error_code&) {
    open_objects_.emplace_back();
    collections_.emplace_back();
    return true;
  }
  bool on_object_end(std::size_t, json::error_code&) {
    open_objects_.pop_back();
    return end_collection();
  }
  bool on_key_part(json::string_view part, std::size_t, json::error_code&) {
    key_.append(part.data(), part.size());
    return true;
  }
  bool on_key(json::string_view part, std::size_t, json::error_code& error) {
    key_.append(part.data(), part.size());
    collections_.back().key_size = key_.size();
    const auto [seen, is_new] = open_objects_.back().try_emplace(std::move(key_), count_);
    key_.clear();
    if (!is_new) {
      duplicate = Duplicate{seen->first, seen->second, count_};
      error = json::error::syntax;
    }
    ++count_;
    return is_new;
  }

  bool on_document_begin(json::error_code&) { return true; }
  bool on_document_end(json::error_code&) { return true; }
  bool on_array_begin(json::error_code&) {
    collections_.emplace_back();
    return true;
  }
  bool on_array_end(std::size_t, json::error_code&) { return end_collection(); }
  bool on_string_part(json::string_view, std::size_t, json::error_code&) { return true; }
  bool on_string(json::string_view, std::size_t, json::error_code&) { return add_value({}); }
  bool on_number_part(json::string_view, json::error_code&) { return true; }
  bool on_int64(std::int64_t, json::string_view, json::error_code&) { return add_value({}); }
  bool on_uint64(std::uint64_t, json::string_view, json::error_code&) { return add_value({}); }
  bool on_double(double, json::string_view, json::error_code&) { return add_value({}); }
  bool on_bool(bool, json::error_code&) { return add_value({}); }
  bool on_null(json::error_code&) { return add_value({}); }
  bool on_comment_part(json::string_view, json::error_code&) { return true; }
  bool on_comment(json::string_view, json::error_code&) { return true; }

 private:
  struct Collection {
    FlattenedSize flat_size;
    std::size_t key_size = FlattenedSize::kTypicalListIndexLength;  // of the next value
  };

  bool add_value(const FlattenedSize& value) {
    if (collections_.empty()) {
      flat_size = value;
    } else {
      collections_.back().flat_size.add(collections_.back().key_size, value);
    }
    return true;
  }
  bool end_collection() {
    const FlattenedSize closed = collections_.back().flat_size;
    collections_.pop_back();
    return add_value(closed);
  }

  std::vector<Collection> collections_;                                        // the open ones
  std::vector<std::map<std::string, std::size_t, std::less<>>> open_objects_;  // per object: key → its number
  std::string key_;
  std::size_t count_ = 0;
};

// requires: the content is well-formed up to the end of that key.
std::size_t find_key_offset(std::string_view content, std::size_t number) {
  for (std::size_t pos = content.find('"'); pos != std::string_view::npos; pos = content.find('"', pos)) {
    const std::size_t start = pos;
    pos = find_quoted_string_end(content, pos);
    if (pos == std::string_view::npos) return start;
    const std::size_t after = content.find_first_not_of(" \t\r\n", pos);
    // The last key reported by the parser may be followed by something other than a colon.
    if (number == 0 && (after == std::string_view::npos || content[after] == ':')) return start;
    if (after != std::string_view::npos && content[after] == ':') --number;
  }
  return content.size();
}

LocalizedMessage describe_json_error(std::string_view content, std::size_t pos, const json::error_code& error) {
  const char found = pos < content.size() ? content[pos] : '\0';
  const std::size_t before = content.substr(0, pos).find_last_not_of(" \t\r\n");
  if (error == json::error::too_deep) return nesting_too_deep_error();
  if (error == json::error::incomplete) return errors::JsonIncomplete{};
  if (error == json::error::extra_data) return errors::JsonTextAfterEnd{};
  if (error == json::error::syntax) {
    if ((found == '}' || found == ']') && before != std::string_view::npos && content[before] == ',') {
      return errors::JsonTrailingComma{};
    }
    if (found == '/' || found == '#') return errors::JsonComment{};
    if (found == '\'') return errors::JsonSingleQuotes{};
  }
  if (error == json::error::syntax) return errors::JsonUnexpectedCharacter{.found = character_at(content, pos)};
  return errors::JsonInvalidToken{.text = error.message(), .found = character_at(content, pos)};
}

}  // namespace

SyntaxCheckResult check_json_syntax(std::string_view content, FlattenedSize& flat_size, bool allow_comments) {
  if (content.find_first_not_of(" \t\r\n") == std::string_view::npos) {
    return SyntaxError{content.size(), errors::JsonEmpty{}};
  }
  json::parse_options options;
  options.max_depth = kMaxNestingDepth;
  options.allow_comments = allow_comments;
  options.allow_trailing_commas = allow_comments;
  json::basic_parser<JsonCheckHandler> parser(options);
  json::error_code error;
  std::size_t pos = parser.write_some(false, content.data(), content.size(), error);
  if (const auto& duplicate = parser.handler().duplicate) {
    const std::size_t first = find_key_offset(content, duplicate->first);
    return SyntaxError{find_key_offset(content, duplicate->second),
                       duplicate_key_error(content, duplicate->key, first)};
  }
  if (!error && pos < content.size()) error = json::error::extra_data;
  if (error == json::error::extra_data) pos = content.find_first_not_of(" \t\r\n", pos);
  if (error) return SyntaxError{pos, describe_json_error(content, pos, error)};
  flat_size = parser.handler().flat_size;
  return std::nullopt;
}

}  // namespace cc
