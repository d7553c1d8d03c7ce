#include "documents/formats/format.h"

#include <algorithm>
#include <functional>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"
#include "documents/formats/yaml_visitor.h"

namespace cc {
namespace {

// Ordinary documents grow by a factor of 5 to 10.
constexpr std::uint64_t kMaxFlatGrowth = 16, kMebibyteOfText = 1u << 20;

SyntaxResult check_syntax(Format format, std::string_view content, FlatSize& flat) {
  switch (format) {
    case Format::properties:
      return check_properties(content, flat);
    case Format::yaml:
      return check_yaml(content, flat);
    case Format::json:
      return check_json(content, flat);
    case Format::toml:
      return check_toml(content, flat);
    case Format::env:
      return check_env(content, flat);
    case Format::xml:
      return check_xml(content);
    case Format::text:
      break;
  }
  return std::nullopt;
}

}  // namespace

bool is_blank_text(std::string_view content) noexcept {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  return trim(content).empty();
}

std::uint64_t parsing_cost(Format format, std::string_view content, std::uint64_t limit) {
  FlatSize flat;
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  const bool is_measured = format != Format::xml && content.size() <= limit &&
                           find_invalid_utf8(content) == std::string_view::npos && !check_syntax(format, content, flat);
  return std::max<std::uint64_t>(content.size(), is_measured ? flat.bytes / kMaxFlatGrowth : 0);
}

bool is_quick_to_parse(std::string_view content) noexcept {
  constexpr std::size_t kLargestQuick = 2048;
  return content.size() <= kLargestQuick && !may_have_aliases(content);
}

bool is_json_with_comments(std::string_view content) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  // A trailing comma without a comment is probably a mistake, so the content is not treated as JSON with comments.
  FlatSize unused;
  return (content.contains("//") || content.contains("/*")) && find_invalid_utf8(content) == std::string_view::npos &&
         !check_json(content, unused, true) && check_json(content, unused);
}

namespace {

// The checker is a parameter, so that config-center-agent links only that of YAML.
Result<> check_content(std::string_view content,
                       const std::function<SyntaxResult(std::string_view, FlatSize&)>& check_body) {
  const std::size_t mark = content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  const std::string_view body = content.substr(mark);
  SyntaxResult verdict;
  if (const std::size_t at = find_invalid_utf8(body); at != std::string_view::npos) {
    const std::string byte = fmt::format("{:02X}", static_cast<unsigned char>(body[at]));
    verdict = SyntaxError{at, errors::SyntaxNotUtf8{.byte = byte, .offset = mark + at}};
  } else {
    FlatSize flat;
    verdict = check_body(body, flat);
    const std::uint64_t limit = kMaxFlatGrowth * std::max<std::uint64_t>(body.size(), kMebibyteOfText);
    if (!verdict && flat.bytes > limit)
      verdict = SyntaxError{0, errors::FlatSizeTooLarge{.size = format_size(flat.bytes), .limit = format_size(limit)}};
  }
  if (!verdict) return {};
  const Position position = position_of(body, verdict->offset);
  const std::string reason = sentence_of(verdict->problem, ErrorLanguage::english);
  return fail(errors::SyntaxError{.line = position.line, .column = position.column, .problem = verdict->problem},
              boost::json::serialize(
                  boost::json::object{{"line", position.line}, {"column", position.column}, {"reason", reason}}));
}

}  // namespace

Result<> check_format(Format format, std::string_view content) {
  return check_content(content,
                       [&](std::string_view body, FlatSize& flat) { return check_syntax(format, body, flat); });
}

Result<> visit_yaml(std::string_view content, YamlVisitor& nodes) {
  return check_content(content, [&](std::string_view body, FlatSize& flat) { return check_yaml(body, flat, &nodes); });
}

}  // namespace cc
