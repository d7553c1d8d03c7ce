// One I/O thread with its io_context, view, services, routes and listening socket. Threads share only immutable
// releases. Until it receives a message with a cluster id, it answers that the node is not ready.
//
// A background thread is the same without sockets. It handles the expensive requests of other I/O threads: see
// net/http/server.h.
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
#include "net/grpc/server.h"
#include "net/http/router.h"
#include "net/http/server.h"
#include "net/monitor/request_counts.h"
#include "server/api/nacos/clients.h"
#include "server/api/probe/proxy_probe.h"
#include "server/api/sso/routes.h"
#include "server/node/control_socket.h"
#include "server/node/settings/settings.h"
#include "server/node/state_machine.h"
#include "server/node/wake_up_policy.h"
#include "server/notifications/options.h"
#include "server/service/access/key_uses.h"
#include "server/service/cluster/backup_list.h"
#include "server/service/cluster/recent_metrics.h"
#include "server/service/context.h"
#include "store/view/config_view.h"

namespace cc::node {

identity::Policy policy_of(const Settings& settings);

// Objects that the I/O threads of a node share. They must outlive the threads.
struct Shared {
  const Settings& settings;
  const Clock& clock;
  consensus::Log& log;
  const state::Queries& queries;
  service::Workers& workers;
  service::AnswerCache& answer_cache;
  identity::Lockout& lockout;
  identity::PasswordChecker& passwords;
  service::LoginQueue& logins;
  service::AuditWriter& audit;
  archive::Archive* archive;  // null without an archive
  http::ResourceUsage& usage;
  std::shared_ptr<http::TlsContext> tls;
  std::function<Phrase()> waits_for;      // the reason why there is no cluster yet; thread-safe
  const redis::EdgeCopy* edge = nullptr;  // null without Redis
  service::RateLimiters& rates;
  service::Instances& instances;
  service::KeyUses& key_uses;
  api::probe::HealthCheckers& health_checkers;
  const service::RecentMetrics& recent_metrics;
  service::BackupList& backups;
  api::sso::SingleSignOn* sso = nullptr;  // null without single sign-on
  const notifications::Options& notifications;
  std::function<bool()> has_retired_keys{};
  WakeUpPolicy::Shared& preempts_until;
  ldap::Client* ldap = nullptr;  // null without a directory
  service::LoginQueue* ldap_logins = nullptr;
};

class IoThread {
 public:
  explicit IoThread(const Shared& shared);
  ~IoThread();  // calls join()

  // Opens the listening sockets of the API and of the protocols with a separate port. Port 0 takes a free one. Call
  // it before run().
  Result<std::uint16_t> listen(std::uint16_t port, IoThread& background, IoThread& for_reads);
  // Instead of listen(): makes this a background thread of so many others.
  Result<> serve_in_background(unsigned threads);
  // Opens the listening socket for the gRPC clients of Nacos. Port 0 takes a free one. Call it before run().
  Result<std::uint16_t> listen_nacos(std::uint16_t port, std::string_view port_setting);
  // Opens the listening socket for metrics. This thread answers /livez and /readyz there, so that they do not wait for
  // expensive requests; `background` handles the routes of `add_routes`. Call it before run(), on one I/O thread.
  Result<std::uint16_t> listen_metrics(const std::function<void(http::Router&)>& add_routes, http::ResourceUsage& usage,
                                       IoThread& background);
  // Runs a task on this thread until the thread stops. Call it before run(), or on this thread.
  void run_task(std::string_view name, Task<> task);
  void run();  // starts the thread

  // Thread-safe. Publishes a scheduled change request; `then` is called on this thread, unless it stops.
  void publish(state::DueChangeRequest due, std::function<void(Result<>)> then);
  // Thread-safe. A consensus::Log::ForwardHandler; do not call it after stop().
  void answer_forwarded(const NodeId& observer, std::string request, consensus::Log::Answer answer);
  // Thread-safe. Runs service::check_gray_step(); `then` as above.
  void check_gray_step(std::string key, std::string name, std::function<void(Result<Revision>)> then);

  // Answers as /livez or /readyz would. Blocks, for a few seconds at most; call it on another thread.
  Result<> check_health(HealthQuestion question);

  // Thread-safe. Messages are handled in the order in which they are posted.
  void post_message(MessagePtr message, std::function<void()> taken);

  // Thread-safe. As revoked_tokens of a message, for tokens that no message contained yet.
  void revoke(const identity::RevokedTokens& tokens);

  // Thread-safe. As Sessions::recheck_workloads().
  void recheck_workloads();

  // Thread-safe. From now on /readyz responds with 503, and each connection is closed after its next response.
  // Requests are still served. `duration`: until stop() will be called.
  void begin_drain(std::chrono::milliseconds duration);
  // Thread-safe. Answers watchers, lets requests finish until `deadline`, then runs `stopped` on the I/O thread.
  void stop(Mono deadline, std::function<void()> stopped);
  // Ends the thread, and waits for it. Work can still be posted, but never runs.
  void join();

  struct Statistics {
    std::size_t watchers = 0, configs = 0;
    std::uint64_t content_bytes = 0;
    Revision revision = 0;
  };
  Statistics statistics() const;  // call it on this I/O thread
  asio::io_context& io() { return io_; }
  const monitor::RequestCounts& requests() const { return requests_; }
  const CounterMap& reads() const { return *context_.reads; }
  const monitor::Histogram& watch_latency() const { return watch_latency_; }

 private:
  // A separate port that serves one environment of a protocol at its root, for clients that cannot use a path.
  struct OwnPort {
    http::Router router;
    std::unique_ptr<http::Server> server;
  };

  Result<> create_api_servers(std::optional<std::uint16_t> port);  // nullopt: without sockets
  Result<std::unique_ptr<http::Server>> create_api_server(std::uint16_t port, std::string_view port_setting,
                                                          bool listens);
  void add_probe_of_metrics_port(const std::string& path);
  std::vector<http::Server*> api_servers() const;
  Task<> handle_forwarded(std::string observer, std::string request, consensus::Log::Answer answer);
  Task<> accept_when_caught_up();
  Task<> fill_view();
  Task<> send_nacos_clients_away(std::chrono::milliseconds after);
  void handle_message(const Message& message, Mono committed);
  void note_health_check(const http::Request& check) const;
  Result<> admit(const http::Request& request);

  const Shared& shared_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  view::View view_;
  service::Context context_;
  http::Router router_, waiting_router_, metrics_router_;
  bool serving_ = false;
  monitor::RequestCounts requests_;
  WakeUpPolicy wake_up_{shared_.preempts_until};
  monitor::Histogram watch_latency_;  // from a commit until the last watcher that it woke was answered
  std::unique_ptr<http::Server> server_, metrics_server_;
  std::list<OwnPort> own_ports_;
  std::optional<api::nacos::Clients> nacos_clients_;  // must outlive nacos_server_
  std::unique_ptr<grpc::Server> nacos_server_;        // null if Nacos is disabled
  std::optional<TaskGroup> tasks_, stopping_;
  std::thread thread_;
};

}  // namespace cc::node
