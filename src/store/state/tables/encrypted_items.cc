#include "store/state/tables/encrypted_items.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/change_requests/change_request_rows.h"

namespace cc::state {
namespace {

using ItemKind = EncryptedItem::Kind;

struct EncryptedColumn {
  ItemKind kind;
  // Has the columns key, name and number, which identify a row, and `cell`, which contains the bytes.
  std::string_view select;
  std::string_view update;   // ?1 to ?3: key, name and number. ?4: the cell. ?5 and ?6: its MD5 and SHA-256
  bool is_document = false;  // the cell is the content of a config, which may be in plain text
};

constexpr std::string_view kSelectEvents =
    "SELECT '' AS key, CAST(sequence AS TEXT) AS name, request AS number, event AS cell FROM change_event";
constexpr std::string_view kUpdateEvent =
    "UPDATE change_event SET event = ?4 WHERE request = ?3 AND sequence = CAST(?2 AS INTEGER)";

constexpr auto kEncryptedColumns = std::to_array<EncryptedColumn>({
    {ItemKind::release,
     "SELECT c.key AS key, '' AS name, r.id AS number, r.content AS cell FROM release r "
     "CROSS JOIN config c ON c.number = r.config",
     "UPDATE release SET content = ?4, md5 = ?5, sha256 = ?6 WHERE id = ?3", true},
    {ItemKind::draft, "SELECT key, '' AS name, 0 AS number, content AS cell FROM draft",
     "UPDATE draft SET content = ?4, md5 = ?5 WHERE key = ?1", true},
    {ItemKind::gray_release, "SELECT key, name, 0 AS number, content AS cell FROM gray_release",
     "UPDATE gray_release SET content = ?4, md5 = ?5, sha256 = ?6 WHERE key = ?1 AND name = ?2", true},
    {ItemKind::gray_content, "SELECT key, '' AS name, revision AS number, content AS cell FROM gray_content",
     "UPDATE gray_content SET content = ?4, md5 = ?5, sha256 = ?6 WHERE key = ?1 AND revision = ?3", true},
    {ItemKind::proposed_content, "SELECT key, '' AS name, request AS number, content AS cell FROM change_content",
     "UPDATE change_content SET content = ?4 WHERE key = ?1 AND request = ?3", true},
    {ItemKind::comment, kSelectEvents, kUpdateEvent},
    {ItemKind::quote, kSelectEvents, kUpdateEvent},
    {ItemKind::guard, "SELECT key, name, 0 AS number, steps AS cell FROM gray_release",
     "UPDATE gray_release SET steps = CAST(?4 AS TEXT) WHERE key = ?1 AND name = ?2"},
    {ItemKind::receiver_address, "SELECT name AS key, '' AS name, 0 AS number, address AS cell FROM subscription",
     "UPDATE subscription SET address = ?4 WHERE name = ?1"},
    {ItemKind::receiver_secret, "SELECT name AS key, '' AS name, 0 AS number, secret AS cell FROM subscription",
     "UPDATE subscription SET secret = ?4 WHERE name = ?1"},
    {ItemKind::access_key,
     "SELECT id AS key, environment AS name, role = 'viewer' AS number, sealed AS cell FROM access_key",
     "UPDATE access_key SET sealed = ?4 WHERE id = ?1"},
    {ItemKind::password, "SELECT name AS key, '' AS name, 0 AS number, password_hash AS cell FROM user",
     "UPDATE user SET password_hash = ?4 WHERE name = ?1"},
});

log::ChangeRequest::Event parse_event_cell(std::string_view cell) {
  log::ChangeRequest::Event event;
  event.ParseFromArray(cell.data(), static_cast<int>(cell.size()));
  return event;
}

// GraySteps::encrypted_guard within the JSON of the steps; empty if there is none.
std::string_view find_guard_in_cell(std::string_view cell) {
  constexpr std::string_view kMember = R"("sealed_guard":")";
  const std::size_t at = cell.find(kMember);
  if (at == std::string_view::npos) return {};
  cell.remove_prefix(at + kMember.size());
  return cell.substr(0, cell.find('"'));
}

// `rows` must come from EncryptedColumn::select.
EncryptedItem read_encrypted_item(ItemKind kind, const RowCursor& rows) {
  EncryptedItem item{.kind = kind,
                     .key = rows.get_string(0),
                     .name = rows.get_string(1),
                     .number = rows.get_uint(2),
                     .encryption_context = rows.get_string(0),
                     .bytes = rows.get_string(3)};
  if (kind == ItemKind::comment || kind == ItemKind::quote) {
    const log::ChangeRequest::Event event = parse_event_cell(item.bytes);
    item.encryption_context = event.address();
    item.bytes = kind == ItemKind::comment ? event.text() : event.quote();
  } else if (kind == ItemKind::guard) {
    item.encryption_context = kGuardEncryptionContext;
    item.bytes = from_base64url(find_guard_in_cell(item.bytes)).value_or("");
  } else if (kind == ItemKind::receiver_address || kind == ItemKind::receiver_secret) {
    item.encryption_context =
        receiver_encryption_context(item.key, kind == ItemKind::receiver_address ? "address" : "secret");
  } else if (kind == ItemKind::access_key) {
    item.encryption_context = access_key_encryption_context(item.key, item.name, item.number != 0);
  } else if (kind == ItemKind::password) {
    item.encryption_context = password_encryption_context(item.key);
  }
  return item;
}

// The cell with the bytes of the item in place of the previous ones.
std::string replace_in_cell(const EncryptedItem& item, std::string_view cell) {
  if (item.kind == ItemKind::comment || item.kind == ItemKind::quote) {
    log::ChangeRequest::Event event = parse_event_cell(cell);
    *(item.kind == ItemKind::comment ? event.mutable_text() : event.mutable_quote()) = item.bytes;
    return event.SerializeAsString();
  }
  if (item.kind != ItemKind::guard) return item.bytes;
  const std::string_view guard = find_guard_in_cell(cell);
  if (guard.empty()) return std::string(cell);
  return std::string(cell).replace(static_cast<std::size_t>(guard.data() - cell.data()), guard.size(),
                                   to_base64url(item.bytes));
}

void bind_item(SQLite::Statement& statement, const EncryptedItem& item) {
  statement.bind(1, item.key);
  statement.bind(2, item.name);
  statement.bind(3, static_cast<std::int64_t>(item.number));
}

void update_proposed_content_md5(Database& db, const EncryptedItem& item) {
  auto request = find_change_request_body(db, item.number);
  if (!request) return;
  for (log::ChangeItem& entry : *request->body.mutable_items()) {
    if (to_config_address(entry.address()).to_string() == item.key) entry.set_md5(md5_hex(item.bytes));
  }
  db.execute("UPDATE change_request SET body = ? WHERE number = ?", Blob{request->body.SerializeAsString()},
             item.number);
}

}  // namespace

Result<> visit_encrypted_items(Database& db, const std::function<Result<>(EncryptedItem&)>& visitor) {
  const std::string document_filter =
      fmt::format("substr(cell, 1, {}) = x'{}' OR instr(cell, x'{}') > 0", kEncryptedContentMagic.size(),
                  to_hex(kEncryptedContentMagic), to_hex(kEncryptedValuePrefix));
  for (const EncryptedColumn& stored : kEncryptedColumns) {
    SQLite::Statement select = db.prepare(
        fmt::format("SELECT * FROM ({}) WHERE {}", stored.select, stored.is_document ? document_filter : "1"));
    for (RowCursor rows(select); rows.next();) {
      EncryptedItem item = read_encrypted_item(stored.kind, rows);
      if (stored.is_document || is_encrypted(item.bytes)) TRYV(visitor(item));
    }
  }
  return {};
}

void replace_encrypted_item(Database& db, const EncryptedItem& item, std::string_view expected_sha256) {
  const auto stored = std::ranges::find(kEncryptedColumns, item.kind, &EncryptedColumn::kind);
  if (stored == kEncryptedColumns.end()) return;
  std::string cell;
  {
    SQLite::Statement select =
        db.prepare(fmt::format("SELECT * FROM ({}) WHERE key = ?1 AND name = ?2 AND number = ?3", stored->select));
    bind_item(select, item);
    RowCursor rows(select);
    if (!rows.next()) return;
    const std::string bytes = read_encrypted_item(item.kind, rows).bytes;
    if (sha256(bytes) != expected_sha256 || bytes.size() != item.bytes.size()) return;
    cell = replace_in_cell(item, rows.get_string_view(3));
  }
  const std::string checksum = sha256_hex(cell);
  SQLite::Statement update = db.prepare(std::string(stored->update));
  bind_item(update, item);
  update.bind(4, static_cast<const void*>(cell.data()), static_cast<int>(cell.size()));
  if (update.getBindParameterCount() >= 5) update.bind(5, md5_hex(cell));
  if (update.getBindParameterCount() >= 6) update.bind(6, checksum);
  update.exec();
  if (item.kind == ItemKind::proposed_content) update_proposed_content_md5(db, item);
  if (item.kind == ItemKind::release)
    db.execute("UPDATE imported SET sha256 = ? WHERE key = ? AND sha256 = ?", checksum, item.key,
               to_hex(expected_sha256));
}

}  // namespace cc::state
