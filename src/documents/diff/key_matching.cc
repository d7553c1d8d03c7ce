#include "documents/diff/key_matching.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <tuple>
#include <utility>

#include <boost/container/small_vector.hpp>
#include <boost/container_hash/hash.hpp>

#include "documents/diff/common_subsequence.h"
#include "documents/formats/char_set.h"

namespace cc {
namespace {

constexpr std::size_t kUnpaired = SIZE_MAX;
// The members that identify an item; the first that it has counts.
constexpr std::array<std::string_view, 7> kIdentifierMembers{".id",     ".name",     ".key",          ".alert",
                                                             ".record", ".job_name", ".metadata.name"};

struct SubtreeValue {
  const FlatKeyValue* flat = nullptr;
  bool can_be_ignored = false;
};

// A list item or a document, with all values below it.
struct Subtree {
  std::string_view key{};
  std::span<const SubtreeValue> values{};
  const FlatDocument* document = nullptr;  // null for a list item
  std::size_t index = 0;                   // of a list item, as in its key
  std::size_t counterpart = kUnpaired;
  mutable std::optional<std::size_t> identity{};  // see SubtreeReader::identify()

  std::string_view member(const SubtreeValue& value) const {
    return std::string_view(value.flat->key).substr(key.size());
  }
};
using Subtrees = std::span<Subtree>;

// A collision only gives a worse pairing: the values of paired items are compared.
std::size_t hash_member(std::string_view member, std::string_view value) {
  std::size_t hash = std::hash<std::string_view>()(value);
  boost::hash_combine(hash, member.empty() ? 0 : std::hash<std::string_view>()(member));
  return hash;
}

std::size_t hash_value_of(const Subtree& tree, const SubtreeValue& entry) {
  return hash_member(tree.member(entry), entry.flat->value) * (2 * static_cast<std::size_t>(entry.flat->type) + 1);
}

std::size_t hash_all_values(const Subtree& tree) {
  std::size_t sum = 1;
  for (const SubtreeValue& entry : tree.values)
    sum += hash_value_of(tree, entry);
  return sum;
}

// Reads subtrees with the caller's functions. These are slow, so it asks them only about what decides a pairing.
class SubtreeReader {
 public:
  using Features = boost::container::small_vector<std::size_t, 16>;  // sorted and unique

  SubtreeReader(const KeyMatching::KeyPredicate& is_ignored, const KeyMatching::NameNormalizer& normalize_name)
      : is_ignored_(is_ignored), normalize_name_(normalize_name) {}

  bool ignores_values() const { return is_ignored_ != nullptr; }

  std::string_view name(const Subtree& tree) const {
    const FlatKeyValue* const member = find_name_member(tree);
    return member != nullptr ? std::string_view(member->value) : find_option_name(tree);
  }

  // Returns the hash of the identity, or 0 if there is none.
  std::size_t identify(const Subtree& tree) const {
    if (tree.identity) return *tree.identity;
    const FlatKeyValue* const member = find_name_member(tree);
    std::string text(member == nullptr ? find_option_name(tree) : member->value);
    if (member != nullptr && normalize_name_) text = normalize_name_(*member);
    if (tree.document != nullptr) {
      const FlatKeyValue* const kind = find(tree, "kind");
      text.append("\n").append(kind == nullptr ? "" : kind->value).append("\n");
      for (const std::string& expression : tree.document->profile_expressions)
        text.append(expression).append(",");
    }
    return tree.identity.emplace(text.empty() ? 0 : hash_member("=", text));
  }

  std::size_t hash_significant_values(const Subtree& tree) const {
    std::size_t sum = identify(tree) + 1;
    for (const SubtreeValue& entry : tree.values)
      if (is_significant(entry)) sum += hash_value_of(tree, entry);
    return sum;
  }

  // What similar subtrees have in common: their identity and values, and for documents also their keys.
  Features extract_features(const Subtree& tree) const {
    Features features;
    if (identify(tree) != 0) features.push_back(identify(tree));
    for (const SubtreeValue& entry : tree.values) {
      const std::string member = strip_list_indexes(tree.member(entry));
      if (is_significant(entry)) features.push_back(hash_member(member, entry.flat->value));
      if (tree.document != nullptr) features.push_back(hash_member(member, "\n"));
    }
    std::sort(features.begin(), features.end());
    features.erase(std::unique(features.begin(), features.end()), features.end());
    return features;
  }

 private:
  bool is_significant(const SubtreeValue& entry) const {
    return !entry.can_be_ignored || !is_ignored_ || !is_ignored_(*entry.flat);
  }

  const FlatKeyValue* find(const Subtree& tree, std::string_view member) const {
    for (const SubtreeValue& entry : tree.values)
      if (tree.member(entry) == member && !entry.flat->value.empty() && is_significant(entry)) return entry.flat;
    return nullptr;
  }

  const FlatKeyValue* find_name_member(const Subtree& tree) const {
    if (tree.document != nullptr) return find(tree, "metadata.name");
    if (is_scalar(tree)) return nullptr;
    for (const std::string_view member : kIdentifierMembers)
      if (const FlatKeyValue* const found = find(tree, member)) return found;
    return nullptr;
  }

  static bool is_scalar(const Subtree& tree) { return tree.values.size() == 1 && tree.member(tree.values[0]).empty(); }

  // Returns "--port" for the item "--port=80".
  static std::string_view find_option_name(const Subtree& tree) {
    if (tree.document != nullptr || !is_scalar(tree)) return {};
    static constexpr CharSet kSigns("=:/ ");
    const std::string_view text = tree.values[0].flat->value;
    const std::size_t end = kSigns.find_in(text);
    return end < text.size() && text[end] == '=' ? text.substr(0, end) : std::string_view();
  }

  const KeyMatching::KeyPredicate& is_ignored_;
  const KeyMatching::NameNormalizer& normalize_name_;
};

// Pairs the subtrees of two lists. Each step pairs what the steps before it have left.
class ListMatcher {
 public:
  ListMatcher(Subtrees old_items, Subtrees new_items, const SubtreeReader& reader)
      : old_(old_items), new_(new_items), reader_(reader) {}

  void pair() {
    if (old_.empty() || new_.empty()) return;
    if (old_.size() == 1 && new_.size() == 1) {
      if (old_[0].document != nullptr || reader_.name(old_[0]) == reader_.name(new_[0]) || !differ_in_identity(0, 0))
        link(0, 0);
      return;
    }
    pair_unmoved();
    pair_by(hash_all_values);
    pair_by([&](const Subtree& entry) { return reader_.hash_significant_values(entry); });
    pair_similar();
    pair_by([&](const Subtree& entry) { return reader_.identify(entry); });
    pair_replaced_values();
  }

 private:
  bool is_done() const { return pair_count_ == std::min(old_.size(), new_.size()); }

  void link(std::size_t i, std::size_t j) {
    if (old_[i].counterpart != kUnpaired || new_[j].counterpart != kUnpaired) return;
    old_[i].counterpart = j;
    new_[j].counterpart = i;
    ++pair_count_;
  }

  bool differ_in_identity(std::size_t i, std::size_t j) const {
    const std::size_t before = reader_.identify(old_[i]), after = reader_.identify(new_[j]);
    return before != 0 && after != 0 && before != after;
  }

  bool has_equal_values(std::size_t i, std::size_t j) const {
    const auto is_equal = [&](const SubtreeValue& a, const SubtreeValue& b) {
      return a.flat->value == b.flat->value && a.flat->type == b.flat->type && old_[i].member(a) == new_[j].member(b);
    };
    return std::ranges::equal(old_[i].values, new_[j].values, is_equal) ||
           hash_all_values(old_[i]) == hash_all_values(new_[j]);
  }

  // Of several equal items, those that keep their order belong together.
  void pair_unmoved() {
    std::size_t begin = 0, old_end = old_.size(), new_end = new_.size();
    for (; begin < old_end && begin < new_end && has_equal_values(begin, begin); ++begin)
      link(begin, begin);
    while (begin < old_end && begin < new_end && has_equal_values(old_end - 1, new_end - 1))
      link(--old_end, --new_end);
    if (is_done()) return;
    const auto hash_middle = [&](Subtrees items, std::size_t end) {
      std::vector<std::size_t> hashes(end - begin);
      std::ranges::transform(items.subspan(begin, end - begin), hashes.begin(), hash_all_values);
      return hashes;
    };
    const CommonElements common = find_common_subsequence(hash_middle(old_, old_end), hash_middle(new_, new_end));
    for (std::size_t i = 0, j = 0; j < common.in_b.size(); ++j) {
      if (!common.in_b[j]) continue;
      while (!common.in_a[i])
        ++i;
      link(begin + i++, begin + j);
    }
  }

  // Items with the same hash, other than 0, in their order.
  void pair_by(const std::function<std::size_t(const Subtree&)>& hash) {
    if (is_done()) return;
    boost::unordered_flat_map<std::size_t, std::size_t> first(old_.size() - pair_count_);  // that waits, by hash
    std::vector<std::size_t> next(old_.size());
    for (std::size_t i = old_.size(); i-- > 0;)
      if (old_[i].counterpart == kUnpaired)
        next[i] = std::exchange(first.try_emplace(hash(old_[i]), kUnpaired).first->second, i);
    for (std::size_t j = 0; j < new_.size(); ++j) {
      const std::size_t expected = new_[j].counterpart == kUnpaired ? hash(new_[j]) : 0;
      const auto found = expected == 0 ? first.end() : first.find(expected);
      if (found != first.end() && found->second != kUnpaired)
        link(std::exchange(found->second, next[found->second]), j);
    }
  }

  // If values are ignored, more than half of the others must be equal. Otherwise half of them is enough.
  void pair_similar() {
    if (is_done()) return;
    constexpr std::size_t kMaxOwners = 16;  // of each feature, so that the time is linear
    boost::unordered_flat_map<std::size_t, boost::container::small_vector<std::uint32_t, 2>> owners;
    std::vector<std::size_t> sizes(old_.size());
    for (std::size_t i = 0; i < old_.size(); ++i) {
      if (old_[i].counterpart != kUnpaired) continue;
      for (const std::size_t feature : reader_.extract_features(old_[i])) {
        ++sizes[i];
        if (auto& found = owners[feature]; found.size() < kMaxOwners) found.push_back(static_cast<std::uint32_t>(i));
      }
    }
    std::vector<std::tuple<bool, std::size_t, std::size_t, std::size_t>> candidates;  // sorted: the best first
    std::vector<std::size_t> common;  // an old item for each feature that it shares
    for (std::size_t j = 0; j < new_.size(); ++j) {
      if (new_[j].counterpart != kUnpaired) continue;
      const SubtreeReader::Features features = reader_.extract_features(new_[j]);
      common.clear();
      std::size_t usual = 0;  // features that so many items have that not all owners are known
      for (const std::size_t feature : features) {
        const auto found = owners.find(feature);
        if (found == owners.end()) continue;
        if (found->second.size() == kMaxOwners) {
          ++usual;
        } else {
          common.insert(common.end(), found->second.begin(), found->second.end());
        }
      }
      std::ranges::sort(common);
      for (auto run = common.begin(); run != common.end();) {
        const std::size_t i = *run;
        const auto end = std::upper_bound(run, common.end(), i);
        const auto count = static_cast<std::size_t>(end - std::exchange(run, end));
        const bool is_same = reader_.identify(new_[j]) != 0 && reader_.identify(new_[j]) == reader_.identify(old_[i]);
        const bool is_similar =
            2 * (count + usual) >= std::max(sizes[i], features.size()) + (reader_.ignores_values() ? 1 : 0);
        if (is_same || (is_similar && !differ_in_identity(i, j))) candidates.emplace_back(!is_same, ~count, i, j);
      }
    }
    std::ranges::sort(candidates);
    for (const auto& [is_other, rank, i, j] : candidates)
      link(i, j);
  }

  // In [a, b, c] and [a, x, c], the value b has become x.
  void pair_replaced_values() {
    for (std::size_t i = 0, j = 0; j < new_.size() && !is_done(); ++j) {
      if (i < old_.size() && old_[i].counterpart == kUnpaired && new_[j].counterpart == kUnpaired &&
          old_[i].values.size() == 1 && new_[j].values.size() == 1 && !differ_in_identity(i, j) &&
          old_[i].member(old_[i].values[0]) == new_[j].member(new_[j].values[0]))
        link(i, j);
      if (new_[j].counterpart != kUnpaired) i = new_[j].counterpart + 1;
    }
  }

  const Subtrees old_, new_;
  const SubtreeReader& reader_;
  std::size_t pair_count_ = 0;
};

// False for the longest sequence of paired items that has kept its order. Empty if all have.
std::vector<bool> find_moved_items(Subtrees items) {
  auto paired = items | std::views::filter([](const Subtree& item) { return item.counterpart != kUnpaired; });
  if (std::ranges::is_sorted(paired, {}, &Subtree::counterpart)) return {};
  std::vector<std::size_t> ends, previous(items.size(), kUnpaired);  // ends: of the best sequence of each length
  std::vector<bool> moved(items.size());
  for (std::size_t j = 0; j < items.size(); ++j) {
    if (items[j].counterpart == kUnpaired) continue;
    moved[j] = true;
    const auto at =
        std::ranges::lower_bound(ends, items[j].counterpart, {}, [&](std::size_t k) { return items[k].counterpart; });
    if (at != ends.begin()) previous[j] = *(at - 1);
    at == ends.end() ? ends.push_back(j) : void(*at = j);
  }
  for (std::size_t j = ends.empty() ? kUnpaired : ends.back(); j != kUnpaired; j = previous[j])
    moved[j] = false;
  return moved;
}

// The index in a key such as "hosts[12].name".
struct ListIndex {
  std::size_t value = 0;
  std::size_t end = 0;  // the offset after its bracket
};

// Returns nullopt if no list has such an index. REQUIRES: `at` is a result of find_list_index_offset().
std::optional<ListIndex> read_list_index(std::string_view key, std::size_t at) {
  constexpr std::size_t kMaxDigits = 9;
  ListIndex index{.end = at + 1};
  for (; key[index.end] != ']'; ++index.end) {
    if (index.end - at > kMaxDigits || (index.end > at + 1 && index.value == 0)) return std::nullopt;
    index.value = index.value * 10 + static_cast<std::size_t>(key[index.end] - '0');
  }
  ++index.end;
  return index;
}

// The items of the outermost lists in a subtree.
class NestedItems {
 public:
  explicit NestedItems(const Subtree& tree) {
    struct Member {
      std::string_view list;
      ListIndex index;
      SubtreeValue value;
    };
    std::vector<Member> members;
    for (const SubtreeValue& value : tree.values) {
      const std::string_view key = value.flat->key;
      const std::size_t at = find_list_index_offset(key, tree.key.size());
      const auto index = at == std::string_view::npos ? std::nullopt : read_list_index(key, at);
      if (!index) continue;
      if (members.empty()) members.reserve(tree.values.size());
      members.push_back({key.substr(tree.key.size(), at - tree.key.size()), *index, value});
    }
    // Only the lists are sorted by name, because each is usually written in one piece and in order.
    const auto position = [](const Member& member) { return std::pair(member.list, member.index.value); };
    for (bool is_sorted = false; !members.empty(); is_sorted = true) {
      values_.clear();
      values_.reserve(members.size());  // the items point into it
      items_.clear();
      lists.clear();
      for (const Member& member : members)
        add(member.list, member.index, member.value);
      std::ranges::sort(lists, {}, &List::name);
      if (is_sorted || is_well_ordered()) break;
      std::ranges::stable_sort(members, {}, position);
    }
  }
  NestedItems(const NestedItems&) = delete;
  NestedItems& operator=(const NestedItems&) = delete;

  struct List {
    std::string_view name;  // without the key of the subtree
    std::size_t first_item = 0, item_count = 0;
  };
  std::vector<List> lists;  // sorted by name

  // Returns the items of a list, sorted by index.
  Subtrees find(std::string_view name) {
    const auto list = std::ranges::lower_bound(lists, name, {}, &List::name);
    return list == lists.end() || list->name != name ? Subtrees() : items_of(*list);
  }
  Subtrees items_of(const List& list) { return Subtrees(items_).subspan(list.first_item, list.item_count); }

 private:
  void add(std::string_view list, ListIndex index, SubtreeValue value) {
    if (lists.empty() || lists.back().name != list) lists.push_back({.name = list, .first_item = items_.size()});
    values_.push_back(value);
    if (lists.back().item_count != 0 && items_.back().index == index.value) {
      items_.back().values = std::span(values_).last(items_.back().values.size() + 1);
      return;
    }
    items_.push_back({.key = std::string_view(value.flat->key).substr(0, index.end),
                      .values = std::span(values_).last(1),
                      .index = index.value});
    ++lists.back().item_count;
  }

  bool is_well_ordered() {
    return std::ranges::adjacent_find(lists, {}, &List::name) == lists.end() &&
           std::ranges::all_of(
               lists, [&](const List& list) { return std::ranges::is_sorted(items_of(list), {}, &Subtree::index); });
  }

  std::vector<SubtreeValue> values_;
  std::vector<Subtree> items_;
};

}  // namespace

class KeyMatching::Builder {
 public:
  Builder(KeyMatching& out, const KeyPredicate& is_ignored, const NameNormalizer& normalize_name)
      : out_(out), reader_(is_ignored, normalize_name) {}

  void pair_documents(std::span<const FlatDocument> old_documents, std::span<const FlatDocument> new_documents) {
    read(before, old_documents);
    read(after, new_documents);
    pair({trees_[before], trees_[after]},
         [&](Side side, std::size_t i, const ListItem& item) { out_.documents_[side][i].itself = item; });
  }

  void pair_lists(const Deadline& deadline) {
    deadline_ = &deadline;
    for (std::size_t j = 0; j < trees_[after].size(); ++j) {
      const std::size_t i = trees_[after][j].counterpart;
      document_ = {i, j};
      if (i != kUnpaired) pair_nested_lists(trees_[before][i], trees_[after][j], 1);
    }
  }

 private:
  void read(Side side, std::span<const FlatDocument> documents) {
    std::size_t count = 0;
    for (const FlatDocument& document : documents)
      count += document.keys.size() + document.empty_maps.size();
    std::vector<SubtreeValue>& values = values_[side];
    values.reserve(count);  // the subtrees point into it
    out_.documents_[side].reserve(documents.size());
    for (const FlatDocument& document : documents) {
      for (const FlatKeyValue& entry : document.keys)
        values.push_back({&entry, true});
      for (const FlatKeyValue& entry : document.empty_maps)
        values.push_back({&entry, false});
      trees_[side].push_back(
          {.values = std::span(values).last(document.keys.size() + document.empty_maps.size()), .document = &document});
      out_.documents_[side].push_back({.keys = KeyIndex(document.keys), .empty_maps = KeyIndex(document.empty_maps)});
    }
  }

  // Pairs two lists, or the documents, and calls `store` with the side, the index and the result for each item.
  template <class Store>
  void pair(std::array<Subtrees, 2> lists, const Store& store) {
    ListMatcher(lists[before], lists[after], reader_).pair();
    const std::vector<bool> moved = find_moved_items(lists[after]);
    for (const Side side : {before, after}) {
      for (std::size_t i = 0; i < lists[side].size(); ++i) {
        const Subtree& tree = lists[side][i];
        ListItem item{.key = tree.key, .name = reader_.name(tree)};
        if (tree.counterpart != kUnpaired) {
          item.counterpart_index = tree.counterpart;
          item.counterpart_key = lists[1 - side][tree.counterpart].key;
          item.moved = !moved.empty() && moved[side == after ? i : tree.counterpart];
        }
        store(side, i, item);
      }
    }
  }

  void pair_nested_lists(const Subtree& old_tree, const Subtree& new_tree, std::size_t depth) {
    if (depth > kMaxListIndexesPerKey) return;
    NestedItems old_items(old_tree), new_items(new_tree);
    for (const NestedItems::List& list : old_items.lists)
      pair_items({old_items.items_of(list), new_items.find(list.name)}, depth);
    for (const NestedItems::List& list : new_items.lists)
      if (old_items.find(list.name).empty()) pair_items({Subtrees(), new_items.items_of(list)}, depth);
  }

  void pair_items(std::array<Subtrees, 2> lists, std::size_t depth) {
    // Reading the clock takes as long as pairing a short list.
    constexpr std::size_t kItemsPerCheck = 1000;
    unchecked_items_ += lists[before].size() + lists[after].size();
    if (unchecked_items_ >= kItemsPerCheck) {
      if (deadline_->is_expired()) return;
      unchecked_items_ = 0;
    }
    // With gaps it is a map, whose keys are numbers such as 404.
    if (std::ranges::any_of(lists,
                            [](Subtrees items) { return !items.empty() && items.back().index >= items.size(); })) {
      for (const Subtree& item : lists[before]) {
        const auto other = std::ranges::lower_bound(lists[after], item.index, {}, &Subtree::index);
        if (other != lists[after].end() && other->index == item.index) pair_nested_lists(item, *other, depth + 1);
      }
      return;
    }
    std::array<std::vector<ListItem>, 2> items{std::vector<ListItem>(lists[before].size()),
                                               std::vector<ListItem>(lists[after].size())};
    pair(lists, [&](Side side, std::size_t i, const ListItem& item) { items[side][i] = item; });
    for (const Side side : {before, after}) {
      if (lists[side].empty()) continue;
      const std::string_view key = lists[side].front().key;
      out_.documents_[side][document_[side]].lists[key.substr(0, key.rfind('['))] = std::move(items[side]);
    }
    for (const Subtree& item : lists[after])
      if (item.counterpart != kUnpaired) pair_nested_lists(lists[before][item.counterpart], item, depth + 1);
  }

  KeyMatching& out_;
  const SubtreeReader reader_;
  const Deadline* deadline_ = nullptr;
  std::size_t unchecked_items_ = 0;                  // since the deadline was checked
  std::array<std::vector<SubtreeValue>, 2> values_;  // by side
  std::array<std::vector<Subtree>, 2> trees_;        // the documents, by side
  std::array<std::size_t, 2> document_{};            // of each side, whose lists are being paired
};

KeyMatching::KeyMatching(std::span<const FlatDocument> old_documents, std::span<const FlatDocument> new_documents,
                         const KeyPredicate& is_ignored, const Deadline& deadline,
                         const NameNormalizer& normalize_name) {
  Builder builder(*this, is_ignored, normalize_name);
  builder.pair_documents(old_documents, new_documents);
  builder.pair_lists(deadline);
}

KeyMatching KeyMatching::of_documents(std::span<const FlatDocument> old_documents,
                                      std::span<const FlatDocument> new_documents, const KeyPredicate& is_ignored,
                                      const NameNormalizer& normalize_name) {
  KeyMatching matching;
  Builder(matching, is_ignored, normalize_name).pair_documents(old_documents, new_documents);
  return matching;
}

bool is_list_item_id_key(std::string_view key) {
  const std::size_t end = key.rfind(']');
  return end != std::string_view::npos &&
         std::ranges::find(kIdentifierMembers, key.substr(end + 1)) != kIdentifierMembers.end();
}

std::optional<std::size_t> KeyMatching::counterpart_document(Side side, std::size_t document_index) const {
  return documents_[side][document_index].itself.counterpart_index;
}

KeyMatching::ListItems KeyMatching::enclosing_items(Side side, std::size_t document_index, std::string_view key) const {
  const Document& document = documents_[side][document_index];
  ListItems enclosing{&document.itself};
  if (document.lists.empty()) return enclosing;
  for (std::size_t at = find_list_index_offset(key);
       at != std::string_view::npos && enclosing.size() < enclosing.capacity();
       at = find_list_index_offset(key, at + 1)) {
    const auto list = document.lists.find(key.substr(0, at));
    const auto index = list == document.lists.end() ? std::nullopt : read_list_index(key, at);
    if (index && index->value < list->second.size()) enclosing.push_back(&list->second[index->value]);
  }
  return enclosing;
}

std::optional<std::string> KeyMatching::counterpart_key(Side side, std::size_t document_index,
                                                        std::string_view key) const {
  const ListItem& item = *enclosing_items(side, document_index, key).back();
  if (!item.counterpart_index) return std::nullopt;
  return std::string(item.counterpart_key).append(key.substr(item.key.size()));
}

const FlatKeyValue* KeyMatching::counterpart_value(Side side, std::size_t document_index, std::string_view key) const {
  return counterpart_value(side, document_index, *enclosing_items(side, document_index, key).back(), key);
}

const FlatKeyValue* KeyMatching::counterpart_value(Side side, std::size_t document_index, const ListItem& item,
                                                   std::string_view key) const {
  if (!item.counterpart_index) return nullptr;
  if (item.key != item.counterpart_key)
    key = translated_key_.assign(item.counterpart_key).append(key.substr(item.key.size()));
  const Document& other = documents_[1 - side][*counterpart_document(side, document_index)];
  const FlatKeyValue* const found = other.keys.find(key);
  return found != nullptr ? found : other.empty_maps.find(key);
}

}  // namespace cc
