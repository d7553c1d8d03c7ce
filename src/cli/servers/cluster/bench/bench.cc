#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"

namespace cc::cli {

void add_bench(CLI::App& parent, Session& session) {
  CLI::App* group = add_command(parent, "bench", "Measure a server's throughput and latency")->require_subcommand(1);
  group->footer(
      examples({"config-center cluster bench read", "config-center cluster bench publish --connections 64 --size 256",
                "config-center cluster bench watch --watchers 15000"}));
  add_bench_read(*group, session);
  add_bench_publish(*group, session);
  add_bench_watch(*group, session);
}

}  // namespace cc::cli
