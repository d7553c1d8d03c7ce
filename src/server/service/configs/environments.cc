#include "server/service/configs/environments.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/environment_colors.h"
#include "model/gray.h"
#include "model/name_check.h"
#include "server/service/access/teams.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/lint_and_schema_policy.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/history_source.h"
#include "server/service/configs/promotion_selection.h"
#include "server/service/gray/gray.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"
#include "store/sealing/sealed_values_in_text.h"
#include "store/state/apply/environment_change.h"
#include "store/state/apply/errors.h"

namespace cc::service {
namespace {

std::string path_of(const Cluster& cluster) {
  return fmt::format("{}/{}/{}", cluster.environment, cluster.application, cluster.name);
}
std::string path_of(const ClusterName& cluster) {
  return fmt::format("{}/{}/{}", cluster.environment, cluster.application, cluster.name);
}

constexpr std::uint32_t kLastOrder = 1'000'000;

// The sort key of an environment in lists.
std::string place_in_list(const Environment& environment) {
  return fmt::format("{:07} {}", environment.order == 0 ? kLastOrder + 1 : environment.order, environment.name);
}

Result<> check_look(const EnvironmentChange& change) {
  if (change.order && *change.order > kLastOrder)
    return fail(errors::InvalidEnvironmentOrder{.order = *change.order, .last = kLastOrder});
  if (change.color && !change.color->empty() && !is_environment_color(*change.color)) {
    return fail(errors::InvalidEnvironmentColor{.color = *change.color, .colors = kEnvironmentColors});
  }
  return {};
}

// Also looks up the offsets of its time zone.
Result<> check_freeze(Context& context, Freeze& freeze) {
  const Wall now = context.clock.wall();
  TRYV(check_text(context.limits, freeze.reason, "reason of a freeze time"));
  TRYV(check_label(freeze.reason, "reason of a freeze time"));
  if (freeze.weekly) {
    TRY(freeze.weekly->offsets, utc_offsets(freeze.weekly->zone, now));
  } else if (freeze.until <= freeze.from) {
    return fail(errors::FreezeTimeEmpty{.from = format_time(freeze.from), .until = format_time(freeze.until)});
  } else if (freeze.until <= now) {
    return fail(errors::FreezeTimeInPast{.until = format_time(freeze.until)});
  }
  return {};
}

Result<> check_rule_of_steps(const Context& context, const EnvironmentChange& change) {
  for (const std::string& application : change.exempt.value_or(std::vector<std::string>()))
    TRYV(check_name(application, "application", context.limits.name));
  if (!change.steps || !change.steps->to) return {};
  GrayChange gray{.key = {}, .name = {}, .steps = change.steps->to->with_promotion()};
  return prepare_steps(context, GraySteps(), gray);
}

Result<> check_approvals_and_freezes(Context& context, EnvironmentChange& change) {
  constexpr std::uint64_t kMaxApprovals = 10;
  if (change.approvals > kMaxApprovals)
    return fail(errors::InvalidApprovalCount{.approvals = *change.approvals, .limit = kMaxApprovals});
  if (change.freezes) {
    for (Freeze& freeze : *change.freezes)
      TRYV(check_freeze(context, freeze));
  }
  for (Freeze& freeze : change.more_freezes)
    TRYV(check_freeze(context, freeze));
  return {};
}

Task<Result<std::vector<Environment>>> environments_of(Context& context, const Call& call) {
  return query_state(context, call, Work::query, [](const state::Queries& queries) { return queries.environments(); });
}

Task<Result<std::optional<Environment>>> find_environment(Context& context, const Call& call, const std::string& name) {
  CO_TRY(const auto all, co_await environments_of(context, call));
  const auto at = std::ranges::find(all, name, &Environment::name);
  co_return at == all.end() ? std::nullopt : std::optional(*at);
}

Task<Result<std::optional<Application>>> find_application(Context& context, const Call& call, const std::string& name) {
  auto found = co_await query_state(context, call, Work::query,
                                    [&](const state::Queries& queries) { return queries.application(name); });
  if (found) co_return *std::move(found);
  if (found.error().code == Code::not_found) co_return std::nullopt;
  co_return fail(std::move(found).error());
}

Task<Result<std::optional<Cluster>>> find_cluster(Context& context, const Call& call, const ClusterName& cluster) {
  CO_TRY(const auto all, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.clusters(cluster.environment, cluster.application);
         }));
  const auto at = std::ranges::find(all, cluster.name, &Cluster::name);
  co_return at == all.end() ? std::nullopt : std::optional(*at);
}

Result<> check_cluster(const ClusterName& cluster, const Limits& limits) {
  TRYV(check_name(cluster.environment, "environment", limits.name));
  TRYV(check_name(cluster.application, "application", limits.name));
  return check_name(cluster.name, "cluster", limits.name);
}

// Whether releases or audit records of a deleted application with this name can still be read. Its deletion has the
// newest of its audit records.
Task<Result<bool>> has_history(Context& context, const Call& call, const std::string& name) {
  CO_TRY(const bool published, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.has_releases(name);
         }));
  if (published) co_return true;
  const AuditFilter deletion{
      .action = std::string(to_string(AuditAction::application_delete)), .target = name, .outcome = "done"};
  CO_TRY(const auto found, co_await query_history(context, call, Work::query, [&](const HistorySource& source) {
           return source.audit(deletion, {.limit = 1});
         }));
  co_return !found.value.items.empty();
}

// For a caller without permission for the application. With the permission for its new team, the caller may
// create it, but not change an existing one, and not get access to the history of a deleted one.
Task<Result<>> authorize_new_application(Context& context, const Call& call, const log::PutApplication& what) {
  bool was_deleted = false;
  if (call.caller->may_throughout(Permission::manage_applications,
                                  {.environment = {}, .application = what.name(), .team = what.team()})) {
    CO_TRYV(check_new_name(what.name(), "application", context.limits.name));
    CO_TRY(const auto there, co_await find_application(context, call, what.name()));
    if (!there) {
      CO_TRY(was_deleted, co_await has_history(context, call, what.name()));
      if (!was_deleted) co_return Result<>();
    }
  }
  auto refused = authorize(context, call, Permission::manage_applications, AuditAction::application_put, what.name(),
                           "", what.name());
  if (!was_deleted) co_return refused;
  co_return fail(errors::ApplicationNameHasHistory{.name = what.name()});
}

// All applications read the shared one, and the administrators of its team may publish there. So creating it in a
// team, or changing its team, requires the permission for all applications.
Result<> authorize_shared_application(Context& context, const Call& call, const ApplicationChange& change) {
  if (change.name != context.directory->policy().shared_application) return {};
  const identity::ApplicationTeams& teams = *context.directory->application_teams();
  const auto at = teams.find(change.name);
  const std::string team = at == teams.end() ? std::string() : at->second;
  if (change.team.value_or(team) == team) return {};
  return authorize(context, call, Permission::manage_applications, AuditAction::application_put, change.name);
}

// Apollo's clients find `shop` also as `SHOP`, so a new application with that name would take them over.
Result<> authorize_other_capitals(Context& context, const Call& call, const std::string& name) {
  const std::string other(context.directory->application_named(name));
  if (other.empty() || other == name) return {};
  return authorize(context, call, Permission::manage_applications, AuditAction::application_put, name, "", other);
}

// An application takes the rules and the members of its team. So it leaves or joins one only with the permission for
// all applications of that team.
Result<> authorize_change_of_team(Context& context, const Call& call, const ApplicationChange& change) {
  const std::string before(call.caller->team_of(change.name));
  const std::string after = change.team.value_or(before);
  if (before == after) return {};
  for (const std::string* team : {&before, &after}) {
    if (team->empty()) continue;
    TRYV(authorize_for_team(context, call, Permission::manage_applications, AuditAction::application_put, change.name,
                            *team));
  }
  return {};
}

// Whether the caller may see an environment or an application, with its rules. "": any.
bool may_see_place(const Call& call, std::string_view environment, std::string_view application = {}) {
  return call.caller->may_somewhere(Permission::read, environment, application) ||
         call.caller->may_somewhere(Permission::inspect, environment, application);
}

Result<> put_config_teams(const Context& context, const std::string& application, const ConfigTeams& teams,
                          log::PutApplication& into) {
  for (const auto& [config, team] : teams) {
    TRYV(check_config_name(config));
    if (!team.empty()) {
      if (application != context.directory->policy().shared_application)
        return fail(errors::ConfigTeamOutsideSharedApplication{.name = application});
      TRYV(check_name(team, "team", context.limits.name));
    }
    log::PutApplication::ConfigTeam& added = *into.add_config_teams();
    added.set_config(config);
    added.set_team(team);
  }
  return {};
}

// It is like a role for all callers, so it needs the permission to grant one.
Result<> put_anonymous_read(Context& context, const Call& call, const std::map<std::string, bool>& environments,
                            log::PutApplication& into) {
  for (const auto& [environment, open] : environments) {
    TRYV(check_name(environment, "environment", context.limits.name));
    const Scope of_new{.environment = environment, .application = {}, .team = into.team()};
    if (!into.create_only() || !call.caller->may_throughout(Permission::manage_users, of_new))
      TRYV(authorize(context, call, Permission::manage_users, AuditAction::application_put, into.name(), environment,
                     into.name()));
    *(open ? into.add_open_in() : into.add_close_in()) = environment;
  }
  return {};
}

// Every logged-in user may list them: the result contains only items that the caller may read. Anonymous callers need
// the permission to read.
Result<> authorize_list(Context& context, const Call& call, AuditAction action) {
  if (call.caller->kind != identity::Caller::Kind::anonymous || call.caller->may_somewhere(Permission::read)) return {};
  return authorize(context, call, Permission::read, action, "");
}

Result<> check_environment_change(Context& context, const Call& call, EnvironmentChange& change) {
  TRYV(authorize(context, call, Permission::manage_environments, AuditAction::environment_put, change.name,
                 change.name));
  TRYV(check_new_name(change.name, "environment", context.limits.name));
  if (change.description) TRYV(check_text(context.limits, *change.description, "description"));
  TRYV(check_look(change));
  if (change.refuse_warnings) TRYV(check_refused_warnings(*change.refuse_warnings));
  return prepare_change_rules(context, change);
}

struct ConfigToCopy {
  view::PackedPtr source;
  ContentPolicy policy;  // of the copy
};

Result<std::vector<ConfigToCopy>> configs_to_copy(const Context& context, const std::string& from,
                                                  const std::string& to) {
  std::vector<ConfigToCopy> all;
  std::uint64_t size = 0;
  for (view::PackedPtr& each : published_below(context, from + "/")) {
    size += each->content_size();
    ConfigKey key = ConfigKey::of(parts_of(each->key()));
    const bool secret = is_secret(context, key);
    key.environment = to;
    all.push_back({std::move(each), content_policy(context, key, secret || is_secret(context, key))});
  }
  if (size <= context.limits.transfer) return all;
  return fail(
      errors::EnvironmentTooLargeToCopy{.size = format_size(size), .limit = format_size(context.limits.transfer)});
}

// Blocks. If the source has secrets that the caller may not see, it only sets `hidden`.
Result<> put_copy(const Call& call, const sealing::Keyring* keyring, const ConfigToCopy& config, const Deadline& until,
                  log::PublishConfigs::One& into, std::optional<ConfigKey>& hidden) {
  const ReleasePtr source = config.source->unpack();
  const ContentPolicy& policy = config.policy;
  std::string content = open_for_check(call, *source);
  const bool has_values = keyring != nullptr && sealing::has_sealed_values(content);
  if ((source->secret || has_values) && !try_open(call, source->key_text, source->version)) {
    hidden = source->key;
    return {};
  }
  if (has_values) content = sealing::move_values(*keyring, source->key, content, policy.key, "");
  TRY(CheckedContent sums, check_content(policy, source->format, content, source->key_text, until));
  sums.md5 = md5_hex(content);
  sums.sha256 = sha256_hex(content);
  put(policy.key, *into.mutable_key());
  put_type(*source, into);
  into.set_secret(policy.secret);
  into.set_flags(source->flags);
  put_warnings(policy.secret, sums.warnings, into);
  put_content(keyring, policy.key, policy.secret, std::move(content), std::move(sums), into);
  return {};
}

// Fills in the command, and `copy` as a preview.
Task<Result<>> plan_copy(Context& context, const Call& call, const contract::EnvironmentToCopy& wanted,
                         log::PutEnvironment& into, EnvironmentCopy& copy) {
  copy = {};
  copy.revision = context.view.revision();
  CO_TRY(const auto configs, configs_to_copy(context, wanted.from, wanted.created.name));
  state::put(wanted.created, into);
  into.set_create_only(true);
  log::PublishConfigs& publishing = *into.mutable_configs();
  publishing.set_comment("Copied from " + wanted.from);
  log::PublishConfigs::Read& read = *publishing.add_reads();
  read.set_text(wanted.from + "/");
  read.set_prefix(true);
  read.set_revision(wanted.previewed.value_or(copy.revision));
  for (const ConfigToCopy& each : configs) {
    copy.configs.push_back(each.policy.key.to_string());
    const GrayReleases* const gray = each.source->gray();
    if (gray != nullptr && !gray->contents().empty()) copy.with_gray_releases.emplace_back(each.source->key());
  }
  std::optional<ConfigKey> hidden;
  const Result<> checked =
      co_await on_worker(context, call, Work::parse, [&, keyring = context.keyring](const Deadline& until) -> Result<> {
        for (const ConfigToCopy& each : configs) {
          TRYV(check_in_time(until));
          TRYV(put_copy(call, keyring.get(), each, until, *publishing.add_configs(), hidden));
          if (hidden) break;
        }
        return {};
      });
  if (hidden) CO_TRYV(authorize(context, call, Permission::reveal, AuditAction::environment_put, *hidden));
  co_return checked;
}

// Adds the removal of each published config of the application.
Task<Result<>> put_removals(Context& context, const Call& call, const std::string& application,
                            log::PublishConfigs& into) {
  into.set_comment("The application was deleted");
  CO_TRY(const auto environments, co_await environments_of(context, call));
  for (const Environment& environment : environments) {
    for (const view::PackedPtr& each : published_below(context, fmt::format("{}/{}/", environment.name, application))) {
      const ConfigKey key = ConfigKey::of(parts_of(each->key()));
      CO_TRYV(authorize(context, call, Permission::remove, AuditAction::application_delete, key));
      log::PublishConfigs::One& one = *into.add_configs();
      put(key, *one.mutable_key());
      one.set_remove(true);
    }
  }
  co_return Result<>{};
}

Task<Result<>> add_configs_in_use(Context& context, const Call& call, contract::DeletedApplication& preview) {
  std::vector<std::string> keys;
  for (const contract::Dependent& each : preview.dependents) {
    if (each.kind == "config") keys.push_back(each.name);
  }
  if (keys.empty()) co_return Result<>{};
  CO_TRY(const InstanceCounts counts, co_await count_instances(context, call, std::move(keys)));
  for (const InstanceCount& each : counts.items) {
    if (preview.in_use.empty() || preview.in_use.back().key != each.key) preview.in_use.push_back({.key = each.key});
    preview.in_use.back().instances += each.states.total();
  }
  preview.may_have_more_instances = counts.may_lack_instances();
  co_return Result<>{};
}

}  // namespace

Result<> prepare_change_rules(Context& context, EnvironmentChange& change) {
  TRYV(check_approvals_and_freezes(context, change));
  return check_rule_of_steps(context, change);
}

Task<Result<Page<Environment>>> list_environments(Context& context, const Call& call, PageRequest page) {
  CO_TRYV(authorize_list(context, call, AuditAction::environment_list));
  CO_TRY(auto all, co_await environments_of(context, call));
  std::ranges::sort(all, {}, place_in_list);
  co_return page_by_name(all, page, place_in_list,
                         [&](const Environment& one) { return may_see_place(call, one.name); });
}

Task<Result<std::vector<state::RulesOfApplications>>> list_rules_of_teams(Context& context, const Call& call) {
  const state::Visible readable = [caller = call.caller](const ConfigKey& key) {
    return caller->may_somewhere(Permission::read, key.environment, key.application);
  };
  co_return co_await query_state(context, call, Work::query,
                                 [&](const state::Queries& queries) { return queries.rules_of_teams(readable); });
}

Task<Result<Environment>> read_environment(Context& context, const Call& call, std::string name) {
  if (!may_see_place(call, name))
    CO_TRYV(authorize(context, call, Permission::read, AuditAction::environment_read, name, name));
  CO_TRY(const auto found, co_await find_environment(context, call, name));
  if (!found) co_return fail(errors::UnknownEnvironment{.name = name});
  co_return *found;
}

// The three functions below return the item after the change. If it was deleted in the meantime, or if the query fails,
// they return the given values, because the change was successful.

Task<Result<PutResult<Environment>>> put_environment(Context& context, const Call& call, EnvironmentChange change) {
  CO_TRYV(check_environment_change(context, call, change));
  log::Command command;
  state::put(change, *command.mutable_put_environment());
  const Environment given = state::changed_by(
      command.put_environment(),
      {.name = change.name, .created = context.clock.wall(), .freezes = change.freezes.value_or(change.more_freezes)});
  CO_TRY(const CommitResult done, co_await propose_done(context, call, std::move(command)));
  const auto now = co_await find_environment(context, call, change.name);
  co_return PutResult<Environment>{
      .item = now ? now->value_or(given) : given, .created = done.created, .repeated = done.repeated};
}

Task<Result<EnvironmentCopy>> copy_environment(Context& context, const Call& call, contract::EnvironmentToCopy wanted) {
  const std::string& name = wanted.created.name;
  CO_TRYV(check_environment_change(context, call, wanted.created));
  CO_TRYV(authorize(context, call, Permission::publish, AuditAction::environment_put, name, name));
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::environment_put, name, wanted.from));
  CO_TRYV(co_await read_environment(context, call, wanted.from));
  EnvironmentCopy copy;
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    log::Command command;
    CO_TRYV(co_await plan_copy(context, call, wanted, *command.mutable_put_environment(), copy));
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  if (call.dry_run) co_return copy;
  copy.revision = outcome->revision();
  copy.repeated = outcome->repeated_request();
  co_return copy;
}

Task<Result<CommitResult>> delete_environment(Context& context, const Call& call, std::string name) {
  CO_TRYV(authorize(context, call, Permission::manage_environments, AuditAction::environment_delete, name, name));
  CO_TRYV(check_name(name, "environment", context.limits.name));
  log::Command command;
  command.mutable_delete_environment()->set_name(name);
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<Page<Application>>> list_applications(Context& context, const Call& call, PageRequest page) {
  CO_TRYV(authorize_list(context, call, AuditAction::application_list));
  // Filtered before the page is cut: its cursor contains the last name.
  const auto visible = [&](const std::string& name) { return may_see_place(call, "", name); };
  co_return co_await query_state(context, call, Work::query,
                                 [&](const state::Queries& queries) -> Result<Page<Application>> {
                                   TRY(Page<Application> found, queries.applications(page, visible));
                                   TRYV(queries.add_last_changes(found.items, [&](const ConfigKey& place) {
                                     return call.caller->may(Permission::read, place.environment, place.application);
                                   }));
                                   return found;
                                 });
}

Task<Result<Application>> read_application(Context& context, const Call& call, std::string name) {
  if (!may_see_place(call, "", name))
    CO_TRYV(authorize(context, call, Permission::read, AuditAction::application_read, name, "", name));
  CO_TRY(const auto found, co_await find_application(context, call, name));
  if (!found) co_return fail(errors::UnknownApplication{.name = name});
  co_return *found;
}

Task<Result<PutResult<Application>>> put_application(Context& context, const Call& call, ApplicationChange change) {
  log::Command command;
  auto& what = *command.mutable_put_application();
  what.set_name(change.name);
  if (change.team) what.set_team(*change.team);
  if (change.description) what.set_description(*change.description);
  CO_TRYV(authorize_shared_application(context, call, change));
  if (!call.caller->may(Permission::manage_applications, "", change.name)) {
    CO_TRYV(co_await authorize_new_application(context, call, what));
    what.set_create_only(true);  // another user may create it before this is committed
  }
  CO_TRYV(authorize_other_capitals(context, call, change.name));
  CO_TRYV(authorize_change_of_team(context, call, change));
  CO_TRYV(check_new_name(change.name, "application", context.limits.name));
  if (!what.team().empty()) CO_TRYV(check_new_name(what.team(), "team", context.limits.name));
  CO_TRYV(check_text(context.limits, what.description(), "description"));
  if (change.readers) {
    for (const std::string& reader : *change.readers)
      CO_TRYV(lint::parse_reader(reader));
    what.set_readers(fmt::format("{}", fmt::join(*change.readers, ",")));
  }
  if (change.config_teams) CO_TRYV(put_config_teams(context, change.name, *change.config_teams, what));
  if (change.anonymous_read) CO_TRYV(put_anonymous_read(context, call, *change.anonymous_read, what));
  const Application given{.name = change.name,
                          .team = what.team(),
                          .description = what.description(),
                          .created = context.clock.wall(),
                          .readers = change.readers.value_or(std::vector<std::string>())};
  CO_TRY(const CommitResult done, co_await propose_done(context, call, std::move(command)));
  const auto now = co_await find_application(context, call, change.name);
  co_return PutResult<Application>{
      .item = now ? now->value_or(given) : given, .created = done.created, .repeated = done.repeated};
}

Task<Result<ApplicationDeletion>> delete_application(Context& context, const Call& call,
                                                     contract::ApplicationToDelete wanted) {
  const std::string& name = wanted.name;
  CO_TRYV(authorize(context, call, Permission::manage_applications, AuditAction::application_delete, name, "", name));
  CO_TRYV(check_name(name, "application", context.limits.name));
  ApplicationDeletion done{{.name = name, .revision = context.view.revision()}};
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    log::Command command;
    log::DeleteApplication& what = *command.mutable_delete_application();
    what.set_name(name);
    if (wanted.previewed) what.set_previewed(*wanted.previewed);
    if (wanted.with_configs) CO_TRYV(co_await put_removals(context, call, name, *what.mutable_configs()));
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  for (const log::Dependent& each : outcome->dependents())
    done.dependents.push_back({each.kind(), each.name(), each.scope(), each.effect()});
  if (call.dry_run) {
    CO_TRYV(co_await add_configs_in_use(context, call, done));
  } else {
    done.revision = outcome->revision();
    done.repeated = outcome->repeated_request();
  }
  co_return done;
}

Task<Result<Page<Cluster>>> list_clusters(Context& context, const Call& call, std::string environment,
                                          std::string application, PageRequest page) {
  CO_TRYV(authorize_list(context, call, AuditAction::cluster_list));
  CO_TRY(auto all, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.clusters(environment, application);
         }));
  const auto name_of = [](const Cluster& one) { return path_of(one); };
  std::ranges::sort(all, {}, name_of);
  co_return page_by_name(all, page, name_of, [&](const Cluster& one) {
    return call.caller->may_somewhere(Permission::read, one.environment, one.application);
  });
}

Task<Result<PutResult<Cluster>>> put_cluster(Context& context, const Call& call, ClusterName cluster,
                                             std::optional<std::string> description) {
  CO_TRYV(authorize(context, call, Permission::manage_applications, AuditAction::cluster_put, path_of(cluster),
                    cluster.environment, cluster.application));
  CO_TRYV(check_cluster(cluster, context.limits));
  CO_TRYV(check_nfc(path_of(cluster), "cluster"));
  if (description) CO_TRYV(check_text(context.limits, *description, "description"));
  log::Command command;
  auto& what = *command.mutable_put_cluster();
  what.set_environment(cluster.environment);
  what.set_application(cluster.application);
  what.set_name(cluster.name);
  if (description) what.set_description(*description);
  const Cluster given{.environment = cluster.environment,
                      .application = cluster.application,
                      .name = cluster.name,
                      .description = what.description(),
                      .created = context.clock.wall()};
  CO_TRY(const CommitResult done, co_await propose_done(context, call, std::move(command)));
  const auto now = co_await find_cluster(context, call, cluster);
  co_return PutResult<Cluster>{
      .item = now ? now->value_or(given) : given, .created = done.created, .repeated = done.repeated};
}

Task<Result<CommitResult>> delete_cluster(Context& context, const Call& call, ClusterName cluster) {
  CO_TRYV(authorize(context, call, Permission::manage_applications, AuditAction::cluster_delete, path_of(cluster),
                    cluster.environment, cluster.application));
  CO_TRYV(check_cluster(cluster, context.limits));
  log::Command command;
  auto& what = *command.mutable_delete_cluster();
  what.set_environment(cluster.environment);
  what.set_application(cluster.application);
  what.set_name(cluster.name);
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
