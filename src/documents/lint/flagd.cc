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
#include "documents/keys/document_tree.h"
#include "documents/lint/errors.h"
#include "documents/lint/format_rules.h"
#include "documents/lint/yaml_plain_scalar.h"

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
const TreeNode* find_member(const TreeNode& map, std::string_view name) {
  if (map.kind != TreeNodeKind::map) return nullptr;
  for (const auto& [key, value] : map.children) {
    if (key->text == name) return value->kind == TreeNodeKind::null ? nullptr : value.get();
  }
  return nullptr;
}

bool has_members(const TreeNode* node) {
  return node != nullptr && node->kind == TreeNodeKind::map && !node->children.empty();
}

bool is_map_or_list(const TreeNode& node) {
  return node.kind == TreeNodeKind::map || node.kind == TreeNodeKind::list;
}

bool is_boolean_node(const TreeNode& node) {
  return node.kind == TreeNodeKind::number_or_bool && (node.text == "true" || node.text == "false");
}

bool have_same_type(const TreeNode& a, const TreeNode& b) {
  if (is_map_or_list(a)) return is_map_or_list(b);
  return a.kind == b.kind && is_boolean_node(a) == is_boolean_node(b);
}

// The operator of a rule such as {"var": "plan"}; empty for other nodes.
std::string_view rule_operator(const TreeNode& node) {
  if (node.kind != TreeNodeKind::map || node.children.size() != 1) return {};
  return node.children[0].first->text;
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
bool is_flagd_weight(const TreeNode& node) {
  if (node.kind != TreeNodeKind::number_or_bool)
    return node.kind == TreeNodeKind::map || node.kind == TreeNodeKind::null;
  std::string_view number = node.text;
  if (number.starts_with('-')) number.remove_prefix(1);
  if (number.ends_with(".0")) number.remove_suffix(2);
  return is_digits(number);
}

// Other tools also have `flags` with `variants`, but not with flagd's `state`.
bool looks_like_flag(const TreeNode& node) {
  const TreeNode* const state = find_member(node, "state");
  if (state == nullptr || !has_members(find_member(node, "variants"))) return false;
  return state->text == "ENABLED" || state->text == "DISABLED" || find_member(node, "defaultVariant") != nullptr;
}

bool is_flagd_document(const TreeNode& root) {
  if (const TreeNode* const schema = find_member(root, "$schema");
      schema != nullptr && schema->text.starts_with("https://flagd.dev/schema/"))
    return !schema->text.ends_with("/targeting.json");
  const TreeNode* const flags = find_member(root, "flags");
  return flags != nullptr &&
         std::ranges::any_of(flags->children, [](const auto& item) { return looks_like_flag(*item.second); });
}

class FlagdLinter {
 public:
  FlagdLinter(ConfigFormat format, ProblemCollector& problems)
      : format_(format),
        problems_(problems),
        steps_left_(kMinFlagSteps + kFlagStepsPerByte * problems.content().size()) {}

  void check_document(const TreeNode& root) {
    if (const TreeNode* const evaluators = find_member(root, "$evaluators")) read_evaluators(*evaluators);
    check_metadata(find_member(root, "metadata"));
    const TreeNode* const flags = find_member(root, "flags");
    if (flags == nullptr || !is_map_or_list(*flags)) return reject(flags ? *flags : root, errors::FlagdNoFlags{});
    if (flags->kind == TreeNodeKind::list) warn(kFlagdProviders, *flags, errors::FlagdFlagsInList{});
    for (const auto& [key, value] : flags->children) {
      const TreeNode& flag = resolve(*value);
      if (!charge(flag, 1 + flag.children.size())) return;
      const TreeNode* const name = key ? key.get() : find_member(flag, "key");
      if (name == nullptr || name->text.empty() || (!key && name->kind != TreeNodeKind::string)) {
        reject(key ? *key : flag, errors::FlagdNoKey{});
      } else if (flag.kind != TreeNodeKind::map) {
        reject(*name, errors::FlagdNotObject{.name = truncate_for_message(name->text)});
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

  void read_evaluators(const TreeNode& evaluators) {
    if (evaluators.kind != TreeNodeKind::map) return reject(evaluators, errors::FlagdNotObject{.name = "$evaluators"});
    for (const auto& [name, rule] : evaluators.children) {
      if (!charge(*name)) return;
      evaluators_.emplace(name->text, rule.get());
      // flagd calls an evaluator empty if its JSON has fewer than three characters.
      const bool is_empty = rule->kind == TreeNodeKind::number_or_bool
                                ? rule->text.size() < 3
                                : rule->kind != TreeNodeKind::null && rule->text.empty() && rule->children.empty();
      if (is_empty) reject(*name, errors::FlagdEmptyEvaluator{.name = truncate_for_message(name->text)});
    }
  }

  // The evaluator if `node` is {"$ref": its name}, otherwise `node`. flagd replaces references anywhere in a document.
  const TreeNode& resolve(const TreeNode& node) {
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): always a node of the document
    if (rule_operator(node) != "$ref") return node;
    const TreeNode& name = *node.children[0].second;
    charge(name);
    const auto found = evaluators_.find(name.text);
    return found == evaluators_.end() ? node : *found->second;
  }

  const TreeNode* resolve_member(const TreeNode& map, std::string_view name) {
    const TreeNode* const member = find_member(map, name);
    return member == nullptr ? nullptr : &resolve(*member);
  }

  void check_metadata(const TreeNode* metadata) {
    if (metadata == nullptr || !checked_metadata_.insert(metadata).second) return;
    if (metadata->kind != TreeNodeKind::map) return reject(*metadata, errors::FlagdNotObject{.name = "metadata"});
    for (const auto& [key, value] : metadata->children) {
      if (!charge(*key)) return;
      if (value->kind != TreeNodeKind::string && value->kind != TreeNodeKind::number_or_bool)
        warn(kFlagdProviders, *key, errors::FlagdMetadataValue{.name = truncate_for_message(key->text)});
    }
  }

  void check_flag(const TreeNode& name, const TreeNode& node, bool is_in_list) {
    Flag flag{.name = truncate_for_message(name.text)};
    for (const auto& [key, value] : node.children) {
      if (contains_word(kFlagMembers, key->text) || (is_in_list && key->text == "key")) continue;
      if (!problems_.has_reached_problem_limit(Severity::warning, kFlagdProviders))
        warn(kFlagdProviders, *key,
             errors::FlagdUnknownMember{.flag = flag.name, .name = truncate_for_message(key->text)});
    }
    check_metadata(resolve_member(node, "metadata"));
    const TreeNode* const state = resolve_member(node, "state");
    const bool is_disabled = state != nullptr && state->text == "DISABLED";
    if (!is_disabled && (state == nullptr || state->text != "ENABLED"))
      reject(state ? *state : name, errors::FlagdWrongState{.flag = flag.name});
    const TreeNode* const variants = resolve_member(node, "variants");
    if (!has_members(variants)) return reject(variants ? *variants : name, errors::FlagdNoVariants{.flag = flag.name});
    if (!read_variants(*variants, flag)) return;
    if (const TreeNode* const default_variant = resolve_member(node, "defaultVariant"))
      check_default(*default_variant, flag);
    // A flag with a broken rule can always be disabled: flagd does not evaluate it then.
    if (const TreeNode* const targeting = find_member(node, "targeting"); targeting != nullptr && !is_disabled) {
      check_rule(*targeting, false);
      check_results(*targeting, flag, false);
    }
  }

  // False if the check has stopped.
  bool read_variants(const TreeNode& variants, Flag& flag) {
    const auto& [first_name, first] = variants.children.front();
    for (const auto& [name, value] : variants.children) {
      if (!charge(*name)) return false;
      flag.variants.insert(name->text);
      if (have_same_type(resolve(*first), resolve(*value))) continue;
      reject(*name, errors::FlagdMixedTypes{.one = truncate_for_message(first_name->text),
                                            .other = truncate_for_message(name->text),
                                            .flag = flag.name});
    }
    return true;
  }

  void check_default(const TreeNode& default_variant, const Flag& flag) {
    if (default_variant.kind != TreeNodeKind::string)
      return reject(default_variant, errors::FlagdDefaultNotText{.flag = flag.name});
    if (!charge(default_variant) || default_variant.text.empty() || flag.variants.contains(default_variant.text))
      return;
    reject(default_variant, errors::FlagdUnknownDefault{.name = truncate_for_message(default_variant.text),
                                                        .flag = flag.name,
                                                        .names = flag.variants_for_message()});
  }

  // Operators, their arguments and references. Each node is checked once.
  void check_rule(const TreeNode& node, bool is_in_evaluator) {
    if (node.children.empty() || !checked_rules_.insert(&node).second || !charge(node, node.children.size())) return;
    if (node.kind == TreeNodeKind::list) {
      for (const auto& item : node.children)
        check_rule(*item.second, is_in_evaluator);
      return;
    }
    if (node.children.size() > 1) return warn(kFlagdRule, node, errors::FlagdSeveralOperators{});
    const auto& [name, arguments] = node.children.front();
    if (name->text == "$ref") {
      if (is_in_evaluator) return reject(*name, errors::FlagdNestedReference{});
      const TreeNode& evaluator = resolve(node);
      if (&evaluator == &node)
        return reject(*name, errors::FlagdUnknownReference{.name = truncate_for_message(arguments->text)});
      return check_rule(evaluator, true);
    }
    if (!contains_word(kConditionOperators, name->text) && !contains_word(kValueOperators, name->text))
      return reject(*name, errors::FlagdUnknownOperator{.name = truncate_for_message(name->text)});
    if (arguments->kind != TreeNodeKind::map) check_arguments(*name, *arguments);
    check_rule(*arguments, is_in_evaluator);
  }

  // With wrong arguments, flagd's own operators return null, and log nothing. Arguments that are rules are not known.
  void check_arguments(const TreeNode& name, const TreeNode& arguments) {
    const auto& items = arguments.children;
    if (!charge(arguments, items.size())) return;
    if (name.text == "sem_ver") {
      const auto is_version = [this](const TreeNode& node) {
        return node.kind != TreeNodeKind::string || !charge(node) || is_flagd_version(node.text);
      };
      const bool is_valid =
          items.size() == 3 && is_version(*items[0].second) && is_version(*items[2].second) &&
          (items[1].second->kind == TreeNodeKind::map || contains_word(kVersionComparisons, items[1].second->text));
      if (!is_valid) warn(kFlagdRule, name, errors::FlagdSemVerArguments{.comparisons = kVersionComparisons});
    } else if (name.text == "starts_with" || name.text == "ends_with") {
      const auto is_text = [](const auto& item) {
        return item.second->kind == TreeNodeKind::string || item.second->kind == TreeNodeKind::map;
      };
      if (items.size() != 2 || !std::ranges::all_of(items, is_text))
        warn(kFlagdRule, name, errors::FlagdTextArguments{.name = name.text});
    } else if (name.text == "fractional") {
      const auto is_share = [this](const auto& item) {
        const TreeNode& share = *item.second;
        if (share.kind != TreeNodeKind::list) return share.kind == TreeNodeKind::map;
        if (share.children.size() < 2) return share.children.size() == 1;
        return !charge(*share.children[1].second) || is_flagd_weight(*share.children[1].second);
      };
      // The first argument may be the value by which users are divided.
      const bool has_input = !items.empty() && items[0].second->kind != TreeNodeKind::list;
      const auto shares = items | std::views::drop(has_input ? 1 : 0);
      if (shares.empty() || !std::ranges::all_of(shares, is_share))
        warn(kFlagdRule, name, errors::FlagdFractionalArguments{});
    }
  }

  // The results that a rule can have, as far as they are written in it, must be variants of the flag.
  void check_results(const TreeNode& node, const Flag& flag, bool is_in_evaluator) {
    if (!charge(node)) return;
    if (node.kind == TreeNodeKind::string || node.kind == TreeNodeKind::number_or_bool)
      return check_result(node, node.text, flag);
    if (node.kind == TreeNodeKind::list || node.children.size() > 1)
      return reject(node, errors::FlagdResultNotName{.flag = flag.name});
    const std::string_view name = rule_operator(node);
    if (name.empty()) return;
    const TreeNode& arguments = *node.children[0].second;
    const auto& items = arguments.children;
    if (name == "$ref") {
      if (!is_in_evaluator) check_results(resolve(node), flag, true);
    } else if (contains_word(kConditionOperators, name)) {
      check_result(node, flag.variants.contains("true") ? "false" : "true", flag);
    } else if (arguments.kind != TreeNodeKind::list || !charge(arguments, items.size())) {
      return;
    } else if (name == "if" || name == "?:") {
      // condition, result, condition, result, …, and perhaps the result for all others
      for (std::size_t i = 0; i < items.size(); ++i) {
        if (i % 2 == 1 || i + 1 == items.size()) check_results(*items[i].second, flag, is_in_evaluator);
      }
    } else if (name == "fractional") {
      for (const auto& item : items) {
        const TreeNode& share = *item.second;
        if (share.kind == TreeNodeKind::list && !share.children.empty())
          check_results(*share.children[0].second, flag, is_in_evaluator);
      }
    }
  }

  void check_result(const TreeNode& node, std::string_view result, const Flag& flag) {
    if (flag.variants.contains(result) || problems_.has_reached_problem_limit(Severity::warning, kFlagdVariant)) return;
    warn(kFlagdVariant, node,
         errors::FlagdUnknownResult{
             .flag = flag.name, .name = truncate_for_message(result), .names = flag.variants_for_message()});
  }

  // False if the check has stopped: the verdict is known, or the steps are used up.
  bool charge(const TreeNode& node, std::size_t steps = 1) {
    if (steps_left_ == 0 || errors_ >= kMaxFlagErrors) return false;
    steps_left_ -= std::min(steps_left_, steps + node.text.size() / kBytesPerFlagStep);
    if (steps_left_ == 0) warn(kFlagdUnchecked, node, errors::FlagdTooManyRepetitions{});
    return steps_left_ > 0;
  }

  void reject(const TreeNode& node, const LocalizedMessage& reason) {
    ++errors_;
    add(Severity::error, kFlagdError, node, reason);
  }

  void warn(std::string_view code, const TreeNode& node, const LocalizedMessage& reason) {
    add(Severity::warning, code, node, reason);
  }

  void add(Severity severity, std::string_view code, const TreeNode& node, const LocalizedMessage& reason) {
    if (problems_.has_reached_problem_limit(severity, code)) return;
    problems_.add({.severity = severity,
                   .code = code,
                   .offset = source_position_to_offset(format_, problems_.content(), node.source_position),
                   .message = format_message(reason, MessageLanguage::english),
                   .localized_message = reason});
  }

  const ConfigFormat format_;
  ProblemCollector& problems_;
  std::size_t steps_left_, errors_ = 0;
  std::map<std::string_view, const TreeNode*> evaluators_;
  std::unordered_set<const TreeNode*> checked_rules_, checked_metadata_;
};

}  // namespace

void lint_flagd(ConfigFormat format, ProblemCollector& problems) {
  const std::string_view content = problems.content();
  // Most configs need no tree.
  if (!content.contains("flagd.dev") && !(content.contains("variants") && content.contains("flags"))) return;
  // flagd reads the first document, with go-yaml: `on` and `off` are texts.
  static const ParserSpec go_yaml = *resolve_parser("go-yaml@3");
  const DocumentTree tree = parse_document_tree(format, content, [](std::string_view text, std::uint64_t position) {
    return make_scalar_node(go_yaml, text, position);
  });
  if (tree.documents.empty() || !is_flagd_document(*tree.documents.front())) return;
  FlagdLinter(format, problems).check_document(*tree.documents.front());
}

}  // namespace cc::lint
