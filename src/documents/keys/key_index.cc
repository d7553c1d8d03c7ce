#include "documents/keys/key_index.h"

#include <algorithm>

#include "documents/keys/key_patterns.h"

namespace cc {

const FlatKeyValue* KeyIndex::find(std::string_view key) const {
  for (std::size_t at = last_found_; at < std::min(last_found_ + 2, keys_.size()); ++at)
    if (keys_[at].key == key) return &keys_[last_found_ = at];
  if (positions_.empty()) {
    positions_.reserve(keys_.size());
    for (std::size_t at = 0; at < keys_.size(); ++at)
      positions_.try_emplace(keys_[at].key, at);
  }
  const auto found = positions_.find(key);
  return found == positions_.end() ? nullptr : &keys_[last_found_ = found->second];
}

const KeyIndex::Lists& KeyIndex::lists() const {
  if (std::exchange(has_lists_, true)) return lists_;
  for (std::size_t position = 0; position < keys_.size(); ++position) {
    const std::string_view key = keys_[position].key;
    for (std::size_t at = find_list_index_offset(key); at != std::string_view::npos;
         at = find_list_index_offset(key, at + 1)) {
      Ranges& ranges = lists_[key.substr(0, at)];
      if (ranges.empty() || ranges.back().second != position) ranges.emplace_back(position, position);
      ++ranges.back().second;
    }
  }
  return lists_;
}

KeyIndex::Entries KeyIndex::find_items(std::string_view list) const {
  Entries entries;
  const auto found = lists().find(list);
  if (found == lists_.end()) return entries;
  for (const auto& [begin, end] : found->second) {
    for (const FlatKeyValue& entry : keys_.subspan(begin, end - begin))
      entries.push_back(&entry);
  }
  return entries;
}

KeyIndex::Entries KeyIndex::find_key_or_items(std::string_view key) const {
  const FlatKeyValue* const itself = find(key);
  return itself != nullptr ? Entries{itself} : find_items(key);
}

}  // namespace cc
