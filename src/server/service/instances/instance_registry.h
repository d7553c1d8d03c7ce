// The table of the instances that use this node, in memory. instance_tracking.h fills it, and instance_queries.h
// combines the tables of all nodes.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "model/changes/overlay.h"
#include "model/instance.h"
#include "model/scopes.h"
#include "model/types.h"
#include "server/identity/caller.h"
#include "server/service/instances/instance_record.h"
#include "store/view/packed_release.h"

namespace cc::service {

// Describes an instance as seen in one request.
struct InstanceDescriptor {
  std::string instance_name;  // Instance::name_or_ip()
  // The user or access key, or the network of an anonymous caller. Nobody else can modify the instance's records.
  std::string credential_id{};
  identity::QuotaOwner quota_owner{};  // whose share of the registry the records count against
  bool has_explicit_name = false;
  ClientTraits traits{};
  InstanceIdentity instance{};  // incomplete with Visibility::unlabelled or any; reads fill in the rest
  // Empty if `credential_id` stands for one application: see kRecordKeyApplicationSeparator.
  std::string shared_application{};
  const ProcessReport* process = nullptr;  // not owned; null if the request names none
  std::uint64_t process_id = 0;            // hash_process_id(), or 0
  bool is_process_watcher = false;         // see ProcessRecord::is_watcher
  MergeSelectionPtr selection{};           // only for prefix records
};

// Describes how an instance checks a config for changes.
struct PollRequest {
  enum class Kind : unsigned char {
    immediate,     // gets a response without waiting
    long_poll,     // waits unless the instance does not have the config yet
    subscription,  // always stays open
  };
  // The `known_revision` of an instance that has some content, but does not show that it is current.
  static constexpr Revision kStaleRevisionSentinel = 1;

  Kind kind = Kind::long_poll;
  Revision known_revision = 0;                 // the instance has all changes up to this one, or nothing if 0
  bool is_revision_from_notification = false;  // it was notified of these changes, but may not have read them
};

// The time of a request.
struct TimeAndRevision {
  Timestamp time{};
  Revision revision = 0;  // the node's latest revision
};

// Shared by all I/O threads of a node. Thread-safe.
class InstanceRegistry {
 public:
  struct Entry;
  // Pins a record in memory, even if it is evicted. Pass it to finish_poll() exactly once.
  struct RecordHandle {
    Entry* entry = nullptr;  // if null, the handle must not be passed to any method
    bool is_waiting = false;
    bool reports_work = false;
    std::uint64_t process_id = 0;
  };

  // a record expires after this long without a request or open wait
  static constexpr std::chrono::minutes kIdleInstanceTtl{15};
  static constexpr std::chrono::minutes kWarmUpPeriod{1};  // the longest poll of a usual client
  static constexpr std::chrono::minutes kRecentChangeWindow{2};

  // Once there are `max_records` records, a new one evicts the least recently seen record of the owner with the most.
  explicit InstanceRegistry(std::size_t max_records = 100'000);
  ~InstanceRegistry();  // all handles must have been released
  InstanceRegistry(const InstanceRegistry&) = delete;
  InstanceRegistry& operator=(const InstanceRegistry&) = delete;

  // Call when the node starts serving. If it has served before, its records were lost in the restart, so
  // is_warming_up() returns true for kWarmUpPeriod.
  void start(Timestamp now, bool has_served_before);
  Timestamp started_at() const;
  bool is_warming_up(Timestamp now) const;

  // `is_initial_read` means that the request did not claim to have any content already.
  void record_read(const InstanceDescriptor& descriptor, std::string_view address, const DeliveredContent& content,
                   bool is_initial_read, TimeAndRevision observed_at);
  // `release` is the published release or tombstone of `address`, or null if there is none. To bound memory while
  // `max_records` evicted records are still pinned, it records nothing for the largest owners and returns a null
  // handle.
  RecordHandle record_poll(const InstanceDescriptor& descriptor, std::string_view address,
                           const view::PackedRelease* release, PollRequest poll, TimeAndRevision observed_at);
  // See contract::ReportedConfig for `revision`. `reason` may be null.
  void record_apply_report(const InstanceDescriptor& descriptor, const view::PackedRelease& release,
                           ReportedApplyState apply_state, Revision revision, const ReportedTextPtr& reason,
                           const ReportedKeys& keys, TimeAndRevision observed_at);
  // Records that an instance, which does not wait, would read the missing config or the prefix at `address`.
  void record_future_reader(const InstanceDescriptor& descriptor, std::string_view address,
                            TimeAndRevision observed_at);
  // Records only the process of a report. Returns is_work_judged().
  bool record_process(const InstanceDescriptor& descriptor, const view::PackedRelease& release,
                      TimeAndRevision observed_at);
  // Records what this node has found out by itself about the last content of an instance, which may read from another
  // node. `reason` may be null.
  void record_observed_state(const MergedInstance& instance, ReportedApplyState apply_state,
                             const ReportedTextPtr& reason, Timestamp now);

  // The result is valid until the handle is released.
  static std::string_view config_address(RecordHandle handle);
  // Records that the instance now has its variant of `release`.
  void record_delivery(RecordHandle handle, const view::PackedRelease& release, Timestamp now);
  // Records that the instance was notified of its variant of `release`, which it may read from another node. For a
  // deletion, that is the delivery.
  void record_notification(RecordHandle handle, const view::PackedRelease& release, Timestamp now);
  // Returns when the instance was notified of content that it has not read from this node, if any. Unless
  // `include_initial_content` is set, returns nullopt if this node knows of no earlier content.
  std::optional<Timestamp> notification_unread_since(RecordHandle handle, bool include_initial_content) const;
  // If Overlay::is_initial_canary() holds for the instance, returns when it received its content, or `now` if that
  // is unknown. For a kConsulDirectoryWildcard handle, pass the release of canary_config_address().
  std::optional<Timestamp> canary_started_at(RecordHandle handle, const view::PackedRelease& release, Timestamp now);
  // Returns true if the process reports its work, and a change in progress of `release` has lately moved on.
  bool is_work_judged(RecordHandle handle, const view::PackedRelease& release, Timestamp now);
  // For a kConsulDirectoryWildcard handle, returns the config for which canary_started_at() last found the instance to
  // be a canary, or "".
  std::string canary_config_address(RecordHandle handle) const;
  // `client_aborted` means that the client ended the wait, and `config_changed` that the config changed during it.
  void finish_poll(RecordHandle handle, bool client_aborted, bool config_changed, Timestamp now);
  // Returns the number of aborted waits. The counter wraps around.
  std::uint32_t aborted_wait_count() const { return abort_count_.load(std::memory_order_relaxed); }

  using Visitor = std::function<bool(const InstanceRecord&)>;
  // Calls `visitor`, in key order, for the records in `scopes` whose keys start with `prefix` and follow `after_key`.
  // Returns the key at which it returned false, or "" at the end. The visitor runs under the lock that I/O threads
  // need, so it must be fast and must not call the registry.
  std::string visit_records(std::string_view prefix, std::string_view after_key, const ScopeSet& scopes, Timestamp now,
                            const Visitor& visitor) const;
  // Returns up to `limit` scopes, as from leading_scope(), in which the registry may have dropped or refused the record
  // of a running instance for lack of room. Considers only those that can hold keys which start with `prefix`.
  std::vector<std::string> forgotten_scopes(std::string_view prefix, std::size_t limit, Timestamp now) const;
  // See query_changed_configs().
  std::vector<std::string> recently_changed_configs(Timestamp now) const;
  // Guesses from their User-Agent which parsers an application's clients use (see documents/lint/parser.h). Returns
  // none if any client is unrecognized.
  std::vector<std::string_view> detect_client_parsers(std::string_view environment, std::string_view application,
                                                      Timestamp now) const;

 private:
  struct Table;
  const std::unique_ptr<Table> table_;
  std::atomic<std::uint32_t> abort_count_{0};
};

// Returns the content that `instance` receives for a published release or tombstone and its overlay.
DeliveredContent resolve_delivered_content(const view::PackedRelease& release, const InstanceIdentity& instance);

// Remembers the reads that one I/O thread has recorded in the last second, so that repeats skip the registry's lock. A
// slot collision only causes an extra update. Not thread-safe.
class ReadDeduplicator {
 public:
  struct ReadKey {
    std::uint64_t requester_id = 0;         // see next_requester_id()
    std::size_t address_instance_hash = 0;  // hashes the address and the instance, since instances can share a reader
    Revision revision = 0;
    std::uint32_t aborted_wait_count = 0;  // from the registry; the first read after an aborted wait may be a restart
    bool operator==(const ReadKey&) const = default;
  };
  bool should_record(const ReadKey& read, Timestamp now) {
    auto& [last, time] = slots_[(read.requester_id * 31 + read.address_instance_hash) % slots_.size()];
    if (last == read && now - time < std::chrono::seconds(1)) return false;
    last = read;
    time = now;
    return true;
  }

 private:
  struct Slot {
    ReadKey read;
    Timestamp time;
  };
  std::array<Slot, 1024> slots_{};
};

}  // namespace cc::service
