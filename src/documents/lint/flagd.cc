// Feature flags in the format of OpenFeature's flagd. An error is what makes flagd reject the document or fail for a
// flag, or what breaks both its schema and its in-process providers. tests/data/flagd.toml has their real results.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "base/text/text.h"
#include "documents/formats/document.h"
#include "documents/lint/errors.h"
#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

constexpr std::string_view kFlagdError = "flagd";
constexpr std::string_view kFlagdProviders = "flagd-providers";
constexpr std::string_view kFlagdRule = "flagd-rule";
constexpr std::string_view kFlagdUnchecked = "flagd-unchecked";
constexpr std::string_view kFlagdVariant = "flagd-variant";

constexpr std::size_t kMaxFlagErrors = 100;
constexpr std::size_t kMaxVariantsInMessage = 10;
// References and aliases repeat parts of a document, so the work is limited by its size. A step is a node, or
// kBytesPerFlagStep bytes of its text.
constexpr std::size_t kMinFlagSteps = 20'000, kFlagStepsPerByte = 2, kBytesPerFlagStep = 16;

using Words = std::vector<std::string_view>;

const Words kFlagMembers{"state", "variants", "defaultVariant", "targeting", "metadata", "source", "selector"};
const Words kVersionComparisons{"=", "!=", "<", "<=", ">", ">=", "^", "~"};
// The operators of flagd 0.19: those whose result is true or false, and the others.
const Words kConditionOperators = split(
    "== != === !== < <= > >= ! !! in all some none starts_with ends_with sem_ver contains_all contains_any "
    "contains_none",
    ' ');
const Words kValueOperators = split(
    "if ?: and or var missing missing_some fractional cat substr merge map filter reduce set min max abs + - * / %",
    ' ');

bool contains_word(const Words& words, std::string_view word) {
  return std::ranges::find(words, word) != words.end();
}

// Null if `map` is not a map, has no such key, or its value is null: flagd treats these alike.
const DocumentNode* find_member(const DocumentNode& map, std::string_view name) {
  const DocumentNode& value = map[name];
  return value.kind == NodeKind::null ? nullptr : &value;
}

bool has_members(const DocumentNode* node) {
  return node != nullptr && node->kind == NodeKind::map && !node->children.empty();
}

bool have_same_type(const DocumentNode& a, const DocumentNode& b) {
  return a.kind == b.kind || (a.is_collection() && b.is_collection());
}

// The operator of a rule such as {"var": "plan"}; empty for other nodes.
std::string_view rule_operator(const DocumentNode& node) {
  if (node.kind != NodeKind::map || node.children.size() != 1) return {};
  return node.children[0].key->value;
}

bool is_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// 1, 1.2, v1.2.3 or 1.2.3-rc.1. The part after - or + is not checked.
bool is_flagd_version(std::string_view text) {
  if (text.starts_with('v') || text.starts_with('V')) text.remove_prefix(1);
  const std::string_view numbers = text.substr(0, text.find_first_of("-+"));
  const auto dots = std::ranges::count(numbers, '.');
  if (numbers.empty() || dots > 2 || (dots < 2 && numbers.size() < text.size())) return false;
  return std::ranges::all_of(split(numbers, '.'), [](std::string_view number) {
    return is_digits(number) && (number.size() == 1 || number[0] != '0');
  });
}

// flagd counts a missing weight as 1, and a negative one as 0.
bool is_flagd_weight(const DocumentNode& node) {
  if (!node.is_number_or_boolean()) return node.kind == NodeKind::map || node.kind == NodeKind::null;
  std::string_view number = node.value;
  if (number.starts_with('-')) number.remove_prefix(1);
  if (number.ends_with(".0")) number.remove_suffix(2);
  return is_digits(number);
}

// Other tools also have `flags` with `variants`, but not with flagd's `state`.
bool looks_like_flag(const DocumentNode& node) {
  const DocumentNode* const state = find_member(node, "state");
  if (state == nullptr || !has_members(find_member(node, "variants"))) return false;
  return state->value == "ENABLED" || state->value == "DISABLED" || find_member(node, "defaultVariant") != nullptr;
}

bool is_flagd_document(const DocumentNode& root) {
  if (const DocumentNode* const schema = find_member(root, "$schema");
      schema != nullptr && schema->value.starts_with("https://flagd.dev/schema/"))
    return !schema->value.ends_with("/targeting.json");
  const DocumentNode* const flags = find_member(root, "flags");
  return flags != nullptr &&
         std::ranges::any_of(flags->children, [](const auto& item) { return looks_like_flag(*item.value); });
}

class FlagdLinter {
 public:
  explicit FlagdLinter(ProblemCollector& problems)
      : problems_(problems), steps_left_(kMinFlagSteps + kFlagStepsPerByte * problems.content().size()) {}

  void check_document(const DocumentNode& root) {
    if (const DocumentNode* const evaluators = find_member(root, "$evaluators")) read_evaluators(*evaluators);
    check_metadata(find_member(root, "metadata"));
    const DocumentNode* const flags = find_member(root, "flags");
    if (flags == nullptr || !flags->is_collection()) return reject(flags ? *flags : root, errors::FlagdNoFlags{});
    if (flags->kind == NodeKind::list) warn(kFlagdProviders, *flags, errors::FlagdFlagsInList{});
    for (const auto& [key, value] : flags->children) {
      const DocumentNode& flag = resolve(*value);
      if (!charge(flag, 1 + flag.children.size())) return;
      const DocumentNode* const name = key ? key : find_member(flag, "key");
      if (name == nullptr || name->value.empty() || (!key && name->kind != NodeKind::string)) {
        reject(key ? *key : flag, errors::FlagdNoKey{});
      } else if (flag.kind != NodeKind::map) {
        reject(*name, errors::FlagdNotObject{.name = truncate_for_message(name->value)});
      } else {
        check_flag(*name, flag, !key);
      }
    }
  }

 private:
  struct Flag {
    std::string name;  // for messages
    std::set<std::string_view> variants{};

    std::vector<std::string> variants_for_message() const {
      std::vector<std::string> names;
      for (const std::string_view variant : variants | std::views::take(kMaxVariantsInMessage))
        names.push_back(truncate_for_message(variant));
      if (variants.size() > names.size()) names.emplace_back("…");
      return names;
    }
  };

  void read_evaluators(const DocumentNode& evaluators) {
    if (evaluators.kind != NodeKind::map) return reject(evaluators, errors::FlagdNotObject{.name = "$evaluators"});
    for (const auto& [name, rule] : evaluators.children) {
      if (!charge(*name)) return;
      evaluators_.emplace(name->value, rule);
      // flagd calls an evaluator empty if its JSON has fewer than three characters.
      const bool is_empty = rule->is_number_or_boolean()
                                ? rule->value.size() < 3
                                : rule->kind != NodeKind::null && rule->value.empty() && rule->children.empty();
      if (is_empty) reject(*name, errors::FlagdEmptyEvaluator{.name = truncate_for_message(name->value)});
    }
  }

  // The evaluator if `node` is {"$ref": its name}, otherwise `node`. flagd replaces references anywhere in a document.
  const DocumentNode& resolve(const DocumentNode& node) {
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): always a node of the document
    if (rule_operator(node) != "$ref") return node;
    const DocumentNode& name = *node.children[0].value;
    charge(name);
    const auto found = evaluators_.find(name.value);
    return found == evaluators_.end() ? node : *found->second;
  }

  const DocumentNode* resolve_member(const DocumentNode& map, std::string_view name) {
    const DocumentNode* const member = find_member(map, name);
    return member == nullptr ? nullptr : &resolve(*member);
  }

  void check_metadata(const DocumentNode* metadata) {
    if (metadata == nullptr || !checked_metadata_.insert(&metadata->definition()).second) return;
    if (metadata->kind != NodeKind::map) return reject(*metadata, errors::FlagdNotObject{.name = "metadata"});
    for (const auto& [key, value] : metadata->children) {
      if (!charge(*key)) return;
      if (value->kind != NodeKind::string && !value->is_number_or_boolean())
        warn(kFlagdProviders, *key, errors::FlagdMetadataValue{.name = truncate_for_message(key->value)});
    }
  }

  void check_flag(const DocumentNode& name, const DocumentNode& node, bool is_in_list) {
    Flag flag{.name = truncate_for_message(name.value)};
    for (const auto& [key, value] : node.children) {
      if (contains_word(kFlagMembers, key->value) || (is_in_list && key->value == "key")) continue;
      if (!problems_.has_reached_problem_limit(Severity::warning, kFlagdProviders))
        warn(kFlagdProviders, *key,
             errors::FlagdUnknownMember{.flag = flag.name, .name = truncate_for_message(key->value)});
    }
    check_metadata(resolve_member(node, "metadata"));
    const DocumentNode* const state = resolve_member(node, "state");
    const bool is_disabled = state != nullptr && state->value == "DISABLED";
    if (!is_disabled && (state == nullptr || state->value != "ENABLED"))
      reject(state ? *state : name, errors::FlagdWrongState{.flag = flag.name});
    const DocumentNode* const variants = resolve_member(node, "variants");
    if (!has_members(variants)) return reject(variants ? *variants : name, errors::FlagdNoVariants{.flag = flag.name});
    if (!read_variants(*variants, flag)) return;
    if (const DocumentNode* const default_variant = resolve_member(node, "defaultVariant"))
      check_default(*default_variant, flag);
    // A flag with a broken rule can always be disabled: flagd does not evaluate it then.
    if (const DocumentNode* const targeting = find_member(node, "targeting"); targeting != nullptr && !is_disabled) {
      check_rule(*targeting, false);
      check_results(*targeting, flag, false);
    }
  }

  // False if the check has stopped.
  bool read_variants(const DocumentNode& variants, Flag& flag) {
    const auto& [first_name, first] = variants.children.front();
    for (const auto& [name, value] : variants.children) {
      if (!charge(*name)) return false;
      flag.variants.insert(name->value);
      if (have_same_type(resolve(*first), resolve(*value))) continue;
      reject(*name, errors::FlagdMixedTypes{.one = truncate_for_message(first_name->value),
                                            .other = truncate_for_message(name->value),
                                            .flag = flag.name});
    }
    return true;
  }

  void check_default(const DocumentNode& default_variant, const Flag& flag) {
    if (default_variant.kind != NodeKind::string)
      return reject(default_variant, errors::FlagdDefaultNotText{.flag = flag.name});
    if (!charge(default_variant) || default_variant.value.empty() || flag.variants.contains(default_variant.value))
      return;
    reject(default_variant, errors::FlagdUnknownDefault{.name = truncate_for_message(default_variant.value),
                                                        .flag = flag.name,
                                                        .names = flag.variants_for_message()});
  }

  // Operators, their arguments and references. Each node is checked once.
  void check_rule(const DocumentNode& node, bool is_in_evaluator) {
    if (node.children.empty() || !checked_rules_.insert(&node.definition()).second ||
        !charge(node, node.children.size()))
      return;
    if (node.kind == NodeKind::list) {
      for (const auto& item : node.children)
        check_rule(*item.value, is_in_evaluator);
      return;
    }
    if (node.children.size() > 1) return warn(kFlagdRule, node, errors::FlagdSeveralOperators{});
    const auto& [name, arguments] = node.children.front();
    if (name->value == "$ref") {
      if (is_in_evaluator) return reject(*name, errors::FlagdNestedReference{});
      const DocumentNode& evaluator = resolve(node);
      if (&evaluator == &node)
        return reject(*name, errors::FlagdUnknownReference{.name = truncate_for_message(arguments->value)});
      return check_rule(evaluator, true);
    }
    if (!contains_word(kConditionOperators, name->value) && !contains_word(kValueOperators, name->value))
      return reject(*name, errors::FlagdUnknownOperator{.name = truncate_for_message(name->value)});
    if (arguments->kind != NodeKind::map) check_arguments(*name, *arguments);
    check_rule(*arguments, is_in_evaluator);
  }

  // With wrong arguments, flagd's own operators return null, and log nothing. Arguments that are rules are not known.
  void check_arguments(const DocumentNode& name, const DocumentNode& arguments) {
    const auto& items = arguments.children;
    if (!charge(arguments, items.size())) return;
    if (name.value == "sem_ver") {
      const auto is_version = [this](const DocumentNode& node) {
        return node.kind != NodeKind::string || !charge(node) || is_flagd_version(node.value);
      };
      const bool is_valid =
          items.size() == 3 && is_version(*items[0].value) && is_version(*items[2].value) &&
          (items[1].value->kind == NodeKind::map || contains_word(kVersionComparisons, items[1].value->value));
      if (!is_valid) warn(kFlagdRule, name, errors::FlagdSemVerArguments{.comparisons = kVersionComparisons});
    } else if (name.value == "starts_with" || name.value == "ends_with") {
      const auto is_text = [](const auto& item) {
        return item.value->kind == NodeKind::string || item.value->kind == NodeKind::map;
      };
      if (items.size() != 2 || !std::ranges::all_of(items, is_text))
        warn(kFlagdRule, name, errors::FlagdTextArguments{.name = name.value});
    } else if (name.value == "fractional") {
      const auto is_share = [this](const auto& item) {
        const DocumentNode& share = *item.value;
        if (share.kind != NodeKind::list) return share.kind == NodeKind::map;
        if (share.children.size() < 2) return share.children.size() == 1;
        return !charge(*share.children[1].value) || is_flagd_weight(*share.children[1].value);
      };
      // The first argument may be the value by which users are divided.
      const bool has_input = !items.empty() && items[0].value->kind != NodeKind::list;
      const auto shares = items | std::views::drop(has_input ? 1 : 0);
      if (shares.empty() || !std::ranges::all_of(shares, is_share))
        warn(kFlagdRule, name, errors::FlagdFractionalArguments{});
    }
  }

  // The results that a rule can have, as far as they are written in it, must be variants of the flag.
  void check_results(const DocumentNode& node, const Flag& flag, bool is_in_evaluator) {
    if (!charge(node)) return;
    if (node.kind == NodeKind::string || node.is_number_or_boolean()) return check_result(node, node.value, flag);
    if (node.kind == NodeKind::list || node.children.size() > 1)
      return reject(node, errors::FlagdResultNotName{.flag = flag.name});
    const std::string_view name = rule_operator(node);
    if (name.empty()) return;
    const DocumentNode& arguments = *node.children[0].value;
    const auto& items = arguments.children;
    if (name == "$ref") {
      if (!is_in_evaluator) check_results(resolve(node), flag, true);
    } else if (contains_word(kConditionOperators, name)) {
      check_result(node, flag.variants.contains("true") ? "false" : "true", flag);
    } else if (arguments.kind != NodeKind::list || !charge(arguments, items.size())) {
      return;
    } else if (name == "if" || name == "?:") {
      // condition, result, condition, result, …, and perhaps the result for all others
      for (std::size_t i = 0; i < items.size(); ++i) {
        if (i % 2 == 1 || i + 1 == items.size()) check_results(*items[i].value, flag, is_in_evaluator);
      }
    } else if (name == "fractional") {
      for (const auto& item : items) {
        const DocumentNode& share = *item.value;
        if (share.kind == NodeKind::list && !share.children.empty())
          check_results(*share.children[0].value, flag, is_in_evaluator);
      }
    }
  }

  void check_result(const DocumentNode& node, std::string_view result, const Flag& flag) {
    if (flag.variants.contains(result) || problems_.has_reached_problem_limit(Severity::warning, kFlagdVariant)) return;
    warn(kFlagdVariant, node,
         errors::FlagdUnknownResult{
             .flag = flag.name, .name = truncate_for_message(result), .names = flag.variants_for_message()});
  }

  // False if the check has stopped: the verdict is known, or the steps are used up.
  bool charge(const DocumentNode& node, std::size_t steps = 1) {
    if (steps_left_ == 0 || errors_ >= kMaxFlagErrors) return false;
    steps_left_ -= std::min(steps_left_, steps + node.value.size() / kBytesPerFlagStep);
    if (steps_left_ == 0) warn(kFlagdUnchecked, node, errors::FlagdTooManyRepetitions{});
    return steps_left_ > 0;
  }

  void reject(const DocumentNode& node, const LocalizedMessage& reason) {
    ++errors_;
    add(Severity::error, kFlagdError, node, reason);
  }

  void warn(std::string_view code, const DocumentNode& node, const LocalizedMessage& reason) {
    add(Severity::warning, code, node, reason);
  }

  void add(Severity severity, std::string_view code, const DocumentNode& node, const LocalizedMessage& reason) {
    if (problems_.has_reached_problem_limit(severity, code)) return;
    problems_.add({.severity = severity,
                   .code = code,
                   .offset = node.offset,
                   .message = format_message(reason, MessageLanguage::english),
                   .localized_message = reason});
  }

  ProblemCollector& problems_;
  std::size_t steps_left_, errors_ = 0;
  std::map<std::string_view, const DocumentNode*> evaluators_;
  std::unordered_set<const DocumentNode*> checked_rules_, checked_metadata_;
};

}  // namespace

void lint_flagd(const Document& document, ProblemCollector& problems) {
  // flagd reads the first document, with go-yaml, whose types the nodes have.
  if (is_flagd_document(document.root())) FlagdLinter(problems).check_document(document.root());
}

}  // namespace cc::lint
