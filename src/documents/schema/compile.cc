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
#include "documents/schema/reference_resolver.h"
#include "documents/schema/subschema.h"

namespace cc::schema {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxSubschemas = 5000;
constexpr std::size_t kMaxPatterns = 100;
constexpr unsigned kMaxChainLength = 100;  // nested schemas that are applied to the same value

// Unsupported keywords that restrict documents. If they were ignored, a schema would allow too much.
struct UnsupportedKeyword {
  std::string_view keyword, replacement;
  bool is_draft_3 = false;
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
Result<bool> draft_ignores_ref_siblings(const json::value& root) {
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

std::uint8_t parse_type_name(std::string_view name) {
  if (name == "number") return kNumber | kInteger;
  for (const auto& [type, known] : kJsonTypeNames) {
    if (name == known) return type;
  }
  return 0;
}

// Processes a schema in a loop without recursion, because references can form chains of any length.
class Compiler {
 public:
  Compiler(const json::value& root, bool ignore_ref_siblings)
      : references_(root, ignore_ref_siblings), ignore_ref_siblings_(ignore_ref_siblings) {
    intern_schema(references_.locate(root, root), "");
  }

  Result<CompiledSchema> run() {
    while (!pending_.empty()) {
      const PendingSchema next = std::move(pending_.back());
      pending_.pop_back();
      if (out_.size() > kMaxSubschemas || patterns_ > kMaxPatterns) {
        return fail(errors::SchemaHasTooManyParts{.schemas = kMaxSubschemas, .patterns = kMaxPatterns});
      }
      if (auto done = fill(next); !done) {
        if (next.pointer.empty()) return fail(std::move(done).error());
        return fail(std::move(done).error().with_context(
            errors::AtSchemaPointer{.pointer = escape_unprintable(next.pointer, 200)}));
      }
    }
    if (!std::ranges::all_of(out_, [&](const Subschema& entry) { return terminates(entry, 0); })) {
      return fail(errors::SchemaEndless{.limit = kMaxChainLength});
    }
    return std::move(out_);
  }

 private:
  struct PendingSchema {
    SchemaLocation schema;
    Subschema* out;
    std::string pointer;  // JSON pointer, for messages
  };

  static std::unexpected<Error> invalid_keyword_error(std::string_view keyword, const LocalizedMessage& expected) {
    return fail(errors::SchemaKeywordInvalid{.keyword = keyword, .expected = expected});
  }

  const Subschema* intern_schema(SchemaLocation schema, std::string pointer) {
    const auto [known, is_new] = known_.try_emplace(schema.value, nullptr);
    if (is_new) {
      known->second = &out_.emplace_back();
      pending_.push_back({schema, known->second, std::move(pointer)});
    }
    return known->second;
  }

  // --- single keywords of the current schema ---

  const json::value* member(std::string_view keyword) const { return object_->if_contains(keyword); }

  const Subschema* child(const json::value& value, std::string_view keyword, std::string_view name = {}) {
    return intern_schema(references_.locate(value, *current_->schema.base_schema),
                         fmt::format("{}/{}{}{}", current_->pointer, keyword, name.empty() ? "" : "/", name));
  }

  Result<> read(std::string_view keyword, const Subschema*& out) {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    if (!value->is_object() && !value->is_bool()) return invalid_keyword_error(keyword, errors::KeywordTakesSchema{});
    out = child(*value, keyword);
    return {};
  }
  Result<> read(std::string_view keyword, std::vector<const Subschema*>& out) {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    if (!value->is_array()) return invalid_keyword_error(keyword, errors::KeywordTakesSchemas{});
    for (std::size_t i = 0; i < value->get_array().size(); ++i)
      out.push_back(child(value->get_array()[i], keyword, std::to_string(i)));
    return {};
  }
  Result<> read(std::string_view keyword, Subschema::SizeLimit& out) const {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    const double number = value->is_number() ? value->to_number<double>() : -1;
    if (number < 0 || number > 1e15 || std::trunc(number) != number)
      return invalid_keyword_error(keyword, errors::KeywordTakesCount{});
    out = static_cast<std::uint64_t>(number);
    return {};
  }
  Result<> read(std::string_view keyword, std::optional<double>& out) const {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    if (!value->is_number()) return invalid_keyword_error(keyword, errors::KeywordTakesNumber{});
    out = value->to_number<double>();
    return {};
  }
  Result<> read(std::string_view keyword, bool& out) const {
    const json::value* const value = member(keyword);
    if (value == nullptr) return {};
    if (!value->is_bool()) return invalid_keyword_error(keyword, errors::KeywordTakesBoolean{});
    out = value->get_bool();
    return {};
  }
  static Result<std::vector<std::string>> read_names(std::string_view keyword, const json::value& value) {
    std::vector<std::string> names;
    const json::array* const array = value.if_array();
    if (array == nullptr) return invalid_keyword_error(keyword, errors::KeywordTakesNames{});
    for (const json::value& name : *array) {
      if (!name.is_string()) return invalid_keyword_error(keyword, errors::KeywordTakesNames{});
      names.emplace_back(name.get_string());
    }
    return names;
  }
  Result<const json::object*> read_object(std::string_view keyword) const {
    static const json::object kNone;
    const json::value* const value = member(keyword);
    if (value == nullptr) return &kNone;
    if (!value->is_object()) return invalid_keyword_error(keyword, errors::KeywordTakesObject{});
    return &value->get_object();
  }

  // --- groups of keywords ---

  Result<> fill(const PendingSchema& next) {
    if (next.schema.value->is_bool()) {
      next.out->rejects_all = !next.schema.value->get_bool();
      return {};
    }
    object_ = next.schema.value->if_object();
    if (object_ == nullptr) return fail(errors::SchemaNotObject{});
    current_ = &next;
    Subschema& out = *next.out;
    if (const json::value* const ref = member("$ref")) {
      if (!ref->is_string()) return invalid_keyword_error("$ref", errors::KeywordTakesText{});
      TRY(const SchemaLocation target, references_.resolve(ref->get_string(), *next.schema.base_schema));
      out.ref = intern_schema(target, next.pointer + "/$ref");
      if (ignore_ref_siblings_) return {};
    }
    for (const auto& [keyword, replacement, is_draft_3] : kNotSupported) {
      if (member(keyword) == nullptr) continue;
      if (is_draft_3) return fail(errors::SchemaKeywordOfDraft3{.keyword = keyword, .instead = replacement});
      return fail(errors::SchemaKeywordNotSupported{.keyword = keyword, .instead = replacement});
    }
    TRYV(fill_values(out));
    TRYV(fill_numbers(out));
    TRYV(fill_array(out));
    TRYV(fill_object(out));
    TRYV(read("allOf", out.all_of));
    TRYV(read("anyOf", out.any_of));
    TRYV(read("oneOf", out.one_of));
    TRYV(read("not", out.not_schema));
    TRYV(read("if", out.if_schema));
    TRYV(read("then", out.then_schema));
    return read("else", out.else_schema);
  }

  Result<> fill_values(Subschema& out) {
    if (const json::value* const type = member("type")) {
      const json::array single{*type};
      for (const json::value& name : type->is_array() ? type->get_array() : single) {
        const std::uint8_t known = name.is_string() ? parse_type_name(name.get_string()) : 0;
        if (known == 0) {
          return invalid_keyword_error("type", errors::KeywordTakesTypes{});
        }
        out.type_mask |= known;
      }
    }
    if (const json::value* const values = member("enum")) {
      if (!values->is_array()) return invalid_keyword_error("enum", errors::KeywordTakesValues{});
      add_values(out, values->get_array());
    }
    if (const json::value* const value = member("const")) {
      // It overrides an enum that contains it.
      const std::vector<std::pair<std::string, std::string>> before = std::exchange(out.enum_values, {});
      const bool had_values = out.has_enum;
      add_values(out, {*value});
      const auto is_same = [&](const auto& entry) { return entry.first == out.enum_values.front().first; };
      if (had_values && std::ranges::none_of(before, is_same)) out.enum_values.clear();
    }
    TRYV(read("minLength", out.min_length));
    TRYV(read("maxLength", out.max_length));
    if (const json::value* const pattern = member("pattern")) {
      if (!pattern->is_string()) return invalid_keyword_error("pattern", errors::KeywordTakesText{});
      ++patterns_;
      TRY(out.pattern, Pattern::parse(pattern->get_string()));
    }
    return {};
  }

  static void add_values(Subschema& out, const json::array& values) {
    out.has_enum = true;
    for (const json::value& value : values) {
      const std::string text = json::serialize(value);
      if (const Result<Document> parsed = parse_document(ConfigFormat::json, text))
        out.enum_values.emplace_back(to_canonical_string(*parsed->roots.front()), escape_unprintable(text, 80));
    }
  }

  Result<> fill_numbers(Subschema& out) const {
    TRYV(read("minimum", out.minimum));
    TRYV(read("maximum", out.maximum));
    // In draft 4 these are booleans that modify minimum and maximum.
    const auto read_exclusive = [&](std::string_view keyword, std::optional<double>& inclusive,
                                    std::optional<double>& exclusive) -> Result<> {
      const json::value* const value = member(keyword);
      if (value == nullptr || !value->is_bool()) return read(keyword, exclusive);
      if (value->get_bool()) exclusive = std::exchange(inclusive, std::nullopt);
      return {};
    };
    TRYV(read_exclusive("exclusiveMinimum", out.minimum, out.exclusive_minimum));
    TRYV(read_exclusive("exclusiveMaximum", out.maximum, out.exclusive_maximum));
    TRYV(read("multipleOf", out.multiple_of));
    if (out.multiple_of && *out.multiple_of <= 0)
      return invalid_keyword_error("multipleOf", errors::KeywordTakesPositive{});
    return {};
  }

  Result<> fill_array(Subschema& out) {
    const json::value* const items = member("items");
    if (items != nullptr && items->is_array()) {  // up to draft 2019-09
      TRYV(read("items", out.prefix_items));
      TRYV(read("additionalItems", out.items));
    } else {
      TRYV(read("prefixItems", out.prefix_items));
      TRYV(read("items", out.items));
    }
    TRYV(read("contains", out.contains));
    TRYV(read("minContains", out.min_contains));
    TRYV(read("maxContains", out.max_contains));
    TRYV(read("minItems", out.min_items));
    TRYV(read("maxItems", out.max_items));
    return read("uniqueItems", out.unique_items);
  }

  Result<> fill_object(Subschema& out) {
    TRY(const json::object* const properties, read_object("properties"));
    for (const auto& entry : *properties)
      out.properties.emplace(entry.key(), child(entry.value(), "properties", entry.key()));
    TRY(const json::object* const patterns, read_object("patternProperties"));
    for (const auto& entry : *patterns) {
      ++patterns_;
      TRY(Pattern pattern, Pattern::parse(entry.key()));
      out.pattern_properties.emplace_back(std::move(pattern), child(entry.value(), "patternProperties", entry.key()));
    }
    TRYV(read("additionalProperties", out.additional_properties));
    TRYV(read("propertyNames", out.property_names));
    TRYV(read("minProperties", out.min_properties));
    TRYV(read("maxProperties", out.max_properties));
    if (const json::value* const required = member("required")) {
      TRY(out.required, read_names("required", *required));
    }
    for (const std::string_view keyword : {"dependencies", "dependentRequired", "dependentSchemas"}) {
      TRY(const json::object* const dependencies, read_object(keyword));
      for (const auto& entry : *dependencies) {
        if (entry.value().is_array()) {
          TRY(auto names, read_names(keyword, entry.value()));
          out.dependent_required.emplace_back(entry.key(), std::move(names));
        } else {
          out.dependent_schemas.emplace_back(entry.key(), child(entry.value(), keyword, entry.key()));
        }
      }
    }
    return {};
  }

  // Whether the application of a schema to one value terminates. `depth`: number of schemas that have been applied to
  // the same value.
  bool terminates(const Subschema& schema, unsigned depth) {
    if (depth > kMaxChainLength) return false;
    const auto [known, is_new] = heights_.try_emplace(&schema, kMaxChainLength + 1);
    if (!is_new) return depth + known->second <= kMaxChainLength;
    unsigned height = 0;
    const auto add = [&](const Subschema* next) {
      if (next == nullptr) return true;
      if (!terminates(*next, depth + 1)) return false;
      height = std::max(height, heights_[next] + 1);
      return true;
    };
    const auto add_all = [&](const auto& schemas) { return std::ranges::all_of(schemas, add); };
    const bool done =
        add(schema.ref) && add_all(schema.all_of) && add_all(schema.any_of) && add_all(schema.one_of) &&
        add(schema.not_schema) && add(schema.if_schema) && add(schema.then_schema) && add(schema.else_schema) &&
        std::ranges::all_of(schema.dependent_schemas, [&](const auto& entry) { return add(entry.second); });
    if (done) heights_[&schema] = height;
    return done;
  }

  ReferenceResolver references_;
  bool ignore_ref_siblings_;
  CompiledSchema out_;
  std::vector<PendingSchema> pending_;
  std::unordered_map<const json::value*, Subschema*> known_;
  std::size_t patterns_ = 0;
  const PendingSchema* current_ = nullptr;  // the current schema
  const json::object* object_ = nullptr;    // its keywords
  std::unordered_map<const Subschema*, unsigned> heights_;
};

}  // namespace

Result<CompiledSchema> compile_schema(std::string_view text) {
  TRYV(validate_syntax(ConfigFormat::json, text));
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  json::parse_options options;
  options.max_depth = 200;
  json::error_code error;
  const json::value root = json::parse(text, error, {}, options);
  if (error) return fail(errors::SchemaNotJson{.text = error.message()});
  TRY(const bool ignore_ref_siblings, draft_ignores_ref_siblings(root));
  return Compiler(root, ignore_ref_siblings).run();
}

}  // namespace cc::schema
