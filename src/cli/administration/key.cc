#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/administration/application_names.h"
#include "cli/administration/dependents_output.h"
#include "cli/commands.h"
#include "cli/configs/time_option.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "contract/identity/keys.h"

namespace cc::cli {
namespace {

struct KeyOptions {
  contract::KeyRequest request;  // with the options that need no conversion
  std::string id, expires, role, issuer;
  std::vector<std::string> claims;  // NAME=VALUE
  bool no_secrets = false, to_replace = false;
  ListOptions page;
};

std::string access_key_state(const AccessKey& key) {
  if (key.revoked) return translated("revoked");
  return key.paused ? translated_word("dependent", "paused") : translated("valid");
}

std::string why_to_replace(const std::string& reason) {
  if (reason == "creator_left") return translated("its creator has left");
  return reason == "expires_soon" ? translated("expires soon") : reason;
}

std::string last_use_text(const contract::ShownKey& shown) {
  if (shown.last_used) return time_text(*shown.last_used);
  return shown.missing_nodes.empty() ? translated("never") : translated("unknown");
}

// Empty if all nodes have answered.
std::string later_use_text(const contract::ShownKey& shown) {
  std::vector<std::string> nodes;
  nodes.reserve(shown.missing_nodes.size());
  for (const NodeId& node : shown.missing_nodes)
    nodes.push_back(node.text());
  return nodes.empty()
             ? std::string()
             : translated("these nodes did not respond and may have seen more recent use: {}", list_text(nodes));
}

std::string access_key_list(const std::vector<std::string>& items) {
  return fmt::format("{}", fmt::join(items, ","));
}

std::string workload_rule_text(const WorkloadRule& rule) {
  std::string text = rule.issuer;
  for (const auto& [name, values] : rule.claims)
    text += fmt::format(" {}={}", name, fmt::join(values, "|"));
  return text;
}

Result<WorkloadRule> workload_rule_of(const KeyOptions& options) {
  WorkloadRule rule{.issuer = options.issuer, .claims = {}};
  for (const std::string& claim : options.claims) {
    const std::size_t equals = claim.find('=');
    if (equals == std::string::npos)
      return wrong_usage(translated("\"{}\" is not NAME=VALUE, such as repository=acme/shop", claim));
    rule.claims[claim.substr(0, equals)].push_back(claim.substr(equals + 1));
  }
  return rule;
}

std::vector<std::string> access_key_row(const contract::ShownKey& shown, const ApplicationNames& names) {
  const AccessKey& key = shown.key;
  std::vector<std::string> applications = key.applications;
  for (std::string& each : applications)
    each = names.marked(each);
  return cells(key.id, key.name, applications.empty() ? translated("all") : access_key_list(applications),
               key.environment.empty() ? translated("all") : key.environment, to_string(key.role),
               key.secrets ? translated("yes") : translated("no"),
               key.addresses.empty() ? translated("any") : access_key_list(key.addresses), access_key_state(key),
               key.expires ? time_text(*key.expires) : translated("never"), last_use_text(shown), key.created_by,
               why_to_replace(shown.replace), key.description,
               shown.workload ? workload_rule_text(*shown.workload) : "");
}

Result<> list_keys(Session& session, const KeyOptions& options) {
  TRY(const auto all, session.list(contract::kListKeys, {}, options.page));
  client::Received<std::vector<contract::ShownKey>> keys{{}, boost::json::array()};
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (options.to_replace && all[i].replace.empty()) continue;
    keys.push_back(all[i]);
    keys.json.as_array().push_back(all.json.at(i));
  }
  if (!keys.empty() && !keys.front().missing_nodes.empty()) session.add_notice(later_use_text(keys.front()));
  return session.print(keys.json, [&] {
    const ApplicationNames names(session);
    Table table(columns({"ID", "NAME", "APPLICATIONS", "ENVIRONMENT", "ROLE", "SECRETS", "ADDRESSES", "STATE",
                         "EXPIRES", "LAST USED", "CREATED BY", "REPLACE", "DESCRIPTION", "WORKLOAD"}));
    for (const contract::ShownKey& each : keys)
      table.add(access_key_row(each, names));
    return keys.empty() ? translated("no access keys\n") : table_text(table);
  });
}

// Parses a time, or a duration from now.
Result<Wall> expiry(const std::string& text) {
  const Wall now = SystemClock().wall();
  TRY(const Wall time, parse_time_option(text, now, Relative::after_now));
  if (time <= now) return wrong_usage(translated("{} is in the past", text));
  return time;
}

Result<> create_key(Session& session, const KeyOptions& options) {
  contract::KeyRequest request = options.request;
  const bool for_all = request.applications.empty();
  if (for_all && options.role.empty())
    return wrong_usage(translated(
        "specify the applications that the access key can read, or for all of them: --environment ENV --role viewer"));
  if (for_all && request.environment.empty())
    return wrong_usage(translated("specify the scope of the role: --environment ENV, an application, or both"));
  if (options.no_secrets) request.secrets = false;
  if (!options.role.empty()) {
    TRY(request.role, parse_role(options.role));
  }
  if (!options.expires.empty()) {
    TRY(request.expires, expiry(options.expires));
  }
  if (!options.claims.empty()) {
    TRY(request.workload, workload_rule_of(options));
  }
  for (const std::string& each : request.applications)
    warn_of_unknown_application(session, each);
  const ApplicationNames names(session);
  std::vector<std::string> marked = request.applications;
  for (std::string& each : marked)
    each = names.marked(each);
  const std::string applications = access_key_list(marked);
  if (session.dry_run) {
    return session.print_checked(client::request_of(contract::kCreateKey, request),
                                 for_all ? translated("create an access key for all applications")
                                         : translated("create an access key for {}", applications));
  }
  TRY(const auto created, session.call(contract::kCreateKey, request));
  if (request.environment.empty())
    session.add_notice(translated("this access key works in all environments; --environment ENV limits it to one"));
  if (created.key.delegated) {
    session.add_notice(
        translated("this access key works only while you have its permissions and the keys role; those that "
                   "administrators create for applications do not depend on a user"));
  }
  if (created.key.role == Role::viewer && !created.key.secrets && !options.no_secrets)
    session.add_notice(
        translated("this access key cannot read secret configs or encrypted values, because you cannot (that requires "
                   "the secrets role)"));
  return session.print(created.json, [&] {
    const bool for_pipeline = created.key.role != Role::viewer;
    const std::string& id = created.key.id;
    const std::string done = for_all ? translated("created the access key {} for all applications\n", id)
                                     : translated("created the access key {} for {}\n", id, applications);
    if (created.workload)
      return done + translated("It has no secret. It accepts tokens from: {}\n", workload_rule_text(*created.workload));
    return done + fmt::format("\n  {}\n\n", created.text) +
           (for_pipeline ? translated("It is shown only once; set it in the pipeline as CONFIG_CENTER_TOKEN, or send "
                                      "it as a bearer token.\n")
                         : translated("It is shown only once; set it in the application as CONFIG_CENTER_TOKEN, or "
                                      "send it as a bearer token.\n"));
  });
}

Result<client::Received<contract::ShownKey>> check_revoking(Session& session, const std::string& id) {
  http::ClientRequest dry_run = client::request_of(contract::kRevokeKey, {id});
  dry_run.target += "?dry_run=true";
  TRY(const http::ClientResponse response, session.call(std::move(dry_run)));
  return client::response_of(contract::kRevokeKey, response);
}

std::string revoking_text(const std::string& id, const contract::ShownKey& shown) {
  if (shown.in_use)
    return translated("revoke the access key {}, which is IN USE (last used {})", id, last_use_text(shown));
  const std::string what = translated("revoke the access key {}", id);
  return shown.missing_nodes.empty() ? what : fmt::format("{} ({})", what, later_use_text(shown));
}

Result<> revoke(Session& session, const KeyOptions& options) {
  if (session.dry_run) {
    TRY(const auto checked, check_revoking(session, options.id));
    return print_dry_run_with_dependents(session, revoking_text(options.id, checked), checked.dependents);
  }
  if (!session.yes) {
    // A leaked access key must also be revoked when the check fails.
    const auto checked = check_revoking(session, options.id);
    const contract::ShownKey unknown{};
    TRYV(session.confirm(checked ? revoking_text(options.id, *checked) : revoking_text(options.id, unknown)));
  }
  TRY(const auto revoked, session.call(contract::kRevokeKey, {options.id}));
  return session.print(revoked.json, [&] {
    return translated("revoked the access key {}\n", options.id) + dependents_text(revoked.dependents);
  });
}

}  // namespace

void add_key(CLI::App& root, Session& session) {
  auto options = std::make_shared<KeyOptions>();
  CLI::App* group = add_command(root, "key", "Manage the access keys that applications use to read and watch configs")
                        ->require_subcommand(1);
  group->footer(examples(
      {"config-center key add shop --environment prod", "config-center key list", "config-center key delete ck_..."}));

  CLI::App* command = add_command(*group, "list", "List access keys, without their secrets");
  add_page_options(*command, options->page);
  command->add_flag("--replace", options->to_replace, "Only those that expire soon, or whose creator has left");
  command->footer(examples({"config-center key list", "config-center key list --replace"}));
  on_run(*command, session, [&session, options] { return list_keys(session, *options); });

  command =
      add_command(*group, "add", "Create an access key for applications or an environment; it is shown only once");
  command
      ->add_option("application", options->request.applications,
                   "Applications that the key can access; default with --role: all")
      ->type_name("APP");
  command->add_option("--role", options->role, "Role of the access key, for pipelines. Default: read and watch only")
      ->type_name("ROLE")
      ->check(one_of({"viewer", "developer", "publisher", "operator"}));
  command->add_option("--environment", options->request.environment, "Only in this environment")->type_name("ENV");
  command->add_flag("--no-secrets", options->no_secrets, "Deny access to secret configs and encrypted values");
  command
      ->add_option("--name", options->request.name, "Name of the access key, shown in the history, audit log and lists")
      ->type_name("NAME");
  command->add_option("--description", options->request.description, "Description of the access key")
      ->type_name("TEXT");
  command->add_option("--address", options->request.addresses, "Only from this address or range; may be repeated")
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
  add_dry_run(*command, session);
  command->footer(
      examples({"config-center key add shop --environment prod --expires 90d",
                "config-center key add shop DEFAULT_GROUP SENTINEL_GROUP --environment prod",
                "config-center key add --environment prod --role viewer --no-secrets",
                "config-center key add shop --address 10.0.0.0/8 --address 192.168.1.7",
                "config-center key add shop --environment prod --role publisher --name shop-ci    for a pipeline",
                "config-center key add shop --issuer kubernetes --claim sub=system:serviceaccount:shop:web"}));
  on_run(*command, session, [&session, options] { return create_key(session, *options); });

  command = add_command(*group, "delete", "Revoke an access key");
  command->add_option("id", options->id, "ID of the access key, from config-center key list")
      ->required()
      ->type_name("ID");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center key delete ck_01ABC --yes"}));
  on_run(*command, session, [&session, options] { return revoke(session, *options); });
}

}  // namespace cc::cli
