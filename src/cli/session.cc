#include "cli/session.h"

#include <algorithm>
#include <array>
#include <thread>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/structured_output.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "contract/changes/change_status.h"
#include "contract/configs/check.h"
#include "contract/configs/watch.h"
#include "contract/identity/login.h"
#include "model/errors.h"
#include "model/release_provenance.h"
#include "net/http/errors.h"
#include "server/identity/errors.h"
#include "server/identity/token.h"

namespace cc::cli {
namespace {

namespace json = boost::json;
using api_client::ServerFailover;
using std::chrono::milliseconds;

constexpr std::string_view kDefaultServer = "http://127.0.0.1:8848";
constexpr std::string_view kGitHubActionsToken = "github-actions";
constexpr std::string_view kUsageErrorDetails = R"({"usage":true})";
// If a response takes longer than this, the server has already waited for the change, so it is not sent again.
constexpr milliseconds kRetryWindow(2000);
constexpr std::array kRetryDelays = {milliseconds(100), milliseconds(300), milliseconds(900)};
// For requests that no node has waited for. All nodes can be behind the leader while a large change is on its way to
// them, and a proxy tries for seconds to reach one.
constexpr milliseconds kLongRetryWindow(30'000);
constexpr milliseconds kMaxRetryDelay(10'000);  // a command fails instead of waiting for a longer Retry-After
constexpr milliseconds kTimeoutWithFallback(5000);

// A node asks an issuer for new keys at least this often while it needs them.
constexpr std::chrono::seconds kIssuerKeysTimeout(8);

bool is_issuer_keys_pending(const Result<http::ClientResponse>& response) {
  return response && response->status == 503 && http::parse_response_error(*response).is<errors::IssuerKeysPending>();
}

ServerFailover::RequestKind failover_kind(const http::ClientRequest& request) {
  if (request.target.starts_with(contract::kWatch.path))
    return request.long_poll_timeout.count() == 0 ? ServerFailover::RequestKind::read
                                                  : ServerFailover::RequestKind::long_poll;
  return request.method == "GET" || request.method == "HEAD" ? ServerFailover::RequestKind::read
                                                             : ServerFailover::RequestKind::write;
}

bool is_unreachable(const ServerFailover::ResponseResult& response) {
  return !response && response.error().code == Code::unavailable;
}

bool is_server_unavailable(const ServerFailover::ResponseResult& response) {
  return is_unreachable(response) || (response && (response->status == 502 || response->status == 503));
}

bool has_timed_out(const ServerFailover::ResponseResult& response) {
  return response ? response->status == 504 : response.error().code == Code::timeout;
}

bool is_rejected_by_lagging_node(const ServerFailover::ResponseResult& response) {
  if (!response || response->status != 503) return false;
  const Error error = http::parse_response_error(*response);
  return error.is<errors::NodeMayBeBehind>() || error.is<errors::NodeLeftBehind>();
}

bool is_rejected_by_proxy(const ServerFailover::ResponseResult& response) {
  return response && is_server_unavailable(response) &&
         http::parse_response_error(*response).is<errors::ProxyWithoutServer>();
}

// Returns true if a request may have reached a node although no response came from it.
bool is_response_lost(const ServerFailover::ResponseResult& response) {
  if (response)
    return response->status >= 502 && http::parse_response_error(*response).is<errors::ProxyWithoutServer>();
  const boost::json::value* const operation = response.error().values.if_contains("operation");
  return operation != nullptr &&
         (*operation == MessageArg(errors::HttpAsk{}).json() || *operation == MessageArg(errors::HttpReceive{}).json());
}

// An option has priority over its environment variable.
std::string option_or_env(const std::string& option, const char* variable, const std::string& fallback = {}) {
  const std::string value = option.empty() ? getenv_or_empty(variable) : option;
  return value.empty() ? fallback : value;
}

}  // namespace

std::unexpected<Error> usage_error(std::string message) {
  return fail(Code::invalid_argument, std::move(message), std::string(kUsageErrorDetails));
}

std::unexpected<Error> usage_error(Error error) {
  error.code = Code::invalid_argument;
  return fail(std::move(error), std::string(kUsageErrorDetails));
}

bool is_usage_error(const Error& error) {
  return parse_error_details(error).contains("usage");
}

Result<> reject_mixed_schemes(std::span<const std::string> urls) {
  const auto uses_tls = [](const std::string& url) { return url.starts_with("https:"); };
  const auto plain = std::ranges::find_if_not(urls, uses_tls);
  if (plain == urls.end() || std::ranges::none_of(urls, uses_tls)) return {};
  return usage_error(
      tr("the list of servers mixes https and http, so your login could reach {} "
         "unencrypted; use https for all of them",
         *plain));
}

Result<std::vector<std::string>> Session::server_urls() {
  std::string urls = option_or_env(server_option, "CONFIG_CENTER_SERVER");
  if (urls.empty()) {
    TRY(const SavedCredentials saved, credential_store_.load());
    urls = saved.current_servers.empty() ? kDefaultServer : saved.current_servers;
  }
  std::vector<std::string> normalized_urls;
  for (const std::string_view url : split(urls, ',')) {
    TRY(normalized_urls.emplace_back(), or_usage_error(normalize_server_url(trim(url))));
  }
  return normalized_urls;
}

std::string Session::unchosen_server_url() {
  if (!option_or_env(server_option, "CONFIG_CENTER_SERVER").empty()) return "";
  const auto saved = credential_store_.load();
  return saved && saved->current_servers.empty() ? std::string(kDefaultServer) : "";
}

std::string Session::format_login_command() {
  const std::string url = current_server_url().value_or(std::string(kDefaultServer));
  return "config-center login" + (url == kDefaultServer ? "" : " --server " + url);
}

Result<std::string> Session::current_server_url() {
  TRY(const std::vector<std::string> urls, server_urls());
  return urls[failover_.current_server_index(urls.size())];
}

Result<api_client::TokenSource> Session::token_source() {
  TRY(std::vector<std::string> urls, server_urls());
  if (const std::string env_token = getenv_or_empty("CONFIG_CENTER_TOKEN"); !env_token.empty()) {
    if (env_token == kGitHubActionsToken) return api_client::make_github_actions_token_source(urls.front());
    TRYV(api_client::validate_token_audience(env_token, urls));
    return [token = env_token] { return token; };
  }
  if (const std::string file = getenv_or_empty("CONFIG_CENTER_TOKEN_FILE"); !file.empty())
    return api_client::make_file_token_source(file, std::move(urls));
  std::ranges::rotate(urls, urls.begin() + static_cast<std::ptrdiff_t>(failover_.current_server_index(urls.size())));
  return [credentials = credential_store_, urls = std::move(urls)]() -> Result<std::string> {
    TRY(const SavedCredentials saved, credentials.load());
    for (const std::string& url : urls) {
      const auto found = saved.by_server.find(url);
      if (found == saved.by_server.end() || found->second.token.empty()) continue;
      TRYV(reject_mixed_schemes(urls));
      return found->second.token;
    }
    return std::string();
  };
}

Result<std::string> Session::token() {
  TRY(const api_client::TokenSource source, token_source());
  return source();
}

Result<TlsFiles> Session::tls_files() {
  TRY(const std::string url, current_server_url());
  TRY(const SavedCredentials saved, credential_store_.load());
  auto found = saved.by_server.find(url);
  if (found == saved.by_server.end() && std::ranges::count(split(saved.current_servers, ','), url) != 0)
    found = saved.by_server.find(saved.first_current_server());
  const TlsFiles saved_files = found == saved.by_server.end() ? TlsFiles{} : found->second.tls;
  return TlsFiles{
      .ca_file = option_or_env(tls_file_options.ca_file, "CONFIG_CENTER_CA_FILE", saved_files.ca_file),
      .cert_file = option_or_env(tls_file_options.cert_file, "CONFIG_CENTER_CERT_FILE", saved_files.cert_file),
      .key_file = option_or_env(tls_file_options.key_file, "CONFIG_CENTER_CERT_KEY_FILE", saved_files.key_file)};
}

Result<http::ClientOptions> Session::client_options(const std::string& url) {
  TRY(const TlsFiles files, tls_files());
  return http::ClientOptions{
      .url = url, .ca_file = files.ca_file, .certificate_file = files.cert_file, .key_file = files.key_file};
}

Result<http::Client> Session::make_client(const std::string& url, api_client::TokenSource bearer,
                                          http::ConnectionAuthenticator token_selector) {
  TRY(http::ClientOptions options, client_options(url));
  options.connection_authenticator = std::move(token_selector);
  options.token_provider = std::move(bearer);
  options.headers = http::instance_headers_from_env();
  return or_usage_error(http::Client::create(std::move(options)));
}

Result<http::Client*> Session::current_client() {
  if (!client_) {
    TRY(const std::string url, current_server_url());
    TRY(api_client::TokenSource source, token_source());
    TRY(const std::string bearer, source());
    if (bearer.empty()) {
      TRY(http::ConnectionAuthenticator choose, make_cluster_token_selector(url));
      TRY(client_, make_client(url, nullptr, std::move(choose)));
    } else {
      TRY(client_, make_client(url, std::move(source)));
    }
  }
  has_sent_request_ = true;
  return &*client_;
}

Result<http::ConnectionAuthenticator> Session::make_cluster_token_selector(const std::string& url) {
  TRY(const SavedCredentials saved, credential_store_.load());
  const auto last = saved.by_server.find(saved.first_current_server());
  if (last == saved.by_server.end() || last->second.token.empty()) return http::ConnectionAuthenticator();
  // A login over TLS is not sent over plain HTTP.
  if (last->first.starts_with("https:") && !url.starts_with("https:")) return http::ConnectionAuthenticator();
  return [token = last->second.token](const http::UnauthenticatedSender& send_request,
                                      const std::string& channel) -> std::string {
    if (channel.empty()) return "";
    const std::string challenge = to_base64url(random_bytes(18));
    const auto response = send_request(api_client::make_request(
        contract::kProveClusterIdentity, {std::string(identity::strip_signature(token)), challenge}));
    if (!response) return "";
    const auto proof_response = api_client::parse_response(contract::kProveClusterIdentity, *response);
    const bool proved = proof_response &&
                        constant_time_equals(proof_response->proof,
                                             identity::expected_challenge_response(token, challenge + "\n" + channel));
    return proved ? token : "";
  };
}

void Session::report_staleness(bool all_stale) {
  fmt::print(stderr, "{}\n",
             all_stale ? tr("warning: all servers that respond are stale, so their data may be out of date; "
                            "to see why: config-center cluster status")
                       : tr("a server is up to date again"));
}

Session::SendResult Session::send_with_failover(ServerFailover::RequestKind kind,
                                                const std::function<SendResult(http::Client&)>& send_request,
                                                const std::function<bool(const SendResult&)>& has_failed) {
  TRY(const std::vector<std::string> urls, server_urls());
  const auto send_once = [&](bool has_fallback) -> SendResult {
    TRY(http::Client * http_client, current_client());
    http_client->set_timeout(has_fallback ? kTimeoutWithFallback : http::ClientOptions().timeout);
    auto response = send_request(*http_client);
    for (const SteadyTime deadline = steady_now() + kIssuerKeysTimeout;
         is_issuer_keys_pending(response) && steady_now() < deadline;) {
      std::this_thread::sleep_for(kRetryDelays.at(1));
      response = send_request(*http_client);
    }
    return response;
  };
  return failover_.send(kind, urls.size(),
                        {.send = send_once, .close = [this] { client_.reset(); }, .should_fail_over = has_failed});
}

Result<http::ClientResponse> Session::send_with_token(const std::string& bearer_token,
                                                      const http::ClientRequest& request) {
  const auto send_request = [&](http::Client&) -> Result<http::ClientResponse> {
    TRY(const std::string url, current_server_url());
    TRY(http::Client http_client, make_client(url, [&] { return bearer_token; }));
    return http_client.send(request);
  };
  // For a health check, status 503 is a valid result.
  const bool is_write = failover_kind(request) == ServerFailover::RequestKind::write;
  for (std::size_t retries = 0;; ++retries) {
    auto response = send_with_failover(ServerFailover::RequestKind::write, send_request,
                                       is_write ? is_server_unavailable : is_unreachable);
    if (!is_write || !is_rejected_by_proxy(response) || retries == kRetryDelays.size()) return response;
    std::this_thread::sleep_for(kRetryDelays.at(retries));
  }
}

Result<http::ClientResponse> Session::send_to(const std::string& url, const http::ClientRequest& request) {
  TRY(api_client::TokenSource source, token_source());
  TRY(http::Client http_client, make_client(url, std::move(source)));
  return http_client.send(request);
}

// A command may make several changes, but always in the same order.
std::string Session::next_idempotency_key() {
  ++sent_change_count_;
  if (idempotency_key.empty()) idempotency_key = random_id();
  return latest_idempotency_key();
}

std::string Session::latest_idempotency_key() const {
  return sent_change_count_ == 1 ? idempotency_key : fmt::format("{}-{}", idempotency_key, sent_change_count_);
}

Result<http::ClientResponse> Session::send(http::ClientRequest request) {
  const ServerFailover::RequestKind kind = failover_kind(request);
  const bool is_write = kind == ServerFailover::RequestKind::write;
  // A dry run first checks the content. The check needs no key, so that the dry run has the key of the change.
  const bool has_key = is_write && request.target != contract::kCheckConfig.path;
  const bool is_dry_run = request.target.contains("dry_run=true");
  if (has_key && is_dry_run && idempotency_key.empty()) {
    // A new key has no outcome, and a node would read all outcomes of the last day to find that out. The request still
    // counts, so that a repetition with --idempotency-key numbers its keys in the same way.
    ++sent_change_count_;
  } else if (has_key) {
    request.headers.emplace_back("Idempotency-Key", next_idempotency_key());
  }
  if (is_write && !emergency_reason.empty())
    request.headers.emplace_back("X-Config-Emergency", percent_encode(emergency_reason));
  if (is_write && !pipeline_header.empty()) request.headers.emplace_back(kCiPipelineHeader, pipeline_header);
  const SteadyTime started_at = steady_now();
  const auto has_failed = [&](const SendResult& response) {
    return is_server_unavailable(response) ||
           (has_timed_out(response) && (!is_write || steady_now() - started_at < kRetryWindow));
  };
  const bool makes_change = has_key && !dry_run && !is_dry_run;
  bool may_be_made = false;
  const auto send_request = [&](http::Client& http_client) {
    auto response = http_client.send(request);
    may_be_made = may_be_made || (makes_change && is_response_lost(response));
    return response;
  };
  for (std::size_t retries = 0;;) {
    auto response = send_with_failover(kind, send_request, has_failed);
    // A load balancer may choose another node for the next request.
    const bool is_from_proxy = is_rejected_by_proxy(response);
    const bool expired = steady_now() - started_at >=
                         (is_from_proxy || is_rejected_by_lagging_node(response) ? kLongRetryWindow : kRetryWindow);
    milliseconds delay = retry_after();
    if (delay.count() == 0 && (is_write || is_from_proxy) && has_failed(response) && retries < kRetryDelays.size())
      delay = kRetryDelays.at(retries++);
    if (kind == ServerFailover::RequestKind::long_poll || expired || delay.count() == 0 || delay > kMaxRetryDelay) {
      if (!may_be_made || (response && response->status < 502)) return response;
      return fail((response ? to_error(*response) : std::move(response).error())
                      .with_advice(errors::ChangeMayHaveBeenMade{.key = idempotency_key}));
    }
    std::this_thread::sleep_for(delay);
  }
}

Result<http::ClientResponse> Session::send_streaming(http::ClientRequest request,
                                                     const std::function<bool(std::string_view)>& on_chunk) {
  // Bytes that were passed on cannot be taken back, so a small read chooses the server.
  TRYV(send(api_client::make_request(contract::kWhoAmI, {})));
  bool started = false;
  const auto forward = [&](std::string_view bytes) {
    started = true;
    return on_chunk(bytes);
  };
  return send_with_failover(
      ServerFailover::RequestKind::write,
      [&](http::Client& http_client) { return http_client.send_streaming(request, forward); },
      [&](const SendResult& response) { return !started && is_server_unavailable(response); });
}

Error Session::to_error(const http::ClientResponse& response) const {
  Error error = http::parse_response_error(response);
  json::value* const advice_list = error.values.if_contains("advice");
  if (advice_list == nullptr || !advice_list->is_array()) return error;
  // The server names the key of its request, but the command is repeated with that of its first change.
  const json::value of_request = MessageArg(errors::ChangeMayHaveBeenMade{.key = latest_idempotency_key()}).json();
  std::ranges::replace(advice_list->get_array(), of_request,
                       MessageArg(errors::ChangeMayHaveBeenMade{.key = idempotency_key}).json());
  return error;
}

Result<http::ClientResponse> Session::call(http::ClientRequest request) {
  TRY(http::ClientResponse response, send(std::move(request)));
  if (response.status >= 400) return fail(to_error(response));
  if (const std::string numbers(response.header(contract::kSupersededHeader)); !numbers.empty()) {
    for (const std::string_view number : split(numbers, ','))
      add_notice(tr("this supersedes change {}", trim(number)));
  }
  return response;
}

void Session::warn_if_login_overridden() {
  const auto warn = [&](const char* name) {
    add_notice(tr("warning: commands use {0} instead of this login; to change that: unset {0}", name));
  };
  const std::string env_server = getenv_or_empty("CONFIG_CENTER_SERVER");
  if (!env_server.empty() && !server_option.empty() && server_option != env_server) warn("CONFIG_CENTER_SERVER");
  for (const char* name : {"CONFIG_CENTER_TOKEN", "CONFIG_CENTER_TOKEN_FILE"})
    if (!getenv_or_empty(name).empty()) warn(name);
}

void Session::warn_about_gray_release(const std::string& address, ChangeNumber number) {
  add_notice(
      tr("warning: the instances of a gray release (change {1}) do not get this content of {0}; to stop it: "
         "config-center change stop {1}",
         address, number));
}

http::ClientRequest Session::as_dry_run(http::ClientRequest request) {
  request.target += request.target.contains('?') ? "&dry_run=true" : "?dry_run=true";
  return request;
}

Result<> Session::send_dry_run(http::ClientRequest request) {
  TRY(const http::ClientResponse response, call(as_dry_run(std::move(request))));
  if (!response.header(contract::kRolloutHeader).empty())
    add_notice(tr("the environment requires steps: this change would be rolled out"));
  constexpr std::string_view kChangeParameter = "?change=";
  for (const std::string_view entry : split(response.header("X-Config-Gray-Releases"), ',')) {
    const std::size_t pos = entry.find(kChangeParameter);
    if (pos == std::string_view::npos) continue;
    TRY(const std::string address, percent_decode(trim(entry.substr(0, pos))));
    TRY(const ChangeNumber number, parse_uint(entry.substr(pos + kChangeParameter.size()), "change"));
    warn_about_gray_release(address, number);
  }
  return {};
}

Result<json::value> Session::parse_json_body(const http::ClientResponse& response) {
  if (response.body.empty()) return json::value();
  boost::system::error_code error;
  json::value body = json::parse(response.body, error);
  if (error) {
    TRY(const std::string url, current_server_url());
    return fail(Code::corruption, tr("the response from {} is not JSON; is it a config-center server?", url));
  }
  return body;
}

Result<json::array> Session::read_pages(const contract::OperationInfo& operation, const void* request,
                                        PageRequest& page, const ListOptions& options,
                                        const ReadConsistency& consistency) {
  json::array items;
  CountdownProgressBar progress(tr("searching"));
  std::size_t filtered_page_size = PageRequest::kMaxLimit;
  bool lacks_archive = false;
  for (page.cursor = options.cursor;;) {
    const std::size_t wanted = options.limit == 0 ? SIZE_MAX : options.limit - items.size();
    page.limit = options.filter ? std::exchange(filtered_page_size, PageRequest::kMaxLimit)
                                : std::min(PageRequest::kMaxLimit, wanted);
    auto response = call(api_client::with_consistency(api_client::encode_request(operation, request), consistency));
    // Only the server can check a cursor, so its error is a usage error here.
    if (!response && response.error().code == Code::invalid_argument && !page.cursor.empty() &&
        page.cursor == options.cursor)
      return usage_error(std::move(response).error());
    if (!response) return fail(std::move(response).error());
    if (!response->header("X-Config-Archive").empty() && !std::exchange(lacks_archive, true))
      fmt::print(stderr, "{}\n", tr("warning: the archive does not respond, so older records may be missing"));
    TRY(json::value body, parse_json_body(*response));
    json::value* const page_items = body.is_object() ? body.get_object().if_contains("items") : nullptr;
    if (page_items == nullptr || !page_items->is_array())
      return fail(Code::corruption,
                  tr("the response from {} is not a list; is it a config-center server?", operation.path));
    json::array& entries = page_items->get_array();
    std::vector<std::size_t> accepted;
    for (std::size_t i = 0; i < entries.size(); ++i)
      if (!options.filter || options.filter(entries[i])) accepted.push_back(i);
    // Only the server can make a cursor, so the page is read again up to the first item that is too many.
    if (options.filter && accepted.size() > wanted && accepted[wanted] < page.limit) {
      filtered_page_size = accepted[wanted];
      continue;
    }
    for (const std::size_t i : accepted)
      items.push_back(std::move(entries[i]));
    const json::value* const next = body.get_object().if_contains("next");
    const json::value* const remaining = body.get_object().if_contains("remaining");
    if (next == nullptr || !next->is_string() || next->get_string().empty()) {
      if (body.get_object().contains("skips_secrets"))
        add_notice(tr("the contents of secret configs were not searched; to include them, specify an application"));
      return items;
    }
    page.cursor = next->get_string();
    if (remaining != nullptr && remaining->is_int64())
      progress.set_remaining(static_cast<std::uint64_t>(remaining->get_int64()));
    if (options.limit != 0 && items.size() >= options.limit) {
      add_notice(tr("more results available; to continue: --cursor {}", page.cursor));
      return items;
    }
  }
}

Result<> Session::print_table(const json::value& items, const TextTable& table, std::string_view empty_message) {
  return print(items,
               [&] { return items.as_array().empty() ? std::string(empty_message) + "\n" : render_table(table); });
}

Result<> Session::print(const json::value& value, const std::function<std::string()>& format_text) {
  if (value.is_array() && value.get_array().empty()) TRYV(validate_scopes());
  switch (output_format) {
    case OutputFormat::json:
      return write_stdout(to_pretty_json(value));
    case OutputFormat::yaml:
      return write_stdout(to_yaml(value));
    case OutputFormat::table:
      break;
  }
  return write_stdout(format_text());
}

Result<> Session::print(const json::value& value, const std::string& text) {
  return print(value, [&] { return text; });
}

Result<> Session::confirm(std::string_view question) {
  if (assume_yes || dry_run) return {};
  if (!is_stdin_tty())
    return usage_error(tr("confirmation is needed; add --yes to answer this question: {}", question));
  TRY(const std::string reply, prompt_line(fmt::format("{} [y/N] ", question), false));
  if (equals_ignore_case(trim(reply), "y") || equals_ignore_case(trim(reply), "yes")) return {};
  return fail(Code::conflict, tr("nothing was changed"));
}

Result<> Session::print_dry_run(std::string_view dry_run_message) {
  return print({{"dry_run", true}, {"would", format_would_field(dry_run_message)}},
               [&] { return format_dry_run(dry_run_message); });
}

void add_global_options(CLI::App& root, Session& session) {
  const std::string group = "Global options";
  root.add_option("--server", session.server_option,
                  "Server URL: http://127.0.0.1:8848 (or CONFIG_CENTER_SERVER; default: the server of the last login). "
                  "Separate multiple URLs with commas: if one is unavailable or stale, the next one is used")
      ->type_name("URL")
      ->group(group);
  root.add_option_function<std::string>(
          "-o,--output",
          [&session](const std::string& text) {
            session.output_format = text == "json"   ? OutputFormat::json
                                    : text == "yaml" ? OutputFormat::yaml
                                                     : OutputFormat::table;
          },
          "Output format: table, json or yaml")
      ->check(one_of({"table", "json", "yaml"}))
      ->type_name("FORM")
      ->group(group);
  root.add_option("--idempotency-key", session.idempotency_key,
                  "Retry a change whose outcome is unknown, using the ID from the error message")
      ->type_name("ID")
      ->group(group);
  root.add_option("--ca-file", session.tls_file_options.ca_file,
                  "PEM file with CA certificates for the server (https; or CONFIG_CENTER_CA_FILE; login saves it)")
      ->type_name("FILE")
      ->group(group);
  root.add_option("--cert-file", session.tls_file_options.cert_file,
                  "PEM file with a client certificate (or CONFIG_CENTER_CERT_FILE; login saves it)")
      ->type_name("FILE")
      ->group(group);
  root.add_option("--cert-key-file", session.tls_file_options.key_file,
                  "PEM file with the client certificate's private key (or CONFIG_CENTER_CERT_KEY_FILE; login saves it)")
      ->type_name("FILE")
      ->group(group);
}

void add_emergency_option(CLI::App& command, Session& session) {
  command
      .add_option("--emergency", session.emergency_reason,
                  "Bypass approvals, steps and freeze times, and record this reason")
      ->check(OptionValidator(
          [](const std::string& text) { return trim(text).empty() ? tr("give a reason for the emergency") : ""; }))
      ->type_name("TEXT");
}

void add_yes_flag(CLI::App& command, Session& session) {
  command.add_flag("-y,--yes", session.assume_yes, "Do not ask for confirmation");
}

std::string format_dry_run(std::string_view message) {
  return std::string(message) + tr("; nothing was changed\n");
}

std::string format_would_field(std::string_view message) {
  constexpr std::string_view kFieldName = "would ";
  return std::string(message.starts_with(kFieldName) ? message.substr(kFieldName.size()) : message);
}

void add_dry_run_flag(CLI::App& command, Session& session) {
  command.add_flag("--dry-run", session.dry_run, "Show the changes without making them");
}

void add_pagination_options(CLI::App& command, ListOptions& options) {
  command.add_option("--limit", options.limit, "Maximum number of items; 0: all")
      ->capture_default_str()
      ->check(non_negative_integer())
      ->type_name("N");
  command.add_option("--cursor", options.cursor, "Continue where a previous list left off")->type_name("CURSOR");
}

void add_consistency_options(CLI::App& command, ReadConsistency& read_consistency) {
  command
      .add_option("--consistency", read_consistency.consistency,
                  "strong: include all changes acknowledged by any node; default: whatever the responding node has")
      ->check(one_of({"strong"}))
      ->type_name("HOW");
  command
      .add_option("--min-revision", read_consistency.min_revision, "Wait up to 10s for the node to reach this revision")
      ->check(non_negative_integer())
      ->type_name("REVISION");
}

void add_if_match_option(CLI::App& command, std::optional<std::uint64_t>& revision, const std::string& description) {
  command.add_option("--if-match", revision, description)->check(non_negative_integer())->type_name("REVISION");
}

CLI::App* add_command(CLI::App& parent, const std::string& name, const std::string& description) {
  return parent.add_subcommand(name, description);
}

CLI::App* add_command_group(CLI::App& parent, const std::string& name, const std::string& description) {
  return add_command(parent, name, description)->require_subcommand(1);
}

void set_handler(CLI::App& command, Session& session, std::function<Result<int>()> handler) {
  command.callback([&session, handler = std::move(handler)] { session.command_handler = handler; });
}

std::string format_examples(std::initializer_list<std::string_view> lines) {
  std::string out = "\nExamples:\n";
  for (const std::string_view line : lines)
    out += fmt::format("  {}\n", line);
  return out + "\nGlobal options (--server, -o, --ca-file, ...): config-center help options";
}

}  // namespace cc::cli
