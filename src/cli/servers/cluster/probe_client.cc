#include "cli/servers/cluster/probe_client.h"

#include <exception>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/identity/probe_signature.h"

namespace cc::cli {
namespace {

http::ClientRequest make_probe_request(const std::string& jwt_secret, const std::string& probe_id) {
  return {.target = "/probes/" + probe_id,
          .headers = {
              {std::string(identity::kProxyProbeSignatureHeader), identity::sign_proxy_probe(jwt_secret, probe_id)}}};
}

std::optional<ProbeClient::ProjectionState> parse_projection_state(const boost::json::value& json,
                                                                   std::string_view name) {
  const boost::json::value* state = json.as_object().if_contains(name);
  if (state == nullptr) return std::nullopt;
  return ProbeClient::ProjectionState{.revision = state->at("revision").to_number<Revision>(),
                                      .error = std::string(state->at("trouble").as_string())};
}

}  // namespace

Result<ProbeClient> ProbeClient::make(http::ClientOptions options, std::string jwt_secret) {
  TRY(http::Client client, http::Client::create(std::move(options)));
  return ProbeClient(std::move(client), std::move(jwt_secret));
}

Result<http::ClientResponse> ProbeClient::send(const http::ClientRequest& request) {
  TRY(http::ClientResponse response, client_.send(request));
  if (response.status >= 400) return fail(http::parse_response_error(response));
  return response;
}

Result<> ProbeClient::write_probe(const std::string& probe_id) {
  http::ClientRequest request = make_probe_request(jwt_secret_, probe_id);
  request.method = "PUT";
  TRYV(send(request));
  return {};
}

Result<ProbeClient::ReadResult> ProbeClient::read_probe(const std::string& probe_id,
                                                        std::chrono::milliseconds timeout) {
  http::ClientRequest request = make_probe_request(jwt_secret_, probe_id);
  request.target += fmt::format("?wait={}ms", timeout.count());
  request.long_poll_timeout = timeout;
  TRY(const http::ClientResponse response, send(request));
  try {
    const boost::json::value json = boost::json::parse(response.body);
    return ReadResult{.found = json.at("found").as_bool(),
                      .arrived_during_wait = json.at("woken").as_bool(),
                      .client_ip = std::string(json.at("address").as_string()),
                      .revision = json.at("revision").to_number<Revision>(),
                      .archive = parse_projection_state(json, "archive"),
                      .edge = parse_projection_state(json, "edge")};
  } catch (const std::exception&) {
    return fail(Code::unavailable, "the response is not that of a node");
  }
}

}  // namespace cc::cli
