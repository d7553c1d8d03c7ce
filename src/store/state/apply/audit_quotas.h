// Limits the audit records in the state. See docs/decisions/0069-the-audit-log-cannot-be-avoided.md.
//
// Records about access, rules, emergencies and secrets are retained: only age deletes them. Every other record is
// charged to a bucket, which holds either one owner's ordinary changes in one environment, or one owner's requests that
// changed nothing. When a limit in StateOptions is exceeded, the largest bucket loses its oldest records, so an owner
// who floods the log loses its own records first. A retained record reports each such deletion.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "model/audit_action.h"

namespace cc::state {

class ApplyContext;
class Database;

inline constexpr std::string_view kQuotaExemptAuditBucket = "";
// Returns the bucket for the audit record of a change. Any action not known to be ordinary is retained.
std::string select_change_audit_bucket(std::string_view quota_owner, AuditAction action, std::string_view target,
                                       std::string_view before_json, std::string_view after_json);
// If `content` has encrypted values, adds a member to `audit_json` that causes the record to be retained.
std::string add_encrypted_values_flag(std::string audit_json, std::string_view content);
// Returns the bucket for the audit record of a request that changed nothing.
std::string select_non_change_audit_bucket(std::string_view quota_owner);

// Counts the records in each bucket, mirroring the table `audit_share`. Not thread-safe.
class AuditQuotas {
 public:
  void load(Database& database);
  // Charges a new record to `bucket`.
  void track_record(Database& database, const std::string& bucket, std::uint64_t audit_id);
  // Deletes excess records at the end of a command, except those that still have to be archived.
  // `last_audit_id_before_command` is the latest ID before the command.
  void enforce_limits(ApplyContext& context, std::uint64_t last_audit_id_before_command);
  // Deletes all records up to `audit_id`. Keeps the latest row of each table, because new IDs continue from it.
  void delete_records_up_to(Database& database, std::uint64_t audit_id);

 private:
  struct Bucket {
    std::uint64_t record_count = 0;
    std::uint64_t oldest_id = 0;  // lower bound on the IDs; an index instead would slow down every publish
  };
  struct BucketGroup {  // buckets that share a limit
    std::map<std::string, Bucket> buckets;
    std::uint64_t record_count = 0;
  };

  BucketGroup& bucket_group(std::string_view bucket);
  void enforce_group_limit(ApplyContext& context, BucketGroup& group, std::uint64_t max_records,
                           std::uint64_t last_audit_id_before_command);
  std::uint64_t delete_oldest(ApplyContext& context, const std::string& bucket, std::uint64_t count);
  void subtract_records(Database& database, const std::string& bucket, std::uint64_t record_count);
  static void store_bucket(Database& database, const std::string& name, const Bucket& bucket);

  BucketGroup quota_exempt_, changes_, non_changes_;
};

}  // namespace cc::state
