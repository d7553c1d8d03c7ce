// A compiled schema within a document of JSON Schema. Internal to this directory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "documents/schema/pattern.h"

namespace cc::schema {

// Bits of Subschema::type_mask.
enum JsonType : std::uint8_t {
  kNull = 1,
  kBoolean = 2,
  kInteger = 4,
  kNumber = 8,
  kString = 16,
  kArray = 32,
  kObject = 64,
};

// In the order in which a generated schema lists them.
inline constexpr std::pair<JsonType, std::string_view> kJsonTypeNames[] = {
    {kObject, "object"},   {kArray, "array"},     {kString, "string"}, {kNumber, "number"},
    {kInteger, "integer"}, {kBoolean, "boolean"}, {kNull, "null"}};

struct Subschema {
  using Ptr = const Subschema*;
  using SizeLimit = std::optional<std::uint64_t>;

  bool rejects_all = false;                                      // the schema `false`
  std::uint8_t type_mask = 0;                                    // allowed types; 0: any
  bool has_enum = false;                                         // the value must be one of `enum_values`
  std::vector<std::pair<std::string, std::string>> enum_values;  // to_canonical_string(), and the source text

  std::optional<double> minimum, exclusive_minimum, maximum, exclusive_maximum, multiple_of;
  SizeLimit min_length, max_length, min_items, max_items, min_properties, max_properties, min_contains, max_contains;
  std::optional<Pattern> pattern;
  bool unique_items = false;

  std::vector<Ptr> prefix_items;  // prefixItems
  Ptr items = nullptr;            // those after `prefix_items`
  Ptr contains = nullptr;

  std::map<std::string, Ptr, std::less<>> properties;
  std::vector<std::pair<Pattern, Ptr>> pattern_properties;
  Ptr additional_properties = nullptr;
  Ptr property_names = nullptr;
  std::vector<std::string> required;
  std::vector<std::pair<std::string, std::vector<std::string>>> dependent_required;
  std::vector<std::pair<std::string, Ptr>> dependent_schemas;

  Ptr ref = nullptr;
  std::vector<Ptr> all_of, any_of, one_of;
  Ptr not_schema = nullptr;
  Ptr if_schema = nullptr, then_schema = nullptr, else_schema = nullptr;
};

// A deque, because the addresses of its elements are stable. The first one is the whole document.
using CompiledSchema = std::deque<Subschema>;

// Compiles a JSON text. Returns invalid_argument if it is not a valid schema, has external references, or uses
// unsupported keywords, and exhausted if it is too large.
Result<CompiledSchema> compile_schema(std::string_view text);

}  // namespace cc::schema
