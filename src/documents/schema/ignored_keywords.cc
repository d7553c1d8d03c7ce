#include "documents/schema/ignored_keywords.h"

#include <algorithm>
#include <cstddef>

#include "base/text/text.h"
#include "documents/formats/document.h"
#include "documents/lint/check.h"
#include "documents/lint/rule.h"
#include "documents/schema/errors.h"

namespace cc::schema {
namespace {

constexpr std::size_t kMaxWarnings = 20;

// Others, such as description, default and definitions, are useful next to $ref.
constexpr std::string_view kAssertionKeywords =
    "type enum const minimum maximum exclusiveMinimum exclusiveMaximum multipleOf minLength maxLength pattern items "
    "additionalItems contains minItems maxItems uniqueItems properties patternProperties additionalProperties "
    "propertyNames minProperties maxProperties required dependencies allOf anyOf oneOf not if";

void find_ignored(const DocumentNode& node, std::vector<lint::Problem>& problems) {
  if (const DocumentNode& reference = node["$ref"]; reference.kind == NodeKind::string && !reference.value.empty()) {
    const std::vector<std::string_view> restricting = split(kAssertionKeywords, ' ');
    std::vector<std::string_view> ignored;
    std::size_t first = 0;
    for (const auto& [key, value] : node.children) {
      if (std::ranges::find(restricting, key->value) == restricting.end()) continue;
      if (ignored.empty()) first = key->offset;
      ignored.push_back(key->value);
    }
    if (!ignored.empty()) {
      problems.push_back(lint::with_message({.code = kIgnoredKeywordsProblemCode, .offset = first},
                                            errors::KeywordsIgnoredNextToRef{.keywords = ignored},
                                            errors::FixWrapRef{}));
    }
  }
  for (const auto& [key, value] : node.children)
    find_ignored(*value, problems);
}

}  // namespace

std::vector<lint::Problem> find_ignored_keywords(std::string_view schema) {
  std::vector<lint::Problem> problems;
  const std::size_t bom_size = schema.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  const Result<Document> tree = parse_document(ConfigFormat::json, schema.substr(bom_size));
  // Only these drafts have such a name, and a schema without $schema is of the latest draft.
  if (!tree || !tree->root()["$schema"].value.contains("json-schema.org/draft-0")) return problems;
  find_ignored(tree->root(), problems);
  std::ranges::sort(problems, {}, &lint::Problem::offset);
  if (problems.size() > kMaxWarnings) problems.resize(kMaxWarnings);
  lint::fill_line_info(schema.substr(bom_size), problems);
  for (lint::Problem& problem : problems)
    problem.offset += bom_size;
  return problems;
}

}  // namespace cc::schema
