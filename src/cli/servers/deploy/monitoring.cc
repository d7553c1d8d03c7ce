#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"

namespace cc::cli {

void add_monitoring_command(CLI::App& parent, Session& session) {
  CLI::App* group = add_command_group(parent, "monitoring", "Query Prometheus, and send test alerts");
  group->footer(format_examples(
      {"config-center deploy monitoring query ALERTS", "config-center deploy monitoring test-alert operators"}));

  add_monitoring_query_command(*group, session);
  add_monitoring_test_alert_command(*group, session);
}

}  // namespace cc::cli
