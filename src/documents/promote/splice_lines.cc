#include "documents/promote/splice_lines.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/text/text.h"
#include "documents/diff/diff.h"
#include "model/types.h"

namespace cc {
namespace {

// A line that is no comment, with the comment lines above it.
struct CommentedLine {
  std::vector<std::string_view> comments{};
  std::string_view text{};  // empty for the comments at the end of a text
  std::string_view code{};  // the part of `text` that is compared
};

struct CommentedText {
  std::vector<CommentedLine> lines{CommentedLine()};
  std::string code{};                                                 // that of all lines
  boost::unordered_flat_map<std::string_view, std::size_t> counts{};  // of each code and comment line
};

std::string_view strip_line_comment(ConfigFormat format, std::string_view line) {
  if (format == ConfigFormat::xml) return trim(line);
  if (format == ConfigFormat::yaml || format == ConfigFormat::toml) line = line.substr(0, line.find(" #"));
  return line.substr(0, line.find_last_not_of(" \t\r") + 1);
}

CommentedText split_commented_lines(ConfigFormat format, std::string_view content) {
  CommentedText text;
  if (content.empty()) return text;
  if (content.ends_with('\n')) content.remove_suffix(1);
  for (std::string_view line : split(content, '\n')) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    CommentedLine& last = text.lines.back();
    if (is_comment_line(format, line)) {
      last.comments.push_back(line);
      ++text.counts[line];
      continue;
    }
    last.text = line;
    last.code = strip_line_comment(format, line);
    ++text.counts[last.code];
    text.code.append(last.code).push_back('\n');
    text.lines.emplace_back();
  }
  return text;
}

}  // namespace

bool is_comment_line(ConfigFormat format, std::string_view line) {
  line = trim(line);
  if (line.empty()) return true;
  if (format == ConfigFormat::xml) return line.starts_with("<!--") && line.find("-->") == line.size() - 3;
  if (format == ConfigFormat::properties)  // Spring Boot separates documents with "#---".
    return (line.starts_with('#') || line.starts_with('!')) && line.substr(1) != "---";
  return line.starts_with('#') || (format == ConfigFormat::text && (line.starts_with(';') || line.starts_with("//")));
}

std::string splice_lines(ConfigFormat format, std::string_view target, std::string_view source,
                         TargetOnlyLines target_only) {
  const CommentedText old = split_commented_lines(format, target), other = split_commented_lines(format, source);
  const std::string_view line_end = target.contains("\r\n") ? "\r\n" : "\n";
  const bool keeps = target_only == TargetOnlyLines::keep;
  std::string out;
  const auto add = [&](std::string_view line) { out.append(line).append(line_end); };
  for_each_diff_line(old.code, other.code, [&](const DiffLine& row) {
    if (row.kind != DiffLine::Kind::added) {
      const CommentedLine& line = old.lines[row.old_line - 1];
      for (const std::string_view comment : line.comments)
        add(comment);
      if (row.kind == DiffLine::Kind::same || keeps) add(line.text);
      return;
    }
    const CommentedLine& line = other.lines[row.new_line - 1];
    const auto in_target = old.counts.find(line.code);
    const bool has_moved = in_target != old.counts.end() && in_target->second == 1 && other.counts.at(line.code) == 1;
    if (keeps && has_moved) return;
    for (const std::string_view comment : line.comments)
      if (trim(comment).empty() || !old.counts.contains(comment)) add(comment);
    add(line.text);
  });
  for (const std::string_view comment : old.lines.back().comments)
    add(comment);
  if (!out.empty() && !target.empty() && !target.ends_with('\n')) out.resize(out.size() - line_end.size());
  return out;
}

}  // namespace cc
