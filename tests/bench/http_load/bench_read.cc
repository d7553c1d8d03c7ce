#include <CLI/CLI.hpp>

#include "cli/address.h"
#include "cli/session.h"
#include "http_load/bench_config.h"
#include "http_load/commands.h"
#include "http_load/load.h"

namespace cc::bench {
namespace {

struct BenchReadOptions {
  std::string address, url;
  BenchConfigOptions config_options;
  LoadOptions load;
};

Result<> run_read_load(cli::Session& session, const BenchReadOptions& options, const Endpoint& endpoint,
                       const std::string& head) {
  TRY(LoadStats stats, run_load(endpoint, options.load, [&](std::size_t, std::string& out) { out += head; }));
  return print_stats(session, std::move(stats));
}

Result<> bench_url(cli::Session& session, const BenchReadOptions& options) {
  TRY(const Endpoint endpoint, Endpoint::from_url(options.url));
  const std::size_t path = options.url.find('/', options.url.find("://") + 3);
  return run_read_load(
      session, options, endpoint,
      format_request_head("GET", path == std::string::npos ? "/" : options.url.substr(path), endpoint, ""));
}

Result<> bench_read(cli::Session& session, const BenchReadOptions& options) {
  if (!options.url.empty()) return bench_url(session, options);
  TRY(const std::string url, session.current_server_url());
  TRY(const std::string token, session.token());
  TRY(const Endpoint endpoint, Endpoint::from_url(url));
  BenchConfigs configs(session, options.config_options);
  ConfigAddress address;
  if (options.address.empty()) {
    address = configs.reserve_address("read");
    TRYV(configs.publish(address, "bench read"));
  } else {
    TRY(address, cli::parse_config_address(options.address));
    TRYV(session.call(api_client::make_request(contract::kReadConfig, {address})));
  }
  const std::string target = api_client::make_request(contract::kReadConfig, {address}).target;
  return run_read_load(session, options, endpoint, format_request_head("GET", target, endpoint, token));
}

}  // namespace

void add_bench_read(CLI::App& bench, cli::Session& session) {
  auto options = std::make_shared<BenchReadOptions>();
  CLI::App* command = cli::add_command(bench, "read", "Read one config repeatedly");
  CLI::Option* config_option =
      command->add_option("config", options->address, "Read this config instead of a temporary one");
  config_option->type_name("CONFIG");
  command
      ->add_option("--url", options->url, "GET this URL from any HTTP server instead, for comparison; sends no token")
      ->type_name("URL")
      ->excludes(config_option);
  add_load_options(*command, options->load);
  add_config_options(*command, options->config_options);
  command->footer(cli::format_examples({
      "http_load read",
      "http_load read dev/shop/default/application.yaml --connections 64 --duration 10s -o json",
      "http_load read --url http://127.0.0.1:8080/      the same against another server",
  }));
  cli::set_handler(*command, session, [&session, options] { return bench_read(session, *options); });
}

}  // namespace cc::bench
