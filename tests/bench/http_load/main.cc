#include <cstdio>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/option_validators.h"
#include "cli/session.h"
#include "http_load/commands.h"

namespace cc::bench {

void add_load_options(CLI::App& command, LoadOptions& options) {
  command.add_option("-c,--connections", options.connections, "Keep-alive connections")
      ->capture_default_str()
      ->check(cli::in_range(1, 1'000'000))
      ->type_name("N");
  command.add_option("--in-flight", options.in_flight, "Requests in flight on each connection")
      ->capture_default_str()
      ->check(cli::in_range(1, 10'000))
      ->type_name("N");
  command.add_option("--threads", options.threads, "Number of threads")
      ->capture_default_str()
      ->check(cli::in_range(1, 256))
      ->type_name("N");
  command.add_option("-d,--duration", options.duration, "Duration of the measurement")
      ->capture_default_str()
      ->type_name("DURATION");
  command.add_option("--warmup", options.warmup, "Warm-up before the measurement")
      ->capture_default_str()
      ->type_name("DURATION");
}

}  // namespace cc::bench

int main(int argc, char** argv) {
  cc::cli::Session session;
  CLI::App root("Measure a server's throughput and latency", "http_load");
  root.fallthrough()->require_subcommand(1);
  cc::cli::add_global_options(root, session);
  cc::bench::add_bench_read(root, session);
  cc::bench::add_bench_publish(root, session);
  cc::bench::add_bench_watch(root, session);
  CLI11_PARSE(root, argc, argv);
  const cc::Result<int> status = session.command_handler();
  if (!status) fmt::print(stderr, "http_load: {}\n", status.error().message);
  return status.value_or(1);
}
