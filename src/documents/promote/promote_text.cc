#include "documents/promote/promote_text.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/unordered/unordered_flat_set.hpp>

#include "documents/diff/key_diff.h"
#include "documents/diff/key_matching.h"
#include "documents/edit/copy_keys.h"
#include "documents/edit/set_document_values.h"
#include "documents/formats/char_set.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/parsed_config.h"
#include "documents/keys/value_kind.h"
#include "documents/promote/environment_names.h"
#include "documents/promote/promote_unstructured.h"

namespace cc {
namespace {

using KeySet = boost::unordered_flat_set<std::string_view>;

// Returns true if `test` is true for a word of an expression, a sentence or an embedded file, or a sign of comparison.
template <class Test>
bool any_value_word(std::string_view value, const Test& test) {
  static constexpr CharSet kSeparators(" \t\r\n,;=\"'`()[]{}<>|");
  while (!value.empty()) {
    const std::size_t end = kSeparators.find_in(value);
    const std::string_view word = value.substr(0, std::max(end, 1UZ));
    if ((end != 0 || word == "<" || word == ">") && test(word)) return true;
    value.remove_prefix(word.size());
  }
  return false;
}

std::multiset<std::string_view> split_value_words(std::string_view value) {
  std::multiset<std::string_view> words;
  any_value_word(value, [&](std::string_view word) {
    words.insert(word);
    return false;
  });
  return words;
}

// The selected keys, as they are copied. A list is one key if all of it is selected, or if its items are plain values.
std::vector<std::string> keys_to_copy(std::span<const FlatKeyValue> keys,
                                      const KeyMatching::KeyPredicate& is_selected) {
  KeySet mixed_lists, seen;
  std::vector<std::string_view> selected, others;
  for (const FlatKeyValue& entry : keys) {
    if (is_selected(entry)) {
      selected.push_back(entry.key);
    } else {
      others.push_back(entry.key);
    }
  }
  const auto is_in_list = [](std::string_view key) { return key.contains('['); };
  if (std::ranges::none_of(selected, is_in_list)) return {selected.begin(), selected.end()};
  for (const std::string_view key : others)
    for (const std::size_t at : find_list_index_offsets(key))
      mixed_lists.insert(key.substr(0, at));
  std::vector<std::string> copied;
  for (std::string_view key : selected) {
    for (const std::size_t at : find_list_index_offsets(key)) {
      if (at < key.size() && (!mixed_lists.contains(key.substr(0, at)) || strip_list_indexes(key.substr(at)).empty()))
        key = key.substr(0, at);
    }
    if (seen.insert(key).second) copied.emplace_back(key);
  }
  return copied;
}

// The value of a key, or the values of a list with commas between them.
std::optional<std::string> find_joined_value(const KeyIndex& values, std::string_view key) {
  std::optional<std::string> items;
  for (const FlatKeyValue* const entry : values.find_key_or_items(key))
    (items ? items->append(", ") : items.emplace()).append(entry->value);
  return items;
}

// One document of a config, or an empty one if the config has no counterpart of a document.
struct PromotedDocument {
  PromotedDocument(const ParsedConfig& parsed, std::optional<std::size_t> number)
      : config(parsed), index(number.value_or(parsed.documents().size())), values(parsed.index(index)) {}

  std::span<const FlatKeyValue> keys() const { return values.keys(); }
  // Returns this document alone, for a KeyMatching.
  std::span<const FlatDocument> alone() const {
    static const FlatDocument kEmpty;
    return {index < config.documents().size() ? &config.documents()[index] : &kEmpty, 1};
  }

  const ParsedConfig& config;
  const std::size_t index;
  const KeyIndex& values;
};

// Decides which keys of two documents are environment-specific. The arguments must outlive it.
class EnvironmentKeyClassifier {
 public:
  EnvironmentKeyClassifier(const PromotedDocument& source, const PromotedDocument& target, const PromotionRules& rules)
      : source_(source), target_(target), rules_(rules) {
    for (const PromotedDocument* const side : {&source, &target}) {
      facts_of(*side).reserve(side->keys().size());
      for (const FlatKeyValue& entry : side->keys())
        facts_of(*side).push_back({.name = effective_key_name(side->values, entry.key)});
    }
    for (std::size_t i = 0; i < source.keys().size(); ++i) {
      Facts& facts = source_facts_[i];
      facts.other = target.values.find(source.keys()[i].key);
      facts.has_twin = facts.other != nullptr && facts.other->value == source.keys()[i].value;
      if (facts.has_twin) facts_of(target, *facts.other).has_twin = true;
    }
    const boost::unordered_flat_set<std::string> groups = find_specific_groups();
    for (const PromotedDocument* const side : {&source, &target})
      for (const FlatKeyValue& entry : side->keys())
        facts_of(*side, entry).is_candidate = !groups.empty() && groups.contains(group_name(*side, entry));
    for (Facts& facts : source_facts_) {
      if (!facts.has_twin) continue;
      bool& is_twin_candidate = facts_of(target, *facts.other).is_candidate;
      facts.is_candidate = is_twin_candidate = facts.is_candidate || is_twin_candidate;
    }
  }

  // Whether the key, of either document, may be specific in some item of its list. Such keys do not identify items.
  bool is_candidate(const FlatKeyValue& entry) {
    return facts_of(source_.values.has_element(entry) ? source_ : target_, entry).is_candidate;
  }

  // Judges a candidate and its counterpart; "" if one side lacks it. "db" is a host if the other side has
  // "db.example.com".
  bool is_specific(const std::string& source_key, const std::string& target_key) {
    const std::string& shown_key = source_key.empty() ? target_key : source_key;
    if (!enclosing_targeting_rule_key(shown_key).empty()) return true;
    for (const FlatKeyValue* const part : find_parts(target_, target_key))
      if (is_specific_value(target_, *part, shown_key)) return true;
    return std::ranges::any_of(find_parts(source_, source_key), [&](const FlatKeyValue* part) {
      if (is_specific_value(source_, *part, part->key)) return true;
      const FlatKeyValue* const other =
          target_key.empty() ? nullptr : target_.values.find(target_key + part->key.substr(source_key.size()));
      return rules_.differs_by_environment(
          part->key, part->value, other == nullptr ? std::nullopt : std::optional<std::string_view>(other->value));
    });
  }

  // Whether both values or lists have parts that are not specific, and these differ: [--db=HOST, --threads=4].
  bool has_portable_difference(const std::string& source_key, const std::string& target_key) {
    const auto find_words = [&](const PromotedDocument& side, const std::string& name) {
      std::multiset<std::string_view> words;
      for (const FlatKeyValue* const part : find_parts(side, name))
        if (!is_specific_value(side, *part, part->key)) words.merge(rules_.find_portable_words(part->key, part->value));
      return words;
    };
    const auto source = find_words(source_, source_key);
    if (source.empty()) return false;
    const auto target = find_words(target_, target_key);
    return !target.empty() && source != target;
  }

 private:
  // What is known about a key.
  struct Facts {
    std::string name;                     // see effective_key_name()
    const FlatKeyValue* other = nullptr;  // for a key of the source, the same one in the target
    bool has_twin = false;                // the other side has the same key and value
    bool is_candidate = false;
  };

  std::vector<Facts>& facts_of(const PromotedDocument& side) {
    return &side == &source_ ? source_facts_ : target_facts_;
  }
  Facts& facts_of(const PromotedDocument& side, const FlatKeyValue& entry) {
    return facts_of(side)[side.values.position_of(entry)];
  }

  static KeyIndex::Entries find_parts(const PromotedDocument& side, const std::string& key) {
    return key.empty() ? KeyIndex::Entries() : side.values.find_key_or_items(key);
  }

  // The same for all items of a list, and for all parts of a rule. The result is valid until the next call.
  const std::string& group_name(const PromotedDocument& side, const FlatKeyValue& entry) {
    const std::string_view rule = enclosing_targeting_rule_key(entry.key);
    const std::string& name = facts_of(side, entry).name;
    if (rule.empty() && !name.contains('[')) return name;
    group_name_ = strip_list_indexes(rule.empty() ? std::string_view(name) : rule);
    return group_name_;
  }

  boost::unordered_flat_set<std::string> find_specific_groups() {
    boost::unordered_flat_set<std::string> groups, taken_rules, locked_rules;
    for (const PromotedDocument* const side : {&source_, &target_}) {
      for (const FlatKeyValue& entry : side->keys()) {
        const std::string_view rule = enclosing_targeting_rule_key(entry.key);
        if (rule.empty()) {
          if (might_be_specific(*side, entry)) groups.insert(group_name(*side, entry));
        } else if (keeps_rule(rule, entry.key, entry.value)) {
          const std::string& group = group_name(*side, entry);
          groups.insert(group);
          if (rules_.is_force_promoted(rule, entry.value) || rules_.is_force_promoted(entry.key, entry.value))
            taken_rules.insert(group);
          if (rules_.is_value_hidden && rules_.is_value_hidden(entry.value)) locked_rules.insert(group);
        }
      }
    }
    for (const std::string& rule : taken_rules)
      if (!locked_rules.contains(rule)) groups.erase(rule);
    return groups;
  }

  // A promotion compares the target with several sources, so the kinds of equal values are remembered there.
  ValueKind classify(const PromotedDocument& side, const FlatKeyValue& entry) {
    const Facts& facts = facts_of(side, entry);
    if (&side == &source_ && facts.has_twin && facts_of(target_, *facts.other).name == facts.name)
      return target_.config.classify(target_.index, *facts.other);
    return side.config.classify(side.index, entry);
  }

  // `display_key`: the name of the key in a preview, where list items have the indexes of the source.
  bool is_specific_value(const PromotedDocument& side, const FlatKeyValue& entry, std::string_view display_key) {
    const std::string& name = facts_of(side, entry).name;
    const KeyPatterns& patterns = rules_.environment_specific_keys;
    const bool is_matched_by_key = name != entry.key && !patterns.try_match(name) && patterns.try_match(entry.key);
    const std::optional<bool> decided = rules_.try_decide_specific(is_matched_by_key ? entry.key : name, entry.value);
    return (decided ? *decided : classify(side, entry) != ValueKind::ordinary) ||
           rules_.keep_keys.matches_key_or_parent_list(display_key) ||
           (name != entry.key && patterns.matches_key_or_parent_list(entry.key));
  }

  bool might_be_specific(const PromotedDocument& side, const FlatKeyValue& entry) {
    if (is_specific_value(side, entry, entry.key)) return true;
    if (&side != &source_) return false;
    const FlatKeyValue* const other = facts_of(side, entry).other;
    return rules_.differs_by_environment(entry.key, entry.value, std::nullopt) ||
           (other != nullptr && rules_.differs_by_environment(entry.key, entry.value, other->value));
  }

  // An address in a rule says who is affected, so it is no reason to keep the rule.
  bool keeps_rule(std::string_view rule, std::string_view key, std::string_view value) const {
    return rules_.keep_keys.matches_key_or_parent_list(rule) || rules_.keep_keys.matches_key_or_parent_list(key) ||
           rules_.environment_specific_keys.matches_key_or_parent_list(rule) ||
           rules_.environment_specific_keys.matches_key_or_parent_list(key) ||
           (rules_.is_environment_specific(key, value) &&
            (rules_.is_secret || (rules_.is_value_hidden && rules_.is_value_hidden(value)) ||
             classify_value(key, value) == ValueKind::secret));
  }

  const PromotedDocument &source_, &target_;
  const PromotionRules& rules_;
  std::vector<Facts> source_facts_, target_facts_;  // by position
  std::string group_name_;
};

// Whether the patterns select the key, or another part of its rule in one of the documents.
std::function<bool(std::string_view)> make_rule_aware_selector(const KeyPatterns& patterns,
                                                               const PromotedDocument& first,
                                                               const PromotedDocument& second) {
  KeySet rules;
  for (const PromotedDocument* const document : {&first, &second})
    for (const FlatKeyValue& entry : patterns.empty() ? std::span<const FlatKeyValue>() : document->keys())
      if (const std::string_view rule = enclosing_targeting_rule_key(entry.key);
          !rule.empty() && patterns.matches_key_or_parent_list(entry.key))
        rules.emplace(rule);
  return [&patterns, rules = std::move(rules)](std::string_view key) {
    return patterns.matches_key_or_parent_list(key) || rules.contains(enclosing_targeting_rule_key(key));
  };
}

// The name of a document may contain that of its environment.
KeyMatching pair_documents(const FlatDocuments& target, const FlatDocuments& source, const PromotionRules& rules) {
  const auto is_ignored = [&](const FlatKeyValue& entry) {
    return entry.key != "metadata.name" && rules.mentions_source_or_target_environment(entry.key, entry.value);
  };
  return KeyMatching::of_documents(target, source, is_ignored, rules.name_normalizer());
}

// A flag of flagd that has only some of its variants is invalid.
bool is_variant_of_removed_flag(const std::string& key, const KeyIndex& source) {
  const std::size_t at = key.find(".variants.");
  return key.starts_with("flags.") && at != std::string::npos && source.find(key.substr(0, at) + ".state") == nullptr;
}

// The keys of names such as "orders-staging", without indexes. They identify all items of their list, although some are
// environment-specific.
std::set<std::string> find_environment_name_members(const PromotedDocument& source, const PromotedDocument& target,
                                                    const PromotionRules& rules) {
  std::set<std::string> members;
  for (const PromotedDocument* const document : {&source, &target}) {
    for (const FlatKeyValue& entry : document->keys())
      if (entry.key.contains(']') && is_list_item_id_key(entry.key) &&
          rules.mentions_source_or_target_environment("", entry.value) &&
          !rules.is_environment_specific(entry.key, entry.value))
        members.insert(strip_list_indexes(entry.key));
  }
  return members;
}

// The text of the source, with the environment-specific values of the target.
class TextPromoter {
 public:
  // Both texts have been flattened. The arguments must outlive it.
  TextPromoter(ParseCache& cache, const ParsedConfig& source, const ParsedConfig& target, const PromotionRules& rules,
               const Deadline& deadline)
      : cache_(cache), source_(source), target_(target), config_rules_(rules), rules_(rules), deadline_(deadline) {}

  Result<TextPromotionResult> merge() {
    const KeyMatching documents = pair_documents(target_.documents(), source_.documents(), rules_);
    for (std::size_t i = 0; i < source_.documents().size(); ++i) {
      select_document_patterns(i);
      add_document({source_, i}, {target_, documents.counterpart_document(KeyMatching::after, i)});
    }
    for (std::size_t i = 0; i < target_.documents().size(); ++i) {
      select_document_patterns(i);
      if (!documents.counterpart_document(KeyMatching::before, i)) TRYV(check_lost_document(target_.documents()[i]));
    }
    if (deadline_.is_expired()) return fail(errors::CopyingKeysTimedOut{});
    TRY(out_.content, copy_keys(cache_, source_, target_, copied_, deadline_));
    TRY(out_.content, set_document_values(source_.format(), out_.content, values_, deadline_));
    return std::move(out_);
  }

 private:
  void select_document_patterns(std::size_t document) {
    suffix_ = format_document_number_suffix(document);
    const auto select = [&](const std::map<std::string, KeyPatterns>& by_document, const KeyPatterns& common,
                            KeyPatterns& selected) {
      if (!by_document.empty()) selected = by_document.contains(suffix_) ? by_document.at(suffix_) : common;
    };
    select(config_rules_.keep_keys_by_document, config_rules_.keep_keys, rules_.keep_keys);
    select(config_rules_.overwrite_keys_by_document, config_rules_.overwrite_keys, rules_.overwrite_keys);
  }

  // Whether the key is an alias of one in `keys`.
  bool repeats_one_of(std::size_t document, const std::string& key,
                      const boost::unordered_flat_set<std::string>& keys) {
    if (!aliased_keys_) aliased_keys_ = find_aliased_keys(source_);
    const auto anchor = aliased_keys_->find({document, key});
    return anchor != aliased_keys_->end() && keys.contains(anchor->second);
  }

  void add_document(const PromotedDocument& source, const PromotedDocument& target) {
    const std::size_t document = source.index, counterpart = target.index;
    const KeyIndex &source_values = source.values, &target_values = target.values;
    const auto selects = make_rule_aware_selector(rules_.selected_keys, source, target);
    const auto is_chosen = [&](std::string_view key) { return rules_.selected_keys.empty() || selects(key); };
    EnvironmentKeyClassifier specific(source, target, rules_);
    const auto is_candidate = [&](const FlatKeyValue& entry) { return specific.is_candidate(entry); };
    KeySet target_rules;
    for (const FlatKeyValue& entry : target.keys())
      if (const std::string_view rule = enclosing_targeting_rule_key(entry.key); !rule.empty())
        target_rules.insert(rule);
    const std::set<std::string> names = find_environment_name_members(source, target, rules_);
    const auto is_ignored = [&](const FlatKeyValue& entry) {
      return is_candidate(entry) && (names.empty() || !names.contains(strip_list_indexes(entry.key)));
    };
    const std::vector<std::string> source_keys = keys_to_copy(source.keys(), is_candidate),
                                   target_keys = keys_to_copy(target.keys(), is_candidate);
    // Only candidates are looked up on the other side.
    const KeyMatching matching =
        source_keys.empty() && target_keys.empty()
            ? KeyMatching(FlatDocuments(), FlatDocuments())
            : KeyMatching(target.alone(), source.alone(), is_ignored, deadline_, rules_.name_normalizer());
    for (const PromotedDocument* const side : {&source, &target}) {
      for (const FlatKeyValue& entry : rules_.keep_keys.empty() ? std::span<const FlatKeyValue>() : side->keys())
        for (const std::string_view key : {std::string_view(entry.key), enclosing_targeting_rule_key(entry.key)})
          if (!key.empty() && rules_.keep_keys.matches_key_or_parent_list(key))
            out_.matched_keep_keys.emplace_back(key);
    }
    boost::unordered_flat_set<std::string> handled;  // lists of the target
    boost::unordered_flat_set<std::string> decided;  // keys of the source about which the user decides
    for (const std::string& key : source_keys) {
      std::optional<std::string> target_key = matching.counterpart_key(KeyMatching::after, 0, key);
      if (target_key && !target_values.has_key_or_items(*target_key)) target_key.reset();
      if (target_key && target_values.find(*target_key) == nullptr) handled.insert(*target_key);
      if (!is_chosen(key)) continue;
      const std::string value = find_joined_value(source_values, key).value_or("");
      const std::string_view rule = enclosing_targeting_rule_key(key);
      if (apply_override(document, key, source_values, target_values) ||
          (rule.empty() && rules_.is_force_promoted(key, value))) {
        decided.insert(key);
        continue;
      }
      if (!specific.is_specific(key, target_key.value_or(""))) continue;
      const bool is_named = rules_.keep_keys.matches_key_or_parent_list(key) ||
                            (!rule.empty() && rules_.keep_keys.matches_key_or_parent_list(rule));
      if (target_key && !is_named && rule.empty() && specific.has_portable_difference(key, *target_key)) {
        out_.conflicts.insert(key + suffix_);
      } else if (target_key || is_named || (!rule.empty() && target_rules.contains(rule))) {
        copied_.push_back({.target_document_index = document,
                           .target_key = key,
                           .source_document_index = target_key ? counterpart : 0,
                           .source_key = target_key});
        out_.kept_keys.push_back(key + suffix_);
      } else if (!is_placeholder_value(value) && !repeats_one_of(document, key, decided)) {
        const bool is_secret = classify_value(effective_key_name(source_values, key), value) == ValueKind::secret;
        out_.add_missing_key(key + suffix_, is_secret ? std::string(kHiddenValuePlaceholder) : value);
        decided.insert(key);
      }
    }
    for (const std::string& from : target_keys) {
      const std::string key = matching.counterpart_key(KeyMatching::before, 0, from).value_or("");
      const auto is_handled = [&](std::size_t end) { return handled.contains(from.substr(0, end)); };
      if (key.empty() || source_values.has_key_or_items(key) ||
          std::ranges::any_of(find_list_index_offsets(from), is_handled))
        continue;
      if (!is_chosen(key) || !specific.is_specific("", from)) continue;
      if (is_variant_of_removed_flag(key, source_values) && !rules_.keep_keys.matches_key_or_parent_list(key)) continue;
      const auto value = rules_.overrides.find(key + suffix_);
      if (value == rules_.overrides.end() && enclosing_targeting_rule_key(key).empty() &&
          rules_.is_force_promoted(key, ""))
        continue;
      if (value == rules_.overrides.end() || value->second)
        copied_.push_back({.target_document_index = document,
                           .target_key = key,
                           .source_document_index = counterpart,
                           .source_key = from});
      if (!apply_override(document, key, source_values, target_values)) out_.kept_keys.push_back(key + suffix_);
    }
    // The user may also give values for other keys.
    for (const auto& [name, unused] : rules_.overrides) {
      if (!name.ends_with(suffix_) || out_.overridden_keys.contains(name)) continue;
      const std::string key = name.substr(0, name.size() - suffix_.size());
      if (is_chosen(key) && source_values.has_key_or_items(key))
        apply_override(document, key, source_values, target_values);
    }
  }

  // Uses the value that the user gave for this key. Returns false if there is none.
  bool apply_override(std::size_t document, const std::string& key, const KeyIndex& source_values,
                      const KeyIndex& target_values) {
    if (rules_.overrides.empty()) return false;
    const std::string name = key + suffix_;
    const auto override_it = rules_.overrides.find(name);
    if (override_it == rules_.overrides.end()) return false;
    out_.overridden_keys.insert(name);
    if (!override_it->second) {
      if (source_values.has_key_or_items(key))
        copied_.push_back({.target_document_index = document, .target_key = key, .source_key = {}});
      return true;
    }
    std::string value = *override_it->second;
    for (const KeyIndex* keys : {&source_values, &target_values}) {
      const auto old = find_joined_value(*keys, key);
      if (rules_.encode_override && old && value == *override_it->second) value = rules_.encode_override(*old, value);
    }
    values_.push_back({.document_index = document, .key = key, .value = std::move(value)});
    return true;
  }

  // Refuses to lose environment-specific keys: they would be lost if the source does not have their document.
  Result<> check_lost_document(const FlatDocument& document) const {
    if (!rules_.selected_keys.empty() || rules_.may_remove_documents) return {};
    for (const auto& [key, value, type] : document.keys) {
      if (!rules_.is_environment_specific(key, value) || rules_.is_force_promoted(key, "")) continue;
      return fail(errors::EnvironmentKeyInMissingDocument{
          .key = key,
          .profile = document.profile_expressions.empty() ? MessageArg(errors::WithoutProfile{})
                                                          : MessageArg(document.profile_expressions.front())});
    }
    return {};
  }

  ParseCache& cache_;
  const ParsedConfig &source_, &target_;
  const PromotionRules& config_rules_;
  PromotionRules rules_;  // of the current document
  std::string suffix_;    // of its keys
  const Deadline& deadline_;
  TextPromotionResult out_{};
  std::optional<AliasTargetMap> aliased_keys_;  // of the source
  std::vector<KeyCopySpec> copied_;
  std::vector<DocumentValue> values_;
};

// Copies the selected keys of `merged` into the text of the target.
Result<std::string> copy_selected_keys(ParseCache& cache, const ParsedConfig& merged, const ParsedConfig& target,
                                       const PromotionRules& rules, const Deadline& deadline) {
  TRYV(merged.flatten());
  const KeyMatching documents = pair_documents(target.documents(), merged.documents(), rules);
  std::vector<KeyCopySpec> copied;
  for (std::size_t i = 0; i < merged.documents().size(); ++i) {
    const auto counterpart = documents.counterpart_document(KeyMatching::after, i);
    const PromotedDocument source(merged, i), old(target, counterpart);
    const auto selects = make_rule_aware_selector(rules.selected_keys, source, old);
    const auto is_chosen = [&](const FlatKeyValue& entry) { return selects(entry.key); };
    const KeyMatching matching(old.alone(), source.alone(), is_chosen, deadline, rules.name_normalizer());
    for (const std::string& key : keys_to_copy(source.keys(), is_chosen)) {
      const auto other = matching.counterpart_key(KeyMatching::after, 0, key);
      if (!counterpart && (i > 0 || !target.documents().empty()))
        return fail(errors::TargetMissingDocument{.key = key});
      if (!other) return fail(errors::TargetMissingListItem{.key = key});
      copied.push_back({.target_document_index = counterpart.value_or(0),
                        .target_key = *other,
                        .source_document_index = i,
                        .source_key = key});
    }
    for (const std::string& key : keys_to_copy(old.keys(), is_chosen)) {
      const auto other = matching.counterpart_key(KeyMatching::before, 0, key);
      if (other && !source.values.has_key_or_items(*other))
        copied.push_back({.target_document_index = counterpart.value_or(0), .target_key = key, .source_key = {}});
    }
  }
  if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
  return copy_keys(cache, target, merged, copied, deadline);
}

}  // namespace

std::optional<bool> PromotionRules::try_decide_specific(std::string_view key, std::string_view value) const {
  if (is_value_hidden && is_value_hidden(value)) return true;
  if (const auto decided = environment_specific_keys.try_match(key)) return decided;
  return is_secret ? std::optional(true) : std::nullopt;
}

bool PromotionRules::is_environment_specific(std::string_view key, std::string_view value) const {
  const std::optional<bool> decided = try_decide_specific(key, value);
  return decided ? *decided : classify_value(key, value) != ValueKind::ordinary;
}

bool PromotionRules::differs_by_environment(std::string_view key, std::string_view source_value,
                                            std::optional<std::string_view> target_value) const {
  if (source_value == target_value || environment_specific_keys.try_match(key) || is_legacy_spring_profile_key(key))
    return false;
  if (!target_value && key.starts_with("spring.config.activate.")) return false;  // it says where a document applies
  if (refers_to_environment(key, source_value, source_environment)) return true;
  // A text is promoted with the names and addresses that it has in the target already.
  std::optional<std::multiset<std::string_view>> known;
  const bool checks_addresses = target_value && (source_value.contains(' ') || source_value.contains('\n'));
  return any_value_word(source_value, [&](std::string_view word) {
    if (!refers_to_environment("", word, source_environment) &&
        !(checks_addresses && classify_value("", word) != ValueKind::ordinary))
      return false;
    if (!known) known = split_value_words(target_value.value_or(""));
    return !known->contains(word);
  });
}

bool PromotionRules::names_source(std::string_view value) const {
  return any_value_word(value,
                        [&](std::string_view word) { return refers_to_environment("", word, source_environment); });
}

bool PromotionRules::mentions_source_or_target_environment(std::string_view key, std::string_view value) const {
  return refers_to_environment(key, value, source_environment) || refers_to_environment(key, value, target_environment);
}

bool PromotionRules::is_force_promoted(std::string_view key, std::string_view value) const {
  return overwrite_keys.matches_key_or_parent_list(key) && !(is_value_hidden && is_value_hidden(value));
}

std::multiset<std::string_view> PromotionRules::find_portable_words(std::string_view key,
                                                                    std::string_view value) const {
  auto words = split_value_words(mentions_source_or_target_environment(key, value) ? "" : value);
  std::erase_if(words, [&](std::string_view word) {
    return classify_value("", word) != ValueKind::ordinary || mentions_source_or_target_environment("", word);
  });
  return words;
}

KeyMatching::NameNormalizer PromotionRules::name_normalizer() const {
  return [this](const FlatKeyValue& name) {
    const bool is_specific =
        classify_value(name.key, name.value) != ValueKind::ordinary && is_environment_specific(name.key, name.value);
    return is_specific ? std::string() : strip_environment_names(name.value, source_environment, target_environment);
  };
}

void TextPromotionResult::add_missing_key(std::string key, std::string source_value) {
  missing_keys.push_back(std::move(key));
  missing_key_values.push_back(std::move(source_value));
}

Result<TextPromotionResult> promote_config_text(ParseCache& cache, ConfigFormat format, std::string_view config_name,
                                                std::string_view source_content,
                                                std::optional<std::string_view> target_content,
                                                const PromotionRules& rules, const Deadline& deadline) {
  const std::string_view empty_document = format == ConfigFormat::json ? "{}" : "";
  const ParsedConfigPtr source = cache.get(format, source_content),
                        target = cache.get(format, target_content.value_or(empty_document));
  if (!can_flatten(format)) {
    if (!rules.selected_keys.empty()) return fail(errors::FormatHasNoKeysToPromote{.format = to_string(format)});
    TextPromotionResult promoted =
        promote_unstructured_text(config_name, *source, target_content ? target.get() : nullptr, rules, deadline);
    if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
    return promoted;
  }
  TRYV(source->flatten());
  TRYV(target->flatten());
  TRY(TextPromotionResult merged, TextPromoter(cache, *source, *target, rules, deadline).merge());
  if (rules.selected_keys.empty()) return merged;
  TRY(merged.content, copy_selected_keys(cache, *cache.get(format, merged.content), *target, rules, deadline));
  return merged;
}

}  // namespace cc
