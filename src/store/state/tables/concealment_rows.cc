#include "store/state/tables/concealment_rows.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/crypto/crypto.h"
#include "store/state/sqlite/database.h"
#include "store/state/tables/compressed_contents.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {

// The latest releases of the configs that differ from ?1/?2/?3/?4 at most in their cluster.
#define CC_VARIANT_RELEASES                                                                                \
  " FROM (SELECT name FROM cluster WHERE environment = ?1 AND application = ?2 UNION SELECT 'default' "    \
  "UNION SELECT ?3) k CROSS JOIN config c ON c.key = ?1 || '/' || ?2 || '/' || k.name || '/' || ?4 CROSS " \
  "JOIN release ON release.id = c.release"

ConcealmentProgress read_concealment_progress(Database& db) {
  RowCursor rows = db.query("SELECT release, generation FROM concealment");
  if (!rows.next()) return {};
  return {.release_id = rows.get_uint(0), .generation = rows.get_uint(1)};
}

NewSecrets find_new_secrets(Database& db, std::uint64_t after_release_id, const NewSecretTest& has_new_secret) {
  constexpr std::uint64_t kMaxReleases = 10'000;
  NewSecrets found{.last_release_id = std::max(
                       after_release_id,
                       db.query_uint("SELECT max(id) FROM (SELECT id FROM release WHERE id > ? ORDER BY id LIMIT ?)",
                                     after_release_id, kMaxReleases))};
  std::set<ConfigAddress> changed, configs;
  for (RowCursor rows = db.query(
           "SELECT c.key, r.secret, r.content, coalesce(p.secret, 0), coalesce(p.content, x'') FROM release r CROSS "
           "JOIN config c ON c.number = r.config LEFT JOIN release p ON p.id = (SELECT id FROM release WHERE config = "
           "r.config AND version <= r.version AND id < r.id ORDER BY version DESC, id DESC LIMIT 1) WHERE r.id > ? AND "
           "r.id <= ? AND (r.secret OR instr(r.content, CAST('SEALED(' AS BLOB)) > 0)",
           after_release_id, found.last_release_id);
       rows.next();) {
    ConfigAddress address = ConfigAddress::from_parts(split_config_address(rows.get_string_view(0)));
    if (rows.get_bool(1) ? !rows.get_bool(3)
                         : has_new_secret(address, rows.get_string_view(2), rows.get_string_view(4)))
      changed.insert(std::move(address));
  }
  for (const ConfigAddress& address : changed) {
    for (RowCursor rows = db.query("SELECT c.key" CC_VARIANT_RELEASES, address.environment, address.application,
                                   address.cluster, address.name);
         rows.next();)
      configs.insert(ConfigAddress::from_parts(split_config_address(rows.get_string_view(0))));
  }
  for (RowCursor rows = db.query(
           "SELECT c.key, r.version - (NOT r.deleted), r.secret OR instr(r.content, CAST('SEALED(' AS BLOB)) > 0 FROM "
           "release r CROSS JOIN config c ON c.number = r.config WHERE r.id > ? AND r.id <= ?",
           after_release_id, found.last_release_id);
       rows.next();) {
    found.examined.push_back({.address = ConfigAddress::from_parts(split_config_address(rows.get_string_view(0))),
                              .previous_number = rows.get_uint(1),
                              .has_secrets = rows.get_bool(2)});
  }
  found.configs.assign(configs.begin(), configs.end());
  return found;
}

std::vector<ReleasePtr> load_variants_with_secrets(Database& db, const ConfigAddress& address) {
  std::vector<ReleasePtr> releases;
  if (!db.has_row("SELECT 1" CC_VARIANT_RELEASES
                  " WHERE release.secret OR instr(release.content, CAST('SEALED(' AS BLOB)) > 0",
                  address.environment, address.application, address.cluster, address.name))
    return releases;
  for (RowCursor rows = select_releases<", c.key" CC_VARIANT_RELEASES>(db, address.environment, address.application,
                                                                       address.cluster, address.name);
       rows.next();)
    releases.push_back(read_release_or_mark(db, rows, rows.get_string_view(kReleaseColumnCount)));
  return releases;
}
#undef CC_VARIANT_RELEASES

std::vector<ConfigWithSecrets> load_configs_with_secrets(Database& db, std::string_view environment,
                                                         std::string_view application) {
  std::vector<ConfigWithSecrets> configs;
  for (RowCursor rows = select_releases<
           ", c.key, (SELECT r.revision FROM release r WHERE r.config = c.number ORDER BY r.version LIMIT 1) "
           "FROM config c CROSS JOIN release ON release.id = c.release "
           "WHERE c.key > ?1 || '/' || ?2 || '/' AND c.key < ?1 || '/' || ?2 || '0' "
           "AND (release.secret OR instr(release.content, CAST('SEALED(' AS BLOB)) > 0)">(db, std::string(environment),
                                                                                          std::string(application));
       rows.next();)
    configs.push_back({.release = read_release_or_mark(db, rows, rows.get_string_view(kReleaseColumnCount)),
                       .first_revision = rows.get_uint(kReleaseColumnCount + 1)});
  return configs;
}

std::vector<ConfigAddress> load_configs_with_history(Database& db, std::string_view environment,
                                                     std::string_view application) {
  std::vector<ConfigAddress> configs;
  for (RowCursor rows = db.query("SELECT key FROM config WHERE key > ?1 || '/' || ?2 || '/' AND key < ?1 || '/' || ?2 "
                                 "|| '0' AND (version > 1 OR deleted)",
                                 std::string(environment), std::string(application));
       rows.next();)
    configs.push_back(ConfigAddress::from_parts(split_config_address(rows.get_string_view(0))));
  return configs;
}

Result<> visit_past_contents(Database& db, const ConfigAddress& address, const PastContentVisitor& visitor) {
  const std::string key = address.to_string();
  CompressedContentReader contents(db);
  for (RowCursor rows = select_releases<
           " FROM config c CROSS JOIN release ON release.config = c.number WHERE c.key = ? AND NOT release.deleted "
           "ORDER BY release.version DESC, release.id DESC">(db, key);
       rows.next();) {
    auto release = std::make_shared<Release>();
    read_release_or_mark(contents, rows, key, *release);
    if (!release->load_error) TRYV(visitor({.number = rows.get_uint(kReleaseIdColumn), .release = std::move(release)}));
  }
  for (RowCursor rows = db.query("SELECT e.change, e.base_version, e.format, e.sha256, e.content FROM change_edit e "
                                 "CROSS JOIN change c ON c.number = e.change WHERE e.key = ? AND NOT c.active AND "
                                 "length(e.content) > 0",
                                 key);
       rows.next();) {
    if (is_encrypted(rows.get_string_view(4))) continue;
    auto edit = std::make_shared<Release>(make_empty_release(address));
    edit->number = rows.get_uint(1);
    edit->format = parse_format(rows.get_string_view(2)).value_or(ConfigFormat::text);
    edit->sha256 = rows.get_string(3);
    edit->content = rows.get_string_view(4);
    edit->is_candidate = true;
    TRYV(visitor({.kind = EncryptedItem::Kind::edit, .number = rows.get_uint(0), .release = std::move(edit)}));
  }
  return {};
}

bool replace_past_content(Database& db, const EncryptedItem& item, std::string_view expected_sha256) {
  const std::string old_checksum = to_hex(expected_sha256), md5 = md5_hex(item.bytes),
                    checksum = sha256_hex(item.bytes);
  const bool is_secret = is_encrypted(item.bytes);
  const std::uint64_t size = item.bytes.size();
  // The warnings go, because their positions are those in the old text.
  if (item.kind == EncryptedItem::Kind::edit) {
    return db.execute(
               "UPDATE change_edit SET content = ?1, size = ?2, md5 = ?3, sha256 = ?4, warnings = '', secret = iif(?5, "
               "1, secret), masked = masked OR ?5 WHERE change = ?6 AND key = ?7 AND sha256 = ?8 AND content NOT NULL "
               "AND NOT (SELECT active FROM change WHERE number = ?6)",
               Blob{item.bytes}, size, md5, checksum, is_secret, item.number, item.key, old_checksum) != 0;
  }
  if (item.kind != EncryptedItem::Kind::release ||
      !db.has_row("SELECT 1 FROM release r CROSS JOIN config c ON c.number = r.config WHERE r.id = ? AND c.key = ? AND "
                  "r.sha256 = ? AND c.release <> r.id",
                  item.number, item.key, old_checksum))
    return false;
  delete_compressed_content(db, item.number);
  db.execute(
      "UPDATE release SET content = ?, size = ?, md5 = ?, sha256 = ?, warnings = '', secret = secret OR ? WHERE id = ?",
      Blob{item.bytes}, size, md5, checksum, is_secret, item.number);
  db.execute(
      "UPDATE imported SET sha256 = ? WHERE key = ? AND sha256 = ? AND revision = (SELECT revision FROM release "
      "WHERE id = ?)",
      checksum, item.key, old_checksum, item.number);
  return true;
}

}  // namespace cc::state
