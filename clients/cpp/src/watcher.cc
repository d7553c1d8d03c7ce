// The rules of docs/reference/client-protocol.md.
#include "config_center/detail/watcher.h"

#include <signal.h>

#include <algorithm>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <typeinfo>
#include <utility>

#include <cxxabi.h>
#include <nlohmann/json.hpp>

#include "disk_copy.h"
#include "process.h"
#include "redaction.h"
#include "restart_keys.h"
#include "settings.h"
#include "snapshot.h"
#include "transport.h"

// This include must come last.
#include "config_center/detail/annotations_def.h"

namespace config_center::detail {
namespace {

using namespace std::chrono_literals;
using Json = nlohmann::json;

constexpr auto kLongPollWait = 10s;
constexpr auto kApplyingWait = 1s;
constexpr auto kListenerGrace = 100ms;  // Listeners that return within it need no report of their own.
constexpr auto kGoodbyeTimeout = 1s;
constexpr auto kRequestTimeout = 5s;  // in addition to the wait
// A process must run with a snapshot for this long before it replaces the copy.
constexpr auto kPublishedTrial = 10s;
constexpr auto kInProgressTrial = 60s;
constexpr std::chrono::milliseconds kInitialBackoff = 100ms;
constexpr std::size_t kMaxReasonBytes = 300;
constexpr std::size_t kMaxUnusedKeys = 200;
constexpr std::size_t kMaxLoggedErrors = 4;  // errors of each kind, in one outage

// Replaces invalid UTF-8, for which dump() would throw.
std::string dump_json(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<std::string> parse_error_message(const std::string& body) {
  try {
    return Json::parse(body).at("error").at("message").get<std::string>();
  } catch (const Json::exception&) {
    return std::nullopt;
  }
}

std::optional<std::vector<std::string>> first_keys(const std::optional<std::set<std::string>>& keys) {
  if (!keys) return std::nullopt;
  std::vector<std::string> first(keys->begin(), keys->end());
  first.resize(std::min(first.size(), kMaxUnusedKeys));
  return first;
}

// FNV-1a. Unlike std::hash, it is the same in each build.
std::string hash(const std::string& text) {
  std::uint64_t value = 0xcbf29ce484222325;
  for (const char c : text) {
    value = (value ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  }
  return std::to_string(value);
}

// Threads that start during its lifetime do not get the program's signals, which the program may want to sigwait for.
class ScopedSignalBlocker {
 public:
  ScopedSignalBlocker() {
    sigset_t blocked;
    sigfillset(&blocked);
    for (const int crash : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV}) {
      sigdelset(&blocked, crash);
    }
    pthread_sigmask(SIG_BLOCK, &blocked, &previous_);
  }
  ~ScopedSignalBlocker() { pthread_sigmask(SIG_SETMASK, &previous_, nullptr); }

 private:
  sigset_t previous_;
};

}  // namespace

class WatchLoop {
 public:
  WatchLoop(const std::string& application, const Settings& settings, ApplyCallback apply,
            std::shared_ptr<const Work> work)
      : application_(application),
        path_(request_path(application)),
        settings_(resolve_settings(settings)),
        apply_(std::move(apply)),
        work_(std::move(work)),
        process_(settings_, work_) {
    for (const auto& url : settings_.servers) {
      servers_.push_back({url});
    }
    std::shuffle(servers_.begin(), servers_.end(), random_);
    if (settings_.copies.empty()) return;
    const Json identity = Json::array({settings_.servers, path_, settings_.configs, settings_.profiles,
                                       settings_.resolve, settings_.instance, settings_.labels});
    copy_path_ = settings_.copies + "/" + hash(dump_json(identity)) + ".json";
  }

  // Returns when the program has its first value, or throws Error.
  void start() {
    const auto [copy, copy_problem] = load_copy(copy_path_, settings_);
    if (copy) set_after(copy->cursor);
    const auto snapshot = fetch_initial_snapshot();
    const std::string refusal = snapshot ? handle_snapshot(*snapshot) : "";
    if (snapshot && refusal.empty()) {
      if (!copy) save_copy();
      return;
    }

    const std::string cause = snapshot ? refusal_message(*snapshot, refusal)
                                       : "No server gave the configs of " + application_ + " within " +
                                             std::to_string(settings_.start_timeout.count()) + " ms: " + last_error_;
    if (const ApplyResult result = copy ? offer(*copy) : ApplyResult(); result.refusal == "") {
      warn(cause + ". Starting with the copy of revision " + std::to_string(copy->revision) + ".");
      restart_keys_.update(*copy);
      const MutexLock lock(mutex_);
      report_.applied = copy->cursor;
      report_.unused_keys = first_keys(result.unused_keys);
    } else if (snapshot) {
      poll(report(), 0s, Clock::now() + kRequestTimeout);  // reports the refusal
      throw Error(Error::Kind::refused, cause + ". Correct the config, or roll it back.");
    } else {
      throw Error(Error::Kind::unavailable, cause + ". Check CONFIG_CENTER_SERVER, and that the servers run." +
                                                (copy_problem.empty() ? "" : " " + copy_problem));
    }
  }

  // Runs on the first thread, until stop().
  void run_polls() {
    while (transport_.sleep_until(servers_[current_].not_before)) {
      process_.probe(transport_);
      const Report sent = report();
      const auto wait = sent.is_applying() ? kApplyingWait : kLongPollWait;
      PollResult result = poll(sent, wait, Clock::now() + wait + kRequestTimeout);
      if (result.aborted) continue;
      log_result(result);
      if (!result.snapshot || result.snapshot->cursor == sent.after) continue;
      enqueue(std::move(*result.snapshot));
      await_listeners();
    }
    say_goodbye();
  }

  // Runs on the second thread, until stop().
  void run_listeners() {
    while (await_snapshot_or_trial()) {
      if (on_trial_ && Clock::now() >= trial_end_) save_copy();
      const auto snapshot = dequeue();
      if (const auto refusal = snapshot ? handle_snapshot(*snapshot) : ""; !refusal.empty()) {
        warn(refusal_message(*snapshot, refusal) + ". The program keeps its values.");
      }
    }
    // A program that is about to exit with an error says so by its health, because the client cannot see the status.
    if (on_trial_ && !on_trial_->in_progress && is_clean_end() && work_->health != Work::Health::unhealthy) save_copy();
  }

  void withdraw(const std::string& cursor, const std::string& reason) {
    const MutexLock lock(mutex_);
    if (report_.applied == cursor) report_.applied.clear();
    if (report_.after == cursor) report_.refusal = reason;
    transport_.interrupt();
  }

  void stop(bool is_planned, bool is_explicit) {
    const MutexLock lock(mutex_);
    if (!std::exchange(is_stopped_, true)) {
      is_planned_end_ = is_planned;
      is_clean_end_ = is_planned && is_explicit;
    }
    changed_.notify_all();
    transport_.stop();
  }

 private:
  struct Report {
    std::string after, applied, refusal;
    std::vector<std::string> restart_keys;
    std::optional<std::vector<std::string>> unused_keys;
    bool was_enqueued = false;  // It is false at startup, when `after` can be the cursor of the copy.

    bool is_applying() const { return was_enqueued && refusal.empty() && applied != after; }
  };

  struct Server {
    std::string url;
    Clock::time_point not_before = Clock::time_point::min();
    std::chrono::milliseconds backoff = kInitialBackoff;
    bool has_failed = false;  // The last request has failed, or was rejected.
  };

  struct PollResult {
    std::string server;
    std::optional<RawSnapshot> snapshot;
    std::string error;                 // Empty for a snapshot, and for "no change".
    std::optional<Error::Kind> fatal;  // Set if another server would not help.
    bool stale = false, aborted = false;
    std::chrono::seconds retry_after{0};
  };

  std::optional<RawSnapshot> fetch_initial_snapshot() {
    const auto deadline = Clock::now() + settings_.start_timeout;
    std::optional<RawSnapshot> stale;
    // Servers that were not tried yet have the earliest time, so the first requests go to each server once.
    for (std::size_t requests = 0; !stale || requests < servers_.size(); ++requests) {
      transport_.sleep_until(std::min(servers_[current_].not_before, deadline));
      if (Clock::now() >= deadline) break;
      PollResult result = poll(report(), 0s, std::min(Clock::now() + kRequestTimeout, deadline));
      if (result.fatal) {
        const char* hint = ". Check CONFIG_CENTER_TOKEN and the name of the application.";
        throw Error(*result.fatal, "Cannot open " + application_ + ": " + result.error +
                                       (result.fatal == Error::Kind::rejected ? hint : ""));
      }
      // The timeout of a request that had almost no time says less than the error before it.
      if (!result.error.empty() && requests > 0 && Clock::now() >= deadline) break;
      log_result(result);
      // This also keeps a second stale node from replacing the snapshot with an older one.
      if (result.snapshot) set_after(result.snapshot->cursor);
      if (result.snapshot && !result.stale) return result.snapshot;
      if (result.snapshot) {
        stale = std::move(result.snapshot);
      } else {
        last_error_ = result.error;
      }
    }
    return stale;
  }

  // Sends one request to the current server, and selects the server for the next one.
  PollResult poll(const Report& report, std::chrono::seconds wait, Clock::time_point deadline) {
    Server& server = servers_[current_];
    const auto started_at = Clock::now();
    PollResult result;
    try {
      result =
          parse_response(server.url, transport_.post(server.url + path_, request_body(report, wait), deadline), wait);
    } catch (const Error& error) {
      result.error = error.what();
      result.fatal = error.kind();
    }
    if (result.aborted) return result;
    result.server = server.url;
    server.has_failed = !result.error.empty();

    Clock::duration delay{0};
    if (result.fatal == Error::Kind::rejected) {
      delay = jitter(5s, 0.5, 1);
    } else if (!result.error.empty()) {
      delay = jitter(server.backoff, 0.5, 1);
    } else if (!result.snapshot || (wait > 0s && result.snapshot->cursor == report.after)) {
      delay =
          std::max(delay, started_at + 100ms - Clock::now());  // A server that never waits must not cause a busy loop.
    }
    server.not_before = Clock::now() + std::max(delay, jitter(std::min(result.retry_after, 60s), 1, 1.2));
    server.backoff = result.error.empty() ? kInitialBackoff : std::min(server.backoff * 2, 1000ms);

    if (result.stale || !result.error.empty()) {
      transport_.disconnect();
      const auto earlier = [](const Server& a, const Server& b) { return a.not_before < b.not_before; };
      current_ =
          static_cast<std::size_t>(std::min_element(servers_.begin(), servers_.end(), earlier) - servers_.begin());
    }
    return result;
  }

  void say_goodbye() {
    const Server& server = servers_[current_];
    if (!is_planned_end()) return;
    if (server.has_failed && Clock::now() < server.not_before) return;
    const auto deadline = Clock::now() + kGoodbyeTimeout;
    await_listeners();
    Transport transport(settings_);  // The other one has been stopped.
    process_.prepare_goodbye(transport);
    try {
      transport.post(server.url + path_, request_body(report(), 0s), deadline);
    } catch (const Error& error) {
      warn(error.what());
    }
  }

  std::string request_body(const Report& report, std::chrono::seconds wait) const {
    Json body = Json::object();
    if (!settings_.configs.empty()) body["configs"] = settings_.configs;
    if (!settings_.profiles.empty()) body["profiles"] = settings_.profiles;
    if (settings_.resolve) body["resolve"] = true;
    if (!report.after.empty()) body["after"] = report.after;
    if (!report.applied.empty()) body["applied"] = report.applied;
    if (!report.refusal.empty()) {
      body["refusal"] = report.refusal;
      body["redacted"] = true;
    }
    if (report.is_applying()) body["applying"] = true;
    if (!report.restart_keys.empty()) body["restart_keys"] = report.restart_keys;
    if (report.unused_keys && !report.applied.empty()) body["unused_keys"] = *report.unused_keys;
    body["process"] = process_.report();
    if (wait > 0s) body["wait"] = std::to_string(wait.count()) + "s";
    return dump_json(body);
  }

  static PollResult parse_response(const std::string& url, const Response& response, std::chrono::seconds wait) {
    PollResult result;
    result.stale = response.stale;
    result.aborted = response.aborted;
    result.retry_after = response.retry_after;
    const long status = response.status;
    if (status == 200) result.snapshot = parse_snapshot(response.body);
    if (result.snapshot || (status == 204 && wait > 0s)) return result;

    const auto message = parse_error_message(response.body);
    if (message && !response.stale && (status == 400 || status == 401 || status == 403 || status == 404)) {
      result.fatal = Error::Kind::rejected;
    }
    result.error = status == 0 ? url + ": " + response.error
                               : url + " answered " + std::to_string(status) + ": " + message.value_or("no snapshot");
    return result;
  }

  Report report() {
    const MutexLock lock(mutex_);
    return report_;
  }

  bool is_planned_end() {
    const MutexLock lock(mutex_);
    return is_planned_end_;
  }

  bool is_clean_end() {
    const MutexLock lock(mutex_);
    return is_clean_end_;
  }

  void set_after(const std::string& cursor) {
    const MutexLock lock(mutex_);
    report_.after = cursor;
  }

  // Hands the snapshot to the second thread. It replaces one that is still waiting.
  void enqueue(RawSnapshot snapshot) {
    const MutexLock lock(mutex_);
    report_ = {snapshot.cursor, report_.applied, "", report_.restart_keys, report_.unused_keys, true};
    pending_ = std::move(snapshot);
    changed_.notify_all();
  }

  // Waits for a snapshot, or for the end of a trial. Returns false after stop().
  bool await_snapshot_or_trial() {
    const MutexLock lock(mutex_);
    while (!pending_ && !is_stopped_) {
      if (!on_trial_) {
        changed_.wait(mutex_);
      } else if (changed_.wait_until(mutex_, trial_end_) == std::cv_status::timeout) {
        break;
      }
    }
    return !is_stopped_;
  }

  std::optional<RawSnapshot> dequeue() {
    const MutexLock lock(mutex_);
    return is_stopped_ ? std::nullopt : std::exchange(pending_, std::nullopt);
  }

  // Waits until the latest snapshot is applied or refused, but at most for kListenerGrace.
  void await_listeners() {
    const auto deadline = Clock::now() + kListenerGrace;
    const MutexLock lock(mutex_);
    while (report_.is_applying() && Clock::now() < deadline) {
      changed_.wait_until(mutex_, deadline);
    }
  }

  // Gives a snapshot to the program. The reason of a refusal is short, and has no secret of it or of the applied one.
  ApplyResult offer(const RawSnapshot& snapshot) {
    ApplyResult result = apply_(snapshot);
    if (result.refusal == "") {
      applied_ = snapshot;
    } else if (result.refusal) {
      auto secrets = secret_texts(snapshot);
      const auto applied_secrets = secret_texts(applied_);
      secrets.insert(secrets.end(), applied_secrets.begin(), applied_secrets.end());
      result.refusal = truncate_reason(redact(*result.refusal, secrets));
    }
    return result;
  }

  // Offers a snapshot to the program, and records the result for the next request. Returns the reason of a refusal.
  std::string handle_snapshot(const RawSnapshot& snapshot) {
    const auto [refusal, unused_keys] = offer(snapshot);
    if (!refusal) return "";
    std::vector<std::string> restart_keys;
    if (refusal->empty()) {
      on_trial_ = snapshot;
      trial_end_ = Clock::now() + (snapshot.in_progress ? kInProgressTrial : kPublishedTrial);
      restart_keys = restart_keys_.update(snapshot);
    }
    const MutexLock lock(mutex_);
    const bool is_latest = report_.after == snapshot.cursor;
    if (is_latest && !refusal->empty()) report_.refusal = *refusal;
    // A new listener can have refused it meanwhile.
    if (refusal->empty() && (!is_latest || report_.refusal.empty())) {
      report_.applied = snapshot.cursor;
      report_.restart_keys = std::move(restart_keys);
      report_.unused_keys = first_keys(unused_keys);
    }
    changed_.notify_all();
    return *refusal;
  }

  // Ends the trial. A snapshot that a new listener has refused meanwhile is not saved.
  void save_copy() {
    const auto snapshot = std::exchange(on_trial_, std::nullopt);
    if (!snapshot || copy_path_.empty() || report().applied != snapshot->cursor) return;
    write_copy(copy_path_, settings_, *snapshot);
  }

  // Logs each different error once, and the recovery. The first error is often only a closed connection, and a later
  // one has the cause.
  void log_result(const PollResult& result) {
    if (result.error.empty() && !result.stale) {
      if (!logged_errors_.empty()) log(settings_.logger, Level::info, "Following " + application_ + " again.");
      logged_errors_.clear();
      return;
    }
    const std::string kind = result.error.empty()                    ? "Stale response"
                             : result.fatal == Error::Kind::rejected ? "Request rejected"
                                                                     : "Request failed";
    const std::string error = result.error.empty() ? result.server + " may lack changes" : result.error;
    if (auto& logged = logged_errors_[kind]; logged.size() < kMaxLoggedErrors && logged.insert(error).second) {
      warn(kind + " for " + application_ + ", retrying: " + error);
    }
  }

  std::string refusal_message(const RawSnapshot& snapshot, const std::string& reason) const {
    return "Refused revision " + std::to_string(snapshot.revision) + " of " + application_ + ": " + reason;
  }

  void warn(const std::string& message) const { log(settings_.logger, Level::warning, message); }

  Clock::duration jitter(Clock::duration time, double low, double high) {
    return std::chrono::duration_cast<Clock::duration>(time * std::uniform_real_distribution(low, high)(random_));
  }

  const std::string application_;
  const std::string path_;
  const Settings settings_;
  const ApplyCallback apply_;
  const std::shared_ptr<const Work> work_;
  std::string copy_path_;  // Empty if there are no copies.
  Transport transport_{settings_};

  // After start(), only the second thread uses these.
  RestartKeys restart_keys_{settings_};
  RawSnapshot applied_;
  std::optional<RawSnapshot> on_trial_;  // It is applied, but not saved yet.
  Clock::time_point trial_end_;

  // After start(), only the first thread uses these.
  Process process_;
  std::minstd_rand random_{std::random_device()()};
  std::vector<Server> servers_;
  std::size_t current_ = 0;
  std::string last_error_ = "no response";
  std::map<std::string, std::set<std::string>> logged_errors_;  // Errors by kind, since the last good response.

  Mutex mutex_;  // It is never held while user code runs.
  std::condition_variable_any changed_;
  Report report_ CONFIG_CENTER_GUARDED_BY(mutex_);
  std::optional<RawSnapshot> pending_ CONFIG_CENTER_GUARDED_BY(mutex_);
  bool is_stopped_ CONFIG_CENTER_GUARDED_BY(mutex_) = false;
  bool is_planned_end_ CONFIG_CENTER_GUARDED_BY(mutex_) = false;
  bool is_clean_end_ CONFIG_CENTER_GUARDED_BY(mutex_) = false;
};

Watcher::Watcher(const std::string& application, const Settings& settings, ApplyCallback apply,
                 std::shared_ptr<const Work> work)
    : loop_(std::make_shared<WatchLoop>(application, settings, std::move(apply), std::move(work))) {
  loop_->start();
  const ScopedSignalBlocker blocked;
  applier_ = std::thread([loop = loop_] { loop->run_listeners(); });
  try {
    poller_ = std::thread([loop = loop_] { loop->run_polls(); });
  } catch (...) {
    stop(false);
    applier_.join();  // Destroying a running thread would end the program.
    throw;
  }
}

void Watcher::withdraw(const std::string& cursor, const std::string& reason) {
  loop_->withdraw(cursor, reason);
}

void Watcher::stop(bool is_explicit) {
  loop_->stop(std::uncaught_exceptions() == 0, is_explicit);
}

Watcher::~Watcher() {
  stop(false);
  for (std::thread* thread : {&poller_, &applier_}) {
    if (thread->get_id() == std::this_thread::get_id()) {
      thread->detach();
    } else {
      thread->join();
    }
  }
}

void log(const Logger& logger, Level level, const std::string& message) noexcept {
  try {
    if (logger) return logger(level, message);
    std::fprintf(stderr, "config-center: %s%s\n", level == Level::warning ? "warning: " : "", message.c_str());
  } catch (...) {
    // There is no other place to report it.
  }
}

std::string current_exception_message() {
  try {
    throw;
  } catch (const std::exception& error) {
    const std::string message = error.what();
    // The messages of nlohmann/json can quote values.
    if (message.rfind("[json.exception.", 0) == 0) return message.substr(1, message.find(']') - 1);
    return message.empty() ? "exception without a message" : message;
  } catch (...) {
    return "exception of an unknown type";
  }
}

std::string current_exception_type() {
  const std::type_info* type = abi::__cxa_current_exception_type();
  if (!type) return "a foreign exception";
  const std::unique_ptr<char, void (*)(void*)> name(abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr),
                                                    std::free);
  return name ? name.get() : type->name();
}

std::string truncate_reason(const std::string& reason) {
  const auto text = Json::parse(dump_json(reason)).get<std::string>();
  std::size_t size = std::min(text.size(), kMaxReasonBytes);
  while ((text[size] & 0xc0) == 0x80) {  // a continuation byte
    --size;
  }
  return text.substr(0, size);
}

}  // namespace config_center::detail
