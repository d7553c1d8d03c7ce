// For tests: the routes of a protocol, by default the native one, on a test node without a network.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "net/http/message/request_response.h"
#include "net/http/router.h"
#include "server/api/native/routes.h"
#include "server/api/secret_response_filter.h"
#include "server/service/test_node.h"

namespace cc::api::native {

class TestApi {
 public:
  using Headers = std::vector<std::pair<std::string, std::string>>;
  using PendingResponse = std::shared_ptr<service::TestNode::TaskHandle<http::Response>>;

  explicit TestApi(void (*add_routes)(http::Router&, service::ServiceContext&) = add_all_routes) {
    node.services().instances = &instances;
    add_routes(router_, node.services());
  }

  service::InstanceRegistry instances;  // it outlives the waiting requests of the node
  service::TestNode node;

  // Sends a request and waits for the response. The token "admin" stands for the administrator, and "" for an anonymous
  // client.
  http::Response send(http::Method method, std::string target, std::string body = {}, const Headers& headers = {},
                      const std::string& token = "admin") {
    return start_request(method, std::move(target), std::move(body), headers, token)->wait_for_result();
  }
  http::Response get(std::string target, const Headers& headers = {}, const std::string& token = "admin") {
    return send(http::Method::get, std::move(target), {}, headers, token);
  }
  http::Response put(std::string target, std::string body, const Headers& headers = {}) {
    return send(http::Method::put, std::move(target), std::move(body), headers);
  }
  http::Response post(std::string target, std::string body, const Headers& headers = {}) {
    return send(http::Method::post, std::move(target), std::move(body), headers);
  }

  // Starts a request that runs while the test continues.
  PendingResponse start_request(http::Method method, std::string target, std::string body = {},
                                const Headers& headers = {}, const std::string& token = "admin") {
    auto request = std::make_shared<http::Request>();
    request->method = method;
    request->target = std::move(target);
    request->body = std::move(body);
    request->remote_address = "10.0.0.1";
    request->request_id = random_id();
    if (!token.empty())
      request->add_header("Authorization", token == "admin" ? node.make_bearer_token("admin") : token);
    for (const auto& [name, value] : headers) {
      if (name == "X-Request-Id") request->request_id = value;
      request->add_header(name, value);
    }
    return node.start(dispatch(std::move(request)));
  }
  // Starts a request that the test owns.
  PendingResponse start_request(http::Request& request) {
    return node.start(dispatch({std::shared_ptr<void>(), &request}));
  }

 private:
  Task<http::Response> dispatch(std::shared_ptr<http::Request> request) {
    const auto match = router_.match(*request);
    if (match.handler == nullptr) co_return http::Response(match.status);
    http::Response response = co_await (*match.handler)(*request);
    if (http::needs_secret_response_filter(*request, response))
      co_await filter_secret_response(node.services(), *request, response);
    co_return response;
  }

  http::Router router_;
};

inline boost::json::object json_body(const http::Response& response) {
  return boost::json::parse(response.body()).as_object();
}
inline std::string error_code(const http::Response& response) {
  return std::string(std::string_view(json_body(response).at("error").at("code").as_string()));
}
inline std::string error_message(const http::Response& response) {
  return std::string(std::string_view(json_body(response).at("error").at("message").as_string()));
}

}  // namespace cc::api::native
