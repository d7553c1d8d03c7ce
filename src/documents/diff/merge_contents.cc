// The keys decide what the result must be. The text comes from a merge by lines, which keeps comments and layout, and
// is accepted only if it has exactly those keys.
#include "documents/diff/merge_contents.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/text/text.h"
#include "documents/diff/key_diff.h"
#include "documents/diff/merge.h"
#include "documents/diff/text_conventions.h"
#include "documents/edit/copy_keys.h"
#include "documents/formats/format.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/parsed_config.h"

namespace cc {
namespace {

using MergeResult = std::expected<std::string, MergeConflict>;

// The index of a document, and a key in it. All items of a list belong to the key of the list.
using MergeKey = std::pair<std::size_t, std::string>;

// The keys of a text as they are written.
class MergeSide {
 public:
  // Returns nullopt if the text is invalid, and not empty.
  static std::optional<MergeSide> parse(ParsedConfigPtr config) {
    if (!config->content().empty() && !config->verbatim()) return std::nullopt;
    return MergeSide(std::move(config));
  }

  const ParsedConfig& config() const { return *config_; }
  std::string_view text() const { return config_->content(); }
  std::size_t document_count() const { return indexes_.size(); }

  // Returns the number of values that belong to the key.
  std::size_t count(const MergeKey& key) const {
    if (key.first >= indexes_.size()) return 0;
    std::size_t count = 0;
    for (const KeyIndex& index : indexes_[key.first])
      count += (index.find(key.second) != nullptr ? 1 : 0) + index.find_items(key.second).size();
    return count;
  }
  bool contains(const MergeKey& key) const { return count(key) != 0; }
  bool is_list(const MergeKey& key) const { return contains(key) && find(key.first, key.second) == nullptr; }

  // Adds the keys with a value that `other` lacks.
  void collect_own_keys(const MergeSide& other, std::set<MergeKey>& keys) const {
    for (std::size_t document = 0; document < indexes_.size(); ++document) {
      for (std::size_t part = 0; part < indexes_[document].size(); ++part) {
        for (const FlatKeyValue& entry : indexes_[document][part].keys()) {
          const FlatKeyValue* const same =
              document < other.indexes_.size() ? other.indexes_[document][part].find(entry.key) : nullptr;
          if (same == nullptr || same->value != entry.value || same->type != entry.type)
            keys.emplace(document, entry.key.substr(0, find_list_index_offset(entry.key)));
        }
      }
    }
  }

 private:
  explicit MergeSide(ParsedConfigPtr config) : config_(std::move(config)) {
    if (text().empty()) return;
    for (const FlatDocument& document : config_->verbatim()->documents)
      indexes_.push_back({KeyIndex(document.keys), KeyIndex(document.empty_maps)});
  }

  const FlatKeyValue* find(std::size_t document, std::string_view key) const {
    const auto& [keys, empty_maps] = indexes_[document];
    const FlatKeyValue* const found = keys.find(key);
    return found != nullptr ? found : empty_maps.find(key);
  }

  ParsedConfigPtr config_;
  std::vector<std::array<KeyIndex, 2>> indexes_;  // by document
};

std::set<MergeKey> find_changed_keys(const MergeSide& before, const MergeSide& after) {
  std::set<MergeKey> changed;
  before.collect_own_keys(after, changed);
  after.collect_own_keys(before, changed);
  return changed;
}

std::string to_display_key(const MergeKey& key) {
  return key.second + format_document_number_suffix(key.first);
}

// Counts how often each line occurs.
using LineCounts = boost::unordered_flat_map<std::string_view, std::size_t>;

LineCounts count_lines(std::string_view text, bool (*is_counted)(std::string_view line)) {
  LineCounts counts;
  for (const std::string_view line : split(text, '\n'))
    if (is_counted(line)) ++counts[line];
  return counts;
}

class ContentMerge {
 public:
  ContentMerge(ParseCache& cache, MergeSide base, MergeSide theirs, MergeSide ours, const Deadline& deadline)
      : cache_(cache),
        format_(base.config().format()),
        base_(std::move(base)),
        theirs_(std::move(theirs)),
        ours_(std::move(ours)),
        deadline_(deadline),
        their_keys_(find_changed_keys(base_, theirs_)),
        our_keys_(find_changed_keys(base_, ours_)),
        differing_keys_(find_changed_keys(theirs_, ours_)) {}

  MergeResult run(ContestedKeys rule) {
    MergeConflict conflict;
    bool are_all_lists = true;
    for (const MergeKey& key : our_keys_) {
      if (!their_keys_.contains(key) || !differing_keys_.contains(key)) continue;
      conflict.keys.push_back(to_display_key(key));
      are_all_lists =
          are_all_lists && base_.is_list(key) && theirs_.is_list(key) && ours_.is_list(key) && !renumbers_twice(key);
    }
    std::ranges::sort(conflict.keys);
    // Once documents have moved, an index no longer says which one a key is in.
    if (moves_documents(theirs_) || moves_documents(ours_)) {
      if (auto merged = merge_items()) return *std::move(merged);
      return std::unexpected(MergeConflict());
    }
    if (!conflict.keys.empty()) {
      if (auto merged = are_all_lists ? merge_items() : std::nullopt) return *std::move(merged);
      if (rule == ContestedKeys::conflict) return std::unexpected(std::move(conflict));
    }
    const std::string their_text = without_double_additions(theirs_), our_text = without_double_additions(ours_);
    std::erase_if(their_keys_, [&](const MergeKey& key) { return our_keys_.contains(key); });
    if (auto merged = merge_keys(their_text, our_text)) return *std::move(merged);
    return std::unexpected(std::move(conflict));
  }

 private:
  // Where the items have their indexes in the text, two changes of the length would leave a gap or an overlap.
  bool renumbers_twice(const MergeKey& key) const {
    const std::size_t size = base_.count(key);
    return format_ == ConfigFormat::properties && theirs_.count(key) != size && ours_.count(key) != size;
  }

  bool moves_documents(const MergeSide& side) const {
    if (std::max(base_.document_count(), side.document_count()) < 2) return false;
    const auto rows = diff_keys_unsorted(base_.config(), side.config(), deadline_);
    return base_.document_count() != side.document_count() || !rows ||
           std::ranges::any_of(*rows, [](const ChangedKey& row) { return row.key.starts_with("(document "); });
  }

  // Describes edits without the positions of items and documents, which the other side can shift.
  auto describe_edits(std::string_view before, std::string_view after) const {
    using Edit = std::tuple<std::string, std::string, std::optional<std::string>, std::optional<std::string>>;
    std::optional<std::multiset<Edit>> edits;
    const auto rows = diff_keys_unsorted(*cache_.get(format_, before), *cache_.get(format_, after), deadline_);
    if (!rows) return edits;
    edits.emplace();
    for (const ChangedKey& row : *rows) {
      const std::string key = strip_list_indexes(row.key.substr(0, row.key.find("(document ")));
      edits->emplace(key.substr(0, key.find_last_not_of(' ') + 1), row.item_name, row.before, row.after);
    }
    return edits;
  }

  // Merges by lines, and checks that the result differs from each side by just the edits of the other.
  std::optional<std::string> merge_items() const {
    auto merged = merge_lines(base_.text(), theirs_.text(), ours_.text());
    const auto their_edits = describe_edits(base_.text(), theirs_.text()),
               our_edits = describe_edits(base_.text(), ours_.text());
    if (!merged || !their_edits || !our_edits || !cache_.get(format_, *merged)->validate()) return std::nullopt;
    // An item that both sides have added, in different places, would be there twice.
    const bool repeats = std::ranges::any_of(*our_edits, [&](const auto& edit) { return their_edits->contains(edit); });
    if (!repeats && describe_edits(theirs_.text(), *merged) == our_edits &&
        describe_edits(ours_.text(), *merged) == their_edits)
      return merged;
    return std::nullopt;
  }

  bool allows_repeated_keys() const { return format_ == ConfigFormat::properties || format_ == ConfigFormat::env; }

  // Both sides may have moved the line of a key, to different places.
  bool repeats_a_key(std::string_view text) const {
    if (!allows_repeated_keys()) return false;
    const auto has_key = [](std::string_view line) { return !trim(line).empty() && !trim(line).starts_with('#'); };
    LineCounts repeated = count_lines(text, has_key);
    erase_if(repeated, [](const auto& line) { return line.second == 1; });
    if (repeated.empty()) return false;
    LineCounts theirs = count_lines(theirs_.text(), has_key), ours = count_lines(ours_.text(), has_key);
    return std::ranges::any_of(
        repeated, [&](const auto& line) { return line.second > std::max(theirs[line.first], ours[line.first]); });
  }

  // In doubt, a line has a comment.
  bool keeps_comments(const MergeSide& side) const {
    const auto has_comment = [](std::string_view line) { return line.contains('#') || trim(line).starts_with('!'); };
    return format_ == ConfigFormat::json ||
           count_lines(side.text(), has_comment) == count_lines(base_.text(), has_comment);
  }

  bool has_merged_keys(const std::optional<std::string>& text) const {
    const std::optional<MergeSide> merged = text ? MergeSide::parse(cache_.get(format_, *text)) : std::nullopt;
    const auto is_ours = [&](const MergeKey& key) { return our_keys_.contains(key); };
    return merged && merged->config().validate() && !repeats_a_key(*text) &&
           std::ranges::none_of(find_changed_keys(ours_, *merged), is_ours) &&
           std::ranges::all_of(find_changed_keys(theirs_, *merged), is_ours);
  }

  // Returns `text` with the values that `source` has for `keys`.
  std::optional<std::string> with_keys(const std::optional<std::string>& text, const MergeSide& source,
                                       const std::set<MergeKey>& keys) const {
    if (!text) return std::nullopt;
    std::vector<KeyCopySpec> copies;
    // Removals come first, because a new key may take the place of a map.
    for (const bool exists : {false, true}) {
      for (const MergeKey& key : keys) {
        if (source.contains(key) != exists) continue;
        copies.push_back({key.first, key.second, key.first, exists ? std::optional(key.second) : std::nullopt});
      }
    }
    Result<std::string> copied = copy_keys(cache_, *cache_.get(format_, *text), source.config(), copies, deadline_);
    return copied ? std::optional(*std::move(copied)) : std::nullopt;
  }

  // In formats that allow a key twice, the lines of both sides would stay, and a later edit of one would have no
  // effect. Their line stays, unless the values differ.
  std::string without_double_additions(const MergeSide& side) const {
    std::set<MergeKey> dropped;
    for (const MergeKey& key : our_keys_) {
      const bool is_double = their_keys_.contains(key) && !base_.contains(key);
      if (is_double && differing_keys_.contains(key) != (&side == &ours_)) dropped.insert(key);
    }
    std::string text(side.text());
    if (dropped.empty() || !allows_repeated_keys()) return text;
    return with_keys(text, base_, dropped).value_or(text);
  }

  // REQUIRES: No key is in both `their_keys_` and `our_keys_`.
  std::optional<std::string> merge_keys(std::string_view their_text, std::string_view our_text) const {
    auto merged = merge_lines(base_.text(), their_text, our_text, CompetingInsertions::keep_both);
    if (has_merged_keys(merged)) return merged;

    // Keys share a line, or a side has moved them. Once all three texts have the same keys, only the rest differs.
    const auto base_with_ours = with_keys(std::string(base_.text()), ours_, our_keys_);
    const auto base = with_keys(base_with_ours, theirs_, their_keys_);
    auto theirs = with_keys(std::string(theirs_.text()), ours_, our_keys_);
    auto ours = with_keys(std::string(ours_.text()), theirs_, their_keys_);
    if (base && theirs && ours) merged = merge_lines(*base, *theirs, *ours, CompetingInsertions::keep_both);
    if (has_merged_keys(merged)) return merged;

    // The text of one side will do if the other has changed nothing but keys.
    if (base_with_ours == ours_.text() && has_merged_keys(theirs)) return theirs;
    const auto base_with_theirs = with_keys(std::string(base_.text()), theirs_, find_changed_keys(base_, theirs_));
    if (base_with_theirs == theirs_.text() && has_merged_keys(ours)) return ours;
    // Both have changed the layout. One of them may be lost, but no comment.
    if (keeps_comments(ours_) && has_merged_keys(theirs)) return theirs;
    if (keeps_comments(theirs_) && has_merged_keys(ours)) return ours;
    return std::nullopt;
  }

  ParseCache& cache_;
  const ConfigFormat format_;
  const MergeSide base_, theirs_, ours_;
  const Deadline& deadline_;
  std::set<MergeKey> their_keys_, our_keys_;
  const std::set<MergeKey> differing_keys_;  // between the two sides
};

MergeResult merge_same_style(ConfigFormat format, std::string_view base, std::string_view theirs, std::string_view ours,
                             ContestedKeys contested, const Deadline& deadline) {
  if (!can_flatten(format)) {
    std::optional<std::string> merged = merge_lines(base, theirs, ours);
    if (merged && validate_syntax(format, *merged)) return *std::move(merged);
    return std::unexpected(MergeConflict{.line = find_conflicting_line(base, theirs, ours)});
  }
  ParseCache cache;
  const auto parse = [&](std::string_view text) { return MergeSide::parse(cache.get(format, text)); };
  auto base_side = parse(base), their_side = parse(theirs), our_side = parse(ours);
  if (!base_side || !their_side || !our_side) return std::unexpected(MergeConflict());
  MergeResult merged =
      ContentMerge(cache, *std::move(base_side), *std::move(their_side), *std::move(our_side), deadline).run(contested);
  if (!merged && merged.error().keys.empty())
    merged.error().line = find_conflicting_line(base, theirs, ours, CompetingInsertions::keep_both);
  return merged;
}

}  // namespace

MergeResult merge_contents(ConfigFormat format, std::string_view base, std::string_view theirs, std::string_view ours,
                           ContestedKeys contested, const Deadline& deadline) {
  if (theirs == base || theirs == ours) return std::string(ours);
  if (ours == base) return std::string(theirs);
  const UnifiedTexts unified = unify_text_conventions(base, ours, theirs);
  return merge_same_style(format, *unified.base, unified.target, unified.source, contested, deadline);
}

}  // namespace cc
