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
  std::string text;      // the line, at most kLongestShown characters around the match
  std::string key;       // server.port, if it is the only key of the line; else ""
  bool operator==(const TextMatch&) const = default;
};

class TextSearch {
 public:
  static constexpr std::size_t kMaxMatches = 20;  // per document
  static constexpr std::size_t kLongestShown = 200;

  // `exact`: case-sensitive. Otherwise the case of ASCII letters is ignored.
  explicit TextSearch(std::string_view wanted, bool exact = false);

  bool is_in(std::string_view text) const;
  // The first lines that contain the text, without keys.
  std::vector<TextMatch> lines(std::string_view content) const;
  // The first keys that contain the text, with the names that flatten() gives them: server.port matches `port` below
  // `server`. `content` passes check_format(). It is only parsed if it contains each part of the wanted text.
  std::vector<TextMatch> keys(Format format, std::string_view content) const;
  // For a text such as `pool.size=3` or `pool.size: 3`: the first keys that end with its key, and whose values begin
  // with its value. So it finds in all formats what it finds in the text of properties. `content` passes
  // check_format().
  std::vector<TextMatch> assignments(Format format, std::string_view content) const;
  bool is_assignment() const { return separator() != std::string::npos; }
  // Texts that each content has in which one of these functions finds something. In lower case, unless exact.
  const std::vector<std::string>& required_parts() const { return parts_; }
  bool may_match(std::string_view content) const;  // whether it has them
  // Whether keys() can find a line that lines() does not find.
  bool spans_lines() const { return wanted_.find_first_of(".[") != std::string::npos; }

 private:
  // The position of `wanted` in `text`, or npos.
  std::size_t find(std::string_view text, std::string_view wanted) const;

  // The position of the = or : of an assignment, or npos.
  std::size_t separator() const;

  bool exact_;
  std::string wanted_;  // in lower case, unless exact
  std::vector<std::string> parts_;
};

// Finds the keys of the lines. Parses the content.
void add_keys(std::vector<TextMatch>& matches, Format format, std::string_view content);

}  // namespace cc
