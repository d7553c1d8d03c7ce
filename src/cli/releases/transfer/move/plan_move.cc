#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/releases/transfer/move/move.h"
#include "cli/releases/transfer/move/move_access.h"
#include "cli/releases/transfer/move/move_run.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "client/importers/move/proposal.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/places/applications.h"
#include "contract/places/environments.h"

namespace cc::cli {
namespace {

using importers::MovePlan;

Result<> check_plan_options(const ImportOptions& options) {
  const SourceOption& source = options.source;
  if ((source.kind != "apollo" && source.kind != "nacos") || !is_server_url(options.from))
    return wrong_usage(translated("--plan needs the URL of a running Apollo or Nacos"));
  const bool has_all_environments = source.kind == "nacos" || !source.user.empty();
  if (has_all_environments && !(options.where.empty() && source.environment.empty()))
    return wrong_usage(translated(
        "the plan covers all environments: choose their targets in it, not with --to and --source-environment"));
  if (!has_all_environments && options.where.empty() && source.environment.empty())
    return wrong_usage(translated(
        "for the Apollo portal, add --user with a super administrator; for a config service, add --to ENVIRONMENT"));
  std::error_code unreadable;
  if (!options.force && std::filesystem::exists(options.plan, unreadable))
    return fail(Code::already_exists,
                translated("{} exists, and may have your edits: choose another name, or add --force", options.plan));
  return {};
}

struct EnvironmentSize {
  std::size_t configs = 0, drafts = 0, gray_releases = 0;
};

// Reads each config, so that the plan can name what cannot come along.
Result<EnvironmentSize> survey_environment(MovePlan& plan, const std::string& name,
                                           const importers::Options& credentials, const NameMappings& mappings) {
  TRY(importers::OldEnvironment old, importers::list_environment(plan, name, credentials, mappings));
  std::erase_if(old.configs, [&](const importers::Config& each) { return is_excluded(plan, each); });
  EnvironmentSize size;
  std::map<std::string, std::string> sources;
  Progress progress(translated("{}: configs", visible(name)), old.configs.size());
  for (std::size_t first = 0; first < old.configs.size(); first += kConfigsInBatch) {
    const auto part = std::span(old.configs).subspan(first, std::min(kConfigsInBatch, old.configs.size() - first));
    std::vector<importers::Config> batch(part.begin(), part.end());
    TRYV(old.read(batch, [](const importers::Config&) { return false; }));
    for (const importers::Config& each : batch) {
      const auto leave = [&](const std::string& why) {
        plan.left_behind.emplace_back(translated("{}: {}", name + " " + each.source, why));
      };
      size.configs += each.is_released ? 1 : 0;
      size.drafts += each.draft ? 1 : 0;
      size.gray_releases += each.grays ? each.grays->size() : 0;
      for (const Error& why : each.left_behind)
        leave(translated_error(why));
      if (const std::string fault = fault_of(each, plan.environments.at(name).to, sources); !fault.empty())
        leave(fault);
      if (each.secret && each.encrypted_data_key.empty() && !old.access[each.application].needs_credential)
        leave(translated("reading it without a login. It becomes a secret config, so its clients need an access key"));
      if (each.content.size() > Limits{}.content)
        leave(translated("its size is {}; set server.max_content on the nodes to at least that",
                         format_size(each.content.size())));
      sources.emplace(each.path(), each.source);
    }
    progress.advance(batch.size());
  }
  return size;
}

Result<> remark_on_taken_names(Session& session, const ImportMarks& marks, MovePlan& plan) {
  const auto remark_on = [&](auto& planned, const std::string& kind, const std::set<std::string>& here) {
    for (auto& [name, each] : planned) {
      if (each.existing || !here.contains(name) || is_claimed(marks, kind, name)) continue;
      const std::string why = translated(
          "the name is taken here. If it is the same user or team, add `existing: true` in the plan; otherwise remove "
          "it there");
      each.remarks.emplace_back(why);
      plan.left_behind.emplace_back(translated("{}: {}", name, why));
    }
  };
  TRY(const std::set<std::string> users, names_here(session, contract::kListUsers));
  remark_on(plan.users, "user", users);
  TRY(const std::set<std::string> teams, names_here(session, contract::kListTeams));
  remark_on(plan.teams, "team", teams);
  TRY(const std::set<std::string> applications, names_here(session, contract::kListApplications));
  for (auto& [name, each] : plan.applications) {
    if (applications.contains(name))
      each.remarks.emplace_back(
          translated("It exists here. The migrated roles and access keys also apply to its other configs."));
  }
  return {};
}

std::string next_command(const ImportOptions& options) {
  const SourceOption& source = options.source;
  std::string command = "config-center apply " + options.plan;
  if (source.kind == "nacos" && !source.password.file.empty()) command += " --password-file " + source.password.file;
  if (!source.token_file.empty()) command += " --token-file " + source.token_file;
  if (!source.ca_file.empty()) command += " --source-ca-file " + source.ca_file;
  return command;
}

}  // namespace

Result<int> plan_move(Session& session, const ImportOptions& options) {
  TRYV(check_plan_options(options));
  ImportMarks marks(session, options.source.kind);
  TRYV(marks.load());
  TRY(const std::set<std::string> environments, names_here(session, contract::kListEnvironments));
  TRY(const importers::Options source,
      importer_options(options.source, options.from, import_target_of(session, {.environment = options.where})));
  TRY(const NameMappings mappings, source.target.mappings());
  MovePlan plan;
  {
    const Waiting waiting(translated("reading {}", visible(options.from)));
    TRY(plan, options.source.kind == "nacos" ? importers::propose_nacos_move(source, mappings, environments)
                                             : importers::propose_apollo_move(source, options.source.server));
  }
  plan.exclude.insert(plan.exclude.end(), options.source.exclude.begin(), options.source.exclude.end());
  TRYV(remark_on_taken_names(session, marks, plan));

  Table table(columns({"SOURCE", "ENVIRONMENT", "CONFIGS", "DRAFTS", "GRAY RELEASES"}));
  boost::json::array listed, left_behind;
  for (auto& [name, each] : plan.environments) {
    if (each.to.empty()) {
      table.add({name, translated("stays behind"), "", "", ""});
      continue;
    }
    TRY(const EnvironmentSize size, survey_environment(plan, name, source, importers::mappings_after(plan, mappings)));
    each.remarks.emplace_back(
        translated("configs: {}, drafts: {}, gray releases: {}", size.configs, size.drafts, size.gray_releases));
    table.add(cells(name, environments.contains(each.to) ? each.to : translated("{} (new)", each.to), size.configs,
                    size.drafts, size.gray_releases));
    listed.push_back({{"source", name}, {"to", each.to}, {"configs", size.configs}});
  }
  for (const ErrorValue& each : plan.left_behind)
    left_behind.emplace_back(translated_phrase(each));
  TRYV(write_output_file(options.plan, importers::write_plan(plan, translated_phrase)));
  TRYV(session.print({{"plan", options.plan}, {"environments", listed}, {"left_behind", left_behind}}, [&] {
    return table.to_text() +
           translated("applications: {}, teams: {}, users: {}; nothing was changed\n", plan.applications.size(),
                      plan.teams.size(), plan.users.size()) +
           translated("Review and edit {}; what stays behind is listed at the end. Then run: {}\n", options.plan,
                      next_command(options));
  }));
  return 0;
}

}  // namespace cc::cli
