#include "documents/keys/promote_text.h"

#include <algorithm>
#include <utility>

#include "documents/keys/changed_keys.h"
#include "documents/keys/copy_keys.h"
#include "documents/keys/environment_names.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/pairing.h"
#include "documents/keys/promote_keyless.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

// The selected keys, as they are copied. A list is one key if all of it is selected, or if its items are plain values.
std::vector<std::string> keys_to_copy(const FlatKeys& keys, const Pairing::Ignored& is_selected) {
  std::set<std::string_view> mixed_lists, seen;
  std::vector<std::string_view> selected;
  for (const FlatKey& one : keys) {
    if (is_selected(one)) {
      selected.push_back(one.key);
    } else {
      for (const std::size_t at : list_indexes(one.key))
        mixed_lists.emplace(one.key.data(), at);
    }
  }
  std::vector<std::string> copied;
  for (std::string_view key : selected) {
    for (const std::size_t at : list_indexes(key)) {
      if (at < key.size() && (!mixed_lists.contains(key.substr(0, at)) || without_list_indexes(key.substr(at)).empty()))
        key = key.substr(0, at);
    }
    if (seen.insert(key).second) copied.emplace_back(key);
  }
  return copied;
}

// The key itself, or the values in its list.
ValuesByKey parts_of(const ValuesByKey& values, const std::string& key) {
  if (const auto own = values.find(key); own != values.end()) return {*own};
  ValuesByKey parts;
  const std::string list = key + "[";
  for (auto at = values.lower_bound(list); at != values.end() && at->first.starts_with(list); ++at)
    if (find_list_index(at->first, key.size()) == key.size()) parts.insert(*at);
  return parts;
}

// The value of a key, or the values of a list with commas between them.
std::optional<std::string> value_in(const ValuesByKey& values, const std::string& key) {
  std::optional<std::string> items;
  for (const auto& [unused, value] : parts_of(values, key))
    (items ? items->append(", ") : items.emplace()).append(value);
  return items;
}

// Decides which keys of two documents are environment-specific. The arguments must outlive it.
class SpecificKeys {
 public:
  SpecificKeys(const ValuesByKey& here, const ValuesByKey& there, const PromotionRules& rules)
      : here_(here), there_(there), rules_(rules) {
    std::set<std::string> names, taken_rules;
    for (const ValuesByKey* values : {&here, &there}) {
      for (const auto& [key, value] : *values) {
        const std::string_view rule = rule_around(key);
        if (rule.empty()) {
          if (may_be_specific(*values, key, value)) names.insert(name_of(*values, key));
        } else if (keeps_rule(rule, key, value)) {
          names.insert(name_of(*values, key));
          if (rules.takes(rule, value) || rules.takes(key, value)) taken_rules.insert(name_of(*values, key));
          if (rules.is_locked && rules.is_locked(value)) locked_rules_.insert(name_of(*values, key));
        }
      }
    }
    for (const std::string& rule : taken_rules)
      if (!locked_rules_.contains(rule)) names.erase(rule);
    for (const ValuesByKey* values : {&here, &there}) {
      for (const auto& [key, value] : *values)
        if (names.contains(name_of(*values, key))) candidates_.emplace(key, value);
    }
  }

  // Whether the key may be specific in some item of its list. Such keys do not identify items.
  bool is_candidate(std::string_view key, std::string_view value) const { return candidates_.contains({key, value}); }

  // Judges a candidate and its counterpart; "" if one side lacks it. "db" is a host if the other side has
  // "db.example.com".
  bool is_specific(const std::string& in_source, const std::string& in_target) const {
    if (!rule_around(in_source.empty() ? in_target : in_source).empty()) return true;
    const ValuesByKey own = parts_of(here_, in_source), theirs = parts_of(there_, in_target);
    for (const auto& [key, value] : theirs)
      if (stays(there_, key, value, in_source.empty() ? in_target : in_source)) return true;
    return std::ranges::any_of(own, [&](const auto& part) {
      const auto other = theirs.find(in_target + std::string(part.first.substr(in_source.size())));
      return stays(here_, part.first, part.second, part.first) ||
             rules_.differs_by_environment(part.first, part.second,
                                           other == theirs.end() ? std::nullopt : std::optional(other->second));
    });
  }

  // For two lists of arguments, such as [--db=a.example.com, --threads=4]: the keys of the specific items in the source
  // and in the target. Empty if these are other lists, or if the items do not correspond to each other.
  std::vector<std::pair<std::string, std::string>> specific_arguments(const std::string& in_source,
                                                                      const std::string& in_target) const {
    const auto own = arguments_in(here_, in_source), theirs = arguments_in(there_, in_target);
    std::vector<std::pair<std::string, std::string>> pairs;
    std::set<std::string> names;
    for (const Arguments* side : {&own, &theirs})
      for (const auto& [name, unused] : *side)
        names.insert(name);
    for (const std::string& name : names) {
      const auto one = own.find(name), other = theirs.find(name);
      const std::string key = one == own.end() ? "" : one->second, from = other == theirs.end() ? "" : other->second;
      if (!is_specific(key, from)) continue;
      if (key.empty() || from.empty()) return {};
      pairs.emplace_back(key, from);
    }
    return pairs;
  }

 private:
  using Arguments = std::map<std::string, std::string>;  // the key for each name

  // Empty unless each item has the form NAME=VALUE or -NAME, with a name of its own, or is the value after -NAME.
  static Arguments arguments_in(const ValuesByKey& values, const std::string& list) {
    Arguments arguments;
    for (const auto& [key, value] : parts_of(values, list)) {
      const std::string_view option = value.contains('=') ? std::string_view() : option_before(values, key);
      const bool is_argument = key.size() > list.size() && key.find(']', list.size()) == key.size() - 1 &&
                               (value.starts_with('-') || value.contains('=') || !option.empty());
      const std::string name =
          option.empty() ? std::string(value.substr(0, value.find('='))) : std::string(option) + " ";
      if (!is_argument || !arguments.emplace(name, key).second) return {};
    }
    return arguments;
  }

  // The same for all items of a list, and for all parts of a rule.
  static std::string name_of(const ValuesByKey& values, std::string_view key) {
    const std::string_view rule = rule_around(key);
    return without_list_indexes(rule.empty() ? name_for_judging(values, std::string(key)) : std::string(rule));
  }

  // `shown`: the name of the key in a preview, where list items have the indexes of the source.
  bool stays(const ValuesByKey& values, std::string_view key, std::string_view value, std::string_view shown) const {
    std::string name = name_for_judging(values, std::string(key));
    if (!rules_.specific.decide(name).has_value() && rules_.specific.decide(key).has_value()) name = key;
    return rules_.stays(name, value) || rules_.keep.select(shown) || rules_.specific.select(key);
  }

  bool may_be_specific(const ValuesByKey& values, std::string_view key, std::string_view value) const {
    if (stays(values, key, value, key)) return true;
    if (&values != &here_) return false;
    const auto other = there_.find(key);
    return rules_.differs_by_environment(key, value, std::nullopt) ||
           (other != there_.end() && rules_.differs_by_environment(key, value, other->second));
  }

  // An address in a rule says who is affected, so it is no reason to keep the rule.
  bool keeps_rule(std::string_view rule, std::string_view key, std::string_view value) const {
    return rules_.keep.select(rule) || rules_.keep.select(key) || rules_.specific.select(rule) ||
           rules_.specific.select(key) ||
           (rules_.stays(key, value) && (rules_.is_secret || (rules_.is_locked && rules_.is_locked(value)) ||
                                         kind_of_value(key, value) == ValueKind::secret));
  }

  const ValuesByKey &here_, &there_;
  const PromotionRules& rules_;
  std::set<std::string> locked_rules_;
  std::set<std::pair<std::string_view, std::string_view>> candidates_;
};

// Whether the patterns select the key, or another part of its rule in one of the documents.
std::function<bool(std::string_view)> with_whole_rules(const PropertyPatterns& patterns, const FlatKeys& one,
                                                       const FlatKeys& other) {
  std::set<std::string, std::less<>> rules;
  for (const FlatKeys* keys : {&one, &other})
    for (const FlatKey& each : *keys)
      if (const std::string_view rule = rule_around(each.key); !rule.empty() && patterns.select(each.key))
        rules.emplace(rule);
  return [&patterns, rules = std::move(rules)](std::string_view key) {
    return patterns.select(key) || rules.contains(rule_around(key));
  };
}

// The name of a document may contain that of its environment.
Pairing pair_documents(const FlatDocuments& target, const FlatDocuments& source, const PromotionRules& rules,
                       const Deadline& until) {
  const auto is_ignored = [&](const FlatKey& one) {
    return one.key != "metadata.name" && rules.names_an_environment(one.key, one.value);
  };
  return {target, source, is_ignored, until, rules.naming()};
}

// Whether the document is only for the profile of the source environment, so that nothing in the target reads it.
bool is_only_for_source(const FlatDocument& document, const PromotionRules& rules) {
  return applies(document, {&rules.from, 1}) && !applies(document, {&rules.to, 1}) && !applies(document, {});
}

// A flag of flagd that has only some of its variants is invalid.
bool is_variant_of_removed_flag(const std::string& key, const ValuesByKey& source) {
  const std::size_t at = key.find(".variants.");
  return key.starts_with("flags.") && at != std::string::npos && !source.contains(key.substr(0, at) + ".state");
}

// The keys of names such as "orders-staging", without indexes. They identify all items of their list, although some are
// environment-specific.
std::set<std::string> members_naming_environments(const FlatKeys& source, const FlatKeys& target,
                                                  const PromotionRules& rules) {
  std::set<std::string> members;
  for (const FlatKeys* keys : {&source, &target}) {
    for (const FlatKey& one : *keys)
      if (is_name_of_item(one.key) && !rules.stays(one.key, one.value) && rules.names_an_environment("", one.value))
        members.insert(without_list_indexes(one.key));
  }
  return members;
}

struct NewValue {
  std::size_t document = 0;
  std::string key, value;
};

// The text of the source, with the environment-specific values of the target.
class MergedText {
 public:
  MergedText(Format format, const PromotionRules& rules, const Deadline& until)
      : format_(format), of_config_(rules), rules_(rules), until_(until) {}

  Result<PromotedText> merge(std::string_view source, std::string_view target) {
    TRY(const FlatDocuments from, flatten(format_, source));
    TRY(const FlatDocuments there, flatten(format_, target));
    const Pairing documents = pair_documents(there, from, rules_, until_);
    repeated_ = repeated_keys(format_, source);
    for (std::size_t i = 0; i < from.size(); ++i) {
      const auto same = documents.other_document(Pairing::after, i);
      use_patterns_of(i);
      add_document(i, {from[i]}, same.value_or(0), {same ? there[*same] : FlatDocument()});
    }
    for (std::size_t i = 0; i < there.size(); ++i) {
      use_patterns_of(i);
      if (!documents.other_document(Pairing::before, i)) TRYV(check_lost_document(there[i]));
    }
    if (until_.passed()) return fail(errors::CopyingKeysTimedOut{});
    TRY(out_.content, copy_keys(format_, source, target, copied_, until_));
    for (const NewValue& one : values_) {
      if (until_.passed()) return fail(errors::WritingValuesTimedOut{});
      TRY(out_.content, set_text_of_key(format_, out_.content, one.document, one.key, one.value));
    }
    return std::move(out_);
  }

 private:
  void use_patterns_of(std::size_t document) {
    const std::string suffix = document_suffix(document);
    rules_.keep = of_config_.keep_in.contains(suffix) ? of_config_.keep_in.at(suffix) : of_config_.keep;
    rules_.take = of_config_.take_in.contains(suffix) ? of_config_.take_in.at(suffix) : of_config_.take;
  }

  // `own` and `theirs` have one document each.
  void add_document(std::size_t document, const FlatDocuments& own, std::size_t same, const FlatDocuments& theirs) {
    const FlatKeys &source = own.front().keys, &target = theirs.front().keys;
    const ValuesByKey here = values_by_key(source), there = values_by_key(target);
    const auto selects = with_whole_rules(rules_.chosen, source, target);
    const auto is_chosen = [&](std::string_view key) { return rules_.chosen.empty() || selects(key); };
    const SpecificKeys specific(here, there, rules_);
    const auto stays = [&](const FlatKey& one) { return specific.is_candidate(one.key, one.value); };
    std::set<std::string_view> rules_of_target;
    for (const FlatKey& one : target)
      rules_of_target.insert(rule_around(one.key));
    const std::set<std::string> names = members_naming_environments(source, target, rules_);
    const auto is_ignored = [&](const FlatKey& one) {
      return stays(one) && !names.contains(without_list_indexes(one.key));
    };
    const Pairing pairing(theirs, own, is_ignored, until_, rules_.naming());
    for (const FlatKeys* keys : {&source, &target}) {
      for (const FlatKey& one : *keys)
        for (const std::string_view key : {std::string_view(one.key), rule_around(one.key)})
          if (!key.empty() && rules_.keep.select(key)) out_.named.emplace_back(key);
    }
    const bool is_unused = is_only_for_source(target.empty() ? own.front() : theirs.front(), rules_);
    std::set<std::string, std::less<>> settled;  // keys of the target
    std::set<std::string> decided;               // keys of the source about which the user decides
    std::set<std::string> unchanged;             // keys of the source that get the value of the target
    for (const std::string& key : keys_to_copy(source, stays)) {
      std::optional<std::string> kept = pairing.other_key(Pairing::after, 0, key);
      if (kept && !value_in(there, *kept)) kept.reset();
      if (kept) settled.insert(*kept);
      if (!is_chosen(key)) continue;
      const std::string value = value_in(here, key).value_or("");
      const std::string_view rule = rule_around(key);
      if (take_value(document, key, here, there) || (rule.empty() && rules_.takes(key, value))) {
        decided.insert(key);
        continue;
      }
      if (!specific.is_specific(key, kept.value_or(""))) continue;
      const auto keep = [&](const std::string& name, const std::optional<std::string>& from) {
        copied_.push_back({.document = document, .key = name, .from_document = from ? same : 0, .from = from});
        out_.kept.push_back(name + document_suffix(document));
        unchanged.insert(name);
      };
      const bool is_named = rules_.keep.select(key) || (!rule.empty() && rules_.keep.select(rule));
      const auto arguments = specific.specific_arguments(key, kept.value_or(""));
      const auto anchor = repeated_.find({document, key});
      if (!arguments.empty() && !is_named && rule.empty() && !rules_.is_secret && !rules_.specific.select(key)) {
        for (const auto& [argument, from] : arguments)
          if (!rules_.takes(argument, here.at(argument))) keep(argument, from);
      } else if (kept || is_named || (!rule.empty() && rules_of_target.contains(rule))) {
        keep(key, kept);
      } else if (!is_placeholder_value(value) && (anchor == repeated_.end() || !decided.contains(anchor->second))) {
        const bool is_secret = kind_of_value(name_for_judging(here, key), value) == ValueKind::secret;
        if (is_unused && !is_secret && !rules_.is_secret && !(rules_.is_locked && rules_.is_locked(value))) continue;
        out_.add_missing(key + document_suffix(document), is_secret ? std::string(kWholeText) : value);
        decided.insert(key);
      }
    }
    for (const std::string& from : keys_to_copy(target, stays)) {
      const std::string key = pairing.other_key(Pairing::before, 0, from).value_or("");
      const auto is_settled = [&](std::size_t end) { return settled.contains(from.substr(0, end)); };
      if (key.empty() || value_in(here, key) || std::ranges::any_of(list_indexes(from), is_settled)) continue;
      if (!is_chosen(key) || !specific.is_specific("", from)) continue;
      if (is_variant_of_removed_flag(key, here) && !rules_.keep.select(key)) continue;
      const auto value = rules_.values.find(key + document_suffix(document));
      if (value == rules_.values.end() && rule_around(key).empty() && rules_.takes(key, "")) continue;
      if (value == rules_.values.end() || value->second)
        copied_.push_back({.document = document, .key = key, .from_document = same, .from = from});
      if (!take_value(document, key, here, there)) out_.kept.push_back(key + document_suffix(document));
    }
    for (const FlatKey& one : source) {
      const auto is_done = [&](std::size_t end) {
        return decided.contains(one.key.substr(0, end)) || unchanged.contains(one.key.substr(0, end));
      };
      if (!is_unused && is_chosen(one.key) && !is_done(one.key.size()) &&
          std::ranges::none_of(list_indexes(one.key), is_done))
        use_names_of_target(document, one, same, pairing.other_value(Pairing::after, 0, one.key));
    }
    // The user may also give values for other keys.
    for (const auto& [name, unused] : rules_.values) {
      const std::string suffix = document_suffix(document);
      if (out_.given.contains(name) || !name.ends_with(suffix)) continue;
      const std::string key = name.substr(0, name.size() - suffix.size());
      if (is_chosen(key) && value_in(here, key)) take_value(document, key, here, there);
    }
  }

  // For a value that is promoted. `other`: its counterpart in the document `same` of the target, or null.
  void use_names_of_target(std::size_t document, const FlatKey& own, std::size_t same, const FlatKey* other) {
    auto value = rules_.value_for_target(own.key, own.value, other == nullptr ? std::string_view() : other->value);
    if (value == own.value) return;
    std::string name = own.key + document_suffix(document);
    if (rules_.values.contains(name) || repeated_.contains({document, own.key})) return;
    if (!value) {
      out_.add_missing(std::move(name), own.value);
    } else if (other != nullptr && value == other->value) {
      copied_.push_back({.document = document, .key = own.key, .from_document = same, .from = other->key});
      out_.kept.push_back(std::move(name));
    } else {
      values_.push_back({.document = document, .key = own.key, .value = *std::move(value)});
    }
  }

  // Uses the value that the user gave for this key. Returns false if there is none.
  bool take_value(std::size_t document, const std::string& key, const ValuesByKey& here, const ValuesByKey& there) {
    const std::string name = key + document_suffix(document);
    const auto given = rules_.values.find(name);
    if (given == rules_.values.end()) return false;
    out_.given.insert(name);
    if (!given->second) {
      if (value_in(here, key)) copied_.push_back({.document = document, .key = key, .from = {}});
      return true;
    }
    std::string value = *given->second;
    for (const ValuesByKey* keys : {&here, &there}) {
      const auto old = value_in(*keys, key);
      if (rules_.write_value && old && value == *given->second) value = rules_.write_value(*old, value);
    }
    values_.push_back({.document = document, .key = key, .value = std::move(value)});
    return true;
  }

  // Refuses to lose environment-specific keys: they would be lost if the source does not have their document.
  Result<> check_lost_document(const FlatDocument& document) const {
    if (!rules_.chosen.empty()) return {};
    for (const auto& [key, value, type] : document.keys) {
      if (!rules_.stays(key, value) || rules_.takes(key, "")) continue;
      return fail(errors::EnvironmentKeyInMissingDocument{.key = key,
                                                          .profile = document.on_profile.empty()
                                                                         ? ErrorValue(errors::WithoutProfile{})
                                                                         : ErrorValue(document.on_profile.front())});
    }
    return {};
  }

  Format format_;
  const PromotionRules& of_config_;
  PromotionRules rules_;  // of the current document
  const Deadline& until_;
  PromotedText out_{};
  RepeatedKeys repeated_;  // of the source
  std::vector<CopiedKey> copied_;
  std::vector<NewValue> values_;
};

// Copies the selected keys of `merged` into the text of the target.
Result<std::string> with_chosen_keys(Format format, std::string_view merged, std::string_view into,
                                     const PromotionRules& rules, const Deadline& until) {
  TRY(const FlatDocuments from, flatten(format, merged));
  TRY(const FlatDocuments there, flatten(format, into));
  const Pairing documents = pair_documents(there, from, rules, until);
  std::vector<CopiedKey> copied;
  for (std::size_t i = 0; i < from.size(); ++i) {
    const auto same = documents.other_document(Pairing::after, i);
    const FlatDocuments own{from[i]}, old{same ? there[*same] : FlatDocument()};
    const auto selects = with_whole_rules(rules.chosen, from[i].keys, old.front().keys);
    const auto is_chosen = [&](const FlatKey& one) { return selects(one.key); };
    const Pairing pairing(old, own, is_chosen, until, rules.naming());
    for (const std::string& key : keys_to_copy(from[i].keys, is_chosen)) {
      const auto other = pairing.other_key(Pairing::after, 0, key);
      if (!same && (i > 0 || !there.empty())) return fail(errors::TargetLacksDocument{.key = key});
      if (!other) return fail(errors::TargetLacksListItem{.key = key});
      copied.push_back({.document = same.value_or(0), .key = *other, .from_document = i, .from = key});
    }
    const ValuesByKey here = values_by_key(from[i].keys);
    for (const std::string& key : keys_to_copy(old.front().keys, is_chosen)) {
      const auto other = pairing.other_key(Pairing::before, 0, key);
      if (other && !value_in(here, *other)) copied.push_back({.document = same.value_or(0), .key = key, .from = {}});
    }
  }
  if (until.passed()) return fail(errors::CopyingKeysTimedOut{});
  return copy_keys(format, into, merged, copied, until);
}

}  // namespace

bool PromotionRules::stays(std::string_view key, std::string_view value) const {
  if (is_locked && is_locked(value)) return true;
  if (const auto decided = specific.decide(key)) return *decided;
  return is_secret || kind_of_value(key, value) != ValueKind::ordinary;
}

bool PromotionRules::differs_by_environment(std::string_view key, std::string_view in_source,
                                            std::optional<std::string_view> in_target) const {
  if (specific.decide(key) || is_old_profile_key(key) || in_source == in_target) return false;
  if (!in_target && key.starts_with("spring.config.activate.")) return false;  // it says where a document applies
  if (in_target && have_other_addresses(in_source, *in_target)) {
    // If the addresses only name the environment, the rest of the text is promoted.
    const auto renamed = with_names_of_target(in_source, *in_target, from, to);
    return !renamed || have_other_addresses(*renamed, *in_target);
  }
  return names_environment(key, in_source, from) && (!in_target || names_environment(key, *in_target, to));
}

bool PromotionRules::names_an_environment(std::string_view key, std::string_view value) const {
  return names_environment(key, value, from) || names_environment(key, value, to);
}

bool PromotionRules::takes(std::string_view key, std::string_view value) const {
  return take.select(key) && !(is_locked && is_locked(value));
}

std::optional<std::string> PromotionRules::value_for_target(std::string_view key, std::string_view in_source,
                                                            std::string_view in_target) const {
  // The expression of a profile says where a document applies.
  if (is_old_profile_key(key) || key.starts_with("spring.config.activate.") || specific.decide(key) ||
      takes(key, in_source) || !rule_around(key).empty())
    return std::string(in_source);
  return with_names_of_target(in_source, in_target, from, to);
}

Pairing::Naming PromotionRules::naming() const {
  return [this](const FlatKey& name) {
    const bool is_specific = kind_of_value(name.key, name.value) != ValueKind::ordinary && stays(name.key, name.value);
    return is_specific ? std::string() : without_environments(name.value, from, to);
  };
}

void PromotedText::add_missing(std::string key, std::string in_source) {
  missing.push_back(std::move(key));
  missing_values.push_back(std::move(in_source));
}

Result<PromotedText> promote_text(Format format, std::string_view name, std::string_view source,
                                  std::optional<std::string_view> target, const PromotionRules& rules,
                                  const Deadline& until) {
  if (!has_flat_keys(format)) {
    if (!rules.chosen.empty()) return fail(errors::FormatHasNoKeysToPromote{.format = to_string(format)});
    PromotedText promoted = promote_keyless(format, name, source, target, rules, until);
    if (until.passed()) return fail(errors::CopyingKeysTimedOut{});
    return promoted;
  }
  const std::string_view nothing = format == Format::json ? "{}" : "";
  TRY(PromotedText merged, MergedText(format, rules, until).merge(source, target.value_or(nothing)));
  if (rules.chosen.empty()) return merged;
  TRY(merged.content, with_chosen_keys(format, merged.content, target.value_or(nothing), rules, until));
  return merged;
}

}  // namespace cc
