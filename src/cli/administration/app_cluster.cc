#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/address.h"
#include "cli/administration/application_names.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "contract/places/applications.h"

namespace cc::cli {
namespace {

struct AppClusterOptions {
  std::string where, environment, application, name, description;
};

std::string name_of(const AppClusterOptions& options) {
  return fmt::format("{}/{}/{}", options.environment, options.application, options.name);
}

Result<> list_clusters(Session& session, const AppClusterOptions& options) {
  TRY(const Where where, parse_where(options.where));
  if (!where.cluster.empty())
    return wrong_usage(translated("list the clusters of ENVIRONMENT or ENVIRONMENT/APPLICATION"));
  TRY(const auto items, session.list(contract::kListClusters, {where.environment, where.application}));
  const ApplicationNames names(session);
  return session.print_list(
      items, columns({"ENVIRONMENT", "APPLICATION", "CLUSTER", "DESCRIPTION", "CREATED"}),
      [&](const Cluster& each) {
        return cells(each.environment, names.marked(each.application), each.name, each.description, each.created);
      },
      translated("no clusters; the first publish creates one"));
}

// `what`, `done`: the sentences for --dry-run and for the result.
Result<> put(Session& session, const AppClusterOptions& options, const std::string& what, const std::string& done) {
  return session.change(contract::kPutCluster,
                        {{options.environment, options.application, options.name}, options.description}, what, done);
}

Result<bool> is_there(Session& session, const AppClusterOptions& options) {
  TRY(const auto all, session.list(contract::kListClusters, {options.environment, options.application}));
  return std::ranges::find(all, options.name, &Cluster::name) != all.end();
}

Result<> must_be_there(Session& session, const AppClusterOptions& options) {
  TRY(const bool there, is_there(session, options));
  if (there) return {};
  return fail(Code::not_found,
              translated("cluster {} not found; to list the clusters: config-center app cluster list {}/{}",
                         name_of(options), options.environment, options.application));
}

Result<> create_app_cluster(Session& session, const AppClusterOptions& options) {
  TRY(const bool there, is_there(session, options));
  if (there) {
    return fail(
        Code::already_exists,
        translated("the cluster {} already exists; to change it: config-center app cluster set", name_of(options)));
  }
  // The server would create an application with a mistyped name.
  TRYV(session.call(contract::kReadApplication, {options.application}));
  return put(session, options, translated("add the cluster {}", name_of(options)),
             translated("added the cluster {}\n", name_of(options)));
}

Result<> set_cluster(Session& session, const AppClusterOptions& options) {
  TRYV(must_be_there(session, options));
  return put(session, options, translated("change the cluster {}", name_of(options)),
             translated("changed the cluster {}\n", name_of(options)));
}

Result<> remove_cluster(Session& session, const AppClusterOptions& options) {
  const std::string what = translated("delete the cluster {}", name_of(options));
  TRYV(session.confirm(what));
  return session.change(contract::kDeleteCluster, {options.environment, options.application, options.name}, what,
                        translated("deleted the cluster {}\n", name_of(options)));
}

}  // namespace

void add_app_cluster(CLI::App& app, Session& session) {
  auto options = std::make_shared<AppClusterOptions>();
  CLI::App* group = add_command(app, "cluster", "Manage application clusters (config variants, such as one per site)")
                        ->require_subcommand(1);
  group->footer(
      examples({"config-center app cluster list dev/shop", "config-center app cluster add dev shop beijing"}));
  const auto named = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command->add_option("environment", options->environment, "Environment")->required()->type_name("ENV");
    command->add_option("application", options->application, "Application")->required()->type_name("APP");
    command->add_option("cluster", options->name, "Cluster name")->required()->type_name("CLUSTER");
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List clusters");
  command->add_option("where", options->where, "environment[/application]; default: all")->type_name("WHERE");
  command->footer(examples({"config-center app cluster list", "config-center app cluster list dev/shop"}));
  on_run(*command, session, [&session, options] { return list_clusters(session, *options); });

  command = named("add", "Add a cluster");
  command->add_option("--description", options->description, "Description of the cluster")->type_name("TEXT");
  add_emergency(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center app cluster add dev shop beijing --description \"the site in Beijing\""}));
  on_run(*command, session, [&session, options] { return create_app_cluster(session, *options); });

  command = named("set", "Change a cluster's description");
  command->add_option("--description", options->description, "Description of the cluster")
      ->required()
      ->type_name("TEXT");
  add_dry_run(*command, session);
  command->footer(examples({"config-center app cluster set dev shop beijing --description \"the second site\""}));
  on_run(*command, session, [&session, options] { return set_cluster(session, *options); });

  command = named("delete", "Delete a cluster that has no configs");
  add_yes(*command, session);
  add_emergency(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center app cluster delete dev shop beijing --yes"}));
  on_run(*command, session, [&session, options] { return remove_cluster(session, *options); });
}

}  // namespace cc::cli
