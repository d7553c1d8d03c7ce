#include "documents/promote/promote_text.h"

#include <algorithm>
#include <utility>

#include "documents/diff/key_diff.h"
#include "documents/diff/key_matching.h"
#include "documents/edit/copy_keys.h"
#include "documents/edit/set_value.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/value_kind.h"
#include "documents/promote/environment_names.h"
#include "documents/promote/promote_unstructured.h"

namespace cc {
namespace {

// The words of an expression, a sentence or an embedded file, with its signs of comparison.
std::multiset<std::string_view> split_value_words(std::string_view value) {
  std::multiset<std::string_view> words;
  while (!value.empty()) {
    const std::size_t end = value.find_first_of(" \t\r\n,;=\"'`()[]{}<>|");
    if (end != 0 || value.front() == '<' || value.front() == '>') words.insert(value.substr(0, std::max(end, 1UZ)));
    value.remove_prefix(std::clamp(end, 1UZ, value.size()));
  }
  return words;
}

// The selected keys, as they are copied. A list is one key if all of it is selected, or if its items are plain values.
std::vector<std::string> keys_to_copy(const FlatKeyValues& keys, const KeyMatching::KeyPredicate& is_selected) {
  std::set<std::string_view> mixed_lists, seen;
  std::vector<std::string_view> selected;
  for (const FlatKeyValue& entry : keys) {
    if (is_selected(entry)) {
      selected.push_back(entry.key);
    } else {
      for (const std::size_t at : find_list_index_offsets(entry.key))
        mixed_lists.emplace(entry.key.data(), at);
    }
  }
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

// The key itself, or the values in its list.
ValuesByKey find_key_or_items(const ValuesByKey& values, const std::string& key) {
  if (const auto it = values.find(key); it != values.end()) return {*it};
  ValuesByKey parts;
  const std::string list = key + "[";
  for (auto at = values.lower_bound(list); at != values.end() && at->first.starts_with(list); ++at)
    if (find_list_index_offset(at->first, key.size()) == key.size()) parts.insert(*at);
  return parts;
}

// The value of a key, or the values of a list with commas between them.
std::optional<std::string> find_joined_value(const ValuesByKey& values, const std::string& key) {
  std::optional<std::string> items;
  for (const auto& [unused, value] : find_key_or_items(values, key))
    (items ? items->append(", ") : items.emplace()).append(value);
  return items;
}

// Decides which keys of two documents are environment-specific. The arguments must outlive it.
class EnvironmentKeyClassifier {
 public:
  EnvironmentKeyClassifier(const ValuesByKey& source_values, const ValuesByKey& target_values,
                           const PromotionRules& rules)
      : source_values_(source_values), target_values_(target_values), rules_(rules) {
    std::set<std::string> names, taken_rules;
    for (const ValuesByKey* values : {&source_values, &target_values}) {
      for (const auto& [key, value] : *values) {
        const std::string_view rule = enclosing_targeting_rule_key(key);
        if (rule.empty()) {
          if (might_be_specific(*values, key, value)) names.insert(group_name(*values, key));
        } else if (keeps_rule(rule, key, value)) {
          names.insert(group_name(*values, key));
          if (rules.is_force_promoted(rule, value) || rules.is_force_promoted(key, value))
            taken_rules.insert(group_name(*values, key));
          if (rules.is_value_hidden && rules.is_value_hidden(value)) locked_rules_.insert(group_name(*values, key));
        }
      }
    }
    for (const std::string& rule : taken_rules)
      if (!locked_rules_.contains(rule)) names.erase(rule);
    for (const ValuesByKey* values : {&source_values, &target_values}) {
      for (const auto& [key, value] : *values)
        if (names.contains(group_name(*values, key))) candidates_.emplace(key, value);
    }
  }

  // Whether the key may be specific in some item of its list. Such keys do not identify items.
  bool is_candidate(std::string_view key, std::string_view value) const { return candidates_.contains({key, value}); }

  // Judges a candidate and its counterpart; "" if one side lacks it. "db" is a host if the other side has
  // "db.example.com".
  bool is_specific(const std::string& source_key, const std::string& target_key) const {
    if (!enclosing_targeting_rule_key(source_key.empty() ? target_key : source_key).empty()) return true;
    const ValuesByKey source_parts = find_key_or_items(source_values_, source_key),
                      target_parts = find_key_or_items(target_values_, target_key);
    for (const auto& [key, value] : target_parts)
      if (is_specific_value(target_values_, key, value, source_key.empty() ? target_key : source_key)) return true;
    return std::ranges::any_of(source_parts, [&](const auto& part) {
      const auto other = target_parts.find(target_key + std::string(part.first.substr(source_key.size())));
      return is_specific_value(source_values_, part.first, part.second, part.first) ||
             rules_.differs_by_environment(part.first, part.second,
                                           other == target_parts.end() ? std::nullopt : std::optional(other->second));
    });
  }

  // Whether both values or lists have parts that are not specific, and these differ: [--db=HOST, --threads=4].
  bool has_portable_difference(const std::string& source_key, const std::string& target_key) const {
    const auto find_words = [&](const ValuesByKey& values, const std::string& name) {
      std::multiset<std::string_view> words;
      for (const auto& [key, value] : find_key_or_items(values, name))
        if (!is_specific_value(values, key, value, key)) words.merge(rules_.find_portable_words(key, value));
      return words;
    };
    const auto source = find_words(source_values_, source_key), target = find_words(target_values_, target_key);
    return !source.empty() && !target.empty() && source != target;
  }

 private:
  // The same for all items of a list, and for all parts of a rule.
  static std::string group_name(const ValuesByKey& values, std::string_view key) {
    const std::string_view rule = enclosing_targeting_rule_key(key);
    return strip_list_indexes(rule.empty() ? effective_key_name(values, std::string(key)) : std::string(rule));
  }

  // `display_key`: the name of the key in a preview, where list items have the indexes of the source.
  bool is_specific_value(const ValuesByKey& values, std::string_view key, std::string_view value,
                         std::string_view display_key) const {
    std::string name = effective_key_name(values, std::string(key));
    if (!rules_.environment_specific_keys.try_match(name).has_value() &&
        rules_.environment_specific_keys.try_match(key).has_value())
      name = key;
    return rules_.is_environment_specific(name, value) || rules_.keep_keys.matches_key_or_parent_list(display_key) ||
           rules_.environment_specific_keys.matches_key_or_parent_list(key);
  }

  bool might_be_specific(const ValuesByKey& values, std::string_view key, std::string_view value) const {
    if (is_specific_value(values, key, value, key)) return true;
    if (&values != &source_values_) return false;
    const auto other = target_values_.find(key);
    return rules_.differs_by_environment(key, value, std::nullopt) ||
           (other != target_values_.end() && rules_.differs_by_environment(key, value, other->second));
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

  const ValuesByKey &source_values_, &target_values_;
  const PromotionRules& rules_;
  std::set<std::string> locked_rules_;
  std::set<std::pair<std::string_view, std::string_view>> candidates_;
};

// Whether the patterns select the key, or another part of its rule in one of the documents.
std::function<bool(std::string_view)> make_rule_aware_selector(const KeyPatterns& patterns, const FlatKeyValues& first,
                                                               const FlatKeyValues& second) {
  std::set<std::string, std::less<>> rules;
  for (const FlatKeyValues* keys : {&first, &second})
    for (const FlatKeyValue& entry : *keys)
      if (const std::string_view rule = enclosing_targeting_rule_key(entry.key);
          !rule.empty() && patterns.matches_key_or_parent_list(entry.key))
        rules.emplace(rule);
  return [&patterns, rules = std::move(rules)](std::string_view key) {
    return patterns.matches_key_or_parent_list(key) || rules.contains(enclosing_targeting_rule_key(key));
  };
}

// The name of a document may contain that of its environment.
KeyMatching pair_documents(const FlatDocuments& target, const FlatDocuments& source, const PromotionRules& rules,
                           const Deadline& deadline) {
  const auto is_ignored = [&](const FlatKeyValue& entry) {
    return entry.key != "metadata.name" && rules.mentions_source_or_target_environment(entry.key, entry.value);
  };
  return {target, source, is_ignored, deadline, rules.name_normalizer()};
}

// A flag of flagd that has only some of its variants is invalid.
bool is_variant_of_removed_flag(const std::string& key, const ValuesByKey& source) {
  const std::size_t at = key.find(".variants.");
  return key.starts_with("flags.") && at != std::string::npos && !source.contains(key.substr(0, at) + ".state");
}

// The keys of names such as "orders-staging", without indexes. They identify all items of their list, although some are
// environment-specific.
std::set<std::string> find_environment_name_members(const FlatKeyValues& source, const FlatKeyValues& target,
                                                    const PromotionRules& rules) {
  std::set<std::string> members;
  for (const FlatKeyValues* keys : {&source, &target}) {
    for (const FlatKeyValue& entry : *keys)
      if (is_list_item_id_key(entry.key) && !rules.is_environment_specific(entry.key, entry.value) &&
          rules.mentions_source_or_target_environment("", entry.value))
        members.insert(strip_list_indexes(entry.key));
  }
  return members;
}

struct NewValue {
  std::size_t document = 0;
  std::string key, value;
};

// The text of the source, with the environment-specific values of the target.
class TextPromoter {
 public:
  TextPromoter(ConfigFormat format, const PromotionRules& rules, const Deadline& deadline)
      : format_(format), config_rules_(rules), rules_(rules), deadline_(deadline) {}

  Result<TextPromotionResult> merge(std::string_view source, std::string_view target) {
    TRY(const FlatDocuments source_documents, flatten_config(format_, source));
    TRY(const FlatDocuments target_documents, flatten_config(format_, target));
    const KeyMatching documents = pair_documents(target_documents, source_documents, rules_, deadline_);
    aliased_keys_ = find_aliased_keys(format_, source);
    for (std::size_t i = 0; i < source_documents.size(); ++i) {
      const auto counterpart = documents.counterpart_document(KeyMatching::after, i);
      select_document_patterns(i);
      add_document(i, {source_documents[i]}, counterpart.value_or(0),
                   {counterpart ? target_documents[*counterpart] : FlatDocument()});
    }
    for (std::size_t i = 0; i < target_documents.size(); ++i) {
      select_document_patterns(i);
      if (!documents.counterpart_document(KeyMatching::before, i)) TRYV(check_lost_document(target_documents[i]));
    }
    if (deadline_.is_expired()) return fail(errors::CopyingKeysTimedOut{});
    TRY(out_.content, copy_keys(format_, source, target, copied_, deadline_));
    for (const NewValue& entry : values_) {
      if (deadline_.is_expired()) return fail(errors::WritingValuesTimedOut{});
      TRY(out_.content, set_document_value(format_, out_.content, entry.document, entry.key, entry.value));
    }
    return std::move(out_);
  }

 private:
  void select_document_patterns(std::size_t document) {
    const std::string suffix = format_document_number_suffix(document);
    rules_.keep_keys = config_rules_.keep_keys_by_document.contains(suffix)
                           ? config_rules_.keep_keys_by_document.at(suffix)
                           : config_rules_.keep_keys;
    rules_.overwrite_keys = config_rules_.overwrite_keys_by_document.contains(suffix)
                                ? config_rules_.overwrite_keys_by_document.at(suffix)
                                : config_rules_.overwrite_keys;
  }

  // `source_documents` and `target_documents` have one document each.
  void add_document(std::size_t document, const FlatDocuments& source_documents, std::size_t counterpart,
                    const FlatDocuments& target_documents) {
    const FlatKeyValues &source = source_documents.front().keys, &target = target_documents.front().keys;
    const ValuesByKey source_values = index_by_key(source), target_values = index_by_key(target);
    const auto selects = make_rule_aware_selector(rules_.selected_keys, source, target);
    const auto is_chosen = [&](std::string_view key) { return rules_.selected_keys.empty() || selects(key); };
    const EnvironmentKeyClassifier specific(source_values, target_values, rules_);
    const auto is_candidate = [&](const FlatKeyValue& entry) { return specific.is_candidate(entry.key, entry.value); };
    std::set<std::string_view> target_rules;
    for (const FlatKeyValue& entry : target)
      target_rules.insert(enclosing_targeting_rule_key(entry.key));
    const std::set<std::string> names = find_environment_name_members(source, target, rules_);
    const auto is_ignored = [&](const FlatKeyValue& entry) {
      return is_candidate(entry) && !names.contains(strip_list_indexes(entry.key));
    };
    const KeyMatching matching(target_documents, source_documents, is_ignored, deadline_, rules_.name_normalizer());
    for (const FlatKeyValues* keys : {&source, &target}) {
      for (const FlatKeyValue& entry : *keys)
        for (const std::string_view key : {std::string_view(entry.key), enclosing_targeting_rule_key(entry.key)})
          if (!key.empty() && rules_.keep_keys.matches_key_or_parent_list(key))
            out_.matched_keep_keys.emplace_back(key);
    }
    std::set<std::string, std::less<>> handled;  // keys of the target
    std::set<std::string> decided;               // keys of the source about which the user decides
    for (const std::string& key : keys_to_copy(source, is_candidate)) {
      std::optional<std::string> target_key = matching.counterpart_key(KeyMatching::after, 0, key);
      if (target_key && !find_joined_value(target_values, *target_key)) target_key.reset();
      if (target_key) handled.insert(*target_key);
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
      const auto anchor = aliased_keys_.find({document, key});
      if (target_key && !is_named && rule.empty() && specific.has_portable_difference(key, *target_key)) {
        out_.conflicts.insert(key + format_document_number_suffix(document));
      } else if (target_key || is_named || (!rule.empty() && target_rules.contains(rule))) {
        copied_.push_back({.target_document_index = document,
                           .target_key = key,
                           .source_document_index = target_key ? counterpart : 0,
                           .source_key = target_key});
        out_.kept_keys.push_back(key + format_document_number_suffix(document));
      } else if (!is_placeholder_value(value) && (anchor == aliased_keys_.end() || !decided.contains(anchor->second))) {
        const bool is_secret = classify_value(effective_key_name(source_values, key), value) == ValueKind::secret;
        out_.add_missing_key(key + format_document_number_suffix(document),
                             is_secret ? std::string(kHiddenValuePlaceholder) : value);
        decided.insert(key);
      }
    }
    for (const std::string& from : keys_to_copy(target, is_candidate)) {
      const std::string key = matching.counterpart_key(KeyMatching::before, 0, from).value_or("");
      const auto is_handled = [&](std::size_t end) { return handled.contains(from.substr(0, end)); };
      if (key.empty() || find_joined_value(source_values, key) ||
          std::ranges::any_of(find_list_index_offsets(from), is_handled))
        continue;
      if (!is_chosen(key) || !specific.is_specific("", from)) continue;
      if (is_variant_of_removed_flag(key, source_values) && !rules_.keep_keys.matches_key_or_parent_list(key)) continue;
      const auto value = rules_.overrides.find(key + format_document_number_suffix(document));
      if (value == rules_.overrides.end() && enclosing_targeting_rule_key(key).empty() &&
          rules_.is_force_promoted(key, ""))
        continue;
      if (value == rules_.overrides.end() || value->second)
        copied_.push_back({.target_document_index = document,
                           .target_key = key,
                           .source_document_index = counterpart,
                           .source_key = from});
      if (!apply_override(document, key, source_values, target_values))
        out_.kept_keys.push_back(key + format_document_number_suffix(document));
    }
    // The user may also give values for other keys.
    for (const auto& [name, unused] : rules_.overrides) {
      const std::string suffix = format_document_number_suffix(document);
      if (out_.overridden_keys.contains(name) || !name.ends_with(suffix)) continue;
      const std::string key = name.substr(0, name.size() - suffix.size());
      if (is_chosen(key) && find_joined_value(source_values, key))
        apply_override(document, key, source_values, target_values);
    }
  }

  // Uses the value that the user gave for this key. Returns false if there is none.
  bool apply_override(std::size_t document, const std::string& key, const ValuesByKey& source_values,
                      const ValuesByKey& target_values) {
    const std::string name = key + format_document_number_suffix(document);
    const auto override_it = rules_.overrides.find(name);
    if (override_it == rules_.overrides.end()) return false;
    out_.overridden_keys.insert(name);
    if (!override_it->second) {
      if (find_joined_value(source_values, key))
        copied_.push_back({.target_document_index = document, .target_key = key, .source_key = {}});
      return true;
    }
    std::string value = *override_it->second;
    for (const ValuesByKey* keys : {&source_values, &target_values}) {
      const auto old = find_joined_value(*keys, key);
      if (rules_.encode_override && old && value == *override_it->second) value = rules_.encode_override(*old, value);
    }
    values_.push_back({.document = document, .key = key, .value = std::move(value)});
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

  ConfigFormat format_;
  const PromotionRules& config_rules_;
  PromotionRules rules_;  // of the current document
  const Deadline& deadline_;
  TextPromotionResult out_{};
  AliasTargetMap aliased_keys_;  // of the source
  std::vector<KeyCopySpec> copied_;
  std::vector<NewValue> values_;
};

// Copies the selected keys of `merged` into the text of the target.
Result<std::string> copy_selected_keys(ConfigFormat format, std::string_view merged, std::string_view target,
                                       const PromotionRules& rules, const Deadline& deadline) {
  TRY(const FlatDocuments source_documents, flatten_config(format, merged));
  TRY(const FlatDocuments target_documents, flatten_config(format, target));
  const KeyMatching documents = pair_documents(target_documents, source_documents, rules, deadline);
  std::vector<KeyCopySpec> copied;
  for (std::size_t i = 0; i < source_documents.size(); ++i) {
    const auto counterpart = documents.counterpart_document(KeyMatching::after, i);
    const FlatDocuments source_document{source_documents[i]},
        old{counterpart ? target_documents[*counterpart] : FlatDocument()};
    const auto selects = make_rule_aware_selector(rules.selected_keys, source_documents[i].keys, old.front().keys);
    const auto is_chosen = [&](const FlatKeyValue& entry) { return selects(entry.key); };
    const KeyMatching matching(old, source_document, is_chosen, deadline, rules.name_normalizer());
    for (const std::string& key : keys_to_copy(source_documents[i].keys, is_chosen)) {
      const auto other = matching.counterpart_key(KeyMatching::after, 0, key);
      if (!counterpart && (i > 0 || !target_documents.empty())) return fail(errors::TargetMissingDocument{.key = key});
      if (!other) return fail(errors::TargetMissingListItem{.key = key});
      copied.push_back({.target_document_index = counterpart.value_or(0),
                        .target_key = *other,
                        .source_document_index = i,
                        .source_key = key});
    }
    const ValuesByKey source_values = index_by_key(source_documents[i].keys);
    for (const std::string& key : keys_to_copy(old.front().keys, is_chosen)) {
      const auto other = matching.counterpart_key(KeyMatching::before, 0, key);
      if (other && !find_joined_value(source_values, *other))
        copied.push_back({.target_document_index = counterpart.value_or(0), .target_key = key, .source_key = {}});
    }
  }
  if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
  return copy_keys(format, target, merged, copied, deadline);
}

}  // namespace

bool PromotionRules::is_environment_specific(std::string_view key, std::string_view value) const {
  if (is_value_hidden && is_value_hidden(value)) return true;
  if (const auto decided = environment_specific_keys.try_match(key)) return *decided;
  return is_secret || classify_value(key, value) != ValueKind::ordinary;
}

bool PromotionRules::differs_by_environment(std::string_view key, std::string_view source_value,
                                            std::optional<std::string_view> target_value) const {
  if (environment_specific_keys.try_match(key) || is_legacy_spring_profile_key(key) || source_value == target_value)
    return false;
  if (!target_value && key.starts_with("spring.config.activate.")) return false;  // it says where a document applies
  if (refers_to_environment(key, source_value, source_environment)) return true;
  // A text is promoted with the names and addresses that it has in the target already.
  const auto known = split_value_words(target_value.value_or(""));
  const bool checks_addresses = target_value && source_value.find_first_of(" \n") != std::string_view::npos;
  return std::ranges::any_of(split_value_words(source_value), [&](std::string_view word) {
    return !known.contains(word) && (refers_to_environment("", word, source_environment) ||
                                     (checks_addresses && classify_value("", word) != ValueKind::ordinary));
  });
}

bool PromotionRules::names_source(std::string_view value) const {
  return std::ranges::any_of(split_value_words(value), [&](std::string_view word) {
    return refers_to_environment("", word, source_environment);
  });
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

Result<TextPromotionResult> promote_config_text(ConfigFormat format, std::string_view config_name,
                                                std::string_view source_content,
                                                std::optional<std::string_view> target_content,
                                                const PromotionRules& rules, const Deadline& deadline) {
  if (!can_flatten(format)) {
    if (!rules.selected_keys.empty()) return fail(errors::FormatHasNoKeysToPromote{.format = to_string(format)});
    TextPromotionResult promoted =
        promote_unstructured_text(format, config_name, source_content, target_content, rules, deadline);
    if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
    return promoted;
  }
  const std::string_view empty_document = format == ConfigFormat::json ? "{}" : "";
  TRY(TextPromotionResult merged,
      TextPromoter(format, rules, deadline).merge(source_content, target_content.value_or(empty_document)));
  if (rules.selected_keys.empty()) return merged;
  TRY(merged.content,
      copy_selected_keys(format, merged.content, target_content.value_or(empty_document), rules, deadline));
  return merged;
}

}  // namespace cc
