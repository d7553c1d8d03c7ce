#include "documents/schema/evaluate.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_patterns.h"
#include "documents/schema/canonical.h"
#include "documents/schema/describe.h"
#include "documents/schema/errors.h"
#include "documents/schema/merge_trees.h"
#include "documents/schema/property_types.h"
#include "documents/schema/violation_collector.h"

namespace cc::schema {
namespace {

constexpr std::uint64_t kStepsPerDeadlineCheck = 100'000;
constexpr std::uint64_t kBytesPerStep = 32;  // text that is matched or compared
constexpr unsigned kMaxCallDepth = 400;      // maximum depth of nested calls

// Limits the suggestions for unknown keys. Comparing so many pairs of characters takes a fifth of a second.
constexpr std::uint64_t kMaxCharComparisons = 100'000'000;

// Equal for names that match.
std::string normalize_name(std::string_view name, KeyMatch key_match) {
  if (key_match == KeyMatch::exact) return std::string(name);
  return key_match == KeyMatch::relaxed ? to_relaxed_name(name) : to_ascii_lower(name);
}

bool has_opaque_value(const DocumentNode& node) {
  if (node.kind == NodeKind::string) return is_placeholder_or_encrypted(node.value);
  return std::ranges::any_of(node.children, [](const auto& item) { return has_opaque_value(*item.value); });
}

class Evaluator : ViolationCollector {
 public:
  Evaluator(const Document& tree, KeyMatch key_match, bool include_values, EvaluationBudget& budget)
      : ViolationCollector(include_values, budget.steps_used),
        budget_(budget),
        is_untyped_(is_key_value_format(tree.format)),
        key_match_(key_match),
        separators_(key_match != KeyMatch::relaxed     ? ""
                    : tree.format == ConfigFormat::env ? "._"
                                                       : ".") {}

  // `only_values`: ignores required keys and keywords that combine schemas.
  void check_document(const Subschema& schema, const DocumentNode& root, bool only_values) {
    only_values_ = only_values;
    if (!check(schema, {.node = &root, .key_position = root.offset}) && violations_.empty())
      report(root.offset, make_error_factory<errors::ViolationOfSchema>());
  }

  std::vector<Violation> violations() const {
    if (steps_used_ > kMaxEvaluationSteps) return {{.position = 0, .error = errors::ViolationCheckTooLong{}}};
    if (too_deep_) return {{.position = 0, .error = errors::ViolationTooDeep{}}};
    std::vector<Violation> result;
    result.reserve(violations_.size());
    for (const UnformattedViolation& finding : violations_)
      result.push_back(to_violation(finding));
    return result;
  }

 private:
  // Whether the value satisfies the schema. Collects violations only if there is a `sink` for them.
  bool satisfies(const Subschema& schema, const DocumentValue& instance, UnformattedViolations* sink = nullptr) {
    UnformattedViolations* const before = std::exchange(sink_, sink);
    const bool done = check(schema, instance);
    sink_ = before;
    return done;
  }

  // Like satisfies(), but nullopt if the value satisfies the schema only because it contains unknown values.
  std::optional<bool> try_evaluate(const Subschema& schema, const DocumentValue& instance) {
    const std::size_t unknown = unknown_;
    if (!satisfies(schema, instance)) return false;
    return unknown_ == unknown ? std::optional(true) : std::nullopt;
  }

  void charge_text(std::string_view text) { charge_steps(1 + text.size() / kBytesPerStep); }

  // --- applying schemas ---

  // Whether all `conditions` are satisfied. If no violations are collected, it stops at the first one that is not.
  template <class... Condition>
  bool check_all(Condition&&... conditions) {
    bool valid = true;
    const auto run = [&](auto&& condition) {
      if (!condition()) valid = false;
      return valid || is_collecting();
    };
    static_cast<void>((run(conditions) && ...));
    return valid;
  }

  bool check(const Subschema& schema, const DocumentValue& instance) {
    charge_steps(1);
    if (steps_used_ >= next_deadline_check_) {
      if (budget_.deadline.is_expired()) charge_steps(kMaxEvaluationSteps);
      next_deadline_check_ = steps_used_ + kStepsPerDeadlineCheck;
    }
    if (steps_used_ > kMaxEvaluationSteps || too_deep_) return true;
    if (call_depth_ == kMaxCallDepth) return too_deep_ = true;
    ++call_depth_;
    const bool valid = is_untyped_ && instance.node->kind == NodeKind::string && !instance.is_type_resolved
                           ? check_possible_types(schema, instance)
                           : check_typed(schema, instance);
    --call_depth_;
    return valid;
  }

  bool check_typed(const Subschema& schema, const DocumentValue& instance) {
    if (schema.rejects_all)
      return !is_collecting() ? false
                              : report(instance.key_position, make_error_factory<errors::ViolationNotAllowed>());
    const DocumentNode& node = *instance.node;
    if (node.kind == NodeKind::string && is_placeholder_or_encrypted(node.value)) {
      ++unknown_;
      return true;
    }
    if (!has_type(schema, instance)) return false;  // further violations would have the same cause
    return check_all([&] { return check_values(schema, instance); }, [&] { return check_number(schema, instance); },
                     [&] { return check_text(schema, instance); },
                     [&] { return node.kind != NodeKind::list || check_list(schema, instance); },
                     [&] { return node.kind != NodeKind::map || check_map(schema, instance); },
                     [&] { return schema.ref == nullptr || check(*schema.ref, instance); },
                     [&] { return check_all_of(schema, instance); },
                     [&] { return only_values_ || check_combined(schema, instance); });
  }

  // In properties files every value is a text. If the schema requires another type, the value is valid if the text can
  // be converted to that type.
  bool check_possible_types(const Subschema& schema, const DocumentValue& instance) {
    if (is_placeholder_or_encrypted(instance.node->value)) {
      ++unknown_;
      return true;
    }
    std::optional<UnformattedViolations> best;
    NodeArena arena;
    for (const DocumentNode& typed : possible_coercions(*instance.node, arena)) {
      charge_text(instance.node->value);
      UnformattedViolations violations;  // needed even if no violations are collected: they decide whether to continue
      const DocumentValue coerced{.node = &typed, .key_position = instance.key_position, .is_type_resolved = true};
      if (satisfies(schema, coerced, &violations)) return true;
      const bool is_mismatch = std::ranges::any_of(violations, [&](const UnformattedViolation& entry) {
        return entry.is_value_mismatch && entry.depth == path_segments_.size();
      });
      // "must be at least 1" is more specific than "must be an integer".
      if (!best || (!is_mismatch && typed.kind != NodeKind::list)) best = std::move(violations);
      if (!is_mismatch) break;
    }
    if (is_collecting()) add_violations(*std::move(best));
    return false;
  }

  bool has_type(const Subschema& schema, const DocumentValue& instance) {
    if (schema.type_mask == 0 || (schema.type_mask & compute_type_mask(*instance.node)) != 0) return true;
    return is_collecting() && report_mismatch(instance, make_type_error_factory(schema.type_mask), schema.type_mask);
  }

  bool check_values(const Subschema& schema, const DocumentValue& instance) {
    if (!schema.has_enum) return true;
    const std::string value = to_canonical_string(*instance.node);
    charge_text(value);
    charge_steps(schema.enum_values.size());
    if (std::ranges::any_of(schema.enum_values, [&](const auto& entry) { return entry.first == value; })) return true;
    const auto is_same_kind = [&](const auto& entry) { return entry.first.front() == value.front(); };
    if (std::ranges::any_of(schema.enum_values, is_same_kind) && has_opaque_value(*instance.node)) {
      ++unknown_;
      return true;
    }
    const auto make_error = [&schema](const MessageArg& subject) -> Error {
      return errors::ViolationWrongValue{.subject = subject, .expected = describe_enum_values(schema.enum_values)};
    };
    return is_collecting() && report_mismatch(instance, make_error, 0);
  }

  bool check_number(const Subschema& schema, const DocumentValue& instance) {
    const auto number = to_number(*instance.node);
    if (!number) return true;
    return check_all(
        [&] { return check_limit<errors::ViolationMinimum>(instance, *number, schema.minimum, std::greater_equal()); },
        [&] {
          return check_limit<errors::ViolationExclusiveMinimum>(instance, *number, schema.exclusive_minimum,
                                                                std::greater());
        },
        [&] { return check_limit<errors::ViolationMaximum>(instance, *number, schema.maximum, std::less_equal()); },
        [&] {
          return check_limit<errors::ViolationExclusiveMaximum>(instance, *number, schema.exclusive_maximum,
                                                                std::less());
        },
        [&] { return check_limit<errors::ViolationMultipleOf>(instance, *number, schema.multiple_of, is_multiple); });
  }

  template <class ErrorType>
  bool check_limit(const DocumentValue& instance, double number, const std::optional<double>& limit, auto holds) {
    if (!limit || holds(number, *limit)) return true;
    return is_collecting() && report_invalid_value(instance, make_error_factory<ErrorType>(fmt::format("{}", *limit)));
  }

  static bool is_multiple(double number, double divisor) {
    const double times = number / divisor;
    if (!std::isfinite(times)) return false;
    return std::abs(times - std::round(times)) <= 1e-9 * std::max(1.0, std::abs(times)) * 1e-3 ||
           std::abs(std::remainder(number, divisor)) <= 1e-12 * std::abs(number);
  }

  // Compares `size` with `limit`: "must have at least 3 characters, not 2"
  template <class TooFew, class TooMany>
  bool check_size(const DocumentValue& instance, std::uint64_t size, const Subschema::SizeLimit& min,
                  const Subschema::SizeLimit& max) {
    const auto violate = [&](ErrorFactory make_error) {
      return is_collecting() && report_invalid_value(instance, std::move(make_error), {.text = std::to_string(size)});
    };
    if (min && size < *min) return violate(make_error_factory<TooFew>(*min));
    if (max && size > *max) return violate(make_error_factory<TooMany>(*max));
    return true;
  }

  template <class ErrorType>
  static ErrorFactory with_pattern(const Pattern& pattern) {
    return [&pattern](const MessageArg& subject) -> Error {
      return ErrorType{.subject = subject, .pattern = escape_unprintable(pattern.text(), 200)};
    };
  }

  bool check_text(const Subschema& schema, const DocumentValue& instance) {
    const DocumentNode& node = *instance.node;
    if (node.kind != NodeKind::string) return true;
    charge_text(node.value);
    const auto length = static_cast<std::uint64_t>(
        std::ranges::count_if(node.value, [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; }));
    return check_all(
        [&] {
          return check_size<errors::ViolationMinLength, errors::ViolationMaxLength>(instance, length, schema.min_length,
                                                                                    schema.max_length);
        },
        [&] {
          if (!schema.pattern || schema.pattern->matches(node.value)) return true;
          return is_collecting() &&
                 report_invalid_value(instance, with_pattern<errors::ViolationPattern>(*schema.pattern));
        });
  }

  bool check_list(const Subschema& schema, const DocumentValue& instance) {
    const auto& items = instance.node->children;
    bool valid = true;
    for (std::size_t i = 0; i < items.size() && (valid || is_collecting()); ++i) {
      const Subschema* const subschema = i < schema.prefix_items.size() ? schema.prefix_items[i] : schema.items;
      if (subschema == nullptr) break;
      path_segments_.push_back(fmt::format("[{}]", i));
      if (!check(*subschema, {.node = items[i].value,
                              .key_position = std::max<std::uint64_t>(items[i].value->offset, instance.key_position)}))
        valid = false;
      path_segments_.pop_back();
    }
    return check_all([&] { return valid; },
                     [&] {
                       return check_size<errors::ViolationMinItems, errors::ViolationMaxItems>(
                           instance, items.size(), only_values_ ? std::nullopt : schema.min_items, schema.max_items);
                     },
                     [&] { return !schema.unique_items || check_unique(instance); },
                     [&] { return only_values_ || schema.contains == nullptr || check_contains(schema, instance); });
  }

  bool check_unique(const DocumentValue& instance) {
    std::unordered_map<std::string, std::size_t> seen;
    const auto& items = instance.node->children;
    for (std::size_t i = 0; i < items.size(); ++i) {
      std::string value = to_canonical_string(*items[i].value);
      charge_text(value);
      if (steps_used_ > kMaxEvaluationSteps) return true;
      const auto [first, is_new] = seen.try_emplace(std::move(value), i);
      if (is_new) continue;
      return is_collecting() && report(std::max<std::uint64_t>(items[i].value->offset, instance.key_position),
                                       make_error_factory<errors::ViolationUniqueItems>(i, first->second));
    }
    return true;
  }

  bool check_contains(const Subschema& schema, const DocumentValue& instance) {
    std::uint64_t count = 0, possible = 0;
    for (const auto& [unused, item] : instance.node->children) {
      const std::optional<bool> matches =
          try_evaluate(*schema.contains, {.node = item, .key_position = instance.key_position});
      if (matches == true) ++count;
      if (matches != false) ++possible;
    }
    const std::uint64_t min = schema.min_contains.value_or(1);
    if (possible >= min && count <= schema.max_contains.value_or(count)) return true;
    if (possible < min) count = possible;
    return is_collecting() &&
           report(instance.key_position, count < min ? make_error_factory<errors::ViolationMinContains>(min, count)
                                                     : make_error_factory<errors::ViolationMaxContains>(
                                                           schema.max_contains.value_or(0), count));
  }

  bool check_map(const Subschema& schema, const DocumentValue& instance) {
    bool valid = true;
    for (const auto& [key, value] : instance.node->children) {
      if (!valid && !is_collecting()) return false;
      const auto name = key_name(*key);
      if (!name) continue;
      // Keys from a merge key are located elsewhere.
      const std::uint64_t position = key->offset > instance.key_position ? key->offset : instance.key_position;
      if (!check_member(schema, *name, {.node = value, .key_position = position})) valid = false;
    }
    return check_all([&] { return valid; },
                     [&] {
                       return check_size<errors::ViolationMinKeys, errors::ViolationMaxKeys>(
                           instance, instance.node->children.size(),
                           only_values_ ? std::nullopt : schema.min_properties, schema.max_properties);
                     },
                     [&] { return only_values_ || check_required(schema, instance); });
  }

  bool check_member(const Subschema& schema, std::string_view name, const DocumentValue& value) {
    charge_text(name);
    if (steps_used_ > kMaxEvaluationSteps) return true;
    bool valid = true, is_known = false;
    const auto check_as = [&](const Subschema& subschema) {
      is_known = true;
      if (!check(subschema, value)) valid = false;
    };
    path_segments_.emplace_back(name);
    if (const Subschema* const property = find_property(schema, name)) {
      check_as(*property);
    } else if (const std::size_t dot = name.find_first_of(separators_); dot != std::string_view::npos) {
      if (const Subschema* const parent = find_property(schema, name.substr(0, dot))) {
        is_known = true;
        path_segments_.back() = name.substr(0, dot);
        valid = check_dotted_member(*parent, name.substr(dot + 1), value);
        path_segments_.back() = name;
      }
    }
    for (const auto& [pattern, subschema] : schema.pattern_properties) {
      charge_text(name);
      if (pattern.matches(name)) check_as(*subschema);
    }
    if (!is_known && schema.additional_properties != nullptr) {
      if (schema.additional_properties->rejects_all) {
        valid = is_collecting() && report(value.key_position, unknown_key(schema, name));
      } else if (!check_additional(*schema.additional_properties, value)) {
        valid = false;
      }
    }
    if (schema.property_names != nullptr) {
      const DocumentNode text{.kind = NodeKind::string,
                              .offset = static_cast<std::uint32_t>(value.key_position),
                              .text = name,
                              .value = name};
      if (!satisfies(*schema.property_names,
                     {.node = &text, .key_position = value.key_position, .is_type_resolved = true})) {
        const std::optional<Pattern>& pattern = schema.property_names->pattern;
        valid =
            is_collecting() && report(value.key_position, pattern ? with_pattern<errors::ViolationKeyPattern>(*pattern)
                                                                  : make_error_factory<errors::ViolationKeyName>());
      }
    }
    path_segments_.pop_back();
    return valid;
  }

  const Subschema* find_property(const Subschema& schema, std::string_view name) {
    if (const auto exact = schema.properties.find(name); exact != schema.properties.end()) return exact->second;
    if (key_match_ == KeyMatch::exact) return nullptr;
    const auto [index, is_new] = normalized_properties_.try_emplace(&schema);
    if (is_new) {
      for (const auto& [property, subschema] : schema.properties)
        index->second.emplace(normalize_name(property, key_match_), subschema);
    }
    const auto found = index->second.find(normalize_name(name, key_match_));
    return found == index->second.end() ? nullptr : found->second;
  }

  // Checks `a.b: 1` as the map {b: 1}. The other keys of `a` can be written elsewhere, so none is required.
  bool check_dotted_member(const Subschema& schema, std::string_view rest, const DocumentValue& value) {
    const auto offset = static_cast<std::uint32_t>(value.key_position);
    const DocumentNode key{.kind = NodeKind::string, .offset = offset, .text = rest, .value = rest};
    const ChildNode member{&key, value.node};
    const DocumentNode map{.kind = NodeKind::map, .offset = offset, .children = {&member, 1}};
    const bool before = std::exchange(only_values_, true);
    const bool valid = check(schema, {.node = &map, .key_position = value.key_position});
    only_values_ = before;
    return valid;
  }

  ErrorFactory unknown_key(const Subschema& schema, std::string_view name) {
    std::vector<std::string_view> known;
    for (const auto& [property, unused] : schema.properties) {
      budget_.char_comparisons += (name.size() + 1) * (property.size() + 1);
      if (budget_.char_comparisons > kMaxCharComparisons) return make_error_factory<errors::ViolationUnknownKey>();
      known.push_back(property);
    }
    const std::string_view near = find_closest_match(name, known);
    return near.empty() ? make_error_factory<errors::ViolationUnknownKey>()
                        : make_error_factory<errors::ViolationMisspelledKey>(escape_unprintable(near, 100));
  }

  // In properties files, the keys of a map can contain dots: logging.level.org.example=debug.
  bool check_additional(const Subschema& schema, const DocumentValue& value) {
    if (!is_untyped_ || value.node->kind != NodeKind::map || satisfies(schema, value)) return check(schema, value);
    bool valid = true;
    for (const auto& [key, item] : value.node->children) {
      path_segments_.emplace_back(key->value);
      if (!check_additional(schema, {.node = item, .key_position = key->offset})) valid = false;
      path_segments_.pop_back();
    }
    return valid;
  }

  bool check_required(const Subschema& schema, const DocumentValue& instance) {
    if (schema.required.empty() && schema.dependent_required.empty() && schema.dependent_schemas.empty()) return true;
    std::set<std::string> names;
    for (const ChildNode& member : instance.node->children) {
      const auto name = key_name(*member.key);
      if (!name) continue;
      charge_text(*name);
      names.insert(normalize_name(*name, key_match_));
      names.insert(normalize_name(name->substr(0, name->find_first_of(separators_)), key_match_));
    }
    const auto has = [&](std::string_view name) { return names.contains(normalize_name(name, key_match_)); };
    charge_steps(instance.node->children.size() + schema.required.size());
    bool valid = true;
    for (const std::string& name : schema.required) {
      if (has(name)) continue;
      valid = is_collecting() && report(instance.key_position, make_error_factory<errors::ViolationRequired>(), name);
      if (!is_collecting()) return false;
    }
    for (const auto& [name, needed] : schema.dependent_required) {
      charge_steps(needed.size());
      if (!has(name)) continue;
      for (const std::string& other : needed) {
        if (has(other)) continue;
        valid = is_collecting() && report_missing_dependency(instance, other, name);
        if (!is_collecting()) return false;
      }
    }
    for (const auto& [name, subschema] : schema.dependent_schemas) {
      if (has(name) && !check(*subschema, instance)) valid = false;
    }
    return valid;
  }

  bool report_missing_dependency(const DocumentValue& instance, std::string_view missing,
                                 std::string_view required_by) {
    std::string dependent = format_path(required_by);
    charge_steps(dependent.size() / kViolationBytesPerStep);
    auto make_error = [dependent = std::move(dependent)](const MessageArg& subject) -> Error {
      return errors::ViolationDependentRequired{.subject = subject, .dependent = describe_path(dependent)};
    };
    return report(instance.key_position, std::move(make_error), missing);
  }

  // --- combining schemas ---

  bool check_all_of(const Subschema& schema, const DocumentValue& instance) {
    bool valid = true;
    for (const Subschema* subschema : schema.all_of) {
      if (!check(*subschema, instance)) valid = false;
      if (!valid && !is_collecting()) return false;
    }
    return valid;
  }

  bool check_combined(const Subschema& schema, const DocumentValue& instance) {
    return check_all([&] { return schema.any_of.empty() || check_any_of(schema.any_of, instance); },
                     [&] { return schema.one_of.empty() || check_one_of(schema.one_of, instance); },
                     [&] { return schema.not_schema == nullptr || check_not(*schema.not_schema, instance); },
                     [&] { return schema.if_schema == nullptr || check_branch(schema, instance); });
  }

  // If the condition depends on an unknown value, neither branch applies.
  bool check_branch(const Subschema& schema, const DocumentValue& instance) {
    const std::optional<bool> holds = try_evaluate(*schema.if_schema, instance);
    if (!holds) return true;
    const Subschema* const next = *holds ? schema.then_schema : schema.else_schema;
    return next == nullptr || check(*next, instance);
  }

  bool check_any_of(const std::vector<const Subschema*>& all_schemas, const DocumentValue& instance) {
    std::vector<UnformattedViolations> failures;
    for (const Subschema* subschema : all_schemas) {
      UnformattedViolations violations;
      if (satisfies(*subschema, instance, is_collecting() ? &violations : nullptr)) return true;
      failures.push_back(std::move(violations));
    }
    if (is_collecting()) report_alternatives(std::move(failures), instance);
    return false;
  }

  bool check_one_of(const std::vector<const Subschema*>& all_schemas, const DocumentValue& instance) {
    const std::size_t unknown = unknown_;
    const auto count =
        std::ranges::count_if(all_schemas, [&](const Subschema* subschema) { return satisfies(*subschema, instance); });
    if (count == 1 || (count > 1 && unknown_ != unknown)) return true;
    if (count == 0) return check_any_of(all_schemas, instance);
    return is_collecting() && report(instance.key_position, make_error_factory<errors::ViolationOneOf>(count));
  }

  bool check_not(const Subschema& schema, const DocumentValue& instance) {
    if (try_evaluate(schema, instance) != true) return true;
    if (!is_collecting()) return false;
    if (schema.enum_values.empty())
      return report(error_position(instance), make_error_factory<errors::ViolationExcluded>());
    return report(error_position(instance), [&schema](const MessageArg& subject) -> Error {
      return errors::ViolationExcludedValue{.subject = subject, .excluded = describe_enum_values(schema.enum_values)};
    });
  }

  EvaluationBudget& budget_;
  const bool is_untyped_;
  const KeyMatch key_match_;
  const std::string_view separators_;  // of the parts of a key
  std::map<const Subschema*, std::map<std::string, const Subschema*>> normalized_properties_;
  bool only_values_ = false, too_deep_ = false;
  std::uint64_t next_deadline_check_ = 0;
  unsigned call_depth_ = 0;
  std::size_t unknown_ = 0;  // number of texts that were accepted because their value is unknown
};

}  // namespace

std::vector<Violation> find_violations(const CompiledSchema& schema, const Document& tree, KeyMatch key_match,
                                       bool show_values_in_errors, EvaluationBudget& budget) {
  static constexpr DocumentNode kEmptyMap{.kind = NodeKind::map};
  Evaluator evaluator(tree, key_match, show_values_in_errors, budget);
  NodeArena arena;
  const DocumentNode* const root = tree.roots.empty()       ? &kEmptyMap
                                   : tree.roots.size() == 1 ? tree.roots.front()
                                                            : merge_trees(tree.roots, arena);
  evaluator.check_document(schema.front(), *root, false);
  if (tree.roots.size() > 1) {
    for (const DocumentNode* document : tree.roots)
      evaluator.check_document(schema.front(), *document, true);
  }
  std::vector<Violation> found = evaluator.violations();
  const auto order = [](const Violation& entry) { return std::tie(entry.position, entry.error.message); };
  std::ranges::sort(found, {}, order);
  const auto repeated = std::ranges::unique(found, {}, order);
  found.erase(repeated.begin(), repeated.end());
  return found;
}

}  // namespace cc::schema
