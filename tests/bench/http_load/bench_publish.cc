#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "cli/address.h"
#include "cli/session.h"
#include "http_load/bench_config.h"
#include "http_load/commands.h"
#include "http_load/load.h"

namespace cc::bench {
namespace {

struct BenchPublishOptions {
  BenchConfigOptions config_options;
  LoadOptions load;
};

Result<> bench_publish(cli::Session& session, const BenchPublishOptions& options) {
  TRY(const std::string url, session.current_server_url());
  TRY(const std::string token, session.token());
  TRY(const Endpoint endpoint, Endpoint::from_url(url));
  // One config for each connection. Each connection has its own counters, so threads share no data.
  struct Publisher {
    std::string path;
    std::uint64_t count = 0;
  };
  BenchConfigs configs(session, options.config_options);
  std::vector<Publisher> publishers;
  publishers.reserve(options.load.connections);
  for (std::size_t i = 0; i < options.load.connections; ++i)
    publishers.push_back(
        {api_client::make_request(contract::kPublishConfig, {configs.reserve_address(fmt::format("publish-{}", i))})
             .target});
  // Publishes once before the benchmark, so that an error is reported once and not for each request.
  TRYV(configs.publish(configs.reserve_address("publish-first"), "bench publish"));

  const std::string run = random_id();
  const auto request = [&](std::size_t connection, std::string& out) {
    Publisher& publisher = publishers[connection];
    const std::string id = fmt::format("{}-{}-{}", run, connection, ++publisher.count);
    out = format_request_head("PUT", publisher.path, endpoint, token,
                              fmt::format("Idempotency-Key: {}\r\nContent-Type: text/plain\r\nContent-Length: {}\r\n",
                                          id, options.config_options.size));
    out += BenchConfigs::make_content(fmt::format("{} {}", connection, publisher.count), options.config_options.size);
  };
  TRY(LoadStats stats, run_load(endpoint, options.load, request));
  return print_stats(session, std::move(stats));
}

}  // namespace

void add_bench_publish(CLI::App& bench, cli::Session& session) {
  auto options = std::make_shared<BenchPublishOptions>();
  CLI::App* command =
      cli::add_command(bench, "publish", "Publish new content repeatedly, to one config per connection");
  add_load_options(*command, options->load);
  add_config_options(*command, options->config_options);
  command->footer(cli::format_examples({
      "http_load publish",
      "http_load publish --connections 64 --size 256 --duration 10s -o json",
  }));
  cli::set_handler(*command, session, [&session, options] { return bench_publish(session, *options); });
}

}  // namespace cc::bench
