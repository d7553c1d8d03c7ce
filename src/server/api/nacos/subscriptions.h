// The subscriptions of the gRPC clients of one I/O thread, and the changes that clients have not fetched yet.
//
// A push contains the name of the config and no content. It counts as delivered when the client has then requested the
// content, or sent its MD5: some clients confirm a push and forget it while they process another. Until then it is
// repeated, each time when the connection has been quiet for a moment.
//
// A client that may no longer read one of its configs gets no pushes, and is disconnected. If only its token has
// expired, it then registers again with its current token, and misses no change.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/steady_timer.hpp>
#include <boost/intrusive/list.hpp>

#include "net/grpc/server.h"
#include "server/api/nacos/name_mapping.h"
#include "server/service/context.h"
#include "server/service/instances/instance_tracking.h"
#include "store/view/config_view.h"

namespace cc::api::nacos {

class SubscriptionRegistry;
class Subscriber;
struct Topic;  // a config, by the name that clients use for it

using ListHook = boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

// The subscription of one client to one config.
struct Subscription : ListHook {
  Subscriber* subscriber = nullptr;
  bool is_push_pending = false;                // changed, and not fetched since
  service::InstanceWaitGuard instance_wait{};  // aborted when the connection closes
};

// A client's connection, from registration until it closes. The peer and the registry must outlive it.
class Subscriber : public ListHook {
 public:
  // The client gets notifications about the releases that `instance` gets.
  Subscriber(SubscriptionRegistry& registry, grpc::Peer& peer, InstanceIdentity instance);
  ~Subscriber();
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  // The credential of a client is known only after its registration, and can name another application.
  void set_instance(const InstanceIdentity& instance) { instance_ = instance; }
  // Call it for every message from the client.
  void record_client_activity();
  // Returns exhausted when the client has too many subscriptions, and unavailable when there is no memory for many.
  // From now on, all subscriptions of the client depend on `session`.
  Result<> subscribe(const service::SessionPtr& session, const ConfigId& config_id, const ConfigAddress& address);
  void unsubscribe(const ConfigId& config_id);
  // Records that the instance is waiting for the config. `client_revision` is PollRequest::known_revision. Does nothing
  // without a subscription.
  void record_instance_wait(const service::Requester& requester, const ConfigId& config_id, Revision client_revision);
  bool should_record_instance_wait(const ConfigId& config_id);  // true if it subscribed before the config existed
  // Call it when the client has the latest content, has just received it, or may not read it.
  void mark_fetched(const ConfigId& config_id);
  // Pushes the config soon, unless the client fetches it first.
  void schedule_push(const ConfigId& config_id);
  // Call it when a listen request did not result in a subscription, for example because the client may not read the
  // config. The client is then disconnected when the mappings change, so that it retries.
  void disconnect_on_mapping_change() { depends_on_mappings_ = true; }

 private:
  friend class SubscriptionRegistry;
  void erase_subscription(std::map<Topic*, Subscription>::iterator it);
  Subscription* find_subscription(const ConfigId& config_id);
  void mark_pending(Subscription& subscription);
  bool can_read_all_topics();
  bool send(std::string_view type, std::string_view json);

  SubscriptionRegistry& registry_;
  grpc::Peer& peer_;
  InstanceIdentity instance_;
  service::WatchMemoryBudget::Reservation memory_reservation_;
  std::map<Topic*, Subscription> subscriptions_;
  service::SessionPtr session_;            // set if there are subscriptions
  identity::CallerPtr authorized_caller_;  // the last caller that was found to have all permissions
  // `notified_at_`: when the first of the pending changes, or all of them, were pushed.
  SteadyTime last_contact_, notified_at_{}, redirect_at_;
  std::uint32_t pending_push_count_ = 0;
  std::uint8_t push_retries_ = 0;  // pushes repeated without effect
  bool depends_on_mappings_ = false;
  bool probe_sent_ = false;  // a health check was sent to the client
};

class SubscriptionRegistry {
 public:
  explicit SubscriptionRegistry(service::ServiceContext& services);
  ~SubscriptionRegistry();  // requires: all Subscribers are destroyed
  SubscriptionRegistry(const SubscriptionRegistry&) = delete;
  SubscriptionRegistry& operator=(const SubscriptionRegistry&) = delete;

  // Within a second all clients are told to connect to another node, because this one is stopping. The other node sends
  // them the changes that they have missed.
  void redirect_clients_to_other_nodes();
  // Moves the subscriptions whose names now mean another config, and notifies their clients.
  void on_mappings_changed();
  std::size_t client_count() const { return client_count_; }
  std::size_t subscribed_config_count() const { return topics_.size(); }

 private:
  friend class Subscriber;
  Topic& get_or_create_topic(const ConfigId& config_id, const ConfigAddress& address);
  void watch(Topic& topic, std::string address);
  void register_waiter(Topic& topic);
  void push_after_propagation(Revision revision);
  void push_changes();
  void check_clients();
  void check_client(Subscriber& subscriber, SteadyTime now);
  void schedule_check(std::chrono::milliseconds delay);
  std::string encode_push(const Topic& topic);
  std::string next_request_id() { return std::to_string(++last_request_id_); }

  service::ServiceContext& services_;
  std::map<ConfigId, std::unique_ptr<Topic>> topics_;
  std::vector<Topic*> changed_topics_;  // null: no client listens to it any more
  boost::intrusive::list<Subscriber, boost::intrusive::constant_time_size<false>> subscribers_;
  std::size_t client_count_ = 0;
  std::uint64_t last_request_id_ = 0;
  // The timer is set for clients that have not fetched a change, or are being redirected.
  bool fast_check_scheduled_ = false;
  bool is_draining_ = false;
  asio::steady_timer check_timer_;
  // Posted handlers hold a weak reference.
  const std::shared_ptr<SubscriptionRegistry*> self_ = std::make_shared<SubscriptionRegistry*>(this);
};

}  // namespace cc::api::nacos
