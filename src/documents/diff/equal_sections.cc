#include "documents/diff/equal_sections.h"

#include <algorithm>
#include <cstddef>
#include <ranges>
#include <unordered_map>
#include <vector>

#include "base/text/text.h"

namespace cc {
namespace {

struct TopSection {
  std::string_view name;  // the first part of its keys; "" for the comments before the first key
  std::string_view text;  // whole lines
};

// The end of the quoted text that begins at `at`; npos if it does not end in this line.
std::size_t find_closing_quote(std::string_view line, std::size_t at) {
  const char quote = line[at];
  for (++at; at < line.size(); ++at) {
    const bool escapes = quote == '"' ? line[at] == '\\' : line.substr(at).starts_with("''");
    if (escapes) {
      ++at;
    } else if (line[at] == quote) {
      return at;
    }
  }
  return std::string_view::npos;
}

// Whether this line of YAML certainly leaves no quote or bracket open: only these continue in a line without indent.
bool is_balanced_line(std::string_view line) {
  if (std::ranges::none_of(line, [](char c) { return c == '"' || c == '\'' || c == '[' || c == '{'; })) return true;
  int depth = 0;
  bool begins_value = true;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char c = line[at];
    const bool follows_blank = at == 0 || line[at - 1] == ' ', precedes_blank = line.substr(at + 1).starts_with(' ');
    if (c == '#' && follows_blank) break;
    if (c == '\t') return false;
    if (c == ' ' || (c == '-' && begins_value && precedes_blank && depth == 0)) continue;
    const bool is_quote = c == '"' || c == '\'', is_bracket = c == '[' || c == '{';
    if ((is_quote || is_bracket) && !begins_value && (follows_blank || depth > 0)) return false;
    if (is_quote && begins_value) at = find_closing_quote(line, at);
    if (at == std::string_view::npos) return false;
    const bool opens = is_bracket && begins_value;
    if (opens) ++depth;
    if ((c == ']' || c == '}') && depth > 0) --depth;
    begins_value = opens || (c == ':' && precedes_blank) || (c == ',' && depth > 0);
  }
  return depth == 0;
}

constexpr bool is_name_byte(char c) {
  return (to_ascii_lower(c) >= 'a' && to_ascii_lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
}

std::string_view leading_name(std::string_view line) {
  return {line.begin(), std::ranges::find_if_not(line, is_name_byte)};
}

// These two return the name of the section that the line begins, "" if it begins none, or nothing to give up.

std::optional<std::string_view> yaml_section_name(std::string_view line) {
  if (!is_balanced_line(line)) return std::nullopt;
  if (line.empty() || line.front() == ' ' || line.front() == '#' || line.starts_with("- ")) return "";
  const std::string_view name = leading_name(line);
  const std::size_t colon = line.find(':');
  const auto is_key_char = [](char c) { return is_name_byte(c) || c == '.'; };
  if (name.empty() || name.front() == '-' || colon == std::string_view::npos ||
      !std::ranges::all_of(line.substr(0, colon), is_key_char))
    return std::nullopt;
  const std::string_view rest = line.substr(colon + 1);
  if (!rest.empty() && rest.front() != ' ') return std::nullopt;
  return name;
}

std::optional<std::string_view> properties_section_name(std::string_view line) {
  line = trim(line);
  if (line.contains('\\') || line.starts_with("#---") || line.starts_with("!---")) return std::nullopt;
  if (line.empty() || line.front() == '#' || line.front() == '!') return "";
  const std::string_view name = leading_name(line);
  return name.empty() ? std::nullopt : std::optional(name);
}

// Empty if they cannot be found.
std::vector<TopSection> split_top_sections(ConfigFormat format, std::string_view content) {
  std::vector<TopSection> sections{{.name = {}, .text = content.substr(0, 0)}};
  for (std::size_t begin = 0, end = 0; begin < content.size(); begin = end) {
    end = std::min(content.find('\n', begin), content.size() - 1) + 1;
    std::string_view line = content.substr(begin, end - begin);
    line.remove_suffix(line.ends_with("\r\n") ? 2 : line.ends_with('\n') ? 1 : 0);
    const auto section_name = format == ConfigFormat::yaml ? yaml_section_name(line) : properties_section_name(line);
    if (!section_name || line.contains('\r')) return {};
    if (!section_name->empty() && *section_name != sections.back().name)
      sections.push_back({.name = *section_name, .text = content.substr(begin, 0)});
    TopSection& last = sections.back();
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the end is given
    last.text = {last.text.data(), content.data() + end};
  }
  return sections;
}

// Whether no row for another section depends on this one: it does not say what the document is, and has no anchor,
// alias or pattern, whose order counts.
bool is_independent_section(const TopSection& section) {
  return !section.name.empty() && section.name != "kind" && section.name != "metadata" && section.name != "spring" &&
         !section.text.contains('&') && !section.text.contains('*');
}

}  // namespace

std::optional<std::array<std::string, 2>> remove_equal_sections(ConfigFormat format, std::string_view left,
                                                                std::string_view right) {
  if (format != ConfigFormat::yaml && format != ConfigFormat::properties) return std::nullopt;
  const std::array<std::vector<TopSection>, 2> sides{split_top_sections(format, left),
                                                     split_top_sections(format, right)};
  struct SectionGroup {
    std::array<std::size_t, 2> counts{};
    std::string_view text{};
    bool is_needed = false;
  };
  std::unordered_map<std::string_view, SectionGroup> by_name;
  for (const std::size_t side : {0u, 1u}) {
    for (const TopSection& section : sides[side]) {
      SectionGroup& group = by_name.try_emplace(section.name, SectionGroup{.text = section.text}).first->second;
      if (++group.counts[side] > 1 || group.text != section.text || !is_independent_section(section))
        group.is_needed = true;
    }
  }
  // One key must stay on each side: an empty document is not paired with another.
  const auto is_retained = [](const SectionGroup& group) {
    return group.is_needed || group.counts[0] == 0 || group.counts[1] == 0;
  };
  for (const std::vector<TopSection>& side : sides) {
    const auto has_key = [&](const TopSection& section) {
      return !section.name.empty() && is_retained(by_name.at(section.name));
    };
    if (side.size() > 1 && std::ranges::none_of(side, has_key)) by_name.at(side[1].name).is_needed = true;
  }
  if (std::ranges::all_of(std::views::values(by_name), is_retained)) return std::nullopt;
  const bool has_same_order = std::ranges::equal(sides[0], sides[1], {}, &TopSection::name, &TopSection::name);
  std::array<std::string, 2> shorter;
  for (const std::size_t side : {0u, 1u}) {
    for (const TopSection& section : sides[side]) {
      if (is_retained(by_name.at(section.name))) {
        shorter[side] += section.text;
      } else if (!has_same_order) {
        shorter[side].append("# ").append(section.name).append("\n");  // so the texts stay different
      }
    }
  }
  return shorter;
}

}  // namespace cc
