// The client of config-center: the configs of an application as a value of your type, which follows changes.
#pragma once

#include <atomic>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "config_center/detail/decoder.h"
#include "config_center/detail/mutex.h"
#include "config_center/detail/watcher.h"
#include "config_center/options.h"

// This include must come last.
#include "config_center/detail/annotations_def.h"

namespace config_center {

// Holds the merged configs of an application at one revision.
template <class T>
struct Snapshot {
  T value;
  std::uint64_t revision;
  // Indicates that the value may contain secrets, and should not be logged.
  bool secret;
  // Names the merged configs, highest priority first.
  std::vector<std::string> sources;
};

// Keeps a listener registered until it is destroyed. It may outlive its client. It is not thread-safe.
class [[nodiscard]] Subscription {
 public:
  Subscription() = default;
  Subscription(Subscription&& other) noexcept : remove_(std::exchange(other.remove_, nullptr)) {}
  Subscription& operator=(Subscription other) noexcept {
    remove_.swap(other.remove_);
    return *this;
  }
  ~Subscription() { remove(); }

  // Unregisters the listener, which is not called again. Blocks while a listener is running on another thread.
  void remove() {
    if (remove_) std::exchange(remove_, nullptr)();
  }

 private:
  template <class>
  friend class Client;
  explicit Subscription(std::function<void()> remover) : remove_(std::move(remover)) {}

  std::function<void()> remove_;
};

template <class T>
class Client;

// Connects to "prod/shop" or "prod/shop/north"; or to "shop", if CONFIG_CENTER_ENVIRONMENT is set. Returns after the
// first accepted snapshot, or throws Error. T needs a from_json, which can be called many times for one snapshot.
template <class T>
[[nodiscard]] Client<T> open(const std::string& application, const Options<T>& options = {});

// Holds the current value, and updates it from background threads that it owns. The named methods are thread-safe, and
// a listener may call them. The destructor closes the client, and must not run during on_change(). A moved-from client
// may only be destroyed or assigned to. A forked child does not inherit the threads, so it must neither use nor destroy
// the client.
template <class T>
class Client {
 public:
  Client(Client&&) noexcept = default;
  // Closes this client, and takes over the other. No other thread may use either of them meanwhile.
  Client& operator=(Client other) noexcept CONFIG_CENTER_NO_THREAD_SAFETY_ANALYSIS {
    end(false);
    state_.swap(other.state_);
    watcher_.swap(other.watcher_);
    return *this;
  }
  ~Client() { end(false); }

  // Returns the current value, which is never null. The value is immutable, and stays valid for as long as the caller
  // keeps the pointer. This never waits for the network, the check or a listener.
  std::shared_ptr<const T> get() const {
    const auto current = snapshot();
    return {current, &current->value};
  }

  // Returns the current value together with its revision, with the same guarantees as get().
  std::shared_ptr<const Snapshot<T>> snapshot() const {
    const detail::MutexLock lock(state_->mutex);
    return state_->current;
  }

  // Calls the listener with the current value on this thread, and then with every new value on a thread of the client,
  // until the returned Subscription is destroyed. Listeners run one at a time in registration order, so a slow one
  // delays the next value. Of the values that arrive meanwhile, only the latest is applied.
  //
  // An exception refuses the value: the client goes back to the previous one, and calls the listeners that have seen
  // the refused value with it. An exception in the first call is also reported as a refusal, but the value stays.
  Subscription on_change(std::function<void(const T&)> listener) const {
    const detail::MutexLock lock(state_->listeners_mutex);
    const auto id = state_->next_id++;
    const auto entry = std::make_shared<Listener>(std::move(listener));
    state_->listeners.emplace(id, entry);
    Subscription subscription([weak = std::weak_ptr(state_), id] {
      if (const auto state = weak.lock()) state->remove_listener(id);
    });
    const auto previous_thread = state_->subscribing_thread.exchange(std::this_thread::get_id());
    const std::string reason = state_->call_listener(id, *entry, *get());
    state_->subscribing_thread = previous_thread;
    const detail::MutexLock watcher_lock(state_->mutex);
    if (!reason.empty() && watcher_) watcher_->withdraw(state_->cursor, reason);
    return subscription;
  }

  // Counts a request or another unit of work, so that a rollout can stop a change that makes it fail or take more than
  // a second. It takes no lock.
  void record_request(std::chrono::duration<double> duration, bool failed) const noexcept {
    ++state_->work.completed;
    if (failed) ++state_->work.failed;
    if (duration > std::chrono::seconds(1)) ++state_->work.slow;
    if (duration.count() > 0)
      state_->work.microseconds += static_cast<std::uint64_t>(std::llround(duration.count() * 1e6));
  }

  // Sets the health that the client reports from its next request on.
  void set_healthy(bool ok) const noexcept {
    state_->work.health = ok ? detail::Work::Health::healthy : detail::Work::Health::unhealthy;
  }

  // Stops watching for changes, and tells the server that this is a planned end, unless an exception is unwinding the
  // stack. That takes at most a second. It also waits for a check or listener that is running on the client's thread.
  // get() keeps returning the last value. It is idempotent. Unlike the destructor, which also runs when main returns
  // an error, it saves published content that is not yet in the copy on disk.
  void close() { end(true); }

 private:
  template <class>
  friend class Fake;
  friend Client open<T>(const std::string&, const Options<T>&);
  using Listener = std::function<void(const T&)>;

  void end(bool is_explicit) {
    if (!state_) return;
    state_->closed = true;
    // This is destroyed after the lock is released, because its destructor waits for listeners, which can call get().
    std::unique_ptr<detail::Watcher> watcher;
    const detail::MutexLock lock(state_->mutex);
    if (watcher_) watcher_->stop(is_explicit);
    // The client's thread can be waiting for this listener, so only the destructor waits for that thread.
    if (state_->subscribing_thread == std::this_thread::get_id()) return;
    watcher = std::move(watcher_);
  }

  // Shared with the client's thread, because a listener can destroy the client.
  struct State {
    explicit State(const Options<T>& options) : check(options.check), logger(options.logger) {}

    // Returns detail::ApplyResult::refusal.
    std::optional<std::string> apply(const detail::RawSnapshot& raw) {
      std::shared_ptr<const Snapshot<T>> next;
      detail::KeyUsage keys;
      try {
        const auto snapshot_of = [&](detail::Decoder<T>& decoder) {
          return std::make_shared<Snapshot<T>>(Snapshot<T>{decoder.decode(), raw.revision, raw.secret, raw.sources});
        };
        detail::Decoder<T> decoder(raw.body);
        next = snapshot_of(decoder);
        keys = decoder.key_usage();
        if (detail::takes_any(keys, raw.omitted)) return "it lacks a secret that the program takes";
        if (!raw.omitted.empty()) {
          // A key also looks unused if from_json keeps it as raw JSON that to_json omits. If it requires such a key,
          // decoding without the key throws. Otherwise, the program gets the key without the *** of its secrets.
          detail::Decoder<T>(detail::without_values(raw.body, detail::unused_keys_with(keys, raw.omitted))).decode();
          detail::Decoder<T> without_masks(detail::without_values(raw.body, raw.omitted));
          next = snapshot_of(without_masks);
        }
        // A rollback may bring back a misspelled key, and must get through all the same.
        if (const auto reason = raw.rollback ? "" : find_misspelling(keys); !reason.empty()) return reason;
        log_unused_keys(keys.unused);
        if (const auto reason = check ? check(next->value) : ""; !reason.empty()) return reason;
      } catch (...) {
        return detail::current_exception_message();
      }
      const detail::MutexLock lock(listeners_mutex);
      if (closed) return std::nullopt;
      const auto previous = exchange_current(next);
      const auto previous_cursor = std::exchange(cursor, raw.cursor);
      const auto first_added_id = next_id;
      // These loops use copies, because a listener can add and remove listeners.
      for (const auto& [id, listener] : Listeners(listeners)) {
        if (!listeners.count(id)) continue;
        if (closed) return std::nullopt;
        const std::string reason = call_listener(id, *listener, next->value);
        if (reason.empty()) continue;
        exchange_current(previous);
        cursor = previous_cursor;
        for (const auto& [other_id, other] : Listeners(listeners)) {
          const bool has_seen_it = other_id <= id || other_id >= first_added_id;
          if (has_seen_it && !closed && listeners.count(other_id)) call_listener(other_id, *other, previous->value);
        }
        return reason;
      }
      const detail::MutexLock keys_lock(mutex);
      applied_keys = std::move(keys);
      return "";
    }

    // It finds none at the start, when no member has a key that it could lose.
    std::string find_misspelling(const detail::KeyUsage& keys) {
      const detail::MutexLock lock(mutex);
      return detail::find_misspelling(applied_keys, keys);
    }

    std::optional<std::set<std::string>> unused_keys() {
      const detail::MutexLock lock(mutex);
      return detail::kRevealsMembers<T> ? std::optional(applied_keys.unused) : std::nullopt;
    }

    std::shared_ptr<const Snapshot<T>> exchange_current(std::shared_ptr<const Snapshot<T>> next) {
      const detail::MutexLock lock(mutex);
      return std::exchange(current, std::move(next));
    }

    void log_unused_keys(const std::set<std::string>& keys) {
      std::string names;
      {
        const detail::MutexLock lock(mutex);
        for (const std::string& key : keys) {
          const std::string name = detail::without_indexes(key);
          if (logged_keys.insert(name).second) names += (names.empty() ? "" : ", ") + name;
        }
      }
      if (!names.empty())
        detail::log(logger, Level::warning, "No member takes these keys; check their spelling: " + names);
    }

    // Returns "", or the reason of a refusal. That lacks the exception's message, which can quote a secret.
    std::string call_listener(std::uint64_t id, const Listener& listener, const T& value) const {
      try {
        listener(value);
        return "";
      } catch (...) {
        const std::string reason = "listener " + std::to_string(id) + " threw " + detail::current_exception_type();
        detail::log(logger, Level::warning, reason + ": " + detail::current_exception_message());
        return detail::truncate_reason(reason);
      }
    }

    void remove_listener(std::uint64_t id) {
      const detail::MutexLock lock(listeners_mutex);
      const auto removed = listeners.extract(id);  // Its destructor can remove further listeners.
    }

    const std::function<std::string(const T&)> check;
    const Logger logger;

    detail::Work work;
    std::atomic<bool> closed = false;
    // Identifies the thread that is running a listener inside on_change(), if any.
    std::atomic<std::thread::id> subscribing_thread{std::thread::id()};

    detail::Mutex mutex;  // It is held only briefly, and never while user code runs.
    std::shared_ptr<const Snapshot<T>> current CONFIG_CENTER_GUARDED_BY(mutex);
    detail::KeyUsage applied_keys CONFIG_CENTER_GUARDED_BY(mutex);
    std::set<std::string> logged_keys CONFIG_CENTER_GUARDED_BY(mutex);

    using Listeners = std::map<std::uint64_t, std::shared_ptr<Listener>>;
    detail::RecursiveMutex listeners_mutex;  // It is held while listeners run, and is acquired before `mutex`.
    Listeners listeners CONFIG_CENTER_GUARDED_BY(listeners_mutex);
    std::uint64_t next_id CONFIG_CENTER_GUARDED_BY(listeners_mutex) = 1;
    std::string cursor CONFIG_CENTER_GUARDED_BY(listeners_mutex);  // of `current`
  };

  explicit Client(const Options<T>& options) : state_(std::make_shared<State>(options)) {}

  std::shared_ptr<State> state_;
  std::unique_ptr<detail::Watcher> watcher_ CONFIG_CENTER_GUARDED_BY(state_->mutex);
};

template <class T>
Client<T> open(const std::string& application, const Options<T>& options) {
  Client<T> client(options);
  auto watcher = std::make_unique<detail::Watcher>(
      application, options,
      [state = client.state_](const auto& raw) { return detail::ApplyResult{state->apply(raw), state->unused_keys()}; },
      std::shared_ptr<const detail::Work>(client.state_, &client.state_->work));
  {
    const detail::MutexLock lock(client.state_->mutex);
    client.watcher_ = std::move(watcher);
  }
  return client;
}

// A client without a server, for unit tests. Pass it to code that takes a Client<T>&. It decodes, checks and calls
// listeners like a real client, but on the calling thread. Of the options it uses only check and logger.
template <class T>
class Fake : public Client<T> {
 public:
  // The values are a JSON object or a T. Throws Error if they are refused.
  explicit Fake(const nlohmann::json& values = nlohmann::json::object(), const Options<T>& options = {})
      : Client<T>(options) {
    set(values);
  }
  explicit Fake(nlohmann::json::initializer_list_t values, const Options<T>& options = {})
      : Fake(nlohmann::json::object(values), options) {}

  // Replaces all values, and returns after the listeners. The revision starts at 1, and counts the calls. If the
  // values are refused, the old ones stay, and this throws Error with the reason as its message.
  void set(const nlohmann::json& values) {
    const auto state = this->state_;  // This keeps the mutex alive if a listener destroys the fake.
    const detail::MutexLock lock(this->state_->listeners_mutex);
    detail::RawSnapshot raw;
    raw.body = "{\"values\":" + (values.is_null() ? "{}" : values.dump()) + "}";  // set({}) passes null.
    raw.revision = ++revision_;
    if (const auto reason = state->apply(raw).value_or(""); !reason.empty()) {
      throw Error(Error::Kind::refused, detail::truncate_reason(reason));
    }
  }

 private:
  std::uint64_t revision_ CONFIG_CENTER_GUARDED_BY(this->state_->listeners_mutex) = 0;
};

}  // namespace config_center

#include "config_center/detail/annotations_undef.h"
