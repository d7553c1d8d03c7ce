#include "documents/schema/merge_trees.h"

#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "documents/schema/canonical.h"

namespace cc::schema {

TreeNodePtr merge_trees(std::span<const TreeNodePtr> trees) {
  std::size_t first = trees.size();  // start of the maps at the end of the list
  while (first > 0 && trees[first - 1]->kind == TreeNodeKind::map)
    --first;
  if (first == trees.size()) return trees.back();
  trees = trees.subspan(first);
  TreeNode out{.kind = TreeNodeKind::map, .source_position = trees.front()->source_position};
  std::vector<std::vector<TreeNodePtr>> values;
  std::unordered_map<std::string, std::size_t> indexes;
  for (const TreeNodePtr& tree : trees) {
    for (const auto& [key, value] : tree->children) {
      const auto [known, is_new] = indexes.try_emplace(to_canonical_string(*key), values.size());
      if (is_new) {
        out.children.emplace_back(key, nullptr);
        values.emplace_back();
      }
      values[known->second].push_back(value);
    }
  }
  for (std::size_t i = 0; i < values.size(); ++i)
    out.children[i].second = merge_trees(values[i]);
  return std::make_shared<const TreeNode>(std::move(out));
}

}  // namespace cc::schema
