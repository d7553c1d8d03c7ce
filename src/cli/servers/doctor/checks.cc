#include "cli/servers/doctor/checks.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/crypto/crypto.h"
#include "base/text/lower_case.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "net/http/client/url.h"
#include "net/http/errors.h"

namespace cc::cli::doctor {
namespace {

using std::chrono::milliseconds;

constexpr std::string_view kProbePath = "/probes/proxy/";
constexpr std::chrono::seconds kShortTimeout{5};
constexpr std::uint64_t kGrpcPortOffset = 1000;             // Nacos' gRPC port, relative to the HTTP port
constexpr std::string_view kSpoofedAddress = "192.0.2.77";  // RFC 5737

// How a request has arrived at a node, and the settings of that node: server/api/probe/proxy_probe.cc.
struct ProbeEcho {
  std::string path;
  std::vector<std::string> headers;  // names, in lower case
  bool direct = false, knows_client = false, tls = false, url_is_set = false, is_single_node = false;
  std::string client_address;   // empty: it is unknown, or that of the proxy
  bool is_own_address = false;  // the client has the address that it has sent in `from`
  std::string external_url;
  bool health_checked = false, health_checked_by_peer = false;
  std::string grpc_settings;  // empty: it does not serve Nacos
  std::uint64_t max_body = 0;
  milliseconds max_wait{};
  milliseconds stream_duration{};  // from the first event of the probe to its last

  bool has_header(std::string_view header) const { return std::ranges::count(headers, to_ascii_lower(header)) != 0; }
};

Result<ProbeEcho> parse_probe_echo(const Result<http::ClientResponse>& response) {
  if (!response) return fail(response.error());
  if (response->status != 200) return fail(http::parse_response_error(*response));
  try {
    const boost::json::value report = boost::json::parse(response->body);
    const auto text = [&](std::string_view name) { return std::string(report.at(name).as_string()); };
    const auto flag = [&](std::string_view name) { return report.at(name).as_bool(); };
    return ProbeEcho{.path = text("path"),
                     .headers = boost::json::value_to<std::vector<std::string>>(report.at("headers")),
                     .direct = flag("direct"),
                     .knows_client = flag("knows_client"),
                     .tls = flag("tls"),
                     .url_is_set = flag("url_is_set"),
                     .is_single_node = flag("alone"),
                     .client_address = text("client_address"),
                     .is_own_address = flag("is_own_address"),
                     .external_url = text("outer_url"),
                     .health_checked = flag("checked"),
                     .health_checked_by_peer = flag("checked_by_peer"),
                     .grpc_settings = from_base64url(text("grpc_settings")).value_or(""),
                     .max_body = report.at("max_body").to_number<std::uint64_t>(),
                     .max_wait = milliseconds(report.at("max_wait_ms").to_number<std::uint32_t>()),
                     .stream_duration = milliseconds(report.at("stream_ms").to_number<std::uint32_t>())};
  } catch (const std::exception&) {
    return fail(errors::ResponseNotFromConfigCenter{.status = 200, .status_text = "OK"});
  }
}

ProxyType detect_proxy(const http::ClientResponse& response, const ProbeEcho& echo) {
  const std::string server = to_ascii_lower(response.header("Server")) + " " + to_ascii_lower(response.header("Via"));
  if (server.contains("nginx") || server.contains("openresty")) return ProxyType::nginx;
  if (server.contains("caddy")) return ProxyType::caddy;
  if (server.contains("envoy")) return ProxyType::envoy;
  if (echo.has_header("X-Forwarded-Server") && echo.has_header("X-Real-Ip")) return ProxyType::traefik;
  // HAProxy adds no header, but writes the names of all in lower case.
  const auto is_lower_case = [](const auto& header) { return header.first == "content-type"; };
  if (std::ranges::any_of(response.headers, is_lower_case)) return ProxyType::haproxy;
  return echo.direct ? ProxyType::none : ProxyType::other;
}

// On a connection of its own, so that a proxy for TCP also chooses a node again.
Result<ProbeEcho> probe_once(const http::ClientOptions& options) {
  TRY(http::Client client, http::Client::create(options));
  return parse_probe_echo(client.send({.target = fmt::format("{}{}", kProbePath, random_id())}));
}

// Its name; empty if there is none.
std::string_view find_differing_setting(const ProbeEcho& a, const ProbeEcho& b) {
  if (a.knows_client != b.knows_client) return "server.trusted_proxies";
  if (a.url_is_set != b.url_is_set || (a.url_is_set && a.external_url != b.external_url)) return "server.url";
  if (a.max_wait != b.max_wait) return "server.max_wait";
  return a.max_body != b.max_body ? "server.max_body" : "";
}

bool is_gateway_login(const http::ClientResponse& response) {
  return response.status == 401 || response.status == 403 || response.status / 100 == 3;
}

// "302 to https://login.example.com/"
std::string format_status(const http::ClientResponse& response) {
  const std::string_view location = response.header("Location");
  if (location.empty()) return std::to_string(response.status);
  return tr("{} to {}", response.status, escape_for_terminal(location.substr(0, location.find('?'))));
}

Finding make_passed(std::string message) {
  return {.message = std::move(message)};
}

Finding make_inconclusive(const Error& error) {
  return {.verdict = Verdict::unknown, .message = tr("could not be checked: {}", localize_error(error))};
}

std::string format_seconds(SteadyTime::duration time) {
  return format_duration(std::chrono::round<std::chrono::seconds>(time));
}

class ProxyChecker {
 public:
  ProxyChecker(http::ClientOptions options, http::ServerUrl url, http::Client client)
      : options_(std::move(options)), url_(std::move(url)), client_(std::move(client)) {}

  Result<ProxyType> connect() {
    // Only the second request knows its connection.
    Result<http::ClientResponse> response = send({}, "?" + random_id());
    if (response && response->status == 200) response = send({}, "?from=" + percent_encode(client_.local_endpoint()));
    if (response && response->status == 404) return fail(Code::not_found, explain_not_found(*response));
    if (response && is_gateway_login(*response)) {
      return fail(Code::unauthenticated,
                  tr("a gateway returned {} instead of forwarding the request. Clients cannot follow redirects "
                     "or log in to a gateway: use the final URL, and let the nodes handle authentication",
                     format_status(*response)));
    }
    if (response && http::parse_response_error(*response).is<errors::ProxyWithoutServer>()) {
      return fail(Code::unavailable, tr("the proxy returned {}: it cannot reach any node. Check the node "
                                        "addresses in the proxy, and server.host on the nodes",
                                        response->status));
    }
    TRY(node_, parse_probe_echo(response));
    proxy_ = detect_proxy(*response, node_);
    return proxy_;
  }

  // All other checks judge the node that happens to respond.
  std::optional<Finding> check_same_settings() const {
    constexpr int kRequests = 15;  // misses one of three nodes at random once in 400 runs
    if (proxy_ == ProxyType::none || node_.is_single_node) return std::nullopt;
    for (int i = 0; i < kRequests; ++i) {
      const auto other = probe_once(options_);
      if (!other) {
        return Finding{.verdict = Verdict::failed,
                       .message = tr("some requests do not reach a node: {}", localize_error(other.error()))};
      }
      const std::string_view differs = find_differing_setting(node_, *other);
      if (differs.empty()) continue;
      return Finding{
          .verdict = Verdict::failed,
          .message = tr("the nodes have different values for {}, so the other results depend on which node responds",
                        differs)};
    }
    return make_passed(tr_plural(kRequests, "{} request reached nodes with the same settings",
                                 "{} requests reached nodes with the same settings", kRequests));
  }

  // Requests that need no login, and leave no audit record. A node responds even for a protocol that is turned off.
  Finding check_protocols() {
    std::vector<std::string> blocked;
    for (const std::string_view target :
         {"/v1/session", "/apollo/doctor/services/config", "/nacos/v1/console/health/liveness", "/spring/doctor"}) {
      const auto response = client_.send({.target = std::string(target)});
      if (!response) return make_inconclusive(response.error());
      const bool is_from_node = response->status == 200
                                    ? response->header("X-Content-Type-Options") == "nosniff" &&
                                          !response->header("Content-Type").contains("html")
                                    : http::parse_response_error(*response).is<errors::NoResourceAtPath>();
      if (!is_from_node || response->header("X-Request-Id").empty())
        blocked.push_back(fmt::format("{} ({})", target.substr(0, target.find('/', 1)), format_status(*response)));
    }
    if (blocked.empty()) return make_passed(tr("every protocol's paths reach the nodes"));
    return {.verdict = blocked.front().starts_with("/v1") ? Verdict::failed : Verdict::warning,
            .message =
                tr("these paths do not reach the nodes, so their clients cannot get configs: {}", format_list(blocked)),
            .advice = tr("have the proxy forward all paths under {}/", options_.url)};
  }

  Finding check_caching() {
    const std::string query = "?" + random_id();
    const auto first = send({}, query), second = send({}, query);
    for (const auto* const response : {&first, &second}) {
      if (const auto echo = parse_probe_echo(*response); !echo) return make_inconclusive(echo.error());
    }
    if (first->body != second->body) return make_passed(tr("responses are not cached"));
    return {
        .verdict = Verdict::failed,
        .message = tr(
            "the proxy ignores Cache-Control. It can serve outdated configs, even to callers that are not logged in"),
        .advice = tr("turn its cache off for this URL")};
  }

  Finding check_client_address() {
    if (proxy_ == ProxyType::none) return make_passed(tr("the nodes see the address of each client"));
    if (!node_.knows_client && (node_.has_header("X-Forwarded-For") || node_.has_header("Forwarded"))) {
      return {.verdict = Verdict::failed,
              .message = tr("the nodes do not trust the proxy, so gray releases, limits and the audit log see "
                            "its address for every client"),
              .node_setting = "server.trusted_proxies: ADDRESS",
              .advice = tr("ADDRESS is the proxy's address; it is in the node logs")};
    }
    if (!node_.knows_client) {
      const bool is_known = proxy_ != ProxyType::other;
      return {.verdict = is_known ? Verdict::failed : Verdict::warning,
              .message = is_known ? tr("the proxy does not pass on client addresses, so gray releases, limits and the "
                                       "audit log see only its own")
                                  : tr("the nodes do not see the address of this machine. Behind a proxy, all clients "
                                       "then have one address for gray releases, limits and the audit log"),
              .proxy_setting = suggested_setting(ProxyRequirement::forward_client_ip),
              .advice = tr("let it send X-Forwarded-For, or for TCP the PROXY protocol. Only then add it to "
                           "server.trusted_proxies")};
    }
    const auto spoofed = parse_probe_echo(send({.headers = {{"X-Forwarded-For", std::string(kSpoofedAddress)}}}));
    if (!spoofed) return make_inconclusive(spoofed.error());
    if (spoofed->client_address == kSpoofedAddress) {
      return {.verdict = Verdict::warning,
              .message = tr("this machine can spoof its address with X-Forwarded-For; that is expected only if "
                            "it is a proxy in server.trusted_proxies"),
              .proxy_setting = suggested_setting(ProxyRequirement::forward_client_ip)};
    }
    if (node_.is_own_address) return make_passed(tr("the nodes see the address of each client"));
    return {.verdict = Verdict::unknown,
            .message = tr(
                "the nodes see this machine as {}. That is expected behind NAT, but wrong if it is a proxy's address",
                node_.client_address.empty() ? tr("the proxy itself") : node_.client_address),
            .advice = tr("with several proxies, each must pass the address on, and be in server.trusted_proxies")};
  }

  Finding check_forwarded_header() {
    const auto response = send({.headers = {{"Forwarded", fmt::format("for={}", kSpoofedAddress)}}});
    const auto echo = parse_probe_echo(response);
    if (!echo && echo.error().is<errors::ForwardedHeadersDisagree>()) {
      return {.verdict = Verdict::warning,
              .message = tr("a client that sends a Forwarded header gets status 400"),
              .proxy_setting = suggested_setting(ProxyRequirement::no_forwarded_header)};
    }
    if (!echo) return make_inconclusive(echo.error());
    if (echo->client_address == kSpoofedAddress) {
      return {.verdict = Verdict::failed,
              .message = tr("a client can spoof its address with a Forwarded header"),
              .proxy_setting = suggested_setting(ProxyRequirement::no_forwarded_header)};
    }
    return make_passed(tr("a client's Forwarded header has no effect"));
  }

  Finding check_methods_and_headers() {
    http::ClientRequest request;
    for (const char* name :
         {"Authorization", "Idempotency-Key", "If-Match", "If-None-Match", "Last-Event-ID", "Timestamp",
          "Long-Pulling-Timeout", "X-Consul-Token", "X-Config-Token", "X-Config-Instance"})
      request.headers.emplace_back(name, name == std::string_view("If-Match") ? "*" : "0");
    std::vector<std::string> missing;
    for (const char* method : {"PUT", "POST", "DELETE"}) {
      request.method = method;
      const auto echo = parse_probe_echo(send(request));
      if (!echo) {
        return {.verdict = Verdict::failed,
                .message = tr("{} does not reach a node: {}", method, localize_error(echo.error())),
                .advice = tr("let the proxy pass GET, HEAD, PUT, POST and DELETE")};
      }
      for (const auto& header : request.headers) {
        if (!echo->has_header(header.first) && std::ranges::count(missing, header.first) == 0)
          missing.push_back(header.first);
      }
    }
    if (missing.empty()) return make_passed(tr("changes, credentials and conditions reach the nodes"));
    return {.verdict = Verdict::failed,
            .message = tr("the proxy removes headers that clients need: {}", format_list(missing)),
            .advice = tr("let the proxy pass them unchanged")};
  }

  Finding check_paths() {
    const std::string sent = std::string(kProbePath) + "a//b/../c%2Fd";
    const auto echo = parse_probe_echo(client_.send({.target = sent}));
    if (!echo) return make_inconclusive(echo.error());
    if (echo->path == sent) return make_passed(tr("paths reach the nodes unchanged"));
    return {.verdict = Verdict::failed,
            .message = tr("the proxy rewrites paths, so a publish to an invalid name such as a//b or a/../b "
                          "changes another config"),
            .proxy_setting = suggested_setting(ProxyRequirement::preserve_path),
            .node_setting = url_.base_path.empty() || node_.url_is_set ? "" : url_setting(),
            .advice = proxy_ == ProxyType::nginx ? tr("remove the slash after the upstream name")
                      : url_.base_path.empty()
                          ? ""
                          : tr("do not let the proxy remove {}; the nodes do that", url_.base_path)};
  }

  std::optional<Finding> check_scheme() const {
    if (!url_.use_tls) return std::nullopt;
    if (node_.tls) return make_passed(tr("the nodes know that clients use HTTPS"));
    return Finding{.verdict = Verdict::failed,
                   .message = tr("the nodes do not know that clients use HTTPS, so the console's cookie is "
                                 "also sent without TLS"),
                   .proxy_setting = suggested_setting(ProxyRequirement::forward_scheme),
                   .node_setting = url_setting()};
  }

  Finding check_external_url() const {
    const auto known = http::parse_server_url(node_.external_url);
    const bool is_same_host = known && equals_ignore_case(known->origin(), url_.origin());
    if (is_same_host && known->base_path == url_.base_path)
      return make_passed(tr("Apollo's clients are sent to this URL"));
    if (node_.url_is_set) {
      // The certificate of this client is not for a server that the node has named.
      const http::ClientOptions other{.url = node_.external_url,
                                      .ca_file = options_.ca_file,
                                      .timeout = kShortTimeout,
                                      .max_body_bytes = options_.max_body_bytes};
      if (probe_once(other)) {
        return {.verdict = Verdict::warning,
                .message = tr("server.url sends Apollo's clients to {0}; to check that: config-center doctor {0}",
                              node_.external_url)};
      }
    }
    const bool helps_in_proxy = !is_same_host && url_.base_path.empty() && !node_.url_is_set;
    return {.verdict = Verdict::failed,
            .message = tr("Apollo's clients are sent to {}. If nothing responds there, the Java client falls "
                          "back to hard-coded defaults",
                          node_.external_url),
            .proxy_setting = helps_in_proxy
                                 ? suggested_setting(node_.tls != url_.use_tls ? ProxyRequirement::forward_scheme
                                                                               : ProxyRequirement::preserve_host)
                                 : "",
            .node_setting = url_setting()};
  }

  Finding check_console() {
    const auto page = client_.send({.target = "/console/"});
    if (!page) return make_inconclusive(page.error());
    constexpr std::string_view kLink = "src=\"./";
    const std::size_t link = page->body.find(kLink);
    if (page->status == 404 && page->body.contains("CC_CONSOLE"))
      return {.verdict = Verdict::unknown, .message = tr("the nodes were built without the console")};
    if (page->status == 200 && link != std::string::npos) {
      const std::string_view rest = std::string_view(page->body).substr(link + kLink.size());
      const auto script = client_.send({.target = fmt::format("/console/{}", rest.substr(0, rest.find('"')))});
      if (script && script->status == 200 && script->header("Content-Type").contains("javascript"))
        return make_passed(tr("the console and its script are served"));
    }
    return {.verdict = Verdict::failed,
            .message = tr("the console or its script does not come from a node"),
            .advice = tr("have the proxy forward all paths under {}/", options_.url)};
  }

  // A node rejects the body, because there is no login. A proxy with a lower limit rejects it first.
  Finding check_body_size() {
    constexpr std::uint64_t kMaxProbeBytes = 64u << 20;
    const std::uint64_t size = std::min(node_.max_body, kMaxProbeBytes);
    const auto response = send({.method = "POST", .body = std::string(size, ' ')});
    if (!response) return make_inconclusive(response.error());
    const bool has_arrived =
        response->status == 200 || http::parse_response_error(*response).code == Code::unauthenticated;
    if (has_arrived && (proxy_ == ProxyType::caddy || proxy_ == ProxyType::envoy || proxy_ == ProxyType::other)) {
      return {.verdict = Verdict::unknown,
              .message = tr("a request of {} is not rejected up front, but the proxy may enforce a limit later",
                            format_byte_size(size))};
    }
    if (has_arrived) return make_passed(tr("a request of {} is passed on", format_byte_size(size)));
    if (response->status != 413) return make_inconclusive(http::parse_response_error(*response));
    return {.verdict = Verdict::failed,
            .message = tr("the proxy refuses a request of {}, which the nodes accept for imports and large "
                          "changes",
                          format_byte_size(size)),
            .proxy_setting = suggested_setting(ProxyRequirement::large_body)};
  }

  // The first event must arrive before the node sends the last.
  Finding check_event_stream() {
    const SteadyTime last_event_at = steady_now() + node_.stream_duration;
    std::string first_chunk;
    const auto response = client_.send_streaming(
        {.target = std::string(kProbePath) + "events?stream", .headers = {{"Accept", "text/event-stream"}}},
        [&](std::string_view bytes) {
          first_chunk += bytes;
          return !first_chunk.contains("first");
        });
    if (!response) return make_inconclusive(response.error());
    if (response->status != 200) return make_inconclusive(http::parse_response_error(*response));
    if (first_chunk.contains("first") && !first_chunk.contains("last") && steady_now() < last_event_at)
      return make_passed(tr("streamed events arrive immediately"));
    return {.verdict = Verdict::failed,
            .message = tr("the proxy buffers streamed events"),
            .proxy_setting = suggested_setting(ProxyRequirement::unbuffered_stream),
            .advice = tr("do not buffer responses")};
  }

  // A proxy for HTTP/2 answers the greeting itself. Through a proxy for TCP, the answer is that of a node.
  std::optional<Finding> check_nacos_grpc() const {
    if (node_.grpc_settings.empty()) return std::nullopt;
    http::ServerUrl grpc{.use_tls = false, .host = url_.host, .port = std::to_string(grpc_port())};
    Result<std::string> reply = send_http2_preface(grpc);
    if (url_.use_tls && reply.value_or("") != node_.grpc_settings) {
      grpc.use_tls = true;
      if (auto encrypted = send_http2_preface(grpc)) reply = std::move(encrypted);
    }
    if (reply && *reply == node_.grpc_settings)
      return make_passed(tr("port {} reaches a config-center gRPC server, for Nacos clients", grpc.port));
    const std::string advice = proxy_ == ProxyType::caddy
                                   ? tr("Caddy cannot forward TCP: use another proxy for this port")
                                   : tr("forward this port as TCP. A proxy that sends the PROXY protocol must "
                                        "be in server.trusted_proxies");
    constexpr std::size_t kFrameTypeOffset = 3;
    constexpr char kSettingsFrame = 4;
    if (reply && reply->size() > kFrameTypeOffset && (*reply)[kFrameTypeOffset] == kSettingsFrame) {
      return Finding{.verdict = Verdict::failed,
                     .message = tr("an HTTP/2 proxy or another server responds on port {}. Nacos 2 and 3 "
                                   "clients cannot get configs through it",
                                   grpc.port),
                     .proxy_setting = suggested_setting(ProxyRequirement::grpc_as_tcp),
                     .advice = advice};
    }
    return Finding{.verdict = Verdict::warning,
                   .message = tr("no node responds on port {}; only Nacos 2 and 3 clients need it", grpc.port),
                   .proxy_setting = suggested_setting(ProxyRequirement::grpc_as_tcp),
                   .advice = proxy_ == ProxyType::none ? "" : advice};
  }

  // Only checks during this run count: an earlier one may have been that of a person or a script.
  std::optional<Finding> check_health_probing() {
    constexpr std::chrono::seconds kMaxInterval{35};  // Traefik and Caddy check every 30 s by default
    if (proxy_ == ProxyType::none || node_.is_single_node) return std::nullopt;
    if (proxy_ == ProxyType::nginx) {
      return Finding{.verdict = Verdict::unknown,
                     .message = tr("nginx has no health checks; by default it tries the next node instead")};
    }
    const WaitIndicator waiting(tr("waiting for a health check"));
    Result<ProbeEcho> echo;
    for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
      const auto running = std::chrono::floor<milliseconds>(steady_now() - started_at_);
      echo = parse_probe_echo(send({}, fmt::format("?checked={}ms", running.count())));
      if (echo && echo->health_checked_by_peer) return make_passed(tr("the proxy checks the health of the nodes"));
      if (running > kMaxInterval) break;
    }
    if (!echo) return make_inconclusive(echo.error());
    if (echo->health_checked) {
      return Finding{.verdict = Verdict::unknown,
                     .message = tr("the health of the nodes is checked, but not by the proxy; that is enough "
                                   "if it follows these checks, as in Kubernetes"),
                     .proxy_setting = suggested_setting(ProxyRequirement::health_check)};
    }
    return Finding{
        .verdict = proxy_ == ProxyType::other ? Verdict::warning : Verdict::failed,
        .message =
            tr("nothing checks /readyz. When a node fails or hangs, Apollo clients can miss changes for minutes"),
        .proxy_setting = suggested_setting(ProxyRequirement::health_check),
        .advice = tr("check /readyz, and retry failed requests on another node")};
  }

  // POST, because nginx repeats other requests at each node after a timeout, and then takes them all out.
  Finding check_long_poll() {
    const WaitIndicator waiting(tr("waiting as long as a long poll does"));
    const SteadyTime started_at = steady_now();
    const auto response = send({.method = "POST", .long_poll_timeout = node_.max_wait}, "?wait");
    const SteadyTime::duration elapsed = steady_now() - started_at;
    const auto echo = parse_probe_echo(response);
    if (echo) return make_passed(tr("a long poll of {} is answered", format_seconds(elapsed)));
    const bool is_cut = !response || echo.error().is<errors::ProxyWithoutServer>();
    if (!is_cut) return make_inconclusive(echo.error());
    const auto shorter =
        std::chrono::floor<std::chrono::seconds>(std::min<SteadyTime::duration>(elapsed, node_.max_wait) * 4 / 5);
    return {.verdict = Verdict::failed,
            .message = tr("a long poll is cut off after {}, but may take {}. Apollo's clients then pause, and "
                          "get changes up to two minutes late",
                          format_seconds(elapsed), format_seconds(node_.max_wait)),
            .proxy_setting = suggested_setting(ProxyRequirement::long_timeout),
            .node_setting = "server.max_wait: " + format_duration(std::max(shorter, std::chrono::seconds(1))),
            .advice = tr("the proxy's timeout must be longer than server.max_wait: change one of them")};
  }

 private:
  Result<http::ClientResponse> send(http::ClientRequest request, std::string_view query = "") {
    request.target = fmt::format("{}check{}", kProbePath, query);
    return client_.send(request);
  }

  std::uint64_t grpc_port() const { return parse_uint(url_.port, "port").value_or(0) + kGrpcPortOffset; }

  std::string suggested_setting(ProxyRequirement requirement) const {
    constexpr std::uint64_t kMiB = 1U << 20U, kMarginSeconds = 15;
    const auto wait = static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::seconds>(node_.max_wait).count());
    return render_proxy_setting(proxy_, requirement,
                                {.max_body_mib = (node_.max_body + kMiB - 1) / kMiB,
                                 .timeout_seconds = std::max<std::uint64_t>(60, wait + kMarginSeconds),
                                 .grpc_port = grpc_port()});
  }

  std::string url_setting() const { return "server.url: " + url_.origin() + url_.base_path; }

  std::string explain_not_found(const http::ClientResponse& response) const {
    if (url_.base_path.empty() || !http::parse_response_error(response).is<errors::NoResourceAtPath>())
      return tr("the proxy at {} has no route to a node; have it forward all paths under that URL", options_.url);
    return tr("a node answers, but does not know the path {}; set {}", url_.base_path, url_setting());
  }

  Result<std::string> send_http2_preface(const http::ServerUrl& server) const {
    using namespace std::string_view_literals;
    constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"sv;  // RFC 9113, 3.4
    http::ClientOptions options = options_;
    options.url = server.origin();
    options.timeout = kShortTimeout;
    TRY(http::Client client, http::Client::create(std::move(options)));
    return client.exchange_raw(kPreface, node_.grpc_settings.size());
  }

  const http::ClientOptions options_;
  const http::ServerUrl url_;
  http::Client client_;
  const SteadyTime started_at_ = steady_now();
  ProbeEcho node_;
  ProxyType proxy_ = ProxyType::none;
};

}  // namespace

Result<> run_proxy_checks(const http::ClientOptions& options, const std::function<void(ProxyType)>& on_proxy_detected,
                          const std::function<void(const Finding&)>& on_finding) {
  TRY(http::ServerUrl url, http::parse_server_url(options.url));
  TRY(http::Client client, http::Client::create(options));
  ProxyChecker checker(options, std::move(url), std::move(client));
  TRY(const ProxyType proxy, checker.connect());
  on_proxy_detected(proxy);
  const auto report = [&](std::string_view name, std::optional<Finding> finding) {
    if (!finding) return;
    finding->check_name = name;
    on_finding(*finding);
  };
  report("same_settings", checker.check_same_settings());
  report("protocols", checker.check_protocols());
  report("outer_url", checker.check_external_url());
  report("scheme", checker.check_scheme());
  report("client_address", checker.check_client_address());
  report("forwarded_header", checker.check_forwarded_header());
  report("requests", checker.check_methods_and_headers());
  report("caching", checker.check_caching());
  report("paths", checker.check_paths());
  report("console", checker.check_console());
  report("nacos_grpc", checker.check_nacos_grpc());
  report("event_stream", checker.check_event_stream());
  report("body_size", checker.check_body_size());
  report("long_poll", checker.check_long_poll());
  report("health_checks", checker.check_health_probing());
  return {};
}

}  // namespace cc::cli::doctor
