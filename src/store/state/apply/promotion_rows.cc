#include "store/state/apply/promotion_rows.h"

#include <utility>
#include <vector>

#include "store/state/queries/queries_impl.h"
#include "store/state/tables/record_table.h"

namespace cc::state {
namespace {

// Each costs a promotion the parsing of a release. Without an older one, its keys may need a decision again.
constexpr std::size_t kMaxPartialBases = 10;

// The latest of the recent releases of the source that equals a recent release of the target, or 0.
ReleaseNumber find_common_release(Database& db, const std::string& source, const std::string& target) {
  return db.query_uint(
      "WITH recent (is_source, version, sha256) AS MATERIALIZED ("
      "SELECT * FROM (SELECT 1, r.version, sha256 FROM config c CROSS JOIN release r ON r.config = c.number "
      "WHERE key = ?1 AND NOT r.deleted ORDER BY r.version DESC LIMIT 100) UNION ALL "
      "SELECT * FROM (SELECT 0, r.version, sha256 FROM config c CROSS JOIN release r ON r.config = c.number "
      "WHERE key = ?2 AND NOT r.deleted AND r.revision >= c.created ORDER BY r.version DESC LIMIT 100)) "
      "SELECT s.version FROM recent s JOIN recent t USING (sha256) WHERE s.is_source AND NOT t.is_source "
      "ORDER BY t.version DESC, s.version DESC LIMIT 1",
      source, target);
}

// Follows the history of `release` back, in which a rollback continues the release that it restores. Returns the
// latest release in that history that is not after `oldest`, or 0 if the config was deleted since.
ReleaseNumber skip_undone_releases(Database& db, const std::string& address, ReleaseNumber release,
                                   ReleaseNumber oldest) {
  while (release > oldest) {
    RowCursor rows = db.query(
        "SELECT r.deleted, r.rolled_back_from FROM config c CROSS JOIN release r ON r.config = c.number "
        "WHERE key = ?1 AND r.version BETWEEN ?2 AND ?3 AND "
        "iif(r.deleted, r.version < ?3, r.version > ?2 AND r.rolled_back_from < r.version) "
        "ORDER BY r.version DESC, r.id DESC LIMIT 1",
        address, oldest, release);
    if (!rows.next()) return oldest;
    release = rows.get_bool(0) ? 0 : rows.get_uint(1);
  }
  return release;
}

}  // namespace

void continue_promotions(Database& db, const std::string& address, Revision previous, Revision next) {
  db.execute("UPDATE promotion SET last_draft = ? WHERE key = ? AND version = 0 AND last_draft = ?", next, address,
             previous);
}

void complete_promotions(Database& db, const std::string& address, Revision draft, ReleaseNumber release) {
  db.execute("UPDATE promotion SET version = ? WHERE key = ? AND version = 0 AND ? BETWEEN first_draft AND last_draft",
             release, address, draft);
}

void complete_file_promotions(Database& db, const std::string& address, const std::string& sha256,
                              ReleaseNumber release) {
  db.execute("UPDATE promotion SET version = ? WHERE key = ? AND version = 0 AND sha256 = ? AND sha256 <> ''", release,
             address, sha256);
}

void delete_abandoned_promotions(Database& db, const std::string& address) {
  db.execute(
      "DELETE FROM promotion WHERE key = ?1 AND version = 0 "
      "AND id NOT IN (SELECT id FROM promotion WHERE key = ?1 AND version = 0 AND sha256 <> '' ORDER BY id DESC LIMIT "
      "20) "
      "AND NOT EXISTS (SELECT 1 FROM draft WHERE key = ?1 AND revision = last_draft) "
      "AND NOT EXISTS (SELECT 1 FROM change_edit e WHERE e.key = ?1 AND e.draft BETWEEN first_draft AND last_draft)",
      address);
}

Result<std::vector<PromotionBase>> Queries::list_promotion_bases(const std::string& source, const std::string& target,
                                                                 ReleaseNumber target_release) const {
  return query([&](Database& db) -> Result<std::vector<PromotionBase>> {
    std::vector<PromotionBase> bases;
    ReleaseNumber current = target_release;
    RowCursor rows = db.query(
        "SELECT version, source_version, selected_keys FROM promotion INDEXED BY promotion_of_config "
        "WHERE key = ? AND source = ? AND version <> 0 ORDER BY version DESC, id DESC",
        target, source);
    while (rows.next()) {
      current = skip_undone_releases(db, target, current, rows.get_uint(0));
      if (current != rows.get_uint(0)) continue;
      PromotionBase base{.source_release = rows.get_uint(1),
                         .selected_keys = LineListCodec::parse(rows.get_string_view(2))};
      if (base.selected_keys.empty()) {
        bases.insert(bases.begin(), std::move(base));
        return bases;
      }
      if (bases.size() < kMaxPartialBases) bases.insert(bases.begin(), std::move(base));
    }
    const ReleaseNumber common = find_common_release(db, source, target);
    if (common == 0) return std::vector<PromotionBase>();
    std::erase_if(bases, [&](const PromotionBase& base) { return base.source_release <= common; });
    bases.insert(bases.begin(), {.source_release = common, .is_recorded = false});
    return bases;
  });
}

Result<std::vector<PromotionBase>> Queries::list_draft_promotions(const std::string& source, const std::string& target,
                                                                  Revision draft) const {
  return query([&](Database& db) -> Result<std::vector<PromotionBase>> {
    std::vector<PromotionBase> bases;
    RowCursor rows = db.query(
        "SELECT source_version, selected_keys FROM promotion INDEXED BY promotion_of_config "
        "WHERE key = ? AND source = ? AND version = 0 AND last_draft = ? ORDER BY id DESC",
        target, source, draft);
    while ((bases.empty() || !bases.front().selected_keys.empty()) && rows.next()) {
      PromotionBase base{.source_release = rows.get_uint(0),
                         .selected_keys = LineListCodec::parse(rows.get_string_view(1))};
      if (base.selected_keys.empty() || bases.size() < kMaxPartialBases) bases.insert(bases.begin(), std::move(base));
    }
    return bases;
  });
}

}  // namespace cc::state
