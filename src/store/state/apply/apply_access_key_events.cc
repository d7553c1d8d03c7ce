// Records the use and upcoming expiry of access keys. Neither changes a permission, so no node reloads its users.

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/json_text.h"
#include "store/state/sqlite/table_statements.h"

namespace cc::state {

Result<> apply(ApplyContext& context, const log::RecordKeyUses& op) {
  for (const log::RecordKeyUses::Use& use : op.uses()) {
    const std::int64_t time = std::min<std::int64_t>(use.time_ms(), context.command.time_ms());
    context.db.execute("UPDATE access_key SET last_used = max(last_used, ?) WHERE id = ?", time, use.id());
  }
  return {};
}

Result<> apply(ApplyContext& context, const log::WarnKeyExpiry& op) {
  context.set_audit_action(AuditAction::key_expiring, op.id());
  boost::json::object after;
  {
    RowCursor rows = context.db.query(
        "SELECT name, expires, environment, applications, created_by, team FROM access_key "
        "WHERE id = ? AND revoked = 0 AND warned = 0 AND expires IS NOT NULL",
        op.id());
    if (!rows.next()) return {};
    const std::vector<std::string> applications = LineListCodec::parse(rows.get_string_view(3));
    after["name"] = rows.get_string(0);
    after["expires"] = format_timestamp(rows.get_timestamp(1));
    after["environment"] = rows.get_string(2);
    after["applications"] = boost::json::array(applications.begin(), applications.end());
    after["created_by"] = rows.get_string(4);
    if (!rows.get_string_view(5).empty()) after["team"] = rows.get_string(5);
  }
  context.db.execute("UPDATE access_key SET warned = 1 WHERE id = ?", op.id());
  context.audit_change("", to_json_string(after));
  return {};
}

}  // namespace cc::state
