#include "checked_node.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <optional>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/log.h"
#include "base/text/text.h"
#include "base/zip.h"
#include "model/encrypted_content.h"
#include "model/test_served_release.h"
#include "net/http/connection_manager.h"
#include "require.h"
#include "server/api/nacos/payload.h"
#include "server/api/secret_response_filter.h"
#include "server/identity/token.h"
#include "server/node/backup/stored_backup_catalog.h"
#include "server/node/io_thread.h"
#include "server/node/leader/history_retention.h"
#include "server/node/raft_future.h"
#include "server/notifications/options.h"
#include "server/rollout/act/stepper.h"
#include "server/service/cluster/recent_metrics.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/test_node.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/tables/environment_rows.h"

namespace cc::fuzz {
namespace {

using namespace std::chrono_literals;

constexpr auto kClientIp = "10.0.0.1";

// What a node that starts now would have.
struct Restarted {
  node::StateUpdatePtr state;
  std::vector<Change> changes;  // those in progress
};

void compare_configs(const view::ConfigView& live, const Restarted& restarted) {
  view::ConfigView fresh;
  fresh.load(restarted.state->releases, restarted.state->revision);
  require(live.revision() == fresh.revision(), "the view has the revision of the state");
  for (const view::ConfigView* const view : {&live, &std::as_const(fresh)}) {
    for (const auto& config : view->list_by_prefix("", "", 100'000, view::TombstonePolicy::include)) {
      const std::string difference =
          find_served_difference(live.find(config->address()), fresh.find(config->address()));
      require(difference.empty(), fmt::format("a restart changes nothing about {}: {}", config->address(), difference));
    }
  }
  // Both views come from the table `overlay`, so both are wrong alike if that does not follow the changes.
  for (const auto& config : live.list_by_prefix("", "", 100'000, view::TombstonePolicy::include)) {
    const ConfigAddress address = ConfigAddress::from_parts(split_config_address(config->address()));
    for (const InstanceIdentity& instance : sample_instances()) {
      const auto includes = [&](const Change& change) {
        return AudienceMatcher(change.audience).matches(instance) ||
               (change.pinned_audience && AudienceMatcher(*change.pinned_audience).matches(instance));
      };
      const ReleasePtr served = live.find(config->address(), instance);
      const ChangeNumber number = served && served->is_candidate ? served->change_number : 0;
      bool is_listed = number == 0;
      for (const Change& change : restarted.changes) {
        if (change.find_edit(address) == nullptr || !includes(change)) continue;
        is_listed = is_listed || change.number == number;
        const bool has_rival = std::ranges::any_of(restarted.changes, [&](const Change& other) {
          return other.number != change.number && other.overlaps(change) && includes(other);
        });
        require(change.number == number || has_rival || change.find_edit(address)->remove,
                fmt::format("the audience of change {} gets {}", change.number, config->address()));
      }
      require(is_listed, fmt::format("only the audience of change {} gets {}", number, config->address()));
    }
  }
}

void compare_access(const identity::UserDirectory& live, const identity::UserDirectory& fresh) {
  const auto user = [](const User& it) {
    return std::tie(it.name, it.revision, it.token_epoch, it.disabled, it.password_hash, it.grants, it.groups);
  };
  const auto key = [](const AccessKey& it) {
    return std::tie(it.id, it.revision, it.revoked, it.paused, it.token, it.applications, it.environment);
  };
  const auto rules = [](const identity::ConfigPublishRules& it) {
    return std::tie(it.parsers_by_application, it.refused_warnings_by_environment, it.step_teams_by_environment);
  };
  require(std::ranges::equal(live.users(), fresh.users(), {}, user, user), "a restart changes no user");
  require(std::ranges::equal(live.access_keys(), fresh.access_keys(), {}, key, key), "a restart changes no access key");
  require(live.teams() == fresh.teams() && *live.application_teams() == *fresh.application_teams(),
          "a restart changes no team");
  require(rules(live.publish_rules()) == rules(fresh.publish_rules()), "a restart changes no rule for publishing");
}

void compare(const service::ServiceContext& live, const Restarted& restarted) {
  compare_configs(live.view, restarted);
  compare_access(*live.user_directory, *restarted.state->user_directory);
  const auto schema = [](const state::Schema& it) { return std::tie(it.address_pattern, it.revision, it.content); };
  require(std::ranges::equal(live.schemas->items, restarted.state->schemas->items, {}, schema, schema),
          "a restart changes no schema");
  require(*live.mappings == *restarted.state->mappings, "a restart changes no mapping");
}

void check_json(std::string_view text) {
  boost::system::error_code error;
  if (!text.empty()) boost::json::parse(text, error);
  require(!error, fmt::format("what is said to be JSON is JSON: {}", text));
}

bool is_unexpected_failure(const CheckedNode::Response& response) {
  // As Nacos does if casMd5 does not match, and Consul for an unknown datacenter.
  if (response.status == 500) return response.body != "false" && !response.body.starts_with("No path to datacenter");
  if (response.status == 503) return !response.body.contains("notifications_disabled_on_node");
  return response.status > 500 && response.status != 501 && response.status != 505;
}

// Removes the text up to `end` from `rest`, and returns it.
std::string_view take_until(std::string_view& rest, std::string_view end) {
  const std::size_t offset = rest.find(end);
  const std::string_view taken = rest.substr(0, offset);
  rest.remove_prefix(offset == std::string_view::npos ? rest.size() : offset + end.size());
  return taken;
}

std::string encode_body(std::string_view body) {
  if (!body.starts_with("zip\n")) return std::string(body);
  take_until(body, "\n");
  std::vector<ZipEntry> files;
  while (!body.empty()) {
    std::string_view line = take_until(body, "\n");
    files.push_back({.name = std::string(take_until(line, "=")), .content = std::string(line)});
  }
  return write_zip(files).value_or("");
}

// Encodes a length-delimited field of protobuf.
std::string encode_field(int number, std::string_view bytes) {
  std::string out(1, static_cast<char>(number << 3 | 2));
  std::size_t size = bytes.size();
  for (; size > 0x7f; size >>= 7)
    out += static_cast<char>((size & 0x7f) | 0x80);
  return (out += static_cast<char>(size)).append(bytes);
}

node::Settings make_settings(const Path& data_dir) {
  node::Settings settings = node::load_settings({.config_path = "",
                                                 .flags = {{"data_dir", data_dir.string()}},
                                                 .get_env = [](const char*) -> const char* { return nullptr; },
                                                 .environment_variable_names = {}})
                                .value();
  settings.security.jwt_secret = "a secret that is long enough for tests";
  settings.security.encryption_key = "an encryption key that is long enough for tests";
  return settings;
}

}  // namespace

class CheckedNode::Impl {
 public:
  Impl() {
    set_log_level(LogLevel::error);
    services().raft_cluster = std::make_unique<service::FakeRaftCluster>(*log_);  // it ignores changes of members
    instances_.start(clock_.wall_time(), false);
    run_blocking([this] {
      node::RaftFuture<void> started;
      log_->flush([&, on_done = started.make_completion_callback()](const Result<>&) {
        on_done(state_machine_.start_serving(std::bind_front(&Impl::broadcast, this)));
      });
      require(started.get({}).has_value(), "the node starts");
      propose(make_initialize_command());
    });
  }

  ~Impl() {
    bool has_stopped = false;
    thread_.stop(SteadyTime{}, [&] { has_stopped = true; });
    run_until([&] { return has_stopped; });
    workers_.join();
    run_blocking([this] { audit_.reset(); });  // it proposes its last records
    log_.reset();                              // from here on, no handler may run
  }

  Response run(std::string_view step) {
    clock_.advance(1ms);
    const std::string_view first = take_until(step, " ");
    Response response;
    if (first == "wait") {
      wait(parse_duration(step).value_or(0ms));
    } else if (first == "purge") {
      purge();
    } else if (step.starts_with("GRPC ")) {
      take_until(step, " ");
      response.body = call_grpc(find_token(first), step);
    } else {
      response = send_http(find_token(first), step);
    }
    check_log();
    require(!is_unexpected_failure(response), fmt::format("the node does not fail: {}", response.body));
    require(services().view.waiter_count() == 0, "no request is waiting");
    for (const service::WorkerQueueUsage& usage : services().worker_queue_usage)
      require(usage.used_slots == 0, "no work is left");
    return response;
  }

 private:
  service::ServiceContext& services() { return thread_.services(); }

  // --- the log thread ---

  // A step waits for each of its commands, so this is called after each one.
  void broadcast(node::StateUpdatePtr update, std::move_only_function<void()> on_done) {
    auto done = std::make_shared<std::move_only_function<void()>>(std::move(on_done));
    thread_.post_state_update(std::move(update), [this, restarted = restart(), done] {
      compare(services(), restarted);
      if (*done) (*done)();
    });
  }

  Restarted restart() {
    Restarted restarted;
    node::StateMachine fresh(*state_, stats_, commit_notifier_, node::make_auth_policy(settings_),
                             node::encryption_keys(settings_));
    const Result<> loaded = fresh.start_serving(
        [&](node::StateUpdatePtr update, std::move_only_function<void()>) { restarted.state = std::move(update); });
    require(loaded.has_value(), loaded ? "" : "the state can be loaded: " + loaded.error().message);
    restarted.changes = committed_queries_.list_active_changes().value();
    std::erase_if(restarted.changes, [](const Change& change) { return !is_in_progress(change.state); });
    for (const std::string& reference : state::find_dangling_references(*database_))
      require(false, "what a row refers to exists: " + reference);
    return restarted;
  }

  // --- the I/O thread, which is that of the fuzzer ---

  void check_log() {
    require(stats_.failed_command_count == 0, "no command hits a bug");
    require(log_->status().error.empty(), "the log does not stop");
  }

  // The fuzzer's driver ends a hang.
  void run_until(const std::function<bool()>& done) {
    while (!done()) {
      if (thread_.io_context().run_one_for(50ms) == 0) check_log();
    }
  }

  template <class T>
  T run_task(Task<T> task) {
    std::optional<T> result;
    asio::co_spawn(
        thread_.io_context(),
        [](Task<T> it, std::optional<T>& out) -> Task<> { out = co_await std::move(it); }(std::move(task), result),
        [](const std::exception_ptr& exception) { require(!exception, "nothing throws"); });
    run_until([&] { return result.has_value(); });
    return *std::move(result);
  }

  // For work that waits for the log, and so for the I/O thread.
  void run_blocking(const std::function<void()>& work) {
    bool done = false;
    const std::jthread worker([&] {
      work();
      asio::post(thread_.io_context(), [&] { done = true; });
    });
    run_until([&] { return done; });
  }

  // --- clients ---

  std::string find_token(std::string_view caller) {
    for (const AccessKey& key : services().user_directory->access_keys()) {
      if (key.name == caller && !caller.empty() && !key.revoked) return key.token;
    }
    const User* const user = services().user_directory->find_user(caller);
    if (user == nullptr) return "";
    return identity::issue_token({.user = user->name,
                                  .token_id = random_id(),
                                  .token_epoch = user->token_epoch,
                                  .issued_at = clock_.wall_time(),
                                  .expires_at = clock_.wall_time() + 1h},
                                 settings_.security.jwt_secret);
  }

  Response send_http(const std::string& token, std::string_view request) {
    std::string message = fmt::format("{} HTTP/1.1\r\nHost: localhost\r\n", take_until(request, "\n"));
    if (!token.empty()) message += "Authorization: Bearer " + token + "\r\n";
    for (std::string_view line; !(line = take_until(request, "\n")).empty();)
      message.append(line) += "\r\n";
    const std::string body = encode_body(request);
    if (!body.empty()) message += fmt::format("Content-Length: {}\r\n", body.size());

    Response response;
    const std::string received = round_trip(message + "\r\n" + body, response.status);
    std::string_view rest = received;
    const std::string head = fmt::format("{}\r\n", take_until(rest, "\r\n\r\n"));
    response.body = rest;
    // A config is served as it was written, and JSON configs may have comments.
    if (head.contains("\r\nContent-Type: application/json\r\n") && !head.contains("\r\nContent-Encoding:") &&
        !head.contains("\r\nTransfer-Encoding:") && !head.contains("\r\nX-Config-Format:"))
      check_json(response.body);
    return response;
  }

  std::string round_trip(std::string_view message, unsigned& status) {
    http::Server::Options options;
    options.secret_response_filter = [&](const http::Request& request, http::Response& response) {
      return api::filter_secret_response(services(), request, response);
    };
    options.on_response = [&](std::string_view, http::Method, unsigned response_status,
                              std::optional<std::chrono::nanoseconds>) { status = response_status; };
    int sockets[2];
    require(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) == 0, "there are sockets");
    const int client = sockets[1];
    std::string response;
    {
      http::ConnectionManager connections(thread_.io_context(), options, thread_.router(), usage_, clock_);
      http::Socket served(thread_.io_context());
      served.assign(asio::ip::tcp::v4(), sockets[0]);
      connections.add(std::move(served), kClientIp);
      bool sent = false;
      const auto pump = [&] {
        const ssize_t written = ::send(client, message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
        if (written > 0) message.remove_prefix(static_cast<std::size_t>(written));
        // Only once: each call wakes the node, which would then never wait.
        if (message.empty() && !std::exchange(sent, true)) ::shutdown(client, SHUT_WR);
        char buffer[65536];
        for (ssize_t bytes_read = 0; (bytes_read = ::recv(client, buffer, sizeof buffer, MSG_DONTWAIT)) > 0;)
          response.append(buffer, static_cast<std::size_t>(bytes_read));
        return connections.connection_count() == 0 || services().view.waiter_count() != 0;
      };
      run_until(pump);
      // Watchers are waiting, or have received everything: then the client disconnects.
      thread_.io_context().poll();
      pump();
      run_task([](http::ConnectionManager& manager) -> Task<bool> {
        co_await manager.stop(SteadyTime{});
        co_return true;
      }(connections));
      pump();
    }
    ::close(client);
    require(usage_.connection_count == 0, "connections are counted down");
    return response;
  }

  // Returns the JSON of the reply, or the gRPC error.
  std::string call_grpc(const std::string& token, std::string_view request) {
    struct Peer final : grpc::Peer {
      const std::string& remote_address() const override { return address; }
      bool send(std::string) override { return true; }
      void close() override {}
      const std::string address = kClientIp;
    } peer;
    const auto encode_metadata = [](std::string_view name, std::string_view value) {
      return encode_field(2, encode_field(7, encode_field(1, name) + encode_field(2, value)));
    };
    const std::string_view type = take_until(request, "\n");
    std::string metadata = encode_metadata("accessToken", token);
    for (std::string_view line; !(line = take_until(request, "\n")).empty();) {
      const std::string_view name = take_until(line, ":");
      metadata += name == "clientIp" ? encode_field(2, encode_field(8, trim(line))) : encode_metadata(name, trim(line));
    }
    const auto client = nacos_clients_.accept_client(peer);
    client->on_message("/BiRequestStream/requestBiStream",
                       api::nacos::encode_grpc_payload("ConnectionSetupRequest", "{}") + metadata);
    const Result<std::string> reply =
        run_task(client->handle_call("/Request/request", api::nacos::encode_grpc_payload(type, request) + metadata));
    if (!reply) {
      require(reply.error().code == Code::invalid_argument, "the node does not fail: " + reply.error().message);
      return reply.error().message;
    }
    const std::string_view json = api::nacos::parse_grpc_payload(*reply).value().json;
    check_json(json);
    return std::string(json);
  }

  // --- the leader ---

  log::Command make_initialize_command() const {
    const encryption::Keyring keyring = encryption::Keyring::generate();
    log::Command command = node::make_system_command(clock_.wall_time());
    log::InitializeCluster& operation = *command.mutable_initialize_cluster();
    operation.set_cluster_id("test");
    operation.set_version(state::kLatestCommandVersion);
    operation.set_keyring(keyring.wrap(node::encryption_keys(settings_)));
    operation.add_environments("dev");
    operation.add_environments("prod");
    operation.set_admin_name("admin");
    operation.set_admin_password_hash(keyring.encrypt(password_encryption_context("admin"), "none"));
    return command;
  }

  void propose(const log::Command& command) {
    const Result<> done = node::propose_and_wait(*log_, command.SerializeAsString(), 30s, {});
    require(done.has_value(), done ? "" : "a command of the leader succeeds: " + done.error().message);
  }

  void wait(std::chrono::milliseconds duration) {
    clock_.advance(std::min<std::chrono::milliseconds>(duration, 24h * 400));
    run_blocking([this] {
      // The first round asks the guards, and the second one uses their responses.
      for (int round = 0; round < 2; ++round) {
        stepper_.run_once();
        stepper_.wait_for_guards();
      }
      const auto all_due = queries_.list_due_changes(clock_.wall_time()).value();
      for (const state::DueChange& due : all_due) {
        node::RaftFuture<void> published;
        thread_.publish_due_change(due.number, published.make_completion_callback());
        static_cast<void>(published.get({}));
      }
    });
  }

  void purge() {
    run_blocking([this] {
      const state::Queries::RetentionPolicy policy{.max_releases_per_config = 2, .audit_ttl = 1h, .history_ttl = 1h};
      const Timestamp now = clock_.wall_time();
      log::Command command =
          node::make_purge_command(queries_.find_purge_candidates(policy, now, 1000).value(), {}, now);
      command.mutable_purge_history()->set_elapsed_ms(static_cast<std::uint64_t>((now - started_at_).count()));
      propose(command);
    });
  }

  service::FanOutDependencies fan_out_sources() {
    return {.clock = clock_, .cluster = *services().raft_cluster, .instances = &instances_};
  }

  // The parts of a node, as in Node::Impl.
  TempDirectory directory_;
  const node::Settings settings_ = make_settings(directory_.path());
  ManualClock clock_;
  const Timestamp started_at_ = clock_.wall_time();
  node::NodeStats stats_;
  EventNotifier commit_notifier_;
  std::unique_ptr<state::State> state_ = state::State::open(settings_.state_file()).value();
  node::StateMachine state_machine_{*state_, stats_, commit_notifier_, node::make_auth_policy(settings_),
                                    node::encryption_keys(settings_)};
  std::unique_ptr<consensus::Log> log_ =
      consensus::Log::open({.directory = directory_.path() / "raft",
                            .encryption_public_key = encryption::derive_public_key(settings_.security.encryption_key),
                            .min_free_bytes = 0},
                           state_machine_)
          .value();
  state::Queries queries_{settings_.state_file(), 2, [this](auto timeout) { return log_->flush(timeout); }};
  const std::unique_ptr<state::Database> database_ = state::open_read_connection(settings_.state_file());
  state::Queries committed_queries_{settings_.state_file(), 1};
  std::unique_ptr<service::AuditWriter> audit_ =
      std::make_unique<service::AuditWriter>(directory_.path() / "audit", *log_, clock_);
  identity::LoginLockout lockout_{clock_};
  service::RateLimiterRegistry rate_limiters_{{}, clock_};
  service::InstanceRegistry instances_;
  service::AccessKeyUsageTracker key_usage_;
  api::probe::HealthCheckTracker health_checks_;
  node::ThreadPreemptionPolicy::SharedDeadline preemption_deadline_{};
  service::RecentMetrics recent_metrics_;
  node::StoredBackupCatalog backups_{settings_, nullptr, clock_};
  const notifications::Options notifications_{.enabled = false, .outbound = {}, .mail_server = {}};
  service::ResponseCache response_cache_{8u << 20};
  service::WorkerPools workers_;
  identity::PasswordChecker passwords_{lockout_, clock_};
  service::LoginQueue login_queue_{lockout_, workers_.pool(service::WorkKind::password_hash).get_executor(),
                                   service::WorkerPools::kPasswordHashThreads};
  http::ResourceUsage usage_;
  const node::IoThreadDependencies dependencies_{.settings = settings_,
                                                 .services = {.clock = clock_,
                                                              .log = *log_,
                                                              .queries = queries_,
                                                              .workers = workers_,
                                                              .response_cache = response_cache_,
                                                              .lockout = lockout_,
                                                              .password_checker = passwords_,
                                                              .login_queue = login_queue_,
                                                              .audit_writer = *audit_,
                                                              .instances = &instances_,
                                                              .recent_metrics = &recent_metrics_,
                                                              .backups = &backups_,
                                                              .notification_options = &notifications_},
                                                 .resource_usage = usage_,
                                                 .tls = nullptr,
                                                 .get_not_ready_reason = [] { return LocalizedMessage(); },
                                                 .rate_limiters = rate_limiters_,
                                                 .access_key_usage = key_usage_,
                                                 .health_check_tracker = health_checks_,
                                                 .preemption_deadline = preemption_deadline_};
  node::IoThread thread_{dependencies_};
  api::nacos::GrpcClientRegistry nacos_clients_{services()};

  // A guard reports a problem if its host is named so.
  const rollout::Dependencies stepper_dependencies_{
      .queries = queries_,
      .clock = clock_,
      .make_command = [this] { return node::make_system_command(clock_.wall_time()); },
      .propose = [this](std::string command) { return node::propose_and_wait(*log_, std::move(command), 10s, {}); },
      .query_guard = [](const Change& change) -> Result<rollout::GuardVerdict> {
        return rollout::GuardVerdict{.unhealthy = serialize(*change.steps).contains("unhealthy"),
                                     .reason = {Code::conflict, "a test"}};
      },
      .check_step =
          [this](ChangeNumber number) {
            node::RaftFuture<log::Command> checked;
            thread_.check_change_step(number, checked.make_completion_callback());
            return checked.get({});
          },
      .find_risks =
          [this](ChangeNumber number) {
            node::RaftFuture<service::RollbackRisks> risks;
            thread_.find_rollback_risks(number, risks.make_completion_callback());
            return risks.get({});
          },
      .roll_back =
          [this](const log::StopChange& failure) {
            node::RaftFuture<void> done;
            thread_.roll_back_failed_change(failure, done.make_completion_callback());
            return done.get({});
          },
      .query_instances =
          [this](const service::ConfigsToQuery& configs) {
            return service::query_config_instances(fan_out_sources(), configs);
          },
      .query_changed_configs = [this] { return service::query_recently_changed_configs(fan_out_sources()); },
      .shared_application = settings_.security.shared_application};
  const std::stop_token never_stopped_;
  rollout::Stepper stepper_{stepper_dependencies_, never_stopped_};
};

CheckedNode::CheckedNode() : impl_(std::make_unique<Impl>()) {}
CheckedNode::~CheckedNode() = default;

CheckedNode::Response CheckedNode::run(std::string_view step) {
  return impl_->run(step);
}

}  // namespace cc::fuzz
