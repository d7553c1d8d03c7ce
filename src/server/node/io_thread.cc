#include "server/node/io_thread.h"

#include <pthread.h>

#include <algorithm>
#include <exception>
#include <future>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>

#include "base/crypto/signature.h"
#include "base/system/resources.h"
#include "server/api/apollo/routes.h"
#include "server/api/authentication.h"
#include "server/api/console/documentation.h"
#include "server/api/console/routes.h"
#include "server/api/forwarding.h"
#include "server/api/guard_secrets.h"
#include "server/api/nacos/routes.h"
#include "server/api/native/routes.h"
#include "server/api/probe/routes.h"
#include "server/api/protocol.h"
#include "server/api/shared_response.h"
#include "server/api/spring/routes.h"
#include "server/api/sso/routes.h"
#include "server/identity/address.h"
#include "server/node/errors.h"
#include "server/node/settings/allowed_hosts.h"
#include "server/node/waiting_for_cluster.h"
#include "server/service/access/load_user_directory.h"
#include "server/service/change_requests/change_requests.h"
#include "server/service/cluster/status.h"
#include "server/service/gray/gray.h"

namespace cc::node {

identity::Policy policy_of(const Settings& settings) {
  return {.token_keys = token_keys(settings),
          .token_lifetime = settings.security.jwt_expiration,
          .anonymous_may_read = settings.security.anonymous_read,
          .allowed_hosts = allowed_hosts_of(settings),
          .shared_application = settings.security.shared_application};
}

namespace {

// Null if no proxies are configured.
Result<std::function<bool(std::string_view)>> trusted_proxies_of(const Settings& settings) {
  TRY(auto proxies, identity::AddressRanges::parse(settings.server.trusted_proxies));
  if (proxies.empty()) return nullptr;
  return [proxies = std::move(proxies)](std::string_view address) { return proxies.contains(address); };
}

bool is_enabled(const api::Protocol& protocol, const Settings& settings) {
  const std::string name = "protocols." + std::string(protocol.name);
  return std::ranges::any_of(all_settings(),
                             [&](const Setting& each) { return each.name == name && each.get(settings) == "true"; });
}

}  // namespace

IoThread::IoThread(const Shared& shared)
    : shared_(shared),
      context_{{.limits = {.content = shared.settings.server.max_content,
                           .transfer = 8 * std::min<std::uint64_t>(shared.settings.server.max_body, 1ull << 60)},
                .jwt_secret = shared.settings.security.jwt_secret,
                .previous_jwt_secret = shared.settings.security.previous_jwt_secret,
                .encryption_key = shared.settings.security.encryption_key,
                .timeout = shared.settings.server.timeout,
                .jwt_expiration = shared.settings.security.jwt_expiration,
                .node_version = CC_VERSION,
                .has_ldap = !shared.settings.ldap.servers.empty(),
                .local_passwords = shared.settings.security.local_passwords,
                .development = !shared.settings.production()},
               {.clock = shared.clock,
                .log = shared.log,
                .queries = shared.queries,
                .workers = shared.workers,
                .answer_cache = shared.answer_cache,
                .lockout = shared.lockout,
                .passwords = shared.passwords,
                .logins = shared.logins,
                .audit = shared.audit,
                .archive = shared.archive,
                .edge = shared.edge,
                .instances = &shared.instances,
                .recent_metrics = &shared.recent_metrics,
                .backups = &shared.backups,
                .notifications = &shared.notifications,
                .has_retired_keys = shared.has_retired_keys,
                .ldap = shared.ldap,
                .ldap_logins = shared.ldap_logins},
               io_,
               view_,
               service::make_user_directory({}, policy_of(shared.settings))} {
  for (const std::string& secret : {shared.settings.raft.secret, shared.settings.raft.previous_secret}) {
    if (!secret.empty()) context_.node_keys.push_back(public_key_of_secret(secret));
  }
  context_.flat = service::FlatConfigCache(cache_size(service::FlatConfigCache::kMaxBytes));
  if (shared.settings.limits.requests_per_user != 0 || shared.settings.limits.requests_per_address != 0)
    context_.sessions.limit(shared.rates);
  context_.sessions.note_uses_in(shared.key_uses);
  api::native::add_all_routes(router_, context_);
  api::probe::add_routes(router_, context_);
  api::probe::add_proxy_probe(router_, context_, shared.health_checkers,
                              {.max_body = shared.settings.server.max_body,
                               .max_wait = shared.settings.server.max_wait,
                               .serves_nacos = shared.settings.protocols.nacos});
  const api::ProtocolOptions options{.consul_allow_empty = shared.settings.protocols.consul_allow_empty};
  for (const api::Protocol* protocol : api::protocols()) {
    if (is_enabled(*protocol, shared.settings)) protocol->add_routes(router_, context_, options);
  }
  if (shared.sso != nullptr) api::sso::add_routes(router_, context_, *shared.sso);
  using api::console::Site;
  api::console::add_routes(router_, api::console::embedded_files(Site::console));
  api::console::add_documentation_routes(router_, api::console::embedded_files(Site::documentation));
  add_waiting_routes(waiting_router_, shared.waits_for);
}

std::vector<http::Server*> IoThread::api_servers() const {
  std::vector<http::Server*> servers;
  if (server_) servers.push_back(server_.get());
  for (const OwnPort& own : own_ports_) {
    if (own.server) servers.push_back(own.server.get());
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

void IoThread::note_health_check(const http::Request& check) const {
  shared_.health_checkers.note(check, shared_.clock.now());
}

Result<> IoThread::admit(const http::Request& request) {
  if (!serving_) return fail(not_serving(shared_.waits_for()));
  Result<> admitted = api::admit_large_body(context_, request);
  if (admitted) return admitted;
  return fail(service::refusal_of_change(context_, std::move(admitted).error()));
}

Result<std::unique_ptr<http::Server>> IoThread::create_api_server(std::uint16_t port, std::string_view port_setting,
                                                                  bool listens) {
  const Settings& settings = shared_.settings;
  TRY(auto trusts_proxy, trusted_proxies_of(settings));
  // The separate port of a protocol has another URL.
  TRY(http::OuterUrl url, http::parse_outer_url(port_setting == "server.port" ? settings.server.url : ""));
  http::Server::Options options{
      .host = settings.server.host,
      .port = port,
      .port_setting = port_setting,
      .limits = {.body = settings.server.max_body,
                 .header_time = settings.server.header_timeout,
                 .body_time = settings.server.timeout,
                 .write_time = settings.server.timeout,
                 .idle_time = settings.server.idle_timeout,
                 .wait = settings.server.max_wait},
      .compress = true,
      .compress_content = [this](
                              const http::Request& request,
                              http::Response& response) { return api::compress_content(context_, request, response); },
      .guard_secrets = [this](const http::Request& request,
                              http::Response& response) { return api::guard_secrets(context_, request, response); },
      .tls = shared_.tls,
      .admit = [this](const http::Request& request) { return admit(request); },
      .on_answered =
          [this, listens](std::string_view route, http::Method method, unsigned status,
                          std::optional<std::chrono::nanoseconds> took) {
            requests_.add(route, http::to_string(method), status, took);
            const Mono now = shared_.clock.now();
            if (took) wake_up_.note_request(now, *took);
            if (listens) wake_up_.apply(now);
          },
      .on_refusal = [this](http::Response& response) { api::mark_stale_refusal(context_, response); },
      .probes = {"/livez", "/readyz", "/healthz"},
      .trusts_proxy = std::move(trusts_proxy),
      .url = std::move(url),
      .on_probe = std::bind_front(&IoThread::note_health_check, this)};
  if (!listens)
    return http::Server::for_background(io_, std::move(options), waiting_router_, shared_.usage, shared_.clock);
  return http::Server::listen(io_, std::move(options), waiting_router_, shared_.usage, shared_.clock);
}

Result<> IoThread::create_api_servers(std::optional<std::uint16_t> port) {
  const bool listens = port.has_value();
  TRY(server_, create_api_server(port.value_or(0), "server.port", listens));
  const auto& protocols = shared_.settings.protocols;
  if (protocols.apollo_port != 0) {
    OwnPort& own = own_ports_.emplace_back();
    api::apollo::add_routes(own.router, context_, api::RoutePrefix::root(protocols.apollo_environment));
    TRY(own.server, create_api_server(protocols.apollo_port, "protocols.apollo_port", listens));
  }
  if (protocols.spring_port != 0) {
    OwnPort& own = own_ports_.emplace_back();
    api::spring::add_routes(own.router, context_, api::RoutePrefix::root(protocols.spring_environment));
    TRY(own.server, create_api_server(protocols.spring_port, "protocols.spring_port", listens));
  }
  return {};
}

Result<std::uint16_t> IoThread::listen(std::uint16_t port, IoThread& background, IoThread& for_reads) {
  TRYV(create_api_servers(port));
  const std::vector<http::Server*> own = api_servers(), theirs = background.api_servers(),
                                   readers = for_reads.api_servers();
  for (std::size_t i = 0; i < own.size(); ++i)
    own[i]->use_background(*theirs[i], *readers[i]);
  return server_->port();
}

Result<> IoThread::serve_in_background(unsigned threads) {
  context_.watch_memory.max *= threads;  // all their HTTP clients with many keys wait here
  return create_api_servers(std::nullopt);
}

Result<std::uint16_t> IoThread::listen_nacos(std::uint16_t port, std::string_view port_setting) {
  const Settings& settings = shared_.settings;
  TRY(auto trusts_proxy, trusted_proxies_of(settings));
  nacos_clients_.emplace(context_, std::make_shared<const api::nacos::NameMapping>(context_));
  TRY(nacos_server_,
      grpc::Server::listen(io_,
                           {.host = settings.server.host,
                            .port = port,
                            .port_setting = port_setting,
                            .calls = {"/Request/request"},
                            .streams = {"/BiRequestStream/requestBiStream"},
                            .limits = {.receive_time = settings.server.timeout, .write_time = settings.server.timeout},
                            .tls = shared_.tls,
                            .trusts_proxy = std::move(trusts_proxy),
                            .make_service = [this](grpc::Peer& peer) { return nacos_clients_->connect(peer); }},
                           shared_.usage, shared_.clock));
  return nacos_server_->port();
}

void IoThread::add_probe_of_metrics_port(const std::string& path) {
  const auto as_on_api_port = [this](http::Request& request) {
    return (*(serving_ ? router_ : waiting_router_).match(request).handler)(request);
  };
  metrics_router_.add(http::Method::get, path, as_on_api_port, http::Cost::bounded);
}

Result<std::uint16_t> IoThread::listen_metrics(const std::function<void(http::Router&)>& add_routes,
                                               http::ResourceUsage& usage, IoThread& background) {
  const auto& monitoring = shared_.settings.monitoring;
  const http::Server::Options options{.host = monitoring.host.empty() ? shared_.settings.server.host : monitoring.host,
                                      .port = monitoring.prometheus_port,
                                      .port_setting = "monitoring.prometheus_port",
                                      .limits = {},
                                      .compress = true,
                                      .tls = monitoring.tls ? shared_.tls : nullptr,
                                      .admit = {},
                                      .on_answered = {},
                                      .probes = {"/livez", "/readyz"},
                                      .on_probe = std::bind_front(&IoThread::note_health_check, this)};
  for (IoThread* const thread : {this, &background}) {
    add_routes(thread->metrics_router_);
    for (const std::string& path : options.probes)
      thread->add_probe_of_metrics_port(path);
  }
  TRY(metrics_server_, http::Server::listen(io_, options, metrics_router_, usage, shared_.clock));
  background.metrics_server_ =
      http::Server::for_background(background.io_, options, background.metrics_router_, usage, shared_.clock);
  metrics_server_->use_background(*background.metrics_server_, *background.metrics_server_);
  return metrics_server_->port();
}

Result<> IoThread::check_health(HealthQuestion question) {
  constexpr std::chrono::seconds kTimeout{5};
  auto answer = std::make_shared<std::promise<Result<>>>();
  auto answered = answer->get_future();
  asio::post(io_, [this, question, answer] {
    if (question == HealthQuestion::alive) return answer->set_value({});
    if (!serving_) return answer->set_value(fail(not_serving(shared_.waits_for())));
    const auto why = service::why_not_ready(context_, question == HealthQuestion::takes_changes);
    answer->set_value(why ? Result<>(fail(Code::unavailable, *why)) : Result<>());
  });
  if (answered.wait_for(kTimeout) != std::future_status::ready) return fail(errors::ControlSocketTimedOut{});
  return answered.get();
}

void IoThread::run_task(std::string_view name, Task<> task) {
  if (!tasks_) tasks_.emplace(io_.get_executor());
  tasks_->spawn(name, std::move(task));
}

void IoThread::publish(state::DueChangeRequest due, std::function<void(Result<>)> then) {
  asio::post(io_, [this, due, then = std::move(then)] {
    if (!serving_ || stopping_) return then(fail(errors::NodeNotReady{}));
    const auto task = [](service::Context& context, state::DueChangeRequest request,
                         std::function<void(Result<>)> done) -> Task<> {
      done(co_await service::publish_due_change_request(context, request));
    };
    run_task("scheduled change request", task(context_, due, then));
  });
}

void IoThread::answer_forwarded(const NodeId& observer, std::string request, consensus::Log::Answer answer) {
  asio::post(io_, [this, from = observer.text(), request = std::move(request), answer = std::move(answer)]() mutable {
    constexpr std::size_t kMaxTasks = 16'384;
    if (!serving_ || stopping_ || (tasks_ && tasks_->size() >= kMaxTasks))
      return answer(fail(errors::NodeNotReady{}, std::string(consensus::kNothingChanged)));
    run_task("request of an observer", handle_forwarded(std::move(from), std::move(request), std::move(answer)));
  });
}

Task<> IoThread::handle_forwarded(std::string observer, std::string request, consensus::Log::Answer answer) {
  const Settings& settings = shared_.settings;
  api::VoterRoutes routes{.router = router_,
                          .grpc = nullptr,
                          .usage = shared_.usage,
                          .max_body = settings.server.max_body,
                          .protects_cluster = !settings.raft.tls_certificate_file.empty()};
  if (settings.protocols.nacos) {
    if (!nacos_clients_) nacos_clients_.emplace(context_, std::make_shared<const api::nacos::NameMapping>(context_));
    routes.grpc = [this](http::Request& change) { return nacos_clients_->answer_forwarded(change); };
  }
  try {
    answer(co_await api::answer_observer(context_, routes, std::move(observer), std::move(request)));
  } catch (const std::exception& fault) {  // also when the node stops
    answer(fail(Code::internal, fault.what()));
    throw;
  }
}

void IoThread::check_gray_step(std::string key, std::string name, std::function<void(Result<Revision>)> then) {
  asio::post(io_, [this, key = std::move(key), name = std::move(name), then = std::move(then)] {
    if (!serving_ || stopping_) return then(fail(errors::NodeNotReady{}));
    const auto task = [](service::Context& context, std::string config, std::string gray,
                         std::function<void(Result<Revision>)> done) -> Task<> {
      done(co_await service::check_gray_step(context, config, gray));
    };
    run_task("step of a gray release", task(context_, key, name, then));
  });
}

// A node that returns lacks what it has missed, and after a crash also its own last changes. Clients that are not
// behind a load balancer do not look at /readyz, and most ignore X-Config-Stale. So their connections wait in the
// kernel.
Task<> IoThread::accept_when_caught_up() {
  constexpr std::chrono::milliseconds kLongestWait{2000}, kInterval{10};
  const Mono until = shared_.clock.now() + kLongestWait;
  asio::steady_timer timer(io_);
  while (serving_ && context_.group->status().catching_up && shared_.clock.now() < until) {
    timer.expires_after(kInterval);
    co_await timer.async_wait(asio::as_tuple(asio::deferred));
    if (stopping_) co_return;
  }
  for (http::Server* server : api_servers())
    server->start();
  if (nacos_server_) nacos_server_->start();
}

void IoThread::run() {
  if (metrics_server_) metrics_server_->start();
  asio::post(io_, [this] { run_task("accept clients", accept_when_caught_up()); });  // after the first message
  thread_ = std::thread([this] {
    ::pthread_setname_np(::pthread_self(), server_->port() == 0 ? "cc-background" : "cc-io");
    view_.set_thread(std::this_thread::get_id());
    io_.run();
    view_.set_thread({});  // another thread destroys the requests that are left
  });
}

void IoThread::post_message(MessagePtr message, std::function<void()> taken) {
  asio::post(io_, [this, message = std::move(message), taken = std::move(taken), committed = shared_.clock.now()] {
    handle_message(*message, committed);
    if (taken) taken();
  });
}

void IoThread::handle_message(const Message& message, Mono committed) {
  const std::size_t waiting = view_.waiters();
  context_.version = message.version;
  if (message.timeline) context_.timeline = *message.timeline;
  if (message.keyring) context_.keyring = message.keyring;
  if (message.schemas) context_.schemas = message.schemas;
  if (message.directory) service::replace_directory(context_, message.directory);
  if (!message.revoked_tokens.empty()) service::revoke_tokens(context_, message.revoked_tokens);
  if (message.revision > view_.revision()) service::note_unsettled_change(context_);
  context_.recently_touched.add(view_.revision(), message.revision, message.touched);
  if (message.parts) {
    view_.load_on_demand(message.parts, message.revision);
    run_task("fill the view", fill_view());
  } else if (message.everything) {
    view_.load(message.releases, message.revision);
  } else {
    view_.update(message.releases, message.revision);
  }
  for (const state::ForgottenConfig& config : message.forgotten)
    view_.remove_tombstone(config.key, config.revision);
  if (message.forgotten_until) context_.forgotten_until = *message.forgotten_until;
  if (message.mappings && service::replace_mappings(context_, message.mappings) && nacos_clients_)
    nacos_clients_->follow_mappings();
  for (const std::string& name : message.deleted_environments)
    context_.reads->remove(name);
  if (!message.probes.empty()) context_.probes.add(message.probes);
  // The watchers that this wakes are first in the queue of this thread, and are answered there.
  if (view_.waiters() < waiting)
    asio::post(io_, [this, committed] { watch_latency_.add(shared_.clock.now() - committed); });
  if (message.cluster_id.empty()) return;
  context_.cluster_id = message.cluster_id;
  serving_ = true;
  if (server_) server_->use(router_);
  for (OwnPort& own : own_ports_)
    own.server->use(own.router);
}

// Requests are served between the parts.
Task<> IoThread::fill_view() {
  constexpr std::chrono::milliseconds kWaitForPart{5};
  asio::steady_timer timer(io_);
  while (view_.is_loading() && !stopping_) {
    timer.expires_after(view_.take_loaded_part() ? std::chrono::milliseconds(0) : kWaitForPart);
    co_await timer.async_wait(asio::as_tuple(asio::deferred));
  }
}

void IoThread::revoke(const identity::RevokedTokens& tokens) {
  asio::post(io_, [this, tokens] { service::revoke_tokens(context_, tokens); });
}

void IoThread::recheck_workloads() {
  asio::post(io_, [this] { context_.sessions.recheck_workloads(); });
}

void IoThread::begin_drain(std::chrono::milliseconds duration) {
  asio::post(io_, [this, duration] {
    context_.draining = true;
    for (http::Server* server : api_servers())
      server->close_after_answers();
    // Until load balancers have noticed the stop, they send new and redirected clients here.
    constexpr std::chrono::milliseconds kTimeToLeave{2000}, kLongestDelay{10'000};
    const auto delay = std::clamp(duration - kTimeToLeave, std::chrono::milliseconds(0), kLongestDelay);
    if (nacos_server_) run_task("redirect the clients of Nacos", send_nacos_clients_away(delay));
  });
}

Task<> IoThread::send_nacos_clients_away(std::chrono::milliseconds after) {
  asio::steady_timer timer(io_, after);
  co_await timer.async_wait(asio::as_tuple(asio::deferred));
  if (stopping_) co_return;
  if (!context_.group->alone()) nacos_server_->stop_accepting();
  nacos_clients_->redirect_clients();
}

void IoThread::stop(Mono deadline, std::function<void()> stopped) {
  asio::post(io_, [this, deadline, stopped = std::move(stopped)] {
    service::stop_waiting(context_);
    stopping_.emplace(io_.get_executor());
    stopping_->spawn("stop", [](IoThread& self, Mono until, std::function<void()> done) -> Task<> {
      for (http::Server* server : self.api_servers())
        co_await server->stop(until);
      if (self.nacos_server_) co_await self.nacos_server_->stop(until);
      if (self.metrics_server_) co_await self.metrics_server_->stop(until);
      if (self.tasks_) {
        self.tasks_->cancel();
        co_await self.tasks_->join();
      }
      done();
    }(*this, deadline, stopped));
  });
}

IoThread::Statistics IoThread::statistics() const {
  const std::size_t of_nacos = nacos_clients_ ? nacos_clients_->waiters() : 0;
  return {
      .watchers = view_.waiters() - std::min(of_nacos, view_.waiters()) + (nacos_clients_ ? nacos_clients_->size() : 0),
      .configs = view_.configs(),
      .content_bytes = view_.content_bytes(),
      .revision = view_.revision()};
}

}  // namespace cc::node
