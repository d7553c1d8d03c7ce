#include <algorithm>
#include <array>
#include <cmath>
#include <unordered_map>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/schema/canonical.h"
#include "documents/schema/errors.h"
#include "documents/schema/references.h"
#include "documents/schema/subschema.h"

namespace cc::schema {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxSubschemas = 5000;
constexpr std::size_t kMaxPatterns = 100;
constexpr unsigned kMaxInARow = 100;  // nested schemas that are applied to the same value

// Unsupported keywords that restrict documents. If they were ignored, a schema would allow too much.
struct UnsupportedKeyword {
  std::string_view keyword, instead;
  bool is_of_draft_3 = false;
};
constexpr std::array<UnsupportedKeyword, 7> kNotSupported{{
    {"unevaluatedProperties", "additionalProperties"},
    {"unevaluatedItems", "items"},
    {"$dynamicRef", "$ref"},
    {"$recursiveRef", "$ref"},
    {"extends", "allOf", true},
    {"disallow", "not", true},
    {"divisibleBy", "multipleOf", true},
}};

// Up to draft 7, other keywords next to $ref are ignored.
Result<bool> ref_stands_alone(const json::value& root) {
  const json::object* const object = root.if_object();
  const json::value* const named = object != nullptr ? object->if_contains("$schema") : nullptr;
  if (named == nullptr) return false;
  const std::string_view draft = named->is_string() ? std::string_view(named->get_string()) : std::string_view();
  for (const std::string_view old :
       {"json-schema.org/draft-04/", "json-schema.org/draft-06/", "json-schema.org/draft-07/"}) {
    if (draft.contains(old)) return true;
  }
  if (draft.contains("json-schema.org/draft/2019-09/") || draft.contains("json-schema.org/draft/2020-12/"))
    return false;
  return fail(errors::SchemaDraftUnknown{.draft = draft});
}

std::uint8_t type_named(std::string_view name) {
  static const std::unordered_map<std::string_view, std::uint8_t> kTypes{
      {"null", kNull},     {"boolean", kBoolean}, {"integer", kInteger}, {"number", kNumber | kInteger},
      {"string", kString}, {"array", kArray},     {"object", kObject}};
  const auto known = kTypes.find(name);
  return known == kTypes.end() ? 0 : known->second;
}

// Processes a schema in a loop without recursion, because references can form chains of any length.
class Compiler {
 public:
  Compiler(const json::value& root, bool ref_is_alone) : references_(root, ref_is_alone), ref_is_alone_(ref_is_alone) {
    schema_at(references_.at(root, root), "");
  }

  Result<Subschemas> run() {
    while (!todo_.empty()) {
      const Todo next = std::move(todo_.back());
      todo_.pop_back();
      if (out_.size() > kMaxSubschemas || patterns_ > kMaxPatterns) {
        return fail(errors::SchemaHasTooManyParts{.schemas = kMaxSubschemas, .patterns = kMaxPatterns});
      }
      if (auto done = fill(next); !done) {
        if (next.place.empty()) return fail(std::move(done).error());
        return fail(
            std::move(done).error().with_context(errors::AtSchemaPointer{.pointer = printable(next.place, 200)}));
      }
    }
    if (!std::ranges::all_of(out_, [&](const Subschema& each) { return ends(each, 0); })) {
      return fail(errors::SchemaEndless{.limit = kMaxInARow});
    }
    return std::move(out_);
  }

 private:
  struct Todo {
    Part part;
    Subschema* into;
    std::string place;  // JSON pointer, for messages
  };

  static std::unexpected<Error> wrong(std::string_view keyword, const Phrase& expected) {
    return fail(errors::SchemaKeywordInvalid{.keyword = keyword, .expected = expected});
  }

  const Subschema* schema_at(Part part, std::string place) {
    const auto [known, is_new] = known_.try_emplace(part.value, nullptr);
    if (is_new) {
      known->second = &out_.emplace_back();
      todo_.push_back({part, known->second, std::move(place)});
    }
    return known->second;
  }

  // --- single keywords of the current schema ---

  const json::value* member(std::string_view keyword) const { return object_->if_contains(keyword); }

  const Subschema* child(const json::value& value, std::string_view keyword, std::string_view name = {}) {
    return schema_at(references_.at(value, *at_->part.resource),
                     fmt::format("{}/{}{}{}", at_->place, keyword, name.empty() ? "" : "/", name));
  }

  Result<> read(std::string_view keyword, const Subschema*& into) {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    if (!value->is_object() && !value->is_bool()) return wrong(keyword, errors::KeywordTakesSchema{});
    into = child(*value, keyword);
    return {};
  }
  Result<> read(std::string_view keyword, std::vector<const Subschema*>& into) {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    if (!value->is_array()) return wrong(keyword, errors::KeywordTakesSchemas{});
    for (std::size_t i = 0; i < value->get_array().size(); ++i)
      into.push_back(child(value->get_array()[i], keyword, std::to_string(i)));
    return {};
  }
  Result<> read(std::string_view keyword, Subschema::Size& into) const {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    const double number = value->is_number() ? value->to_number<double>() : -1;
    if (number < 0 || number > 1e15 || std::trunc(number) != number) return wrong(keyword, errors::KeywordTakesCount{});
    into = static_cast<std::uint64_t>(number);
    return {};
  }
  Result<> read(std::string_view keyword, std::optional<double>& into) const {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    if (!value->is_number()) return wrong(keyword, errors::KeywordTakesNumber{});
    into = value->to_number<double>();
    return {};
  }
  Result<> read(std::string_view keyword, bool& into) const {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    if (!value->is_bool()) return wrong(keyword, errors::KeywordTakesBoolean{});
    into = value->get_bool();
    return {};
  }
  static Result<std::vector<std::string>> names_in(std::string_view keyword, const json::value& value) {
    std::vector<std::string> names;
    const json::array* const array = value.if_array();
    if (array == nullptr) return wrong(keyword, errors::KeywordTakesNames{});
    for (const json::value& name : *array) {
      if (!name.is_string()) return wrong(keyword, errors::KeywordTakesNames{});
      names.emplace_back(name.get_string());
    }
    return names;
  }
  Result<const json::object*> object_in(std::string_view keyword) const {
    static const json::object kNone;
    const json::value* const value = member(keyword);
    if (value == nullptr) return &kNone;
    if (!value->is_object()) return wrong(keyword, errors::KeywordTakesObject{});
    return &value->get_object();
  }

  // --- groups of keywords ---

  Result<> fill(const Todo& next) {
    if (next.part.value->is_bool()) {
      next.into->never = !next.part.value->get_bool();
      return {};
    }
    object_ = next.part.value->if_object();
    if (object_ == nullptr) return fail(errors::SchemaNotObject{});
    at_ = &next;
    Subschema& into = *next.into;
    if (const json::value* const ref = member("$ref")) {
      if (!ref->is_string()) return wrong("$ref", errors::KeywordTakesText{});
      TRY(const Part target, references_.find(ref->get_string(), *next.part.resource));
      into.ref = schema_at(target, next.place + "/$ref");
      if (ref_is_alone_) return {};
    }
    for (const auto& [keyword, instead, is_of_draft_3] : kNotSupported) {
      if (member(keyword) == nullptr) continue;
      if (is_of_draft_3) return fail(errors::SchemaKeywordOfDraft3{.keyword = keyword, .instead = instead});
      return fail(errors::SchemaKeywordNotSupported{.keyword = keyword, .instead = instead});
    }
    TRYV(fill_values(into));
    TRYV(fill_numbers(into));
    TRYV(fill_array(into));
    TRYV(fill_object(into));
    TRYV(read("allOf", into.all_of));
    TRYV(read("anyOf", into.any_of));
    TRYV(read("oneOf", into.one_of));
    TRYV(read("not", into.must_not));
    TRYV(read("if", into.condition));
    TRYV(read("then", into.then_schema));
    return read("else", into.else_schema);
  }

  Result<> fill_values(Subschema& into) {
    if (const json::value* const type = member("type")) {
      const json::array one{*type};
      for (const json::value& name : type->is_array() ? type->get_array() : one) {
        const std::uint8_t known = name.is_string() ? type_named(name.get_string()) : 0;
        if (known == 0) {
          return wrong("type", errors::KeywordTakesTypes{});
        }
        into.types |= known;
      }
    }
    if (const json::value* const values = member("enum")) {
      if (!values->is_array()) return wrong("enum", errors::KeywordTakesValues{});
      add_values(into, values->get_array());
    }
    if (const json::value* const value = member("const")) {
      // It overrides an enum that contains it.
      const std::vector<std::pair<std::string, std::string>> before = std::exchange(into.values, {});
      const bool had_values = into.has_values;
      add_values(into, {*value});
      const auto is_same = [&](const auto& one) { return one.first == into.values.front().first; };
      if (had_values && std::ranges::none_of(before, is_same)) into.values.clear();
    }
    TRYV(read("minLength", into.min_length));
    TRYV(read("maxLength", into.max_length));
    if (const json::value* const pattern = member("pattern")) {
      if (!pattern->is_string()) return wrong("pattern", errors::KeywordTakesText{});
      ++patterns_;
      TRY(into.pattern, Pattern::parse(pattern->get_string()));
    }
    return {};
  }

  static void add_values(Subschema& into, const json::array& values) {
    into.has_values = true;
    for (const json::value& value : values) {
      const std::string text = json::serialize(value);
      into.values.emplace_back(canonical(*json_tree(text)), printable(text, 80));
    }
  }

  Result<> fill_numbers(Subschema& into) const {
    TRYV(read("minimum", into.minimum));
    TRYV(read("maximum", into.maximum));
    // In draft 4 these are booleans that modify minimum and maximum.
    const auto read_exclusive = [&](std::string_view keyword, std::optional<double>& inclusive,
                                    std::optional<double>& exclusive) -> Result<> {
      const json::value* const value = member(keyword);
      if (value == nullptr || !value->is_bool()) return read(keyword, exclusive);
      if (value->get_bool()) exclusive = std::exchange(inclusive, std::nullopt);
      return {};
    };
    TRYV(read_exclusive("exclusiveMinimum", into.minimum, into.above));
    TRYV(read_exclusive("exclusiveMaximum", into.maximum, into.below));
    TRYV(read("multipleOf", into.multiple_of));
    if (into.multiple_of && *into.multiple_of <= 0) return wrong("multipleOf", errors::KeywordTakesPositive{});
    return {};
  }

  Result<> fill_array(Subschema& into) {
    const json::value* const items = member("items");
    if (items != nullptr && items->is_array()) {  // up to draft 2019-09
      TRYV(read("items", into.first_items));
      TRYV(read("additionalItems", into.items));
    } else {
      TRYV(read("prefixItems", into.first_items));
      TRYV(read("items", into.items));
    }
    TRYV(read("contains", into.contains));
    TRYV(read("minContains", into.min_contains));
    TRYV(read("maxContains", into.max_contains));
    TRYV(read("minItems", into.min_items));
    TRYV(read("maxItems", into.max_items));
    return read("uniqueItems", into.unique_items);
  }

  Result<> fill_object(Subschema& into) {
    TRY(const json::object* const properties, object_in("properties"));
    for (const auto& each : *properties)
      into.properties.emplace(each.key(), child(each.value(), "properties", each.key()));
    TRY(const json::object* const patterns, object_in("patternProperties"));
    for (const auto& each : *patterns) {
      ++patterns_;
      TRY(Pattern pattern, Pattern::parse(each.key()));
      into.pattern_properties.emplace_back(std::move(pattern), child(each.value(), "patternProperties", each.key()));
    }
    TRYV(read("additionalProperties", into.additional));
    TRYV(read("propertyNames", into.property_names));
    TRYV(read("minProperties", into.min_properties));
    TRYV(read("maxProperties", into.max_properties));
    if (const json::value* const required = member("required")) {
      TRY(into.required, names_in("required", *required));
    }
    for (const std::string_view keyword : {"dependencies", "dependentRequired", "dependentSchemas"}) {
      TRY(const json::object* const dependencies, object_in(keyword));
      for (const auto& each : *dependencies) {
        if (each.value().is_array()) {
          TRY(auto names, names_in(keyword, each.value()));
          into.dependent_required.emplace_back(each.key(), std::move(names));
        } else {
          into.dependent_schemas.emplace_back(each.key(), child(each.value(), keyword, each.key()));
        }
      }
    }
    return {};
  }

  // Whether the application of a schema to one value terminates. `row`: number of schemas that have been applied to the
  // same value.
  bool ends(const Subschema& schema, unsigned row) {
    if (row > kMaxInARow) return false;
    const auto [known, is_new] = heights_.try_emplace(&schema, kMaxInARow + 1);
    if (!is_new) return row + known->second <= kMaxInARow;
    unsigned height = 0;
    const auto add = [&](const Subschema* next) {
      if (next == nullptr) return true;
      if (!ends(*next, row + 1)) return false;
      height = std::max(height, heights_[next] + 1);
      return true;
    };
    const auto add_all = [&](const auto& all) { return std::ranges::all_of(all, add); };
    const bool done = add(schema.ref) && add_all(schema.all_of) && add_all(schema.any_of) && add_all(schema.one_of) &&
                      add(schema.must_not) && add(schema.condition) && add(schema.then_schema) &&
                      add(schema.else_schema) &&
                      std::ranges::all_of(schema.dependent_schemas, [&](const auto& one) { return add(one.second); });
    if (done) heights_[&schema] = height;
    return done;
  }

  References references_;
  bool ref_is_alone_;
  Subschemas out_;
  std::vector<Todo> todo_;
  std::unordered_map<const json::value*, Subschema*> known_;
  std::size_t patterns_ = 0;
  const Todo* at_ = nullptr;              // the current schema
  const json::object* object_ = nullptr;  // its keywords
  std::unordered_map<const Subschema*, unsigned> heights_;
};

}  // namespace

Result<Subschemas> compile(std::string_view text) {
  TRYV(check_format(Format::json, text));
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  json::parse_options options;
  options.max_depth = 200;
  json::error_code error;
  const json::value root = json::parse(text, error, {}, options);
  if (error) return fail(errors::SchemaNotJson{.text = error.message()});
  TRY(const bool ref_is_alone, ref_stands_alone(root));
  return Compiler(root, ref_is_alone).run();
}

}  // namespace cc::schema
