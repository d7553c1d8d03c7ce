#include "documents/search/text_search.h"

#include <algorithm>
#include <map>
#include <optional>

#include "base/text/text.h"
#include "documents/formats/line_index.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_positions.h"

namespace cc {
namespace {

constexpr bool is_continuation(char c) {
  return (static_cast<unsigned char>(c) & 0xC0) == 0x80;
}

// Moves `at` backward or forward to the start of a character.
std::size_t previous_char(std::string_view text, std::size_t at) {
  do
    --at;
  while (at > 0 && is_continuation(text[at]));
  return at;
}
std::size_t next_char(std::string_view text, std::size_t at) {
  do
    ++at;
  while (at < text.size() && is_continuation(text[at]));
  return at;
}

// The whole line if it is short; otherwise a part that begins a little before `at`.
std::string make_excerpt(std::string_view line, std::size_t at) {
  constexpr std::size_t kBefore = 40;
  std::size_t begin = 0;
  if (line.size() > TextSearch::kMaxExcerptChars) {
    begin = std::min(at, line.size());
    for (std::size_t i = 0; i < kBefore && begin > 0; ++i)
      begin = previous_char(line, begin);
  }
  std::size_t end = begin;
  for (std::size_t i = 0; i < TextSearch::kMaxExcerptChars && end < line.size(); ++i)
    end = next_char(line, end);
  return std::string(line.substr(begin, end - begin));
}

// Returns the line that starts at `begin`, without its \n or \r\n.
std::string_view rest_of_line(std::string_view content, std::size_t begin) {
  std::string_view line = content.substr(begin, content.find('\n', begin) - begin);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

std::string_view line_at(std::string_view content, std::size_t number) {
  std::size_t begin = 0;
  for (std::size_t line = 1; line < number && begin < content.size(); ++line)
    begin = std::min(content.find('\n', begin), content.size() - 1) + 1;
  return rest_of_line(content, begin);
}

// Calls `visit` with each written key or item, and its line. Makes no calls for invalid content.
void for_each_key_line(ConfigFormat format, std::string_view content, const auto& visit) {
  const Result<Document> document = parse_document(format, content);
  if (!document) return;
  const LineIndex lines(content);
  for_each_key(*document, KeyWalk::written, [&](const KeyPosition& key) {
    if (key.depth != 0) visit(key, lines.line_at(key.offset()));
  });
}

}  // namespace

bool might_have_escapes(ConfigFormat format, std::string_view content) {
  return can_flatten(format) && (content.contains('\\') || (format == ConfigFormat::yaml && content.contains("''")));
}

std::string unescaped_strings(ConfigFormat format, std::string_view content) {
  std::string out;
  if (!might_have_escapes(format, content)) return out;
  for_each_key_line(format, content, [&](const KeyPosition& key, std::size_t) {
    for (const DocumentNode* node : {key.key, key.value}) {
      if (node == nullptr || node->alias_target != nullptr || node->style == NodeStyle::block) continue;
      if (!content.substr(node->range.begin, node->range.size()).contains(node->text)) out.append(node->text) += '\n';
    }
  });
  return out;
}

TextSearch::TextSearch(std::string_view query, bool case_sensitive) : case_sensitive_(case_sensitive), query_(query) {
  if (!case_sensitive) std::ranges::transform(query_, query_.begin(), [](char c) { return to_ascii_lower(c); });
  // A key can be spread over several lines, and the text does not have the indexes of its lists.
  const std::string_view text = query_, key = is_key_value_query() ? trim(text.substr(0, separator_offset())) : text;
  for (std::size_t begin = 0, end = 0; begin <= key.size(); begin = end + 1) {
    end = std::min(key.find_first_of(".[]", begin), key.size());
    const std::string_view part = key.substr(begin, end - begin);
    const bool is_index = std::ranges::all_of(part, [](char c) { return c >= '0' && c <= '9'; }) &&
                          (key.substr(0, begin).ends_with('[') || key.substr(end).starts_with(']'));
    if (!part.empty() && !is_index) required_substrings_.emplace_back(part);
  }
  // First, because a value is rarer than its key.
  if (is_key_value_query())
    required_substrings_.emplace(required_substrings_.begin(), trim(text.substr(separator_offset() + 1)));
}

std::size_t TextSearch::separator_offset() const {
  return std::min(query_.find('='), query_.find(": "));
}

bool TextSearch::might_match(std::string_view content, std::string_view unescaped) const {
  return std::ranges::all_of(required_substrings_, [&](const std::string& part) {
    return find(content, part) != std::string_view::npos || find(unescaped, part) != std::string_view::npos;
  });
}

std::size_t TextSearch::find(std::string_view text, std::string_view query) const {
  if (case_sensitive_) return text.find(query);
  const auto found =
      std::ranges::search(text, query, [](char c, char lowercase) { return to_ascii_lower(c) == lowercase; });
  if (found.empty() && !query.empty()) return std::string_view::npos;
  return static_cast<std::size_t>(found.begin() - text.begin());
}

bool TextSearch::matches(std::string_view text) const {
  return find(text, query_) != std::string_view::npos;
}

std::vector<TextMatch> TextSearch::find_lines(std::string_view content) const {
  std::vector<TextMatch> found;
  if (query_.empty()) return found;
  std::optional<LineIndex> lines;
  for (std::size_t from = 0; found.size() < kMaxMatches;) {
    const std::size_t hit = find(content.substr(from), query_);
    if (hit == std::string_view::npos) break;
    const std::size_t at = from + hit;
    const std::size_t before = content.substr(0, at).rfind('\n');
    const std::size_t begin = before == std::string_view::npos ? 0 : before + 1;
    const std::string_view line = rest_of_line(content, begin);
    if (!lines) lines.emplace(content);
    found.push_back({.line = lines->line_at(at), .text = make_excerpt(line, at - begin), .key = {}});
    from = std::max(begin + line.size(), at + 1);
  }
  return found;
}

std::vector<TextMatch> TextSearch::find_keys(ConfigFormat format, std::string_view content, bool with_values) const {
  std::vector<TextMatch> found;
  if (query_.empty()) return found;
  for_each_key_line(format, content, [&](const KeyPosition& key, std::size_t line) {
    if (found.size() == kMaxMatches) return;
    // A match that ends before this key's own part was already reported for the parent key.
    const std::size_t from = key.segment_offset - std::min(key.segment_offset, query_.size() - 1);
    if (!matches(key.path.substr(from)) && !(with_values && !key.value->alias_target && matches(key.value->text)))
      return;
    found.push_back(
        {.line = line, .text = {}, .key = make_excerpt(key.path, from), .value = make_excerpt(key.value->text, 0)});
  });
  for (TextMatch& match : found)
    match.text = make_excerpt(line_at(content, match.line), 0);
  return found;
}

std::vector<TextMatch> TextSearch::find_key_value_pairs(ConfigFormat format, std::string_view content) const {
  std::vector<TextMatch> found;
  const std::string_view query = query_;
  if (!is_key_value_query()) return found;
  const std::string_view key = trim(query.substr(0, separator_offset())),
                         value = trim(query.substr(separator_offset() + 1));
  if (key.empty()) return found;
  for (const FlatDocument& document : flatten_config_with_lines(format, content).value_or(FlatDocuments())) {
    for (std::size_t i = 0; i < document.keys.size() && found.size() < kMaxMatches; ++i) {
      const std::string_view name = document.keys[i].key, actual = document.keys[i].value;
      const std::size_t from = name.size() - std::min(name.size(), key.size());
      if (find(name.substr(from), key) != 0 || find(actual.substr(0, value.size()), value) != 0) continue;
      const std::size_t line = document.line_numbers[i];
      found.push_back({.line = line,
                       .text = make_excerpt(line_at(content, line), 0),
                       .key = make_excerpt(name, from),
                       .value = make_excerpt(actual, 0)});
    }
  }
  return found;
}

void annotate_with_keys(std::vector<TextMatch>& matches, ConfigFormat format, std::string_view content) {
  std::map<std::size_t, int> keys_per_line;
  for_each_key_line(format, content, [&](const KeyPosition& key, std::size_t line) {
    const auto match = std::ranges::find(matches, line, &TextMatch::line);
    if (match == matches.end()) return;
    const bool is_only_key = keys_per_line[line]++ == 0;
    match->key = is_only_key ? make_excerpt(key.path, key.segment_offset) : "";
    match->value = is_only_key ? make_excerpt(key.value->text, 0) : "";
  });
}

}  // namespace cc
