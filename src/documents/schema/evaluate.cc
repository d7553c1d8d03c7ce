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
#include "documents/schema/merge_documents.h"
#include "documents/schema/property_types.h"
#include "documents/schema/violation_report.h"

namespace cc::schema {
namespace {

constexpr std::uint64_t kStepsPerDeadlineCheck = 100'000;
constexpr std::uint64_t kBytesOfAStep = 32;  // text that is matched or compared
constexpr unsigned kMaxCalls = 400;          // maximum depth of nested calls

// Limits the suggestions for unknown keys. Comparing so many pairs of characters takes a fifth of a second.
constexpr std::uint64_t kMaxCompared = 100'000'000;

// Finds members by name, for objects in which several names are looked up.
class Members {
 public:
  explicit Members(const TreeNode& node) {
    names_.reserve(node.items.size());
    for (const auto& [key, unused] : node.items) {
      if (const auto name = key_name(*key)) names_.push_back(*name);
    }
    std::ranges::sort(names_);
  }
  bool has(std::string_view name) const { return std::ranges::binary_search(names_, name); }

 private:
  std::vector<std::string_view> names_;
};

bool has_unknown_value(const TreeNode& node) {
  if (node.kind == TreeKind::text) return is_unknown(node.text);
  return std::ranges::any_of(node.items, [](const auto& item) { return has_unknown_value(*item.second); });
}

class Evaluator : ViolationReport {
 public:
  Evaluator(const DocumentTree& tree, bool quotes_values, Budget& budget)
      : ViolationReport(quotes_values, budget.steps), budget_(budget), only_texts_(tree.only_texts) {}

  // `only_values`: ignores required keys and keywords that combine schemas.
  void check_document(const Subschema& schema, const TreeNode& root, bool only_values) {
    only_values_ = only_values;
    if (!check(schema, {.node = &root, .key_place = root.place}) && own_.empty())
      tell(root.place, wording<errors::ViolationOfSchema>());
  }

  std::vector<Violation> violations() const {
    if (steps_ > kMaxSteps) return {{.place = 0, .error = errors::ViolationCheckTooLong{}}};
    if (too_deep_) return {{.place = 0, .error = errors::ViolationTooDeep{}}};
    std::vector<Violation> all;
    all.reserve(own_.size());
    for (const Finding& finding : own_)
      all.push_back(violation_of(finding));
    return all;
  }

 private:
  // Whether the value satisfies the schema. Collects no violations.
  bool satisfies(const Subschema& schema, const Instance& instance) {
    Findings* const before = std::exchange(found_, nullptr);
    const bool done = check(schema, instance);
    found_ = before;
    return done;
  }
  // The same, but adds the violations to `violations` if violations are collected.
  bool satisfies(const Subschema& schema, const Instance& instance, Findings& violations) {
    if (!tells()) return check(schema, instance);
    Findings* const before = std::exchange(found_, &violations);
    const bool done = check(schema, instance);
    found_ = before;
    return done;
  }

  // Like satisfies(), but nullopt if the value satisfies the schema only because it contains unknown values.
  std::optional<bool> verdict(const Subschema& schema, const Instance& instance) {
    const std::size_t unknown = unknown_;
    if (!satisfies(schema, instance)) return false;
    return unknown_ == unknown ? std::optional(true) : std::nullopt;
  }

  void spend_text(std::string_view text) { spend(1 + text.size() / kBytesOfAStep); }

  // --- applying schemas ---

  // Whether all `conditions` are satisfied. If no violations are collected, it stops at the first one that is not.
  template <class... Condition>
  bool all(Condition&&... conditions) {
    bool good = true;
    const auto go_on = [&](auto&& condition) {
      if (!condition()) good = false;
      return good || tells();
    };
    static_cast<void>((go_on(conditions) && ...));
    return good;
  }

  bool check(const Subschema& schema, const Instance& instance) {
    spend(1);
    if (steps_ >= next_deadline_check_) {
      if (budget_.until.passed()) spend(kMaxSteps);
      next_deadline_check_ = steps_ + kStepsPerDeadlineCheck;
    }
    if (steps_ > kMaxSteps || too_deep_) return true;
    if (calls_ == kMaxCalls) return too_deep_ = true;
    ++calls_;
    const bool good = only_texts_ && instance.node->kind == TreeKind::text && !instance.is_settled
                          ? check_possible_types(schema, instance)
                          : check_settled(schema, instance);
    --calls_;
    return good;
  }

  bool check_settled(const Subschema& schema, const Instance& instance) {
    if (schema.never) return !tells() ? false : tell(instance.key_place, wording<errors::ViolationNotAllowed>());
    const TreeNode& node = *instance.node;
    if (node.kind == TreeKind::text && is_unknown(node.text)) {
      ++unknown_;
      return true;
    }
    if (!has_type(schema, instance)) return false;  // further violations would have the same cause
    return all([&] { return check_values(schema, instance); }, [&] { return check_number(schema, instance); },
               [&] { return check_text(schema, instance); },
               [&] { return node.kind != TreeKind::list || check_list(schema, instance); },
               [&] { return node.kind != TreeKind::map || check_map(schema, instance); },
               [&] { return schema.ref == nullptr || check(*schema.ref, instance); },
               [&] { return check_all_of(schema, instance); },
               [&] { return only_values_ || check_combined(schema, instance); });
  }

  // In properties files every value is a text. If the schema requires another type, the value is valid if the text can
  // be converted to that type.
  bool check_possible_types(const Subschema& schema, const Instance& instance) {
    if (is_unknown(instance.node->text)) {
      ++unknown_;
      return true;
    }
    std::optional<Findings> best;
    for (const TreeNode& typed : possible_types(*instance.node)) {
      spend_text(instance.node->text);
      Findings violations;  // needed even if no violations are collected: they decide whether to continue
      Findings* const before = std::exchange(found_, &violations);
      const bool good = check(schema, {.node = &typed, .key_place = instance.key_place, .is_settled = true});
      found_ = before;
      if (good) return true;
      const bool is_wrong = std::ranges::any_of(
          violations, [&](const Finding& one) { return one.is_wrong_value && one.depth == path_.size(); });
      // "must be at least 1" is more specific than "must be an integer".
      if (!best || (!is_wrong && typed.kind != TreeKind::list)) best = std::move(violations);
      if (!is_wrong) break;
    }
    if (tells()) add(*std::move(best));
    return false;
  }

  bool has_type(const Subschema& schema, const Instance& instance) {
    if (schema.types == 0 || (schema.types & types_of(*instance.node)) != 0) return true;
    return tells() && tell_wrong_value(instance, must_have_type(schema.types), schema.types);
  }

  bool check_values(const Subschema& schema, const Instance& instance) {
    if (!schema.has_values) return true;
    const std::string value = canonical(*instance.node);
    spend_text(value);
    spend(schema.values.size());
    if (std::ranges::any_of(schema.values, [&](const auto& one) { return one.first == value; })) return true;
    const auto is_same_kind = [&](const auto& one) { return one.first.front() == value.front(); };
    if (std::ranges::any_of(schema.values, is_same_kind) && has_unknown_value(*instance.node)) {
      ++unknown_;
      return true;
    }
    const auto words = [&schema](const ErrorValue& subject) -> Error {
      return errors::ViolationWrongValue{.subject = subject, .expected = describe_values(schema.values)};
    };
    return tells() && tell_wrong_value(instance, words, 0);
  }

  bool check_number(const Subschema& schema, const Instance& instance) {
    const auto number = number_of(*instance.node);
    if (!number) return true;
    return all(
        [&] { return check_limit<errors::ViolationMinimum>(instance, *number, schema.minimum, std::greater_equal()); },
        [&] { return check_limit<errors::ViolationExclusiveMinimum>(instance, *number, schema.above, std::greater()); },
        [&] { return check_limit<errors::ViolationMaximum>(instance, *number, schema.maximum, std::less_equal()); },
        [&] { return check_limit<errors::ViolationExclusiveMaximum>(instance, *number, schema.below, std::less()); },
        [&] { return check_limit<errors::ViolationMultipleOf>(instance, *number, schema.multiple_of, is_multiple); });
  }

  template <class Violated>
  bool check_limit(const Instance& instance, double number, const std::optional<double>& limit, auto holds) {
    if (!limit || holds(number, *limit)) return true;
    return tells() && tell_value(instance, wording<Violated>(fmt::format("{}", *limit)));
  }

  static bool is_multiple(double number, double of) {
    const double times = number / of;
    if (!std::isfinite(times)) return false;
    return std::abs(times - std::round(times)) <= 1e-9 * std::max(1.0, std::abs(times)) * 1e-3 ||
           std::abs(std::remainder(number, of)) <= 1e-12 * std::abs(number);
  }

  // Compares `size` with `limit`: "must have at least 3 characters, not 2"
  template <class TooFew, class TooMany>
  bool check_size(const Instance& instance, std::uint64_t size, const Subschema::Size& least,
                  const Subschema::Size& max) {
    const auto wants = [&](Wording words) {
      return tells() && tell_value(instance, std::move(words), {.text = std::to_string(size)});
    };
    if (least && size < *least) return wants(wording<TooFew>(*least));
    if (max && size > *max) return wants(wording<TooMany>(*max));
    return true;
  }

  template <class Violated>
  static Wording with_pattern(const Pattern& pattern) {
    return [&pattern](const ErrorValue& subject) -> Error {
      return Violated{.subject = subject, .pattern = printable(pattern.text(), 200)};
    };
  }

  bool check_text(const Subschema& schema, const Instance& instance) {
    const TreeNode& node = *instance.node;
    if (node.kind != TreeKind::text) return true;
    spend_text(node.text);
    const auto length = static_cast<std::uint64_t>(
        std::ranges::count_if(node.text, [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; }));
    return all(
        [&] {
          return check_size<errors::ViolationMinLength, errors::ViolationMaxLength>(instance, length, schema.min_length,
                                                                                    schema.max_length);
        },
        [&] {
          if (!schema.pattern || schema.pattern->is_in(node.text)) return true;
          return tells() && tell_value(instance, with_pattern<errors::ViolationPattern>(*schema.pattern));
        });
  }

  bool check_list(const Subschema& schema, const Instance& instance) {
    const auto& items = instance.node->items;
    bool good = true;
    for (std::size_t i = 0; i < items.size() && (good || tells()); ++i) {
      const Subschema* const wanted = i < schema.first_items.size() ? schema.first_items[i] : schema.items;
      if (wanted == nullptr) {
        if (i >= schema.first_items.size()) break;
        continue;
      }
      path_.push_back(fmt::format("[{}]", i));
      if (!check(*wanted,
                 {.node = items[i].second.get(), .key_place = std::max(items[i].second->place, instance.key_place)}))
        good = false;
      path_.pop_back();
    }
    return all([&] { return good; },
               [&] {
                 return check_size<errors::ViolationMinItems, errors::ViolationMaxItems>(
                     instance, items.size(), only_values_ ? std::nullopt : schema.min_items, schema.max_items);
               },
               [&] { return !schema.unique_items || check_unique(instance); },
               [&] { return only_values_ || schema.contains == nullptr || check_contains(schema, instance); });
  }

  bool check_unique(const Instance& instance) {
    std::unordered_map<std::string, std::size_t> seen;
    const auto& items = instance.node->items;
    for (std::size_t i = 0; i < items.size(); ++i) {
      std::string value = canonical(*items[i].second);
      spend_text(value);
      if (steps_ > kMaxSteps) return true;
      const auto [first, is_new] = seen.try_emplace(std::move(value), i);
      if (is_new) continue;
      return tells() && tell(std::max(items[i].second->place, instance.key_place),
                             wording<errors::ViolationUniqueItems>(i, first->second));
    }
    return true;
  }

  bool check_contains(const Subschema& schema, const Instance& instance) {
    std::uint64_t count = 0, possible = 0;
    for (const auto& [unused, item] : instance.node->items) {
      const std::optional<bool> matches =
          verdict(*schema.contains, {.node = item.get(), .key_place = instance.key_place});
      if (matches == true) ++count;
      if (matches != false) ++possible;
    }
    const std::uint64_t least = schema.min_contains.value_or(1);
    if (possible >= least && count <= schema.max_contains.value_or(count)) return true;
    if (possible < least) count = possible;
    return tells() && tell(instance.key_place, count < least ? wording<errors::ViolationMinContains>(least, count)
                                                             : wording<errors::ViolationMaxContains>(
                                                                   schema.max_contains.value_or(0), count));
  }

  bool check_map(const Subschema& schema, const Instance& instance) {
    bool good = true;
    for (const auto& [key, value] : instance.node->items) {
      if (!good && !tells()) return false;
      const auto name = key_name(*key);
      if (!name) continue;
      // Keys from a merge key are located elsewhere.
      const std::uint64_t place = key->place > instance.key_place ? key->place : instance.key_place;
      if (!check_member(schema, *name, {.node = value.get(), .key_place = place})) good = false;
    }
    return all([&] { return good; },
               [&] {
                 return check_size<errors::ViolationMinKeys, errors::ViolationMaxKeys>(
                     instance, instance.node->items.size(), only_values_ ? std::nullopt : schema.min_properties,
                     schema.max_properties);
               },
               [&] { return only_values_ || check_required(schema, instance); });
  }

  bool check_member(const Subschema& schema, std::string_view name, const Instance& value) {
    spend_text(name);
    if (steps_ > kMaxSteps) return true;
    bool good = true, is_known = false;
    const auto check_as = [&](const Subschema& wanted) {
      is_known = true;
      if (!check(wanted, value)) good = false;
    };
    path_.emplace_back(name);
    if (const auto property = schema.properties.find(name); property != schema.properties.end())
      check_as(*property->second);
    for (const auto& [pattern, wanted] : schema.pattern_properties) {
      spend_text(name);
      if (pattern.is_in(name)) check_as(*wanted);
    }
    if (!is_known && schema.additional != nullptr) {
      if (schema.additional->never) {
        good = tells() && tell(value.key_place, unknown_key(schema, name));
      } else if (!check_rest(*schema.additional, value)) {
        good = false;
      }
    }
    if (schema.property_names != nullptr) {
      const TreeNode text{.kind = TreeKind::text, .text = std::string(name), .place = value.key_place};
      if (!satisfies(*schema.property_names, {.node = &text, .key_place = value.key_place, .is_settled = true})) {
        const std::optional<Pattern>& pattern = schema.property_names->pattern;
        good = tells() && tell(value.key_place, pattern ? with_pattern<errors::ViolationKeyPattern>(*pattern)
                                                        : wording<errors::ViolationKeyName>());
      }
    }
    path_.pop_back();
    return good;
  }

  Wording unknown_key(const Subschema& schema, std::string_view name) {
    std::vector<std::string_view> known;
    for (const auto& [property, unused] : schema.properties) {
      budget_.compared += (name.size() + 1) * (property.size() + 1);
      if (budget_.compared > kMaxCompared) return wording<errors::ViolationUnknownKey>();
      known.push_back(property);
    }
    const std::string_view near = closest_match(name, known);
    return near.empty() ? wording<errors::ViolationUnknownKey>()
                        : wording<errors::ViolationMisspelledKey>(printable(near, 100));
  }

  // In properties files, the keys of a map can contain dots: logging.level.org.example=debug.
  bool check_rest(const Subschema& schema, const Instance& value) {
    if (!only_texts_ || value.node->kind != TreeKind::map || satisfies(schema, value)) return check(schema, value);
    bool good = true;
    for (const auto& [key, item] : value.node->items) {
      path_.push_back(key->text);
      if (!check_rest(schema, {.node = item.get(), .key_place = key->place})) good = false;
      path_.pop_back();
    }
    return good;
  }

  bool check_required(const Subschema& schema, const Instance& instance) {
    if (schema.required.empty() && schema.dependent_required.empty() && schema.dependent_schemas.empty()) return true;
    const Members members(*instance.node);
    spend(instance.node->items.size() + schema.required.size());
    bool good = true;
    for (const std::string& name : schema.required) {
      if (members.has(name)) continue;
      good = tells() && tell(instance.key_place, wording<errors::ViolationRequired>(), name);
      if (!tells()) return false;
    }
    for (const auto& [name, needed] : schema.dependent_required) {
      spend(needed.size());
      if (!members.has(name)) continue;
      for (const std::string& other : needed) {
        if (members.has(other)) continue;
        good = tells() && tell_needed(instance, other, name);
        if (!tells()) return false;
      }
    }
    for (const auto& [name, wanted] : schema.dependent_schemas) {
      if (members.has(name) && !check(*wanted, instance)) good = false;
    }
    return good;
  }

  bool tell_needed(const Instance& instance, std::string_view missing, std::string_view by) {
    std::string dependent = path(by);
    spend(dependent.size() / kBytesOfFinding);
    auto words = [dependent = std::move(dependent)](const ErrorValue& subject) -> Error {
      return errors::ViolationDependentRequired{.subject = subject, .dependent = describe_path(dependent)};
    };
    return tell(instance.key_place, std::move(words), missing);
  }

  // --- combining schemas ---

  bool check_all_of(const Subschema& schema, const Instance& instance) {
    bool good = true;
    for (const Subschema* each : schema.all_of) {
      if (!check(*each, instance)) good = false;
      if (!good && !tells()) return false;
    }
    return good;
  }

  bool check_combined(const Subschema& schema, const Instance& instance) {
    return all([&] { return schema.any_of.empty() || check_any_of(schema.any_of, instance); },
               [&] { return schema.one_of.empty() || check_one_of(schema.one_of, instance); },
               [&] { return schema.must_not == nullptr || check_not(*schema.must_not, instance); },
               [&] { return schema.condition == nullptr || check_branch(schema, instance); });
  }

  // If the condition depends on an unknown value, neither branch applies.
  bool check_branch(const Subschema& schema, const Instance& instance) {
    const std::optional<bool> holds = verdict(*schema.condition, instance);
    if (!holds) return true;
    const Subschema* const next = *holds ? schema.then_schema : schema.else_schema;
    return next == nullptr || check(*next, instance);
  }

  bool check_any_of(const std::vector<const Subschema*>& all_schemas, const Instance& instance) {
    std::vector<Findings> failures;
    for (const Subschema* each : all_schemas) {
      Findings violations;
      if (satisfies(*each, instance, violations)) return true;
      failures.push_back(std::move(violations));
    }
    if (tells()) tell_alternatives(std::move(failures), instance);
    return false;
  }

  bool check_one_of(const std::vector<const Subschema*>& all_schemas, const Instance& instance) {
    const std::size_t unknown = unknown_;
    const auto count =
        std::ranges::count_if(all_schemas, [&](const Subschema* each) { return satisfies(*each, instance); });
    if (count == 1 || (count > 1 && unknown_ != unknown)) return true;
    if (count == 0) return check_any_of(all_schemas, instance);
    return tells() && tell(instance.key_place, wording<errors::ViolationOneOf>(count));
  }

  bool check_not(const Subschema& schema, const Instance& instance) {
    if (verdict(schema, instance) != true) return true;
    if (!tells()) return false;
    if (schema.values.empty()) return tell(place_of(instance), wording<errors::ViolationExcluded>());
    return tell(place_of(instance), [&schema](const ErrorValue& subject) -> Error {
      return errors::ViolationExcludedValue{.subject = subject, .excluded = describe_values(schema.values)};
    });
  }

  Budget& budget_;
  const bool only_texts_;
  bool only_values_ = false, too_deep_ = false;
  std::uint64_t next_deadline_check_ = 0;
  unsigned calls_ = 0;
  std::size_t unknown_ = 0;  // number of texts that were accepted because their value is unknown
};

}  // namespace

std::vector<Violation> evaluate(const Subschemas& schema, const DocumentTree& tree, bool quotes_values,
                                Budget& budget) {
  static const TreePtr kNothing = std::make_shared<const TreeNode>(TreeNode{.kind = TreeKind::map});
  Evaluator evaluator(tree, quotes_values, budget);
  const TreePtr whole = tree.documents.empty()       ? kNothing
                        : tree.documents.size() == 1 ? tree.documents.front()
                                                     : merged(tree.documents);
  evaluator.check_document(schema.front(), *whole, false);
  if (tree.documents.size() > 1) {
    for (const TreePtr& each : tree.documents)
      evaluator.check_document(schema.front(), *each, true);
  }
  std::vector<Violation> found = evaluator.violations();
  const auto order = [](const Violation& one) { return std::tie(one.place, one.error.message); };
  std::ranges::sort(found, {}, order);
  const auto repeated = std::ranges::unique(found, {}, order);
  found.erase(repeated.begin(), repeated.end());
  return found;
}

}  // namespace cc::schema
