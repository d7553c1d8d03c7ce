#include "documents/schema/merge_trees.h"

#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "documents/schema/canonical.h"

namespace cc::schema {

TreePtr merge_trees(std::span<const TreePtr> trees) {
  std::size_t first = trees.size();  // start of the maps at the end of the list
  while (first > 0 && trees[first - 1]->kind == TreeKind::map)
    --first;
  if (first == trees.size()) return trees.back();
  trees = trees.subspan(first);
  TreeNode out{.kind = TreeKind::map, .position = trees.front()->position};
  std::vector<std::vector<TreePtr>> values;
  std::unordered_map<std::string, std::size_t> indexes;
  for (const TreePtr& tree : trees) {
    for (const auto& [key, value] : tree->items) {
      const auto [known, is_new] = indexes.try_emplace(canonicalize(*key), values.size());
      if (is_new) {
        out.items.emplace_back(key, nullptr);
        values.emplace_back();
      }
      values[known->second].push_back(value);
    }
  }
  for (std::size_t i = 0; i < values.size(); ++i)
    out.items[i].second = merge_trees(values[i]);
  return std::make_shared<const TreeNode>(std::move(out));
}

}  // namespace cc::schema
