#include "server/node/io_thread.h"

#include <algorithm>
#include <exception>
#include <future>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "base/crypto/signature.h"
#include "base/system/resources.h"
#include "base/system/thread_name.h"
#include "server/api/apollo/routes.h"
#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/console/documentation.h"
#include "server/api/console/routes.h"
#include "server/api/forwarding.h"
#include "server/api/nacos/routes.h"
#include "server/api/native/routes.h"
#include "server/api/probe/routes.h"
#include "server/api/protocol.h"
#include "server/api/secret_response_filter.h"
#include "server/api/spring/routes.h"
#include "server/api/sso/routes.h"
#include "server/identity/ip_address.h"
#include "server/node/errors.h"
#include "server/node/not_ready.h"
#include "server/node/settings/allowed_hosts.h"
#include "server/service/access/user_directory_builder.h"
#include "server/service/changes/changes.h"
#include "server/service/cluster/status.h"
#include "server/service/history/rollback.h"
#include "store/proto/command.pb.h"

namespace cc::node {

identity::AuthPolicy make_auth_policy(const Settings& settings) {
  return {.token_public_keys = token_public_keys(settings),
          .token_lifetime = settings.security.jwt_expiration,
          .allow_anonymous_read = settings.security.anonymous_read,
          .allowed_hosts = collect_allowed_hosts(settings),
          .shared_application = settings.security.shared_application};
}

namespace {

// Null if no proxies are configured.
Result<std::function<bool(std::string_view)>> make_proxy_matcher(const Settings& settings) {
  TRY(auto proxies, identity::IpRanges::parse(settings.server.trusted_proxies));
  if (proxies.empty()) return nullptr;
  return [proxies = std::move(proxies)](std::string_view address) { return proxies.contains(address); };
}

bool is_enabled(const api::Protocol& protocol, const Settings& settings) {
  const std::string name = "protocols." + std::string(protocol.name);
  return std::ranges::any_of(all_settings(), [&](const SettingDescriptor& setting) {
    return setting.name == name && setting.get(settings) == "true";
  });
}

std::string_view background_thread_name(http::BackgroundLane lane) {
  switch (lane) {
    case http::BackgroundLane::general:
      return "cc-background";
    case http::BackgroundLane::read:
      return "cc-large-read";
    case http::BackgroundLane::bulk:
      return "cc-bulk";
    case http::BackgroundLane::urgent:
      return "cc-rollback";
  }
  std::unreachable();
}

// Replaced keys and users leave the memory at once, and a thread serves as soon as there is a cluster.
std::size_t estimate_update_cost(const StateUpdate& update) {
  return update.keyring || update.user_directory || !update.cluster_id.empty() ? UpdateMailbox::kMaxHeldCost
                                                                               : 1 + update.releases.size();
}

}  // namespace

IoThread::IoThread(const IoThreadDependencies& dependencies)
    : dependencies_(dependencies),
      services_{{.limits = {.max_content_bytes = dependencies.settings.server.max_content,
                            .max_transfer_bytes =
                                8 * std::min<std::uint64_t>(dependencies.settings.server.max_body, 1ull << 60)},
                 .jwt_secret = dependencies.settings.security.jwt_secret,
                 .previous_jwt_secret = dependencies.settings.security.previous_jwt_secret,
                 .encryption_key = dependencies.settings.security.encryption_key,
                 .request_timeout = dependencies.settings.server.timeout,
                 .token_lifetime = dependencies.settings.security.jwt_expiration,
                 .node_version = CC_VERSION,
                 .has_ldap = !dependencies.settings.ldap.servers.empty(),
                 .allow_local_passwords = dependencies.settings.security.local_passwords,
                 .is_development = !dependencies.settings.is_production()},
                dependencies.services,
                io_,
                view_,
                service::make_user_directory({}, make_auth_policy(dependencies.settings))} {
  for (const std::string& secret : {dependencies.settings.raft.secret, dependencies.settings.raft.previous_secret}) {
    if (!secret.empty()) services_.node_public_keys.push_back(derive_public_key(secret));
  }
  services_.flat_config_cache =
      service::FlatConfigCache(clamp_per_thread_cache_bytes(service::FlatConfigCache::kDefaultMaxBytes));
  if (dependencies.settings.limits.requests_per_user != 0 || dependencies.settings.limits.requests_per_address != 0)
    services_.sessions.set_rate_limiters(dependencies.rate_limiters);
  services_.sessions.set_key_usage_tracker(dependencies.access_key_usage);
  api::native::add_all_routes(router_, services_);
  api::probe::add_routes(router_, services_);
  api::probe::add_proxy_probe_routes(router_, services_, dependencies.health_check_tracker,
                                     {.max_body_bytes = dependencies.settings.server.max_body,
                                      .max_long_poll_wait = dependencies.settings.server.max_wait,
                                      .serves_nacos = dependencies.settings.protocols.nacos});
  const api::ProtocolOptions options{.consul_allow_empty = dependencies.settings.protocols.consul_allow_empty};
  for (const api::Protocol* protocol : api::protocols()) {
    if (is_enabled(*protocol, dependencies.settings)) protocol->add_routes(router_, services_, options);
  }
  if (dependencies.sso != nullptr) api::sso::add_routes(router_, services_, *dependencies.sso);
  using api::console::AssetBundle;
  api::console::add_routes(router_, api::console::embedded_files(AssetBundle::console));
  api::console::add_documentation_routes(router_, api::console::embedded_files(AssetBundle::documentation));
  add_not_ready_routes(not_ready_router_, dependencies.get_not_ready_reason);
}

std::vector<http::Server*> IoThread::api_servers() const {
  std::vector<http::Server*> servers;
  if (server_) servers.push_back(server_.get());
  for (const ProtocolListener& listener : protocol_listeners_) {
    if (listener.server) servers.push_back(listener.server.get());
  }
  return servers;
}

IoThread::~IoThread() {
  join();
}

void IoThread::join() {
  io_.stop();
  if (thread_.joinable()) thread_.join();
}

void IoThread::record_health_check(const http::Request& request) const {
  dependencies_.health_check_tracker.record(request, services_.clock.now());
}

Result<> IoThread::admit_request(const http::Request& request) {
  if (!serving_) return fail(not_ready_error(dependencies_.get_not_ready_reason()));
  Result<> admitted = api::admit_large_body(services_, request);
  if (admitted) return admitted;
  return fail(service::mask_auth_error_if_stale(services_, std::move(admitted).error()));
}

http::Server::Options IoThread::with_updates_for_requests(http::Server::Options options) {
  options.on_background_request_begin = [this] { updates_.begin_work(); };
  options.on_background_request_end = [this] { updates_.end_work(); };
  return options;
}

Result<std::unique_ptr<http::Server>> IoThread::create_api_server(std::uint16_t port,
                                                                  std::string_view port_setting_name,
                                                                  bool should_listen) {
  const Settings& settings = dependencies_.settings;
  TRY(auto trusts_proxy, make_proxy_matcher(settings));
  // The separate port of a protocol has another URL.
  TRY(http::ExternalUrl url, http::parse_external_url(port_setting_name == "server.port" ? settings.server.url : ""));
  http::Server::Options options{
      .host = settings.server.host,
      .port = port,
      .port_setting_name = port_setting_name,
      .limits = {.max_body_bytes = settings.server.max_body,
                 .header_timeout = settings.server.header_timeout,
                 .body_timeout = settings.server.timeout,
                 .write_timeout = settings.server.timeout,
                 .idle_timeout = settings.server.idle_timeout,
                 .max_long_poll_timeout = settings.server.max_wait},
      .compression_enabled = true,
      .compress_release_response =
          [this](const http::Request& request, http::Response& response) {
            return api::compress_response(services_, request, response);
          },
      .secret_response_filter =
          [this](const http::Request& request, http::Response& response) {
            return api::filter_secret_response(services_, request, response);
          },
      .tls = dependencies_.tls,
      .admit_large_body = [this](const http::Request& request) { return admit_request(request); },
      .on_response =
          [this, should_listen](std::string_view route, http::Method method, unsigned status,
                                std::optional<std::chrono::nanoseconds> elapsed) {
            request_stats_.record(route, http::to_string(method), status, elapsed);
            const SteadyTime now = services_.clock.now();
            if (elapsed) preemption_policy_.record_request(now, *elapsed);
            if (should_listen) preemption_policy_.apply_to_current_thread(now);
          },
      .on_error_response = [this](http::Response& response) { api::mark_rejection_if_stale(services_, response); },
      .health_probe_paths = {"/livez", "/readyz", "/healthz"},
      .is_trusted_proxy = std::move(trusts_proxy),
      .external_url = std::move(url),
      .on_health_probe = std::bind_front(&IoThread::record_health_check, this)};
  if (!should_listen)
    return http::Server::create_background_server(io_, with_updates_for_requests(std::move(options)), not_ready_router_,
                                                  dependencies_.resource_usage, services_.clock);
  return http::Server::listen(io_, std::move(options), not_ready_router_, dependencies_.resource_usage,
                              services_.clock);
}

Result<> IoThread::create_api_servers(std::optional<std::uint16_t> port) {
  const bool should_listen = port.has_value();
  TRY(server_, create_api_server(port.value_or(0), "server.port", should_listen));
  const auto& protocols = dependencies_.settings.protocols;
  if (protocols.apollo_port != 0) {
    ProtocolListener& listener = protocol_listeners_.emplace_back();
    api::apollo::add_routes(listener.router, services_, {.environment = protocols.apollo_environment});
    TRY(listener.server, create_api_server(protocols.apollo_port, "protocols.apollo_port", should_listen));
  }
  if (protocols.spring_port != 0) {
    ProtocolListener& listener = protocol_listeners_.emplace_back();
    api::spring::add_routes(listener.router, services_, {.environment = protocols.spring_environment});
    TRY(listener.server, create_api_server(protocols.spring_port, "protocols.spring_port", should_listen));
  }
  return {};
}

Result<std::uint16_t> IoThread::listen(std::uint16_t port,
                                       const http::ByBackgroundLane<IoThread*>& background_threads) {
  TRYV(create_api_servers(port));
  const std::vector<http::Server*> servers = api_servers();
  for (const http::BackgroundLane lane : http::kBackgroundLanes) {
    const std::vector<http::Server*> background_servers = background_threads[lane]->api_servers();
    for (std::size_t i = 0; i < servers.size(); ++i)
      servers[i]->set_background_server(lane, *background_servers[i]);
  }
  return server_->port();
}

Result<> IoThread::init_as_background_worker(http::BackgroundLane lane, unsigned io_thread_count) {
  lane_ = lane;
  spawn_task("updates of an idle thread", updates_.flush_periodically());
  services_.watch_memory.max_bytes *= io_thread_count;  // all their HTTP clients with many keys wait here
  return create_api_servers(std::nullopt);
}

Result<std::uint16_t> IoThread::listen_nacos(std::uint16_t port) {
  const Settings& settings = dependencies_.settings;
  TRY(auto trusts_proxy, make_proxy_matcher(settings));
  nacos_clients_.emplace(services_);
  TRY(nacos_server_,
      grpc::Server::listen(
          io_,
          {.host = settings.server.host,
           .port = port,
           .port_setting_name = "protocols.nacos_grpc_port",
           .unary_methods = {"/Request/request"},
           .streaming_methods = {"/BiRequestStream/requestBiStream"},
           .limits = {.receive_timeout = settings.server.timeout, .write_timeout = settings.server.timeout},
           .tls = dependencies_.tls,
           .is_trusted_proxy = std::move(trusts_proxy),
           .make_service = [this](grpc::Peer& peer) { return nacos_clients_->accept_client(peer); }},
          dependencies_.resource_usage, services_.clock));
  return nacos_server_->port();
}

void IoThread::add_metrics_probe_route(const std::string& path) {
  const auto delegate_to_api = [this](http::Request& request) {
    return (*(serving_ ? router_ : not_ready_router_).match(request).handler)(request);
  };
  metrics_router_.add(http::Method::get, path, delegate_to_api, http::HandlerCost::bounded);
}

Result<std::uint16_t> IoThread::listen_metrics(const std::function<void(http::Router&)>& add_routes,
                                               http::ResourceUsage& resource_usage, IoThread& background_thread) {
  const auto& monitoring = dependencies_.settings.monitoring;
  const http::Server::Options options{
      .host = monitoring.host.empty() ? dependencies_.settings.server.host : monitoring.host,
      .port = monitoring.prometheus_port,
      .port_setting_name = "monitoring.prometheus_port",
      .compression_enabled = true,
      .tls = monitoring.tls ? dependencies_.tls : nullptr,
      .health_probe_paths = {"/livez", "/readyz"},
      .on_health_probe = std::bind_front(&IoThread::record_health_check, this)};
  for (IoThread* const thread : {this, &background_thread}) {
    add_routes(thread->metrics_router_);
    for (const std::string& path : options.health_probe_paths)
      thread->add_metrics_probe_route(path);
  }
  TRY(metrics_server_, http::Server::listen(io_, options, metrics_router_, resource_usage, services_.clock));
  background_thread.metrics_server_ = http::Server::create_background_server(
      background_thread.io_, background_thread.with_updates_for_requests(options), background_thread.metrics_router_,
      resource_usage, services_.clock);
  for (const http::BackgroundLane lane : http::kBackgroundLanes)
    metrics_server_->set_background_server(lane, *background_thread.metrics_server_);
  return metrics_server_->port();
}

Result<> IoThread::check_health(HealthProbe probe) {
  constexpr std::chrono::seconds kTimeout{5};
  auto promise = std::make_shared<std::promise<Result<>>>();
  auto future = promise->get_future();
  asio::post(io_, [this, probe, promise] {
    if (probe == HealthProbe::liveness) return promise->set_value({});
    if (!serving_) return promise->set_value(fail(not_ready_error(dependencies_.get_not_ready_reason())));
    const auto reason = service::not_ready_reason(services_, probe == HealthProbe::write_readiness);
    promise->set_value(reason ? Result<>(fail(Code::unavailable, *reason)) : Result<>());
  });
  if (future.wait_for(kTimeout) != std::future_status::ready) return fail(errors::ControlSocketTimedOut{});
  return future.get();
}

void IoThread::spawn_task(std::string_view name, Task<> task) {
  tasks_.spawn(name, std::move(task));
}

void IoThread::spawn_work(std::string_view name, Task<> task) {
  spawn_task(name, [](UpdateMailbox& updates, Task<> work) -> Task<> {
    updates.begin_work();
    try {
      co_await std::move(work);
    } catch (...) {
      updates.end_work();
      throw;
    }
    updates.end_work();
  }(updates_, std::move(task)));
}

template <class T, class Start>
void IoThread::post_job(const char* name, Start start, std::function<void(Result<T>)> on_done) {
  asio::post(io_, [this, name, start = std::move(start), on_done = std::move(on_done)] {
    if (!serving_ || shutdown_tasks_) return on_done(fail(errors::NodeNotReady{}));
    const auto task = [](Start job, std::function<void(Result<T>)> done) -> Task<> { done(co_await job()); };
    spawn_work(name, task(start, on_done));
  });
}

void IoThread::publish_due_change(ChangeNumber number, std::function<void(Result<>)> on_done) {
  post_job(
      "pending change", [this, number] { return service::publish_due_change(services_, number); }, std::move(on_done));
}

void IoThread::check_change_step(ChangeNumber number, std::function<void(Result<log::Command>)> on_done) {
  post_job(
      "step of a change", [this, number] { return service::check_change_step(services_, number); }, std::move(on_done));
}

void IoThread::roll_back_failed_change(const log::StopChange& failure, std::function<void(Result<>)> on_done) {
  post_job(
      "automatic rollback", [this, failure] { return service::roll_back_failed_change(services_, failure); },
      std::move(on_done));
}

void IoThread::find_rollback_risks(ChangeNumber number, std::function<void(Result<service::RollbackRisks>)> on_done) {
  post_job(
      "risks of a rollback", [this, number] { return service::find_rollback_risks(services_, number); },
      std::move(on_done));
}

void IoThread::post_forwarded_request(const NodeId& observer, std::string request,
                                      consensus::Log::ResponseCallback respond) {
  asio::post(io_, [this, from = observer.text(), request = std::move(request), respond = std::move(respond)]() mutable {
    constexpr std::size_t kMaxTasks = 16'384;
    if (!serving_ || shutdown_tasks_ || tasks_.size() >= kMaxTasks)
      return respond(fail(errors::NodeNotReady{}, std::string(consensus::kNotAppliedErrorDetails)));
    spawn_work("request of an observer",
               handle_forwarded_request(std::move(from), std::move(request), std::move(respond)));
  });
}

Task<> IoThread::handle_forwarded_request(std::string observer, std::string request,
                                          consensus::Log::ResponseCallback respond) {
  const Settings& settings = dependencies_.settings;
  api::ForwardedRequestOptions routes{.router = router_,
                                      .grpc_handler = nullptr,
                                      .resource_usage = dependencies_.resource_usage,
                                      .max_body_bytes = settings.server.max_body,
                                      .deny_cluster_admin = !settings.raft.tls_certificate_file.empty()};
  if (settings.protocols.nacos) {
    if (!nacos_clients_) nacos_clients_.emplace(services_);
    routes.grpc_handler = [this](http::Request& change) { return nacos_clients_->handle_forwarded_request(change); };
  }
  try {
    respond(co_await api::handle_forwarded_request(services_, routes, std::move(observer), std::move(request)));
  } catch (const std::exception& exception) {  // also when the node stops
    respond(fail(Code::internal, exception.what()));
    throw;
  }
}

// Delays accepting connections, which wait in the kernel, while a restarted node catches up. After a crash it may even
// lack its own last changes. Clients without a load balancer do not check /readyz, and most ignore X-Config-Stale.
Task<> IoThread::accept_when_caught_up() {
  constexpr std::chrono::milliseconds kMaxWait{2000}, kInterval{10};
  const SteadyTime deadline = services_.clock.now() + kMaxWait;
  asio::steady_timer timer(io_);
  while (serving_ && services_.raft_cluster->status().catching_up && services_.clock.now() < deadline) {
    timer.expires_after(kInterval);
    co_await timer.async_wait(asio::as_tuple(asio::deferred));
    if (shutdown_tasks_) co_return;
  }
  for (http::Server* server : api_servers())
    server->start();
  if (nacos_server_) nacos_server_->start();
}

void IoThread::start() {
  if (metrics_server_) metrics_server_->start();
  asio::post(io_, [this] { spawn_task("accept clients", accept_when_caught_up()); });  // after the first message
  thread_ = std::thread([this] {
    set_thread_name(lane_ ? background_thread_name(*lane_) : "cc-io");
    view_.set_owner_thread(std::this_thread::get_id());
    io_.run();
    view_.set_owner_thread({});  // another thread destroys the requests that are left
  });
}

void IoThread::post_state_update(StateUpdatePtr update, std::function<void()> on_handled) {
  const std::size_t cost = estimate_update_cost(*update);
  auto apply = [this, update = std::move(update), on_handled = std::move(on_handled),
                committed_at = services_.clock.now()] {
    apply_state_update(*update, committed_at);
    if (on_handled) on_handled();
  };
  if (lane_) return updates_.post(std::move(apply), cost);
  asio::post(io_, std::move(apply));
}

void IoThread::apply_state_update(const StateUpdate& update, SteadyTime committed_at) {
  const std::size_t waiting = view_.waiter_count();
  services_.command_version = update.command_version;
  if (update.timeline_id) services_.timeline_id = *update.timeline_id;
  if (update.keyring) services_.keyring = update.keyring;
  if (update.schemas) services_.schemas = update.schemas;
  if (update.user_directory) service::replace_user_directory(services_, update.user_directory);
  if (!update.revoked_tokens.empty()) service::revoke_tokens(services_, update.revoked_tokens);
  if (update.revision > view_.revision()) service::record_pending_propagation(services_);
  services_.recent_commits.add(view_.revision(), update.revision, update.changed_resources);
  if (update.shard_loader) {
    view_.load_on_demand(update.shard_loader, update.revision);
    spawn_task("fill the view", load_view());
  } else if (update.full_reload) {
    view_.load(update.releases, update.revision);
  } else {
    view_.update(update.releases, update.revision);
  }
  for (const view::PackedReleasePtr& release : update.reencrypted_releases)
    view_.rewrite(release);
  for (const state::PurgedConfig& config : update.purged_configs)
    view_.remove_tombstone(config.address, config.revision);
  if (update.purged_revision) services_.purged_revision = *update.purged_revision;
  if (update.mappings && service::replace_mappings_if_changed(services_, update.mappings) && nacos_clients_)
    nacos_clients_->on_mappings_changed();
  for (const std::string& name : update.deleted_environments)
    services_.read_counts->remove(name);
  if (!update.probe_ids.empty()) services_.recent_probes.add(update.probe_ids);
  // The woken watchers are already in this thread's queue, so the handler posted here runs after they have responded.
  if (view_.waiter_count() < waiting)
    asio::post(io_, [this, committed_at] { watch_latency_.observe(services_.clock.now() - committed_at); });
  if (update.cluster_id.empty()) return;
  services_.cluster_id = update.cluster_id;
  serving_ = true;
  if (server_) server_->set_router(router_);
  for (ProtocolListener& listener : protocol_listeners_)
    listener.server->set_router(listener.router);
}

// Merges one shard at a time, so that requests are served in between.
Task<> IoThread::load_view() {
  constexpr std::chrono::milliseconds kLoadPollInterval{5};
  asio::steady_timer timer(io_);
  while (view_.is_loading() && !shutdown_tasks_) {
    timer.expires_after(view_.try_merge_next_shard() ? std::chrono::milliseconds(0) : kLoadPollInterval);
    co_await timer.async_wait(asio::as_tuple(asio::deferred));
  }
}

void IoThread::revoke_tokens(const identity::RevokedTokens& tokens) {
  asio::post(io_, [this, tokens] { service::revoke_tokens(services_, tokens); });
}

void IoThread::revalidate_workload_sessions() {
  asio::post(io_, [this] { services_.sessions.revalidate_workload_tokens(); });
}

void IoThread::start_drain(std::chrono::milliseconds grace_period) {
  asio::post(io_, [this, grace_period] {
    services_.draining = true;
    for (http::Server* server : api_servers())
      server->disable_keep_alive();
    // Until load balancers have noticed the stop, they send new and redirected clients here.
    constexpr std::chrono::milliseconds kRedirectGracePeriod{2000}, kMaxDelay{10'000};
    const auto delay = std::clamp(grace_period - kRedirectGracePeriod, std::chrono::milliseconds(0), kMaxDelay);
    if (nacos_server_) spawn_task("redirect the clients of Nacos", redirect_nacos_clients(delay));
  });
}

Task<> IoThread::redirect_nacos_clients(std::chrono::milliseconds delay) {
  asio::steady_timer timer(io_, delay);
  co_await timer.async_wait(asio::as_tuple(asio::deferred));
  if (shutdown_tasks_) co_return;
  if (!services_.raft_cluster->is_single_node()) nacos_server_->stop_accepting();
  nacos_clients_->redirect_clients();
}

void IoThread::stop(SteadyTime deadline, std::function<void()> on_stopped) {
  asio::post(io_, [this, deadline, on_stopped = std::move(on_stopped)] {
    service::cancel_waiting_requests(services_);
    shutdown_tasks_.emplace(io_.get_executor());
    shutdown_tasks_->spawn("stop", [](IoThread& self, SteadyTime until, std::function<void()> done) -> Task<> {
      for (http::Server* server : self.api_servers())
        co_await server->stop(until);
      if (self.nacos_server_) co_await self.nacos_server_->stop(until);
      if (self.metrics_server_) co_await self.metrics_server_->stop(until);
      self.tasks_.cancel();
      co_await self.tasks_.join();
      done();
    }(*this, deadline, on_stopped));
  });
}

IoThread::Stats IoThread::stats() const {
  const std::size_t nacos_waiters = nacos_clients_ ? nacos_clients_->waiter_count() : 0;
  return {.watcher_count = view_.waiter_count() - std::min(nacos_waiters, view_.waiter_count()) +
                           (nacos_clients_ ? nacos_clients_->client_count() : 0),
          .config_count = view_.config_count(),
          .unloadable_count = view_.unloadable_count(),
          .content_bytes = view_.content_bytes(),
          .revision = view_.revision()};
}

}  // namespace cc::node
