#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/translated.h"
#include "operations/deploy/topology/topology_edit.h"

namespace cc::cli {
namespace {

struct ScaleOptions {
  std::string file = "topology.yaml", component = "app";
  std::vector<std::string> hosts;
};

// Changes the topology, checks and deploys it, saves it after a success, and verifies the installation.
Result<> scale(Session& session, const ScaleOptions& options, bool out) {
  TRY(const Installation before, open_installation(options.file));
  TRYV(must_not_be_external(before.topology, options.component));
  const std::string list = options.component == "app" ? "app.hosts" : options.component + ".replicas";
  auto text = out ? deploy::with_hosts(before.text, list, options.hosts)
                  : deploy::without_hosts(before.text, list, options.hosts);
  if (!text) return wrong_usage(std::move(text).error());
  auto after = with_text(before, options.file, *text);
  if (!after) return wrong_usage(std::move(after).error());
  TRYV(leave_out_sites(session, *after));
  if (!out) {
    TRYV(session.confirm(translated("remove {} from {}; their data is kept", list_text(options.hosts), list)));
  }
  TRYV(deploy_installation(session, *after, {.name = out ? "scale out" : "scale in", .verify = false}));
  // Before the verification: if that fails, the next deployment must not undo the change.
  TRYV(write_output_file(options.file, *text));
  return verify_installation(session, *after);
}

}  // namespace

void add_scale(CLI::App& parent, Session& session) {
  auto options = std::make_shared<ScaleOptions>();
  CLI::App* group =
      add_command(parent, "scale", "Add nodes or replicas to an installation, or remove them")->require_subcommand(1);
  group->footer(examples({"config-center deploy scale out --host app4,app5",
                          "config-center deploy scale in --component database --host db3"}));
  for (const bool out : {true, false}) {
    CLI::App* command = add_command(*group, out ? "out" : "in",
                                    out ? "Add hosts that are listed under hosts in the topology"
                                        : "Remove hosts, which stay listed under hosts in the topology");
    command
        ->add_option("--component", options->component,
                     "What to scale: nodes, or replicas of the database or the cache")
        ->check(one_of({"app", "database", "cache"}))
        ->capture_default_str()
        ->type_name("NAME");
    command->add_option("--host", options->hosts, "Hosts, separated by commas")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->required()
        ->type_name("NAME");
    add_topology_option(*command, options->file);
    if (!out) add_yes(*command, session);
    command->footer(out ? examples({"config-center deploy scale out --host app4,app5",
                                    "config-center deploy scale out --component database --host db4"})
                        : examples({"config-center deploy scale in --host app4,app5",
                                    "config-center deploy scale in --component cache --host cache2"}));
    on_run(*command, session, [&session, options, out] { return scale(session, *options, out); });
  }
}

}  // namespace cc::cli
