#include "documents/edit/copy_keys.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "documents/edit/key_editor.h"
#include "documents/formats/format.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_positions.h"
#include "documents/keys/parsed_config.h"

namespace cc {
namespace {

std::unexpected<Error> key_not_copyable_error(std::string_view key) {
  return fail(errors::KeyNotCopyable{.key = key});
}

// The keys that a document must have after the copies. It points into both texts.
class ExpectedKeys {
 public:
  explicit ExpectedKeys(const KeyIndex& target) : target_(&target), count_(target.keys().size()) {
    values_.reserve(count_);
    for (const FlatKeyValue& entry : target.keys())
      values_.push_back(&entry.value);
  }

  bool empty() const { return count_ == 0; }

  void apply(const KeyCopySpec& copy, const KeyIndex& source) {
    set(copy.target_key, nullptr);
    for (const FlatKeyValue* const item : target_->find_items(copy.target_key))
      set(item->key, nullptr);
    if (!copy.source_key) return;
    if (const FlatKeyValue* const itself = source.find(*copy.source_key)) set(copy.target_key, &itself->value);
    for (const FlatKeyValue* const item : source.find_items(*copy.source_key))
      set(copy.target_key + item->key.substr(copy.source_key->size()), &item->value);
  }

  // Returns nullopt if the keys are as expected. Otherwise it returns the first wrong one, or the first missing one.
  std::optional<std::string_view> find_difference(const KeyIndex& actual) const {
    std::optional<std::string_view> first;
    const auto note = [&](std::string_view key) { first = std::min(key, first.value_or(key)); };
    for (const FlatKeyValue& entry : actual.keys())
      if (const std::string* const value = find(entry.key); value == nullptr || *value != entry.value) note(entry.key);
    if (first || actual.keys().size() == count_) return first;
    for (const FlatKeyValue& entry : target_->keys())
      if (find(entry.key) != nullptr && actual.find(entry.key) == nullptr) note(entry.key);
    for (const auto& [key, value] : added_)
      if (value != nullptr && actual.find(key) == nullptr) note(key);
    return first;
  }

 private:
  const std::string* find(const std::string& key) const {
    if (const FlatKeyValue* const old = target_->find(key)) return values_[target_->position_of(*old)];
    const auto found = added_.find(key);
    return found == added_.end() ? nullptr : found->second;
  }

  void set(const std::string& key, const std::string* value) {
    const FlatKeyValue* const old = target_->find(key);
    const std::string*& slot = old != nullptr ? values_[target_->position_of(*old)] : added_[key];
    if (slot != nullptr) --count_;
    if (value != nullptr) ++count_;
    slot = value;
  }

  const KeyIndex* target_;
  std::size_t count_;
  std::vector<const std::string*> values_;  // for each key of the target; null if it is removed
  boost::unordered_flat_map<std::string, const std::string*> added_;
};

// Rejects changes that would also change another key, because of an anchor or a merge key.
Result<> verify_keys(const ParsedConfig& changed, const ParsedConfig& target, const ParsedConfig& source,
                     std::span<const KeyCopySpec> copies) {
  if (auto parsed = changed.flatten(); !parsed)
    return fail(std::move(parsed).error().with_context(errors::InvalidWithCopiedKeys{}));
  std::size_t count = target.documents().size();
  for (const KeyCopySpec& copy : copies)
    count = std::max(count, copy.target_document_index + 1);
  std::vector<ExpectedKeys> expected;
  expected.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    expected.emplace_back(target.index(i));
  for (const KeyCopySpec& copy : copies)
    expected[copy.target_document_index].apply(copy, source.index(copy.source_document_index));
  // A document without keys may or may not be counted.
  std::erase_if(expected, [](const ExpectedKeys& keys) { return keys.empty(); });
  auto next = expected.begin();
  for (std::size_t i = 0; i < changed.documents().size(); ++i) {
    if (changed.documents()[i].keys.empty()) continue;
    if (next == expected.end()) return key_not_copyable_error("");
    if (const auto key = (next++)->find_difference(changed.index(i))) return key_not_copyable_error(*key);
  }
  if (next != expected.end()) return key_not_copyable_error("");
  return {};
}

struct PendingCopy {
  const KeyCopySpec* spec = nullptr;
  const KeyLocation* from = nullptr;  // null for a removal, and if an alias repeats the key
};

// Collects the edits that can be made to one parsed text at once. The others are left for the next round, such as a key
// in a map that this one creates. So the number of rounds depends on the depth of the keys, not on their number.
class CopyRound {
 public:
  CopyRound(const IndexedDocument& target, const Document& source) : target_(target), source_(source) {}

  // `copies` are sorted: those with a source first, in its order.
  Result<> plan(std::span<const PendingCopy> copies) {
    std::vector<std::pair<PendingCopy, const KeyLocation*>> removals;
    std::vector<PendingCopy> additions;
    for (const PendingCopy& copy : copies) {
      const KeyLocation* const old = target_.find(copy.spec->target_document_index, copy.spec->target_key);
      if (old != nullptr && copy.spec->source_key) {
        TRYV(replace(copy, *old));
      } else if (old != nullptr) {
        removals.emplace_back(copy, old);
        removed_.insert(old);
      } else if (copy.from != nullptr) {  // Otherwise the caller checks that an alias repeats it in the result too.
        additions.push_back(copy);
      }
    }
    const std::size_t replacement_count = edits.size();
    for (const PendingCopy& copy : additions)
      TRYV(add(copy));
    // Removals wait, because they take away the neighbors of new keys, and the maps that these would have kept alive.
    const bool has_added = edits.size() != replacement_count;
    std::vector<const KeyLocation*> erased;
    for (const auto& [copy, old] : removals) {
      if (old->parent == nullptr) return key_not_copyable_error(copy.spec->target_key);
      if (has_added || is_inside(old, replaced_)) {
        deferred.push_back(copy);
      } else {
        erased.push_back(old);
      }
    }
    std::ranges::move(*erase_keys(target_.document, erased), std::back_inserter(edits));
    return {};
  }

  std::vector<TextEdit> edits;
  std::vector<PendingCopy> deferred;

 private:
  using Locations = boost::unordered_flat_set<const KeyLocation*>;

  static bool is_inside(const KeyLocation* key, const Locations& outer) {
    while (key != nullptr && !outer.contains(key))
      key = key->parent;
    return key != nullptr;
  }

  Result<> replace(const PendingCopy& copy, const KeyLocation& old) {
    auto edit = copy.from == nullptr ? std::nullopt
                                     : replace_value(target_.document, old, extract_literal(source_, *copy.from));
    if (!edit) return key_not_copyable_error(copy.spec->target_key);
    if (target_.document.slice(edit->range) == edit->replacement) return {};
    edits.push_back(*std::move(edit));
    replaced_.insert(&old);
    return {};
  }

  // Puts the key after the one that precedes it in its map of the source, and creates the maps that the target lacks.
  Result<> add(const PendingCopy& copy) {
    const std::size_t document = copy.spec->target_document_index;
    const std::string_view key = copy.spec->target_key, source_key = copy.from->key;
    InsertionPoint point;
    const KeyLocation* child = copy.from;
    for (;; child = child->parent) {
      if (child->name == nullptr) return defer_or_fail(copy);
      point.names.emplace(point.names.begin(), source_.slice({child->name->offset, child->name->range.end}));
      const std::string_view rest = source_key.substr(child->parent->key.size());
      if (!key.ends_with(rest)) return key_not_copyable_error(key);
      point.parent = target_.find(document, key.substr(0, key.size() - rest.size()));
      if (point.parent != nullptr) break;
      if (child->parent->parent != nullptr) continue;
      if (target_.document.roots.empty()) break;
      return key_not_copyable_error(key);
    }
    const std::string_view new_key = key.substr(0, key.size() - (source_key.size() - child->key.size()));
    if (is_inside(point.parent, replaced_) || is_inside(point.parent, removed_) || busy_.contains(point.parent) ||
        !new_keys_.emplace(document, new_key).second) {
      deferred.push_back(copy);
      return {};
    }
    if (point.parent != nullptr) point.previous = find_previous(*point.parent, *child);
    auto edit = insert_key(target_.document, point, extract_literal(source_, *copy.from));
    if (!edit) return key_not_copyable_error(key);
    if (!can_repeat_insertion(point, *edit)) busy_.insert(point.parent);
    edits.push_back(*std::move(edit));
    return {};
  }

  // An item of a list cannot be added, but another edit may bring it.
  Result<> defer_or_fail(const PendingCopy& copy) {
    if (edits.empty()) return key_not_copyable_error(copy.spec->target_key);
    deferred.push_back(copy);
    return {};
  }

  // Returns the child of `parent` that is the closest before `key` in the source, or else the last one.
  const KeyLocation* find_previous(const KeyLocation& parent, const KeyLocation& key) {
    if (parent.children().empty()) return nullptr;
    // The search ends where the last one in this map began.
    auto& [searched, previous] = searches_[{&parent, key.parent}];
    if (previous == nullptr)
      std::tie(searched, previous) = std::pair(key.parent->first_child, &parent.children().back());
    for (const KeyLocation* before = &key; before > searched;) {
      --before;
      const KeyLocation* const same = target_.find(
          parent.document_index, std::string(parent.key).append(before->key.substr(key.parent->key.size())));
      if (same == nullptr || same->parent != &parent) continue;
      previous = same;
      break;
    }
    searched = &key;
    return previous;
  }

  using LocationPair = std::pair<const KeyLocation*, const KeyLocation*>;

  const IndexedDocument& target_;
  const Document& source_;
  Locations replaced_, removed_;
  Locations busy_;  // maps that can get no further key in this round
  boost::unordered_flat_set<DocumentKey> new_keys_;
  // For a map of the target and one of the source: the last key that find_previous() was given, and its result.
  boost::unordered_flat_map<LocationPair, LocationPair> searches_;
};

// The result has no byte order mark.
Result<std::string> copy_in_tree(const ParsedConfig& target, const IndexedDocument& source,
                                 std::span<const KeyCopySpec> copies, const Deadline& deadline) {
  std::vector<PendingCopy> pending;
  pending.reserve(copies.size());
  for (const KeyCopySpec& copy : copies)
    pending.push_back({&copy, copy.source_key ? source.find(copy.source_document_index, *copy.source_key) : nullptr});
  std::unique_ptr<ParsedConfig> intermediate;
  for (const ParsedConfig* current = &target;; current = intermediate.get()) {
    std::ranges::stable_sort(
        pending, {}, [](const PendingCopy& copy) { return copy.from != nullptr ? copy.from->begin() : SIZE_MAX; });
    CopyRound round(current->indexed(), source.document);
    TRYV(round.plan(pending));
    const bool is_stuck = round.deferred.size() == pending.size();
    if (is_stuck) return key_not_copyable_error(pending.front().spec->target_key);
    std::string content = apply_edits(current->indexed().document.content, std::move(round.edits));
    pending = std::move(round.deferred);
    if (pending.empty()) return content;
    if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
    intermediate = std::make_unique<ParsedConfig>(target.format(), content);
    if (!intermediate->validate()) return content;  // the caller reports it
  }
}

}  // namespace

Result<std::string> copy_keys(ConfigFormat format, std::string_view target, std::string_view source,
                              std::span<const KeyCopySpec> keys, const Deadline& deadline) {
  ParseCache cache;
  return copy_keys(cache, *cache.get(format, target), *cache.get(format, source), keys, deadline);
}

Result<std::string> copy_keys(ParseCache& cache, const ParsedConfig& target, const ParsedConfig& source,
                              std::span<const KeyCopySpec> keys, const Deadline& deadline) {
  if (keys.empty()) return target.content();
  TRYV(target.flatten());
  TRYV(source.flatten());
  std::string changed;
  if (is_key_value_format(target.format())) {
    changed = apply_edits(target.document()->content, copy_lines(*target.document(), *source.document(), keys));
  } else {
    TRY(changed, copy_in_tree(target, source.indexed(), keys, deadline));
  }
  changed.insert(0, target.byte_order_mark());
  TRYV(verify_keys(*cache.get(target.format(), changed), target, source, keys));
  return changed;
}

AliasTargetMap find_aliased_keys(ConfigFormat format, std::string_view content) {
  return find_aliased_keys(ParsedConfig(format, content));
}

AliasTargetMap find_aliased_keys(const ParsedConfig& config) {
  AliasTargetMap repeated;
  if (config.format() != ConfigFormat::yaml || !might_have_yaml_aliases(config.content())) return repeated;
  const Result<Document>& document = config.document();
  if (!document) return repeated;
  boost::unordered_flat_map<const DocumentNode*, std::string> first_keys;
  for_each_key(*document, KeyWalk::expanded, [&](const KeyPosition& position) {
    if (!position.value->children.empty()) return;
    const auto [first, is_new] = first_keys.try_emplace(&position.value->definition(), position.path);
    if (!is_new) repeated.emplace(std::pair(position.document_index, std::string(position.path)), first->second);
  });
  return repeated;
}

}  // namespace cc
