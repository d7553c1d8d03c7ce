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
#include "server/service/cluster/instance_tracking.h"
#include "server/service/context.h"
#include "store/view/config_view.h"

namespace cc::api::nacos {

class Subscriptions;
class Subscriber;
struct Topic;  // a config, by the name that clients use for it

using Link = boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

// The subscription of one client to one config.
struct Subscription : Link {
  Subscriber* subscriber = nullptr;
  bool is_due = false;                    // changed, and not fetched since
  service::InstanceWait instance_wait{};  // the end of the connection breaks it off
};

// The connection of a client, from its registration until its end. Its peer and the Subscriptions must outlive it.
class Subscriber : public Link {
 public:
  // The client gets notifications about the releases that `who` gets.
  Subscriber(Subscriptions& all, grpc::Peer& peer, InstanceIdentity who);
  ~Subscriber();
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  // The credential of a client is known only after its registration, and can name another application.
  void set_instance(const InstanceIdentity& who) { who_ = who; }
  // Call it for every message from the client.
  void message_received();
  // Returns exhausted when the client has too many subscriptions, and unavailable when there is no memory for many.
  // From now on, all subscriptions of the client depend on `session`.
  Result<> listen(const service::SessionPtr& session, const Address& address, const ConfigKey& key);
  void stop_listening(const Address& address);
  // Notes the subscription as a wait of the instance. `after`: as in ChangeQuestion. Nothing happens without a
  // subscription.
  void note_wait(const service::Requester& requester, const Address& address, Revision after);
  bool lacks_wait(const Address& address);  // it has subscribed before the config existed
  // The client has the newest content, or has just received it, or may not read it.
  void fetched(const Address& address);
  // Pushes the config soon, unless the client fetches it first.
  void push_again(const Address& address);
  // The client wants to listen to something for which it has no subscription, such as a config that it may not read.
  // It is disconnected when the mappings change, so that it asks again.
  void depend_on_mappings() { depends_on_mappings_ = true; }

 private:
  friend class Subscriptions;
  void forget(std::map<Topic*, Subscription>::iterator at);
  Subscription* find(const Address& address);
  void mark(Subscription& subscription);
  bool may_read_all();
  bool send(std::string_view type, std::string_view json);

  Subscriptions& all_;
  grpc::Peer& peer_;
  InstanceIdentity who_;
  service::WatchMemory::Use memory_;
  std::map<Topic*, Subscription> subscriptions_;
  service::SessionPtr session_;    // set if there are subscriptions
  identity::CallerPtr permitted_;  // the last caller that was found to have all permissions
  Mono heard_, notified_at_{},
      leaves_;  // `notified_at_`: when the first of the pending changes, or all of them, were pushed
  std::uint32_t due_ = 0;
  std::uint8_t rounds_ = 0;  // pushes repeated without effect
  bool depends_on_mappings_ = false;
  bool was_asked_ = false;  // a health check was sent to the client
};

class Subscriptions {
 public:
  explicit Subscriptions(service::Context& context);
  ~Subscriptions();  // requires: all Subscribers are destroyed
  Subscriptions(const Subscriptions&) = delete;
  Subscriptions& operator=(const Subscriptions&) = delete;

  // Within a second all clients are told to connect to another node, because this one is stopping. The other node sends
  // them the changes that they have missed.
  void redirect_clients();
  // Moves the subscriptions whose names now mean another config, and notifies their clients.
  void follow_mappings(const NameMapping& names);
  std::size_t clients() const { return clients_; }
  std::size_t topics() const { return topics_.size(); }

 private:
  friend class Subscriber;
  Topic& topic(const Address& address, const ConfigKey& key);
  void watch(Topic& topic, std::string key);
  void wait(Topic& topic);
  void push_once_settled(Revision revision);
  void push_changes();
  void check_clients();
  void check_client(Subscriber& one, Mono now);
  void schedule(std::chrono::milliseconds after);
  std::string push_of(const Topic& topic);
  std::string next_id() { return std::to_string(++last_id_); }

  service::Context& context_;
  std::map<Address, std::unique_ptr<Topic>> topics_;
  std::vector<Topic*> changed_;  // null: no client listens to it any more
  boost::intrusive::list<Subscriber, boost::intrusive::constant_time_size<false>> subscribers_;
  std::size_t clients_ = 0;
  std::uint64_t last_id_ = 0;
  bool is_hurried_ = false;  // the timer is set for clients that have not fetched a change, or are being redirected
  bool is_leaving_ = false;
  asio::steady_timer timer_;
  const std::shared_ptr<Subscriptions*> self_ =
      std::make_shared<Subscriptions*>(this);  // posted handlers hold a weak reference
};

}  // namespace cc::api::nacos
