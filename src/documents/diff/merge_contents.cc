// The keys decide what the result must be. The text comes from a merge by lines, which keeps comments and layout, and
// is accepted only if it has exactly those keys.
#include "documents/diff/merge_contents.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <boost/algorithm/string/replace.hpp>

#include "base/text/text.h"
#include "documents/diff/key_diff.h"
#include "documents/diff/merge.h"
#include "documents/edit/copy_keys.h"
#include "documents/formats/format.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/verbatim_keys.h"

namespace cc {
namespace {

using MergeResult = std::expected<std::string, MergeConflict>;

// The index of a document, and a key in it. All items of a list belong to the key of the list.
using MergeKey = std::pair<std::size_t, std::string>;
using MergeValue = std::set<std::tuple<std::string, std::string, FlatValueType>>;
using MergeValues = std::map<MergeKey, MergeValue>;

struct MergeSide {
  std::string_view text;
  MergeValues values{};
  std::size_t document_count = 0;

  const MergeValue& find(const MergeKey& key) const {
    static const MergeValue kAbsent;
    const auto found = values.find(key);
    return found == values.end() ? kAbsent : found->second;
  }
};

std::optional<MergeSide> parse_merge_side(ConfigFormat format, std::string_view text) {
  MergeSide side{.text = text};
  if (text.empty()) return side;
  const auto flat = flatten_verbatim(format, text);
  if (!flat) return std::nullopt;
  for (const FlatDocument& document : flat->documents) {
    for (const FlatKeyValues* const entries : {&document.keys, &document.empty_maps}) {
      for (const FlatKeyValue& entry : *entries) {
        const MergeKey key{side.document_count, entry.key.substr(0, find_list_index_offset(entry.key))};
        side.values[key].emplace(entry.key, entry.value, entry.type);
      }
    }
    ++side.document_count;
  }
  return side;
}

std::set<MergeKey> find_changed_keys(const MergeSide& before, const MergeSide& after) {
  std::set<MergeKey> changed;
  for (const MergeSide* const side : {&before, &after}) {
    for (const auto& [key, value] : side->values) {
      if (before.find(key) != after.find(key)) changed.insert(key);
    }
  }
  return changed;
}

std::string to_display_key(const MergeKey& key) {
  return key.second + format_document_number_suffix(key.first);
}

std::multiset<std::string_view> collect_lines(std::string_view text) {
  const auto lines = split(text, '\n');
  return {lines.begin(), lines.end()};
}

class ContentMerge {
 public:
  ContentMerge(ConfigFormat format, MergeSide base, MergeSide theirs, MergeSide ours, const Deadline& deadline)
      : format_(format),
        base_(std::move(base)),
        theirs_(std::move(theirs)),
        ours_(std::move(ours)),
        deadline_(deadline),
        their_keys_(find_changed_keys(base_, theirs_)),
        our_keys_(find_changed_keys(base_, ours_)) {}

  MergeResult run(ContestedKeys rule) {
    MergeConflict conflict;
    bool are_all_lists = true;
    for (const MergeKey& key : our_keys_) {
      if (!their_keys_.contains(key) || theirs_.find(key) == ours_.find(key)) continue;
      conflict.keys.push_back(to_display_key(key));
      are_all_lists =
          are_all_lists && is_list(base_, key) && is_list(theirs_, key) && is_list(ours_, key) && !renumbers_twice(key);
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
  static bool is_list(const MergeSide& side, const MergeKey& key) {
    const MergeValue& value = side.find(key);
    return !value.empty() && std::get<0>(*value.begin()) != key.second;
  }

  // Where the items have their indexes in the text, two changes of the length would leave a gap or an overlap.
  bool renumbers_twice(const MergeKey& key) const {
    const std::size_t size = base_.find(key).size();
    return format_ == ConfigFormat::properties && theirs_.find(key).size() != size && ours_.find(key).size() != size;
  }

  bool moves_documents(const MergeSide& side) const {
    if (std::max(base_.document_count, side.document_count) < 2) return false;
    const auto rows = diff_keys(format_, base_.text, format_, side.text, deadline_);
    return base_.document_count != side.document_count || !rows ||
           std::ranges::any_of(*rows, [](const ChangedKey& row) { return row.key.starts_with("(document "); });
  }

  // Describes edits without the positions of items and documents, which the other side can shift.
  auto describe_edits(std::string_view before, std::string_view after) const {
    using Edit = std::tuple<std::string, std::string, std::optional<std::string>, std::optional<std::string>>;
    std::optional<std::multiset<Edit>> edits;
    const auto rows = diff_keys(format_, before, format_, after, deadline_);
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
    auto merged = merge_lines(base_.text, theirs_.text, ours_.text);
    const auto their_edits = describe_edits(base_.text, theirs_.text),
               our_edits = describe_edits(base_.text, ours_.text);
    if (!merged || !their_edits || !our_edits || !validate_syntax(format_, *merged)) return std::nullopt;
    // An item that both sides have added, in different places, would be there twice.
    const bool repeats = std::ranges::any_of(*our_edits, [&](const auto& edit) { return their_edits->contains(edit); });
    if (!repeats && describe_edits(theirs_.text, *merged) == our_edits &&
        describe_edits(ours_.text, *merged) == their_edits)
      return merged;
    return std::nullopt;
  }

  bool allows_repeated_keys() const { return format_ == ConfigFormat::properties || format_ == ConfigFormat::env; }

  // Both sides may have moved the line of a key, to different places.
  bool repeats_a_key(std::string_view text) const {
    if (!allows_repeated_keys()) return false;
    const auto merged = collect_lines(text), theirs = collect_lines(theirs_.text), ours = collect_lines(ours_.text);
    return std::ranges::any_of(merged, [&](std::string_view line) {
      return !trim(line).empty() && !trim(line).starts_with('#') &&
             merged.count(line) > std::max({std::size_t{1}, theirs.count(line), ours.count(line)});
    });
  }

  // In doubt, a line has a comment.
  bool keeps_comments(const MergeSide& side) const {
    const auto collect_comments = [](std::string_view text) {
      auto lines = collect_lines(text);
      std::erase_if(lines, [](std::string_view line) { return !line.contains('#') && !trim(line).starts_with('!'); });
      return lines;
    };
    return format_ == ConfigFormat::json || collect_comments(side.text) == collect_comments(base_.text);
  }

  bool has_merged_keys(const std::optional<std::string>& text) const {
    const std::optional<MergeSide> merged = text ? parse_merge_side(format_, *text) : std::nullopt;
    return merged && validate_syntax(format_, *text) && !repeats_a_key(*text) &&
           std::ranges::all_of(our_keys_, [&](const MergeKey& key) { return merged->find(key) == ours_.find(key); }) &&
           std::ranges::all_of(find_changed_keys(theirs_, *merged),
                               [&](const MergeKey& key) { return our_keys_.contains(key); });
  }

  // Returns `text` with the values that `source` has for `keys`.
  std::optional<std::string> with_keys(const std::optional<std::string>& text, const MergeSide& source,
                                       const std::set<MergeKey>& keys) const {
    if (!text) return std::nullopt;
    std::vector<KeyCopySpec> copies;
    // Removals come first, because a new key may take the place of a map.
    for (const bool exists : {false, true}) {
      for (const MergeKey& key : keys) {
        if (source.values.contains(key) != exists) continue;
        copies.push_back({key.first, key.second, key.first, exists ? std::optional(key.second) : std::nullopt});
      }
    }
    Result<std::string> copied = copy_keys(format_, *text, source.text, copies, deadline_);
    return copied ? std::optional(*std::move(copied)) : std::nullopt;
  }

  // In formats that allow a key twice, the lines of both sides would stay, and a later edit of one would have no
  // effect. Their line stays, unless the values differ.
  std::string without_double_additions(const MergeSide& side) const {
    std::set<MergeKey> dropped;
    for (const MergeKey& key : our_keys_) {
      const bool is_double = their_keys_.contains(key) && !base_.values.contains(key);
      if (is_double && (theirs_.find(key) == ours_.find(key)) == (&side == &ours_)) dropped.insert(key);
    }
    std::string text(side.text);
    if (dropped.empty() || !allows_repeated_keys()) return text;
    return with_keys(text, base_, dropped).value_or(text);
  }

  // REQUIRES: No key is in both `their_keys_` and `our_keys_`.
  std::optional<std::string> merge_keys(std::string_view their_text, std::string_view our_text) const {
    auto merged = merge_lines(base_.text, their_text, our_text, CompetingInsertions::keep_both);
    if (has_merged_keys(merged)) return merged;

    // Keys share a line, or a side has moved them. Once all three texts have the same keys, only the rest differs.
    const auto base_with_ours = with_keys(std::string(base_.text), ours_, our_keys_);
    const auto base = with_keys(base_with_ours, theirs_, their_keys_);
    auto theirs = with_keys(std::string(theirs_.text), ours_, our_keys_);
    auto ours = with_keys(std::string(ours_.text), theirs_, their_keys_);
    if (base && theirs && ours) merged = merge_lines(*base, *theirs, *ours, CompetingInsertions::keep_both);
    if (has_merged_keys(merged)) return merged;

    // The text of one side will do if the other has changed nothing but keys.
    if (base_with_ours == ours_.text && has_merged_keys(theirs)) return theirs;
    const auto base_with_theirs = with_keys(std::string(base_.text), theirs_, find_changed_keys(base_, theirs_));
    if (base_with_theirs == theirs_.text && has_merged_keys(ours)) return ours;
    // Both have changed the layout. One of them may be lost, but no comment.
    if (keeps_comments(ours_) && has_merged_keys(theirs)) return theirs;
    if (keeps_comments(theirs_) && has_merged_keys(ours)) return ours;
    return std::nullopt;
  }

  const ConfigFormat format_;
  const MergeSide base_, theirs_, ours_;
  const Deadline& deadline_;
  std::set<MergeKey> their_keys_, our_keys_;
};

// What an editor changes in a whole file without being asked.
struct TextStyle {
  static constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

  bool has_byte_order_mark = false, uses_crlf = false, ends_with_newline = false;
  bool operator==(const TextStyle&) const = default;

  // `inherited` applies where the text does not tell.
  static TextStyle of(std::string_view text, TextStyle inherited) {
    return {.has_byte_order_mark = text.empty() ? inherited.has_byte_order_mark : text.starts_with(kByteOrderMark),
            .uses_crlf = text.contains('\n') ? text.contains("\r\n") : inherited.uses_crlf,
            .ends_with_newline = text.empty() ? inherited.ends_with_newline : text.ends_with('\n')};
  }

  std::string apply(std::string_view text) const {
    const bool converts = of(text, *this).uses_crlf != uses_crlf;
    if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
    std::string styled = std::string(has_byte_order_mark && !text.empty() ? kByteOrderMark : "").append(text);
    if (converts) boost::replace_all(styled, uses_crlf ? "\n" : "\r\n", uses_crlf ? "\r\n" : "\n");
    if (ends_with_newline && !text.empty() && !text.ends_with('\n')) styled += uses_crlf ? "\r\n" : "\n";
    return styled;
  }
};

MergeResult merge_same_style(ConfigFormat format, std::string_view base, std::string_view theirs, std::string_view ours,
                             ContestedKeys contested, const Deadline& deadline) {
  if (!can_flatten(format)) {
    std::optional<std::string> merged = merge_lines(base, theirs, ours);
    if (merged && validate_syntax(format, *merged)) return *std::move(merged);
    return std::unexpected(MergeConflict{.line = find_conflicting_line(base, theirs, ours)});
  }
  auto base_side = parse_merge_side(format, base), their_side = parse_merge_side(format, theirs),
       our_side = parse_merge_side(format, ours);
  if (!base_side || !their_side || !our_side) return std::unexpected(MergeConflict());
  MergeResult merged =
      ContentMerge(format, *std::move(base_side), *std::move(their_side), *std::move(our_side), deadline)
          .run(contested);
  if (!merged && merged.error().keys.empty())
    merged.error().line = find_conflicting_line(base, theirs, ours, CompetingInsertions::keep_both);
  return merged;
}

}  // namespace

MergeResult merge_contents(ConfigFormat format, std::string_view base, std::string_view theirs, std::string_view ours,
                           ContestedKeys contested, const Deadline& deadline) {
  if (theirs == base || theirs == ours) return std::string(ours);
  if (ours == base) return std::string(theirs);
  const TextStyle old = TextStyle::of(base, TextStyle::of(theirs, {}));
  const TextStyle their = TextStyle::of(theirs, old), our = TextStyle::of(ours, old);
  if (their == old && our == old) return merge_same_style(format, base, theirs, ours, contested, deadline);
  const TextStyle style{
      .has_byte_order_mark = (our.has_byte_order_mark != old.has_byte_order_mark ? our : their).has_byte_order_mark,
      .uses_crlf = (our.uses_crlf != old.uses_crlf ? our : their).uses_crlf,
      .ends_with_newline = (our.ends_with_newline != old.ends_with_newline ? our : their).ends_with_newline};
  return merge_same_style(format, style.apply(base), style.apply(theirs), style.apply(ours), contested, deadline);
}

}  // namespace cc
