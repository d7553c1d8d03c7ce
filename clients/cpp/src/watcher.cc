// The rules of docs/reference/client-protocol.md.
#include "config_center/detail/watcher.h"

#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <random>
#include <set>

#include <nlohmann/json.hpp>

#include "files.h"
#include "settings.h"
#include "transport.h"

namespace config_center::detail {
namespace {

using namespace std::chrono_literals;
using Json = nlohmann::json;

constexpr auto kLongPollWait = 10s;
constexpr auto kRequestTimeout = 5s;  // in addition to the wait
constexpr std::chrono::milliseconds kInitialBackoff = 100ms;
constexpr std::size_t kMaxReasonBytes = 300;
constexpr std::size_t kMaxLoggedErrors = 4;  // errors of each kind, in one outage

// Replaces invalid UTF-8, for which dump() would throw.
std::string dump_json(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<RawSnapshot> parse_snapshot(const std::string& body) {
  try {
    const Json json = Json::parse(body);
    const auto cursor = json.at("cursor").get<std::string>();
    if (cursor.empty() || !json.at("values").is_object()) return std::nullopt;
    return RawSnapshot{body, cursor, json.value("revision", std::uint64_t{0}), json.value("secret", false),
                       json.value("sources", std::vector<std::string>())};
  } catch (const Json::exception&) {
    return std::nullopt;  // The message is not used, because it quotes the body.
  }
}

std::optional<std::string> parse_error_message(const std::string& body) {
  try {
    return Json::parse(body).at("error").at("message").get<std::string>();
  } catch (const Json::exception&) {
    return std::nullopt;
  }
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
  WatchLoop(const std::string& application, const Settings& settings, ApplyCallback apply)
      : application_(application),
        path_(request_path(application)),
        settings_(resolve_settings(settings)),
        apply_(std::move(apply)) {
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
    const auto copy = parse_snapshot(read_private_file(copy_path_).value_or(""));
    if (copy) after_ = copy->cursor;
    const auto snapshot = fetch_initial_snapshot();
    if (snapshot && handle_snapshot(*snapshot)) return;

    const std::string cause = snapshot ? refusal_message(*snapshot)
                                       : "No server gave the configs of " + application_ + " within " +
                                             std::to_string(settings_.start_timeout.count()) + " ms: " + last_error_;
    if (copy && apply_(*copy).empty()) {
      applied_ = copy->cursor;
      warn(cause + ". Starting with the copy of revision " + std::to_string(copy->revision) + ".");
    } else if (snapshot) {
      poll(0s, Clock::now() + kRequestTimeout);  // reports the refusal
      throw Error(Error::Kind::refused, cause + ". Correct the config, or roll it back.");
    } else {
      throw Error(Error::Kind::unavailable, cause + ". Check CONFIG_CENTER_SERVER, and that the servers run.");
    }
  }

  // Returns after stop().
  void run() {
    while (transport_.sleep_until(servers_[current_].not_before)) {
      const PollResult result = poll(kLongPollWait, Clock::now() + kLongPollWait + kRequestTimeout);
      if (transport_.is_stopped()) break;
      log_result(result);
      if (result.snapshot && result.snapshot->cursor != after_ && !handle_snapshot(*result.snapshot)) {
        warn(refusal_message(*result.snapshot) + ". The program keeps its values.");
      }
    }
  }

  void stop() { transport_.stop(); }

 private:
  struct Server {
    std::string url;
    Clock::time_point not_before = Clock::time_point::min();
    std::chrono::milliseconds backoff = kInitialBackoff;
  };

  struct PollResult {
    std::string server;
    std::optional<RawSnapshot> snapshot;
    std::string error;                 // Empty for a snapshot, and for "no change".
    std::optional<Error::Kind> fatal;  // Set if another server would not help.
    bool stale = false;
    std::chrono::seconds retry_after{0};
  };

  std::optional<RawSnapshot> fetch_initial_snapshot() {
    const auto deadline = Clock::now() + settings_.start_timeout;
    std::optional<RawSnapshot> stale;
    // Servers that were not tried yet have the earliest time, so the first requests go to each server once.
    for (std::size_t requests = 0; !stale || requests < servers_.size(); ++requests) {
      transport_.sleep_until(std::min(servers_[current_].not_before, deadline));
      if (Clock::now() >= deadline) break;
      PollResult result = poll(0s, std::min(Clock::now() + kRequestTimeout, deadline));
      if (result.fatal) {
        const char* hint = ". Check CONFIG_CENTER_TOKEN and the name of the application.";
        throw Error(*result.fatal, "Cannot open " + application_ + ": " + result.error +
                                       (result.fatal == Error::Kind::rejected ? hint : ""));
      }
      // The timeout of a request that had almost no time says less than the error before it.
      if (!result.error.empty() && requests > 0 && Clock::now() >= deadline) break;
      log_result(result);
      if (result.snapshot && !result.stale) return result.snapshot;
      if (result.snapshot) {
        stale = std::move(result.snapshot);
        after_ = stale->cursor;  // A second stale node must not replace it with an older one.
      } else {
        last_error_ = result.error;
      }
    }
    return stale;
  }

  // Sends one request to the current server, and selects the server for the next one.
  PollResult poll(std::chrono::seconds wait, Clock::time_point deadline) {
    Server& server = servers_[current_];
    const auto started_at = Clock::now();
    PollResult result;
    try {
      result = parse_response(server.url, transport_.post(server.url + path_, request_body(wait), deadline), wait);
    } catch (const Error& error) {
      result.error = error.what();
      result.fatal = error.kind();
    }
    result.server = server.url;

    Clock::duration delay{0};
    if (result.fatal == Error::Kind::rejected) {
      delay = jitter(5s, 0.5, 1);
    } else if (!result.error.empty()) {
      delay = jitter(server.backoff, 0.5, 1);
    } else if (!result.snapshot || (wait > 0s && result.snapshot->cursor == after_)) {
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

  std::string request_body(std::chrono::seconds wait) const {
    Json body = Json::object();
    if (!settings_.configs.empty()) body["configs"] = settings_.configs;
    if (!settings_.profiles.empty()) body["profiles"] = settings_.profiles;
    if (settings_.resolve) body["resolve"] = true;
    if (!after_.empty()) body["after"] = after_;
    if (!applied_.empty()) body["applied"] = applied_;
    if (!refusal_.empty()) body["refusal"] = refusal_;
    if (wait > 0s) body["wait"] = std::to_string(wait.count()) + "s";
    return dump_json(body);
  }

  static PollResult parse_response(const std::string& url, const Response& response, std::chrono::seconds wait) {
    PollResult result;
    result.stale = response.stale;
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

  // Returns whether the program has accepted the snapshot.
  bool handle_snapshot(const RawSnapshot& snapshot) {
    after_ = snapshot.cursor;
    refusal_ = apply_(snapshot);
    if (!refusal_.empty()) return false;
    applied_ = after_;
    try {
      if (!copy_path_.empty()) write_private_file(copy_path_, snapshot.body);
    } catch (const std::system_error& error) {
      warn(std::string("Cannot write the copy ") + error.what() +
           ". Set CONFIG_CENTER_COPIES to a writable directory.");
    }
    return true;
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

  std::string refusal_message(const RawSnapshot& snapshot) const {
    return "Refused revision " + std::to_string(snapshot.revision) + " of " + application_ + ": " + refusal_;
  }

  void warn(const std::string& message) const { log(settings_.logger, Level::warning, message); }

  Clock::duration jitter(Clock::duration time, double low, double high) {
    return std::chrono::duration_cast<Clock::duration>(time * std::uniform_real_distribution(low, high)(random_));
  }

  const std::string application_;
  const std::string path_;
  const Settings settings_;
  const ApplyCallback apply_;
  std::string copy_path_;  // Empty if there are no copies.
  Transport transport_{settings_};
  std::minstd_rand random_{std::random_device()()};
  std::vector<Server> servers_;
  std::size_t current_ = 0;
  std::string after_, applied_, refusal_;
  std::string last_error_ = "no response";
  std::map<std::string, std::set<std::string>> logged_errors_;  // Errors by kind, since the last good response.
};

Watcher::Watcher(const std::string& application, const Settings& settings, ApplyCallback apply)
    : loop_(std::make_shared<WatchLoop>(application, settings, std::move(apply))) {
  loop_->start();
  const ScopedSignalBlocker blocked;
  thread_ = std::thread([loop = loop_] { loop->run(); });
}

void Watcher::stop() {
  loop_->stop();
}

Watcher::~Watcher() {
  stop();
  if (thread_.get_id() == std::this_thread::get_id()) {
    thread_.detach();
  } else {
    thread_.join();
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

std::string truncate_reason(const std::string& reason) {
  const auto text = Json::parse(dump_json(reason)).get<std::string>();
  std::size_t size = std::min(text.size(), kMaxReasonBytes);
  while ((text[size] & 0xc0) == 0x80) {  // a continuation byte
    --size;
  }
  return text.substr(0, size);
}

}  // namespace config_center::detail
