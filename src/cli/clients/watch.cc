#include "contract/configs/watch.h"

#include <sys/eventfd.h>

#include <chrono>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <thread>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "agent/config_watcher.h"
#include "agent/status_reporter.h"
#include "api_client/delta_read.h"
#include "api_client/watch.h"
#include "base/crypto/crypto.h"
#include "base/lru_cache.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "base/system/unique_fd.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/clients/agent_options.h"
#include "cli/clients/hook.h"
#include "cli/commands.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/structured_output.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "contract/scopes/environments.h"

namespace cc::cli {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds kInitialWatchBackoff = 500ms;
constexpr milliseconds kMaxWatchBackoff = 15s;
constexpr std::size_t kMaxContentCacheBytes = 32u << 20;

struct WatchOptions {
  std::vector<std::string> targets;
  std::string command, timeout;
  std::optional<std::uint64_t> after_revision;
  bool initial = false, once = false;
};

// A complete address selects one config. A shorter one, or one that ends in '/', selects all configs with this prefix.
bool is_prefix(std::string_view text) {
  return text.ends_with('/') || std::ranges::count(text, '/') < 3;
}

Result<std::vector<contract::WatchItem>> build_watch_items(const WatchOptions& options) {
  std::vector<contract::WatchItem> items;
  for (const std::string& target : options.targets) {
    if (is_prefix(target)) {
      TRY(const AddressFilter filter, parse_address_filter(target));
      if (filter.environment.empty()) {
        return usage_error(
            tr("specify configs to watch: a config, or a prefix such as dev, dev/shop or dev/shop/default/"));
      }
      items.push_back({.prefix = target.ends_with('/') ? target : target + "/"});
    } else {
      TRY(const ConfigAddress address, parse_config_address(target));
      items.push_back({.address = address.to_string()});
    }
  }
  return items;
}

// Whether a retry is useful: the server is unreachable, busy or restarting.
bool is_transient_error(const Error& error) {
  return error.code == Code::unavailable || error.code == Code::timeout || error.code == Code::exhausted ||
         error.code == Code::internal;
}

// Reports the results of --exec. The watch's requests cannot be interrupted, so a thread waits for the signals that end
// the process, and says goodbye first.
class ExecReporter {
 public:
  explicit ExecReporter(agent::ServerPoolOptions servers) : reporter_(std::in_place, std::move(servers)) {}

  // A signal takes effect only once this is unlocked.
  RecursiveMutex& mutex() { return mutex_; }
  DeferredSignals& signals() { return *signals_; }  // Requires the lock.

  void resend_all() {
    const RecursiveMutexLock lock(mutex_);
    reporter_->resend_all();
  }
  void report(const agent::ConfigApplyReport& report, bool deleted) {
    const RecursiveMutexLock lock(mutex_);
    std::erase_if(reports_, [&](const agent::ConfigApplyReport& other) { return other.address == report.address; });
    unreported_.erase(report.address);
    if (!deleted) reports_.push_back(report);
    reporter_->report(reports_);
  }
  // Makes the goodbye name this config even if the command never gets it.
  void add_watched(const contract::WatchEvent& change) {
    const RecursiveMutexLock lock(mutex_);
    unreported_[change.address] = change.revision;
  }
  void say_goodbye() {
    const RecursiveMutexLock lock(mutex_);
    for (const auto& [address, revision] : std::exchange(unreported_, {}))
      reports_.push_back({.address = address, .revision = revision, .state = agent::ApplyState::applying});
    reporter_->report(reports_);
    reporter_->say_goodbye_at_end();
  }

 private:
  void end_at_signal(const std::stop_token& stop) {
    set_thread_name("cc-signals");
    const UniqueFd stopped(::eventfd(0, EFD_CLOEXEC));
    const std::stop_callback wake_up(stop, [&] { ::eventfd_write(stopped.get(), 1); });
    while (DeferredSignals::pending_signal() == 0 && !stop.stop_requested())
      agent::wait_readable({signals_->wakeup_fd(), stopped.get()}, -1ms);
    const int signal = DeferredSignals::pending_signal();
    if (signal == 0) return;
    const RecursiveMutexLock lock(mutex_);
    say_goodbye();
    reporter_.reset();
    signals_.reset();
    std::_Exit(128 + signal);  // The first process of a container survives its own signal.
  }

  RecursiveMutex mutex_;
  std::optional<DeferredSignals> signals_{std::in_place};
  std::optional<agent::StatusReporter> reporter_;
  std::vector<agent::ConfigApplyReport> reports_;
  std::map<std::string, Revision> unreported_;
  std::jthread thread_{[this](const std::stop_token& stop) { end_at_signal(stop); }};
};

class ConfigWatcher {
 public:
  ConfigWatcher(Session& session, const WatchOptions& options, std::vector<contract::WatchItem> items)
      : session_(session), options_(options), items_(std::move(items)) {}

  Result<> run() {
    if (!options_.timeout.empty()) {
      TRY(const milliseconds timeout, or_usage_error(parse_duration(options_.timeout)));
      deadline_ = clock_.now() + timeout;
    }
    TRYV(validate_environments());
    if (!options_.command.empty()) {
      TRY(agent::ServerPoolOptions servers, make_server_pool_options(session_, {}, {}));
      // The server must attribute the reports to the instance that reads the configs.
      servers.instance_headers = http::instance_headers_from_env();
      reporter_.emplace(std::move(servers));
    }
    TRY(api_client::ChangeBatch batch,
        with_retry([&] { return api_client::fetch_watch_snapshot(sender(), items_, {}); }));
    for (const contract::WatchEvent& change : batch.changes) {
      const bool should_report =
          options_.after_revision ? change.revision > *options_.after_revision : options_.initial && !change.deleted;
      if (reporter_ && !change.deleted) reporter_->add_watched(change);
      if (!should_report) states_[change.address] = ConfigState::from_change(change);
    }
    skip_until_revision_ = options_.after_revision.value_or(0);
    for (;;) {
      TRY(const bool is_complete, process_batch(std::move(batch)));
      const bool is_done = options_.once && has_printed_ && is_complete;
      if (is_done || (deadline_ && clock_.now() >= *deadline_)) {
        if (reporter_) reporter_->say_goodbye();
        if (is_done || !options_.once) return {};
        return fail(Code::timeout, tr("no changes within {}", options_.timeout));
      }
      TRY(batch, with_retry([&] { return poll_once(); }));
      if (reporter_ && batch.changes.empty()) reporter_->resend_all();
    }
  }

 private:
  struct CachedContent {
    ReleaseNumber release_number = 0;
    std::string content;
  };
  // What was printed of a config, or was there at the start.
  struct ConfigState {
    Revision revision = 0;
    std::string sha256;  // after a restore, the same revision can have another content
    bool deleted = false;
    static ConfigState from_change(const contract::WatchEvent& change) {
      return {.revision = change.revision, .sha256 = change.sha256, .deleted = change.deleted};
    }
    bool operator==(const ConfigState&) const = default;
  };

  api_client::RequestSender sender() {
    return [this](http::ClientRequest request) -> Result<http::ClientResponse> {
      TRY(http::ClientResponse response, session_.send(std::move(request)));
      if (response.status >= 400)
        return fail(api_client::make_auth_error_retryable_if_stale(response, session_.to_error(response)));
      return response;
    };
  }

  // Prints the changes that are new, and runs the command. Returns false if a content could not be read: then the next
  // wait returns them again.
  Result<bool> process_batch(api_client::ChangeBatch batch) {
    if (api_client::has_timeline_changed(position_, batch.position)) {
      fmt::print(stderr, "{}", tr("the cluster was restored or replaced; reading all configs again\n"));
      skip_until_revision_ = 0;
    }
    if (batch.is_snapshot) {
      latest_read_revision_ = 0;
      add_deletions(batch);
    }
    for (const auto& change : batch.changes) {
      const auto known = states_.find(change.address);
      if (known != states_.end() &&
          (known->second == ConfigState::from_change(change) || (known->second.deleted && change.deleted)))
        continue;
      if (change.revision > skip_until_revision_) {
        std::optional<Result<http::ClientResponse>> content;
        if (!options_.command.empty() && !change.deleted) content = read_config(change);
        if (content && !*content && is_transient_error(content->error())) {
          TRYV(back_off(content->error()));
          return false;
        }
        TRYV(print(change, change.json));
        has_printed_ = true;
        if (!options_.command.empty()) TRYV(run_command(change, std::move(content)));
      }
      states_[change.address] = ConfigState::from_change(change);
    }
    position_ = std::move(batch.position);
    backoff_ = kInitialWatchBackoff;
    return true;
  }

  // For the known configs that the cluster does not have.
  void add_deletions(api_client::ChangeBatch& full_batch) const {
    std::set<std::string> existing;
    for (const contract::WatchEvent& change : full_batch.changes)
      existing.insert(change.address);
    for (const auto& [address, known] : states_) {
      if (existing.contains(address)) continue;
      contract::WatchEvent deletion;
      deletion.address = address;
      deletion.revision = full_batch.position.revision;
      deletion.deleted = true;
      full_batch.changes.push_back({deletion, contract::to_json(deletion)});
    }
  }

  // Returns an error for an unknown environment. Environments are created explicitly, so the name is probably mistyped.
  // Users without permission to list environments can still watch.
  Result<> validate_environments() {
    std::set<std::string> names;
    for (const std::string& target : options_.targets)
      names.insert(target.substr(0, target.find('/')));
    for (const std::string& name : names) {
      TRY(const http::ClientResponse response,
          with_retry([&] { return session_.send(api_client::make_request(contract::kReadEnvironment, {name})); }));
      if (response.status == 404) return fail(session_.to_error(response));
    }
    return warn_about_missing_configs();
  }

  // Prints a note about missing configs. They may be created later, but the name may also be mistyped.
  Result<> warn_about_missing_configs() {
    for (const std::string& target : options_.targets) {
      if (!is_prefix(target)) {
        TRY(const ConfigAddress address, parse_config_address(target));
        TRY(const http::ClientResponse response,
            with_retry([&] { return session_.send(api_client::make_request(contract::kHeadConfig, {address})); }));
        if (response.status != 404) continue;
        fmt::print(stderr, "{}", tr("{} does not exist; waiting for it\n", address.to_string()));
      }
      if (const auto known = validate_scope(session_, target); !known)
        fmt::print(stderr, "{}\n", tr("warning: {}", localize_error(known.error())));
    }
    return {};
  }

  Result<api_client::ChangeBatch> poll_once() {
    milliseconds wait = api_client::kLongPollTimeout;
    if (deadline_) {
      wait = std::clamp(std::chrono::duration_cast<milliseconds>(*deadline_ - clock_.now()), milliseconds(0),
                        api_client::kLongPollTimeout);
    }
    // A content can be newer than its change. A node that lacks it would report an older one.
    const Revision min_revision = latest_read_revision_ > position_.revision ? latest_read_revision_ : 0;
    return api_client::wait_for_changes(sender(), items_, position_, wait, min_revision);
  }

  // Retries temporary failures. No change is missed: the next request waits for changes after the same position.
  template <class Fn>
  std::invoke_result_t<Fn&> with_retry(Fn fn) {
    for (bool retried = false;; retried = true) {
      auto response = fn();
      if (response && retried) fmt::print(stderr, "{}", tr("watching again, after revision {}\n", position_.revision));
      if (response || !is_transient_error(response.error())) return response;
      TRYV(back_off(response.error()));
    }
  }

  // Each pause is longer than the last. Returns the error if the time is over.
  Result<> back_off(const Error& error) {
    if (deadline_ && clock_.now() + session_.retry_after() >= *deadline_) return fail(error);
    // A random time between half and all of the pause, so that many watchers do not reconnect at the same time.
    const auto jitter = static_cast<unsigned char>(random_bytes(1).front());
    const milliseconds jittered = session_.retry_after() + backoff_ / 2 + backoff_ / 2 * jitter / 255;
    const std::string message = localize_error(error);
    fmt::print(stderr, "{}",
               tr("{}; retrying in {:.1f}s\n", message.substr(0, message.find('\n')),
                  static_cast<double>(jittered.count()) / 1000));
    std::this_thread::sleep_for(jittered);
    backoff_ = std::min(backoff_ * 2, kMaxWatchBackoff);
    return {};
  }

  Result<> print(const contract::WatchEvent& change, const json::value& raw_json) {
    if (session_.output_format == OutputFormat::json)
      return write_stdout(escape_json_for_terminal(json::serialize(raw_json)) + "\n");
    if (session_.output_format == OutputFormat::yaml) return write_stdout("---\n" + to_yaml(raw_json));
    return write_stdout(fmt::format("{}  {}  {}  {}\n", format_display_time(clock_.wall_time()),
                                    change.deleted ? tr("deleted  ") : tr("published"), change.address,
                                    tr("release {}  revision {}", change.release_number, change.revision)));
  }

  // The published content, as applications get it: with decrypted values, and that of a change if this instance
  // has one. It can be newer than the change. `release` would select a release of the history, which has neither.
  Result<http::ClientResponse> read_config(const contract::WatchEvent& change) {
    TRY(const ConfigAddress address, parse_config_address(change.address));
    // The request may go to a node that does not have this revision yet.
    const ReadConsistency fresh{.consistency = "", .min_revision = std::to_string(change.revision)};
    const CachedContent* const last = content_cache_.find(change.address);
    TRY(http::ClientResponse response,
        api_client::read_with_delta(
            sender(),
            api_client::with_consistency(
                api_client::make_request(contract::kReadConfig,
                                         {.address = address, .value_mode = contract::kValueModeDecrypted}),
                fresh),
            last != nullptr ? api_client::DeltaBase{.release_number = last->release_number, .content = last->content}
                            : api_client::DeltaBase{}));
    latest_read_revision_ = std::max(latest_read_revision_, api_client::response_revision(response).value_or(0));
    if (response.header("X-Config-Secret") == "true") return response;
    const ReleaseNumber release_number = parse_uint(response.header("X-Config-Release"), "release").value_or(0);
    content_cache_.put(change.address, {.release_number = release_number, .content = response.body},
                       change.address.size() + response.body.size());
    return response;
  }

  // Returns the input for the command, or nullopt, after printing the reason, if there is none.
  Result<std::optional<http::ClientResponse>> resolve_hook_content(const std::string& address,
                                                                   Result<http::ClientResponse> response) {
    if (!response && response.error().code == Code::not_found) {
      fmt::print(stderr, "{}", tr("{} was deleted in the meantime; the deletion is reported next\n", address));
      return std::nullopt;
    }
    if (response) return *std::move(response);
    // A secret that is withheld does not end the watch of the other configs.
    if (options_.once || response.error().code != Code::permission_denied) return fail(std::move(response).error());
    fmt::print(stderr, "{}: {}\n", address, localize_error(response.error()));
    return std::nullopt;
  }

  // `read`: the result of read_config(); nothing for a deletion.
  Result<> run_command(const contract::WatchEvent& change, std::optional<Result<http::ClientResponse>> read) {
    const bool deleted = !read.has_value();
    std::map<std::string, std::string> variables = {
        {"CONFIG_CENTER_CONFIG", change.address},
        {"CONFIG_CENTER_REVISION", std::to_string(change.revision)},
        {"CONFIG_CENTER_RELEASE", std::to_string(change.release_number)},
        {"CONFIG_CENTER_DELETED", deleted ? "true" : "false"},
        {"CONFIG_CENTER_FILE", ""},
    };
    std::string content;
    Revision revision = 0;
    if (!deleted) {
      TRY(auto response, resolve_hook_content(change.address, *std::move(read)));
      if (!response) return {};
      variables["CONFIG_CENTER_REVISION"] = response->header("X-Config-Revision");
      variables["CONFIG_CENTER_RELEASE"] = response->header("X-Config-Release");
      revision = api_client::response_revision(*response).value_or(0);
      content = std::move(response->body);
    }
    // Signals are deferred until the directory is deleted, because it contains configs.
    const RecursiveMutexLock lock(reporter_->mutex());
    if (DeferredSignals::pending_signal() != 0) return {};
    TRY(const TempDirectory directory, TempDirectory::create());
    Path input = "/dev/null";
    if (!deleted) {
      const std::string& address = change.address;
      input = directory.path() / address.substr(address.rfind('/') + 1);
      TRYV(write_file(input, content, 0600));
      variables["CONFIG_CENTER_FILE"] = input.string();
    }
    agent::ConfigApplyReport report{
        .address = change.address, .revision = revision, .state = agent::ApplyState::applying};
    reporter_->report(report, deleted);
    TRY(const int status, run_hook(options_.command, variables, input, reporter_->signals()));
    report.state = status == 0 ? agent::ApplyState::applied : agent::ApplyState::refused;
    if (status != 0) report.reason = fmt::format("the command failed with status {}", status);
    if (DeferredSignals::pending_signal() == 0) reporter_->report(report, deleted);
    if (status == 0 || DeferredSignals::pending_signal() != 0) return {};
    const std::string message = tr("the command failed with status {} for {}", status, change.address);
    if (options_.once) return fail(Code::internal, message);
    fmt::print(stderr, "{}", tr("{}; still watching\n", message));
    return {};
  }

  Session& session_;
  const WatchOptions& options_;
  std::vector<contract::WatchItem> items_;
  const SystemClock clock_;
  std::optional<SteadyTime> deadline_;
  milliseconds backoff_ = kInitialWatchBackoff;
  api_client::WatchPosition position_;
  std::map<std::string, ConfigState> states_;  // by address
  Revision skip_until_revision_ = 0;           // --after, which may be ahead of the cluster
  Revision latest_read_revision_ = 0;          // of the contents that the command got
  bool has_printed_ = false;
  LruCache<CachedContent> content_cache_{kMaxContentCacheBytes};  // by address; the server sends deltas against these
  std::optional<ExecReporter> reporter_;                          // with a command
};

Result<> run_watch(Session& session, const WatchOptions& options) {
  TRY(auto items, build_watch_items(options));
  return ConfigWatcher(session, options, std::move(items)).run();
}

}  // namespace

void add_watch_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<WatchOptions>();
  CLI::App* command =
      add_command(root, "watch", "Print a line whenever a config changes, or run a command with the new content");
  command->add_option("what", options->targets, "Configs or prefixes: dev, dev/shop, dev/shop/default/conf.d/")
      ->required()
      ->type_name("CONFIG|PREFIX");
  command
      ->add_option("--exec", options->command,
                   "Command to run with sh after each change. The content is on standard input and in "
                   "$CONFIG_CENTER_FILE; other variables: $CONFIG_CENTER_CONFIG, _REVISION, _RELEASE, _DELETED")
      ->type_name("COMMAND");
  command->add_flag("--once", options->once, "Exit after the first change");
  command
      ->add_option("--timeout", options->timeout, "Exit after this time: 30s, 5m; with --once, timing out is a failure")
      ->type_name("DURATION");
  CLI::Option* initial = command->add_flag("--initial", options->initial, "Report the current releases first");
  command->add_option("--after", options->after_revision, "Start after this revision instead of now")
      ->check(non_negative_integer())
      ->type_name("REVISION")
      ->excludes(initial);
  command->footer(format_examples({
      "config-center watch dev/shop/application.yaml",
      "config-center watch prod/shop prod/mail -o json",
      "config-center watch dev/shop/nginx.conf --initial --exec 'cat > /etc/nginx/nginx.conf && nginx -s "
      "reload'",
      "config-center watch dev/shop/application.yaml --once --timeout 1m",
  }));
  set_handler(*command, session, [&session, options] { return run_watch(session, *options); });
}

}  // namespace cc::cli
