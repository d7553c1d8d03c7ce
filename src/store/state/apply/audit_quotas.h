// Which audit records the state keeps. See docs/decisions/0069-the-audit-log-cannot-be-avoided.md.
//
// Records about access, rules, emergencies and secrets are lasting: they are deleted only by age. Each other record
// belongs to a share: the ordinary changes of one owner in one environment, or the requests of one owner that changed
// nothing. Beyond the limits of Options, the largest share loses its oldest records, and a lasting record says so.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "model/audit_action.h"

namespace cc::state {

class ApplyContext;
class Database;

inline constexpr std::string_view kRetainedAuditBucket = "";
// `before_json` and `after_json` as in the record. Actions that are not known to be ordinary are lasting.
std::string select_change_audit_bucket(std::string_view quota_owner, AuditAction action, std::string_view target,
                                       std::string_view before_json, std::string_view after_json);
// `after_json` of a change to this content. If it has encrypted values, with a member that makes the record a lasting
// one.
std::string add_encrypted_values_flag(std::string after_json, std::string_view content);
std::string select_attempt_audit_bucket(std::string_view quota_owner);

// The table audit_share.
class AuditQuotas {
 public:
  void load(Database& database);
  // Counts the new record with this id.
  void track_record(Database& database, const std::string& bucket, std::uint64_t audit_id);
  // Enforces the limits at the end of a command. `previous_audit_id`: the latest id at its beginning. Keeps the records
  // that the archive lacks.
  void enforce_limits(ApplyContext& context, std::uint64_t previous_audit_id);
  // Deletes all records up to this id, except the latest of each table, from which the ids continue.
  void delete_records_up_to(Database& database, std::uint64_t audit_id);

 private:
  struct Bucket {
    std::uint64_t record_count = 0;
    std::uint64_t oldest_id = 0;  // none of them has a lower id. An index in its place would slow each publish.
  };
  struct BucketGroup {  // the shares with a common limit
    std::map<std::string, Bucket> buckets;
    std::uint64_t record_count = 0;
  };

  BucketGroup& bucket_group(std::string_view bucket);
  void enforce_group_limit(ApplyContext& context, BucketGroup& group, std::uint64_t max_records,
                           std::uint64_t previous_audit_id);
  std::uint64_t delete_oldest(ApplyContext& context, const std::string& bucket, std::uint64_t count);
  void subtract_records(Database& database, const std::string& bucket, std::uint64_t record_count);
  static void store_bucket(Database& database, const std::string& name, const Bucket& bucket);

  BucketGroup retained_, changes_, attempts_;
};

}  // namespace cc::state
