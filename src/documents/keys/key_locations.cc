#include "documents/keys/key_locations.h"

#include "documents/keys/key_positions.h"

namespace cc {
namespace {

std::size_t count_written_nodes(const DocumentNode& node) {
  std::size_t count = 1;
  for (const ChildNode& child : node.written_children)
    count += count_written_nodes(*child.value);
  return count;
}

}  // namespace

IndexedDocument::IndexedDocument(const Document& parsed) : document(parsed) {
  std::size_t count = 0;
  for (const DocumentNode* const root : document.roots)
    count += count_written_nodes(*root);
  locations_.resize(count);
  by_key_.reserve(count);
  // For each depth, the position of the next location. The one before it is the parent of the next depth.
  std::vector<std::size_t> next{0};
  std::size_t used = document.roots.size();
  for_each_key(document, KeyWalk::written, [&](const KeyPosition& position) {
    next.resize(position.depth + 1);
    const KeyLocation* const parent = position.depth == 0 ? nullptr : &locations_[next[position.depth - 1] - 1];
    KeyLocation& location = locations_[next.back()++];
    location = {.document_index = position.document_index,
                .key = names_.copy(position.path),
                .name = position.key,
                .value = position.value,
                .parent = parent,
                .first_child = locations_.data() + used,
                .is_in_flow = parent != nullptr && (parent->is_in_flow || parent->value->style == NodeStyle::flow)};
    next.push_back(std::exchange(used, used + position.value->written_children.size()));
    by_key_[{location.document_index, location.key}] = &location;
  });
}

const KeyLocation* IndexedDocument::find(std::size_t document_index, std::string_view key) const {
  const auto found = by_key_.find({document_index, key});
  return found == by_key_.end() ? nullptr : found->second;
}

}  // namespace cc
