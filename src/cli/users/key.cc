#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/users/dependents_output.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

struct KeyOptions {
  std::string id, environment, description, expires, role;
  std::vector<std::string> applications, addresses;
  bool no_secrets = false;
  ListOptions page;
};

std::string access_key_state(const json::value& key) {
  if (member_text(key, "revoked") == "true") return translated("revoked");
  return member_text(key, "paused") == "true" ? translated_word("dependent", "paused") : translated("valid");
}

// The items of a list in an access key, separated by commas.
std::string access_key_list(const json::value& key, std::string_view member) {
  std::string text;
  if (const auto* all = key.as_object().if_contains(member); all && all->is_array()) {
    for (const json::value& item : all->get_array())
      text += (text.empty() ? "" : ",") + std::string(item.as_string());
  }
  return text;
}

Result<> list_keys(Session& session, const KeyOptions& options) {
  TRY(const json::array keys, session.list("/v1/keys", {}, options.page));
  return session.print(keys, [&] {
    Table table(columns({"ID", "APPLICATIONS", "ENVIRONMENT", "ROLE", "SECRETS", "ADDRESSES", "STATE", "EXPIRES",
                         "CREATED BY", "DESCRIPTION"}));
    for (const json::value& each : keys) {
      const std::string addresses = access_key_list(each, "addresses");
      const std::string environment = member_text(each, "environment"), expires = member_text(each, "expires_at");
      const std::string application = access_key_list(each, "applications");
      table.add({member_text(each, "id"), application.empty() ? translated("all") : application,
                 environment.empty() ? translated("all") : environment, member_text(each, "role"),
                 member_text(each, "secrets") == "true" ? translated("yes") : translated("no"),
                 addresses.empty() ? translated("any") : addresses, access_key_state(each),
                 expires.empty() ? translated("never") : time_text(expires), member_text(each, "created_by"),
                 member_text(each, "description")});
    }
    return keys.empty() ? translated("no access keys\n") : table_text(table);
  });
}

// Parses a time, or a duration from now.
Result<std::string> expiry(const std::string& text) {
  const Wall now = SystemClock().wall();
  if (const auto after = parse_duration(text)) return format_time(now + *after);
  const auto time = parse_time(text);
  if (!time) return wrong_usage(translated("\"{}\" is not a valid time; use 2026-12-31, or a duration: 90d", text));
  if (*time <= now) return wrong_usage(translated("{} is in the past", text));
  return format_time(*time);
}

Result<> create_key(Session& session, const KeyOptions& options) {
  if (options.applications.empty() && options.role.empty())
    return wrong_usage(
        translated("give the applications that the key can read, or for all of them: --environment ENV --role viewer"));
  if (options.applications.empty() && options.environment.empty())
    return wrong_usage(translated("give the scope of the role: --environment ENV, an application, or both"));
  json::object body = {{"applications", json::array(options.applications.begin(), options.applications.end())}};
  if (options.no_secrets) body["secrets"] = false;
  if (!options.role.empty()) body["role"] = options.role;
  if (!options.environment.empty()) body["environment"] = options.environment;
  if (!options.description.empty()) body["description"] = options.description;
  if (!options.addresses.empty()) body["addresses"] = json::array(options.addresses.begin(), options.addresses.end());
  if (!options.expires.empty()) {
    TRY(body["expires_at"], expiry(options.expires));
  }
  const bool for_all = options.applications.empty();
  const std::string applications = access_key_list(body, "applications");
  http::ClientRequest request = json_request("POST", "/v1/keys", body);
  if (session.dry_run) {
    return session.print_checked(std::move(request), for_all ? translated("create an access key for all applications")
                                                             : translated("create an access key for {}", applications));
  }
  TRY(const json::value key, session.call_json(std::move(request)));
  return session.print(key, [&] {
    const bool for_pipeline = !options.role.empty() && options.role != "viewer";
    const std::string id = member_text(key, "id");
    return (for_all ? translated("created the access key {} for all applications\n", id)
                    : translated("created the access key {} for {}\n", id, applications)) +
           fmt::format("\n  {}\n\n", member_text(key, "key")) +
           (for_pipeline ? translated("It is shown only once; set it in the pipeline as CONFIG_CENTER_TOKEN, or send "
                                      "it as a bearer token.\n")
                         : translated("It is shown only once; set it in the application as CONFIG_CENTER_TOKEN, or "
                                      "send it as a bearer token.\n"));
  });
}

Result<> revoke(Session& session, const KeyOptions& options) {
  const std::string what = translated("revoke the access key {}", options.id);
  http::ClientRequest request{.method = "DELETE", .target = "/v1/keys/" + percent_encode(options.id)};
  if (session.dry_run) return print_checked_with_dependents(session, std::move(request), what);
  TRYV(session.confirm(what));
  TRY(const json::value outcome, session.call_json(std::move(request)));
  return session.print(
      outcome, [&] { return translated("revoked the access key {}\n", options.id) + dependents_text(outcome); });
}

}  // namespace

void add_key(CLI::App& root, Session& session) {
  auto options = std::make_shared<KeyOptions>();
  CLI::App* group = add_command(root, "key", "Manage access keys, with which applications read and watch configs")
                        ->require_subcommand(1);
  group->footer(examples({"config-center key create shop --environment prod", "config-center key list",
                          "config-center key revoke ck_..."}));

  CLI::App* command = add_command(*group, "list", "List access keys, without their secrets");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center key list"}));
  on_run(*command, session, [&session, options] { return list_keys(session, *options); });

  command =
      add_command(*group, "create", "Create an access key for applications or an environment; it is shown only once");
  command->add_option("application", options->applications, "Applications of the key; with --role, default: all")
      ->type_name("APP");
  command
      ->add_option("--role", options->role, "Role of the key, for pipelines. Default: the key can only read and watch")
      ->type_name("ROLE")
      ->check(one_of({"viewer", "developer", "publisher", "operator"}));
  command->add_option("--environment", options->environment, "Only in this environment")->type_name("ENV");
  command->add_flag("--no-secrets", options->no_secrets, "The key cannot read secret configs and encrypted values");
  command->add_option("--description", options->description, "Description of the access key")->type_name("TEXT");
  command->add_option("--address", options->addresses, "Only from this address or range; may be repeated")
      ->allow_extra_args(false)
      ->type_name("ADDRESS|CIDR");
  command->add_option("--expires", options->expires, "Expiry time, or a duration: 2026-12-31, 90d")->type_name("TIME");
  add_dry_run(*command, session);
  command->footer(examples({"config-center key create shop --environment prod --expires 90d",
                            "config-center key create shop DEFAULT_GROUP SENTINEL_GROUP --environment prod",
                            "config-center key create --environment prod --role viewer --no-secrets",
                            "config-center key create shop --address 10.0.0.0/8 --address 192.168.1.7",
                            "config-center key create shop --environment prod --role publisher    for a pipeline"}));
  on_run(*command, session, [&session, options] { return create_key(session, *options); });

  command = add_command(*group, "revoke", "Revoke an access key");
  command->add_option("id", options->id, "ID of the key, from config-center key list")->required()->type_name("ID");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center key revoke ck_01ABC --yes"}));
  on_run(*command, session, [&session, options] { return revoke(session, *options); });
}

}  // namespace cc::cli
