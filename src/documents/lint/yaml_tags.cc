#include "documents/lint/yaml_tags.h"

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "documents/lint/yaml_tagged_scalar.h"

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

void YamlTagLinter::check_value(const DocumentNode& node, std::string_view tag_name) {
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

void YamlTagLinter::on_node(const DocumentNode& node, bool is_key) {
  constexpr std::string_view kCore = "!!";
  const std::string_view tag = node.tag();
  if (tag == "!") return;
  if (tag.find_first_of("[]") != std::string_view::npos) return problems_.add(kTagName, node.offset);
  if (!tag.starts_with(kCore)) {
    if (node.range.size() == 0 && !node.is_collection()) return empty_tag_offsets_.push_back(node.offset);
    if (tag_count_++ == 0) first_tag_offset_ = node.offset;
    return;
  }
  const std::string_view name = tag.substr(kCore.size());
  if (name == "merge" && is_key && node.text == "<<") return;  // as yq writes a merge key
  static constexpr std::array<std::string_view, 7> known = {"str", "int", "float", "bool", "null", "map", "seq"};
  if (std::ranges::find(known, name) == known.end()) return problems_.add(kRareTag, node.offset);
  if (node.is_collection() || name == "map" || name == "seq") {
    if (name != (node.kind == NodeKind::list ? "seq" : "map") || !node.is_collection())
      problems_.add(kTagKind, node.offset);
    return;
  }
  if (name == "int" && node.text.size() > 1 && node.text[0] == '0' && node.text[1] <= '9')
    return problems_.add(kTaggedNumber, node.offset);
  check_value(node, name);
}

void YamlTagLinter::finish() {
  // A document with several tags is written for a parser that knows them.
  if (tag_count_ == 1 || (problems_.has_explicit_parsers() && tag_count_ > 0)) problems_.add(kTag, first_tag_offset_);
  if (tag_count_ < 2 || problems_.has_explicit_parsers()) {
    for (const std::size_t tag : empty_tag_offsets_)
      problems_.add(kEmptyTag, tag);
  }
}

}  // namespace cc::lint
