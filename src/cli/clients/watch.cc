#include "contract/configs/watch.h"

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <thread>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/lru_cache.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/clients/agent_options.h"
#include "cli/clients/hook.h"
#include "cli/commands.h"
#include "cli/configs/release_output.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/signals.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "cli/yaml.h"
#include "client/agent/reporter.h"
#include "client/changes.h"
#include "client/difference.h"
#include "contract/places/environments.h"

namespace cc::cli {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds kFirstPause = 500ms;
constexpr milliseconds kLongestPause = 15s;
constexpr std::size_t kMaxKnownContents = 32u << 20;  // bytes

struct WatchOptions {
  std::vector<std::string> what;
  std::string command, timeout;
  std::optional<std::uint64_t> after;
  bool initial = false, once = false;
};

// A complete key selects one config. A shorter one, or one that ends in '/', selects all configs with this prefix.
bool is_prefix(std::string_view text) {
  return text.ends_with('/') || std::ranges::count(text, '/') < 3;
}

Result<std::vector<contract::WatchItem>> items_of(const WatchOptions& options) {
  std::vector<contract::WatchItem> items;
  for (const std::string& each : options.what) {
    if (is_prefix(each)) {
      TRY(const Where where, parse_where(each));
      if (where.environment.empty()) {
        return wrong_usage(
            translated("specify configs to watch: a config, or a prefix such as dev, dev/shop or dev/shop/default/"));
      }
      items.push_back({.prefix = each.ends_with('/') ? each : each + "/"});
    } else {
      TRY(const ConfigKey key, parse_key(each));
      items.push_back({.key = key.to_string()});
    }
  }
  return items;
}

// Whether a retry is useful: the server is unreachable, busy or restarting.
bool is_passing(const Error& error) {
  return error.code == Code::unavailable || error.code == Code::timeout || error.code == Code::exhausted ||
         error.code == Code::internal;
}

class Watch {
 public:
  Watch(Session& session, const WatchOptions& options, std::vector<contract::WatchItem> items)
      : session_(session), options_(options), items_(std::move(items)) {}

  Result<> run() {
    if (!options_.timeout.empty()) {
      auto timeout = parse_duration(options_.timeout);
      if (!timeout) return wrong_usage(std::move(timeout).error());
      until_ = clock_.now() + *timeout;
    }
    TRYV(find_environments());
    if (!options_.command.empty()) {
      TRY(agent::ServerOptions servers, server_options(session_, {}, {}));
      // The server must take the reports for those of the instance that reads.
      servers.instance_headers = http::instance_headers();
      reporter_.emplace(std::move(servers));
    }
    TRY(client::ChangeBatch batch, persistently([&] { return client::read_everything(sender(), items_, {}); }));
    for (const contract::Change& change : batch.changes) {
      const bool is_wanted = options_.after ? change.revision > *options_.after : options_.initial && !change.deleted;
      if (!is_wanted) known_[change.key] = Known::of(change);
    }
    skip_until_ = options_.after.value_or(0);
    for (;;) {
      TRY(const bool is_complete, take(std::move(batch)));
      if (options_.once && has_printed_ && is_complete) return {};
      if (until_ && clock_.now() >= *until_) {
        if (!options_.once) return {};
        return fail(Code::timeout, translated("no changes within {}", options_.timeout));
      }
      TRY(batch, persistently([&] { return wait_once(); }));
      if (reporter_ && batch.changes.empty()) reporter_->repeat();
    }
  }

 private:
  struct LastRead {
    Version version = 0;
    std::string content;
  };
  // What was printed of a config, or was there at the start.
  struct Known {
    Revision revision = 0;
    std::string sha256;  // after a restore, the same revision can have another content
    bool deleted = false;
    static Known of(const contract::Change& change) {
      return {.revision = change.revision, .sha256 = change.sha256, .deleted = change.deleted};
    }
    bool operator==(const Known&) const = default;
  };

  client::Send sender() {
    return [this](http::ClientRequest request) -> Result<http::ClientResponse> {
      TRY(http::ClientResponse answer, session_.send(std::move(request)));
      if (answer.status >= 400) return fail(client::doubt_stale_refusal(answer, session_.error_of_answer(answer)));
      return answer;
    };
  }

  // Prints the changes that are new, and runs the command. Returns false if a content could not be read: then the next
  // wait returns them again.
  Result<bool> take(client::ChangeBatch batch) {
    if (client::is_other_timeline(position_, batch.position)) {
      fmt::print(stderr, "{}", translated("the cluster was restored or replaced; reading all configs again\n"));
      skip_until_ = 0;
    }
    if (batch.is_everything) {
      newest_read_ = 0;
      add_deletions(batch);
    }
    for (const auto& change : batch.changes) {
      const auto known = known_.find(change.key);
      if (known != known_.end() && (known->second == Known::of(change) || (known->second.deleted && change.deleted)))
        continue;
      if (change.revision > skip_until_) {
        std::optional<Result<http::ClientResponse>> content;
        if (!options_.command.empty() && !change.deleted) content = read_config(change);
        if (content && !*content && is_passing(content->error())) {
          TRYV(pause_after(content->error()));
          return false;
        }
        TRYV(print(change, change.json));
        has_printed_ = true;
        if (!options_.command.empty()) TRYV(run_command(change, std::move(content)));
      }
      known_[change.key] = Known::of(change);
    }
    position_ = std::move(batch.position);
    pause_ = kFirstPause;
    return true;
  }

  // For the known configs that the cluster does not have.
  void add_deletions(client::ChangeBatch& everything) const {
    std::set<std::string> there;
    for (const contract::Change& change : everything.changes)
      there.insert(change.key);
    for (const auto& [key, known] : known_) {
      if (there.contains(key)) continue;
      contract::Change deletion;
      deletion.key = key;
      deletion.revision = everything.position.revision;
      deletion.deleted = true;
      everything.changes.push_back({deletion, contract::to_json(deletion)});
    }
  }

  // Returns an error for an unknown environment. Environments are created explicitly, so the name is probably mistyped.
  // Users without permission to list environments can still watch.
  Result<> find_environments() {
    std::set<std::string> names;
    for (const std::string& each : options_.what)
      names.insert(each.substr(0, each.find('/')));
    for (const std::string& name : names) {
      TRY(const http::ClientResponse answer,
          persistently([&] { return session_.send(client::request_of(contract::kReadEnvironment, {name})); }));
      if (answer.status == 404) return fail(session_.error_of_answer(answer));
    }
    return tell_of_missing();
  }

  // Prints a note about missing configs. They may be created later, but the name may also be mistyped.
  Result<> tell_of_missing() {
    for (const std::string& each : options_.what) {
      if (!is_prefix(each)) {
        TRY(const ConfigKey key, parse_key(each));
        TRY(const http::ClientResponse answer,
            persistently([&] { return session_.send(client::request_of(contract::kReadConfigHead, {key})); }));
        if (answer.status != 404) continue;
        fmt::print(stderr, "{}", translated("{} does not exist; waiting for it\n", key.to_string()));
      }
      if (const auto known = check_place(session_, each); !known)
        fmt::print(stderr, "{}\n", translated("warning: {}", translated_error(known.error())));
    }
    return {};
  }

  Result<client::ChangeBatch> wait_once() {
    milliseconds wait = client::kLongPoll;
    if (until_) {
      wait = std::clamp(std::chrono::duration_cast<milliseconds>(*until_ - clock_.now()), milliseconds(0),
                        client::kLongPoll);
    }
    // A content can be newer than its change. A node that lacks it would report an older one.
    const Revision at_least = newest_read_ > position_.revision ? newest_read_ : 0;
    return client::await_changes(sender(), items_, position_, wait, at_least);
  }

  // Retries temporary failures. No change is missed: the next request waits for changes after the same position.
  template <class Call>
  std::invoke_result_t<Call&> persistently(Call call) {
    for (bool complained = false;; complained = true) {
      auto answer = call();
      if (answer && complained)
        fmt::print(stderr, "{}", translated("watching again, after revision {}\n", position_.revision));
      if (answer || !is_passing(answer.error())) return answer;
      TRYV(pause_after(answer.error()));
    }
  }

  // Each pause is longer than the last. Returns the error if the time is over.
  Result<> pause_after(const Error& error) {
    if (until_ && clock_.now() + session_.retry_after() >= *until_) return fail(error);
    // A random time between half and all of the pause, so that many watchers do not reconnect at the same time.
    const auto share = static_cast<unsigned char>(random_bytes(1).front());
    const milliseconds jittered = session_.retry_after() + pause_ / 2 + pause_ / 2 * share / 255;
    const std::string message = translated_error(error);
    fmt::print(stderr, "{}",
               translated("{}; retrying in {:.1f}s\n", message.substr(0, message.find('\n')),
                          static_cast<double>(jittered.count()) / 1000));
    std::this_thread::sleep_for(jittered);
    pause_ = std::min(pause_ * 2, kLongestPause);
    return {};
  }

  Result<> print(const contract::Change& change, const json::value& as_sent) {
    if (session_.output == Output::json) return write_output(escape_json_for_terminal(json::serialize(as_sent)) + "\n");
    if (session_.output == Output::yaml) return write_output("---\n" + to_yaml(as_sent));
    return write_output(fmt::format("{}  {}  {}  {}\n", time_text(clock_.wall()),
                                    change.deleted ? translated("deleted  ") : translated("published"), change.key,
                                    translated("release {}  revision {}", change.version, change.revision)));
  }

  // The published content, as applications get it: with decrypted values, and that of a gray release if this instance
  // has one. It can be newer than the change. `version` would select a release of the history, which has neither.
  Result<http::ClientResponse> read_config(const contract::Change& change) {
    TRY(const ConfigKey key, parse_key(change.key));
    // The request may go to a node that does not have this revision yet.
    const ReadConsistency fresh{.consistency = "", .min_revision = std::to_string(change.revision)};
    const LastRead* const last = last_reads_.find(change.key);
    TRY(http::ClientResponse answer,
        client::read_with_difference(
            sender(), client::consistent(client::request_of(contract::kReadConfig, {key}), fresh),
            last != nullptr ? client::KnownContent{.version = last->version, .content = last->content}
                            : client::KnownContent{}));
    newest_read_ = std::max(newest_read_, client::revision_of(answer).value_or(0));
    if (answer.header("X-Config-Secret") == "true") return answer;
    const Version version = parse_uint(answer.header("X-Config-Version"), "version").value_or(0);
    last_reads_.put(change.key, {.version = version, .content = answer.body}, change.key.size() + answer.body.size());
    return answer;
  }

  // What the command gets. Nothing if there is nothing to run it with; then the reason was printed.
  Result<std::optional<http::ClientResponse>> content_for_command(const std::string& key,
                                                                  Result<http::ClientResponse> answer) {
    if (!answer && answer.error().code == Code::not_found) {
      fmt::print(stderr, "{}", translated("{} was deleted in the meantime; the deletion is reported next\n", key));
      return std::nullopt;
    }
    if (!answer) return fail(std::move(answer).error());
    if (!is_masked(*answer)) return *std::move(answer);
    // The command could write the mask to the file of a program.
    if (options_.once) return fail(reveal_required(key));
    fmt::print(stderr, "{}\n", reveal_required(key).message);
    return std::nullopt;
  }

  void set_report(const agent::ConfigReport& report, bool deleted) {
    std::erase_if(reports_, [&](const agent::ConfigReport& other) { return other.key == report.key; });
    if (!deleted) reports_.push_back(report);
    reporter_->report(reports_);
  }

  // `read`: the result of read_config(); nothing for a deletion.
  Result<> run_command(const contract::Change& change, std::optional<Result<http::ClientResponse>> read) {
    const bool deleted = !read.has_value();
    std::map<std::string, std::string> variables = {
        {"CONFIG_CENTER_CONFIG", change.key},
        {"CONFIG_CENTER_REVISION", std::to_string(change.revision)},
        {"CONFIG_CENTER_RELEASE", std::to_string(change.version)},
        {"CONFIG_CENTER_DELETED", deleted ? "true" : "false"},
        {"CONFIG_CENTER_FILE", ""},
    };
    std::string content;
    Revision revision = 0;
    if (!deleted) {
      TRY(auto answer, content_for_command(change.key, *std::move(read)));
      if (!answer) return {};
      variables["CONFIG_CENTER_REVISION"] = answer->header("X-Config-Revision");
      variables["CONFIG_CENTER_RELEASE"] = answer->header("X-Config-Version");
      revision = client::revision_of(*answer).value_or(0);
      content = std::move(answer->body);
    }
    // Signals are deferred until the folder is deleted, because it contains configs.
    DeferredSignals signals;
    TRY(const TempDirectory folder, TempDirectory::make());
    Path input = "/dev/null";
    if (!deleted) {
      const std::string& key = change.key;
      input = folder.path() / key.substr(key.rfind('/') + 1);
      TRYV(write_file(input, content, 0600));
      variables["CONFIG_CENTER_FILE"] = input.string();
    }
    agent::ConfigReport report{.key = change.key, .revision = revision, .state = agent::Progress::applying};
    set_report(report, deleted);
    TRY(const int status, run_hook(options_.command, variables, input, signals));
    report.state = status == 0 ? agent::Progress::applied : agent::Progress::refused;
    if (status != 0) report.reason = fmt::format("the command failed with status {}", status);
    if (DeferredSignals::noted() == 0) set_report(report, deleted);
    if (status == 0 || DeferredSignals::noted() != 0) return {};
    const std::string message = translated("the command failed with status {} for {}", status, change.key);
    if (options_.once) return fail(Code::internal, message);
    fmt::print(stderr, "{}", translated("{}; still watching\n", message));
    return {};
  }

  Session& session_;
  const WatchOptions& options_;
  std::vector<contract::WatchItem> items_;
  const SystemClock clock_;
  std::optional<Mono> until_;
  milliseconds pause_ = kFirstPause;
  client::WatchPosition position_;
  std::map<std::string, Known> known_;  // by key
  Revision skip_until_ = 0;             // --after, which may be ahead of the cluster
  Revision newest_read_ = 0;            // of the contents that the command got
  bool has_printed_ = false;
  LruCache<LastRead> last_reads_{kMaxKnownContents};  // by key: the server sends differences from them
  std::vector<agent::ConfigReport> reports_;
  std::optional<agent::Reporter> reporter_;  // with a command
};

Result<> watch(Session& session, const WatchOptions& options) {
  TRY(auto items, items_of(options));
  return Watch(session, options, std::move(items)).run();
}

}  // namespace

void add_watch(CLI::App& root, Session& session) {
  auto options = std::make_shared<WatchOptions>();
  CLI::App* command =
      add_command(root, "watch", "Print a line whenever a config changes, or run a command with the new content");
  command->add_option("what", options->what, "Configs or prefixes: dev, dev/shop, dev/shop/default/conf.d/")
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
  command->add_option("--after", options->after, "Start after this revision instead of now")
      ->check(whole_number())
      ->type_name("REVISION")
      ->excludes(initial);
  command->footer(examples({
      "config-center watch dev/shop/default/application.yaml",
      "config-center watch prod/shop prod/mail -o json",
      "config-center watch dev/shop/default/nginx.conf --initial --exec 'cat > /etc/nginx/nginx.conf && nginx -s "
      "reload'",
      "config-center watch dev/shop/default/application.yaml --once --timeout 1m",
  }));
  on_run(*command, session, [&session, options] { return watch(session, *options); });
}

}  // namespace cc::cli
