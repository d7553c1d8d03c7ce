#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/address.h"
#include "cli/administration/application_name_formatter.h"
#include "cli/administration/dependents_output.h"
#include "cli/commands.h"
#include "cli/configs/time_option.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/team_filter.h"
#include "contract/identity/access_keys.h"

namespace cc::cli {
namespace {

struct AccessKeyOptions {
  contract::CreateAccessKeyRequest request;  // with the options that need no conversion
  std::string id, expires, role, issuer;
  std::vector<std::string> claims;  // NAME=VALUE
  bool all_environments = false, no_secrets = false, only_needing_rotation = false;
  ListOptions page;
};

std::string access_key_state(const AccessKey& key) {
  if (key.revoked) return tr("revoked");
  return key.paused ? translate_term("dependent", "paused") : tr("valid");
}

std::string format_rotation_reason(const std::string& reason) {
  if (reason == "creator_left") return tr("its creator has left");
  return reason == "expires_soon" ? tr("expires soon") : reason;
}

std::string format_last_used(const contract::AccessKeyResponse& info) {
  if (info.last_used_at) return format_display_time(*info.last_used_at);
  return info.missing_nodes.empty() ? tr("never") : tr("unknown");
}

// Empty if all nodes have responded.
std::string format_incomplete_usage_warning(const contract::AccessKeyResponse& info) {
  if (info.missing_nodes.empty()) return "";
  return tr("these nodes did not respond and may have seen more recent use: {}", format_list(info.missing_nodes));
}

std::string join_with_commas(const std::vector<std::string>& items) {
  return fmt::format("{}", fmt::join(items, ","));
}

std::string format_workload_rule(const WorkloadIdentityRule& rule) {
  std::string text = rule.issuer;
  for (const auto& [name, values] : rule.claims)
    text += fmt::format(" {}={}", name, fmt::join(values, "|"));
  return text;
}

Result<WorkloadIdentityRule> parse_workload_rule(const AccessKeyOptions& options) {
  WorkloadIdentityRule rule{.issuer = options.issuer, .claims = {}};
  for (const std::string& claim : options.claims) {
    const std::size_t equals = claim.find('=');
    if (equals == std::string::npos)
      return usage_error(tr("\"{}\" is not NAME=VALUE, such as repository=acme/shop", claim));
    rule.claims[claim.substr(0, equals)].push_back(claim.substr(equals + 1));
  }
  return rule;
}

std::vector<std::string> access_key_row(const contract::AccessKeyResponse& info,
                                        const ApplicationNameFormatter& names) {
  const AccessKey& key = info.key;
  std::vector<std::string> applications = key.applications;
  for (std::string& application : applications)
    application = names.display_name(application);
  if (!key.team.empty()) applications.push_back(tr("team {}", key.team));
  return make_row(key.id, key.name, applications.empty() ? tr("all") : join_with_commas(applications),
                  key.environment.empty() ? tr("all") : key.environment, to_string(key.role),
                  key.can_read_secrets ? tr("yes") : tr("no"),
                  key.allowed_ips.empty() ? tr("any") : join_with_commas(key.allowed_ips), access_key_state(key),
                  key.expires_at ? format_display_time(*key.expires_at) : tr("never"), format_last_used(info),
                  key.created_by, format_rotation_reason(info.replace_reason), key.description,
                  info.workload ? format_workload_rule(*info.workload) : "");
}

Result<> list_access_keys(Session& session, const AccessKeyOptions& options) {
  TRY(const auto all_keys, list_for_team(session, contract::kListAccessKeys, {}, options.page));
  api_client::ParsedResponse<std::vector<contract::AccessKeyResponse>> keys{{}, boost::json::array()};
  for (std::size_t i = 0; i < all_keys.size(); ++i) {
    if (options.only_needing_rotation && all_keys[i].replace_reason.empty()) continue;
    keys.push_back(all_keys[i]);
    keys.json.as_array().push_back(all_keys.json.at(i));
  }
  if (!keys.empty() && !keys.front().missing_nodes.empty())
    session.add_notice(format_incomplete_usage_warning(keys.front()));
  return session.print(keys.json, [&] {
    const ApplicationNameFormatter names(session);
    TextTable table(
        translate_table_headers({"ID", "NAME", "APPLICATIONS", "ENVIRONMENT", "ROLE", "SECRETS", "ADDRESSES", "STATE",
                                 "EXPIRES", "LAST USED", "CREATED BY", "REPLACE", "DESCRIPTION", "WORKLOAD"}));
    for (const contract::AccessKeyResponse& key : keys)
      table.add_row(access_key_row(key, names));
    return keys.empty() ? tr("no access keys\n") : render_table(table);
  });
}

// Parses a time, or a duration from now.
Result<Timestamp> parse_expiry(const std::string& text) {
  const Timestamp now = SystemClock().wall_time();
  TRY(const Timestamp time, parse_time_option(text, now, TimeDirection::future));
  if (time <= now) return usage_error(tr("{} is in the past", text));
  return time;
}

Result<> create_access_key(Session& session, const AccessKeyOptions& options) {
  contract::CreateAccessKeyRequest request = options.request;
  const bool all_applications = request.applications.empty() && request.team.empty();
  if (all_applications && options.role.empty())
    return usage_error(tr(
        "specify the applications that the access key can read, or for all of them: --environment ENV --role viewer"));
  if (!options.role.empty()) {
    TRY(request.role, parse_role(options.role));
  }
  const bool needs_scope = !is_installation_key_role(request.role.value_or(Role::viewer));
  if (needs_scope && all_applications && request.environment.empty())
    return usage_error(tr("specify the scope of the role: --environment ENV, an application, or both"));
  if (needs_scope && request.environment.empty() && !options.all_environments)
    return usage_error(tr("specify the environment of the access key: --environment ENV, or --all-environments"));
  if (options.no_secrets) request.can_read_secrets = false;
  if (!options.expires.empty()) {
    TRY(request.expires_at, parse_expiry(options.expires));
  }
  if (!options.claims.empty()) {
    TRY(request.workload, parse_workload_rule(options));
  }
  for (const std::string& application : request.applications)
    warn_if_unknown_application(session, application);
  const ApplicationNameFormatter names(session);
  std::vector<std::string> display_names = request.applications;
  for (std::string& application : display_names)
    application = names.display_name(application);
  const std::string applications =
      request.team.empty() ? join_with_commas(display_names) : tr("the applications of the team {}", request.team);
  if (session.dry_run) {
    return session.validate_and_print_dry_run(contract::kCreateAccessKey, request,
                                              all_applications ? tr("would create an access key for all applications")
                                                               : tr("would create an access key for {}", applications));
  }
  TRY(const auto created, session.call(contract::kCreateAccessKey, request));
  if (created.key.delegated) {
    session.add_notice(
        tr("this access key works only while you have its permissions and the keys role; those that "
           "administrators create for applications do not depend on a user"));
  }
  if (!needs_scope) session.add_notice(tr("this access key works only while you are a global administrator"));
  if (created.key.role == Role::viewer && !created.key.can_read_secrets && !options.no_secrets)
    session.add_notice(
        tr("this access key cannot read secret configs or encrypted values, because you cannot (that requires "
           "the secrets role)"));
  return session.print(created.json, [&] {
    const bool for_pipeline = created.key.role != Role::viewer;
    const std::string& id = created.key.id;
    const std::string success_message = all_applications ? tr("created the access key {} for all applications\n", id)
                                                         : tr("created the access key {} for {}\n", id, applications);
    if (created.workload)
      return success_message +
             tr("It has no secret. It accepts tokens from: {}\n", format_workload_rule(*created.workload));
    return success_message + fmt::format("\n  {}\n\n", created.token) +
           (for_pipeline ? tr("It is shown only once; set it in the pipeline as CONFIG_CENTER_TOKEN, or send "
                              "it as a bearer token.\n")
                         : tr("It is shown only once; set it in the application as CONFIG_CENTER_TOKEN, or "
                              "send it as a bearer token.\n"));
  });
}

std::string describe_revocation(const std::string& id, const contract::AccessKeyResponse& info) {
  if (info.in_use)
    return tr("would revoke the access key {}, which is IN USE (last used {})", id, format_last_used(info));
  if (info.missing_nodes.empty()) return tr("would revoke the access key {}", id);
  return tr("would revoke the access key {} ({})", id, format_incomplete_usage_warning(info));
}

std::string format_revocation_question(const std::string& id, const contract::AccessKeyResponse& info) {
  if (info.in_use)
    return tr("Really revoke the access key {}, which is IN USE (last used {})?", id, format_last_used(info));
  if (info.missing_nodes.empty()) return tr("Really revoke the access key {}?", id);
  return tr("Really revoke the access key {} ({})?", id, format_incomplete_usage_warning(info));
}

Result<> revoke_access_key(Session& session, const AccessKeyOptions& options) {
  if (session.dry_run) {
    TRY(const auto preview, session.preview(contract::kRevokeAccessKey, {options.id}));
    return print_dry_run_with_dependents(session, describe_revocation(options.id, preview), preview.dependents);
  }
  if (!session.assume_yes) {
    // A leaked access key must also be revoked when the check fails.
    const auto preview = session.preview(contract::kRevokeAccessKey, {options.id});
    const contract::AccessKeyResponse unknown{};
    TRYV(session.confirm(preview ? format_revocation_question(options.id, *preview)
                                 : format_revocation_question(options.id, unknown)));
  }
  TRY(const auto revoked, session.call(contract::kRevokeAccessKey, {options.id}));
  return session.print(revoked.json,
                       tr("revoked the access key {}\n", options.id) + format_dependents(revoked.dependents));
}

}  // namespace

void add_access_key_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<AccessKeyOptions>();
  CLI::App* group =
      add_command_group(root, "key", "Manage the access keys that applications use to read and watch configs");
  group->footer(format_examples(
      {"config-center key add shop --environment prod", "config-center key list", "config-center key delete ck_..."}));

  CLI::App* command = add_command(*group, "list", "List access keys, without their secrets");
  add_team_option(*command, options->page.team);
  add_pagination_options(*command, options->page);
  command->add_flag("--replace", options->only_needing_rotation,
                    "Only those that expire soon, or whose creator has left");
  command->footer(format_examples({"config-center key list", "config-center key list --replace"}));
  set_handler(*command, session, [&session, options] { return list_access_keys(session, *options); });

  command =
      add_command(*group, "add", "Create an access key for applications or an environment; it is shown only once");
  command
      ->add_option("application", options->request.applications,
                   "Applications that the key can access; default with --role: all")
      ->type_name("APP");
  command
      ->add_option("--team", options->request.team, "Instead of applications: those that this team has, now or later")
      ->excludes("application")
      ->type_name("TEAM");
  command
      ->add_option("--role", options->role,
                   "Role of the access key, for pipelines. admin manages access and auditor reads it, both everywhere. "
                   "Default: read and watch only")
      ->type_name("ROLE")
      ->check(one_of({"viewer", "developer", "publisher", "operator", "auditor", "admin"}));
  command->add_option("--environment", options->request.environment, "Only in this environment")->type_name("ENV");
  command->add_flag("--all-environments", options->all_environments, "In all environments, including production")
      ->excludes("--environment");
  command->add_flag("--no-secrets", options->no_secrets, "Deny access to secret configs and encrypted values");
  command
      ->add_option("--name", options->request.name, "Name of the access key, shown in the history, audit log and lists")
      ->type_name("NAME");
  command->add_option("--description", options->request.description, "Description of the access key")
      ->type_name("TEXT");
  command->add_option("--address", options->request.allowed_ips, "Only from this address or range; may be repeated")
      ->allow_extra_args(false)
      ->type_name("ADDRESS|CIDR");
  command->add_option("--expires", options->expires, "Expiry time, or a duration: 2026-12-31, 90d")->type_name("TIME");
  CLI::Option* const issuer =
      command
          ->add_option("--issuer", options->issuer,
                       "Instead of a secret, accept pod or CI job tokens from this issuer in workloads.issuers")
          ->type_name("NAME");
  issuer->needs(
      command
          ->add_option(
              "--claim", options->claims,
              "A claim that these tokens must have; may be repeated, even with the same name. VALUE may contain one *")
          ->allow_extra_args(false)
          ->needs(issuer)
          ->type_name("NAME=VALUE"));
  add_dry_run_flag(*command, session);
  command->footer(format_examples(
      {"config-center key add shop --environment prod --expires 90d",
       "config-center key add shop DEFAULT_GROUP SENTINEL_GROUP --environment prod",
       "config-center key add --environment prod --role viewer --no-secrets",
       "config-center key add shop --all-environments --address 10.0.0.0/8 --address 192.168.1.7",
       "config-center key add shop --environment prod --role publisher --name shop-ci    for a pipeline",
       "config-center key add --team retail --environment prod --role publisher --name retail-ci",
       "config-center key add --role admin --name access-ci --expires 30d",
       "config-center key add shop --environment prod --issuer kubernetes --claim "
       "sub=system:serviceaccount:shop:web"}));
  set_handler(*command, session, [&session, options] { return create_access_key(session, *options); });

  command = add_command(*group, "delete", "Revoke an access key");
  command->add_option("id", options->id, "ID of the access key, from config-center key list")
      ->required()
      ->type_name("ID");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center key delete ck_01ABC --yes"}));
  set_handler(*command, session, [&session, options] { return revoke_access_key(session, *options); });
}

}  // namespace cc::cli
