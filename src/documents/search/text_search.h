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
  std::string text;      // the line, at most kMaxExcerptLength characters around the match
  std::string key;       // server.port, if it is the only key of the line; else ""
  bool operator==(const TextMatch&) const = default;
};

class TextSearch {
 public:
  static constexpr std::size_t kMaxMatches = 20;  // per document
  static constexpr std::size_t kMaxExcerptLength = 200;

  // `case_sensitive`: case-sensitive. Otherwise the case of ASCII letters is ignored.
  explicit TextSearch(std::string_view query, bool case_sensitive = false);

  bool matches(std::string_view text) const;
  // The first lines that contain the text, without keys.
  std::vector<TextMatch> find_lines(std::string_view content) const;
  // The first keys that contain the text, with the names that flatten() gives them: server.port matches `port` below
  // `server`. `content` passes validate_syntax(). It is only parsed if it contains each part of the wanted text.
  std::vector<TextMatch> find_keys(Format format, std::string_view content) const;
  // For a text such as `pool.size=3` or `pool.size: 3`: the first keys that end with its key, and whose values begin
  // with its value. So it finds in all formats what it finds in the text of properties. `content` passes
  // validate_syntax().
  std::vector<TextMatch> find_assignments(Format format, std::string_view content) const;
  bool is_assignment_query() const { return separator_offset() != std::string::npos; }
  // Texts that each content has in which one of these functions finds something. In lower case, unless exact.
  const std::vector<std::string>& required_substrings() const { return required_substrings_; }
  bool might_match(std::string_view content) const;  // whether it has them
  // Whether find_keys() can find a line that find_lines() does not find.
  bool can_span_lines() const { return query_.find_first_of(".[") != std::string::npos; }

 private:
  // The position of `query` in `text`, or npos.
  std::size_t find(std::string_view text, std::string_view query) const;

  // The position of the = or : of an assignment, or npos.
  std::size_t separator_offset() const;

  bool case_sensitive_;
  std::string query_;  // in lower case, unless exact
  std::vector<std::string> required_substrings_;
};

// Finds the keys of the lines. Parses the content.
void annotate_with_keys(std::vector<TextMatch>& matches, Format format, std::string_view content);

}  // namespace cc
