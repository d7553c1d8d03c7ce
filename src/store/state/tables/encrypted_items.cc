#include "store/state/tables/encrypted_items.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "model/changes/change.h"
#include "store/state/tables/rule_columns.h"

namespace cc::state {
namespace {

using ItemKind = EncryptedItem::Kind;

struct EncryptedColumn {
  ItemKind kind;
  // Has the columns key, name and number, which identify a row, and `cell`, which contains the bytes. A report is
  // followed by its Stop.
  std::string_view select;
  std::string_view update;   // ?1 to ?3: key, name and number. ?4: the cell. ?5 and ?6: its MD5 and SHA-256
  bool is_document = false;  // the cell is the content of a config, which may be in plain text
};

constexpr auto kEncryptedColumns = std::to_array<EncryptedColumn>({
    {ItemKind::release,
     "SELECT c.key AS key, '' AS name, r.id AS number, r.content AS cell FROM release r "
     "CROSS JOIN config c ON c.number = r.config",
     "UPDATE release SET content = ?4, md5 = ?5, sha256 = ?6 WHERE id = ?3", true},
    {ItemKind::draft, "SELECT key, '' AS name, 0 AS number, content AS cell FROM draft",
     "UPDATE draft SET content = ?4, md5 = ?5 WHERE key = ?1", true},
    {ItemKind::edit, "SELECT key, '' AS name, change AS number, content AS cell FROM change_edit",
     "UPDATE change_edit SET content = ?4, md5 = ?5, sha256 = ?6 WHERE key = ?1 AND change = ?3", true},
    {ItemKind::report, "SELECT '' AS key, '' AS name, number, report AS cell, stop FROM change WHERE report <> ''",
     "UPDATE change SET report = CAST(?4 AS TEXT) WHERE number = ?3"},
    {ItemKind::comment, "SELECT key, CAST(id AS TEXT) AS name, change AS number, text AS cell FROM change_event",
     "UPDATE change_event SET text = CAST(?4 AS TEXT) WHERE change = ?3 AND id = CAST(?2 AS INTEGER)"},
    {ItemKind::quote, "SELECT key, CAST(id AS TEXT) AS name, change AS number, quote AS cell FROM change_event",
     "UPDATE change_event SET quote = CAST(?4 AS TEXT) WHERE change = ?3 AND id = CAST(?2 AS INTEGER)"},
    {ItemKind::change_guard, "SELECT '' AS key, '' AS name, number, steps AS cell FROM change WHERE steps <> ''",
     "UPDATE change SET steps = CAST(?4 AS TEXT) WHERE number = ?3"},
    {ItemKind::environment_guard, "SELECT name AS key, '' AS name, 0 AS number, steps AS cell FROM environment",
     "UPDATE environment SET steps = CAST(?4 AS TEXT) WHERE name = ?1"},
    {ItemKind::team_guard, "SELECT team AS key, environment AS name, 0 AS number, steps AS cell FROM team_rule",
     "UPDATE team_rule SET steps = CAST(?4 AS TEXT) WHERE team = ?1 AND environment = ?2"},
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

bool is_guard(ItemKind kind) {
  return kind == ItemKind::change_guard || kind == ItemKind::environment_guard || kind == ItemKind::team_guard;
}

// `rows` must come from EncryptedColumn::select. A cell with steps has one item for each guard, and others have one.
std::vector<EncryptedItem> read_encrypted_items(ItemKind kind, const RowCursor& rows) {
  EncryptedItem item{.kind = kind,
                     .key = rows.get_string(0),
                     .name = rows.get_string(1),
                     .number = rows.get_uint(2),
                     .encryption_context = rows.get_string(0),
                     .bytes = rows.get_string(3)};
  std::vector<EncryptedItem> items;
  if (is_guard(kind)) {
    item.encryption_context = kGuardEncryptionContext;
    const Steps steps = StepsCodec::parse(item.bytes).value_or(Steps());
    for (const Guard& guard : steps.guards)
      items.emplace_back(item).bytes = from_base64url(guard.encrypted_credentials).value_or("");
    return items;
  }
  if (kind == ItemKind::report) {
    item.encryption_context = parse_stop(rows.get_string_view(4)).value_or(Stop()).config;
  } else if (kind == ItemKind::receiver_address || kind == ItemKind::receiver_secret) {
    item.encryption_context =
        receiver_encryption_context(item.key, kind == ItemKind::receiver_address ? "address" : "secret");
  } else if (kind == ItemKind::access_key) {
    item.encryption_context = access_key_encryption_context(item.key, item.name, item.number != 0);
  } else if (kind == ItemKind::password) {
    item.encryption_context = password_encryption_context(item.key);
  }
  items.push_back(std::move(item));
  return items;
}

// Returns the cell with the bytes of `item` in place of `old_bytes`.
std::string replace_in_cell(const EncryptedItem& item, std::string_view old_bytes, std::string cell) {
  if (!is_guard(item.kind)) return item.bytes;
  const std::string old_text = to_base64url(old_bytes);
  if (const std::size_t at = cell.find(old_text); at != std::string::npos)
    cell.replace(at, old_text.size(), to_base64url(item.bytes));
  return cell;
}

void bind_item(SQLite::Statement& statement, const EncryptedItem& item) {
  statement.bind(1, item.key);
  statement.bind(2, item.name);
  statement.bind(3, static_cast<std::int64_t>(item.number));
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
      for (EncryptedItem& item : read_encrypted_items(stored.kind, rows)) {
        if (stored.is_document || is_encrypted(item.bytes)) TRYV(visitor(item));
      }
    }
  }
  return {};
}

void EncryptedItemWriter::replace(const EncryptedItem& item, std::string_view expected_sha256) {
  const auto stored = std::ranges::find(kEncryptedColumns, item.kind, &EncryptedColumn::kind);
  if (stored == kEncryptedColumns.end()) return;
  if (!statements_ || statements_->kind != item.kind) {
    statements_.emplace(Statements{
        .kind = item.kind,
        .select =
            db_.prepare(fmt::format("SELECT * FROM ({}) WHERE key = ?1 AND name = ?2 AND number = ?3", stored->select)),
        .update = db_.prepare(std::string(stored->update))});
  }
  auto& [kind, select, update] = *statements_;
  std::string cell;
  {
    bind_item(select, item);
    RowCursor rows(select);
    if (!rows.next()) return;
    const std::vector<EncryptedItem> items = read_encrypted_items(item.kind, rows);
    const auto old = std::ranges::find_if(items, [&](const EncryptedItem& entry) {
      return entry.bytes.size() == item.bytes.size() && sha256(entry.bytes) == expected_sha256;
    });
    if (old == items.end()) return;
    cell = replace_in_cell(item, old->bytes, rows.get_string(3));
  }
  const std::string checksum = sha256_hex(cell);
  const RowCursor reset_after(update);
  bind_item(update, item);
  update.bind(4, static_cast<const void*>(cell.data()), static_cast<int>(cell.size()));
  if (update.getBindParameterCount() >= 5) update.bind(5, md5_hex(cell));
  if (update.getBindParameterCount() >= 6) update.bind(6, checksum);
  update.exec();
  if (item.kind == ItemKind::release)
    db_.execute("UPDATE imported SET sha256 = ? WHERE key = ? AND sha256 = ?", checksum, item.key,
                to_hex(expected_sha256));
}

}  // namespace cc::state
