// Queries for configs, their history and drafts.
#include <algorithm>
#include <limits>

#include "base/crypto/crypto.h"
#include "model/errors.h"
#include "model/migration.h"
#include "model/sealed.h"
#include "store/state/apply/draft_rows.h"
#include "store/state/apply/encrypted_items.h"
#include "store/state/apply/release_rows.h"
#include "store/state/errors.h"
#include "store/state/queries/errors.h"
#include "store/state/queries/key_range.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/startup_load.h"

namespace cc::state {
namespace {

constexpr int kInfoColumns = decltype(kReleaseTable)::kColumns;

ReleaseInfo read_info(const Rows& rows, std::string key) {
  ReleaseInfo info = kReleaseTable.read(rows);
  info.key_text = std::move(key);
  return info;
}

Result<std::uint64_t> number_of_config(Database& db, const ConfigKey& key) {
  Rows rows = db.query("SELECT number FROM config WHERE key = ?", key.to_string());
  if (!rows.next()) return fail(errors::ConfigNeverExisted{.key = key.to_string()});
  return rows.number(0);
}

// The id of the first release of this revision or a later one. Revisions grow with the ids, which may have gaps.
std::uint64_t first_release_since(Database& db, Revision revision) {
  const auto newest = [&] {
    Rows rows = db.query("SELECT max(id) FROM release");
    return rows.next() ? rows.number(0) : 0;
  };
  std::uint64_t from = 1, until = newest() + 1;
  while (from < until) {
    const std::uint64_t middle = from + (until - from) / 2;
    Rows rows = db.query("SELECT id, revision FROM release WHERE id >= ? ORDER BY id LIMIT 1", middle);
    if (rows.next() && rows.number(1) < revision) {
      from = rows.number(0) + 1;
    } else {
      until = middle;
    }
  }
  return from;
}

// 0: no earlier version was published.
Version version_before(Database& db, std::uint64_t config, std::uint64_t release, const ReleaseInfo& info) {
  if (info.deleted) return info.version;
  const FirstInRevision first = first_release_in_revision(db, config, {release, info.version}, info.revision);
  if (first.id == config) return 0;  // the number of a config is the id of its first release
  Rows rows = db.query("SELECT deleted FROM release WHERE config = ? AND id < ? ORDER BY version DESC, id DESC LIMIT 1",
                       config, first.id);
  const bool was_deleted = rows.next() && rows.flag(0);
  return was_deleted ? 0 : first.version - 1;
}

}  // namespace

Result<Page<ReleaseInfo>> Queries::history(const ConfigKey& key, const PageRequest& page,
                                           std::uint64_t newer_than) const {
  TRY(const std::uint64_t before, decode_numbered_cursor(page, kByRelease, std::numeric_limits<std::int64_t>::max()));
  return query([&](Database& db) -> Result<Page<ReleaseInfo>> {
    TRY(const std::uint64_t config, number_of_config(db, key));
    Page<ReleaseInfo> found;
    std::uint64_t last = 0;
    // Versions and ids grow together; with this order the index is used without sorting.
    Rows rows =
        select_columns<kReleaseTable,
                       ", id FROM release WHERE config = ? AND id < ? AND id > ? ORDER BY version DESC, id DESC">(
            db, config, before, newer_than);
    while (rows.next()) {
      const auto name = [&](const ReleaseInfo&) { return std::to_string(last); };
      if (!add_to_page(found, page.limit, kByRelease, read_info(rows, key.to_string()), name)) break;
      last = rows.number(kInfoColumns);
    }
    return found;
  });
}

Result<ReleasePtr> Queries::release(const ConfigKey& key, Version version) const {
  return query([&](Database& db) -> Result<ReleasePtr> {
    TRY(const std::uint64_t config, number_of_config(db, key));
    Rows rows =
        select_releases<" FROM release WHERE release.config = ? AND release.version = ? AND release.deleted = 0">(
            db, config, version);
    if (!rows.next()) return fail(errors::VersionNotFound{.key = key.to_string(), .version = version});
    return read_release(db, rows, key.to_string());
  });
}

Result<std::vector<ConfigChange>> Queries::changes_in(Revision revision) const {
  return query([&](Database& db) -> Result<std::vector<ConfigChange>> {
    std::vector<ConfigChange> found;
    Rows rows = select_columns<
        kReleaseTable,
        ", config, id, (SELECT key FROM config WHERE number = release.config) FROM release WHERE id >= ? ORDER BY id">(
        db, first_release_since(db, revision));
    while (rows.next()) {
      ReleaseInfo info = read_info(rows, rows.text(kInfoColumns + 2));
      if (info.revision != revision) break;
      if (is_imported_author(info.author) && was_never_served(db, rows.number(kInfoColumns + 1))) continue;
      const Version before = version_before(db, rows.number(kInfoColumns), rows.number(kInfoColumns + 1), info);
      found.push_back({.after = std::move(info), .before = before});
    }
    return found;
  });
}

Result<std::vector<std::string>> Queries::token_keys() const {
  return query([&](Database& db) -> Result<std::vector<std::string>> { return load_token_keys(db); });
}

Result<std::vector<User>> Queries::users() const {
  return query([&](Database& db) -> Result<std::vector<User>> { return load_users(db); });
}

Result<Sealing> Queries::sealing() const {
  return query([&](Database& db) -> Result<Sealing> {
    Rows rows = db.query("SELECT number, wrapped FROM keyring");
    if (!rows.next()) return Sealing{};
    return Sealing{.number = rows.number(0), .wrapped = rows.text(1)};
  });
}

Result<> Queries::encrypted_items(const std::function<Result<>(EncryptedItem&)>& each) const {
  return query([&](Database& db) { return read_encrypted_items(db, each); });
}

Result<Draft> Queries::draft(const ConfigKey& key) const {
  return query([&](Database& db) -> Result<Draft> {
    auto draft = find_draft(db, key.to_string());
    if (!draft) return fail(errors::DraftNotFound{.key = key.to_string()});
    return *std::move(draft);
  });
}

Result<Page<Draft>> Queries::drafts(const ConfigFilter& filter, const PageRequest& page, const Visible& visible) const {
  TRY(const std::string after, decode_cursor(page, kByKey));
  return query([&](Database& db) -> Result<Page<Draft>> {
    Page<Draft> found;
    const auto drafts_from = [&](const std::string& key) {
      return select_columns<kDraftTable, ", content FROM draft WHERE key >= ? ORDER BY key">(db, key);
    };
    KeyRange(filter).walk(after, drafts_from, [&](const Rows& rows) {
      const std::string_view key = rows.view(0);
      if (!is_visible(visible, key)) return true;
      const std::string_view stored = rows.view(decltype(kDraftTable)::kColumns);
      std::optional<std::string> opened;
      if (filter.open && is_sealed(stored)) opened = filter.open(key, 0, stored).value_or("");
      const std::string_view content = opened ? std::string_view(*opened) : stored;
      if (filter.in == ConfigFilter::In::content && !content.contains(filter.text)) return true;
      Draft draft = kDraftTable.read(rows);
      if (opened) {
        draft.size = opened->size();
        draft.md5 = md5_hex(*opened);
      }
      return add_to_page(found, page.limit, kByKey, std::move(draft), [](const Draft& each) { return each.key; });
    });
    return found;
  });
}

}  // namespace cc::state
