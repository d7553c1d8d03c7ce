// The columns of releases and audit records: the same in the state (sql/state) and in the archive (sql/archive).
#pragma once

#include "model/types.h"
#include "store/state/tables/record_table.h"

namespace cc::state {

// The order must match the state's table, because rows are inserted by position. Omits the address, which the state
// stores in the table `config`.
inline constexpr auto kReleaseTable = make_table<ReleaseInfo, 1>(
    "release", column("version", &ReleaseInfo::number), column("revision", &ReleaseInfo::revision),
    column("deleted", &ReleaseInfo::deleted), column("format", &ReleaseInfo::format),
    column("secret", &ReleaseInfo::is_secret), column("md5", &ReleaseInfo::md5), column("sha256", &ReleaseInfo::sha256),
    column("author", &ReleaseInfo::author), column("comment", &ReleaseInfo::comment),
    column("time", &ReleaseInfo::published_at), column("rolled_back_from", &ReleaseInfo::rolled_back_from),
    column("size", &ReleaseInfo::size_bytes), column("draft_author", &ReleaseInfo::draft_author),
    column("warnings", &ReleaseInfo::warnings_json), column("change", &ReleaseInfo::change_number),
    column("emergency", &ReleaseInfo::emergency_reason), column("source", &ReleaseInfo::provenance_json),
    column("declared_type", &ReleaseInfo::declared_type),
    column("encrypted_data_key", &ReleaseInfo::encrypted_data_key));

// The state splits these records over two tables, each with a subset of the columns. See audit_columns.h.
inline constexpr auto kAuditTable =
    make_table<AuditRecord, 1>("audit", column("id", &AuditRecord::id), column("time", &AuditRecord::time),
                               column("actor", &AuditRecord::actor), column("address", &AuditRecord::client_ip),
                               column("request_id", &AuditRecord::request_id), column("action", &AuditRecord::action),
                               column("target", &AuditRecord::target), column("outcome", &AuditRecord::outcome),
                               column("message", &AuditRecord::message), column("before", &AuditRecord::before_json),
                               column("after", &AuditRecord::after_json), column("revision", &AuditRecord::revision),
                               column("count", &AuditRecord::attempt_count), column("node", &AuditRecord::node));

}  // namespace cc::state
