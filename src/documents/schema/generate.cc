#include "documents/schema/generate.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <vector>

#include <boost/json.hpp>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "documents/keys/flat_keys.h"
#include "documents/schema/canonical.h"
#include "documents/schema/describe.h"
#include "documents/schema/errors.h"
#include "documents/schema/interpretations.h"
#include "documents/schema/schema.h"
#include "documents/schema/subschema.h"

namespace cc::schema {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxKeys = 5000;

constexpr std::array<std::string_view, 7> kLogLevels{"OFF", "FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"};

// The common properties of the values at one place in all samples.
struct Shape {
  std::uint8_t types = 0;
  std::size_t objects = 0;  // number of values that are objects
  struct Member {
    std::size_t count = 0;
    std::unique_ptr<Shape> shape;
  };
  std::vector<std::string> names;  // in the order of the samples
  std::map<std::string, Member, std::less<>> members;
  std::unique_ptr<Shape> items;
  bool only_upper_levels = true, only_lower_levels = true;  // all texts are log levels in upper or lower case
};

bool is_level(std::string_view text, bool upper) {
  return std::ranges::any_of(kLogLevels, [&](std::string_view level) {
    return upper ? text == level : equals_ignore_case(text, level) && text[0] >= 'a';
  });
}

class SchemaInferrer {
 public:
  void add(const Document& tree, Shape& shape) {
    is_untyped_ = is_key_value_format(tree.format);
    for (const DocumentNode* document : tree.roots)
      add(*document, shape);
  }

  bool is_too_large() const { return keys_ > kMaxKeys; }

  static json::object shape_to_json(const Shape& shape, std::string_view name) {
    json::object out;
    json::array types;
    for (const auto& [bit, type] : kJsonTypeNames) {
      if ((shape.types & bit) != 0 && (bit != kInteger || (shape.types & kNumber) == 0)) types.emplace_back(type);
    }
    if (types.size() == 1) {
      out["type"] = types.front();
    } else if (!types.empty()) {
      out["type"] = std::move(types);
    }
    add_levels(shape, name, out);
    if (shape.items && shape.items->types != 0) out["items"] = shape_to_json(*shape.items, name);
    if (shape.objects == 0) return out;
    json::object properties;
    json::array required;
    for (const std::string& member_name : shape.names) {
      const Shape::Member& member = shape.members.find(member_name)->second;
      // logging.level.org.example: the name that describes the value can be that of a parent.
      const bool is_more_specific = member_name.contains("level") || !name.contains("level");
      properties[member_name] = shape_to_json(*member.shape, is_more_specific ? std::string_view(member_name) : name);
      if (member.count == shape.objects) required.emplace_back(member_name);
    }
    out["properties"] = std::move(properties);
    if (!required.empty()) out["required"] = std::move(required);
    return out;
  }

 private:
  void add(const DocumentNode& node, Shape& shape) {
    if (node.kind == NodeKind::string && is_placeholder_or_encrypted(node.value)) return;
    if (is_untyped_ && node.kind == NodeKind::string) {
      return add_scalar({.kind = resolve_untyped_scalar(node.value).kind, .value = node.value}, shape);
    }
    if (node.kind == NodeKind::list) {
      shape.types |= kArray;
      if (!shape.items) shape.items = std::make_unique<Shape>();
      for (const auto& [unused, item] : node.children)
        add(*item, *shape.items);
    } else if (node.kind == NodeKind::map) {
      add_object(node, shape);
    } else {
      add_scalar(node, shape);
    }
  }

  static void add_scalar(const DocumentNode& node, Shape& shape) {
    shape.types |= compute_type_mask(node);
    if (node.kind != NodeKind::string) return;
    shape.only_upper_levels = shape.only_upper_levels && is_level(node.value, true);
    shape.only_lower_levels = shape.only_lower_levels && is_level(node.value, false);
  }

  void add_object(const DocumentNode& node, Shape& shape) {
    shape.types |= kObject;
    ++shape.objects;
    for (const auto& [key, value] : node.children) {
      const auto name = key_name(*key);
      if (!name || is_too_large()) continue;
      const auto [member, is_new] = shape.members.try_emplace(std::string(*name));
      if (is_new) {
        shape.names.emplace_back(*name);
        member->second.shape = std::make_unique<Shape>();
        ++keys_;
      }
      ++member->second.count;
      add(*value, *member->second.shape);
    }
  }

  // Log levels are the only texts for which all possible values are known.
  static void add_levels(const Shape& shape, std::string_view name, json::object& out) {
    if (shape.types != kString || !name.contains("level") || (!shape.only_upper_levels && !shape.only_lower_levels))
      return;
    json::array levels;
    for (const std::string_view level : kLogLevels)
      levels.emplace_back(shape.only_upper_levels ? std::string(level) : to_ascii_lower(level));
    out["enum"] = std::move(levels);
  }

  bool is_untyped_ = false;
  std::size_t keys_ = 0;
};

}  // namespace

Result<std::string> infer_schema(std::span<const ConfigSample> samples, const Deadline& deadline) {
  Shape shape;
  SchemaInferrer inferrer;
  for (const ConfigSample& sample : samples) {
    for_each_parse_tree(sample.format, sample.content, sample.parsers, resolve_spring_scalar,
                        [&](const Document& tree) {
                          inferrer.add(tree, shape);
                          return !deadline.is_expired();
                        });
    if (deadline.is_expired()) return fail(errors::SchemaSamplesTimeout{});
    if (inferrer.is_too_large()) break;
  }
  if (shape.objects == 0) {
    return fail(errors::SchemaSamplesHaveNoKeys{});
  }
  json::object out{{"$schema", "https://json-schema.org/draft/2020-12/schema"}};
  for (auto& member : SchemaInferrer::shape_to_json(shape, ""))
    out[member.key()] = std::move(member.value());
  std::string text = json::serialize(out);
  if (!inferrer.is_too_large() && Schema::parse(text)) return text;
  return fail(errors::SchemaSamplesTooLarge{.keys = kMaxKeys, .size = format_byte_size(kMaxSchemaBytes)});
}

}  // namespace cc::schema
