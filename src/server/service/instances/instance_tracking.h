// Decides, for all protocols, which requests come from instances, and records them in the InstanceRegistry. See
// docs/users/instances.md. All functions must run on the I/O thread of `services`, and record nothing if it has no
// registry.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "contract/cluster/instances.h"
#include "server/service/context.h"
#include "server/service/instances/instance_registry.h"

namespace cc::service {

// The reader of a directory or prefix gets a record for each config only up to this many, because the cost of a poll
// would otherwise grow with the installation. Beyond that it gets a bulk record.
inline constexpr std::size_t kMaxTrackedConfigsPerPrefix = 100;

// The sender of a request, which may be an instance. Does not own the caller or the viewed strings.
struct Requester {
  const identity::Caller& caller;
  std::string_view protocol;
  std::string_view client_ip;  // the IP address of the connection
  std::string_view instance_name{}, user_agent{};
  InstanceIdentity instance{};
  // Set if the request names no instance and uses a protocol that tools use too. Users then do not count as instances,
  // nor do publishers unless they wait for changes.
  bool is_possibly_admin_tool = false;
  bool reads_consul_directories = false;  // see ClientTraits
  bool polls_without_ip = false;          // see ClientTraits::poll_ip
  RequestedScopeNames requested_names{};
  const ProcessReport* process = nullptr;  // of a library, which polls
};

// Sets instance.application to the sole application of the caller's access key, or else to `requested_application` if
// that is valid and not the shared application. Otherwise keeps the value from the instance's label.
void assign_instance_application(InstanceIdentity& instance, const identity::Caller& caller,
                                 std::string_view requested_application = {});
// Distinguishes instances that share a credential, for should_record_instance_read().
inline std::uint64_t hash_instance(const InstanceIdentity& instance) {
  return instance.ring_position ^ std::hash<std::string>()(instance.application);
}

// Returns true if the caller has the permissions that a program needs to receive the release.
bool can_read_content(const identity::Caller& caller, const view::PackedRelease& release);

inline std::uint64_t get_requester_id(const RequestContext& ctx) {
  return ctx.session ? ctx.session->id : 0;
}
// Returns true if record_instance_read() is due, which is about once a second for the same arguments. `requester_id`
// identifies the session or connection.
inline bool should_record_instance_read(ServiceContext& services, std::uint64_t requester_id,
                                        std::uint64_t instance_hash, std::string_view address, Revision revision,
                                        Timestamp now) {
  return services.instances != nullptr &&
         services.read_deduplicator.should_record(
             {.requester_id = requester_id,
              .address_instance_hash = std::hash<std::string_view>()(address) ^ instance_hash,
              .revision = revision,
              .aborted_wait_count = services.instances->aborted_wait_count()},
             now);
}
// Records that the instance receives `release`. `is_initial_read` means that it did not claim to have any content
// already.
void record_instance_read(ServiceContext& services, const Requester& requester, const Release& release,
                          bool is_initial_read);
// Like record_instance_read(), for the current contents of `addresses`.
void record_instance_reads(ServiceContext& services, const Requester& requester, std::span<const std::string> addresses,
                           bool is_initial_read);
// Like record_instance_read(), for the releases of one response.
void record_instance_reads(ServiceContext& services, const Requester& requester, std::span<const ReleasePtr> releases,
                           bool is_initial_read);
// Records that an instance which does not wait would read the new configs of `selection` in these directories.
void record_future_reads(ServiceContext& services, const Requester& requester, std::span<const std::string> directories,
                         const MergeSelectionPtr& selection);
// Records that an instance has read configs below `prefix` that are too many to record one by one.
void record_bulk_read(ServiceContext& services, const Requester& requester, std::string_view prefix);
// Returns the addresses to track for the reader of a directory, or none if they exceed kMaxTrackedConfigsPerPrefix.
std::vector<std::string> list_tracked_configs(const ServiceContext& services, const identity::Caller& caller,
                                              std::string_view prefix);

// Marks an instance as waiting for some configs until this is destroyed. Must not outlive the ServiceContext. Watch
// requires one, so that no protocol can forget to track its instances.
class InstanceWaitGuard {
 public:
  InstanceWaitGuard();  // tracks nothing, as for a client that is not an instance
  ~InstanceWaitGuard();
  InstanceWaitGuard(InstanceWaitGuard&&) noexcept;
  InstanceWaitGuard& operator=(InstanceWaitGuard&&) noexcept;

  // Adds a config, which need not exist, if the caller may read it.
  void track(ServiceContext& services, const Requester& requester, std::string_view address, PollRequest poll);
  // Adds the configs that `watch_keys` select.
  void track(ServiceContext& services, const Requester& requester, std::span<const view::WatchKey> watch_keys,
             PollRequest::Kind kind);
  // Records that the instance would read a new config whose address starts with `prefix`.
  void track_prefix(ServiceContext& services, const Requester& requester, std::string_view prefix,
                    MergeSelectionPtr selection = nullptr);
  bool empty() const { return state_ == nullptr; }

  // If this is destroyed while a response is pending, it records that the client aborted the wait, unless the node is
  // stopping.
  void set_response_pending(bool is_pending);
  // Records that the instance has the current content of a tracked config.
  void record_delivery(std::string_view address);
  // Records that the instance was notified. Needed if the wait stays open, since no later request will show it.
  void record_notification(std::string_view address);
  // Returns the latest InstanceRegistry::notification_unread_since() among the tracked configs.
  std::optional<Timestamp> notification_unread_since(bool include_initial_content) const;
  // Returns how long the wait may stay open if the leader needs to hear from the instance soon, or else nullopt. Only a
  // new request carries new counts of its work. And only that proves that an initial canary is alive, because a proxy
  // can keep a dead client's wait open.
  std::optional<std::chrono::milliseconds> max_wait_duration() const;

 private:
  struct State;
  void acquire_handle(ServiceContext& services, const InstanceDescriptor& descriptor, std::string_view address,
                      const view::PackedRelease* release, PollRequest poll);
  void acquire_bulk_handle(ServiceContext& services, const InstanceDescriptor& descriptor, std::string_view prefix,
                           PollRequest::Kind kind);
  void record_event(std::string_view address, void (InstanceRegistry::*method)(InstanceRegistry::RecordHandle,
                                                                               const view::PackedRelease&, Timestamp));

  std::unique_ptr<State> state_;
};

// Records whether the instance has applied or refused some configs. Requires the permission to read each. Ignores
// configs that the view does not know.
Result<> record_instance_report(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                                const contract::InstanceReport& report);

// A contract::ClientReport::Config, as its protocol resolves it.
struct FollowedConfigs {
  std::vector<std::string> addresses{};
  // The instance has read, or is using, all their changes up to this revision.
  Revision received = 0, applied = 0;
  // The instance would read a new config with one of these prefixes, if `selection` has it.
  std::vector<std::string> prefixes{};
  MergeSelectionPtr selection{};
  // Otherwise the protocol's version names a content, and the instance may have seen changes after `applied`.
  bool is_applied_exact = false;
  std::string applied_md5{};  // Of the content in use, if the protocol says nothing else about it.
};
// Records the state of each of the `followed` configs whose current content the instance has read, and its process for
// all of them. Ignores those that the caller may not read. Returns when the instance should report again.
std::chrono::seconds record_client_report(ServiceContext& services, const Requester& requester,
                                          const contract::ClientReport& report,
                                          std::span<const FollowedConfigs> followed);

}  // namespace cc::service
