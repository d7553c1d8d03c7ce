#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/releases/transfer/move/move.h"
#include "cli/releases/transfer/move/move_access.h"
#include "cli/releases/transfer/move/move_configs.h"
#include "cli/releases/transfer/move/move_mappings.h"
#include "cli/releases/transfer/move/move_run.h"
#include "cli/releases/transfer/verify_import.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "client/importers/nacos_server.h"
#include "contract/configs/configs.h"
#include "contract/configs/imports.h"
#include "contract/places/environments.h"

namespace cc::cli {
namespace {

Result<> check_move_options(const Session& session, const ImportOptions& options) {
  if (options.drafts || options.diff || options.change_request.is_given() || options.by_application ||
      options.in_parts || session.no_wait || !options.formats.empty() || !options.selection.include.empty()) {
    return wrong_usage(
        translated("a plan cannot be used with --draft, --diff, --change-request, --by-application, --in-parts, "
                   "--no-wait, --format or --include"));
  }
  return {};
}

// Before the first change, and not after half of them.
Result<> check_rules_of_targets(MoveRun& run) {
  if (!run.session.emergency.empty()) return {};
  TRY(const auto all, run.session.list(contract::kListEnvironments));
  for (const contract::EnvironmentNow& here : all) {
    for (const auto& [name, planned] : run.plan.environments) {
      if (planned.to != here.name || (here.approvals == 0 && !here.frozen_until)) continue;
      return fail(Code::conflict,
                  translated("{} needs approvals or is frozen, and a migration does not open change requests; nothing "
                             "was changed. Have the plan reviewed, and add --emergency REASON",
                             here.name));
    }
  }
  return {};
}

void select_configs(MoveRun& run, MovedEnvironment& environment) {
  std::map<std::string, std::string> sources;
  std::erase_if(environment.old.configs, [&](const importers::Config& each) {
    environment.listed.insert(environment.key_of(each).to_string());
    if (is_excluded(run.plan, each)) return true;
    const bool has_shared_name =
        run.plan.kind == importers::Kind::apollo && each.source.starts_with(run.plan.shared_application + "+");
    const std::string fault =
        has_shared_name ? translated("all applications would read these configs here: add them to `exclude`")
        : run.plan.applications.contains(each.application)
            ? fault_of(each, environment.name, sources)
            : translated(
                  "the plan does not include the application {}: add it to `applications`, or its configs to `exclude`",
                  each.application);
    sources.emplace(each.path(), each.source);
    if (!fault.empty()) run.report.problems[fault].insert(each.source);
    return !fault.empty();
  });
}

Result<> read_environment_here(Session& session, MovedEnvironment& environment) {
  TRY(const auto configs, session.list(contract::kListConfigs, {{environment.name}}));
  for (const contract::Config& each : configs)
    environment.md5s.emplace(each.key, each.md5);
  TRY(const auto imported, session.list(contract::kListMigratedConfigs, {environment.name}));
  for (const MigratedConfig& each : imported)
    environment.imported.emplace(each.key, each);
  return {};
}

// Reads both sides, and then changes this one.
class WholeMove {
 public:
  WholeMove(MoveRun& run, const importers::Options& credentials, NameMappings mappings)
      : run_(run), credentials_(credentials), mappings_(run, std::move(mappings)) {}

  Result<> prepare() {
    const importers::MovePlan& plan = run_.plan;
    TRYV(check_rules_of_targets(run_));
    TRY(existing_, names_here(run_.session, contract::kListEnvironments));
    for (const auto& [name, planned] : plan.environments) {
      if (planned.to.empty()) continue;
      const Waiting waiting(translated("reading {}", visible(name)));
      MovedEnvironment environment{.name = planned.to, .description = planned.description};
      TRY(environment.old, importers::list_environment(plan, name, credentials_, mappings_.after()));
      select_configs(run_, environment);
      if (existing_.contains(planned.to)) TRYV(read_environment_here(run_.session, environment));
      TRYV(mappings_.check(environment));
      environments_.emplace(planned.to, std::move(environment));
    }
    if (plan.kind != importers::Kind::nacos || plan.users.empty()) return {};
    TRY(importers::NacosServer server, importers::NacosServer::connect(credentials_));
    TRY(importers::NacosAccounts accounts, server.accounts());
    password_hashes_ = std::move(accounts.password_hashes);
    return {};
  }

  Result<> print_addresses() const {
    Table table(columns({"SOURCE", "CONFIG"}));
    boost::json::array configs;
    for (const auto& [name, environment] : environments_) {
      for (const importers::Config& each : environment.old.configs) {
        table.add({each.source, environment.key_of(each).to_string()});
        configs.push_back({{"source", each.source}, {"key", environment.key_of(each).to_string()}});
      }
    }
    boost::json::object json = run_.report.json();
    json["configs"] = std::move(configs);
    return run_.session.print(
        json, [&] { return table.to_text() + run_.report.text() + translated("nothing was changed") + "\n"; });
  }

  // An application is locked before its configs come.
  Result<> change() {
    for (const auto& [name, environment] : environments_) {
      const EnvironmentChange created{.name = environment.name, .description = environment.description};
      TRY(const bool exists, run_.create("environment/" + environment.name, existing_.contains(environment.name),
                                         run_.by(contract::kPutEnvironment, created)));
      if (!exists) {
        return fail(Code::not_found, translated("the environment {} is missing here: remove it from `to` in the plan, "
                                                "or restore everything that was deleted with --force",
                                                visible(environment.name)));
      }
    }
    TRYV(move_owners(run_, password_hashes_, environments_));
    TRYV(mappings_.apply());
    for (const auto& [name, environment] : environments_) {
      TRYV(move_client_access(run_, environment));
      TRYV(move_configs(run_, environment));
    }
    return {};
  }

 private:
  MoveRun& run_;
  const importers::Options& credentials_;
  MappingMove mappings_;
  std::set<std::string> existing_;  // the environments here
  MovedEnvironments environments_;
  std::map<std::string, std::string> password_hashes_;
};

Result<Verification> verify_plan(const MoveRun& run, const importers::Options& credentials) {
  std::vector<MovedSource> sources;
  std::vector<std::string> left_behind;
  for (const auto& [name, planned] : run.plan.environments) {
    if (planned.to.empty()) {
      left_behind.push_back(run.plan.kind == importers::Kind::nacos ? planned.nacos_namespace : name);
      continue;
    }
    MovedSource& moved = sources.emplace_back();
    moved.option = run.options.source;
    if (!planned.admin_service.empty()) moved.option.server = planned.config_service;
    moved.source = {.kind = run.plan.kind,
                    .options = importers::options_for(run.plan, name, credentials),
                    .exclude = run.plan.exclude};
  }
  return verify_move(run.session, sources, left_behind);
}

// The move stays, whatever the verification finds.
Result<int> finish_move(const MoveRun& run, const importers::Options& credentials) {
  Result<Verification> verification = verify_plan(run, credentials);
  boost::json::object json = run.report.json();
  if (verification) json["verification"] = verification->json;
  TRYV(run.session.print(json, [&] { return run.report.text() + (verification ? verification->text : ""); }));
  if (!verification)
    return fail(std::move(verification).error().with_context(translated("the migration is not verified")));
  if (!run.report.problems.empty())
    return fail(Code::conflict,
                translated("the migration is not complete: review what was not moved, then run it again"));
  return verification->equal ? 0 : 1;
}

}  // namespace

Result<int> carry_out_move(Session& session, ImportOptions options) {
  TRY(const std::string text, read_file(options.from));
  auto read = importers::read_plan(text, options.from);
  if (!read) return wrong_usage(std::move(read).error());
  TRYV(check_move_options(session, options));
  importers::MovePlan& plan = *read;
  plan.exclude.insert(plan.exclude.end(), options.source.exclude.begin(), options.source.exclude.end());
  options.source.kind = plan.product();
  options.source.shared_application = plan.shared_application;
  if (options.source.user.empty()) options.source.user = plan.user;
  importers::Options credentials{.url = plan.server, .target = import_target_of(session, {})};
  TRYV(add_credentials(options.source, credentials));

  MoveRun run{.session = session, .options = options, .plan = plan};
  if (options.only_verify) return finish_move(run, credentials);
  TRYV(run.marks.load());
  TRY(NameMappings mappings, credentials.target.mappings());
  WholeMove whole(run, credentials, std::move(mappings));
  TRYV(whole.prepare());
  if (session.dry_run) {
    TRYV(whole.print_addresses());
    return run.report.problems.empty() ? 0 : 1;
  }
  Result<> changed = whole.change();
  Result<> stored = run.marks.store();
  if (changed && stored) return finish_move(run, credentials);
  fmt::print(stderr, "{}", run.report.text());
  return fail(std::move(changed ? stored : changed)
                  .error()
                  .with_advice(translated("\nThe migration stopped. Run it again to continue")));
}

}  // namespace cc::cli
