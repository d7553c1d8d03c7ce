#include "documents/schema/merge_trees.h"

#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "documents/schema/canonical.h"

namespace cc::schema {

const DocumentNode* merge_trees(std::span<const DocumentNode* const> trees, NodeArena& arena) {
  std::size_t first = trees.size();  // start of the maps at the end of the list
  while (first > 0 && trees[first - 1]->kind == NodeKind::map)
    --first;
  if (first == trees.size()) return trees.back();
  trees = trees.subspan(first);
  std::vector<ChildNode> children;
  std::vector<std::vector<const DocumentNode*>> values;
  std::unordered_map<std::string, std::size_t> indexes;
  for (const DocumentNode* tree : trees) {
    for (const auto& [key, value] : tree->children) {
      const auto [known, is_new] = indexes.try_emplace(to_canonical_string(*key), values.size());
      if (is_new) {
        children.push_back({.key = key});
        values.emplace_back();
      }
      values[known->second].push_back(value);
    }
  }
  for (std::size_t i = 0; i < values.size(); ++i)
    children[i].value = merge_trees(values[i], arena);
  return arena.make(
      DocumentNode{.kind = NodeKind::map, .offset = trees.front()->offset, .children = arena.copy(children)});
}

}  // namespace cc::schema
