#include "documents/diff/key_matching.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "documents/diff/diff.h"
#include "documents/keys/key_patterns.h"

namespace cc {
namespace {

constexpr std::size_t kUnpaired = SIZE_MAX;
// The members that identify an item; the first that it has counts.
constexpr std::array<std::string_view, 7> kIdentifierMembers{".id",     ".name",     ".key",          ".alert",
                                                             ".record", ".job_name", ".metadata.name"};

// A list item or a document, with all values below it.
struct Subtree {
  struct Value {
    const FlatKeyValue* flat;
    bool is_significant;  // false if it is ignored
  };
  std::string_view key{};
  std::vector<Value> values{};
  std::string identity{};  // empty if it has none
  std::string_view name{};
  std::size_t counterpart = kUnpaired;

  std::string_view member(const Value& value) const { return std::string_view(value.flat->key).substr(key.size()); }
  const FlatKeyValue* find(std::string_view expected) const {
    for (const Value& entry : values)
      if (entry.is_significant && member(entry) == expected && !entry.flat->value.empty()) return entry.flat;
    return nullptr;
  }
  void set_name(const FlatKeyValue* found, const KeyMatching::NameNormalizer& normalize_name) {
    if (found == nullptr) return;
    name = found->value;
    identity = normalize_name ? normalize_name(*found) : found->value;
  }
};
using Subtrees = std::vector<Subtree>;

void identify_item(Subtree& item, const KeyMatching::NameNormalizer& normalize_name) {
  for (const std::string_view member : kIdentifierMembers)
    if (item.name.empty()) item.set_name(item.find(member), normalize_name);
  if (item.values.size() == 1 && item.member(item.values[0]).empty()) {
    const std::string_view text = item.values[0].flat->value;
    const std::size_t end = text.find_first_of("=:/ ");
    if (end < text.size() && text[end] == '=') item.identity = item.name = text.substr(0, end);
  }
}

// A collision only gives a worse pairing: the values of paired items are compared.
std::size_t hash_member(std::string_view member, std::string_view value) {
  return std::hash<std::string>()(std::string(member).append("\n").append(value));
}

std::size_t hash_subtree(const Subtree& tree, bool with_ignored) {
  std::size_t sum = hash_member("", tree.identity);
  for (const Subtree::Value& entry : tree.values)
    if (entry.is_significant || with_ignored)
      sum += hash_member(tree.member(entry), entry.flat->value) * (2 * static_cast<std::size_t>(entry.flat->type) + 1);
  return sum;
}

// What similar subtrees have in common: their identity and values, and for documents also their keys.
std::set<std::size_t> extract_features(const Subtree& tree) {
  std::set<std::size_t> features;
  if (!tree.identity.empty()) features.insert(hash_member("=", tree.identity));
  for (const Subtree::Value& entry : tree.values) {
    const std::string member = strip_list_indexes(tree.member(entry));
    if (entry.is_significant) features.insert(hash_member(member, entry.flat->value));
    if (tree.key.empty()) features.insert(hash_member(member, "\n"));
  }
  return features;
}

// Pairs the subtrees of two lists. Each step pairs what the steps before it have left.
class ListMatcher {
 public:
  ListMatcher(Subtrees& old_items, Subtrees& new_items) : old_(old_items), new_(new_items) {}

  // `is_strict`: more than half of the values must be equal. Otherwise half of them is enough.
  void pair(bool is_strict) {
    if (old_.empty() || new_.empty()) return;
    if (old_.size() == 1 && new_.size() == 1) {
      if (old_[0].key.empty() || !differ_in_identity(0, 0)) link(0, 0);
      return;
    }
    pair_unmoved();
    pair_by([](const Subtree& entry) { return hash_subtree(entry, true); });
    pair_by([](const Subtree& entry) { return hash_subtree(entry, false); });
    pair_similar(is_strict);
    pair_by([](const Subtree& entry) { return entry.identity.empty() ? 0 : hash_member("", entry.identity); });
    pair_replaced_values();
  }

 private:
  void link(std::size_t i, std::size_t j) {
    if (old_[i].counterpart != kUnpaired || new_[j].counterpart != kUnpaired) return;
    old_[i].counterpart = j;
    new_[j].counterpart = i;
  }

  bool differ_in_identity(std::size_t i, std::size_t j) const {
    return !old_[i].identity.empty() && !new_[j].identity.empty() && old_[i].identity != new_[j].identity;
  }

  // Of several equal items, those that keep their order belong together.
  void pair_unmoved() {
    const auto lines = [](const Subtrees& items) {
      std::string text;
      for (const Subtree& entry : items)
        text += std::to_string(hash_subtree(entry, true)) + '\n';
      return text;
    };
    for_each_diff_line(lines(old_), lines(new_), [&](const DiffLine& line) {
      if (line.kind == DiffLine::Kind::same) link(line.old_line - 1, line.new_line - 1);
    });
  }

  // Items with the same hash, other than 0, in their order.
  void pair_by(std::size_t (*hash)(const Subtree&)) {
    std::set<std::pair<std::size_t, std::size_t>> waiting;
    for (std::size_t i = 0; i < old_.size(); ++i)
      if (old_[i].counterpart == kUnpaired) waiting.emplace(hash(old_[i]), i);
    for (std::size_t j = 0; j < new_.size(); ++j) {
      const std::size_t expected = new_[j].counterpart == kUnpaired ? hash(new_[j]) : 0;
      const auto found = waiting.lower_bound({expected, 0});
      if (expected != 0 && found != waiting.end() && found->first == expected)
        link(waiting.extract(found).value().second, j);
    }
  }

  void pair_similar(bool is_strict) {
    constexpr std::size_t kMaxOwners = 16;  // of each feature, so that the time is linear
    std::unordered_map<std::size_t, std::vector<std::size_t>> owners;
    std::vector<std::size_t> sizes(old_.size());
    for (std::size_t i = 0; i < old_.size(); ++i) {
      if (old_[i].counterpart != kUnpaired) continue;
      for (const std::size_t feature : extract_features(old_[i])) {
        ++sizes[i];
        if (owners[feature].size() < kMaxOwners) owners[feature].push_back(i);
      }
    }
    std::vector<std::tuple<bool, std::size_t, std::size_t, std::size_t>> candidates;  // sorted: the best first
    for (std::size_t j = 0; j < new_.size(); ++j) {
      if (new_[j].counterpart != kUnpaired) continue;
      const std::set<std::size_t> features = extract_features(new_[j]);
      std::map<std::size_t, std::size_t> common;
      std::size_t usual = 0;  // features that so many items have that not all owners are known
      for (const std::size_t feature : features) {
        const std::vector<std::size_t>& found = owners[feature];
        usual += found.size() == kMaxOwners ? 1 : 0;
        for (std::size_t k = 0; found.size() < kMaxOwners && k < found.size(); ++k)
          ++common[found[k]];
      }
      for (const auto& [i, count] : common) {
        const bool is_same = !new_[j].identity.empty() && new_[j].identity == old_[i].identity;
        const bool is_similar = 2 * (count + usual) >= std::max(sizes[i], features.size()) + (is_strict ? 1 : 0);
        if (is_same || (is_similar && !differ_in_identity(i, j))) candidates.emplace_back(!is_same, ~count, i, j);
      }
    }
    std::ranges::sort(candidates);
    for (const auto& [is_other, rank, i, j] : candidates)
      link(i, j);
  }

  // In [a, b, c] and [a, x, c], the value b has become x.
  void pair_replaced_values() {
    for (std::size_t i = 0, j = 0; j < new_.size(); ++j) {
      if (i < old_.size() && old_[i].values.size() == 1 && new_[j].values.size() == 1 && !differ_in_identity(i, j) &&
          old_[i].member(old_[i].values[0]) == new_[j].member(new_[j].values[0]))
        link(i, j);
      if (new_[j].counterpart != kUnpaired) i = new_[j].counterpart + 1;
    }
  }

  Subtrees &old_, &new_;
};

// False for the longest sequence of paired items that has kept its order.
std::vector<bool> find_moved_items(const Subtrees& items) {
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

}  // namespace

class KeyMatching::Builder {
 public:
  Builder(KeyMatching& out, const KeyPredicate& is_ignored, const Deadline& deadline,
          const NameNormalizer& normalize_name)
      : out_(out), is_ignored_(is_ignored), deadline_(deadline), normalize_name_(normalize_name) {}

  Subtrees read(Side side, const FlatDocuments& documents) {
    Subtrees trees;
    for (const FlatDocument& document : documents) {
      Subtree& tree = trees.emplace_back();
      for (const FlatKeyValue& entry : document.keys)
        tree.values.push_back({&entry, !is_ignored_ || !is_ignored_(entry)});
      for (const FlatKeyValue& entry : document.empty_maps)
        tree.values.push_back({&entry, true});
      tree.set_name(tree.find("metadata.name"), normalize_name_);
      const FlatKeyValue* const kind = tree.find("kind");
      tree.identity = fmt::format("{}\n{}\n{}", fmt::join(document.profile_expressions, ","),
                                  kind == nullptr ? "" : kind->value, tree.identity);
      Document& known = out_.documents_[side].emplace_back();
      for (const Subtree::Value& entry : tree.values)
        known.values.emplace(entry.flat->key, entry.flat);
    }
    return trees;
  }

  // Pairs two lists, or with the depth 0 the documents, and then the lists in each pair.
  void pair(std::array<Subtrees, 2> lists, std::size_t depth) {
    ListMatcher(lists[before], lists[after]).pair(is_ignored_ != nullptr);
    const std::vector<bool> moved = find_moved_items(lists[after]);
    for (const Side side : {before, after}) {
      for (std::size_t i = 0; i < lists[side].size(); ++i) {
        const Subtree& tree = lists[side][i];
        ListItem& item = out_.documents_[side][depth == 0 ? i : document_[side]].items[tree.key];
        item = {.key = tree.key, .name = tree.name};
        if (tree.counterpart == kUnpaired) continue;
        item.counterpart_index = tree.counterpart;
        item.counterpart_key = lists[1 - side][tree.counterpart].key;
        item.moved = moved[side == after ? i : tree.counterpart];
      }
    }
    for (std::size_t j = 0; j < lists[after].size(); ++j) {
      const std::size_t i = lists[after][j].counterpart;
      if (depth == 0) document_ = {i, j};
      if (i != kUnpaired) pair_nested_lists({&lists[before][i], &lists[after][j]}, depth + 1);
    }
  }

 private:
  void pair_nested_lists(std::array<const Subtree*, 2> trees, std::size_t depth) {
    std::map<std::string_view, std::array<std::map<std::size_t, Subtree>, 2>> lists;  // by name, side and index
    for (const Side side : {before, after}) {
      const std::size_t from = trees[side]->key.size();
      for (const Subtree::Value& value : trees[side]->values) {
        const std::string_view key = value.flat->key;
        const std::size_t at =
            depth > kMaxListIndexesPerKey ? std::string_view::npos : find_list_index_offset(key, from);
        if (at == std::string_view::npos) continue;
        const std::string_view digits = key.substr(at + 1, key.find(']', at) - at - 1);
        if (digits.size() > 9 || (digits.size() > 1 && digits[0] == '0')) continue;
        Subtree& item = lists[key.substr(from, at - from)][side][std::stoul(std::string(digits))];
        item.key = key.substr(0, at + digits.size() + 2);
        item.values.push_back(value);
      }
    }
    for (auto& [name, sides] : lists) {
      if (deadline_.is_expired()) return;
      // With gaps it is a map, whose keys are numbers such as 404.
      if (std::ranges::any_of(sides, [](const auto& side_items) {
            return !side_items.empty() && side_items.rbegin()->first >= side_items.size();
          })) {
        for (const auto& [index, item] : sides[before])
          if (sides[after].contains(index)) pair_nested_lists({&item, &sides[after].at(index)}, depth + 1);
        continue;
      }
      std::array<Subtrees, 2> items;
      for (const Side side : {before, after})
        for (auto& [index, item] : std::exchange(sides[side], {}))
          identify_item(items[side].emplace_back(std::move(item)), normalize_name_);
      pair(std::move(items), depth);
    }
  }

  KeyMatching& out_;
  const KeyPredicate& is_ignored_;
  const Deadline& deadline_;
  const NameNormalizer& normalize_name_;
  std::array<std::size_t, 2> document_{};  // of each side, whose lists are being paired
};

KeyMatching::KeyMatching(const FlatDocuments& old_documents, const FlatDocuments& new_documents,
                         const KeyPredicate& is_ignored, const Deadline& deadline,
                         const NameNormalizer& normalize_name) {
  Builder builder(*this, is_ignored, deadline, normalize_name);
  builder.pair({builder.read(before, old_documents), builder.read(after, new_documents)}, 0);
}

bool is_list_item_id_key(std::string_view key) {
  const std::size_t end = key.rfind(']');
  return end != std::string_view::npos &&
         std::ranges::find(kIdentifierMembers, key.substr(end + 1)) != kIdentifierMembers.end();
}

std::optional<std::size_t> KeyMatching::counterpart_document(Side side, std::size_t document_index) const {
  return documents_[side][document_index].items.at("").counterpart_index;
}

std::vector<const KeyMatching::ListItem*> KeyMatching::enclosing_items(Side side, std::size_t document_index,
                                                                       std::string_view key) const {
  const auto& items = documents_[side][document_index].items;
  std::vector<const ListItem*> enclosing{&items.at("")};
  for (const std::size_t at : find_list_index_offsets(key))
    if (const auto item = items.find(key.substr(0, key.find(']', at) + 1)); item != items.end())
      enclosing.push_back(&item->second);
  return enclosing;
}

std::optional<std::string> KeyMatching::counterpart_key(Side side, std::size_t document_index,
                                                        std::string_view key) const {
  const ListItem& item = *enclosing_items(side, document_index, key).back();
  if (!item.counterpart_index) return std::nullopt;
  return std::string(item.counterpart_key).append(key.substr(item.key.size()));
}

const FlatKeyValue* KeyMatching::counterpart_value(Side side, std::size_t document_index, std::string_view key) const {
  const auto name = counterpart_key(side, document_index, key);
  if (!name) return nullptr;
  const auto& values = documents_[1 - side][*counterpart_document(side, document_index)].values;
  const auto found = values.find(*name);
  return found == values.end() ? nullptr : found->second;
}

}  // namespace cc
