#include "documents/schema/merge_documents.h"

#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "documents/schema/canonical.h"

namespace cc::schema {

TreePtr merged(std::span<const TreePtr> all) {
  std::size_t first = all.size();  // start of the maps at the end of the list
  while (first > 0 && all[first - 1]->kind == TreeKind::map)
    --first;
  if (first == all.size()) return all.back();
  all = all.subspan(first);
  TreeNode out{.kind = TreeKind::map, .place = all.front()->place};
  std::vector<std::vector<TreePtr>> values;
  std::unordered_map<std::string, std::size_t> places;
  for (const TreePtr& one : all) {
    for (const auto& [key, value] : one->items) {
      const auto [known, is_new] = places.try_emplace(canonical(*key), values.size());
      if (is_new) {
        out.items.emplace_back(key, nullptr);
        values.emplace_back();
      }
      values[known->second].push_back(value);
    }
  }
  for (std::size_t i = 0; i < values.size(); ++i)
    out.items[i].second = merged(values[i]);
  return std::make_shared<const TreeNode>(std::move(out));
}

}  // namespace cc::schema
