// The source and the base first get the target's environment-specific values, so that these are no differences. Then
// the target's own values are copied into the source's text. A merge by lines adds the rest: the target's comments,
// list items and documents. Without a base, or if the lines conflict, the merged keys and lines are written into the
// target's text instead. Either result is used only if its keys are as expected.
#include "documents/promote/promote_changes.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <tuple>
#include <utility>

#include <boost/unordered/unordered_flat_set.hpp>

#include "documents/diff/key_diff.h"
#include "documents/diff/merge.h"
#include "documents/diff/text_conventions.h"
#include "documents/edit/copy_keys.h"
#include "documents/keys/errors.h"
#include "documents/keys/parsed_config.h"
#include "documents/keys/value_kind.h"
#include "documents/promote/splice_lines.h"

namespace cc {
namespace {

struct Difference : ChangedKey {
  std::string path{}, document{};  // the parts of `key`; `path` is "" for a whole document or a line without a key
  std::string unit{};              // what is taken or kept as a whole: the key, its list or its rule
  bool is_item = false;            // `unit` is a list

  bool is_addition() const { return !before; }
  bool is_removal() const { return !after; }
  // Whether it is about an item of a list of maps. That of a move is not known.
  bool is_map_item() const { return is_item && !item_values.empty() && !item_values.back().key.ends_with(']'); }

  // Equal for the same edit of two texts. Only what is removed has the indexes of the old text.
  std::string signature() const {
    std::string text;
    const auto add = [&](const std::optional<std::string_view>& part) {
      if (part) text.append(std::to_string(part->size())).append(":").append(*part);
      text += ';';
    };
    add(after ? key : strip_list_indexes(path));
    add(after ? std::string_view() : item_name);
    add(kind == Kind::moved ? std::nullopt : std::optional<std::string_view>(before));
    add(after);
    return text;
  }
};
using Differences = std::vector<Difference>;
using Units = boost::unordered_flat_set<std::string>;

class ThreeWayMerge {
 public:
  // `decided` has the conflicts that are decided for the source.
  ThreeWayMerge(ParseCache& cache, ConfigFormat format, std::string_view target, const PromotionRules& rules,
                const std::set<std::string>& decided, const Deadline& deadline)
      : cache_(cache), format_(format), target_(target), rules_(rules), decided_(decided), deadline_(deadline) {}

  // Returns the merged text, and adds the conflicts to `out`. Discard both if the deadline has passed.
  std::string merge(std::string_view name, const std::optional<std::string>& base, const std::string& source,
                    TextPromotionResult& out) {
    const bool is_first = !base && !rules_.is_base_lost;
    const bool takes_config = rules_.overwrite_keys.matches(name) || decided_.contains(std::string(name));
    if (is_first && takes_config && !can_flatten(format_)) return source;
    const Differences differences = diff(target_, source);
    note_choices(differences, is_first);
    if (source == target_ || (source == base && taken_.empty())) return std::string(target_);
    const Units contested = is_first ? find_contested(source, differences) : Units();
    changed_.insert(contested.begin(), contested.end());
    Differences own_edits = base && *base != target_ ? diff(*base, source) : Differences();
    for (const Difference& row : differences)
      if (is_first && row.is_addition() && !contested.contains(row.unit) && !is_comment(row)) own_edits.push_back(row);
    const Differences& edits = base == target_ ? differences : own_edits;
    for (const Difference& row : edits) {
      source_edits_.insert(row.signature());
      note_changed(row);
    }
    const auto is_changed = [&](const Difference& row) { return rules_.is_base_lost || changed_.contains(row.unit); };
    Units kept;
    for (const Difference& row : differences) {
      if (is_source_edit(row)) continue;
      // Where both sides have changed a list, or the lines with one key, the merge by lines may succeed.
      const bool has_lines = (row.is_item || !can_flatten(format_)) && !contested.contains(row.unit);
      if (row.path.empty() || (is_changed(row) && has_lines)) continue;
      kept.insert(row.unit);
      if (is_changed(row) && is_selected(row) && !rules_.overrides.contains(row.unit)) out.conflicts.insert(row.unit);
    }
    const std::string merged =
        copy_values(target_, source, differences, [&](const Difference& row) { return kept.contains(row.unit); });
    Differences rest;
    const auto is_rest = [&](const Difference& row) { return !is_source_edit(row); };
    if (merged == source) {
      std::ranges::copy_if(differences, std::back_inserter(rest), is_rest);
    } else {
      rest = diff(target_, merged);
      std::erase_if(rest, std::not_fn(is_rest));
    }
    if (auto text = base ? merge_rest(*base, merged, rest) : std::nullopt) return *std::move(text);
    if (!rules_.is_base_lost) std::erase_if(rest, [&](const Difference& row) { return is_comment(row); });
    if (!rest.empty() && !rules_.is_base_lost && can_keep_beside(edits, rest)) {
      if (auto text = write_into_target(merged, rest)) return *std::move(text);
    }
    std::erase_if(rest, [&](const Difference& row) { return !is_selected(row); });
    if (takes_config && !can_flatten(format_)) return merged;
    if (rest.empty() || takes_config) return write_into_target(merged, {}).value_or(merged);
    if (rules_.keep_keys.matches(name)) {
      out.conflicts.clear();
      out.matched_keep_keys.emplace_back(name);
      return std::string(target_);
    }
    // To take a list of maps would take the addresses in it, too.
    std::erase_if(rest, [&](const Difference& row) {
      return row.path.empty() || row.is_map_item() || !is_changed(row) || rules_.keep_keys.matches(row.path);
    });
    for (const Difference& row : rest)
      out.conflicts.insert(row.unit);
    if (rest.empty()) out.conflicts.emplace(name);
    out.is_unmerged = true;
    return std::string(target_);
  }

 private:
  ParsedConfigPtr parse(std::string_view text) const { return cache_.get(format_, text); }

  Differences diff(std::string_view before, std::string_view after) const {
    Differences rows;
    auto changed_keys = diff_keys_unsorted(*parse(before), *parse(after), deadline_, rules_.name_normalizer());
    if (!changed_keys) return rows;
    rows.reserve(changed_keys->size());
    for (ChangedKey& changed : *changed_keys) {
      if (!can_flatten(format_) && changed.key == "line ends") continue;
      Difference& row = rows.emplace_back(Difference{std::move(changed)});
      if (row.key.starts_with(can_flatten(format_) ? "(document " : "line ")) continue;
      row.path = row.key.ends_with(')') ? row.key.substr(0, row.key.rfind(" (document ")) : row.key;
      row.document = row.key.substr(row.path.size());
      const std::string_view rule = can_flatten(format_) ? enclosing_targeting_rule_key(row.path) : "";
      row.is_item = can_flatten(format_) && rule.empty() && row.path.ends_with(']');
      row.unit = std::string(rule.empty() ? enclosing_list(row.path) : rule) + row.document;
    }
    return rows;
  }

  // "a[1].hosts" for "a[1].hosts[0]".
  static std::string_view enclosing_list(std::string_view key) {
    if (!key.ends_with(']')) return key;
    for (const std::size_t at : find_list_index_offsets(key))
      if (strip_list_indexes(key.substr(at)).empty()) return key.substr(0, at);
    return key;
  }

  // In XML and text, a comment is a difference like any other line.
  bool is_comment(const Difference& row) const {
    return !can_flatten(format_) && row.kind == ChangedKey::Kind::item_added_or_removed &&
           is_comment_line(format_, row.before.value_or(row.after.value_or("")));
  }

  // The keys, lists and rules that the text has, without indexes.
  Units list_units(std::string_view text) const {
    Units units;
    const ParsedConfigPtr config = parse(text);
    for (const FlatDocument& document : config->documents()) {
      for (const FlatKeyValue& entry : document.keys) {
        const std::string_view rule = enclosing_targeting_rule_key(entry.key);
        units.insert(rule.empty() ? strip_list_indexes(entry.key) : std::string(rule));
      }
    }
    return units;
  }

  // The units that both sides have, with different values.
  Units find_contested(std::string_view source, const Differences& rows) const {
    std::optional<Units> in_source, in_target;
    const auto have_both = [&](const std::string& unit) {
      if (!in_source) std::tie(in_source, in_target) = std::pair(list_units(source), list_units(target_));
      return in_source->contains(unit) && in_target->contains(unit);
    };
    Units contested;
    for (const Difference& row : rows) {
      const std::string_view rule = can_flatten(format_) ? enclosing_targeting_rule_key(row.path) : "";
      const bool is_part =
          rule.empty() ? row.is_item && have_both(strip_list_indexes(row.path)) : have_both(std::string(rule));
      if (!row.path.empty() && (is_part || (row.kind == ChangedKey::Kind::value_changed && row.before && row.after)))
        contested.insert(row.unit);
    }
    return contested;
  }

  // Whether `rest` is only what the target has in addition, and none of the source's `edits` may be meant to replace
  // it.
  bool can_keep_beside(const Differences& edits, const Differences& rest) const {
    Units own, added;
    for (const Difference& row : rest) {
      if (row.kind == ChangedKey::Kind::moved) continue;
      if (!row.is_removal()) return false;
      own.insert(row.unit);
    }
    for (const Difference& row : edits) {
      if (row.kind != ChangedKey::Kind::item_added_or_removed || is_comment(row)) continue;
      if (row.is_removal()) return false;
      added.insert(row.unit);
    }
    if (can_flatten(format_) || own.empty() || added.empty()) return true;
    // Nothing says what a line without a key stands for.
    return !own.contains("") && !added.contains("") &&
           std::ranges::none_of(added, [&](const std::string& unit) { return own.contains(unit); });
  }

  void note_changed(const Difference& row) {
    changed_.insert(row.unit);
    for (const std::size_t at : find_list_index_offsets(row.path))
      changed_.insert(row.path.substr(0, at) + row.document);
  }

  bool is_selected(const Difference& row) const { return selected_.contains(row.unit); }

  // Notes the units that the user selects, takes or sets.
  void note_choices(const Differences& rows, bool is_first) {
    for (const Difference& row : rows) {
      if (rules_.selected_keys.empty() || rules_.selected_keys.matches_key_or_parent_list(row.path))
        selected_.insert(row.unit);
      const auto own = rules_.overwrite_keys_by_document.find(row.document);
      const KeyPatterns& take = own == rules_.overwrite_keys_by_document.end() ? rules_.overwrite_keys : own->second;
      if (!take.matches_key_or_parent_list(row.path) && !decided_.contains(row.unit) &&
          !(is_first && rules_.named_keys.matches_key_or_parent_list(row.path)) &&
          !take.matches(row.unit.substr(0, row.unit.size() - row.document.size())) &&
          !(rules_.overrides.contains(row.unit) && (row.after || row.is_item)))
        continue;
      taken_.insert(row.unit);
      note_changed(row);
    }
  }

  bool is_source_edit(const Difference& row) const {
    return taken_.contains(row.unit) || (!source_edits_.empty() && source_edits_.contains(row.signature()));
  }

  // Gives `text` the values of `from` for those of the `rows` from `from` to `text` that are to be copied. Returns
  // `text` if that is not possible.
  std::string copy_values(std::string_view from, const std::string& text, const Differences& all_rows,
                          const std::function<bool(const Difference&)>& should_copy) const {
    std::vector<std::reference_wrapper<const Difference>> rows;
    for (const Difference& row : all_rows)
      if (!row.path.empty() && should_copy(row)) rows.emplace_back(row);
    if (rows.empty()) return text;
    if (!can_flatten(format_)) {
      const std::vector<std::string> none{"!*"};
      PromotionRules rules{.environment_specific_keys = KeyPatterns(none)};
      for (const Difference& row : rows)
        if (row.kind == ChangedKey::Kind::value_changed) rules.exact_keep_keys.insert(row.key);
      if (rules.exact_keep_keys.empty()) return text;
      auto copied = promote_config_text(cache_, format_, "", text, from, rules, deadline_);
      return copied ? std::move(copied->content) : text;
    }
    const ParsedConfigPtr old = parse(from), current = parse(text);
    if (old->documents().empty() || current->documents().empty()) return text;
    const KeyMatching matching(old->documents(), current->documents(), {}, deadline_, rules_.name_normalizer());
    std::vector<KeyCopySpec> copies;
    copies.reserve(rows.size());  // `copied_keys` points into it
    boost::unordered_flat_set<DocumentKey> copied_keys;
    for (const Difference& row : rows) {
      const KeyMatching::Side side = row.after ? KeyMatching::after : KeyMatching::before;
      const std::size_t document =
          row.document.empty() ? 0 : std::stoul(row.document.substr(row.document.rfind(' '))) - 1;
      const std::string key(enclosing_list(row.path));
      const auto other = document < (row.after ? current : old)->documents().size()
                             ? matching.counterpart_key(side, document, key)
                             : std::nullopt;
      if (!other) continue;
      const std::size_t other_document = *matching.counterpart_document(side, document);
      KeyCopySpec copy = row.after ? KeyCopySpec{document, key, other_document, other}
                                   : KeyCopySpec{other_document, *other, document, key};
      if (copied_keys.contains({copy.target_document_index, copy.target_key})) continue;
      if (!matching.counterpart_value(KeyMatching::after, copy.target_document_index, copy.target_key) &&
          !old->index(copy.source_document_index).has_key_or_items(*copy.source_key))
        copy.source_key.reset();
      const KeyCopySpec& added = copies.emplace_back(std::move(copy));
      copied_keys.emplace(added.target_document_index, added.target_key);
    }
    std::vector<KeyCopySpec> outermost;
    std::ranges::copy_if(copies, std::back_inserter(outermost), [&](const KeyCopySpec& copy) {
      return std::ranges::none_of(find_list_index_offsets(copy.target_key), [&](std::size_t at) {
        return copied_keys.contains({copy.target_document_index, std::string_view(copy.target_key).substr(0, at)});
      });
    });
    return copy_keys(cache_, *current, *old, outermost, deadline_).value_or(text);
  }

  // Whether `text` is valid, and differs from `merged` by just the rows in `rest`.
  bool differs_only_by(const std::string& text, const std::string& merged, const Differences& rest) const {
    const auto values = [&](const Differences& rows) {
      std::vector<std::pair<std::optional<std::string_view>, std::optional<std::string_view>>> all;
      for (const Difference& row : rows)
        if (!is_comment(row) && (row.kind != ChangedKey::Kind::moved || rest.empty()))
          all.emplace_back(row.before, row.after);
      std::ranges::sort(all);
      return all;
    };
    return parse(text)->validate() && values(diff(text, merged)) == values(rest);
  }

  static Units collect_units(const Differences& rows) {
    Units units;
    for (const Difference& row : rows)
      units.insert(row.unit);
    return units;
  }

  // Adds to `merged` what else the target has changed. Returns nullopt unless that undoes just the rows in `rest`.
  std::optional<std::string> merge_rest(const std::string& base, const std::string& merged,
                                        const Differences& rest) const {
    const Units units = collect_units(rest);
    const auto is_merged = [&](const Difference& row) { return !units.contains(row.unit); };
    auto text = merge_lines(copy_values(target_, base, diff(target_, base), is_merged), merged, target_,
                            CompetingInsertions::keep_both);
    return text && differs_only_by(*text, merged, rest) ? text : std::nullopt;
  }

  // Edits the target until it differs from `merged` by just the rows in `rest`, which it has in addition. Single values
  // come first, then lists, and then lines, because each step disturbs the layout more.
  std::optional<std::string> write_into_target(const std::string& merged, const Differences& rest) const {
    const Units units = collect_units(rest);
    const auto copy = [&](const std::string& text, const std::function<bool(const Difference&)>& should_copy) {
      return copy_values(merged, text, diff(merged, text), should_copy);
    };
    std::string text = copy(std::string(target_), [](const Difference& row) { return !row.is_item; });
    if (differs_only_by(text, merged, rest)) return text;
    // A list is copied as a whole, without the comments that it had.
    if (std::string lists = copy(text, [&](const Difference& row) { return !units.contains(row.unit); });
        lists != text) {
      std::string commented = splice_lines(format_, text, lists, TargetOnlyLines::drop);
      text = differs_only_by(commented, lists, {}) ? std::move(commented) : std::move(lists);
      if (differs_only_by(text, merged, rest)) return text;
    }
    for (const std::string& lines : {copy(text, [](const Difference&) { return true; }), merged}) {
      std::string spliced =
          splice_lines(format_, text, lines, rest.empty() ? TargetOnlyLines::drop : TargetOnlyLines::keep);
      if (differs_only_by(spliced, merged, rest)) return spliced;
    }
    return std::nullopt;
  }

  ParseCache& cache_;
  ConfigFormat format_;
  std::string_view target_;
  const PromotionRules& rules_;
  const std::set<std::string>& decided_;
  const Deadline& deadline_;
  boost::unordered_flat_set<std::string> source_edits_;  // their signatures
  Units selected_, taken_;
  Units changed_;  // also has the lists around them
};

}  // namespace

Result<TextPromotionResult> promote_config_changes(ParseCache& cache, ConfigFormat format, std::string_view config_name,
                                                   std::optional<std::string_view> base, std::string_view source,
                                                   std::string_view target, PromotionRules rules,
                                                   const Deadline& deadline) {
  const UnifiedTexts unified = unify_text_conventions(base, source, target);
  base = unified.base;
  source = unified.source;
  target = unified.target;
  rules.may_remove_documents = true;
  if (!can_flatten(format) && (rules.overrides.contains(config_name) || !rules.selected_keys.empty()))
    return promote_config_text(cache, format, config_name, source, target, rules, deadline);
  PromotionRules adapting = rules;
  adapting.selected_keys = {};
  adapting.overrides.clear();
  TRY(TextPromotionResult adapted, promote_config_text(cache, format, config_name, source, target, adapting, deadline));
  adapting.keep_keys = adapting.overwrite_keys = {};
  adapting.keep_keys_by_document = adapting.overwrite_keys_by_document = {};
  std::optional<std::string> adapted_base;
  if (base == target) {
    adapted_base = target;
  } else if (base) {
    auto promoted = promote_config_text(cache, format, config_name, *base, target, adapting, deadline);
    adapted_base = promoted ? std::move(promoted->content) : std::string(*base);
  }
  TextPromotionResult merged{.content = {}, .matched_keep_keys = std::move(adapted.matched_keep_keys)};
  // A decision can bring up another conflict: first keys, then lists, then the config.
  for (std::set<std::string> decided;;) {
    merged.content = ThreeWayMerge(cache, format, target, rules, decided, deadline)
                         .merge(config_name, adapted_base, adapted.content, merged);
    if (!rules.takes_conflicts || std::ranges::includes(decided, merged.conflicts) || deadline.is_expired()) break;
    decided.merge(std::exchange(merged.conflicts, {}));
    merged.is_unmerged = false;
  }
  if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
  TextPromotionResult result{.content = merged.content};
  if (merged.content == source && source != target && rules.overrides.empty() && rules.selected_keys.empty()) {
    result = adapted;  // It had the same arguments.
  } else if (merged.content != target || !rules.overrides.empty()) {
    TRY(result, promote_config_text(cache, format, config_name, merged.content, target, rules, deadline));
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
