#include "server/node/node.h"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <future>
#include <latch>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/system/deferred_libraries.h"
#include "base/system/host_port.h"
#include "base/system/thread_name.h"
#include "base/system/thread_priority.h"
#include "base/text/text.h"
#include "model/errors.h"
#include "net/http/background_lane.h"
#include "net/http/transport/plain_http.h"
#include "server/api/forwarding.h"
#include "server/archive/archive.h"
#include "server/identity/password_checker.h"
#include "server/identity/provider_claims.h"
#include "server/ldap/client.h"
#include "server/node/admission.h"
#include "server/node/audit_file_writer.h"
#include "server/node/backup/archive_backup.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/backup/restore.h"
#include "server/node/backup/stored_backup_catalog.h"
#include "server/node/control_socket.h"
#include "server/node/disk_reserve.h"
#include "server/node/edge_copy_factory.h"
#include "server/node/errors.h"
#include "server/node/index_updater.h"
#include "server/node/io_thread.h"
#include "server/node/issuer_key_refresher.h"
#include "server/node/keyring_monitor.h"
#include "server/node/leader/bootstrap_cluster.h"
#include "server/node/leader/job_list.h"
#include "server/node/leader/leader_job_runner.h"
#include "server/node/leader/notification_job.h"
#include "server/node/logger.h"
#include "server/node/maintenance.h"
#include "server/node/monitoring/alert_sender.h"
#include "server/node/monitoring/metrics.h"
#include "server/node/monitoring/metrics_sampler.h"
#include "server/node/not_ready.h"
#include "server/node/quorum_recovery.h"
#include "server/node/redis_limit_sync.h"
#include "server/node/settings/initial_mappings.h"
#include "server/node/settings/ldap_options.h"
#include "server/node/settings/peers.h"
#include "server/node/state_machine.h"
#include "server/node/thread_preemption_policy.h"
#include "server/node/token_audiences.h"
#include "server/service/access/login_queue.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/cluster/recent_metrics.h"
#include "server/service/cluster/status.h"
#include "store/state/sqlite/corruption_listener.h"

namespace cc::node {
namespace {

// No lane can occupy more than a quarter of the cores. Rollbacks are rare, and each thread has a view to keep.
unsigned count_background_threads(http::BackgroundLane lane, unsigned io_thread_count) {
  return lane == http::BackgroundLane::urgent ? 1 : std::max(io_thread_count / 4, 1u);
}

constexpr std::size_t kMaxPreloadedLogins = 10'000;  // logins from before the start that are remembered

identity::LoginLockout::Options lockout_options(const Settings& settings) {
  return {.max_failures = settings.security.login_failures,
          .max_total_failures = settings.security.login_failures * 10,
          .max_lock_duration = settings.security.login_lock};
}

std::optional<consensus::MemberType> requested_membership(const Settings& settings) {
  if (settings.raft.join_as == "none") return std::nullopt;
  return settings.raft.join_as == "voter" ? consensus::MemberType::voter : consensus::MemberType::observer;
}

// A query does not wait for a log thread that hangs while other nodes work. Only a stale node reads its status.
Result<> flush_for_query(consensus::Log& raft_log, std::chrono::milliseconds timeout) {
  if (!raft_log.is_local_read_stale()) return raft_log.flush(timeout);
  if (const consensus::Status status = raft_log.status(); !status.left_behind || !status.stalled)
    return raft_log.flush(timeout);
  if (raft_log.flush(std::chrono::milliseconds(0))) return {};
  return fail(errors::NodeLeftBehind{});
}

// requires: the settings are valid.
std::unique_ptr<api::sso::SsoContext> make_sso(const Settings& settings, const Clock& clock) {
  const auto& sso = settings.sso;
  if (sso.issuer.empty()) return nullptr;
  return std::unique_ptr<api::sso::SsoContext>(
      new api::sso::SsoContext{.oidc_client = {{.issuer = sso.issuer,
                                                .client_id = sso.client_id,
                                                .client_secret = sso.client_secret,
                                                .ca_file = sso.ca_file,
                                                .essential_claims = {sso.user_claim, sso.groups_claim}},
                                               clock},
                               .options = {.display_name = sso.name,
                                           .scopes = sso.scopes,
                                           .user_claim = sso.user_claim,
                                           .groups_claim = sso.groups_claim,
                                           .required_acr = identity::parse_accepted_claim_values(sso.required_acr),
                                           .required_amr = identity::parse_accepted_claim_values(sso.required_amr),
                                           .required_hd = identity::parse_accepted_claim_values(sso.required_hd),
                                           .console_url = settings.server.url}});
}

}  // namespace

struct Node::Impl {
  Impl(Settings settings_, DataDirectory data_dir_, const Clock& clock_, Callbacks callbacks_)
      : settings(std::move(settings_)),
        data_dir(std::move(data_dir_)),
        clock(clock_),
        callbacks(std::move(callbacks_)),
        lockout(clock, lockout_options(settings)),
        rate_limiters({settings.limits.requests_per_user, settings.limits.requests_per_address}, clock) {
    set_pool_thread_names(metrics_worker, 1, "cc-metrics");
  }

  ~Impl() {
    stop();
    if (issuer_keys) issuer_keys->stop();
    control_socket.reset();
    maintenance_thread = std::jthread();  // stops it and waits for it: it uses the log
    admission_thread = std::jthread();
    keyring_thread = std::jthread();
    index_thread = std::jthread();
    jobs.stop();
    workers.join();
    metrics_worker.join();
    audit.reset();  // its last proposals complete on the I/O threads
    // These threads use the log, and the log posts commits to them. So they end before it, and are destroyed after it.
    for (const auto& thread : threads)
      thread->join();
    log.reset();
    audit_file.reset();
    shared_limits.reset();
    threads.clear();
  }

  Result<> open(const std::stop_token& stop, bool fetch_state_from_peers);
  Result<> listen();
  Result<> listen_nacos();
  Result<> start_serving();
  Result<> start_alerting();
  MetricsSources metrics_sources();
  void start_shared_limits();
  void stop();
  void broadcast(const StateUpdatePtr& message, std::move_only_function<void()> on_done);
  void run_create_cluster_job(const std::stop_token& stop);
  void on_state_diverged(consensus::Index index) const {
    callbacks.on_corrupt_state(
        fmt::format("the results of the log up to entry {} differ from those of the majority of the nodes", index));
  }
  service::FanOutDependencies fan_out_sources() {
    return {.clock = clock,
            .cluster = *raft_cluster,
            .instances = &instances,
            .metrics = &recent_metrics,
            .key_usage = &key_usage,
            .backups = backup_list ? &*backup_list : nullptr};
  }
  std::string cluster_id() {
    const MutexLock lock(cluster_mutex);
    return current_cluster_id;
  }

  Settings settings;
  DataDirectory data_dir;
  consensus::SynchronizedClock clock;
  const Callbacks callbacks;
  const state::CorruptionListener corruption_watcher{data_dir.path() / "state.db", callbacks.on_corrupt_state};
  NodeStats counters;
  EventNotifier commit_notifier;  // notifies when the state file has new changes
  LeaderJobRunner jobs;
  std::optional<IssuerKeyRefresher> issuer_keys;
  std::unique_ptr<state::State> state;
  std::unique_ptr<StateMachine> state_machine;
  std::unique_ptr<consensus::Log> log;
  std::unique_ptr<service::RaftCluster> raft_cluster;  // of `log`
  std::optional<KeyringMonitor> keyring_monitor;
  std::unique_ptr<state::Queries> queries;
  std::unique_ptr<state::Queries> committed_queries;  // they do not wait for the log thread
  std::optional<redis::ConnectOptions> redis;         // nothing without Redis
  std::unique_ptr<redis::EdgeCopy> edge;              // null without Redis
  std::unique_ptr<service::AuditWriter> audit;
  std::unique_ptr<AuditFileWriter> audit_file;  // null without log.audit_file
  std::unique_ptr<archive::Archive> archive;    // null without an archive
  std::unique_ptr<BackupScheduler> backups;     // null if scheduled backups are disabled
  std::unique_ptr<notifications::Dispatcher> notifications;
  identity::LoginLockout lockout;
  service::RateLimiterRegistry rate_limiters;
  service::InstanceRegistry instances;
  service::AccessKeyUsageTracker key_usage;
  api::probe::HealthCheckTracker health_checkers;
  ThreadPreemptionPolicy::SharedDeadline preemption_deadline{};
  service::RecentMetrics recent_metrics;
  std::optional<StoredBackupCatalog> backup_list;
  std::unique_ptr<api::sso::SsoContext> sso;  // null without single sign-on
  std::unique_ptr<ldap::Client> ldap;         // null without LDAP
  service::ResponseCache response_cache;
  service::WorkerPools workers;
  asio::thread_pool metrics_worker{1};
  identity::PasswordChecker passwords{lockout, clock};
  service::LoginQueue login_queue{lockout, workers.pool(service::WorkKind::password_hash).get_executor(),
                                  service::WorkerPools::kPasswordHashThreads};
  service::LoginQueue ldap_logins{lockout, workers.pool(service::WorkKind::ldap).get_executor(),
                                  service::WorkerPools::kLdapThreads};
  http::ResourceUsage usage, metrics_usage;
  std::optional<IoThreadDependencies> dependencies;
  // The background threads come first: they get each message before a thread can send them a request that expects it.
  std::vector<std::unique_ptr<IoThread>> threads;
  http::ByBackgroundLane<std::vector<IoThread*>> background_threads;  // point into `threads`
  std::unique_ptr<RedisLimitSync> shared_limits;                      // null without Redis
  std::optional<MaintenanceScheduler> maintenance;                    // nothing if scheduled maintenance is disabled
  std::unique_ptr<AlertSender> alert_sender;                          // null without alert rules
  std::uint16_t port = 0, metrics_port = 0, nacos_port = 0;
  Mutex cluster_mutex;
  std::string current_cluster_id GUARDED_BY(cluster_mutex);  // its id, after the I/O threads have received it
  bool has_served_before = false;                            // it had a state or a log at its start
  bool is_running = false;                                   // the I/O threads
  std::jthread maintenance_thread;                           // ends before the objects that it uses
  std::jthread admission_thread;                             // likewise
  std::jthread keyring_thread;                               // likewise
  std::jthread index_thread;                                 // likewise
  std::unique_ptr<ControlSocket> control_socket;             // likewise; null if it could not be created
};

Result<> Node::Impl::open(const std::stop_token& stop, bool fetch_state_from_peers) {
  TRYV(recover_interrupted_restore(data_dir));
  TRY(const bool recovered, recover_quorum_if_requested(settings, data_dir));
  TRY(auto peers, parse_peers(settings.raft.peers, settings.raft.node_id));
  const Path state_file = data_dir.path() / "state.db";
  TRY(state, state::State::open(state_file, {}, stop));
  std::error_code no_log;  // after a crash, the state of a young node can be empty
  has_served_before = !state->applied_position().cluster_id.empty() ||
                      (!std::filesystem::is_empty(data_dir.path() / "raft", no_log) && !no_log);
  TRY(auto issuers, load_issuers(settings.workloads.issuers));
  identity::AuthPolicy policy = make_auth_policy(settings);
  policy.workload_verifier = &issuer_keys.emplace(std::move(issuers), data_dir.path() / "issuers").verifier();
  state_machine =
      std::make_unique<StateMachine>(*state, counters, commit_notifier, std::move(policy), encryption_keys(settings));
  // The log forms no cluster while it waits for a restore, so a node with an obstacle waits for one that never starts.
  const bool awaits_restore = settings.restores_at_start() || callbacks.get_new_cluster_obstacle().has_value();
  TRY(log, consensus::Log::open(
               {.directory = data_dir.path() / "raft",
                .node_id = settings.raft.node_id,
                .advertise_address = settings.raft.address,
                .site = settings.raft.site,
                .initial_peers = std::move(peers),
                .join_existing = settings.raft.join,
                .join_as = requested_membership(settings),
                .observer_only = settings.security.jwt_secret.empty(),
                .restore_from_backup = awaits_restore,
                .fetch_state_from_peers = fetch_state_from_peers,
                .listen_address = settings.raft.listen,
                .cluster_secret = settings.raft.secret,
                .previous_cluster_secret = settings.raft.previous_secret,
                .encryption_public_key = encryption::derive_public_key(settings.security.encryption_key),
                .tls_certificate_file = settings.raft.tls_certificate_file,
                .tls_key_file = settings.raft.tls_key_file,
                .tls_ca_file = settings.raft.tls_ca_file,
                .election_timeout = settings.raft.election_timeout,
                .heartbeat_interval = settings.raft.heartbeat_interval,
                .snapshot_threshold_entries = settings.raft.snapshot_entries,
                .max_snapshot_copy_bytes = settings.raft.copied_state,
                .min_free_bytes = settings.server.min_free_disk,
                .on_disk_full =
                    [path = data_dir.path()] {
                      if (free_disk_reserve_for_deletes(path))
                        kLog.error(
                            "the disk is full: the node has released its reserve, so "
                            "that deletions are possible; free some space",
                            {{"data_dir", path.string()}});
                    },
                .clock = &clock,
                .stop_token = stop},
               *state_machine,
               {.on_committed = [this](auto elapsed) { counters.commit_latency.observe(elapsed); },
                .on_applied =
                    [this](auto elapsed, std::size_t commands) {
                      counters.apply_latency.observe(elapsed);
                      counters.applied_command_count += commands;
                    },
                .on_entries_written = [this](auto elapsed) { counters.write_latency.observe(elapsed); },
                .on_leadership_changed = [this](bool is_leader,
                                                consensus::Term term) { jobs.on_leadership_changed(is_leader, term); },
                .on_rejected_by_peers = [this](const Error& error) { callbacks.on_fatal_error(error); },
                .on_state_diverged = [this](auto index) { on_state_diverged(index); },
                .on_ready_to_restore_backup =
                    [this] {
                      if (settings.restores_at_start()) callbacks.on_bootstrap_restore_needed();
                    }}));
  raft_cluster = service::make_raft_cluster(*log);
  // Connections are opened on demand. With one for each thread, no rollback or automatic stop waits for a search.
  constexpr std::size_t kLeaderJobConnections = 16;
  queries = std::make_unique<state::Queries>(state_file, service::WorkerPools::thread_count() + kLeaderJobConnections,
                                             [this](auto timeout) { return flush_for_query(*log, timeout); });
  committed_queries = std::make_unique<state::Queries>(state_file, 1);
  keyring_monitor.emplace(data_dir.path(), *state_machine, *queries, *log, clock);
  audit = std::make_unique<service::AuditWriter>(data_dir.path() / "audit", *log, clock);
  if (!settings.log.audit_file.empty()) audit_file = std::make_unique<AuditFileWriter>(settings, commit_notifier);
  if (recovered) {
    audit->record({.time = clock.wall_time(),
                   .actor = "system",
                   .request_id = random_id(),
                   .action = std::string(to_string(AuditAction::node_recover)),
                   .target = settings.raft.recover,
                   .outcome = "done"});
  }
  if (!settings.database.host.empty()) {
    TRY(archive, archive::Archive::open(make_archive_options(settings), state_file, commit_notifier, clock));
  }
  notifications = make_notification_dispatcher(
      settings, state_file, commit_notifier, *log, *queries, [this] { return cluster_id(); }, fan_out_sources(),
      instances);
  if (settings.backup.enabled) backups = std::make_unique<BackupScheduler>(settings, state_file, clock.local_clock());
  if (settings.maintenance.enabled)
    maintenance.emplace(settings, clock.local_clock(), [this] { log->request_snapshot(); });
  TRY(redis, make_redis_options(settings));
  if (redis) edge = make_edge_copy(*redis, settings, state_file, commit_notifier, *log, clock);
  return {};
}

Result<> Node::Impl::listen() {
  std::shared_ptr<http::TlsContext> tls;
  if (!settings.server.tls_certificate_file.empty()) {
    TRY(tls, http::TlsContext::load(settings.server.tls_certificate_file, settings.server.tls_key_file,
                                    settings.server.tls_client_ca_file));
    TRYV(http::allow_plain_http(*tls, settings.server.tls_plain_http_from));
  }
  usage.max_connections = settings.server.max_connections;
  const std::uint64_t memory = settings.server.transfer_memory;
  // At least enough for the largest permitted body, since three quarters are for large bodies.
  usage.request_memory.max_bytes = std::max(memory, 2 * settings.server.max_body);
  usage.response_memory.max_bytes = std::max(memory, 8 * settings.server.max_content);
  metrics_usage.max_connections = 32;  // scrapes are rare, and their connections are counted separately
  backup_list.emplace(settings, backups.get(), clock.local_clock());
  sso = make_sso(settings, clock);
  TRY(const auto ldap_config, make_ldap_options(settings));
  if (ldap_config) ldap = std::make_unique<ldap::Client>(*ldap_config, clock);
  dependencies.emplace(IoThreadDependencies{
      .settings = settings,
      .services = {.clock = clock,
                   .log = *log,
                   .queries = *queries,
                   .workers = workers,
                   .response_cache = response_cache,
                   .lockout = lockout,
                   .password_checker = passwords,
                   .login_queue = login_queue,
                   .audit_writer = *audit,
                   .archive = archive.get(),
                   .edge_copy = edge.get(),
                   .instances = &instances,
                   .recent_metrics = &recent_metrics,
                   .backups = &*backup_list,
                   .notification_options = &notifications->options(),
                   .has_retired_encryption_keys = [this] { return keyring_monitor->has_retired_keys(); },
                   .ldap = ldap.get(),
                   .ldap_login_queue = &ldap_logins},
      .resource_usage = usage,
      .tls = std::move(tls),
      .get_not_ready_reason = [this]() -> LocalizedMessage {
        const consensus::Status status = log->status();
        if (auto obstacle = callbacks.get_new_cluster_obstacle();
            obstacle && status.members.empty() && status.leader_id.empty())
          return *std::move(obstacle);
        return node::not_ready_reason(
            status, settings.raft.join && (!requested_membership(settings) || settings.raft.peers.empty()));
      },
      .rate_limiters = rate_limiters,
      .access_key_usage = key_usage,
      .health_check_tracker = health_checkers,
      .sso = sso.get(),
      .preemption_deadline = preemption_deadline});
  for (const http::BackgroundLane lane : http::kBackgroundLanes) {
    const unsigned count = count_background_threads(lane, settings.server.workers);
    for (unsigned i = 0; i < count; ++i) {
      auto& thread = threads.emplace_back(std::make_unique<IoThread>(*dependencies));
      TRYV(thread->init_as_background_worker(lane, settings.server.workers / count));
      background_threads[lane].push_back(thread.get());
    }
  }
  for (unsigned i = 0; i < settings.server.workers; ++i) {
    http::ByBackgroundLane<IoThread*> helpers;
    for (const http::BackgroundLane lane : http::kBackgroundLanes)
      helpers[lane] = background_threads[lane][i % background_threads[lane].size()];
    auto& thread = threads.emplace_back(std::make_unique<IoThread>(*dependencies));
    TRY(port, thread->listen(i == 0 ? settings.server.port : port, helpers));
  }
  if (settings.protocols.nacos) TRYV(listen_nacos());
  if (settings.monitoring.enabled) {
    const auto add_routes = [this](http::Router& router) { add_metrics_route(router, metrics_sources()); };
    TRY(metrics_port, threads.back()->listen_metrics(add_routes, metrics_usage, *threads.front()));
  }
  return {};
}

// Clients expect this port at 1000 above the configured one. If the port was not set explicitly, a conflict with
// another program does not prevent the node's start.
Result<> Node::Impl::listen_nacos() {
  constexpr unsigned kGrpcPortOffset = 1000, kMaxPort = 65'535;
  const std::uint16_t configured_port = settings.protocols.nacos_grpc_port;
  unsigned desired_port = configured_port;
  if (configured_port == 0 && settings.server.port != 0) desired_port = settings.server.port + kGrpcPortOffset;
  for (const auto& thread : std::span(threads).last(settings.server.workers)) {
    Result<std::uint16_t> bound_port =
        desired_port > kMaxPort
            ? fail(errors::NacosGrpcPortOutOfRange{.port = settings.server.port, .offset = kGrpcPortOffset})
            : thread->listen_nacos(static_cast<std::uint16_t>(nacos_port == 0 ? desired_port : nacos_port));
    if (!bound_port && configured_port == 0 && nacos_port == 0) {
      kLog.warn("cannot serve clients of Nacos 2 and 3", {{"reason", bound_port.error()}});
      return {};
    }
    TRY(nacos_port, std::move(bound_port));
  }
  return {};
}

Result<> Node::Impl::start_serving() {
  // The messages wait in the queues of the I/O threads: each thread loads its view before its first request.
  std::promise<Result<>> started;
  log->flush([&](Result<> result) {
    if (result) {
      result = state_machine->start_serving(
          [this](const StateUpdatePtr& message, std::move_only_function<void()> on_done) {
            broadcast(message, std::move(on_done));
          },
          [callbacks = callbacks](const Error& error) {
            error.code == Code::corruption ? callbacks.on_corrupt_state(error.message)
                                           : callbacks.on_fatal_error(error);
          });
    }
    if (result && redis) start_shared_limits();
    started.set_value(std::move(result));
  });
  TRYV(started.get_future().get());
  TRYV(keyring_monitor->check_voter_has_encryption_keys());
  instances.start(clock.wall_time(), has_served_before);
  log->set_query_handler([this](const NodeId& sender, std::string_view request) {
    return service::handle_peer_request(
        fan_out_sources(), request,
        service::peer_secret_environments(sender, raft_cluster->status(), state_machine->keyring().get()));
  });
  TRY(const auto logins, queries->list_recent_logins(kMaxPreloadedLogins));
  for (const state::LoginRecord& login : std::views::reverse(logins))
    lockout.record_previous_login(login.user, login.client_ip);
  issuer_keys->start([this] {
    for (const auto& thread : threads)
      thread->revalidate_workload_sessions();
  });
  threads.front()->spawn_task("metrics", run_metrics_sampler(metrics_sources(), recent_metrics, clock));
  for (const auto& thread : threads)
    thread->start();
  is_running = true;
  log->set_forward_handler([this](const NodeId& from, std::string request, consensus::Log::ResponseCallback respond) {
    const http::HandlerCost cost = api::find_forwarded_request_cost(threads.front()->router(), request);
    // The lane of reads is for applications. A forwarded request is a write or a login, however small it is.
    const auto lane = cost == http::HandlerCost::bounded ? http::BackgroundLane::general : select_background_lane(cost);
    background_threads[lane].front()->post_forwarded_request(from, std::move(request), std::move(respond));
  });
  return {};
}

MetricsSources Node::Impl::metrics_sources() {
  return {.settings = settings,
          .clock = clock,
          .log = *log,
          .queries = *committed_queries,
          .node_stats = counters,
          .audit = *audit,
          .tls = dependencies->tls.get(),
          .archive = archive.get(),
          .workers = metrics_worker,
          .resource_usage = usage,
          .response_cache = response_cache,
          .io_threads = threads,
          .edge_copy = edge.get(),
          .backup_scheduler = backups.get(),
          .maintenance_scheduler = maintenance ? &*maintenance : nullptr,
          .notification_dispatcher = notifications.get(),
          .audit_file_writer = audit_file.get()};
}

Result<> Node::Impl::start_alerting() {
  TRY(auto rules, load_alert_rules(settings));
  if (!rules) return {};
  alert_sender = std::make_unique<AlertSender>(
      *std::move(rules), settings, port, [this] { return collect_metrics(metrics_sources()); }, clock);
  return {};
}

// Connects the shared counters before the first request. Runs on the log thread: messages of other nodes must come
// after the first message to the I/O threads, which would otherwise overwrite them.
void Node::Impl::start_shared_limits() {
  const auto revoke = [this](const identity::RevokedTokens& tokens) {
    for (const auto& thread : threads)
      thread->revoke_tokens(tokens);
  };
  shared_limits = std::make_unique<RedisLimitSync>(*redis, settings, lockout, rate_limiters, revoke, clock);
}

// Runs on the log thread.
void Node::Impl::broadcast(const StateUpdatePtr& message, std::move_only_function<void()> on_done) {
  struct Barrier {
    std::atomic<std::size_t> remaining;
    std::move_only_function<void()> on_done;
    std::atomic<bool> is_posted{false};
  };
  if (!message->cluster_id.empty() && cluster_id().empty()) {
    const MutexLock lock(cluster_mutex);
    current_cluster_id = message->cluster_id;
    issuer_keys->verifier().set_audiences(accepted_audiences(settings, current_cluster_id));
    on_done = [this, revision = message->revision, on_done = std::move(on_done)]() mutable {
      if (on_done) on_done();
      callbacks.on_ready(revision);
    };
  }
  if (shared_limits && !message->revoked_tokens.empty()) shared_limits->broadcast_revocations(message->revoked_tokens);
  if (message->mappings && !message->cluster_id.empty()) warn_about_ignored_mappings(settings, *message->mappings);
  for (const state::LoginRecord& login : message->logins)
    lockout.record_previous_login(login.user, login.client_ip);
  for (const std::string& user : message->unlocked_users)
    lockout.unlock(user);
  auto barrier = std::make_shared<Barrier>(settings.server.workers, std::move(on_done));
  // A commit does not wait for the background threads, which may be busy. UpdateMailbox keeps the order, so
  // they still handle the message before any request that arrives or resumes later. They continue only when all threads
  // have it: a connection that returns from there must not see an older revision.
  for (const auto& thread : std::span(threads).first(threads.size() - settings.server.workers))
    thread->post_state_update(message, [barrier] { barrier->is_posted.wait(false); });
  for (const auto& thread : std::span(threads).last(settings.server.workers)) {
    thread->post_state_update(message, [barrier] {
      if (--barrier->remaining == 0 && barrier->on_done) barrier->on_done();
    });
  }
  barrier->is_posted = true;
  barrier->is_posted.notify_all();
}

// A job of the leader.
void Node::Impl::run_create_cluster_job(const std::stop_token& stop) {
  const BootstrapClusterOptions options{.log = *log,
                                        .data_dir = data_dir.path(),
                                        .clock = clock,
                                        .admin_password = settings.admin_password,
                                        .get_cluster_id = [this] { return cluster_id(); },
                                        .encryption_keys = encryption_keys(settings),
                                        .mappings = make_initial_mappings(settings),
                                        .token_public_keys = token_public_keys(settings)};
  while (!stop.stop_requested() && cluster_id().empty()) {
    const auto created = bootstrap_cluster(options, stop);
    if (created || stop.stop_requested()) return;
    const Error& error = created.error();
    // In a single-node cluster, no other node could complete this.
    const bool is_transient = error.code == Code::unavailable || error.code == Code::timeout;
    if (!is_transient || log->status().members.size() == 1) return callbacks.on_fatal_error(error);
    kLog.warn("cannot create the cluster yet; retrying", {{"reason", error}});
    interruptible_sleep(std::chrono::seconds(1), stop);
  }
}

void Node::Impl::stop() {
  if (!std::exchange(is_running, false)) return;
  if (alert_sender) alert_sender->stop_evaluating();
  log->set_forward_handler(nullptr);
  std::latch all_stopped(static_cast<std::ptrdiff_t>(threads.size()));
  const SteadyTime deadline = clock.now() + settings.server.stop_timeout;
  for (const auto& thread : threads)
    thread->stop(deadline, [&all_stopped] { all_stopped.count_down(); });
  all_stopped.wait();
  audit->flush();
}

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Node::~Node() = default;

Result<std::unique_ptr<Node>> Node::start(Settings settings, DataDirectory data_dir, const Clock& clock,
                                          Callbacks callbacks, const std::stop_token& stop,
                                          bool fetch_state_from_peers) {
  // Later, loading would block an I/O thread, and an upgrade could have replaced the files.
  load_deferred_libraries();
  auto impl = std::make_unique<Impl>(std::move(settings), std::move(data_dir), clock, std::move(callbacks));
  TRYV(impl->open(stop, fetch_state_from_peers));
  // Opens the sockets before a cluster is created: a node that cannot serve must not create one.
  TRYV(impl->listen());
  TRYV(impl->start_serving());
  TRYV(impl->start_alerting());
  impl->jobs.add("create the cluster", [node = impl.get()](const std::stop_token& stop, consensus::Term) {
    node->run_create_cluster_job(stop);
  });
  add_leader_jobs(impl->jobs, {.settings = impl->settings,
                               .clock = impl->clock,
                               .log = *impl->log,
                               .queries = *impl->queries,
                               .io_thread = *impl->threads.front(),
                               .urgent_thread = *impl->background_threads[http::BackgroundLane::urgent].front(),
                               .get_cluster_id = [node = impl.get()] { return node->cluster_id(); },
                               .archive = impl->archive.get(),
                               .backup_scheduler = impl->backups.get(),
                               .notification_dispatcher = *impl->notifications,
                               .edge_copy = impl->edge.get(),
                               .fan_out_sources = impl->fan_out_sources(),
                               .node_stats = impl->counters,
                               .get_keyring = [node = impl.get()] { return node->state_machine->keyring(); },
                               .ldap = impl->ldap.get()});
  impl->keyring_thread = std::jthread([node = impl.get()](const std::stop_token& stop) {
    set_thread_name("cc-keyring");
    if (const auto result = node->keyring_monitor->run(stop); !result) node->callbacks.on_fatal_error(result.error());
  });
  impl->index_thread = std::jthread([node = impl.get()](const std::stop_token& stop) {
    set_thread_name("cc-index");
    set_thread_background_priority();
    run_search_index_updater(node->settings, node->commit_notifier, node->counters.search_index_lag, stop);
  });
  if (impl->maintenance) {
    impl->maintenance_thread = std::jthread([maintenance = &*impl->maintenance](const std::stop_token& stop) {
      set_thread_name("cc-maintenance");
      set_thread_background_priority();
      maintenance->run(stop);
    });
  }
  if (const auto& raft = impl->settings.raft; !raft.admit_voters.empty() || !raft.admit_observers.empty()) {
    impl->admission_thread = std::jthread([node = impl.get(), &raft](const std::stop_token& stop) {
      set_thread_name("cc-admission");
      run_admission_loop({.voter_patterns = raft.admit_voters, .observer_patterns = raft.admit_observers}, *node->log,
                         *node->audit, node->clock, stop);
    });
  }
  if (auto socket = ControlSocket::open(
          impl->data_dir.path(), *impl->log, *impl->state_machine, impl->clock,
          [thread = impl->threads.back().get()](HealthProbe request) { return thread->check_health(request); })) {
    impl->control_socket = *std::move(socket);
  } else {
    kLog.warn("cannot open the local socket for password resets", {{"reason", socket.error()}});
  }
  impl->jobs.start();
  return std::unique_ptr<Node>(new Node(std::move(impl)));
}

std::uint16_t Node::nacos_port() const {
  return impl_->nacos_port;
}

std::uint16_t Node::port() const {
  return impl_->port;
}
std::uint16_t Node::metrics_port() const {
  return impl_->metrics_port;
}

std::string Node::not_ready_reason() const {
  return format_message(impl_->dependencies->get_not_ready_reason(), MessageLanguage::english);
}
std::string Node::cluster_id() const {
  return impl_->cluster_id();
}
NodeId Node::leader() const {
  return impl_->log->status().leader_id;
}

std::string Node::unhealthy_reason() const {
  const consensus::Status status = impl_->log->status();
  return status.error.empty() ? service::describe_raft_slowness(status) : status.error;
}

Result<> Node::reload_tls() {
  const auto clients = impl_->dependencies->tls ? impl_->dependencies->tls->reload() : Result<>();
  const auto nodes = impl_->log->reload_tls();
  if (!clients && !nodes)
    return fail(clients.error().code,
                errors::BothCertificatesNotReloaded{.for_clients = clients.error(), .for_nodes = nodes.error()});
  return clients ? nodes : clients;
}

std::vector<ConfiguredCertificate> Node::certificates() const {
  std::vector<ConfiguredCertificate> result;
  const Settings& settings = impl_->settings;
  if (impl_->dependencies->tls) {
    result.push_back({.setting_name = "server.tls.certificate_file",
                      .file = settings.server.tls_certificate_file,
                      .info = impl_->dependencies->tls->current_certificate()});
  }
  if (const auto expires = impl_->log->certificate_expiry()) {
    result.push_back({.setting_name = "raft.tls.certificate_file",
                      .file = settings.raft.tls_certificate_file,
                      .info = {.not_before = std::nullopt, .not_after = expires, .alt_names = {}}});
  }
  return result;
}

void Node::transfer_leadership(std::move_only_function<void()> on_done) {
  const consensus::Status log = impl_->log->status();
  const auto is_voter = [](const auto& server) { return server.type == consensus::MemberType::voter; };
  if (log.role != consensus::Role::leader || std::ranges::count_if(log.members, is_voter) < 2) return on_done();
  impl_->log->change_membership({.kind = consensus::MembershipChange::Kind::step_down},
                                2 * impl_->settings.raft.election_timeout,
                                [on_done = std::move(on_done)](const Result<>& result) mutable {
                                  if (!result) kLog.warn("leadership transfer failed", {{"reason", result.error()}});
                                  on_done();
                                });
}

std::chrono::milliseconds Node::start_drain() {
  const bool is_configured = impl_->settings.origin_by_setting.at("server.drain") != "default";
  const bool is_single_node = impl_->log->status().members.size() < 2;
  const auto drain = is_single_node && !is_configured ? std::chrono::milliseconds(0) : impl_->settings.server.drain;
  for (const auto& thread : impl_->threads)
    thread->start_drain(drain);
  return drain;
}

void Node::stop() {
  impl_->stop();
}

}  // namespace cc::node
