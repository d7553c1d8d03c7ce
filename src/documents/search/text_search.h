// Searches for a text in documents and reports the positions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "model/types.h"

namespace cc {

struct TextMatch {
  std::size_t line = 1;  // from 1
  std::string text;      // the line, at most kMaxExcerptChars characters around the match
  std::string key;       // server.port, if it is the only key of the line; else ""
  std::string value{};   // of that key, without quotes and escapes; at most kMaxExcerptChars characters
  bool operator==(const TextMatch&) const = default;
};

class TextSearch {
 public:
  static constexpr std::size_t kMaxMatches = 20;  // per document
  static constexpr std::size_t kMaxExcerptChars = 200;

  // Ignores the case of ASCII letters unless `case_sensitive` is true.
  explicit TextSearch(std::string_view query, bool case_sensitive = false);

  bool matches(std::string_view text) const;
  // Returns the first lines that contain the query. Leaves TextMatch::key empty.
  std::vector<TextMatch> find_lines(std::string_view content) const;
  // Returns the first keys whose flattened names contain the query: server.port matches `port` below `server`.
  // `with_values`: also those whose unescaped values contain it. Parses the content, like the next function.
  std::vector<TextMatch> find_keys(ConfigFormat format, std::string_view content, bool with_values = false) const;
  // For a query such as `pool.size=3` or `pool.size: 3`, returns the first keys that end with its key and whose values
  // start with its value. This makes a properties-style query work in all formats.
  std::vector<TextMatch> find_key_value_pairs(ConfigFormat format, std::string_view content) const;
  bool is_key_value_query() const { return separator_offset() != std::string::npos; }
  // Returns substrings that every matching content contains. They are lowercase unless the search is case-sensitive.
  const std::vector<std::string>& required_substrings() const { return required_substrings_; }
  // Whether each of required_substrings() is in the content or its unescaped_strings().
  bool might_match(std::string_view content, std::string_view unescaped = {}) const;
  // Whether find_keys() can find a line that find_lines() does not find.
  bool can_span_lines() const { return query_.find_first_of(".[") != std::string::npos; }

 private:
  // The position of `query` in `text`, or npos.
  std::size_t find(std::string_view text, std::string_view query) const;

  // The position of the = or : of an assignment, or npos.
  std::size_t separator_offset() const;

  bool case_sensitive_;
  std::string query_;  // lowercase unless `case_sensitive_`
  std::vector<std::string> required_substrings_;
};

// Returns the keys and values that the content has only with escapes, such as db\:3306, each on a line. Parses the
// content if might_have_escapes().
std::string unescaped_strings(ConfigFormat format, std::string_view content);
bool might_have_escapes(ConfigFormat format, std::string_view content);

// Finds the keys of the lines, and their values. Parses the content.
void annotate_with_keys(std::vector<TextMatch>& matches, ConfigFormat format, std::string_view content);

}  // namespace cc
