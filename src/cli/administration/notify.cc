// Subscriptions to notifications, and their messages.
#include <cstdint>
#include <optional>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "cli/yaml.h"
#include "contract/subscriptions/subscriptions.h"

namespace cc::cli {
namespace {

struct NotifyOptions {
  std::string name;
  std::optional<std::string> environment, application, form, language, address;
  std::string address_file, secret_file, state;
  std::vector<std::string> events;
  bool no_values = false, values = false, resume = false;
  std::vector<std::uint64_t> deliveries;
  ListOptions page;
};

Result<std::string> line_in(const std::string& file) {
  TRY(const std::string text, read_file_or_input(file));
  return std::string(trim(text));
}

Result<contract::SubscriptionChange> subscription_change(const NotifyOptions& options) {
  contract::SubscriptionChange change{.name = options.name,
                                      .environment = options.environment,
                                      .application = options.application,
                                      .address = options.address};
  if (options.form) {
    TRY(change.form, parse_message_form(*options.form));
  }
  if (options.language) {
    TRY(change.language, parse_language(*options.language));
  }
  if (!options.events.empty()) change.events = options.events;
  if (options.values || options.no_values) change.shows_values = options.values;
  if (!options.address_file.empty()) {
    TRY(change.address, line_in(options.address_file));
  }
  if (!options.secret_file.empty()) {
    TRY(change.secret, line_in(options.secret_file));
  }
  return change;
}

std::string place_text(const contract::ShownSubscription& subscription) {
  const std::string &environment = subscription.environment, &application = subscription.application;
  if (environment.empty() && application.empty()) return translated("everywhere");
  return fmt::format("{}/{}", environment.empty() ? "*" : environment, application.empty() ? "*" : application);
}

std::string events_text(const contract::ShownSubscription& subscription) {
  return fmt::format("{}", fmt::join(subscription.events, ","));
}

// "yes", or the time since which the receiver has not accepted notifications.
std::string accepts_text(const contract::ShownSubscription& subscription) {
  if (subscription.paused) return translated_word("dependent", "paused");
  return subscription.failing ? translated("failing since {}", time_text(subscription.failing->since))
                              : translated("healthy");
}

Result<> list_subscriptions(Session& session, const NotifyOptions& options) {
  TRY(const auto items, session.list(contract::kListSubscriptions, {}, options.page));
  return session.print(items.json, [&] {
    Table table(columns({"NAME", "PLACE", "FORM", "ADDRESS", "RECEIVER", "EVENTS"}));
    for (const contract::ShownSubscription& each : items)
      table.add({each.name, place_text(each), each.form, each.address, accepts_text(each), events_text(each)});
    return items.empty() ? translated("no subscriptions; add one with: config-center notify add NAME\n")
                         : table_text(table);
  });
}

Result<> show_subscription(Session& session, const NotifyOptions& options) {
  TRY(const auto item, session.call(contract::kReadSubscription, {options.name}));
  return session.print(item.json, [&] { return to_yaml(item.json); });
}

std::string changed_text(const contract::ChangedSubscription& item, bool is_new) {
  const std::string name = item.name, place = place_text(item), events = events_text(item);
  std::string out = is_new ? translated("added the subscription {}: {}, {}\n", name, place, events)
                           : translated("changed the subscription {}: {}, {}\n", name, place, events);
  if (!item.secret.empty() && item.form == to_string(MessageForm::webhook))
    out +=
        translated("\n  {}\n\nThis secret signs the messages. It is shown only once: configure it on the receiver.\n",
                   item.secret);
  return out + translated("To send a test message: config-center notify test {}\n", name);
}

Result<> add_subscription(Session& session, const NotifyOptions& options) {
  TRY(const auto change, subscription_change(options));
  if (!change.address)
    return wrong_usage(translated(
        "specify the address of the receiver with --address, or with --address-file if it contains a token"));
  TRY(const auto there, session.find(contract::kReadSubscription, {options.name}));
  if (there) {
    return fail(Code::already_exists,
                translated("the subscription \"{0}\" already exists; to change it: config-center notify set {0}",
                           options.name));
  }
  warn_of_unknown_application(session, options.application.value_or(""));
  if (session.dry_run)
    return session.print_checked(client::request_of(contract::kPutSubscription, change),
                                 translated("add the subscription \"{}\"", options.name));
  TRY(const auto item, session.call(contract::kPutSubscription, change));
  return session.print(item.json, [&] { return changed_text(item, true); });
}

Result<> set_subscription(Session& session, const NotifyOptions& options) {
  TRY(const auto change, subscription_change(options));
  if (contract::to_json(change).as_object().empty() && !options.resume)
    return wrong_usage(translated("nothing to change: see config-center notify set --help"));
  TRYV(session.call(contract::kReadSubscription, {options.name}));
  warn_of_unknown_application(session, options.application.value_or(""));
  if (session.dry_run)
    return session.print_checked(client::request_of(contract::kPutSubscription, change),
                                 translated("change the subscription \"{}\"", options.name));
  TRY(const auto item, session.call(contract::kPutSubscription, change));
  return session.print(item.json, [&] { return changed_text(item, false); });
}

Result<> remove_subscription(Session& session, const NotifyOptions& options) {
  const std::string what = translated("delete the subscription \"{}\"", options.name);
  TRYV(session.confirm(what));
  return session.change(contract::kDeleteSubscription, {options.name}, what,
                        translated("deleted the subscription {}\n", options.name));
}

// The exit status is 1 if the receiver did not accept the test.
Result<int> test_subscription(Session& session, const NotifyOptions& options) {
  TRY(const auto tested, session.call(contract::kTestSubscription, {options.name}));
  TRYV(session.print(tested.json, [&] {
    return (tested.accepted ? translated("accepted after {} ms", tested.took.count())
                            : translated("not accepted after {} ms", tested.took.count())) +
           (tested.status == 0 ? "" : translated(", status {}", tested.status)) +
           (tested.answer.empty() ? "" : translated(": {}", tested.answer)) + "\n";
  }));
  return tested.accepted ? 0 : 1;
}

Result<> list_deliveries(Session& session, const NotifyOptions& options) {
  contract::DeliveryFilter filter{.subscription = {options.name}};
  if (!options.state.empty()) {
    TRY(filter.state, parse_delivery_state(options.state));
  }
  TRY(const auto items, session.list(contract::kListDeliveries, filter, options.page));
  return session.print(items.json, [&] {
    Table table(columns({"ID", "TIME", "EVENT", "TARGET", "CHANGES", "STATE", "ATTEMPTS", "STATUS", "MS", "RESPONSE"}));
    for (const Delivery& each : items)
      table.add(cells(each.first, each.time, each.action, each.target, each.changes,
                      translated_word("delivery", std::string(to_string(each.state))), each.attempts, each.status,
                      each.took.count(), each.answer));
    return items.empty() ? translated("no messages yet\n") : table_text(table);
  });
}

Result<> retry_deliveries(Session& session, const NotifyOptions& options) {
  const bool all = options.deliveries.empty();
  const std::string chosen = list_text(options.deliveries);
  if (session.dry_run) {
    TRYV(session.call(contract::kReadSubscription, {options.name}));
    return session.print_dry_run(all ? translated("resend all failed messages")
                                     : translated("resend messages {}", chosen));
  }
  TRY(const auto outcome, session.call(contract::kRetryDeliveries, {{options.name}, options.deliveries}));
  return session.print(outcome.json, [&] {
    return (all ? translated("all failed messages will be sent again")
                : translated("the messages {} will be sent again", chosen)) +
           translated("; for the results: config-center notify deliveries {}\n", options.name);
  });
}

void add_details(CLI::App& command, NotifyOptions& options) {
  command
      .add_option("--event", options.events,
                  "Changes: publish, delete, rollback, gray-release, change-request, emergency, key-expiry (these are "
                  "the default), draft, schema, environment, application, access, subscription, operation, all")
      ->type_name("GROUP,...")
      ->delimiter(',');
  command.add_option("--form", options.form, "Kind of receiver; default: webhook")
      ->type_name("FORM")
      ->check(one_of({"webhook", "slack", "teams", "dingtalk", "wecom", "feishu", "email", "spring-refresh",
                      "spring-bus-refresh"}));
  command.add_option("--address", options.address, "URL of the receiver; for email: addresses, separated by commas")
      ->type_name("ADDRESS");
  command
      .add_option("--address-file", options.address_file,
                  "Read the address from a file, or - for standard input, to keep it out of the process list")
      ->type_name("FILE")
      ->excludes("--address");
  command
      .add_option("--secret-file", options.secret_file,
                  "File with the signing secret; for dingtalk and feishu, see the bot's security settings")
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
          "Send change notifications: Slack, Teams, DingTalk, WeCom, Feishu, email, webhooks, Spring applications")
          ->require_subcommand(1);
  group->footer(examples({"config-center notify add shop-team --application shop --form slack --address-file slack-url",
                          "config-center notify test shop-team", "config-center notify deliveries shop-team"}));
  const auto named = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command->add_option("name", options->name, "Subscription name")->required()->type_name("NAME");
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
      ("config-center notify add shop-ding --application shop --form dingtalk --address-file url --secret-file secret "
       "--language zh"),
      "config-center notify add shop-wecom --application shop --form wecom --address-file url --language zh",
      "config-center notify add shop-feishu --application shop --form feishu --address-file url --language zh",
      "config-center notify add ops --environment prod --form email --address ops@example.com,lead@example.com",
      ("config-center notify add shop-refresh --environment prod --application shop --form spring-refresh --address "
       "http://shop:8080"),
      ("config-center notify add shop-bus --environment prod --application shop --form spring-bus-refresh --address "
       "http://shop:8080"),
  }));
  on_run(*command, session, [&session, options] { return add_subscription(session, *options); });

  command = named("set", "Change a subscription; omitted options stay unchanged");
  command->add_option("--environment", options->environment, "Only changes in this environment; \"\": all environments")
      ->type_name("ENV");
  command->add_option("--application", options->application, "Only changes to this application; \"\": all applications")
      ->type_name("APP");
  add_details(*command, *options);
  command->add_flag("--values", options->values, "Include the values of changed keys in messages")
      ->excludes("--no-values");
  command->add_flag("--resume", options->resume, "Resume a subscription whose user was disabled or deleted");
  add_dry_run(*command, session);
  command->footer(examples({"config-center notify set shop-team --event publish,delete,draft"}));
  on_run(*command, session, [&session, options] { return set_subscription(session, *options); });

  command = named("test", "Send a test message, and show the receiver's response");
  command->footer(examples({"config-center notify test shop-team"}));
  on_run(*command, session,
         std::function<Result<int>()>([&session, options] { return test_subscription(session, *options); }));

  command = named("delete", "Delete a subscription");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center notify delete shop-team --yes"}));
  on_run(*command, session, [&session, options] { return remove_subscription(session, *options); });

  command = named("deliveries", "List a subscription's recent messages and their results");
  command
      ->add_option("--state", options->state, "Only messages in this state: delivered, failed, waiting (for a retry)")
      ->type_name("STATE")
      ->check(one_of({"delivered", "failed", "waiting"}));
  add_page_options(*command, options->page);
  command->footer(examples({"config-center notify deliveries shop-team --state failed"}));
  on_run(*command, session, [&session, options] { return list_deliveries(session, *options); });

  command = named("retry", "Resend all failed messages, or specific ones");
  command->add_option("deliveries", options->deliveries, "IDs of the messages, from config-center notify deliveries")
      ->type_name("ID");
  add_dry_run(*command, session);
  command->footer(examples({"config-center notify retry shop-team", "config-center notify retry shop-team 4711"}));
  on_run(*command, session, [&session, options] { return retry_deliveries(session, *options); });
}

}  // namespace cc::cli
