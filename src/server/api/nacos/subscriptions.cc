#include "server/api/nacos/subscriptions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "server/api/nacos/payload.h"
#include "server/api/nacos/reply.h"
#include "server/service/watch.h"

namespace cc::api::nacos {

struct Topic {
  Address address;
  std::string key;                 // the key of the config
  std::optional<std::string> md5;  // published_md5() when clients were last told
  Revision seen = 0;               // revision of the view at that time
  Revision woken = 0;              // revision of the view when it was added to Subscriptions::changed_
  bool was_gray = false;           // there were gray releases at that time
  view::Waiter waiter;
  boost::intrusive::list<Subscription, boost::intrusive::constant_time_size<false>> subscriptions;
};

namespace {

using namespace std::chrono_literals;

// A push is repeated after kRepeatAfter, if the client has been quiet for kQuiet.
constexpr auto kRepeatAfter = 300ms, kQuiet = 200ms;
constexpr std::uint8_t kQuickRounds = 20;  // then it is repeated
constexpr auto kRepeatSlowly = 3s;

constexpr std::chrono::milliseconds kOftenForDue = 100ms, kOften = 5s;  // interval of the check of all clients

// Clients send something every 5 s. After kSilent without a message the client is asked; it is disconnected at kGone.
constexpr auto kSilent = 20s, kGone = 40s;

// After this time, plus a random part of the same length, a client is redirected to any other node, so that restarted
// nodes get their share of clients back. It misses no changes.
constexpr auto kStays = 1h;
constexpr auto kLeavesWithin = 1s;  // when the node is stopping

// "" if the config does not exist. Nothing for a secret: a push that is left out would confirm a guess.
std::optional<std::string> published_md5(const view::View& view, std::string_view key) {
  const ReleasePtr release = view.find(key);
  if (!release || release->deleted) return "";
  return release->secret ? std::nullopt : std::optional(release->md5);
}

// Whether different clients may get different content.
bool is_gray(const view::View& view, std::string_view key) {
  const view::PackedRelease* const release = view.look_up(key);
  return release != nullptr && release->gray() != nullptr;
}

// Matches every change, whichever instances get it.
const InstanceIdentity kSeesAny{.sees = InstanceIdentity::Sees::any};

// A part of `longest` that differs between clients.
Mono::duration spread(const void* of, std::chrono::milliseconds longest) {
  return std::chrono::milliseconds(std::hash<const void*>()(of) / 64 * 2'654'435'761u % std::uint64_t(longest.count()));
}

constexpr std::string_view kGoElsewhere = R"({"headers":{},"requestId":"0","module":"internal"})";

}  // namespace

// --- Subscriber ---

Subscriber::Subscriber(Subscriptions& all, grpc::Peer& peer, InstanceIdentity who)
    : all_(all),
      peer_(peer),
      who_(std::move(who)),
      memory_(all.context_.watch_memory),
      heard_(all.context_.clock.now()) {
  leaves_ = heard_ + (all.is_leaving_ ? Mono::duration(kLeavesWithin) : kStays + spread(this, kStays));
  all_.subscribers_.push_back(*this);
  if (++all_.clients_ == 1) all_.schedule(kOften);
}

Subscriber::~Subscriber() {
  while (!subscriptions_.empty())
    forget(subscriptions_.begin());
  --all_.clients_;
}

void Subscriber::message_received() {
  heard_ = all_.context_.clock.now();
  was_asked_ = false;
}

bool Subscriber::send(std::string_view type, std::string_view json) {
  return peer_.send(make_payload(type, json));
}

Result<> Subscriber::listen(const service::SessionPtr& session, const Address& address, const ConfigKey& key) {
  session_ = session;
  Topic& topic = all_.topic(address, key);
  const auto [at, is_new] = subscriptions_.try_emplace(&topic);
  if (!is_new) return {};
  permitted_.reset();  // it may be the caller of another session
  at->second.subscriber = this;
  topic.subscriptions.push_back(at->second);
  const std::size_t bytes = service::WatchMemory::of(topic.key);
  const identity::Owner owner = session->owner();
  auto listens = memory_.check(owner, bytes);
  memory_.add(owner, bytes);
  if (subscriptions_.size() > service::kMaxInterests)
    listens = fail(Code::exhausted, fmt::format("a client may listen to {} configs", service::kMaxInterests));
  if (!listens) forget(at);
  return listens;
}

// The configs are checked only when the session has a new caller: after a change of users, keys or roles.
bool Subscriber::may_read_all() {
  if (subscriptions_.empty()) return true;
  const auto& caller = session_->caller(all_.context_.directory, all_.context_.clock.wall());
  if (!caller) return false;
  if (*caller == permitted_) return true;
  for (const auto& one : subscriptions_) {
    const KeyParts place = parts_of(one.first->key);
    if (!(*caller)->may(Permission::read, place.environment, place.application)) return false;
  }
  permitted_ = *caller;
  return true;
}

Subscription* Subscriber::find(const Address& address) {
  const auto topic = all_.topics_.find(address);
  if (topic == all_.topics_.end()) return nullptr;
  const auto at = subscriptions_.find(topic->second.get());
  return at == subscriptions_.end() ? nullptr : &at->second;
}

void Subscriber::stop_listening(const Address& address) {
  const auto topic = all_.topics_.find(address);
  if (topic == all_.topics_.end()) return;
  const auto at = subscriptions_.find(topic->second.get());
  if (at == subscriptions_.end()) return;
  at->second.instance_wait.set_pending(false);
  forget(at);
}

void Subscriber::note_wait(const service::Requester& requester, const Address& address, Revision after) {
  Subscription* const subscription = find(address);
  if (subscription == nullptr) return;
  service::InstanceWait wait;
  wait.add(all_.context_, requester, all_.topics_.at(address)->key,
           {.kind = service::ChangeQuestion::Kind::subscription, .after = after});
  wait.set_pending(true);
  subscription->instance_wait.set_pending(false);
  subscription->instance_wait = std::move(wait);
}

bool Subscriber::lacks_wait(const Address& address) {
  const Subscription* const subscription = find(address);
  return subscription != nullptr && subscription->instance_wait.empty();
}

void Subscriber::forget(std::map<Topic*, Subscription>::iterator at) {
  Topic& topic = *at->first;
  if (at->second.is_due) --due_;
  memory_.remove(service::WatchMemory::of(topic.key));
  subscriptions_.erase(at);  // also removes it from the topic's list
  if (!topic.subscriptions.empty()) return;
  std::ranges::replace(all_.changed_, &topic, nullptr);
  all_.topics_.erase(all_.topics_.find(topic.address));
}

void Subscriber::fetched(const Address& address) {
  Subscription* subscription = find(address);
  if (subscription == nullptr || !subscription->is_due) return;
  subscription->is_due = false;
  --due_;
  rounds_ = 0;
}

void Subscriber::mark(Subscription& subscription) {
  if (due_ == 0) {
    notified_at_ = all_.context_.clock.now();
    rounds_ = 0;
  }
  if (!std::exchange(subscription.is_due, true)) ++due_;
  all_.schedule(kOftenForDue);
}

void Subscriber::push_again(const Address& address) {
  if (Subscription* subscription = find(address)) mark(*subscription);
}

// --- Subscriptions ---

Subscriptions::Subscriptions(service::Context& context) : context_(context), timer_(context.io) {}

Subscriptions::~Subscriptions() = default;

Topic& Subscriptions::topic(const Address& address, const ConfigKey& key) {
  const auto [at, is_new] = topics_.try_emplace(address);
  if (is_new) {
    at->second = std::make_unique<Topic>();
    Topic& topic = *at->second;
    topic.address = address;
    watch(topic, key.to_string());
  }
  return *at->second;
}

void Subscriptions::watch(Topic& topic, std::string key) {
  topic.key = std::move(key);
  topic.md5 = published_md5(context_.view, topic.key);
  topic.seen = context_.view.revision();
  topic.was_gray = is_gray(context_.view, topic.key);
  wait(topic);
}

void Subscriptions::follow_mappings(const NameMapping& names) {
  std::vector<Topic*> moved;
  for (const auto& [address, topic] : topics_) {
    const auto key = names.key_of(address);
    // Without its mapping a name may be invalid. No config has the key "", and the client's query gets the error.
    std::string text = key ? key->to_string() : "";
    if (text == topic->key) continue;
    for (Subscription& one : topic->subscriptions) {
      one.subscriber->memory_.add(one.subscriber->session_->owner(), service::WatchMemory::of(text));
      one.subscriber->memory_.remove(service::WatchMemory::of(topic->key));
      one.subscriber->permitted_.reset();
      one.instance_wait.set_pending(false);
      one.instance_wait = {};
      one.subscriber->mark(one);
    }
    context_.view.forget(topic->waiter);
    std::ranges::replace(changed_, topic.get(), nullptr);
    watch(*topic, std::move(text));
    moved.push_back(topic.get());
  }
  for (Topic* topic : moved) {
    const std::string push = push_of(*topic);
    for (Subscription& one : topic->subscriptions) {
      if (one.subscriber->may_read_all()) one.subscriber->peer_.send(push);
    }
  }
  for (auto at = subscribers_.begin(); at != subscribers_.end();) {
    Subscriber& one = *at++;
    if (one.depends_on_mappings_) one.peer_.close();
  }
}

void Subscriptions::wait(Topic& topic) {
  const view::Interest interest{.text = topic.key, .prefix = false, .after = context_.view.revision()};
  const auto wake = [this, &topic] {
    topic.woken = context_.view.revision();
    changed_.push_back(&topic);
    if (changed_.size() == 1) push_once_settled(topic.woken);  // otherwise that was done for the first of them
  };
  context_.view.wait(topic.waiter, {&interest, 1}, wake, kSeesAny);
}

std::string Subscriptions::push_of(const Topic& topic) {
  const auto& [tenant, group, data_id] = topic.address;
  std::string json = fmt::format(R"({{"headers":{{}},"requestId":"{}","dataId":{},"group":{})", next_id(),
                                 json_text(data_id), json_text(group));
  if (!tenant.empty()) json += R"(,"tenant":)" + json_text(tenant);
  return make_payload("ConfigChangeNotifyRequest", json += R"(,"module":"config"})");
}

void Subscriptions::push_once_settled(Revision revision) {
  service::when_settled(context_, revision, [self = std::weak_ptr(self_)] {
    if (const auto there = self.lock()) (*there)->push_changes();
  });
}

void Subscriptions::push_changes() {
  const Revision settled = service::settled_revision(context_);
  for (Topic* topic : std::exchange(changed_, {})) {
    if (topic == nullptr) continue;
    if (topic->woken > settled) {
      changed_.push_back(topic);
      if (changed_.size() == 1) push_once_settled(topic->woken);
      continue;
    }
    wait(*topic);
    std::optional<std::string> md5 = published_md5(context_.view, topic->key);
    const Revision seen = std::exchange(topic->seen, context_.view.revision());
    const bool was_gray = std::exchange(topic->was_gray, is_gray(context_.view, topic->key));
    if (!topic->was_gray && !was_gray && md5 && md5 == topic->md5) {  // the same text was published again
      for (Subscription& one : topic->subscriptions) {
        if (!one.is_due) one.instance_wait.note_delivery(topic->key);
      }
      continue;
    }
    topic->md5 = std::move(md5);
    const std::string push = push_of(*topic);
    for (Subscription& one : topic->subscriptions) {
      if (topic->was_gray && view::revision_for(*context_.view.look_up(topic->key), one.subscriber->who_) <= seen)
        continue;
      one.subscriber->mark(one);
      // If it is not sent, check_client() repeats it or disconnects the client.
      if (one.subscriber->may_read_all()) one.subscriber->peer_.send(push);
    }
  }
}

void Subscriptions::schedule(std::chrono::milliseconds after) {
  const bool hurries = after < kOften;
  if (hurries && is_hurried_) return;
  is_hurried_ = hurries;
  timer_.expires_after(after);
  timer_.async_wait([self = std::weak_ptr(self_)](const boost::system::error_code& error) {
    const auto there = error ? nullptr : self.lock();
    if (there) (*there)->check_clients();
  });
}

void Subscriptions::check_clients() {
  const Mono now = context_.clock.now();
  // Load balancers take such a node out, but keep its connections, on which no change would arrive.
  const bool misses_changes = service::misses_changes(context_.group->status());
  bool any_is_due = false;
  for (auto at = subscribers_.begin(); at != subscribers_.end();) {
    Subscriber& one = *at++;
    if (misses_changes) one.leaves_ = std::min(one.leaves_, now + kOften);
    check_client(one, now);
    any_is_due = any_is_due || one.due_ != 0;
  }
  is_hurried_ = false;
  if (!subscribers_.empty()) schedule(any_is_due || is_leaving_ ? kOftenForDue : kOften);
}

void Subscriptions::check_client(Subscriber& one, Mono now) {
  const Mono::duration silent = now - one.heard_;
  if ((silent >= kGone && one.was_asked_) || !one.may_read_all()) return one.peer_.close();
  if (silent >= kSilent && !one.was_asked_)
    one.was_asked_ = one.send("ClientDetectionRequest",
                              fmt::format(R"({{"headers":{{}},"requestId":"{}","module":"internal"}})", next_id()));
  if (now >= one.leaves_) {
    one.leaves_ = now + kStays;
    if (!context_.group->alone()) one.send("ConnectResetRequest", kGoElsewhere);
  }
  const auto repeat_after = one.rounds_ < kQuickRounds ? std::chrono::milliseconds(kRepeatAfter) : kRepeatSlowly;
  if (one.due_ == 0 || silent < kQuiet || now - one.notified_at_ < repeat_after) return;
  one.notified_at_ = now;
  if (one.rounds_ < kQuickRounds) ++one.rounds_;
  for (const auto& [topic, subscription] : one.subscriptions_) {
    if (subscription.is_due && !one.peer_.send(push_of(*topic))) break;
  }
}

void Subscriptions::redirect_clients() {
  is_leaving_ = true;
  const Mono now = context_.clock.now();
  for (Subscriber& one : subscribers_)
    one.leaves_ = now + spread(&one, kLeavesWithin);
  if (!subscribers_.empty()) schedule(kOftenForDue);
}

}  // namespace cc::api::nacos
