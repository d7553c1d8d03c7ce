// The source and the base first get the target's environment-specific values, so that these are no differences. Then
// the target's own values are copied into the source's text. A merge by lines adds the rest: the target's comments,
// list items and documents. It is used only if its keys are as expected.
#include "documents/promote/promote_changes.h"

#include <algorithm>
#include <tuple>

#include "documents/diff/key_diff.h"
#include "documents/diff/merge.h"
#include "documents/edit/copy_keys.h"
#include "documents/formats/format.h"
#include "documents/keys/errors.h"
#include "documents/keys/value_kind.h"

namespace cc {
namespace {

struct Difference : ChangedKey {
  std::string path{}, document{};  // the parts of `key`; `path` is "" for a whole document or a line without a key
  std::string unit{};              // what is taken or kept as a whole: the key, its list or its rule
  bool is_item = false;            // `unit` is a list

  // Equal for the same edit of two texts. Only what is removed has the indexes of the old text.
  auto signature() const {
    return std::tuple(after ? key : strip_list_indexes(path), after ? "" : item_name,
                      kind == Kind::moved ? std::nullopt : before, after);
  }
};
using Differences = std::vector<Difference>;

class ThreeWayMerge {
 public:
  ThreeWayMerge(ConfigFormat format, std::string_view target, const PromotionRules& rules, const Deadline& deadline)
      : format_(format), target_(target), rules_(rules), deadline_(deadline) {}

  // Returns the merged text, and adds the conflicts to `out`. Discard both if the deadline has passed.
  std::string merge(std::string_view name, const std::optional<std::string>& base, const std::string& source,
                    TextPromotionResult& out) {
    const Differences differences = diff(target_, source);
    const std::set<std::string> selected = note_choices(differences);
    if (source == target_ || (source == base && taken_.empty())) return std::string(target_);
    for (const Difference& row : base ? diff(*base, source) : Differences()) {
      source_edits_.insert(row.signature());
      note_changed(row);
    }
    const auto is_changed = [&](const Difference& row) { return !base || changed_.contains(row.unit); };
    std::set<std::string> kept;
    for (const Difference& row : without_source_edits(differences)) {
      // Where both sides have changed a list, or the lines with one key, the merge by lines may succeed.
      if (row.path.empty() || (is_changed(row) && (row.is_item || !can_flatten(format_)))) continue;
      kept.insert(row.unit);
      if (is_changed(row) && selected.contains(row.unit) && !rules_.overrides.contains(row.unit))
        out.conflicts.insert(row.unit);
    }
    std::string merged = keep_target_values(source, differences, [&](const auto& unit) { return kept.contains(unit); });
    Differences rest = without_source_edits(diff(target_, merged));
    if (auto text = base ? merge_rest(*base, merged, rest) : std::nullopt) return *std::move(text);
    std::erase_if(rest, [&](const Difference& row) { return !selected.contains(row.unit); });
    if (rest.empty() || rules_.overwrite_keys.matches(name)) return merged;
    if (rules_.keep_keys.matches(name)) {
      out.conflicts.clear();
      out.matched_keep_keys.emplace_back(name);
      return std::string(target_);
    }
    // To take a list of maps would take the addresses in it, too.
    std::erase_if(rest, [&](const Difference& row) {
      const bool is_map = row.is_item && !row.item_values.empty() && !row.item_values.back().key.ends_with(']');
      return row.path.empty() || is_map || !is_changed(row) || rules_.keep_keys.matches(row.path);
    });
    for (const Difference& row : rest)
      out.conflicts.insert(row.unit);
    if (rest.empty()) out.conflicts.emplace(name);
    out.is_unmerged = true;
    return std::string(target_);
  }

 private:
  Differences diff(std::string_view before, std::string_view after) const {
    Differences rows;
    for (ChangedKey& changed : diff_keys(format_, before, format_, after, deadline_, {}, rules_.name_normalizer())
                                   .value_or(std::vector<ChangedKey>())) {
      if (!can_flatten(format_) && changed.key == "line ends") continue;
      Difference& row = rows.emplace_back(Difference{std::move(changed)});
      if (row.key.starts_with(can_flatten(format_) ? "(document " : "line ")) continue;
      row.path = row.key.substr(0, row.key.rfind(" (document "));
      row.document = row.key.substr(row.path.size());
      const std::string_view rule = can_flatten(format_) ? enclosing_targeting_rule_key(row.path) : "";
      row.is_item = can_flatten(format_) && rule.empty() && row.path.ends_with(']');
      row.unit = std::string(rule.empty() ? enclosing_list(row.path) : rule) + row.document;
    }
    return rows;
  }

  // "a[1].hosts" for "a[1].hosts[0]".
  static std::string_view enclosing_list(std::string_view key) {
    for (const std::size_t at : find_list_index_offsets(key))
      if (strip_list_indexes(key.substr(at)).empty()) return key.substr(0, at);
    return key;
  }

  void note_changed(const Difference& row) {
    changed_.insert(row.unit);
    for (const std::size_t at : find_list_index_offsets(row.path))
      changed_.insert(row.path.substr(0, at) + row.document);
  }

  // Notes the units that the user takes or sets, and returns those that are selected.
  std::set<std::string> note_choices(const Differences& rows) {
    std::set<std::string> selected;
    for (const Difference& row : rows) {
      if (rules_.selected_keys.empty() || rules_.selected_keys.matches_key_or_parent_list(row.path))
        selected.insert(row.unit);
      const auto own = rules_.overwrite_keys_by_document.find(row.document);
      const KeyPatterns& take = own == rules_.overwrite_keys_by_document.end() ? rules_.overwrite_keys : own->second;
      if (!take.matches_key_or_parent_list(row.path) &&
          !take.matches(row.unit.substr(0, row.unit.size() - row.document.size())) &&
          !(rules_.overrides.contains(row.unit) && (row.after || row.is_item)))
        continue;
      taken_.insert(row.unit);
      note_changed(row);
    }
    return selected;
  }

  Differences without_source_edits(Differences rows) const {
    std::erase_if(rows, [&](const Difference& row) {
      return taken_.contains(row.unit) || source_edits_.contains(row.signature());
    });
    return rows;
  }

  // Undoes the `rows` from the target to `text` whose unit is to be kept, as far as that is possible.
  std::string keep_target_values(const std::string& text, Differences rows,
                                 const std::function<bool(const std::string&)>& should_keep) const {
    std::erase_if(rows, [&](const Difference& row) { return row.path.empty() || !should_keep(row.unit); });
    if (rows.empty()) return text;
    if (!can_flatten(format_)) {
      std::vector<std::string> keys, none{"!*"};
      for (const Difference& row : rows)
        if (row.kind == ChangedKey::Kind::value_changed) keys.push_back(row.key);
      const PromotionRules rules{.environment_specific_keys = KeyPatterns(none), .keep_keys = KeyPatterns(keys)};
      return promote_config_text(format_, "", text, target_, rules, deadline_)
          .value_or(TextPromotionResult{.content = text})
          .content;
    }
    const auto old = flatten_config(format_, target_), current = flatten_config(format_, text);
    if (!old || !current || old->empty() || current->empty()) return text;
    const KeyMatching matching(*old, *current, {}, deadline_, rules_.name_normalizer());
    std::map<std::pair<std::size_t, std::string>, KeyCopySpec> by_key;
    for (const Difference& row : rows) {
      const KeyMatching::Side side = row.after ? KeyMatching::after : KeyMatching::before;
      const std::size_t document =
          row.document.empty() ? 0 : std::stoul(row.document.substr(row.document.rfind(' '))) - 1;
      const std::string key(enclosing_list(row.path));
      const auto other =
          document < (row.after ? current : old)->size() ? matching.counterpart_key(side, document, key) : std::nullopt;
      if (!other) continue;
      const std::size_t other_document = *matching.counterpart_document(side, document);
      KeyCopySpec copy = row.after ? KeyCopySpec{document, key, other_document, other}
                                   : KeyCopySpec{other_document, *other, document, key};
      if (!matching.counterpart_value(KeyMatching::after, copy.target_document_index, copy.target_key) &&
          std::ranges::none_of((*old)[copy.source_document_index].keys,
                               [&, list = *copy.source_key + '['](auto& entry) { return entry.key.starts_with(list); }))
        copy.source_key.reset();
      by_key.emplace(std::pair(copy.target_document_index, copy.target_key), copy);
    }
    std::vector<KeyCopySpec> copies;
    for (const auto& [name, copy] : by_key) {
      const auto is_copied = [&](std::size_t at) { return by_key.contains({name.first, name.second.substr(0, at)}); };
      if (std::ranges::none_of(find_list_index_offsets(name.second), is_copied)) copies.push_back(copy);
    }
    return copy_keys(format_, text, target_, copies, deadline_).value_or(text);
  }

  // Adds to `merged` what else the target has changed. Returns nullopt unless that undoes just the rows in `rest`.
  std::optional<std::string> merge_rest(const std::string& base, const std::string& merged,
                                        const Differences& rest) const {
    std::set<std::string> units;
    for (const Difference& row : rest)
      units.insert(row.unit);
    auto text = merge_lines(
        keep_target_values(base, diff(target_, base), [&](const auto& unit) { return !units.contains(unit); }), merged,
        target_, CompetingInsertions::keep_both);
    const auto values = [](const Differences& rows) {
      std::multiset<std::pair<std::optional<std::string>, std::optional<std::string>>> all;
      for (const Difference& row : rows)
        if (row.kind != ChangedKey::Kind::moved) all.emplace(row.before, row.after);
      return all;
    };
    return text && validate_syntax(format_, *text) && values(diff(*text, merged)) == values(rest) ? text : std::nullopt;
  }

  ConfigFormat format_;
  std::string_view target_;
  const PromotionRules& rules_;
  const Deadline& deadline_;
  std::set<decltype(Difference().signature())> source_edits_;
  std::set<std::string> taken_, changed_;  // units; the latter also has the lists around them
};

}  // namespace

Result<TextPromotionResult> promote_config_changes(ConfigFormat format, std::string_view config_name,
                                                   std::optional<std::string_view> base, std::string_view source,
                                                   std::string_view target, PromotionRules rules,
                                                   const Deadline& deadline) {
  rules.may_remove_documents = true;
  if (!can_flatten(format) && (rules.overrides.contains(config_name) || !rules.selected_keys.empty()))
    return promote_config_text(format, config_name, source, target, rules, deadline);
  PromotionRules adapting = rules;
  adapting.selected_keys = {};
  adapting.overrides.clear();
  TRY(TextPromotionResult adapted, promote_config_text(format, config_name, source, target, adapting, deadline));
  adapting.keep_keys = adapting.overwrite_keys = {};
  adapting.keep_keys_by_document = adapting.overwrite_keys_by_document = {};
  std::optional<std::string> adapted_base;
  if (base) {
    auto promoted = promote_config_text(format, config_name, *base, target, adapting, deadline);
    adapted_base = promoted ? std::move(promoted->content) : std::string(*base);
  }
  TextPromotionResult merged{.content = {}, .matched_keep_keys = std::move(adapted.matched_keep_keys)};
  merged.content =
      ThreeWayMerge(format, target, rules, deadline).merge(config_name, adapted_base, adapted.content, merged);
  if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
  TextPromotionResult result{.content = merged.content};
  if (merged.content != target || !rules.overrides.empty()) {
    TRY(result, promote_config_text(format, config_name, merged.content, target, rules, deadline));
  }
  result.kept_keys = std::move(adapted.kept_keys);
  std::erase_if(result.kept_keys, [&](const std::string& key) {
    return result.overridden_keys.contains(key) ||
           !(rules.selected_keys.empty() ||
             rules.selected_keys.matches_key_or_parent_list(key.substr(0, key.rfind(" (document "))));
  });
  result.matched_keep_keys = std::move(merged.matched_keep_keys);
  result.conflicts.merge(merged.conflicts);
  result.is_unmerged = merged.is_unmerged;
  return result;
}

}  // namespace cc
