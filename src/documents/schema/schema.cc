#include "documents/schema/schema.h"

#include <algorithm>
#include <iterator>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/lint/check.h"
#include "documents/schema/errors.h"
#include "documents/schema/evaluate.h"
#include "documents/schema/readings.h"

namespace cc::schema {
namespace {

namespace json = boost::json;

// Adjusts the references of a schema that becomes a part of another one.
void move_references(json::value& value, const std::string& to) {
  if (json::array* const array = value.if_array()) {
    for (json::value& item : *array)
      move_references(item, to);
  }
  json::object* const object = value.if_object();
  if (object == nullptr) return;
  for (auto& member : *object) {
    const bool is_reference = member.key() == "$ref" && member.value().is_string();
    const std::string reference(is_reference ? std::string_view(member.value().get_string()) : std::string_view());
    if (reference == "#" || reference.starts_with("#/")) {
      member.value() = to + reference.substr(1);
    } else {
      move_references(member.value(), to);
    }
  }
}

constexpr std::size_t kMaxProblemsOfAll = 100;
constexpr std::size_t kBytesMergedInAStep = 8;

// The cost of compiling a schema.
std::uint64_t steps_to_compile(std::string_view text, const Subschemas& compiled) {
  std::uint64_t steps = text.size();
  for (const Subschema& each : compiled) {
    if (each.pattern) steps += each.pattern->program_size();
    for (const auto& property : each.pattern_properties)
      steps += property.first.program_size();
  }
  return steps;
}

std::vector<lint::Problem> problems_of_violations(std::vector<Violation> violations, Format format,
                                                  std::string_view content, bool quotes_values) {
  std::vector<lint::Problem> problems;
  const std::size_t mark = content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  problems.reserve(violations.size());
  for (Violation& violation : violations) {
    problems.push_back(
        {.severity = lint::Severity::error,
         .code = kSchema,
         .offset = offset_of(format, content, violation.place) - mark,
         .message = std::move(violation.error.message),
         .phrase = Phrase{.reason = violation.error.reason, .values = std::move(violation.error.values)}});
  }
  lint::find_lines(content.substr(mark), problems);
  for (lint::Problem& problem : problems) {
    problem.offset += mark;
    if (!quotes_values) problem.text.clear();
  }
  return problems;
}

// The problems that `check` finds for the first reader that has any.
std::vector<lint::Problem> problems_of_readings(Format format, std::string_view content, const lint::Readers& readers,
                                                const auto& check) {
  std::vector<lint::Problem> problems;
  for_each_reading(format, content, readers, [&](const DocumentTree& tree) {
    problems = check(tree);
    return problems.empty();
  });
  return problems;
}

}  // namespace

bool has_schema(Format format) noexcept {
  return format != Format::xml && format != Format::text;
}

Schema::Schema(Subschemas all) : all_(std::make_shared<const Subschemas>(std::move(all))) {}

Result<Schema> Schema::parse(std::string_view text) {
  if (text.size() > kLargestSchema) {
    return fail(
        errors::SchemaTooLarge{.size = format_size(text.size()), .limit = format_size(kLargestSchema)},
        boost::json::serialize(boost::json::object{{"size_bytes", text.size()}, {"limit_bytes", kLargestSchema}}));
  }
  TRY(Subschemas all, compile(text));
  return Schema(std::move(all));
}

std::vector<lint::Problem> Schema::check(Format format, std::string_view content, bool quotes_values,
                                         const lint::Readers& readers) const {
  if (!has_schema(format)) return {};
  Budget budget;
  return problems_of_readings(format, content, readers, [&](const DocumentTree& tree) {
    return problems_of_violations(evaluate(*all_, tree, quotes_values, budget), format, content, quotes_values);
  });
}

std::vector<lint::Problem> Schema::check_all(std::span<const std::string_view> texts, Format format,
                                             std::string_view content, bool quotes_values, Budget& budget,
                                             const lint::Readers& readers) {
  if (texts.empty() || !has_schema(format)) return {};
  return problems_of_readings(format, content, readers, [&](const DocumentTree& tree) {
    std::vector<lint::Problem> problems;
    for (const std::string_view text : texts) {
      const auto parsed = parse(text);
      if (!parsed) continue;
      budget.steps += steps_to_compile(text, *parsed->all_);
      if (tree.documents.size() > 1) budget.steps += content.size() / kBytesMergedInAStep;
      add_problems(problems, problems_of_violations(evaluate(*parsed->all_, tree, quotes_values, budget), format,
                                                    content, quotes_values));
      // In both cases there is a problem, so the other schemas cannot change the verdict.
      if (budget.steps > kMaxSteps || problems.size() >= kMaxProblemsOfAll) break;
    }
    if (problems.size() > kMaxProblemsOfAll) problems.resize(kMaxProblemsOfAll);
    return problems;
  });
}

void add_problems(std::vector<lint::Problem>& to, std::vector<lint::Problem> more) {
  std::vector<lint::Problem> all;
  all.reserve(to.size() + more.size());
  std::merge(std::make_move_iterator(to.begin()), std::make_move_iterator(to.end()),
             std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()), std::back_inserter(all),
             [](const lint::Problem& a, const lint::Problem& b) { return a.offset < b.offset; });
  to = std::move(all);
}

std::string combine(std::span<const std::string_view> texts) {
  if (texts.empty()) return "{}";
  if (texts.size() == 1) return std::string(texts.front());
  json::array all;
  for (const std::string_view text : texts) {
    json::value schema = json::parse(text, json::storage_ptr(), {.max_depth = 200});
    move_references(schema, fmt::format("#/allOf/{}", all.size()));
    if (json::object* const object = schema.if_object()) {
      object->erase("$schema");
      object->erase("$id");
    }
    all.push_back(std::move(schema));
  }
  return json::serialize(json::object{{"allOf", std::move(all)}});
}

}  // namespace cc::schema
