// Sends requests to a whole node without the HTTP layer: names, queries and bodies of every route reach the services,
// the log and the state. Each request must get a valid response without a server error, and the node must still accept
// changes.
//
// Includes the protocols of Apollo and Spring Cloud Config.
//
// An input consists of requests, separated by the byte 0x1E: "admin PUT /v1/users/ann
// Header: value
// body". The first word is the caller: admin, zhang (who may view prod), or another name for a request without a login.
// generate_api_seeds.py creates the seeds from the examples in openapi.json. The objects in these examples exist.
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "cost_limit.h"
#include "net/http/connection_manager.h"
#include "require.h"
#include "server/api/apollo/open_api.h"
#include "server/api/apollo/routes.h"
#include "server/api/native/routes.h"
#include "server/api/secret_response_filter.h"
#include "server/api/spring/routes.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/drafts.h"
#include "server/service/test_node.h"

namespace {

using namespace cc;
using fuzz::require;

// A few hundred inputs share a node, so a single input usually reproduces an error.
constexpr int kInputsPerNode = 256;

class Harness {
 public:
  Harness() {
    api::native::add_all_routes(router_, node_.services());
    api::apollo::add_routes(router_, node_.services());
    api::apollo::add_open_api_routes(router_, node_.services());
    api::spring::add_routes(router_, node_.services());
    node_.create_user("zhang", {{.role = Role::viewer, .scope = {.environment = "prod"}}});
    for (int version = 1; version <= 3; ++version)
      publish("prod/order-service/default/application.yaml", "pool:\n  size: " + std::to_string(version) + "\n");
    publish("prod/shop/default/a.txt", "text");
    const auto draft = node_.run(
        service::save_draft(node_.services(), admin(),
                            {.address = ConfigAddress::parse("prod/order-service/default/application.yaml").value(),
                             .content = "pool: {}\n"}));
    require(draft.has_value(), "a draft is saved");
  }

  void send(std::string_view request) {
    node_.clock().advance(std::chrono::milliseconds(1));
    unsigned status = 0;
    std::string response = round_trip(build_http_request(request), status);
    const bool missing_keyring = response.contains("encrypted yet");  // these nodes have none
    require(status != 500 && (status != 503 || missing_keyring), "the node does not fail: " + response);
    if (response.contains("\r\nContent-Type: application/json\r\n")) {
      const std::string_view body = std::string_view(response).substr(response.find("\r\n\r\n") + 4);
      boost::system::error_code parse_error;
      if (!body.empty()) boost::json::parse(body, parse_error);
      require(!parse_error && find_invalid_utf8(body) == std::string_view::npos,
              "what is said to be JSON is JSON: " + response);
    }
  }

  // The log still works, and everything that has been committed can be applied again.
  void check_still_writable() {
    publish("prod/shop/default/a.txt", "text");
    require(node_.services().log.status().error.empty(), "the log is in no trouble");
  }

 private:
  service::RequestContext admin() { return node_.admin_context(); }

  void publish(const std::string& address, std::string content) {
    const auto call = admin();
    const auto done = node_.run(service::publish_config(node_.services(), call,
                                                        {.address = ConfigAddress::parse(address).value(),
                                                         .content = std::move(content),
                                                         .format = ConfigFormat::yaml}));
    require(done.has_value(), done ? "" : "a config is published: " + done.error().message);
  }

  std::string build_http_request(std::string_view request) {
    const auto take = [&](std::string_view end) {
      const std::size_t offset = request.find(end);
      const std::string_view taken = request.substr(0, offset);
      request.remove_prefix(offset == std::string_view::npos ? request.size() : offset + end.size());
      return taken;
    };
    const std::string_view caller = take(" ");
    std::string message(take("\n"));
    message += " HTTP/1.1\r\nHost: x\r\n";
    if (caller == "admin" || caller == "zhang")
      message += "Authorization: " + node_.make_bearer_token(std::string(caller)) + "\r\n";
    for (std::string_view line = take("\n"); !line.empty(); line = take("\n"))
      message.append(line) += "\r\n";
    if (!request.empty()) message += "Content-Length: " + std::to_string(request.size()) + "\r\n";
    return message.append("\r\n").append(request);
  }

  std::string round_trip(std::string_view message, unsigned& status) {
    http::ResourceUsage usage;
    http::Server::Options options;
    options.secret_response_filter = [&](const http::Request& request, http::Response& response) {
      return api::filter_secret_response(node_.services(), request, response);
    };
    options.on_response = [&](std::string_view, http::Method, unsigned response_status,
                              std::optional<std::chrono::nanoseconds>) { status = response_status; };
    int sockets[2];
    require(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) == 0, "there are sockets");
    const int client = sockets[1];
    std::string response;
    {
      http::ConnectionManager connections(node_.services().io, options, router_, usage, node_.clock());
      http::Socket served(node_.services().io);
      served.assign(asio::ip::tcp::v4(), sockets[0]);
      connections.add(std::move(served), "10.0.0.1");
      bool sent = false;
      const auto pump = [&] {
        const ssize_t written = ::send(client, message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
        if (written > 0) message.remove_prefix(static_cast<std::size_t>(written));
        // Only once: each call wakes the node, which would then never wait.
        if (message.empty() && !std::exchange(sent, true)) ::shutdown(client, SHUT_WR);
        char buffer[65536];
        for (ssize_t bytes_read = 0; (bytes_read = ::recv(client, buffer, sizeof buffer, MSG_DONTWAIT)) > 0;)
          response.append(buffer, static_cast<std::size_t>(bytes_read));
        return connections.connection_count() == 0 || node_.view().waiter_count() != 0;
      };
      pump();
      node_.run_until(pump);
      // Watchers are waiting, or have received everything: then the client disconnects.
      node_.run_until_idle();
      pump();
      const auto stopped = node_.start([](http::ConnectionManager& manager) -> Task<bool> {
        co_await manager.stop(SteadyTime{});
        co_return true;
      }(connections));
      static_cast<void>(stopped->wait_for_result());
      pump();
    }
    ::close(client);
    require(usage.connection_count == 0, "connections are counted down");
    require(node_.view().waiter_count() == 0, "no request is waiting");
    for (const service::WorkerQueueUsage& working : node_.services().worker_queue_usage)
      require(working.used_slots == 0, "no work is left");
    return response;
  }

  service::TestNode node_;
  http::Router router_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static std::unique_ptr<Harness> harness;
  static int inputs = 0;
  if (inputs++ % kInputsPerNode == 0) {
    harness.reset();
    harness = std::make_unique<Harness>();
  }
  const fuzz::CostLimit cost_limit(std::chrono::seconds(2));  // requests may hash passwords
  std::string_view input(reinterpret_cast<const char*>(data), size);
  for (const std::string_view request : split(input, '\x1E'))
    harness->send(request);
  harness->check_still_writable();
  return 0;
}
