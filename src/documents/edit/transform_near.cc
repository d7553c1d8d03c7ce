#include "documents/edit/transform_near.h"

#include <algorithm>
#include <initializer_list>

#include <fmt/format.h>

#include "documents/formats/document.h"
#include "documents/keys/flat_keys.h"

namespace cc {
namespace {

// Returns true if an odd number of backslashes precedes `offset`.
bool follows_backslash(std::string_view content, std::size_t offset) {
  const std::size_t first = content.substr(0, offset).find_last_not_of('\\') + 1;  // npos + 1 is 0.
  return (offset - first) % 2 == 1;
}

// Returns the line at `offset` without its end. In properties, that includes the lines that continue each other.
TextRange find_logical_line(ConfigFormat format, std::string_view content, std::size_t offset) {
  const auto is_continued = [&](std::size_t line_end) {
    return format == ConfigFormat::properties &&
           follows_backslash(content, line_end - (content.substr(0, line_end).ends_with('\r') ? 1 : 0));
  };
  std::size_t before = content.rfind('\n', offset);
  while (before != std::string_view::npos && is_continued(before))
    before = content.rfind('\n', before - 1);
  std::size_t after = content.find('\n', offset);
  while (after != std::string_view::npos && is_continued(after))
    after = content.find('\n', after + 1);
  return {.begin = before + 1, .end = std::min(after, content.size())};
}

// Returns the double-quoted string at `offset` with its quotes, if it starts at `first` or later.
std::optional<TextRange> find_enclosing_quotes(std::string_view content, std::size_t first, std::size_t offset) {
  std::size_t begin = content.rfind('"', offset);
  while (begin != std::string_view::npos && follows_backslash(content, begin))
    begin = content.rfind('"', begin - 1);
  std::size_t end = content.find('"', offset);
  while (end != std::string_view::npos && follows_backslash(content, end))
    end = content.find('"', end + 1);
  if (begin == std::string_view::npos || begin < first || end == std::string_view::npos) return std::nullopt;
  return TextRange{.begin = begin, .end = end + 1};
}

// What makes a document of an excerpt.
struct ExcerptFrame {
  std::string_view before, after;
};

std::optional<std::string> transform_excerpt(ConfigFormat format, std::string_view excerpt,
                                             std::initializer_list<ExcerptFrame> frames,
                                             const StringTransform& transform) {
  for (const auto& [before, after] : frames) {
    const auto changed = transform_string_values(format, fmt::format("{}{}{}", before, excerpt, after), transform);
    if (changed) return changed->substr(before.size(), changed->size() - before.size() - after.size());
  }
  return std::nullopt;
}

std::optional<std::string> transform_line_alone(ConfigFormat format, std::string_view line,
                                                const StringTransform& transform) {
  constexpr ExcerptFrame kList{.before = "[", .after = "\n]"}, kMap{.before = "{", .after = "\n}"};
  if (is_key_value_format(format)) return transform_excerpt(format, line, {ExcerptFrame{}}, transform);
  if (format == ConfigFormat::toml)
    return transform_excerpt(format, line, {{}, {.before = "list = [", .after = "\n]"}}, transform);
  return transform_excerpt(format, line, {{}, kList, kMap}, transform);
}

}  // namespace

std::optional<std::string> transform_string_values_near(ConfigFormat format, std::string_view content,
                                                        std::span<const std::string_view> parts,
                                                        std::size_t max_line_bytes, const StringTransform& transform) {
  std::size_t budget = max_line_bytes;
  for (const std::string_view part : parts)
    budget += part.size();
  std::string out;
  std::size_t copied = 0;
  TextRange line;
  for (const std::string_view part : parts) {
    const auto offset = static_cast<std::size_t>(part.data() - content.data());
    if (offset < copied) continue;
    std::optional<TextRange> range;
    std::optional<std::string> changed;
    // Each line is tried once.
    if (offset >= line.end) {
      range = line = find_logical_line(format, content, offset);
      if (line.begin >= copied && line.size() <= budget) {
        budget -= line.size();
        changed = transform_line_alone(format, content.substr(line.begin, line.size()), transform);
      }
    }
    if (!changed && !is_key_value_format(format)) {
      range = find_enclosing_quotes(content, copied, offset);
      if (range) {
        changed = transform_excerpt(ConfigFormat::json, content.substr(range->begin, range->size()),
                                    {{.before = "[", .after = "]"}}, transform);
      }
    }
    if (!range || !changed) return std::nullopt;
    out.append(content.substr(copied, range->begin - copied)).append(*changed);
    copied = range->end;
  }
  return out.append(content.substr(copied));
}

}  // namespace cc
