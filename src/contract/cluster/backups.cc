#include "contract/cluster/backups.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<BackupInfo> tag) {
  using T = BackupInfo;
  return make_descriptor(
      tag, {.name = "Backup"}, member<&T::name>("name"), member<&T::size_bytes>("size", "The size in bytes"),
      member<&T::created_at>("time"), member<&T::revision>("revision"),
      member<&T::timeline>("timeline", "Each restore begins a new timeline").omit_empty(),
      member<&T::outcome>("outcome").with_schema(R"({"enum": ["verified", "not_verified", "unreadable"]})"),
      member<&T::verified_at>("verified", "When all its rows were read for verification"),
      member<&T::restore_tested_at>("restored", "When a node was restored from it and responded, as a test"),
      member<&T::error>("error", "Why it cannot be read").omit_empty());
}

RecordDescriptor describe(TypeTag<ListBackupsResponse> tag) {
  using T = ListBackupsResponse;
  return make_descriptor(
      tag, {.name = "Backups", .example = R"({"schedule": "0 3 * * *", "next": "2026-01-03T03:00:00.000Z",
          "location": "/var/lib/config-center/backups/", "last_attempt": "2026-01-02T03:00:00.000Z",
          "successes": 1, "failures": 0, "items": [{"name": "20260102T030000Z-r42.ccbackup",
          "size": 81920, "time": "2026-01-02T03:00:00.120Z", "revision": 42, "outcome": "verified",
          "verified": "2026-01-02T03:00:01.300Z"}]})"},
      member<&T::location>("location", "The directory or the object store"), member<&T::backups>("items"),
      member<&T::successes>("successes",
                            "The number of this node's successful backups since it started; failures likewise"),
      member<&T::failures>("failures"),
      member<&T::schedule>("schedule", "The schedule of backups, as cron; absent if they are not scheduled")
          .omit_empty(),
      member<&T::next_backup_at>("next"),
      member<&T::last_attempt_at>("last_attempt",
                                  "The latest attempt of this node since it started; only the leader makes backups"));
}

}  // namespace cc::contract
