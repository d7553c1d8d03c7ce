#include "server/api/nacos/subscriptions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "server/api/nacos/grpc_reply.h"
#include "server/api/nacos/payload.h"
#include "server/service/watch.h"

namespace cc::api::nacos {

struct Topic {
  ConfigId config_id;
  std::string address;
  std::optional<std::string> md5;  // published_md5() at the last push
  Revision seen_revision = 0;      // revision of the view at that time
  Revision wake_revision = 0;      // revision of the view when it was added to SubscriptionRegistry::changed_topics_
  bool had_overlay = false;        // at that time
  view::Waiter waiter;
  boost::intrusive::list<Subscription, boost::intrusive::constant_time_size<false>> subscriptions;
};

namespace {

using namespace std::chrono_literals;

// A push is repeated after kRetryDelay, if the client has been quiet for kQuietPeriod.
constexpr auto kRetryDelay = 300ms, kQuietPeriod = 200ms;
constexpr std::uint8_t kMaxFastRetries = 20;  // then it is repeated
constexpr auto kSlowRetryDelay = 3s;

// Interval of the check of all clients.
constexpr std::chrono::milliseconds kFastCheckInterval = 100ms, kCheckInterval = 5s;

// Clients send something every 5 s. After kProbeAfterIdle without a message the client is asked; it is disconnected at
// kIdleTimeout.
constexpr auto kProbeAfterIdle = 20s, kIdleTimeout = 40s;

// After this time, plus a random part of the same length, a client is redirected to any other node, so that restarted
// nodes get their share of clients back. It misses no changes.
constexpr auto kMinConnectionAge = 1h;
constexpr auto kDrainWindow = 1s;  // when the node is stopping

// Returns "" if the config does not exist, and nullopt for a secret, where a skipped push would confirm a guess.
std::optional<std::string> published_md5(const view::ConfigView& view, std::string_view address) {
  const ReleasePtr release = view.find(address);
  if (!release || release->deleted) return "";
  return release->is_secret ? std::nullopt : std::optional(release->md5);
}

// Whether different clients may get different content.
bool has_overlay(const view::ConfigView& view, std::string_view address) {
  const view::PackedRelease* const release = view.find_packed(address);
  return release != nullptr && release->overlay() != nullptr;
}

// Matches every change, whichever instances get it.
const InstanceIdentity kAnyInstance{.visibility = InstanceIdentity::Visibility::any};

// A part of `max` that differs between clients.
SteadyTime::duration jitter(const void* seed, std::chrono::milliseconds max) {
  return std::chrono::milliseconds(std::hash<const void*>()(seed) / 64 * 2'654'435'761u % std::uint64_t(max.count()));
}

constexpr std::string_view kConnectResetJson = R"({"headers":{},"requestId":"0","module":"internal"})";

}  // namespace

// --- Subscriber ---

Subscriber::Subscriber(SubscriptionRegistry& registry, grpc::Peer& peer, InstanceIdentity instance)
    : registry_(registry),
      peer_(peer),
      instance_(std::move(instance)),
      memory_reservation_(registry.services_.watch_memory),
      last_contact_(registry.services_.clock.now()) {
  redirect_at_ = last_contact_ + (registry.is_draining_ ? SteadyTime::duration(kDrainWindow)
                                                        : kMinConnectionAge + jitter(this, kMinConnectionAge));
  registry_.subscribers_.push_back(*this);
  if (++registry_.client_count_ == 1) registry_.schedule_check(kCheckInterval);
}

Subscriber::~Subscriber() {
  while (!subscriptions_.empty())
    erase_subscription(subscriptions_.begin());
  --registry_.client_count_;
}

void Subscriber::record_client_activity() {
  last_contact_ = registry_.services_.clock.now();
  probe_sent_ = false;
}

bool Subscriber::send(std::string_view type, std::string_view json) {
  return peer_.send(encode_grpc_payload(type, json));
}

Result<> Subscriber::subscribe(const service::SessionPtr& session, const ConfigId& config_id,
                               const ConfigAddress& address) {
  session_ = session;
  Topic& topic = registry_.get_or_create_topic(config_id, address);
  const auto [it, is_new] = subscriptions_.try_emplace(&topic);
  if (!is_new) return {};
  authorized_caller_.reset();  // it may be the caller of another session
  it->second.subscriber = this;
  topic.subscriptions.push_back(it->second);
  const std::size_t bytes = service::WatchMemoryBudget::estimate_bytes(topic.address);
  const identity::QuotaOwner owner = session->quota_owner();
  auto result = memory_reservation_.check_capacity(owner, bytes);
  memory_reservation_.grow(owner, bytes);
  if (subscriptions_.size() > service::kMaxWatchKeys)
    result = fail(Code::exhausted, fmt::format("a client may listen to {} configs", service::kMaxWatchKeys));
  if (!result) erase_subscription(it);
  return result;
}

// The configs are checked only when the session has a new caller: after a change of users, keys or roles.
bool Subscriber::can_read_all_topics() {
  if (subscriptions_.empty()) return true;
  const auto& caller =
      session_->resolve_caller(registry_.services_.user_directory, registry_.services_.clock.wall_time());
  if (!caller) return false;
  if (*caller == authorized_caller_) return true;
  for (const auto& subscription : subscriptions_) {
    const ConfigAddressParts scope = split_config_address(subscription.first->address);
    if (!(*caller)->has_permission(Permission::read, scope.environment, scope.application)) return false;
  }
  authorized_caller_ = *caller;
  return true;
}

Subscription* Subscriber::find_subscription(const ConfigId& config_id) {
  const auto topic = registry_.topics_.find(config_id);
  if (topic == registry_.topics_.end()) return nullptr;
  const auto it = subscriptions_.find(topic->second.get());
  return it == subscriptions_.end() ? nullptr : &it->second;
}

void Subscriber::unsubscribe(const ConfigId& config_id) {
  const auto topic = registry_.topics_.find(config_id);
  if (topic == registry_.topics_.end()) return;
  const auto it = subscriptions_.find(topic->second.get());
  if (it == subscriptions_.end()) return;
  it->second.instance_wait.set_response_pending(false);
  erase_subscription(it);
}

void Subscriber::record_instance_wait(const service::Requester& requester, const ConfigId& config_id,
                                      Revision client_revision) {
  Subscription* const subscription = find_subscription(config_id);
  if (subscription == nullptr) return;
  service::InstanceWaitGuard wait;
  wait.track(registry_.services_, requester, registry_.topics_.at(config_id)->address,
             {.kind = service::PollRequest::Kind::subscription, .known_revision = client_revision});
  wait.set_response_pending(true);
  subscription->instance_wait.set_response_pending(false);
  subscription->instance_wait = std::move(wait);
}

bool Subscriber::should_record_instance_wait(const ConfigId& config_id) {
  const Subscription* const subscription = find_subscription(config_id);
  return subscription != nullptr && subscription->instance_wait.empty();
}

void Subscriber::erase_subscription(std::map<Topic*, Subscription>::iterator it) {
  Topic& topic = *it->first;
  if (it->second.is_push_pending) --pending_push_count_;
  memory_reservation_.shrink(service::WatchMemoryBudget::estimate_bytes(topic.address));
  subscriptions_.erase(it);  // also removes it from the topic's list
  if (!topic.subscriptions.empty()) return;
  std::ranges::replace(registry_.changed_topics_, &topic, nullptr);
  registry_.topics_.erase(registry_.topics_.find(topic.config_id));
}

void Subscriber::mark_fetched(const ConfigId& config_id) {
  Subscription* subscription = find_subscription(config_id);
  if (subscription == nullptr || !subscription->is_push_pending) return;
  subscription->is_push_pending = false;
  --pending_push_count_;
  push_retries_ = 0;
}

void Subscriber::mark_pending(Subscription& subscription) {
  if (pending_push_count_ == 0) {
    notified_at_ = registry_.services_.clock.now();
    push_retries_ = 0;
  }
  if (!std::exchange(subscription.is_push_pending, true)) ++pending_push_count_;
  registry_.schedule_check(kFastCheckInterval);
}

void Subscriber::schedule_push(const ConfigId& config_id) {
  if (Subscription* subscription = find_subscription(config_id)) mark_pending(*subscription);
}

// --- SubscriptionRegistry ---

SubscriptionRegistry::SubscriptionRegistry(service::ServiceContext& services)
    : services_(services), check_timer_(services.io) {}

SubscriptionRegistry::~SubscriptionRegistry() = default;

Topic& SubscriptionRegistry::get_or_create_topic(const ConfigId& config_id, const ConfigAddress& address) {
  const auto [it, is_new] = topics_.try_emplace(config_id);
  if (is_new) {
    it->second = std::make_unique<Topic>();
    Topic& topic = *it->second;
    topic.config_id = config_id;
    watch(topic, address.to_string());
  }
  return *it->second;
}

void SubscriptionRegistry::watch(Topic& topic, std::string address) {
  topic.address = std::move(address);
  topic.md5 = published_md5(services_.view, topic.address);
  topic.seen_revision = services_.view.revision();
  topic.had_overlay = has_overlay(services_.view, topic.address);
  register_waiter(topic);
}

void SubscriptionRegistry::on_mappings_changed() {
  std::vector<Topic*> moved;
  for (const auto& [config_id, topic] : topics_) {
    const auto address = resolve_config_id(services_, config_id);
    // Without its mapping a name may be invalid. No config has the address "", and the client's query gets the error.
    std::string text = address ? address->to_string() : "";
    if (text == topic->address) continue;
    for (Subscription& subscription : topic->subscriptions) {
      subscription.subscriber->memory_reservation_.grow(subscription.subscriber->session_->quota_owner(),
                                                        service::WatchMemoryBudget::estimate_bytes(text));
      subscription.subscriber->memory_reservation_.shrink(service::WatchMemoryBudget::estimate_bytes(topic->address));
      subscription.subscriber->authorized_caller_.reset();
      subscription.instance_wait.set_response_pending(false);
      subscription.instance_wait = {};
      subscription.subscriber->mark_pending(subscription);
    }
    services_.view.remove_waiter(topic->waiter);
    std::ranges::replace(changed_topics_, topic.get(), nullptr);
    watch(*topic, std::move(text));
    moved.push_back(topic.get());
  }
  for (Topic* topic : moved) {
    const std::string push = encode_push(*topic);
    for (Subscription& subscription : topic->subscriptions) {
      if (subscription.subscriber->can_read_all_topics()) subscription.subscriber->peer_.send(push);
    }
  }
  for (auto it = subscribers_.begin(); it != subscribers_.end();) {
    Subscriber& subscriber = *it++;
    if (subscriber.depends_on_mappings_) subscriber.peer_.close();
  }
}

void SubscriptionRegistry::register_waiter(Topic& topic) {
  const view::WatchKey watch_key{
      .address = topic.address, .is_prefix = false, .after_revision = services_.view.revision()};
  const auto wake = [this, &topic] {
    topic.wake_revision = services_.view.revision();
    changed_topics_.push_back(&topic);
    if (changed_topics_.size() == 1)
      push_after_propagation(topic.wake_revision);  // otherwise that was done for the first of them
  };
  services_.view.add_change_waiter(topic.waiter, {&watch_key, 1}, wake, kAnyInstance);
}

std::string SubscriptionRegistry::encode_push(const Topic& topic) {
  const auto& [tenant, group, data_id] = topic.config_id;
  std::string json = fmt::format(R"({{"headers":{{}},"requestId":"{}","dataId":{},"group":{})", next_request_id(),
                                 quote_json(data_id), quote_json(group));
  if (!tenant.empty()) json += R"(,"tenant":)" + quote_json(tenant);
  return encode_grpc_payload("ConfigChangeNotifyRequest", json += R"(,"module":"config"})");
}

void SubscriptionRegistry::push_after_propagation(Revision revision) {
  service::run_after_propagation(services_, revision, [self = std::weak_ptr(self_)] {
    if (const auto registry = self.lock()) (*registry)->push_changes();
  });
}

void SubscriptionRegistry::push_changes() {
  const Revision propagated = service::propagated_revision(services_);
  for (Topic* topic : std::exchange(changed_topics_, {})) {
    if (topic == nullptr) continue;
    if (topic->wake_revision > propagated) {
      changed_topics_.push_back(topic);
      if (changed_topics_.size() == 1) push_after_propagation(topic->wake_revision);
      continue;
    }
    register_waiter(*topic);
    std::optional<std::string> md5 = published_md5(services_.view, topic->address);
    const Revision seen = std::exchange(topic->seen_revision, services_.view.revision());
    const bool had_overlay = std::exchange(topic->had_overlay, has_overlay(services_.view, topic->address));
    if (!topic->had_overlay && !had_overlay && md5 && md5 == topic->md5) {  // the same text was published again
      for (Subscription& subscription : topic->subscriptions) {
        if (!subscription.is_push_pending) subscription.instance_wait.record_delivery(topic->address);
      }
      continue;
    }
    topic->md5 = std::move(md5);
    const std::string push = encode_push(*topic);
    for (Subscription& subscription : topic->subscriptions) {
      if (topic->had_overlay && view::effective_revision(*services_.view.find_packed(topic->address),
                                                         subscription.subscriber->instance_) <= seen)
        continue;
      subscription.subscriber->mark_pending(subscription);
      // If it is not sent, check_client() repeats it or disconnects the client.
      if (subscription.subscriber->can_read_all_topics()) subscription.subscriber->peer_.send(push);
    }
  }
}

void SubscriptionRegistry::schedule_check(std::chrono::milliseconds delay) {
  const bool is_fast = delay < kCheckInterval;
  if (is_fast && fast_check_scheduled_) return;
  fast_check_scheduled_ = is_fast;
  check_timer_.expires_after(delay);
  check_timer_.async_wait([self = std::weak_ptr(self_)](const boost::system::error_code& error) {
    const auto registry = error ? nullptr : self.lock();
    if (registry) (*registry)->check_clients();
  });
}

void SubscriptionRegistry::check_clients() {
  const SteadyTime now = services_.clock.now();
  // Load balancers take such a node out, but keep its connections, on which no change would arrive.
  const bool misses_changes = service::is_out_of_sync(services_.raft_cluster->status());
  bool any_pending = false;
  for (auto it = subscribers_.begin(); it != subscribers_.end();) {
    Subscriber& subscriber = *it++;
    if (misses_changes) subscriber.redirect_at_ = std::min(subscriber.redirect_at_, now + kCheckInterval);
    check_client(subscriber, now);
    any_pending = any_pending || subscriber.pending_push_count_ != 0;
  }
  fast_check_scheduled_ = false;
  if (!subscribers_.empty()) schedule_check(any_pending || is_draining_ ? kFastCheckInterval : kCheckInterval);
}

void SubscriptionRegistry::check_client(Subscriber& subscriber, SteadyTime now) {
  const SteadyTime::duration idle = now - subscriber.last_contact_;
  if ((idle >= kIdleTimeout && subscriber.probe_sent_) || !subscriber.can_read_all_topics())
    return subscriber.peer_.close();
  if (idle >= kProbeAfterIdle && !subscriber.probe_sent_)
    subscriber.probe_sent_ =
        subscriber.send("ClientDetectionRequest",
                        fmt::format(R"({{"headers":{{}},"requestId":"{}","module":"internal"}})", next_request_id()));
  if (now >= subscriber.redirect_at_) {
    subscriber.redirect_at_ = now + kMinConnectionAge;
    if (!services_.raft_cluster->is_single_node()) subscriber.send("ConnectResetRequest", kConnectResetJson);
  }
  const auto repeat_after =
      subscriber.push_retries_ < kMaxFastRetries ? std::chrono::milliseconds(kRetryDelay) : kSlowRetryDelay;
  if (subscriber.pending_push_count_ == 0 || idle < kQuietPeriod || now - subscriber.notified_at_ < repeat_after)
    return;
  subscriber.notified_at_ = now;
  if (subscriber.push_retries_ < kMaxFastRetries) ++subscriber.push_retries_;
  for (const auto& [topic, subscription] : subscriber.subscriptions_) {
    if (subscription.is_push_pending && !subscriber.peer_.send(encode_push(*topic))) break;
  }
}

void SubscriptionRegistry::redirect_clients_to_other_nodes() {
  is_draining_ = true;
  const SteadyTime now = services_.clock.now();
  for (Subscriber& subscriber : subscribers_)
    subscriber.redirect_at_ = now + jitter(&subscriber, kDrainWindow);
  if (!subscribers_.empty()) schedule_check(kFastCheckInterval);
}

}  // namespace cc::api::nacos
