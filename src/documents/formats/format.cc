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

SyntaxResult check_syntax(Format format, std::string_view content) {
  switch (format) {
    case Format::properties:
      return check_properties(content);
    case Format::yaml:
      return check_yaml(content);
    case Format::json:
      return check_json(content);
    case Format::toml:
      return check_toml(content);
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

bool is_json_with_comments(std::string_view content) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  // A trailing comma without a comment is probably a mistake, so the content is not treated as JSON with comments.
  return (content.contains("//") || content.contains("/*")) && find_invalid_utf8(content) == std::string_view::npos &&
         !check_json(content, true) && check_json(content);
}

namespace {

// The checker is a parameter, so that config-center-agent links only that of YAML.
Result<> check_content(std::string_view content, const std::function<SyntaxResult(std::string_view)>& check_body) {
  const std::size_t mark = content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  const std::string_view body = content.substr(mark);
  SyntaxResult verdict;
  if (const std::size_t at = find_invalid_utf8(body); at != std::string_view::npos) {
    const std::string byte = fmt::format("{:02X}", static_cast<unsigned char>(body[at]));
    verdict = SyntaxError{at, errors::SyntaxNotUtf8{.byte = byte, .offset = mark + at}};
  } else {
    verdict = check_body(body);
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
  return check_content(content, [&](std::string_view body) { return check_syntax(format, body); });
}

Result<> visit_yaml(std::string_view content, YamlVisitor& nodes) {
  return check_content(content, [&](std::string_view body) { return check_yaml(body, &nodes); });
}

}  // namespace cc
