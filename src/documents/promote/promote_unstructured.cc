#include "documents/promote/promote_unstructured.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <fmt/format.h>

#include "documents/diff/key_matching.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

// Neighbouring values with the same key, such as the servers of an upstream. They are kept together.
struct ValueRun {
  const TextAssignment* first = nullptr;
  std::string_view raw_value{}, value{}, entry_text{};  // as in TextAssignment, from the first to the last
  std::string key;
  bool is_specific = false;
  bool is_identifier = false;         // whether it helps to pair its element
  bool is_repeated = false;           // its key occurs several times in some element or block
  const ValueRun* partner = nullptr;  // in the other text

  const std::string& parent() const { return first->indexed_parent_path; }
};
using ValueRuns = std::vector<ValueRun>;

std::string_view join_views(std::string_view first, std::string_view last) {
  return {first.begin(), last.end()};
}

bool is_kept(const PromotionRules& rules, const std::string& key) {
  if (rules.keep_keys.matches_key_or_parent_list(key)) return true;
  const auto& exact = rules.exact_keep_keys;
  return !exact.empty() && (exact.contains(key) ||
                            std::ranges::any_of(find_list_index_offsets(key),
                                                [&](std::size_t at) { return exact.contains(key.substr(0, at)); }));
}

ValueRuns find_value_runs(const ParsedConfig* config, const PromotionRules& rules) {
  ValueRuns runs;
  if (config == nullptr) return runs;
  runs.reserve(config->assignments().size());
  for (const TextAssignment& value : config->assignments()) {
    std::string key = value.parent_path + value.name;
    const std::optional<bool> decided = rules.try_decide_specific(key, value.value);
    const bool is_specific = (decided ? *decided : config->classify(value) != ValueKind::ordinary) ||
                             is_kept(rules, key) || rules.overrides.contains(key);
    if (!runs.empty() && is_specific && runs.back().is_specific && runs.back().key == key &&
        runs.back().parent() == value.indexed_parent_path && runs.back().entry_text.end() == value.entry_text.begin()) {
      ValueRun& run = runs.back();
      run.raw_value = join_views(run.raw_value, value.raw_value);
      run.value = join_views(run.value, value.value);
      run.entry_text = join_views(run.entry_text, value.entry_text);
    } else {
      runs.push_back({.first = &value,
                      .raw_value = value.raw_value,
                      .value = value.value,
                      .entry_text = value.entry_text,
                      .key = std::move(key),
                      .is_specific = is_specific});
    }
  }
  return runs;
}

// The source's text with the target's environment-specific values.
class UnstructuredPromoter {
 public:
  UnstructuredPromoter(const ParsedConfig& source, const ParsedConfig* target, const PromotionRules& rules)
      : format_(source.format()),
        rules_(rules),
        source_(source.content()),
        source_runs_(find_value_runs(&source, rules)),
        target_runs_(find_value_runs(target, rules)) {}

  TextPromotionResult merge(const Deadline& deadline) {
    const std::array<FlatDocuments, 2> flat = to_flat_documents();
    const KeyIndex source_keys(flat[KeyMatching::after].front().keys),
        target_keys(flat[KeyMatching::before].front().keys);
    const auto run_of = [&](const FlatKeyValue& entry) -> ValueRun& {
      return source_keys.has_element(entry) ? source_runs_[source_keys.position_of(entry)]
                                            : target_runs_[target_keys.position_of(entry)];
    };
    const auto is_ignored = [&](const FlatKeyValue& entry) { return !run_of(entry).is_identifier; };
    const KeyMatching matching(flat[KeyMatching::before], flat[KeyMatching::after], is_ignored, deadline);
    for (const FlatKeyValue& entry : source_keys.keys())
      if (const FlatKeyValue* const other = matching.counterpart_value(KeyMatching::after, 0, entry.key))
        link(run_of(entry), run_of(*other));
    for (ValueRun& run : source_runs_)
      if (!run.is_specific && run.partner == nullptr)
        run.is_specific = rules_.differs_by_environment(run.key, run.value, std::nullopt);
    number_repeated_keys();
    for (const ValueRun& run : source_runs_)
      if (run.is_specific) resolve_specific_value(run);
    keep_target_only_values(matching);
    // At the same position, insertions come first.
    std::ranges::stable_sort(edits_, {},
                             [](const Edit& edit) { return std::pair(edit.old.begin(), !edit.old.empty()); });
    const char* from = source_.data();
    for (const Edit& edit : edits_) {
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
    struct Occurrences {
      std::array<const ValueRun*, 2> first{};  // by side
      bool is_unique = true;                   // no text has the key twice
      bool varies = false;                     // some text has it with different values
      bool is_repeated = false;                // some element or block has it twice
    };
    boost::unordered_flat_map<std::string_view, Occurrences> by_key(source_runs_.size());
    for (const KeyMatching::Side side : {KeyMatching::before, KeyMatching::after}) {
      boost::unordered_flat_set<std::pair<std::string_view, std::string_view>> seen(sides[side]->size());
      for (const ValueRun& run : *sides[side]) {
        Occurrences& found = by_key[run.key];
        if (!seen.emplace(run.parent(), run.first->name).second) found.is_repeated = true;
        if (found.first[side] == nullptr) found.first[side] = &run;
        found.is_unique = found.is_unique && found.first[side] == &run;
        found.varies = found.varies || found.first[side]->value != run.value;
      }
    }
    std::array<FlatDocuments, 2> flat{FlatDocuments(1), FlatDocuments(1)};
    for (const KeyMatching::Side side : {KeyMatching::before, KeyMatching::after}) {
      boost::unordered_flat_map<std::string, std::size_t> counts;
      FlatKeyValues& keys = flat[side].front().keys;  // one for each run
      keys.reserve(sides[side]->size());
      for (ValueRun& run : *sides[side]) {
        const Occurrences& found = by_key.at(run.key);
        run.is_repeated = found.is_repeated;
        std::string key = run.parent() + run.first->name;
        if (run.is_repeated) key += fmt::format("[{}]", counts[key]++);
        // A key that each text has once identifies its element by itself. Another does if its values differ.
        const bool is_name = is_list_item_id_key(key),
                   is_unique = !is_name && found.is_unique && found.first[0] != nullptr && found.first[1] != nullptr;
        run.is_identifier = is_unique || ((is_name || found.varies) && !run.is_specific &&
                                          !rules_.mentions_source_or_target_environment(key, run.value));
        keys.push_back({std::move(key), std::string(is_unique ? "" : run.value)});
        if (is_kept(rules_, run.key)) out_.matched_keep_keys.push_back(run.key);
      }
    }
    return flat;
  }

  // Of several lines with one name, an address is never the counterpart of an ordinary value.
  void link(ValueRun& source_run, ValueRun& other) {
    if (source_run.is_specific != other.is_specific && source_run.is_repeated) return;
    if (!source_run.is_specific && !other.is_specific &&
        rules_.differs_by_environment(source_run.key, source_run.value, other.value)) {
      const auto words = rules_.find_portable_words(source_run.key, source_run.value),
                 other_words = rules_.find_portable_words(other.key, other.value);
      source_run.is_specific = words.empty() || other_words.empty() || words == other_words;
      if (!source_run.is_specific && !rules_.is_force_promoted(source_run.key, source_run.value))
        out_.conflicts.insert(source_run.key);
    }
    source_run.is_specific = other.is_specific = source_run.is_specific || other.is_specific;
    source_run.partner = &other;
    other.partner = &source_run;
  }

  // So that the user can name each. If the target has more addresses of a key, and nothing else in their elements says
  // which is which, the user has to decide about all.
  void number_repeated_keys() {
    boost::unordered_flat_set<std::string_view> undescribed;
    for (const ValueRun& run : target_runs_)
      if (run.is_specific && run.partner == nullptr) undescribed.insert(run.parent());
    for (const ValueRun& run : target_runs_)
      if (!run.is_specific && !run.is_repeated) undescribed.erase(run.parent());
    boost::unordered_flat_set<std::string_view> unclear;
    for (const ValueRun& run : target_runs_)
      if (run.is_specific && run.partner == nullptr && undescribed.contains(run.parent())) unclear.insert(run.key);
    boost::unordered_flat_map<std::string, std::vector<ValueRun*>> by_key;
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
    const std::string value(run.value);
    std::optional<std::string> before;
    if (other != nullptr) before = other->value;
    if (const auto override_it = rules_.overrides.find(run.key); override_it != rules_.overrides.end()) {
      out_.overridden_keys.insert(run.key);
      if (!override_it->second) return edits_.push_back({run.entry_text, ""});
      std::string text = *override_it->second;
      for (const std::string& old : {value, before.value_or("")})
        if (rules_.encode_override && text == *override_it->second) text = rules_.encode_override(old, text);
      const TextAssignment whole{.raw_value = run.raw_value, .value = run.value};
      edits_.push_back({run.raw_value, format_replacement_value(format_, whole, text)});
    } else if (rules_.is_force_promoted(run.key, value)) {
      return;
    } else if (other != nullptr) {
      edits_.push_back({run.raw_value, std::string(other->raw_value)});
      out_.kept_keys.push_back(run.key);
    } else if (is_kept(rules_, run.key)) {
      edits_.push_back({run.entry_text, ""});
      out_.kept_keys.push_back(run.key);
    } else if (!is_placeholder_value(value)) {
      out_.add_missing_key(run.key, value);
    }
  }

  // What only the target has is inserted after the entry that precedes it there, or else after the last of its scope.
  void keep_target_only_values(const KeyMatching& matching) {
    if (std::ranges::none_of(target_runs_,
                             [](const ValueRun& run) { return run.partner == nullptr && run.is_specific; }))
      return;
    boost::unordered_flat_map<std::string_view, const ValueRun*> anchors;
    for (const ValueRun& run : source_runs_)
      anchors[run.parent()] = &run;
    for (const ValueRun& run : target_runs_) {
      if (run.partner != nullptr) anchors[run.partner->parent()] = run.partner;
      if (run.partner != nullptr || !run.is_specific) continue;
      const auto parent = matching.counterpart_key(KeyMatching::before, 0, run.parent());
      const auto anchor = parent ? anchors.find(*parent) : anchors.end();
      if (anchor == anchors.end() || replaced_.contains(run.key) || rules_.is_force_promoted(run.key, run.value))
        continue;
      const std::string_view before = anchor->second->entry_text, entry = run.entry_text;
      const bool needs_newline = format_ != ConfigFormat::xml && !entry.starts_with('\n') && !entry.starts_with('\r');
      edits_.push_back({before.substr(before.size()), (needs_newline ? "\n" : "") + std::string(entry)});
      out_.kept_keys.push_back(run.key);
    }
  }

  ConfigFormat format_;
  const PromotionRules& rules_;
  std::string_view source_;
  ValueRuns source_runs_, target_runs_;
  boost::unordered_flat_set<std::string>
      replaced_;  // keys whose values in the target give way to those that the user sets
  std::vector<Edit> edits_;
  TextPromotionResult out_{};
};

// Calls `visit` with the quoted value of each attribute that names an element.
void for_each_element_name(std::string_view xml, const std::function<void(std::string_view)>& visit) {
  constexpr std::size_t kMaxSize = 200;
  for (std::size_t at = 0; (at = xml.find('=', at)) < xml.size() && ++at < xml.size();) {
    const std::string_view before = xml.substr(0, at), rest = xml.substr(at, kMaxSize);
    if (before.ends_with(" name=") || before.ends_with(" id=") || before.ends_with(" key="))
      visit(rest.substr(0, std::min(rest.find(rest[0], 1), kMaxSize) + 1));
  }
}

// The attributes that name an element are part of its keys, so that they cannot be kept as values are.
bool has_element_named_after_source(std::string_view xml, std::string_view target, const PromotionRules& rules) {
  boost::unordered_flat_set<std::string_view> names;
  for_each_element_name(xml, [&](std::string_view quoted) {
    if (rules.differs_by_environment("", quoted, std::nullopt)) names.insert(quoted);
  });
  // That leaves few names to be searched in the whole target.
  if (!names.empty()) for_each_element_name(target, [&](std::string_view quoted) { names.erase(quoted); });
  return std::ranges::any_of(names, [&](std::string_view quoted) { return !target.contains(quoted); });
}

}  // namespace

TextPromotionResult promote_unstructured_text(std::string_view config_name, const ParsedConfig& source,
                                              const ParsedConfig* target, const PromotionRules& rules,
                                              const Deadline& deadline) {
  const std::string_view source_content = source.content();
  const auto target_content = target != nullptr ? std::optional<std::string_view>(target->content()) : std::nullopt;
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
    result = UnstructuredPromoter(source, target, rules).merge(deadline);
    if (source.format() == ConfigFormat::xml && result.missing_keys.empty() &&
        !rules.overwrite_keys.matches(config_name) &&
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
