// Queries for configs, their history and drafts.
#include <algorithm>
#include <limits>

#include "base/crypto/crypto.h"
#include "model/encrypted_content.h"
#include "model/errors.h"
#include "model/migration.h"
#include "store/state/errors.h"
#include "store/state/queries/address_scanner.h"
#include "store/state/queries/errors.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/tables/draft_rows.h"
#include "store/state/tables/encrypted_items.h"
#include "store/state/tables/identity_rows.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

constexpr int kInfoColumns = decltype(kReleaseTable)::kColumnCount;

ReleaseInfo read_info(const RowCursor& rows, std::string address) {
  ReleaseInfo info = kReleaseTable.read(rows);
  info.address_text = std::move(address);
  return info;
}

Result<std::uint64_t> get_config_id(Database& db, const ConfigAddress& address) {
  RowCursor rows = db.query("SELECT number FROM config WHERE key = ?", address.to_string());
  if (!rows.next()) return fail(errors::ConfigNeverExisted{.key = address.to_string()});
  return rows.get_uint(0);
}

// The id of the first release of this revision or a later one. Revisions grow with the ids, which may have gaps.
std::uint64_t first_release_since(Database& db, Revision revision) {
  std::uint64_t from = 1, end = db.query_uint("SELECT max(id) FROM release") + 1;
  while (from < end) {
    const std::uint64_t middle = from + (end - from) / 2;
    RowCursor rows = db.query("SELECT id, revision FROM release WHERE id >= ? ORDER BY id LIMIT 1", middle);
    if (rows.next() && rows.get_uint(1) < revision) {
      from = rows.get_uint(0) + 1;
    } else {
      end = middle;
    }
  }
  return from;
}

// Returns 0 if the config was not published before this release.
ReleaseNumber previous_release_number(Database& db, std::uint64_t config, std::uint64_t release,
                                      const ReleaseInfo& info) {
  if (info.deleted) return info.number;
  const ReleaseRef first = find_first_release_in_revision(db, config, {release, info.number}, info.revision);
  if (first.id == config) return 0;  // the number of a config is the id of its first release
  const bool was_deleted =
      db.query_uint("SELECT deleted FROM release WHERE config = ? AND id < ? ORDER BY version DESC, id DESC LIMIT 1",
                    config, first.id) != 0;
  return was_deleted ? 0 : first.release_number - 1;
}

}  // namespace

Result<Page<ReleaseInfo>> Queries::list_releases(const ConfigAddress& address, const PageRequest& page,
                                                 std::uint64_t after_release_id) const {
  TRY(const std::uint64_t before,
      decode_numeric_cursor(page, kReleasePageCursorTag, std::numeric_limits<std::int64_t>::max()));
  return query([&](Database& db) -> Result<Page<ReleaseInfo>> {
    TRY(const std::uint64_t config, get_config_id(db, address));
    Page<ReleaseInfo> found;
    std::uint64_t last = 0;
    // Release numbers and IDs increase together, so this order can use the index without sorting.
    RowCursor rows =
        select_columns<kReleaseTable,
                       ", id FROM release WHERE config = ? AND id < ? AND id > ? ORDER BY version DESC, id DESC">(
            db, config, before, after_release_id);
    while (rows.next()) {
      const auto name = [&](const ReleaseInfo&) { return std::to_string(last); };
      if (!try_add_to_page(found, page.limit, kReleasePageCursorTag, read_info(rows, address.to_string()), name)) break;
      last = rows.get_uint(kInfoColumns);
    }
    return found;
  });
}

Result<ReleasePtr> Queries::get_release(const ConfigAddress& address, ReleaseNumber release_number) const {
  return query([&](Database& db) -> Result<ReleasePtr> {
    TRY(const std::uint64_t config, get_config_id(db, address));
    RowCursor rows =
        select_releases<" FROM release WHERE release.config = ? AND release.version = ? AND release.deleted = 0">(
            db, config, release_number);
    if (!rows.next()) return fail(errors::VersionNotFound{.key = address.to_string(), .version = release_number});
    ReleasePtr release = read_release_or_mark(db, rows, address.to_string());
    if (release->load_error) return fail(errors::StateInconsistent{.cause = describe_checksum_mismatch(*release)});
    return release;
  });
}

Result<ReleasePtr> Queries::find_published_release(const ConfigAddress& address) const {
  return query([&](Database& db) -> Result<ReleasePtr> {
    const std::string key = address.to_string();
    RowCursor rows = select_releases<
        " FROM config c CROSS JOIN release ON release.id = c.release WHERE c.key = ? AND NOT c.deleted">(db, key);
    return rows.next() ? read_release_or_mark(db, rows, key) : nullptr;
  });
}

Result<std::vector<ConfigChange>> Queries::list_changes_in_revision(Revision revision) const {
  return query([&](Database& db) -> Result<std::vector<ConfigChange>> {
    std::vector<ConfigChange> found;
    RowCursor rows = select_columns<
        kReleaseTable,
        ", config, id, (SELECT key FROM config WHERE number = release.config) FROM release WHERE id >= ? ORDER BY id">(
        db, first_release_since(db, revision));
    while (rows.next()) {
      ReleaseInfo info = read_info(rows, rows.get_string(kInfoColumns + 2));
      if (info.revision != revision) break;
      if (is_imported_author(info.author) && is_history_only_release(db, rows.get_uint(kInfoColumns + 1))) continue;
      const ReleaseNumber before =
          previous_release_number(db, rows.get_uint(kInfoColumns), rows.get_uint(kInfoColumns + 1), info);
      found.push_back({.release = std::move(info), .previous_release_number = before});
    }
    return found;
  });
}

Result<std::vector<std::string>> Queries::list_token_public_keys() const {
  return query([&](Database& db) -> Result<std::vector<std::string>> { return load_token_public_keys(db); });
}

Result<std::vector<User>> Queries::list_users() const {
  return query([&](Database& db) -> Result<std::vector<User>> { return load_users(db); });
}

Result<StoredKeyring> Queries::get_keyring() const {
  return query([&](Database& db) -> Result<StoredKeyring> {
    RowCursor rows = db.query("SELECT number, wrapped FROM keyring");
    if (!rows.next()) return StoredKeyring{};
    return StoredKeyring{.generation = rows.get_uint(0), .wrapped_keyring = rows.get_string(1)};
  });
}

Result<ConcealmentProgress> Queries::get_concealment_progress() const {
  return query_committed([](Database& db) -> Result<ConcealmentProgress> { return read_concealment_progress(db); });
}

Result<NewSecrets> Queries::find_new_secrets(std::uint64_t after_release_id,
                                             const NewSecretTest& has_new_secret) const {
  return query_committed([&](Database& db) -> Result<NewSecrets> {
    return state::find_new_secrets(db, after_release_id, has_new_secret);
  });
}

Result<std::vector<ReleasePtr>> Queries::list_variants_with_secrets(const ConfigAddress& address) const {
  return query(
      [&](Database& db) -> Result<std::vector<ReleasePtr>> { return load_variants_with_secrets(db, address); });
}

Result<std::vector<ConfigWithSecrets>> Queries::list_configs_with_secrets(std::string_view environment,
                                                                          std::string_view application) const {
  return query([&](Database& db) -> Result<std::vector<ConfigWithSecrets>> {
    return load_configs_with_secrets(db, environment, application);
  });
}

Result<std::vector<ConfigAddress>> Queries::list_configs_with_history(std::string_view environment,
                                                                      std::string_view application) const {
  return query([&](Database& db) -> Result<std::vector<ConfigAddress>> {
    return load_configs_with_history(db, environment, application);
  });
}

Result<> Queries::for_each_past_content(const ConfigAddress& address, const PastContentVisitor& visitor) const {
  return query([&](Database& db) { return visit_past_contents(db, address, visitor); });
}

Result<> Queries::for_each_encrypted_item(const std::function<Result<>(EncryptedItem&)>& visitor) const {
  return query([&](Database& db) { return visit_encrypted_items(db, visitor); });
}

Result<Draft> Queries::get_draft(const ConfigAddress& address) const {
  return query([&](Database& db) -> Result<Draft> {
    auto draft = find_draft(db, address.to_string());
    if (!draft) return fail(errors::DraftNotFound{.key = address.to_string()});
    return *std::move(draft);
  });
}

Result<Page<Draft>> Queries::list_drafts(const ConfigFilter& filter, const PageRequest& page,
                                         const VisibilityFilter& visibility_filter) const {
  TRY(const std::string after, decode_cursor(page, kAddressPageCursorTag));
  return query([&](Database& db) -> Result<Page<Draft>> {
    Page<Draft> found;
    const auto drafts_from = [&](const std::string& address) {
      return select_columns<kDraftTable, ", content FROM draft WHERE key >= ? ORDER BY key">(db, address);
    };
    AddressScanner(filter).scan(after, drafts_from, [&](const RowCursor& rows) {
      const std::string_view address = rows.get_string_view(0);
      if (!is_visible(visibility_filter, address)) return true;
      const std::string_view stored = rows.get_string_view(decltype(kDraftTable)::kColumnCount);
      std::optional<std::string> decrypted;
      if (filter.decrypt_content && is_encrypted(stored))
        decrypted = filter.decrypt_content(address, 0, stored).value_or("");
      const std::string_view content = decrypted ? std::string_view(*decrypted) : stored;
      if (filter.search_target == ConfigFilter::SearchTarget::content && !content.contains(filter.search_text))
        return true;
      Draft draft = kDraftTable.read(rows);
      if (decrypted) {
        draft.size_bytes = decrypted->size();
        draft.md5 = md5_hex(*decrypted);
      }
      return try_add_to_page(found, page.limit, kAddressPageCursorTag, std::move(draft),
                             [](const Draft& entry) { return entry.address; });
    });
    return found;
  });
}

}  // namespace cc::state
