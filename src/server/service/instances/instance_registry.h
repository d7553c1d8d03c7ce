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
#include "model/gray.h"
#include "model/instance.h"
#include "model/scopes.h"
#include "model/types.h"
#include "server/identity/caller.h"
#include "server/service/instances/instance_record.h"
#include "store/view/packed_release.h"

namespace cc::service {

// An instance, as one request shows it.
struct InstanceDescriptor {
  std::string instance_name;  // Instance::name_or_ip()
  std::string owner{};  // its user or access key, or without a login its network: no other one changes its records
  identity::Owner quota_owner{};  // whose share of the table it uses
  bool has_explicit_name = false;
  ClientTraits traits{};
  InstanceIdentity instance{};       // GrayVisibility::unlabelled and GrayVisibility::any: its reads show more
  std::string shared_application{};  // empty if `owner` stands for one application: see kApplicationSeparator
};

// How an instance asks whether a config has changed.
struct PollRequest {
  enum class Kind : unsigned char {
    immediate,     // it is answered at once
    long_poll,     // it waits, unless the instance lacks the config
    subscription,  // it stays open in any case
  };
  // A value of `known_revision` for an instance that has a content, but does not show that it is the present one.
  static constexpr Revision kOutdatedRevision = 1;

  Kind kind = Kind::long_poll;
  Revision known_revision = 0;   // the instance has all changes up to this revision; 0: it has nothing
  bool is_notification = false;  // it was told of these changes, but may not have read them
};

// The time of a request.
struct RequestStamp {
  Timestamp time{};
  Revision revision = 0;  // the latest of the node
};

// Shared by all I/O threads of a node. Thread-safe.
class InstanceRegistry {
 public:
  struct Entry;
  // Keeps a record in memory. Pass it to release() exactly once.
  struct Handle {
    Entry* entry = nullptr;  // null: it holds nothing, and is for no function
    bool is_waiting = false;
  };

  static constexpr std::chrono::minutes kIdleTtl{15};      // time without a request and without an open wait
  static constexpr std::chrono::minutes kWarmUpPeriod{1};  // the longest poll of a usual client
  static constexpr std::chrono::minutes kRecentChangeWindow{2};

  // `max_records`: maximum number of records. A further one replaces the oldest record of the quota_owner that has
  // most.
  explicit InstanceRegistry(std::size_t max_records = 100'000);
  ~InstanceRegistry();  // requires: each Hold is released
  InstanceRegistry(const InstanceRegistry&) = delete;
  InstanceRegistry& operator=(const InstanceRegistry&) = delete;

  // The node begins to serve. If it has served before, it has forgotten its instances, and is filling for
  // kWarmUpPeriod.
  void start(Timestamp now, bool has_served_before);
  Timestamp started_at() const;
  bool is_warming_up(Timestamp now) const;

  // `is_cold_read`: the request names no content that the instance has.
  void record_read(const InstanceDescriptor& descriptor, std::string_view address, const DeliveredContent& content,
                   bool is_cold_read, RequestStamp stamp);
  // `release`: the published one, or a tombstone; null for kAnyDirectory. While `max_records` replaced records are
  // still held, it notes and holds nothing for the owners that have most.
  Handle record_poll(const InstanceDescriptor& descriptor, const view::PackedRelease* release, PollRequest poll,
                     RequestStamp stamp);
  // `revision`: as in contract::ReportedConfig. `reason`: short and printable.
  void record_report(const InstanceDescriptor& descriptor, const view::PackedRelease& release,
                     ReportedApplyState report, Revision revision, const std::string& reason, RequestStamp stamp);

  static std::string_view config_address(Handle handle);
  // The instance has the content that it gets of `release` now.
  void record_delivery(Handle handle, const view::PackedRelease& release, Timestamp now);
  // The instance is told of that content, and may read it at another node.
  void record_notification(Handle handle, const view::PackedRelease& release, Timestamp now);
  // Since when the instance is known to be notified of a content that it has not read here; nothing if it is not.
  // `include_initial_content`: also if this node knows of no earlier content.
  std::optional<Timestamp> notification_unread_since(Handle handle, bool include_initial_content) const;
  // Since when the instance has the content that it gets of `release`, if GrayReleases::is_initial_canary(); `now` if
  // this node does not know. For a hold of kAnyDirectory, `release` is that of canary_config_address().
  std::optional<Timestamp> canary_started_at(Handle handle, const view::PackedRelease& release, Timestamp now);
  // For a hold of kAnyDirectory: the config for which canary_started_at() has last found its instance; "" if there is
  // none.
  std::string canary_config_address(Handle handle) const;
  // `aborted`: the client has ended the wait. `has_changed`: its config has changed during the wait.
  void release_handle(Handle handle, bool aborted, bool has_changed, Timestamp now);
  std::uint32_t abort_count() const {
    return abort_count_.load(std::memory_order_relaxed);
  }  // their number; it wraps around

  // Calls `visitor` for the records whose positions begin with `prefix` and follow `after_key`, in order, until it
  // returns false. Returns the position of that record; "" at the end. Requests wait for a few calls, which must be
  // short.
  using Visitor = std::function<bool(const InstanceRecord&)>;
  std::string visit_records(std::string_view prefix, std::string_view after_key, const ScopeSet& scopes, Timestamp now,
                            const Visitor& visitor) const;
  // See query_changed_configs().
  std::vector<std::string> recently_changed_configs(Timestamp now) const;
  // The parsers that clients of an application probably use (documents/lint/parser.h), by their User-Agent.
  // Empty when one of them is unknown.
  std::vector<std::string_view> detect_parsers(std::string_view environment, std::string_view application,
                                               Timestamp now) const;

 private:
  struct Table;
  const std::unique_ptr<Table> table_;
  std::atomic<std::uint32_t> abort_count_{0};
};

// The content that `instance` gets of a published release.
DeliveredContent resolve_delivered_content(const view::PackedRelease& release, const InstanceIdentity& instance);

// The reads that one I/O thread has noted within the last second, so that frequent reads are cheap. Not thread-safe.
class ReadDeduplicator {
 public:
  struct ReadKey {
    std::uint64_t reader_id = 0;   // see next_reader_id()
    std::size_t subject_hash = 0;  // hash of the key and of the instance: several instances can share a reader
    Revision revision = 0;
    std::uint32_t abort_count = 0;  // InstanceRegistry::abort_count(): the first read after a break may be a restart
    bool operator==(const ReadKey&) const = default;
  };
  // Whether to note the read again.
  bool should_record(const ReadKey& read, Timestamp now) {
    auto& [last, time] = slots_[(read.reader_id * 31 + read.subject_hash) % slots_.size()];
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
