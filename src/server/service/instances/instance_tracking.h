// The one place where requests of all protocols become instances: docs/users/instances.md. It decides who is one, and
// fills the table of the node. All functions are for the I/O thread of `services`, and do nothing without a table.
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

// The reader of a directory or prefix is an instance of its configs if there are not more than these. Otherwise it is a
// mirror or a tool, whose every poll would cost as much as the installation holds.
inline constexpr std::size_t kMaxConfigsPerDirectory = 100;

// The sender of a request that may be from an instance. Its texts must outlive the calls that get it.
struct Requester {
  const identity::Caller& caller;
  std::string_view protocol;
  std::string_view client_ip;  // of its connection
  std::string_view instance_name{}, user_agent{};
  InstanceIdentity instance{};
  // It names no instance, and uses a protocol that tools use too. Then a user is none, and neither is a publisher that
  // does not wait.
  bool is_possibly_tool = false;
  bool reads_directories = false;  // see ClientTraits
  bool polls_without_ip = false;   // see ClientTraits::poll_ip
  RequestedNames requested_names{};
};

// Gives the instance its application: the only one of its access key, otherwise `requested_application`, which is from
// its request, if that is a valid name and not the shared application. Without both, it keeps that of its label.
void assign_instance_application(InstanceIdentity& instance, const identity::Caller& caller,
                                 std::string_view requested_application = {});
// Tells the instances apart that share a credential, for should_record_instance_read().
inline std::uint64_t hash_instance(const InstanceIdentity& instance) {
  return instance.ring_position ^ std::hash<std::string>()(instance.application);
}

// Whether a read of the caller returns the content.
bool can_read_content(const identity::Caller& caller, const view::PackedRelease& release);

inline std::uint64_t get_reader_id(const RequestContext& ctx) {
  return ctx.session ? ctx.session->id : 0;
}
// Whether record_instance_read() is due: it need not be called more than once a second for the same arguments.
// `reader_id`: the ID of its session or connection. `instance_hash`: a hash of the instance.
inline bool should_record_instance_read(ServiceContext& services, std::uint64_t reader_id, std::uint64_t instance_hash,
                                        std::string_view address, Revision revision, Timestamp now) {
  return services.instances != nullptr && services.read_deduplicator.should_record(
                                              {.reader_id = reader_id,
                                               .subject_hash = std::hash<std::string_view>()(address) ^ instance_hash,
                                               .revision = revision,
                                               .abort_count = services.instances->abort_count()},
                                              now);
}
// The instance gets `release`. `is_cold_read`: the request names no content that it has.
void record_instance_read(ServiceContext& services, const Requester& requester, const Release& release,
                          bool is_cold_read);
// The same for the present contents of these configs.
void record_instance_reads(ServiceContext& services, const Requester& requester, std::span<const std::string> addresses,
                           bool is_cold_read);
// The keys of the configs of which the reader of a directory is an instance.
std::vector<std::string> list_tracked_configs(const ServiceContext& services, const identity::Caller& caller,
                                              std::string_view prefix);

// The wait of an instance for some configs, from its request until the destructor. It must not outlive the Context.
// A Watch needs one, so that no protocol can forget it.
class InstanceWait {
 public:
  InstanceWait();  // for no config: the waiter is no instance
  ~InstanceWait();
  InstanceWait(InstanceWait&&) noexcept;
  InstanceWait& operator=(InstanceWait&&) noexcept;

  // Adds a config, if it exists or has existed, and the caller may read it.
  void track(ServiceContext& services, const Requester& requester, std::string_view address, PollRequest poll);
  // Adds the configs of keys and prefixes.
  void track(ServiceContext& services, const Requester& requester, std::span<const view::WatchKey> watch_keys,
             PollRequest::Kind kind);
  bool empty() const { return state_ == nullptr; }

  // While it is true, the instance expects an answer. So the destructor then notes that the client has broken the wait
  // off, unless the node stops.
  void set_response_pending(bool is_pending);
  // The instance has the present content of this one of its configs.
  void record_delivery(std::string_view address);
  // The instance is told of it, and will not name it in another request: this wait stays open.
  void record_notification(std::string_view address);
  // See InstanceRegistry::notification_unread_since(); the latest of its configs.
  std::optional<Timestamp> notification_unread_since(bool include_initial_content) const;
  // How long it may stay open from now on, if the instance is the first to try a gray release. Only a new request
  // proves that it lives: a proxy can keep the wait of a client open that has ended.
  std::optional<std::chrono::milliseconds> max_duration() const;

 private:
  struct State;
  void acquire_handle(ServiceContext& services, const InstanceDescriptor& descriptor,
                      const view::PackedRelease* release, PollRequest poll);
  void record_event(std::string_view address,
                    void (InstanceRegistry::*method)(InstanceRegistry::Handle, const view::PackedRelease&, Timestamp));

  std::unique_ptr<State> state_;
};

// Requires the permission to read each config. Configs that do not exist are ignored.
Result<> record_instance_report(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                                const contract::InstanceReport& report);

}  // namespace cc::service
