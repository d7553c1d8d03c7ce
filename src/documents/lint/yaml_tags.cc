#include "documents/lint/yaml_tags.h"

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "documents/lint/yaml_tagged_scalar.h"
#include "documents/lint/yaml_text_scan.h"

namespace cc::lint {
namespace {

const Rule kEmptyTag{
    "yaml-empty-tag",
    errors::LintEmptyTag{},
    errors::FixQuote{},
    {{"spring-boot"}, {"pyyaml"}, {"js-yaml"}, {"go-yaml", errors::AsEmpty{}}, {"serde_yaml", errors::AsEmpty{}}}};
const Rule kTag{
    "yaml-tag", errors::LintTag{}, errors::FixQuoteOrRemoveTag{}, {{"spring-boot"}, {"pyyaml"}, {"js-yaml"}}};
const Rule kRareTag{
    "yaml-rare-tag",
    errors::LintRareTag{},
    errors::FixRemoveTag{},
    {{"js-yaml", kRejectedByParser, {5, 0}}, {"serde_yaml", errors::AsUntagged{}}, {"go-yaml", errors::AsString{}}}};
const Rule kTagName{"yaml-tag-name", errors::LintTagName{}, errors::FixSpaceAfterTag{}, {}, Severity::error};
const Rule kTagHandle{"yaml-tag-handle", errors::LintTagHandle{}, errors::FixRemove{}, {}, Severity::error};
const Rule kTagKind{"yaml-tag-kind",
                    errors::LintTagKind{},
                    errors::FixRemoveTag{},
                    {{"spring-boot"},
                     {"pyyaml"},
                     {"js-yaml"},
                     {"go-yaml", errors::AsUntagged{}},
                     {"serde_yaml", errors::AsUntagged{}}}};
const Rule kTaggedNumber{"yaml-tagged-number",
                         errors::LintTaggedNumber{},
                         errors::FixDecimal{},
                         {{"spring-boot", errors::AsOctal{}},
                          {"pyyaml", errors::AsOctal{}},
                          {"go-yaml", errors::AsOctal{}},
                          {"js-yaml", errors::AsDecimal{}},
                          {"serde_yaml"}}};

}  // namespace

YamlTagLinter::YamlTagLinter(ProblemCollector& problems)
    : problems_(problems),
      content_(problems.content()),
      has_explicit_parsers_(std::ranges::any_of(problems.parsers(), &ParserSpec::is_user_specified)) {}

void YamlTagLinter::on_document(std::size_t offset) {
  // Only comments can be between a directive and its document.
  std::string_view before = content_.substr(0, offset), line;
  do {
    before = before.substr(0, before.find_last_not_of(" \t\r\n") + 1);
    line = before.substr(before.size() - column_at(before, before.size()));
    before.remove_suffix(line.size());
  } while (trim(line).starts_with('#'));
  has_directive_ = line.starts_with('%');
}

// The tag as written, at `pos` or after the anchor.
std::string_view YamlTagLinter::tag_text_at(std::size_t pos) const {
  pos = std::min(content_.find('!', pos), content_.size());
  return content_.substr(pos, content_.find_first_of(" \t\r\n", pos) - pos);
}

// Returns whether it reported a problem.
bool YamlTagLinter::report_if_invalid_name(const YamlNode& node) {
  const std::string_view source = tag_text_at(node.offset);
  if (source.starts_with("!<")) return false;
  const auto is_invalid = [](char c) {
    return static_cast<signed char>(c) < 0 || std::string_view("[]{}").contains(c);
  };
  // yaml-cpp applies the %TAG of one document to the following ones.
  const std::string_view name = source.substr(0, node.is_in_flow ? source.find(',') : std::string_view::npos);
  const bool is_open = (node.tag.starts_with('!') && node.tag.find('!', 1) != std::string_view::npos) ||
                       (!has_directive_ && !name.starts_with("!!") && name.find('!', 1) != std::string_view::npos);
  if (std::ranges::any_of(source, is_invalid) || name.find_first_of("\\\"|^`<>") != std::string_view::npos) {
    problems_.add(kTagName, node.offset);
  } else if (is_open) {
    problems_.add(kTagHandle, node.offset);
  } else {
    return false;
  }
  return true;
}

void YamlTagLinter::check_value(const YamlNode& node, std::string_view tag_name) {
  const auto count_rejections = [&](const ParserSpecs& parsers) {
    return std::ranges::count_if(parsers, [&](const ParserSpec& parser) {
      return interpret_tagged_scalar(parser, tag_name, node.text) == kParsedAsInvalid;
    });
  };
  if (count_rejections(problems_.parsers()) == 0) return;
  static const ParserSpecs defaults = filter_parsers(ConfigFormat::yaml, default_parsers());
  const Severity severity =
      count_rejections(defaults) + 1 >= std::ssize(defaults) ? Severity::error : Severity::warning;
  constexpr std::string_view kCode = "yaml-tag-value";
  if (problems_.has_reached_problem_limit(severity, kCode)) return;
  std::vector<ParserInterpretation> interpretations = problems_.group_parsers_by_interpretation(
      [&](const ParserSpec& parser) { return interpret_tagged_scalar(parser, tag_name, node.text); });
  const LocalizedMessage summary = append_interpretations(
      errors::LintTagValue{.text = truncate_for_message(node.text), .tag = tag_name}, interpretations);
  problems_.add(with_message(
      {.severity = severity, .code = kCode, .offset = node.offset, .interpretations = std::move(interpretations)},
      summary, errors::FixValueOrTag{}));
}

void YamlTagLinter::on_node(const YamlNode& node) {
  constexpr std::string_view kCore = "tag:yaml.org,2002:";
  if (report_if_invalid_name(node)) return;
  if (!node.tag.starts_with(kCore)) {
    if (node.text.empty() && (node.kind == YamlNode::Kind::plain || node.kind == YamlNode::Kind::null))
      return empty_tag_offsets_.push_back(node.offset);
    if (tag_count_++ == 0) first_tag_offset_ = node.offset;
    return;
  }
  const std::string_view name = node.tag.substr(kCore.size());
  if (name == "merge" && node.is_key && node.text == "<<") return;  // as yq writes a merge key
  static constexpr std::array<std::string_view, 7> known = {"str", "int", "float", "bool", "null", "map", "seq"};
  if (std::ranges::find(known, name) == known.end()) return problems_.add(kRareTag, node.offset);
  const bool is_collection = node.kind == YamlNode::Kind::list || node.kind == YamlNode::Kind::map;
  if (is_collection || name == "map" || name == "seq") {
    if (name != (node.kind == YamlNode::Kind::list ? "seq" : "map") || !is_collection)
      problems_.add(kTagKind, node.offset);
    return;
  }
  if (name == "int" && node.text.size() > 1 && node.text[0] == '0' && node.text[1] <= '9')
    return problems_.add(kTaggedNumber, node.offset);
  check_value(node, name);
}

void YamlTagLinter::finish() {
  // A document with several tags is written for a parser that knows them.
  if (tag_count_ == 1 || (has_explicit_parsers_ && tag_count_ > 0)) problems_.add(kTag, first_tag_offset_);
  if (tag_count_ < 2 || has_explicit_parsers_) {
    for (const std::size_t tag : empty_tag_offsets_)
      problems_.add(kEmptyTag, tag);
  }
}

}  // namespace cc::lint
