#include "cli/clients/agent_options.h"

#include <algorithm>

#include <CLI/CLI.hpp>

#include "api_client/token_source.h"
#include "base/log.h"
#include "base/system/file.h"
#include "base/system/local_addresses.h"
#include "base/text/text.h"
#include "cli/option_validators.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

constexpr std::chrono::milliseconds kMinRequestTimeout{1'000}, kMaxRequestTimeout{5'000};  // for a single request

// The host name says more than an address, and stays the same behind a proxy. Rules for addresses still match.
std::vector<std::pair<std::string, std::string>> headers_with_host_name() {
  constexpr std::string_view kNameHeader = "X-Config-Instance";
  auto headers = http::instance_headers_from_env();
  const bool has_name = std::ranges::any_of(headers, [&](const auto& header) { return header.first == kNameHeader; });
  const std::string host = local_host_name();
  if (!has_name && host != "localhost" && !host.starts_with("localhost.")) headers.emplace_back(kNameHeader, host);
  return headers;
}

Result<> override_probe_url(std::string& url, const std::string& option, const char* variable) {
  if (const std::string value = getenv_or_empty(variable); !value.empty()) url = value;
  if (!option.empty()) url = option;
  return or_usage_error(agent::validate_hook({.url = url}));
}

}  // namespace

void add_agent_options(CLI::App& command, AgentOptions& options) {
  command
      .add_option("--token-file", options.token_file,
                  "File with the access key or pod token, reread on every request (default: CONFIG_CENTER_TOKEN, "
                  "CONFIG_CENTER_TOKEN_FILE, or a login)")
      ->type_name("FILE");
  command
      .add_option("--start-timeout", options.start_timeout,
                  "How long to try the servers at startup before falling back to the last copy (default: 10s)")
      ->type_name("DURATION");
  command
      .add_option(
          "--copies", options.cache_dir,
          "Directory for the last copy of the configs, readable only by its owner (default: CONFIG_CENTER_COPIES, "
          "or ~/.cache/config-center)")
      ->type_name("DIR");
  command.add_flag("--no-copy", options.no_cache,
                   "Do not save a copy of the configs: the program then cannot start without a server");
  command
      .add_option("--health-url", options.probe_urls.health,
                  "The program's health check, for rollouts to judge by (default: CONFIG_CENTER_HEALTH_URL)")
      ->type_name("URL");
  command
      .add_option("--metrics-url", options.probe_urls.metrics,
                  "The program's Prometheus metrics, with its counts of requests (default: CONFIG_CENTER_METRICS_URL)")
      ->type_name("URL");
  command.add_option("--log-format", options.log_format, "text, json, or automatic: text on a terminal")
      ->check(one_of({"automatic", "text", "json"}))
      ->type_name("FORM");
}

Result<agent::ServerPoolOptions> make_server_pool_options(Session& session, const AgentOptions& options,
                                                          std::chrono::milliseconds timeout) {
  TRY(std::vector<std::string> urls, session.server_urls());
  TRY(const TlsFiles tls, session.tls_files());
  api_client::TokenSource token;
  if (options.token_file.empty()) {
    TRY(token, session.token_source());
  } else {
    token = api_client::make_file_token_source(options.token_file, urls);
    TRYV(or_usage_error(token()));
  }
  return agent::ServerPoolOptions{.urls = std::move(urls),
                                  .token_source = std::move(token),
                                  .ca_file = tls.ca_file,
                                  .cert_file = tls.cert_file,
                                  .key_file = tls.key_file,
                                  .user_agent = "config-center-agent/" CC_VERSION,
                                  .timeout = std::clamp(timeout, kMinRequestTimeout, kMaxRequestTimeout),
                                  .instance_headers = headers_with_host_name()};
}

agent::DiskCache make_config_cache(const AgentOptions& options, const agent::ServerPoolOptions& pool_options,
                                   const std::vector<std::string>& selectors) {
  const std::string directory = options.cache_dir.empty() ? getenv_or_empty("CONFIG_CENTER_COPIES") : options.cache_dir;
  if (options.no_cache || (options.cache_dir.empty() && directory == "none")) return {};
  return {directory.empty() ? user_directory("XDG_CACHE_HOME", ".cache") : Path(directory), pool_options.urls,
          [source = pool_options.token_source] { return source().value_or(""); }, selectors};
}

Result<> apply_agent_options(const AgentOptions& options, std::chrono::milliseconds& start_timeout,
                             agent::ProbeUrls& probe_urls) {
  TRYV(override_probe_url(probe_urls.health, options.probe_urls.health, "CONFIG_CENTER_HEALTH_URL"));
  TRYV(override_probe_url(probe_urls.metrics, options.probe_urls.metrics, "CONFIG_CENTER_METRICS_URL"));
  if (options.log_format == "text") set_log_format(LogFormat::text);
  if (options.log_format == "json") set_log_format(LogFormat::json);
  if (options.start_timeout.empty()) return {};
  TRY(start_timeout, or_usage_error(parse_duration(options.start_timeout)));
  return {};
}

}  // namespace cc::cli
