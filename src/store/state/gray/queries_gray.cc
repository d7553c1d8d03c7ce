// Queries for gray releases.
#include <algorithm>
#include <iterator>
#include <utility>

#include "store/state/gray/gray_rows.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

void fill_other_members(Database& database, const VisibilityFilter& visibility_filter,
                        std::vector<GrayRelease>& config_grays) {
  for (GrayRelease& entry : config_grays) {
    if (entry.rule.group == 0) continue;
    for (GrayRelease& member : find_gray_members(database, entry.name, entry.rule.group)) {
      if (member.address == entry.address ||
          (visibility_filter && !visibility_filter(ConfigAddress::from_parts(split_config_address(member.address)))))
        continue;
      entry.grouped_configs.push_back(std::move(member.address));
    }
  }
}

}  // namespace

Result<std::vector<GrayRelease>> Queries::list_gray_releases(const std::string& address_or_prefix, bool is_prefix,
                                                             const VisibilityFilter& visibility_filter) const {
  return query([&](Database& db) -> Result<std::vector<GrayRelease>> {
    std::vector<GrayRelease> found, config_grays;
    const auto take_config = [&] {
      sort_by_precedence(config_grays);
      found.insert(found.end(), std::make_move_iterator(config_grays.begin()),
                   std::make_move_iterator(config_grays.end()));
      config_grays.clear();
    };
    for (RowCursor rows = select_rows<kGrayTable, "WHERE key >= ? ORDER BY key, number">(db, address_or_prefix);
         rows.next();) {
      const std::string_view row_address = rows.get_string_view(0);
      if (is_prefix ? !row_address.starts_with(address_or_prefix) : row_address != address_or_prefix) break;
      if (visibility_filter && !visibility_filter(ConfigAddress::from_parts(split_config_address(row_address))))
        continue;
      if (!config_grays.empty() && config_grays.front().address != row_address) take_config();
      config_grays.push_back(kGrayTable.read(rows));
    }
    take_config();
    if (!is_prefix) fill_other_members(db, visibility_filter, found);
    return found;
  });
}

Result<std::vector<GrayRelease>> Queries::list_all_gray_releases() const {
  const auto read = [](Database& db) -> Result<std::vector<GrayRelease>> {
    return load_rows<kGrayTable, "ORDER BY key, name">(db);
  };
  TRY(std::vector<GrayRelease> committed, query_committed(read));
  const auto has_steps = [](const GrayRelease& entry) { return entry.due_at != Timestamp{} && !entry.paused; };
  if (std::ranges::none_of(committed, has_steps)) return committed;
  return query(read);
}

}  // namespace cc::state
