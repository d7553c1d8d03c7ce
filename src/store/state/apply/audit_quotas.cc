#include "store/state/apply/audit_quotas.h"

#include <algorithm>
#include <array>
#include <vector>

#include <fmt/format.h>

#include "model/encrypted_content.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/json_text.h"
#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

constexpr std::string_view kChangeBucketPrefix = "changes of ";
constexpr std::string_view kEncryptedValues = R"("encrypted_values":true)";

bool is_ordinary_change(AuditAction action) {
  using enum AuditAction;
  constexpr std::array kOrdinary{config_publish, config_rollback, config_delete,  config_import,
                                 draft_save,     draft_discard,   draft_promote,  change_start,
                                 change_step,    change_wait,     change_pause,   change_resume,
                                 change_stop,    cluster_create,  cluster_update, cluster_delete};
  return std::ranges::find(kOrdinary, action) != kOrdinary.end();
}

}  // namespace

std::string select_change_audit_bucket(std::string_view quota_owner, AuditAction action, std::string_view target,
                                       std::string_view before_json, std::string_view after_json) {
  // Substring matching is safe: quotes in user-supplied text are escaped, so it cannot imitate these members.
  constexpr std::string_view kSecret = R"("secret":true)", kEmergency = R"("emergency":true)";
  if (!is_ordinary_change(action) || before_json.contains(kSecret) || after_json.contains(kSecret) ||
      after_json.contains(kEmergency) || after_json.contains(kEncryptedValues))
    return std::string(kQuotaExemptAuditBucket);
  return fmt::format("{}{} in {}", kChangeBucketPrefix, quota_owner, target.substr(0, target.find('/')));
}

std::string add_encrypted_values_flag(std::string audit_json, std::string_view content) {
  if (is_encrypted(content) || find_encrypted_value(content).empty()) return audit_json;
  return append_json_members(audit_json, std::string(kEncryptedValues));
}

std::string select_non_change_audit_bucket(std::string_view quota_owner) {
  return fmt::format("attempts of {}", quota_owner);
}

AuditQuotas::BucketGroup& AuditQuotas::bucket_group(std::string_view bucket) {
  if (bucket == kQuotaExemptAuditBucket) return quota_exempt_;
  return bucket.starts_with(kChangeBucketPrefix) ? changes_ : non_changes_;
}

void AuditQuotas::load(Database& database) {
  for (RowCursor rows = database.query("SELECT name, records, oldest FROM audit_share"); rows.next();) {
    BucketGroup& group = bucket_group(rows.get_string_view(0));
    group.buckets[rows.get_string(0)] = {.record_count = rows.get_uint(1), .oldest_id = rows.get_uint(2)};
    group.record_count += rows.get_uint(1);
  }
}

void AuditQuotas::store_bucket(Database& database, const std::string& name, const Bucket& bucket) {
  database.defer_update("audit_share", "REPLACE INTO audit_share (records, oldest, name) VALUES (?, ?, ?)", name,
                        {bucket.record_count, bucket.oldest_id});
}

void AuditQuotas::track_record(Database& database, const std::string& bucket, std::uint64_t audit_id) {
  BucketGroup& group = bucket_group(bucket);
  Bucket& usage = group.buckets[bucket];
  if (usage.record_count++ == 0) usage.oldest_id = audit_id;
  ++group.record_count;
  store_bucket(database, bucket, usage);
}

void AuditQuotas::subtract_records(Database& database, const std::string& bucket, std::uint64_t record_count) {
  BucketGroup& group = bucket_group(bucket);
  Bucket& usage = group.buckets[bucket];
  usage.record_count -= record_count;
  group.record_count -= record_count;
  if (usage.record_count != 0) return store_bucket(database, bucket, usage);
  group.buckets.erase(bucket);
  database.execute("DELETE FROM audit_share WHERE name = ?", bucket);
}

void AuditQuotas::enforce_limits(ApplyContext& context, std::uint64_t last_audit_id_before_command) {
  enforce_group_limit(context, changes_, context.options.max_change_audit_records, last_audit_id_before_command);
  enforce_group_limit(context, non_changes_, context.options.max_non_change_audit_records,
                      last_audit_id_before_command);
}

void AuditQuotas::enforce_group_limit(ApplyContext& context, BucketGroup& group, std::uint64_t max_records,
                                      std::uint64_t last_audit_id_before_command) {
  if (group.record_count <= max_records) return;
  // Delete in batches, because each deletion writes a retained record.
  const std::uint64_t step = std::clamp<std::uint64_t>(max_records / 100, 1, 1000);
  if (context.apply_state.last_audit_id / step == last_audit_id_before_command / step) return;
  // Bound the work per command, because the excess is large after an archive outage.
  std::uint64_t excess = std::min(group.record_count - max_records,
                                  context.apply_state.last_audit_id - last_audit_id_before_command + 10 * step);
  while (excess > 0) {
    const auto [name, largest] =
        *std::ranges::max_element(group.buckets, {}, [](const auto& entry) { return entry.second.record_count; });
    const std::uint64_t deleted = delete_oldest(context, name, std::min(excess, largest.record_count / 16 + 1));
    if (deleted == 0) return;
    excess -= deleted;
  }
}

// Returns the number of deleted records.
std::uint64_t AuditQuotas::delete_oldest(ApplyContext& context, const std::string& bucket, std::uint64_t count) {
  Database& db = context.db;
  const bool is_change_bucket = bucket.starts_with(kChangeBucketPrefix);
  std::uint64_t& oldest = bucket_group(bucket).buckets[bucket].oldest_id;
  const std::uint64_t max_id =
      std::min(context.apply_state.archive_progress.max_purgeable_audit_id(), context.apply_state.last_audit_id);
  using Ids = std::vector<std::uint64_t>;
  const Ids ids =
      is_change_bucket
          ? db.query_column<Ids>("SELECT id FROM audit WHERE id BETWEEN ? AND ? AND share = ? ORDER BY id LIMIT ?",
                                 oldest, max_id, bucket, count)
          : db.query_column<Ids>("SELECT id FROM attempt WHERE id BETWEEN ? AND ? AND share = ? ORDER BY id LIMIT ?",
                                 oldest, max_id, bucket, count);
  for (const std::uint64_t id : ids)
    is_change_bucket ? db.execute("DELETE FROM audit WHERE id = ?", id)
                     : db.execute("DELETE FROM attempt WHERE id = ?", id);
  oldest = ids.size() == count ? ids.back() + 1 : std::max(oldest, max_id + 1);
  subtract_records(db, bucket, ids.size());
  if (ids.empty()) return 0;
  context.audit_non_change(
      {.time = context.now(),
       .actor = "system",
       .request_id = context.command.request_id(),
       .action = std::string(to_string(AuditAction::audit_remove)),
       .target = bucket,
       .outcome = "done",
       .after_json = to_json_string({{"records", ids.size()}, {"first_id", ids.front()}, {"last_id", ids.back()}}),
       .node = context.command.proposer()},
      std::string(kQuotaExemptAuditBucket));
  return ids.size();
}

void AuditQuotas::delete_records_up_to(Database& database, std::uint64_t audit_id) {
  std::map<std::string, std::uint64_t> deleted;
  const auto count = [&](RowCursor rows) {
    while (rows.next())
      ++deleted[rows.get_string(0)];
  };
  count(
      database.query("DELETE FROM audit WHERE id <= ? AND id < (SELECT max(id) FROM audit) RETURNING share", audit_id));
  count(database.query("DELETE FROM attempt WHERE id <= ? AND id < (SELECT max(id) FROM attempt) RETURNING share",
                       audit_id));
  for (const auto& [bucket, record_count] : deleted)
    subtract_records(database, bucket, record_count);
}

}  // namespace cc::state
