#include "documents/promote/promote_unstructured.h"

#include <array>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "documents/diff/key_matching.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

// Neighbouring values with the same key, such as the servers of an upstream. They are kept together.
struct ValueRun {
  TextAssignment combined;  // from the first to the last
  std::string key;
  bool is_specific = false;
  bool is_identifier = false;         // whether it helps to pair its element
  const ValueRun* partner = nullptr;  // in the other text
};
using ValueRuns = std::vector<ValueRun>;

std::string_view join_views(std::string_view first, std::string_view last) {
  return {first.begin(), last.end()};
}

ValueRuns find_value_runs(ConfigFormat format, std::string_view content, const PromotionRules& rules) {
  ValueRuns runs;
  for (TextAssignment& value : extract_text_assignments(format, content)) {
    std::string key = value.parent_path + value.name;
    const bool is_specific = rules.is_environment_specific(key, value.value) ||
                             rules.keep_keys.matches_key_or_parent_list(key) || rules.overrides.contains(key);
    if (!runs.empty() && is_specific && runs.back().is_specific && runs.back().key == key &&
        runs.back().combined.indexed_parent_path == value.indexed_parent_path &&
        runs.back().combined.entry_text.data() + runs.back().combined.entry_text.size() == value.entry_text.data()) {
      TextAssignment& combined = runs.back().combined;
      combined.raw_value = join_views(combined.raw_value, value.raw_value);
      combined.value = join_views(combined.value, value.value);
      combined.entry_text = join_views(combined.entry_text, value.entry_text);
    } else {
      runs.push_back({.combined = std::move(value), .key = std::move(key), .is_specific = is_specific});
    }
  }
  return runs;
}

// The source's text with the target's environment-specific values.
class UnstructuredPromoter {
 public:
  UnstructuredPromoter(ConfigFormat format, std::string_view source, std::string_view target,
                       const PromotionRules& rules)
      : format_(format),
        rules_(rules),
        source_(source),
        source_runs_(find_value_runs(format, source, rules)),
        target_runs_(find_value_runs(format, target, rules)) {}

  TextPromotionResult merge(const Deadline& deadline) {
    const std::array<FlatDocuments, 2> flat = to_flat_documents();
    const auto is_ignored = [&](const FlatKeyValue& entry) { return !run_by_key_.at(&entry)->is_identifier; };
    const KeyMatching matching(flat[KeyMatching::before], flat[KeyMatching::after], is_ignored, deadline);
    for (const FlatKeyValue& entry : flat[KeyMatching::after].front().keys)
      if (const FlatKeyValue* const other = matching.counterpart_value(KeyMatching::after, 0, entry.key))
        link(*run_by_key_.at(&entry), *run_by_key_.at(other));
    for (ValueRun& run : source_runs_)
      if (!run.is_specific && run.partner == nullptr)
        run.is_specific = rules_.differs_by_environment(run.key, run.combined.value, std::nullopt);
    number_repeated_keys();
    for (const ValueRun& run : source_runs_)
      if (run.is_specific) resolve_specific_value(run);
    keep_target_only_values(matching);
    // At the same position, insertions come first.
    std::multimap<std::pair<const char*, bool>, Edit> sorted;
    for (Edit& edit : edits_) {
      const std::pair<const char*, bool> position(edit.old.data(), !edit.old.empty());
      sorted.emplace(position, std::move(edit));
    }
    const char* from = source_.data();
    for (const auto& [position, edit] : sorted) {
      if (edit.old.data() < from) continue;  // within an element that was removed
      out_.content.append(from, edit.old.begin()).append(edit.text);
      from = edit.old.data() + edit.old.size();
    }
    out_.content.append(from, source_.data() + source_.size());
    return std::move(out_);
  }

 private:
  struct Edit {
    std::string_view old;
    std::string text;
  };

  // Of the target and of the source. Elements and blocks are list items, and so are values whose name is repeated.
  std::array<FlatDocuments, 2> to_flat_documents() {
    const std::array<ValueRuns*, 2> sides{&target_runs_, &source_runs_};
    std::map<std::string_view, std::array<std::multiset<std::string_view>, 2>> values;  // by key and side
    for (const KeyMatching::Side side : {KeyMatching::before, KeyMatching::after}) {
      std::set<std::string> seen;
      for (const ValueRun& run : *sides[side]) {
        if (!seen.insert(run.combined.indexed_parent_path + run.combined.name).second) repeated_.insert(run.key);
        values[run.key][side].insert(run.combined.value);
      }
    }
    std::array<FlatDocuments, 2> flat{FlatDocuments(1), FlatDocuments(1)};
    for (const KeyMatching::Side side : {KeyMatching::before, KeyMatching::after}) {
      std::map<std::string, std::size_t> counts;
      FlatKeyValues& keys = flat[side].front().keys;
      keys.reserve(sides[side]->size());  // run_by_key_ points into it
      for (ValueRun& run : *sides[side]) {
        std::string key = run.combined.indexed_parent_path + run.combined.name;
        if (repeated_.contains(run.key)) key += fmt::format("[{}]", counts[key]++);
        // A key that each text has once identifies its element by itself. Another does if its values differ.
        const auto& [target_values, source_values] = values.at(run.key);
        const bool is_name = is_list_item_id_key(key),
                   is_unique = !is_name && target_values.size() == 1 && source_values.size() == 1;
        const auto varies = [](const auto& texts) { return !texts.empty() && *texts.begin() != *texts.rbegin(); };
        run.is_identifier =
            is_unique || ((is_name || varies(target_values) || varies(source_values)) && !run.is_specific &&
                          !rules_.mentions_source_or_target_environment(key, run.combined.value));
        keys.push_back({std::move(key), std::string(is_unique ? "" : run.combined.value)});
        run_by_key_[&keys.back()] = &run;
        if (rules_.keep_keys.matches_key_or_parent_list(run.key)) out_.matched_keep_keys.push_back(run.key);
      }
    }
    return flat;
  }

  // Of several lines with one name, an address is never the counterpart of an ordinary value.
  void link(ValueRun& source_run, ValueRun& other) {
    if (source_run.is_specific != other.is_specific && repeated_.contains(source_run.key)) return;
    if (!source_run.is_specific && !other.is_specific &&
        rules_.differs_by_environment(source_run.key, source_run.combined.value, other.combined.value)) {
      const auto words = rules_.find_portable_words(source_run.key, source_run.combined.value),
                 other_words = rules_.find_portable_words(other.key, other.combined.value);
      source_run.is_specific = words.empty() || other_words.empty() || words == other_words;
      if (!source_run.is_specific && !rules_.is_force_promoted(source_run.key, source_run.combined.value))
        out_.conflicts.insert(source_run.key);
    }
    source_run.is_specific = other.is_specific = source_run.is_specific || other.is_specific;
    source_run.partner = &other;
    other.partner = &source_run;
  }

  // So that the user can name each. If the target has more addresses of a key, and nothing else in their elements says
  // which is which, the user has to decide about all.
  void number_repeated_keys() {
    std::set<std::string_view> described;
    for (const ValueRun& run : target_runs_)
      if (!run.is_specific && !repeated_.contains(run.key)) described.insert(run.combined.indexed_parent_path);
    std::set<std::string> unclear;
    for (const ValueRun& run : target_runs_)
      if (run.is_specific && run.partner == nullptr && !described.contains(run.combined.indexed_parent_path))
        unclear.insert(run.key);
    std::map<std::string, std::vector<ValueRun*>> by_key;
    for (ValueRun& run : source_runs_)
      if (run.is_specific) by_key[run.key].push_back(&run);
    for (const auto& [key, runs] : by_key) {
      for (std::size_t i = 0; i < runs.size(); ++i) {
        if (runs.size() > 1) runs[i]->key += fmt::format("[{}]", i);
        if (unclear.contains(key)) runs[i]->partner = nullptr;
      }
      if (unclear.contains(key)) replaced_.insert(key);
    }
  }

  void resolve_specific_value(const ValueRun& run) {
    const ValueRun* const other = run.partner;
    const std::string value(run.combined.value);
    std::optional<std::string> before;
    if (other != nullptr) before = other->combined.value;
    if (const auto override_it = rules_.overrides.find(run.key); override_it != rules_.overrides.end()) {
      out_.overridden_keys.insert(run.key);
      if (!override_it->second) return edits_.push_back({run.combined.entry_text, ""});
      std::string text = *override_it->second;
      for (const std::string& old : {value, before.value_or("")})
        if (rules_.encode_override && text == *override_it->second) text = rules_.encode_override(old, text);
      edits_.push_back({run.combined.raw_value, format_replacement_value(format_, run.combined, text)});
    } else if (rules_.is_force_promoted(run.key, value)) {
      return;
    } else if (other != nullptr) {
      edits_.push_back({run.combined.raw_value, std::string(other->combined.raw_value)});
      out_.kept_keys.push_back(run.key);
    } else if (rules_.keep_keys.matches_key_or_parent_list(run.key)) {
      edits_.push_back({run.combined.entry_text, ""});
      out_.kept_keys.push_back(run.key);
    } else if (!is_placeholder_value(value)) {
      out_.add_missing_key(run.key, value);
    }
  }

  // What only the target has is inserted after the entry that precedes it there, or else after the last of its scope.
  void keep_target_only_values(const KeyMatching& matching) {
    std::map<std::string, const ValueRun*> anchors;
    for (const ValueRun& run : source_runs_)
      anchors[run.combined.indexed_parent_path] = &run;
    for (const ValueRun& run : target_runs_) {
      if (run.partner != nullptr) anchors[run.partner->combined.indexed_parent_path] = run.partner;
      if (run.partner != nullptr || !run.is_specific) continue;
      const auto parent = matching.counterpart_key(KeyMatching::before, 0, run.combined.indexed_parent_path);
      const auto anchor = parent ? anchors.find(*parent) : anchors.end();
      if (anchor == anchors.end() || replaced_.contains(run.key) ||
          rules_.is_force_promoted(run.key, run.combined.value))
        continue;
      const std::string_view before = anchor->second->combined.entry_text, entry = run.combined.entry_text;
      const bool needs_newline = format_ != ConfigFormat::xml && !entry.starts_with('\n') && !entry.starts_with('\r');
      edits_.push_back({before.substr(before.size()), (needs_newline ? "\n" : "") + std::string(entry)});
      out_.kept_keys.push_back(run.key);
    }
  }

  ConfigFormat format_;
  const PromotionRules& rules_;
  std::string_view source_;
  ValueRuns source_runs_, target_runs_;
  std::map<const FlatKeyValue*, ValueRun*> run_by_key_;
  std::set<std::string> repeated_;  // keys that occur several times in one element or block
  std::set<std::string> replaced_;  // keys whose values in the target give way to those that the user sets
  std::vector<Edit> edits_;
  TextPromotionResult out_{};
};

// The attributes that name an element are part of its keys, so that they cannot be kept as values are.
bool has_element_named_after_source(std::string_view xml, std::string_view target, const PromotionRules& rules) {
  for (const std::string_view attribute : {" name=", " id=", " key="}) {
    for (std::size_t at = 0; (at = xml.find(attribute, at)) < xml.size() && (at += attribute.size()) < xml.size();) {
      const std::string_view quoted = xml.substr(at, std::min<std::size_t>(xml.find(xml[at], at + 1) - at + 1, 200));
      if (rules.differs_by_environment("", quoted, std::nullopt) && !target.contains(quoted)) return true;
    }
  }
  return false;
}

}  // namespace

TextPromotionResult promote_unstructured_text(ConfigFormat format, std::string_view config_name,
                                              std::string_view source_content,
                                              std::optional<std::string_view> target_content,
                                              const PromotionRules& rules, const Deadline& deadline) {
  const std::string key(config_name);
  TextPromotionResult result{.content = std::string(source_content)};
  if (rules.keep_keys.matches(config_name)) result.matched_keep_keys.push_back(key);
  if (const auto value = rules.overrides.find(config_name); value != rules.overrides.end()) {
    result.overridden_keys.insert(key);
    result.is_config_omitted = !value->second;
    result.content = value->second.value_or("");
    return result;
  }
  const bool is_credential = rules.is_secret || is_credential_file(config_name, source_content) ||
                             (target_content && is_credential_file(config_name, *target_content));
  if (result.matched_keep_keys.empty() &&
      !rules.environment_specific_keys.try_match(config_name).value_or(is_credential)) {
    result = UnstructuredPromoter(format, source_content, target_content.value_or(""), rules).merge(deadline);
    if (format == ConfigFormat::xml && result.missing_keys.empty() && !rules.overwrite_keys.matches(config_name) &&
        has_element_named_after_source(result.content, target_content.value_or(""), rules))
      result.conflicts.insert(key);
    return result;
  }
  if (rules.is_force_promoted(config_name, source_content)) return result;
  if (target_content) {
    result.content = *target_content;
    result.kept_keys.push_back(key);
  } else if (result.matched_keep_keys.empty()) {
    result.add_missing_key(key, std::string(kHiddenValuePlaceholder));
  } else {
    result.is_config_omitted = true;
  }
  return result;
}

}  // namespace cc
