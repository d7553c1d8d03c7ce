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
constexpr std::uint64_t kMaxFlatGrowth = 16, kMinTextBytes = 1u << 20;

SyntaxCheckResult find_syntax_error(ConfigFormat format, std::string_view content, FlattenedSize& flat_size) {
  switch (format) {
    case ConfigFormat::properties:
      return check_properties_syntax(content, flat_size);
    case ConfigFormat::yaml:
      return check_yaml_syntax(content, flat_size);
    case ConfigFormat::json:
      return check_json_syntax(content, flat_size);
    case ConfigFormat::toml:
      return check_toml_syntax(content, flat_size);
    case ConfigFormat::env:
      return check_env_syntax(content, flat_size);
    case ConfigFormat::xml:
      return check_xml_syntax(content);
    case ConfigFormat::text:
      break;
  }
  return std::nullopt;
}

}  // namespace

bool is_blank_text(std::string_view content) noexcept {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  return trim(content).empty();
}

DocumentCost measure_document(ConfigFormat format, std::string_view content) {
  constexpr std::uint64_t kOrdinaryBytesPerKey = 32;
  FlattenedSize flat_size;
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  if (format == ConfigFormat::xml || find_invalid_utf8(content) != std::string_view::npos ||
      find_syntax_error(format, content, flat_size))
    return {.parse = content.size(), .diff = content.size()};
  const std::uint64_t parse = std::max<std::uint64_t>(content.size(), flat_size.bytes / kMaxFlatGrowth);
  return {.parse = parse, .diff = std::max(parse, flat_size.key_count * kOrdinaryBytesPerKey)};
}

std::uint64_t estimate_parse_cost(ConfigFormat format, std::string_view content, std::uint64_t max_cost) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  return content.size() > max_cost ? content.size() : measure_document(format, content).parse;
}

bool is_cheap_to_parse(std::string_view content) noexcept {
  constexpr std::size_t kMaxCheapBytes = 2048;
  return content.size() <= kMaxCheapBytes && !might_have_yaml_aliases(content);
}

bool is_json_with_comments(std::string_view content) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  // A trailing comma without a comment is probably a mistake, so the content is not treated as JSON with comments.
  FlattenedSize unused;
  return (content.contains("//") || content.contains("/*")) && find_invalid_utf8(content) == std::string_view::npos &&
         !check_json_syntax(content, unused, true) && check_json_syntax(content, unused);
}

namespace {

// The checker is a parameter, so that config-center-agent links only that of YAML.
Result<> check_content(std::string_view content,
                       const std::function<SyntaxCheckResult(std::string_view, FlattenedSize&)>& check_body) {
  const std::size_t bom_size = content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  const std::string_view body = content.substr(bom_size);
  SyntaxCheckResult error;
  if (const std::size_t pos = find_invalid_utf8(body); pos != std::string_view::npos) {
    const std::string byte = fmt::format("{:02X}", static_cast<unsigned char>(body[pos]));
    error = SyntaxError{pos, errors::SyntaxNotUtf8{.byte = byte, .offset = bom_size + pos}};
  } else {
    FlattenedSize flat_size;
    error = check_body(body, flat_size);
    const std::uint64_t limit = kMaxFlatGrowth * std::max<std::uint64_t>(body.size(), kMinTextBytes);
    if (!error && flat_size.bytes > limit)
      error = SyntaxError{
          0, errors::FlatSizeTooLarge{.size = format_byte_size(flat_size.bytes), .limit = format_byte_size(limit)}};
  }
  if (!error) return {};
  const TextPosition position = offset_to_position(body, error->offset);
  const std::string reason = format_message(error->message, MessageLanguage::english);
  return fail(errors::SyntaxError{.line = position.line, .column = position.column, .problem = error->message},
              boost::json::serialize(
                  boost::json::object{{"line", position.line}, {"column", position.column}, {"reason", reason}}));
}

}  // namespace

Result<> validate_syntax(ConfigFormat format, std::string_view content) {
  return check_content(content, [&](std::string_view body, FlattenedSize& flat_size) {
    return find_syntax_error(format, body, flat_size);
  });
}

Result<> visit_yaml(std::string_view content, YamlVisitor& visitor) {
  return check_content(content, [&](std::string_view body, FlattenedSize& flat_size) {
    return check_yaml_syntax(body, flat_size, &visitor);
  });
}

}  // namespace cc
