#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "operations/deploy/topology/topology_edit.h"

namespace cc::cli {
namespace {

struct ScaleOptions {
  std::string file = "topology.yaml", component = "app";
  std::vector<std::string> hosts, skipped_sites;
};

// Changes the topology, checks and deploys it, saves it after a success, and verifies the installation.
Result<> run_scale(Session& session, const ScaleOptions& options, bool scale_out) {
  TRY(const Installation before, open_installation(options.file));
  TRYV(require_managed_component(before.topology, options.component));
  const std::string list = options.component == "app" ? "app.hosts" : options.component + ".replicas";
  TRY(const std::string text,
      or_usage_error(scale_out ? deploy::add_hosts_to_list(before.topology_yaml, list, options.hosts)
                               : deploy::remove_hosts_from_list(before.topology_yaml, list, options.hosts)));
  TRY(Installation after, or_usage_error(copy_with_topology(before, options.file, text)));
  TRYV(skip_sites(session, after, options.skipped_sites));
  if (!scale_out) {
    TRYV(session.confirm(tr("Really remove {} from {}? Their data is kept.", format_list(options.hosts), list)));
  }
  TRYV(deploy_installation(session, after, {.operation_name = scale_out ? "scale out" : "scale in", .verify = false}));
  // Before the verification: if that fails, the next deployment must not undo the change.
  TRYV(write_output_file(options.file, text));
  return verify_installation(session, after);
}

}  // namespace

void add_scale_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<ScaleOptions>();
  CLI::App* group = add_command_group(parent, "scale", "Add nodes or replicas to an installation, or remove them");
  group->footer(format_examples({"config-center deploy scale out --host app4,app5",
                                 "config-center deploy scale in --component database --host db3"}));
  for (const bool scale_out : {true, false}) {
    CLI::App* command = add_command(*group, scale_out ? "out" : "in",
                                    scale_out ? "Add hosts that are listed under hosts in the topology"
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
    add_skip_site_option(*command, options->skipped_sites);
    add_topology_option(*command, options->file);
    if (!scale_out) add_yes_flag(*command, session);
    command->footer(scale_out ? format_examples({"config-center deploy scale out --host app4,app5",
                                                 "config-center deploy scale out --component database --host db4"})
                              : format_examples({"config-center deploy scale in --host app4,app5",
                                                 "config-center deploy scale in --component cache --host cache2"}));
    set_handler(*command, session, [&session, options, scale_out] { return run_scale(session, *options, scale_out); });
  }
}

}  // namespace cc::cli
