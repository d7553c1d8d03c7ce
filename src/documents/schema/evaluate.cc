#include "documents/schema/evaluate.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <optional>
#include <tuple>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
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

// Finds members by name, for objects in which several names are looked up.
class MemberIndex {
 public:
  explicit MemberIndex(const TreeNode& node) {
    names_.reserve(node.children.size());
    for (const auto& [key, unused] : node.children) {
      if (const auto name = key_name(*key)) names_.push_back(*name);
    }
    std::ranges::sort(names_);
  }
  bool has(std::string_view name) const { return std::ranges::binary_search(names_, name); }

 private:
  std::vector<std::string_view> names_;
};

bool has_opaque_value(const TreeNode& node) {
  if (node.kind == TreeNodeKind::string) return is_placeholder_or_encrypted(node.text);
  return std::ranges::any_of(node.children, [](const auto& item) { return has_opaque_value(*item.second); });
}

class Evaluator : ViolationCollector {
 public:
  Evaluator(const DocumentTree& tree, bool include_values, EvaluationBudget& budget)
      : ViolationCollector(include_values, budget.steps_used),
        budget_(budget),
        is_untyped_(tree.has_only_string_values) {}

  // `only_values`: ignores required keys and keywords that combine schemas.
  void check_document(const Subschema& schema, const TreeNode& root, bool only_values) {
    only_values_ = only_values;
    if (!check(schema, {.node = &root, .key_position = root.source_position}) && violations_.empty())
      report(root.source_position, make_error_factory<errors::ViolationOfSchema>());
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
  // Whether the value satisfies the schema. Collects no violations.
  bool satisfies(const Subschema& schema, const DocumentValue& instance) {
    UnformattedViolations* const before = std::exchange(sink_, nullptr);
    const bool done = check(schema, instance);
    sink_ = before;
    return done;
  }
  // The same, but adds the violations to `violations` if violations are collected.
  bool satisfies(const Subschema& schema, const DocumentValue& instance, UnformattedViolations& violations) {
    if (!is_collecting()) return check(schema, instance);
    UnformattedViolations* const before = std::exchange(sink_, &violations);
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
    const bool valid = is_untyped_ && instance.node->kind == TreeNodeKind::string && !instance.is_type_resolved
                           ? check_possible_types(schema, instance)
                           : check_typed(schema, instance);
    --call_depth_;
    return valid;
  }

  bool check_typed(const Subschema& schema, const DocumentValue& instance) {
    if (schema.rejects_all)
      return !is_collecting() ? false
                              : report(instance.key_position, make_error_factory<errors::ViolationNotAllowed>());
    const TreeNode& node = *instance.node;
    if (node.kind == TreeNodeKind::string && is_placeholder_or_encrypted(node.text)) {
      ++unknown_;
      return true;
    }
    if (!has_type(schema, instance)) return false;  // further violations would have the same cause
    return check_all([&] { return check_values(schema, instance); }, [&] { return check_number(schema, instance); },
                     [&] { return check_text(schema, instance); },
                     [&] { return node.kind != TreeNodeKind::list || check_list(schema, instance); },
                     [&] { return node.kind != TreeNodeKind::map || check_map(schema, instance); },
                     [&] { return schema.ref == nullptr || check(*schema.ref, instance); },
                     [&] { return check_all_of(schema, instance); },
                     [&] { return only_values_ || check_combined(schema, instance); });
  }

  // In properties files every value is a text. If the schema requires another type, the value is valid if the text can
  // be converted to that type.
  bool check_possible_types(const Subschema& schema, const DocumentValue& instance) {
    if (is_placeholder_or_encrypted(instance.node->text)) {
      ++unknown_;
      return true;
    }
    std::optional<UnformattedViolations> best;
    for (const TreeNode& typed : possible_coercions(*instance.node)) {
      charge_text(instance.node->text);
      UnformattedViolations violations;  // needed even if no violations are collected: they decide whether to continue
      UnformattedViolations* const before = std::exchange(sink_, &violations);
      const bool valid =
          check(schema, {.node = &typed, .key_position = instance.key_position, .is_type_resolved = true});
      sink_ = before;
      if (valid) return true;
      const bool is_mismatch = std::ranges::any_of(violations, [&](const UnformattedViolation& entry) {
        return entry.is_value_mismatch && entry.depth == path_segments_.size();
      });
      // "must be at least 1" is more specific than "must be an integer".
      if (!best || (!is_mismatch && typed.kind != TreeNodeKind::list)) best = std::move(violations);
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
    const TreeNode& node = *instance.node;
    if (node.kind != TreeNodeKind::string) return true;
    charge_text(node.text);
    const auto length = static_cast<std::uint64_t>(
        std::ranges::count_if(node.text, [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; }));
    return check_all(
        [&] {
          return check_size<errors::ViolationMinLength, errors::ViolationMaxLength>(instance, length, schema.min_length,
                                                                                    schema.max_length);
        },
        [&] {
          if (!schema.pattern || schema.pattern->matches(node.text)) return true;
          return is_collecting() &&
                 report_invalid_value(instance, with_pattern<errors::ViolationPattern>(*schema.pattern));
        });
  }

  bool check_list(const Subschema& schema, const DocumentValue& instance) {
    const auto& items = instance.node->children;
    bool valid = true;
    for (std::size_t i = 0; i < items.size() && (valid || is_collecting()); ++i) {
      const Subschema* const subschema = i < schema.prefix_items.size() ? schema.prefix_items[i] : schema.items;
      if (subschema == nullptr) {
        if (i >= schema.prefix_items.size()) break;
        continue;
      }
      path_segments_.push_back(fmt::format("[{}]", i));
      if (!check(*subschema, {.node = items[i].second.get(),
                              .key_position = std::max(items[i].second->source_position, instance.key_position)}))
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
      std::string value = to_canonical_string(*items[i].second);
      charge_text(value);
      if (steps_used_ > kMaxEvaluationSteps) return true;
      const auto [first, is_new] = seen.try_emplace(std::move(value), i);
      if (is_new) continue;
      return is_collecting() && report(std::max(items[i].second->source_position, instance.key_position),
                                       make_error_factory<errors::ViolationUniqueItems>(i, first->second));
    }
    return true;
  }

  bool check_contains(const Subschema& schema, const DocumentValue& instance) {
    std::uint64_t count = 0, possible = 0;
    for (const auto& [unused, item] : instance.node->children) {
      const std::optional<bool> matches =
          try_evaluate(*schema.contains, {.node = item.get(), .key_position = instance.key_position});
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
      const std::uint64_t position =
          key->source_position > instance.key_position ? key->source_position : instance.key_position;
      if (!check_member(schema, *name, {.node = value.get(), .key_position = position})) valid = false;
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
    if (const auto property = schema.properties.find(name); property != schema.properties.end())
      check_as(*property->second);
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
      const TreeNode text{
          .kind = TreeNodeKind::string, .text = std::string(name), .source_position = value.key_position};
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
    if (!is_untyped_ || value.node->kind != TreeNodeKind::map || satisfies(schema, value)) return check(schema, value);
    bool valid = true;
    for (const auto& [key, item] : value.node->children) {
      path_segments_.push_back(key->text);
      if (!check_additional(schema, {.node = item.get(), .key_position = key->source_position})) valid = false;
      path_segments_.pop_back();
    }
    return valid;
  }

  bool check_required(const Subschema& schema, const DocumentValue& instance) {
    if (schema.required.empty() && schema.dependent_required.empty() && schema.dependent_schemas.empty()) return true;
    const MemberIndex members(*instance.node);
    charge_steps(instance.node->children.size() + schema.required.size());
    bool valid = true;
    for (const std::string& name : schema.required) {
      if (members.has(name)) continue;
      valid = is_collecting() && report(instance.key_position, make_error_factory<errors::ViolationRequired>(), name);
      if (!is_collecting()) return false;
    }
    for (const auto& [name, needed] : schema.dependent_required) {
      charge_steps(needed.size());
      if (!members.has(name)) continue;
      for (const std::string& other : needed) {
        if (members.has(other)) continue;
        valid = is_collecting() && report_missing_dependency(instance, other, name);
        if (!is_collecting()) return false;
      }
    }
    for (const auto& [name, subschema] : schema.dependent_schemas) {
      if (members.has(name) && !check(*subschema, instance)) valid = false;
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
      if (satisfies(*subschema, instance, violations)) return true;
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
  bool only_values_ = false, too_deep_ = false;
  std::uint64_t next_deadline_check_ = 0;
  unsigned call_depth_ = 0;
  std::size_t unknown_ = 0;  // number of texts that were accepted because their value is unknown
};

}  // namespace

std::vector<Violation> find_violations(const CompiledSchema& schema, const DocumentTree& tree,
                                       bool show_values_in_errors, EvaluationBudget& budget) {
  static const TreeNodePtr kEmptyMap = std::make_shared<const TreeNode>(TreeNode{.kind = TreeNodeKind::map});
  Evaluator evaluator(tree, show_values_in_errors, budget);
  const TreeNodePtr root = tree.documents.empty()       ? kEmptyMap
                           : tree.documents.size() == 1 ? tree.documents.front()
                                                        : merge_trees(tree.documents);
  evaluator.check_document(schema.front(), *root, false);
  if (tree.documents.size() > 1) {
    for (const TreeNodePtr& document : tree.documents)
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
