#include "documents/schema/describe.h"

#include "base/text/text.h"
#include "documents/schema/canonical.h"
#include "documents/schema/errors.h"
#include "documents/schema/subschema.h"

namespace cc::schema {

std::uint8_t compute_type_mask(const DocumentNode& node) {
  switch (node.kind) {
    case NodeKind::string:
      return kString;
    case NodeKind::null:
      return kNull;
    case NodeKind::list:
      return kArray;
    case NodeKind::map:
      return kObject;
    case NodeKind::boolean:
      return kBoolean;
    case NodeKind::number:
      break;
  }
  return is_integer(node, *to_number(node)) ? kInteger : kNumber;
}

ValueExcerpt make_excerpt(const DocumentNode& node) {
  constexpr std::size_t kMaxBytes = 80;
  return {.kind = node.kind,
          .text = node.kind == NodeKind::string ? escape_unprintable(node.text, kMaxBytes, "\"\\")
                                                : std::string(node.value.substr(0, kMaxBytes))};
}

LocalizedMessage describe_path(std::string_view path) {
  if (path.empty()) return errors::ViolatingDocument{};
  return errors::ViolatingPath{.path = path};
}

LocalizedMessage describe_excerpt(const ValueExcerpt& value) {
  switch (value.kind) {
    case NodeKind::string:
      return errors::DescribedText{.text = value.text};
    case NodeKind::null:
      return describe_types(kNull);
    case NodeKind::list:
      return describe_types(kArray);
    case NodeKind::map:
      return describe_types(kObject);
    case NodeKind::boolean:
    case NodeKind::number:
      break;
  }
  return errors::DescribedLiteral{.text = value.text};
}

LocalizedMessage describe_types(std::uint8_t type_mask) {
  std::vector<LocalizedMessage> names;
  const auto add = [&](JsonType type, LocalizedMessage name) {
    if ((type_mask & type) != 0) names.push_back(std::move(name));
  };
  add(kNumber, errors::DescribedNumber{});
  if (names.empty()) add(kInteger, errors::DescribedInteger{});
  add(kString, errors::DescribedString{});
  add(kBoolean, errors::DescribedBoolean{});
  add(kArray, errors::DescribedArray{});
  add(kObject, errors::DescribedObject{});
  add(kNull, errors::DescribedLiteral{.text = "null"});
  LocalizedMessage last = std::move(names.back());
  names.pop_back();
  if (names.empty()) return last;
  return errors::DescribedTypes{.others = names, .last = last};
}

LocalizedMessage describe_enum_values(const std::vector<std::pair<std::string, std::string>>& values) {
  constexpr std::size_t kMaxListed = 10;
  if (values.empty()) return errors::DescribedNoValue{};
  if (values.size() == 1) return errors::DescribedLiteral{.text = values.front().second};
  std::vector<std::string_view> listed;
  for (std::size_t i = 0; i < values.size() && i < kMaxListed; ++i)
    listed.emplace_back(values[i].second);
  if (values.size() <= kMaxListed) return errors::DescribedValues{.values = listed};
  return errors::DescribedManyValues{.values = listed, .count = values.size() - kMaxListed};
}

bool is_placeholder_or_encrypted(std::string_view text) {
  const std::size_t begin = text.find("${");
  if (begin != std::string_view::npos && text.find('}', begin) != std::string_view::npos) return true;
  return text.starts_with("{cipher}") || text.contains("SEALED(");
}

}  // namespace cc::schema
