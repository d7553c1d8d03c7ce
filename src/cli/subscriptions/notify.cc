// Subscriptions to notifications, and their messages.
#include <cstdint>
#include <optional>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"
#include "model/subscription.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

struct NotifyOptions {
  std::string name;
  std::optional<std::string> environment, application, form, language, address;
  std::string address_file, secret_file, state;
  std::vector<std::string> events;
  bool no_values = false, values = false, resume = false;
  std::vector<std::uint64_t> deliveries;
  ListOptions page;
};

std::string path_of_subscription(const std::string& name) {
  return "/v1/notifications/subscriptions/" + percent_encode(name);
}

Result<std::string> line_in(const std::string& file) {
  TRY(const std::string text, read_file_or_input(file));
  return std::string(trim(text));
}

Result<json::object> body_of_subscription(const NotifyOptions& options) {
  json::object body;
  for (const auto& [name, value] : {std::pair("environment", &options.environment),
                                    std::pair("application", &options.application), std::pair("form", &options.form),
                                    std::pair("language", &options.language), std::pair("address", &options.address)}) {
    if (*value) body[name] = **value;
  }
  if (!options.events.empty()) body["events"] = json::value_from(options.events);
  if (options.values || options.no_values) body["values"] = options.values;
  if (!options.address_file.empty()) {
    TRY(body["address"], line_in(options.address_file));
  }
  if (!options.secret_file.empty()) {
    TRY(body["secret"], line_in(options.secret_file));
  }
  return body;
}

std::string place_text(const json::value& subscription) {
  const std::string environment = member_text(subscription, "environment");
  const std::string application = member_text(subscription, "application");
  if (environment.empty() && application.empty()) return translated("everywhere");
  return fmt::format("{}/{}", environment.empty() ? "*" : environment, application.empty() ? "*" : application);
}

std::string events_text(const json::value& subscription) {
  std::string events;
  for (const json::value& each : subscription.as_object().at("events").as_array())
    events += (events.empty() ? "" : ",") + std::string(each.as_string());
  return events;
}

// "yes", or the time since which the receiver has not accepted notifications.
std::string accepts_text(const json::value& subscription) {
  if (member_text(subscription, "paused") == "true") return translated_word("dependent", "paused");
  const json::value* const failing = subscription.as_object().if_contains("failing");
  return failing == nullptr ? translated("accepts")
                            : translated("fails since {}", time_text(member_text(*failing, "since")));
}

Result<> list_subscriptions(Session& session, const NotifyOptions& options) {
  TRY(const json::array items, session.list("/v1/notifications/subscriptions", {}, options.page));
  return session.print(items, [&] {
    Table table(columns({"NAME", "PLACE", "FORM", "ADDRESS", "RECEIVER", "EVENTS"}));
    for (const json::value& each : items)
      table.add({member_text(each, "name"), place_text(each), member_text(each, "form"), member_text(each, "address"),
                 accepts_text(each), events_text(each)});
    return items.empty() ? translated("no subscriptions; add one with: config-center notify add NAME\n")
                         : table_text(table);
  });
}

Result<> show_subscription(Session& session, const NotifyOptions& options) {
  TRY(const json::value item, session.get_json(path_of_subscription(options.name)));
  return session.print(item, [&] { return to_yaml(item); });
}

std::string changed_text(const json::value& item, bool is_new) {
  const std::string name = member_text(item, "name"), place = place_text(item), events = events_text(item);
  std::string out = is_new ? translated("added the subscription {}: {}, {}\n", name, place, events)
                           : translated("changed the subscription {}: {}, {}\n", name, place, events);
  if (const std::string secret = member_text(item, "secret"); !secret.empty() && member_text(item, "form") == "webhook")
    out += translated(
        "\n  {}\n\nThis secret signs the messages. It is shown only once: configure it at the receiver.\n", secret);
  return out + translated("To send a test message: config-center notify test {}\n", name);
}

Result<> add_subscription(Session& session, const NotifyOptions& options) {
  TRY(const json::object body, body_of_subscription(options));
  if (!body.contains("address"))
    return wrong_usage(
        translated("give the address of the receiver with --address, or with --address-file if it contains a token"));
  TRY(const bool there, session.is_there(path_of_subscription(options.name)));
  if (there) {
    return fail(Code::already_exists,
                translated("the subscription \"{0}\" already exists; to change it: config-center notify set {0}",
                           options.name));
  }
  http::ClientRequest request = json_request("PUT", path_of_subscription(options.name), body);
  if (session.dry_run)
    return session.print_checked(std::move(request), translated("add the subscription \"{}\"", options.name));
  TRY(const json::value item, session.call_json(std::move(request)));
  return session.print(item, [&] { return changed_text(item, true); });
}

Result<> set_subscription(Session& session, const NotifyOptions& options) {
  TRY(const json::object body, body_of_subscription(options));
  if (body.empty() && !options.resume)
    return wrong_usage(translated("nothing to change: see config-center notify set --help"));
  TRYV(session.get_json(path_of_subscription(options.name)));
  http::ClientRequest request = json_request("PUT", path_of_subscription(options.name), body);
  if (session.dry_run)
    return session.print_checked(std::move(request), translated("change the subscription \"{}\"", options.name));
  TRY(const json::value item, session.call_json(std::move(request)));
  return session.print(item, [&] { return changed_text(item, false); });
}

Result<> remove_subscription(Session& session, const NotifyOptions& options) {
  const std::string what = translated("delete the subscription \"{}\"", options.name);
  http::ClientRequest request{.method = "DELETE", .target = path_of_subscription(options.name)};
  if (session.dry_run) return session.print_checked(std::move(request), what);
  TRYV(session.confirm(what));
  TRY(const json::value outcome, session.call_json(std::move(request)));
  return session.print(outcome, [&] { return translated("deleted the subscription {}\n", options.name); });
}

// The exit status is 1 if the receiver did not accept the test.
Result<int> test_subscription(Session& session, const NotifyOptions& options) {
  TRY(const json::value tested,
      session.send_json("POST", path_of_subscription(options.name) + "/test", json::object()));
  const bool accepted = member_text(tested, "accepted") == "true";
  TRYV(session.print(tested, [&] {
    const std::string status = member_text(tested, "status"), answer = member_text(tested, "answer");
    const std::string duration = member_text(tested, "duration_ms");
    return (accepted ? translated("accepted after {} ms", duration)
                     : translated("not accepted after {} ms", duration)) +
           (status == "0" ? "" : translated(", status {}", status)) +
           (answer.empty() ? "" : translated(": {}", answer)) + "\n";
  }));
  return accepted ? 0 : 1;
}

Result<> list_deliveries(Session& session, const NotifyOptions& options) {
  TRY(const json::array items,
      session.list(path_of_subscription(options.name) + "/deliveries", {{"state", options.state}}, options.page));
  return session.print(items, [&] {
    Table table(columns({"ID", "TIME", "EVENT", "TARGET", "CHANGES", "STATE", "ATTEMPTS", "STATUS", "MS", "ANSWER"}));
    for (const json::value& each : items)
      table.add({member_text(each, "id"), time_text(member_text(each, "time")), member_text(each, "action"),
                 member_text(each, "target"), member_text(each, "changes"),
                 translated_word("delivery", member_text(each, "state")), member_text(each, "attempts"),
                 member_text(each, "status"), member_text(each, "duration_ms"), member_text(each, "answer")});
    return items.empty() ? translated("no messages yet\n") : table_text(table);
  });
}

Result<> retry_deliveries(Session& session, const NotifyOptions& options) {
  json::object body;
  if (!options.deliveries.empty()) body["deliveries"] = json::value_from(options.deliveries);
  const bool all = options.deliveries.empty();
  const std::string chosen = list_text(options.deliveries);
  if (session.dry_run) {
    TRYV(session.get_json(path_of_subscription(options.name)));
    return session.print_dry_run(all ? translated("send again all failed messages")
                                     : translated("send again the messages {}", chosen));
  }
  TRY(const json::value outcome, session.send_json("POST", path_of_subscription(options.name) + "/retry", body));
  return session.print(outcome, [&] {
    return (all ? translated("all failed messages will be sent again")
                : translated("the messages {} will be sent again", chosen)) +
           translated("; for the results: config-center notify deliveries {}\n", options.name);
  });
}

void add_details(CLI::App& command, NotifyOptions& options) {
  command
      .add_option("--event", options.events,
                  "Changes: publish, delete, rollback, gray-release, change-request, emergency (these are the "
                  "default), draft, schema, environment, application, access, subscription, operation, all")
      ->type_name("GROUP,...")
      ->delimiter(',');
  command.add_option("--form", options.form, "Kind of receiver; default: webhook")
      ->type_name("FORM")
      ->check(one_of({"webhook", "slack", "teams", "dingtalk", "wecom", "feishu", "email", "spring-refresh",
                      "spring-bus-refresh"}));
  command.add_option("--address", options.address, "URL of the receiver; for email: addresses, separated by commas")
      ->type_name("ADDRESS");
  command
      .add_option(
          "--address-file", options.address_file,
          "File with the address, or - for standard input, because other users of this machine can see arguments")
      ->type_name("FILE")
      ->excludes("--address");
  command
      .add_option(
          "--secret-file", options.secret_file,
          "File with the secret for signatures; for dingtalk and feishu: see the security settings of the robot")
      ->type_name("FILE");
  command.add_option("--language", options.language, "Language of the messages: en or zh")
      ->type_name("LANGUAGE")
      ->check(one_of({"en", "zh"}));
  command.add_flag("--no-values", options.no_values, "Omit the values of changed keys from messages");
}

}  // namespace

void add_notify(CLI::App& root, Session& session) {
  auto options = std::make_shared<NotifyOptions>();
  CLI::App* group =
      add_command(
          root, "notify",
          "Send notifications of changes: Slack, Teams, DingTalk, WeCom, Feishu, e-mail, webhooks, Spring applications")
          ->require_subcommand(1);
  group->footer(examples({"config-center notify add shop-team --application shop --form slack --address-file slack-url",
                          "config-center notify test shop-team", "config-center notify deliveries shop-team"}));
  const auto named = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command->add_option("name", options->name, "Name of the subscription")->required()->type_name("NAME");
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List subscriptions and the state of their receivers");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center notify list"}));
  on_run(*command, session, [&session, options] { return list_subscriptions(session, *options); });

  command = named("show", "Show one subscription");
  command->footer(examples({"config-center notify show shop-team"}));
  on_run(*command, session, [&session, options] { return show_subscription(session, *options); });

  command = named("add", "Add a subscription");
  command->add_option("--environment", options->environment, "Only in this environment")->type_name("ENV");
  command->add_option("--application", options->application, "Only in this application")->type_name("APP");
  add_details(*command, *options);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center notify add builds --application shop --address https://ci.example.com/hooks/config",
      "config-center notify add shop-slack --application shop --form slack --address-file slack-url",
      "config-center notify add prod-teams --environment prod --form teams --address-file teams-url",
      "config-center notify add shop-ding --application shop --form dingtalk --address-file url --secret-file secret "
      "--language zh",
      "config-center notify add shop-wecom --application shop --form wecom --address-file url --language zh",
      "config-center notify add shop-feishu --application shop --form feishu --address-file url --language zh",
      "config-center notify add ops --environment prod --form email --address ops@example.com,lead@example.com",
      "config-center notify add shop-refresh --environment prod --application shop --form spring-refresh --address "
      "http://shop:8080",
      "config-center notify add shop-bus --environment prod --application shop --form spring-bus-refresh --address "
      "http://shop:8080",
  }));
  on_run(*command, session, [&session, options] { return add_subscription(session, *options); });

  command = named("set", "Change a subscription; omitted options stay unchanged");
  command->add_option("--environment", options->environment, "Only changes in this environment; \"\": all environments")
      ->type_name("ENV");
  command->add_option("--application", options->application, "Only changes of this application; \"\": all applications")
      ->type_name("APP");
  add_details(*command, *options);
  command->add_flag("--values", options->values, "Include the values of changed keys in messages")
      ->excludes("--no-values");
  command->add_flag("--resume", options->resume, "Resume a subscription whose user was disabled or deleted");
  add_dry_run(*command, session);
  command->footer(examples({"config-center notify set shop-team --event publish,delete,draft"}));
  on_run(*command, session, [&session, options] { return set_subscription(session, *options); });

  command = named("test", "Send a test message, and show the response of the receiver");
  command->footer(examples({"config-center notify test shop-team"}));
  on_run(*command, session,
         std::function<Result<int>()>([&session, options] { return test_subscription(session, *options); }));

  command = named("remove", "Delete a subscription");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center notify remove shop-team --yes"}));
  on_run(*command, session, [&session, options] { return remove_subscription(session, *options); });

  command = named("deliveries", "List the latest messages of a subscription and their results");
  command
      ->add_option("--state", options->state, "Only messages in this state: delivered, failed, waiting (for a retry)")
      ->type_name("STATE")
      ->check(one_of({"delivered", "failed", "waiting"}));
  add_page_options(*command, options->page);
  command->footer(examples({"config-center notify deliveries shop-team --state failed"}));
  on_run(*command, session, [&session, options] { return list_deliveries(session, *options); });

  command = named("retry", "Send failed messages again, or the given ones");
  command->add_option("deliveries", options->deliveries, "IDs of the messages, from config-center notify deliveries")
      ->type_name("ID");
  add_dry_run(*command, session);
  command->footer(examples({"config-center notify retry shop-team", "config-center notify retry shop-team 4711"}));
  on_run(*command, session, [&session, options] { return retry_deliveries(session, *options); });
}

}  // namespace cc::cli
