// Queries for gray releases.
#include <algorithm>
#include <iterator>
#include <utility>

#include "store/state/gray/gray_rows.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

void put_other_members(Database& database, const Visible& visible, std::vector<GrayRelease>& of_config) {
  for (GrayRelease& each : of_config) {
    if (each.rule.group == 0) continue;
    for (GrayRelease& member : find_gray_members(database, each.name, each.rule.group)) {
      if (member.key == each.key || (visible && !visible(ConfigKey::of(parts_of(member.key))))) continue;
      each.together_with.push_back(std::move(member.key));
    }
  }
}

}  // namespace

Result<std::vector<GrayRelease>> Queries::gray_releases(const std::string& key, bool prefix,
                                                        const Visible& visible) const {
  return query([&](Database& db) -> Result<std::vector<GrayRelease>> {
    std::vector<GrayRelease> found, of_config;
    const auto take_config = [&] {
      sort_as_tried(of_config);
      found.insert(found.end(), std::make_move_iterator(of_config.begin()), std::make_move_iterator(of_config.end()));
      of_config.clear();
    };
    for (Rows rows = select_rows<kGrayTable, "WHERE key >= ? ORDER BY key, number">(db, key); rows.next();) {
      const std::string_view there = rows.view(0);
      if (prefix ? !there.starts_with(key) : there != key) break;
      if (visible && !visible(ConfigKey::of(parts_of(there)))) continue;
      if (!of_config.empty() && of_config.front().key != there) take_config();
      of_config.push_back(kGrayTable.read(rows));
    }
    take_config();
    if (!prefix) put_other_members(db, visible, found);
    return found;
  });
}

Result<std::vector<GrayRelease>> Queries::all_gray_releases() const {
  const auto read = [](Database& db) -> Result<std::vector<GrayRelease>> {
    return all_rows<kGrayTable, "ORDER BY key, name">(db);
  };
  TRY(std::vector<GrayRelease> committed, query_committed(read));
  const auto has_steps = [](const GrayRelease& each) { return each.due != Wall{} && !each.held; };
  if (std::ranges::none_of(committed, has_steps)) return committed;
  return query(read);
}

}  // namespace cc::state
