#include "documents/schema/schema.h"

#include <algorithm>
#include <iterator>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/lint/check.h"
#include "documents/schema/errors.h"
#include "documents/schema/evaluate.h"
#include "documents/schema/interpretations.h"

namespace cc::schema {
namespace {

namespace json = boost::json;

// Adjusts the references of a schema that becomes a part of another one.
void rebase_references(json::value& value, const std::string& base) {
  if (json::array* const array = value.if_array()) {
    for (json::value& item : *array)
      rebase_references(item, base);
  }
  json::object* const object = value.if_object();
  if (object == nullptr) return;
  for (auto& member : *object) {
    const bool is_reference = member.key() == "$ref" && member.value().is_string();
    const std::string reference(is_reference ? std::string_view(member.value().get_string()) : std::string_view());
    if (reference == "#" || reference.starts_with("#/")) {
      member.value() = base + reference.substr(1);
    } else {
      rebase_references(member.value(), base);
    }
  }
}

constexpr std::size_t kMaxTotalProblems = 100;
constexpr std::size_t kMergedBytesPerStep = 8;

// The cost of compiling a schema.
std::uint64_t compile_cost(std::string_view text, const CompiledSchema& compiled) {
  std::uint64_t steps = text.size();
  for (const Subschema& subschema : compiled) {
    if (subschema.pattern) steps += subschema.pattern->program_size();
    for (const auto& property : subschema.pattern_properties)
      steps += property.first.program_size();
  }
  return steps;
}

std::vector<lint::Problem> violations_to_problems(std::vector<Violation> violations, std::string_view content,
                                                  bool show_values_in_errors) {
  std::vector<lint::Problem> problems;
  const std::size_t bom_size = content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  problems.reserve(violations.size());
  for (Violation& violation : violations) {
    problems.push_back({.severity = lint::Severity::error,
                        .code = kViolationProblemCode,
                        .offset = std::max<std::size_t>(violation.position, bom_size) - bom_size,
                        .message = std::move(violation.error.message),
                        .localized_message = LocalizedMessage{.reason = violation.error.reason,
                                                              .values = std::move(violation.error.values)}});
  }
  lint::fill_line_info(content.substr(bom_size), problems);
  for (lint::Problem& problem : problems) {
    problem.offset += bom_size;
    if (!show_values_in_errors) problem.line_text.clear();
  }
  return problems;
}

// Spring Boot also binds the keys of other formats, which it gets as properties.
KeyMatch select_key_match(ConfigFormat format, const lint::ParserSpecs& parsers) {
  const lint::ParserSpecs readers = lint::filter_parsers(format, parsers);
  const auto has = [](const lint::ParserSpecs& specs, std::string_view name) {
    return std::ranges::find(specs, name, &lint::ParserSpec::name) != specs.end();
  };
  if (has(readers.empty() ? parsers : readers, "spring-boot")) return KeyMatch::relaxed;
  const bool is_go = has(readers, "go-json") || has(readers, "go-toml") || has(readers, "go-toml-burntsushi");
  return is_go ? KeyMatch::ignore_case : KeyMatch::exact;
}

// The problems that `check` finds for the first parser that has any. Without a parser, `off` may be a string or, as
// for Spring Boot, a boolean.
std::vector<lint::Problem> check_interpretations(ConfigFormat format, std::string_view content,
                                                 const lint::ParserSpecs& parsers, const auto& check) {
  const auto check_as = [&](const ScalarResolver& fallback) {
    std::vector<lint::Problem> problems;
    for_each_parse_tree(format, content, parsers, fallback, [&](const Document& tree) {
      problems = check(tree);
      return problems.empty();
    });
    return problems;
  };
  std::vector<lint::Problem> problems = check_as(resolve_yaml_scalar);
  const bool may_be_for_spring = format == ConfigFormat::yaml && lint::filter_parsers(format, parsers).empty();
  if (!problems.empty() && may_be_for_spring && check_as(resolve_spring_scalar).empty()) return {};
  return problems;
}

}  // namespace

bool supports_schema(ConfigFormat format) noexcept {
  return format != ConfigFormat::xml && format != ConfigFormat::text;
}

Schema::Schema(CompiledSchema subschemas)
    : subschemas_(std::make_shared<const CompiledSchema>(std::move(subschemas))) {}

Result<Schema> Schema::parse(std::string_view text) {
  if (text.size() > kMaxSchemaBytes) {
    return fail(
        errors::SchemaTooLarge{.size = format_byte_size(text.size()), .limit = format_byte_size(kMaxSchemaBytes)},
        boost::json::serialize(boost::json::object{{"size_bytes", text.size()}, {"limit_bytes", kMaxSchemaBytes}}));
  }
  TRY(CompiledSchema subschemas, compile_schema(text));
  return Schema(std::move(subschemas));
}

std::vector<lint::Problem> Schema::validate(ConfigFormat format, std::string_view content, bool show_values_in_errors,
                                            const lint::ParserSpecs& parsers) const {
  if (!supports_schema(format)) return {};
  EvaluationBudget budget;
  return check_interpretations(format, content, parsers, [&](const Document& tree) {
    return violations_to_problems(
        find_violations(*subschemas_, tree, select_key_match(format, parsers), show_values_in_errors, budget), content,
        show_values_in_errors);
  });
}

std::vector<lint::Problem> Schema::validate_all(std::span<const std::string_view> schema_texts, ConfigFormat format,
                                                std::string_view content, bool show_values_in_errors,
                                                EvaluationBudget& budget, const lint::ParserSpecs& parsers) {
  if (schema_texts.empty() || !supports_schema(format)) return {};
  return check_interpretations(format, content, parsers, [&](const Document& tree) {
    std::vector<lint::Problem> problems;
    for (const std::string_view text : schema_texts) {
      const auto parsed = parse(text);
      if (!parsed) continue;
      budget.steps_used += compile_cost(text, *parsed->subschemas_);
      if (tree.roots.size() > 1) budget.steps_used += content.size() / kMergedBytesPerStep;
      merge_problems(problems, violations_to_problems(
                                   find_violations(*parsed->subschemas_, tree, select_key_match(format, parsers),
                                                   show_values_in_errors, budget),
                                   content, show_values_in_errors));
      // In both cases there is a problem, so the other schemas cannot change the verdict.
      if (budget.steps_used > kMaxEvaluationSteps || problems.size() >= kMaxTotalProblems) break;
    }
    if (problems.size() > kMaxTotalProblems) problems.resize(kMaxTotalProblems);
    return problems;
  });
}

void merge_problems(std::vector<lint::Problem>& problems, std::vector<lint::Problem> extra) {
  const auto added =
      problems.insert(problems.end(), std::move_iterator(extra.begin()), std::move_iterator(extra.end()));
  std::ranges::inplace_merge(problems, added, {}, &lint::Problem::offset);
}

std::string combine_schemas(std::span<const std::string_view> schema_texts) {
  if (schema_texts.empty()) return "{}";
  if (schema_texts.size() == 1) return std::string(schema_texts.front());
  json::array subschemas;
  for (const std::string_view text : schema_texts) {
    json::value schema = json::parse(text, json::storage_ptr(), {.max_depth = 200});
    rebase_references(schema, fmt::format("#/allOf/{}", subschemas.size()));
    if (json::object* const object = schema.if_object()) {
      object->erase("$schema");
      object->erase("$id");
    }
    subschemas.push_back(std::move(schema));
  }
  return json::serialize(json::object{{"allOf", std::move(subschemas)}});
}

}  // namespace cc::schema
