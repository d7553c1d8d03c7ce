// An I/O thread with its own io_context, view, services, routes and listening socket. The views of different threads
// share only immutable releases. It responds with "not ready" until it receives a StateUpdate with a cluster ID.
//
// A background thread is an IoThread without sockets. It handles expensive requests for the others; see
// net/http/background_lane.h.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string_view>
#include <thread>
#include <vector>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include "base/async/task.h"
#include "model/changes/change.h"
#include "monitoring/request_stats.h"
#include "net/grpc/server.h"
#include "net/http/background_lane.h"
#include "net/http/router.h"
#include "net/http/server.h"
#include "server/api/nacos/grpc_clients.h"
#include "server/api/probe/proxy_probe.h"
#include "server/api/sso/routes.h"
#include "server/node/control_socket.h"
#include "server/node/settings/settings.h"
#include "server/node/state_machine.h"
#include "server/node/thread_preemption_policy.h"
#include "server/node/update_mailbox.h"
#include "server/service/access/key_usage.h"
#include "server/service/context.h"
#include "server/service/history/automatic_rollback.h"
#include "store/view/config_view.h"

namespace cc::log {
class StopChange;
}

namespace cc::node {

identity::AuthPolicy make_auth_policy(const Settings& settings);

// Objects that the I/O threads of a node share. They must outlive the threads.
struct IoThreadDependencies {
  const Settings& settings;
  service::SharedDependencies services;
  http::ResourceUsage& resource_usage;
  std::shared_ptr<http::TlsContext> tls;
  std::function<LocalizedMessage()> get_not_ready_reason;  // the reason why there is no cluster yet; thread-safe
  service::RateLimiterRegistry& rate_limiters;
  service::AccessKeyUsageTracker& access_key_usage;
  api::probe::HealthCheckTracker& health_check_tracker;
  api::sso::SsoContext* sso = nullptr;  // null without single sign-on
  ThreadPreemptionPolicy::SharedDeadline& preemption_deadline;
};

class IoThread {
 public:
  // `dependencies` must outlive this object.
  explicit IoThread(const IoThreadDependencies& dependencies);
  ~IoThread();  // calls join()

  // Opens the listening sockets for the API and for protocols with a separate port, and returns the API port. Port 0
  // picks a free one. Call it before start(), and after init_as_background_worker() on `background_threads`.
  Result<std::uint16_t> listen(std::uint16_t port, const http::ByBackgroundLane<IoThread*>& background_threads);
  // Call it instead of listen() to make this a background thread that serves `io_thread_count` I/O threads.
  Result<> init_as_background_worker(http::BackgroundLane lane, unsigned io_thread_count);
  // Opens the listening socket for the gRPC clients of Nacos. Port 0 takes a free one. Call it before start().
  Result<std::uint16_t> listen_nacos(std::uint16_t port);
  // Opens the listening socket for metrics. This thread serves /livez and /readyz there, so that they do not wait
  // behind expensive requests, while `background_thread` serves the routes from `add_routes`. Call it before start(),
  // for one I/O thread only.
  Result<std::uint16_t> listen_metrics(const std::function<void(http::Router&)>& add_routes,
                                       http::ResourceUsage& resource_usage, IoThread& background_thread);
  // Runs a task on this thread until the thread stops. Call it before start(), or on this thread.
  void spawn_task(std::string_view name, Task<> task);
  void start();

  // Thread-safe. Publishes a pending change; `on_done` is called on this thread, unless it stops.
  void publish_due_change(ChangeNumber number, std::function<void(Result<>)> on_done);
  // Thread-safe. Implements consensus::Log::ForwardHandler. Do not call it after stop().
  void post_forwarded_request(const NodeId& observer, std::string request, consensus::Log::ResponseCallback respond);
  // Thread-safe. Runs service::check_change_step(); `on_done` is called on this thread, unless it stops.
  void check_change_step(ChangeNumber number, std::function<void(Result<log::Command>)> on_done);
  // Likewise for service::roll_back_failed_change().
  void roll_back_failed_change(const log::StopChange& failure, std::function<void(Result<>)> on_done);
  // Likewise for service::find_rollback_risks().
  void find_rollback_risks(ChangeNumber number, std::function<void(Result<service::RollbackRisks>)> on_done);

  // Runs the check behind /livez or /readyz. Blocks for up to five seconds, so call it from another thread.
  Result<> check_health(HealthProbe probe);

  // Thread-safe. Updates are applied in the order in which they are posted. `on_handled`, if set, then runs on this
  // thread. A background thread may put both off until it has work.
  void post_state_update(StateUpdatePtr update, std::function<void()> on_handled);

  // Thread-safe. Revokes tokens ahead of the StateUpdate that will contain them.
  void revoke_tokens(const identity::RevokedTokens& tokens);

  // Thread-safe. Posts a call of SessionCache::revalidate_workload_tokens().
  void revalidate_workload_sessions();

  // Thread-safe. Makes /readyz respond with 503, and closes each connection after its next response. Requests are still
  // served. `grace_period` is the time until stop() will be called.
  void start_drain(std::chrono::milliseconds grace_period);
  // Thread-safe. Ends all watches, lets requests finish until `deadline`, and then runs `on_stopped` on this thread.
  void stop(SteadyTime deadline, std::function<void()> on_stopped);
  // Ends the thread, and waits for it. Work can still be posted, but never runs.
  void join();

  struct Stats {
    std::size_t watcher_count = 0, config_count = 0, unloadable_count = 0;
    std::uint64_t content_bytes = 0;
    Revision revision = 0;
  };
  Stats stats() const;  // call it on this I/O thread
  asio::io_context& io_context() { return io_; }
  // For tests that run io_context() themselves instead of calling start().
  service::ServiceContext& services() { return services_; }
  const http::Router& router() const { return router_; }
  const monitoring::RequestStats& request_stats() const { return request_stats_; }
  const CounterMap& config_read_counts() const { return *services_.read_counts; }
  const monitoring::Histogram& watch_latency() const { return watch_latency_; }

 private:
  // Runs the task that `start` returns on this thread, for a job of the leader.
  template <class T, class Start>
  void post_job(const char* name, Start start, std::function<void(Result<T>)> on_done);
  // Like spawn_task(), for a task that reads the state. Call it on this thread.
  void spawn_work(std::string_view name, Task<> task);
  // A separate port that serves one environment of a protocol at its root, for clients that cannot use a path.
  struct ProtocolListener {
    http::Router router;
    std::unique_ptr<http::Server> server;
  };

  Result<> create_api_servers(std::optional<std::uint16_t> port);  // nullopt: without sockets
  Result<std::unique_ptr<http::Server>> create_api_server(std::uint16_t port, std::string_view port_setting_name,
                                                          bool should_listen);
  http::Server::Options with_updates_for_requests(http::Server::Options options);
  void add_metrics_probe_route(const std::string& path);
  std::vector<http::Server*> api_servers() const;
  Task<> handle_forwarded_request(std::string observer, std::string request, consensus::Log::ResponseCallback respond);
  Task<> accept_when_caught_up();
  Task<> load_view();
  Task<> redirect_nacos_clients(std::chrono::milliseconds delay);
  void apply_state_update(const StateUpdate& update, SteadyTime committed_at);
  void record_health_check(const http::Request& request) const;
  Result<> admit_request(const http::Request& request);

  const IoThreadDependencies& dependencies_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_guard_{io_.get_executor()};
  view::ConfigView view_;
  service::ServiceContext services_;
  http::Router router_, not_ready_router_, metrics_router_;
  std::optional<http::BackgroundLane> lane_;  // only of a background thread
  UpdateMailbox updates_{io_};                // stays empty unless this is a background thread
  bool serving_ = false;
  monitoring::RequestStats request_stats_;
  ThreadPreemptionPolicy preemption_policy_{dependencies_.preemption_deadline};
  monitoring::Histogram watch_latency_;  // from a commit to the response to the last watcher that it woke
  std::unique_ptr<http::Server> server_, metrics_server_;
  std::list<ProtocolListener> protocol_listeners_;
  std::optional<api::nacos::GrpcClientRegistry> nacos_clients_;  // must outlive nacos_server_
  std::unique_ptr<grpc::Server> nacos_server_;                   // null if Nacos is disabled
  TaskGroup tasks_{io_.get_executor()};
  std::optional<TaskGroup> shutdown_tasks_;
  std::thread thread_;
};

}  // namespace cc::node
