#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/content_option.h"
#include "cli/configs/known_instances.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/gray/gray_rollout.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

struct GrayOptions {
  std::string key, name, file, format, message, where;
  GrayRollout rollout;
  std::optional<std::uint64_t> if_match;
  bool no_steps = false, hold = false, resume = false, for_all = false, empty = false, force = false;
};

// Converts the options to a request body.
Result<boost::json::object> body_of(const GrayOptions& options, bool starts) {
  TRY(boost::json::object body, json_of(options.rollout, starts));
  if (options.no_steps) body["steps"] = nullptr;
  if (options.hold || options.resume) body["held"] = options.hold;
  if (options.for_all && !body.contains("labels")) {
    body["labels"] = boost::json::array();
    body["addresses"] = boost::json::array();
  }
  if (!options.format.empty()) body["format"] = options.format;
  if (!options.message.empty()) body["comment"] = options.message;
  if (options.empty) body["empty"] = true;
  if (options.force) body["force"] = true;
  return body;
}

std::string target_of(const GrayOptions& options, const ConfigKey& key, bool with_comment = false) {
  return with_query(path_of("/v1/gray", key),
                    {{"gray", options.name}, {"comment", with_comment ? options.message : ""}});
}

// "20", "12.5"
std::string percent_in(const boost::json::value& percent) {
  return fmt::format("{}", percent.to_number<double>());
}

// "label blue, 10.0.0.0/24"
std::string audience(const boost::json::value& gray) {
  std::vector<std::string> all;
  for (const boost::json::value& label : gray.at("labels").as_array())
    all.push_back(translated("label {}", std::string_view(label.as_string())));
  for (const boost::json::value& address : gray.at("addresses").as_array())
    all.emplace_back(address.as_string());
  return all.empty() ? translated("all") : list_text(all);
}

std::string next_of(const boost::json::value& gray) {
  const std::string problem = member_text(gray, "problem");
  if (member_text(gray, "held") == "true")
    return problem.empty() ? translated("held") : translated("held: {}", problem);
  if (!problem.empty()) return problem;
  const boost::json::value* const steps = gray.as_object().if_contains("steps");
  if (steps == nullptr || !steps->as_object().contains("due")) return "";
  const boost::json::array& percents = steps->at("percents").as_array();
  const std::string due = time_text(member_text(*steps, "due"));
  if (!percents.empty()) return translated("{} % at {}", percent_in(percents.front()), due);
  return member_text(*steps, "then_promote") == "true" ? translated("promoted at {}", due)
                                                       : translated("guarded until {}", due);
}

std::string gray_text(const boost::json::value& gray, bool starts) {
  const std::string name = member_text(gray, "name"), key = member_text(gray, "key");
  const std::string percent = percent_in(gray.at("percent")), revision = member_text(gray, "revision");
  const bool for_all = gray.at("labels").as_array().empty() && gray.at("addresses").as_array().empty();
  const std::string of = for_all ? translated("all instances") : audience(gray);
  const std::string next = next_of(gray);
  return (starts ? translated("started {} of {}: {} % of {}, revision {}", name, key, percent, of, revision)
                 : translated("changed {} of {}: {} % of {}, revision {}", name, key, percent, of, revision)) +
         (next.empty() ? "" : translated("; next: {}", next)) + "\n";
}

// Gray releases of a change request change together.
void note_other_configs(Session& session, const boost::json::value& gray) {
  const boost::json::value* const others = gray.as_object().if_contains("together_with");
  if (others == nullptr) return;
  std::vector<std::string_view> keys;
  for (const boost::json::value& key : others->as_array())
    keys.emplace_back(key.as_string());
  session.add_notice(
      translated("applies also to {}: gray releases of a change request change together", list_text(keys)));
}

// For a dry run, whose response is empty.
Result<> note_other_configs(Session& session, const ConfigKey& key, const std::string& name) {
  TRY(const boost::json::value found, session.get_json(with_query("/v1/gray", {{"key", key.to_string()}})));
  for (const boost::json::value& gray : found.at("items").as_array()) {
    if (member_text(gray, "name") == name) note_other_configs(session, gray);
  }
  return {};
}

Result<> check_gray_change(Session& session, const GrayOptions& options, const ConfigKey& key,
                           http::ClientRequest request, const std::string& content, bool starts) {
  const std::string what = starts ? translated("start the gray release {} of {}", options.name, options.key)
                                  : translated("change the gray release {} of {}", options.name, options.key);
  TRY(const auto before, published(session, key));
  const bool secret = before && before->secret;
  if (before && !content.empty())
    TRYV(check_content(session, key, parse_format(before->format).value_or(Format::text), content, secret));
  TRYV(session.check_change(std::move(request)));
  if (!starts) TRYV(note_other_configs(session, key, options.name));
  return content.empty() ? session.print_dry_run(what)
                         : print_planned_release(session, what, key, before, content, secret);
}

Result<> change_gray(Session& session, const GrayOptions& options, bool starts) {
  TRY(const ConfigKey key, parse_key(options.key));
  TRY(boost::json::object body, body_of(options, starts));
  std::string content;
  if (!options.file.empty()) {
    TRY(content, read_content(options.file, options.empty));
  } else if (body.empty()) {
    return wrong_usage(translated("no changes given: see config-center gray change --help"));
  }
  if (!options.file.empty()) body["content"] = content;
  http::ClientRequest request = json_request("PUT", target_of(options, key), body);
  if (options.if_match) {
    request.headers.emplace_back("If-Match", etag_of(*options.if_match));
  } else if (starts) {
    request.headers.emplace_back("If-None-Match", "*");
  } else {
    request.headers.emplace_back("If-Match", "*");
  }
  if (session.dry_run) return check_gray_change(session, options, key, std::move(request), content, starts);
  TRY(const boost::json::value outcome, session.call_json(std::move(request)));
  print_warnings(session, outcome);
  warn_if_no_instance(session, outcome, options.name);
  note_other_configs(session, outcome);
  return session.print(outcome, [&] { return gray_text(outcome, starts); });
}

// Adds the number of instances on all servers.
Result<> count_instances(Session& session, const Query& where, boost::json::array& items) {
  TRY(const std::vector<std::string> servers, session.servers());
  if (items.empty() || servers.size() < 2) return {};
  TRY(const boost::json::array instances, known_instances(session, where));
  std::map<std::pair<std::string, std::string>, std::uint64_t> counts;
  for (const boost::json::value& each : instances)
    ++counts[{member_text(each, "key"), member_text(each, "gray")}];
  for (boost::json::value& item : items)
    item.as_object()["instances"] = counts[{member_text(item, "key"), member_text(item, "name")}];
  return {};
}

Result<> list_gray(Session& session, const GrayOptions& options) {
  TRY(const Query where, key_or_prefix(options.where));
  TRY(boost::json::value found, session.get_json(with_query("/v1/gray", where)));
  boost::json::array& items = found.at("items").as_array();
  TRYV(count_instances(session, where, items));
  return session.print(items, [&]() -> std::string {
    if (items.empty()) return translated("no gray releases\n");
    Table table(columns({"KEY", "NAME", "PERCENT", "OF", "INSTANCES", "NEXT", "STARTED", "AUTHOR", "COMMENT"}));
    for (const boost::json::value& each : items) {
      table.add({member_text(each, "key"), member_text(each, "name"), percent_in(each.at("percent")), audience(each),
                 member_text(each, "instances"), next_of(each), time_text(member_text(each, "started")),
                 member_text(each, "author"), member_text(each, "comment")});
    }
    return table_text(table);
  });
}

Result<> promote_gray(Session& session, const GrayOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  http::ClientRequest request{.method = "POST", .target = target_of(options, key, true)};
  if (options.if_match) request.headers.emplace_back("If-Match", etag_of(*options.if_match));
  if (session.dry_run) {
    TRYV(session.check_change(std::move(request)));
    TRYV(note_other_configs(session, key, options.name));
    TRY(const auto before, published(session, key));
    TRY(const http::ClientResponse gray,
        session.call({.target = with_query(path_of("/v1/configs", key), {{"gray", options.name}})}));
    return print_planned_release(session, translated("promote the gray release {} of {}", options.name, options.key),
                                 key, before, gray.body, !gray.header("X-Config-Secret").empty());
  }
  TRY(const boost::json::value outcome, session.call_json(std::move(request)));
  note_other_configs(session, outcome);
  return print_release(
      session, outcome,
      translated("promoted {}: version {}, revision {} (the gray release {})\n", member_text(outcome, "key"),
                 member_text(outcome, "version"), member_text(outcome, "revision"), options.name));
}

Result<> abandon_gray(Session& session, const GrayOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  http::ClientRequest request{.method = "DELETE", .target = target_of(options, key, true)};
  if (options.if_match) request.headers.emplace_back("If-Match", etag_of(*options.if_match));
  if (session.dry_run) {
    TRYV(session.check_change(std::move(request)));
    TRYV(note_other_configs(session, key, options.name));
    return session.print_dry_run(translated("abandon the gray release {} of {}", options.name, options.key));
  }
  TRY(const boost::json::value outcome, session.call_json(std::move(request)));
  note_other_configs(session, outcome);
  return session.print(outcome, [&] {
    return translated("abandoned the gray release {} of {}: all instances get the published version\n", options.name,
                      options.key);
  });
}

// Options of both `start` and `change`.
void add_rule_options(CLI::App& command, GrayOptions& options) {
  add_rollout(command, options.rollout);
  command.add_option("--format", options.format, "Format of the content; default: that of the config")
      ->check(one_of({"properties", "yaml", "json", "toml", "xml", "text"}))
      ->type_name("FORMAT");
  command.add_option("-m,--message", options.message, "Reason, for the history")->type_name("TEXT");
  add_empty(command, options.empty);
  command.add_flag("--force", options.force, "Also accept values in plain text that were encrypted before");
}

CLI::App* add_with_name(CLI::App& group, const std::string& name, const std::string& meaning, GrayOptions& options) {
  CLI::App* command = add_command(group, name, meaning);
  command->add_option("key", options.key, "environment/application/cluster/name")->required()->type_name("KEY");
  command->add_option("name", options.name, "Name of the gray release")->required()->type_name("NAME");
  return command;
}

}  // namespace

void add_gray(CLI::App& root, Session& session) {
  auto options = std::make_shared<GrayOptions>();
  CLI::App* group =
      add_command(root, "gray", "Publish new content to some instances first (gray releases)")->require_subcommand(1);
  group->footer(examples({
      "config-center gray start prod/shop/default/application.yaml --name canary --percent 20 --file application.yaml",
      "config-center gray list prod/shop",
      "config-center gray change prod/shop/default/application.yaml canary --percent 50",
      "config-center gray promote prod/shop/default/application.yaml canary",
      "config-center gray abandon prod/shop/default/application.yaml canary",
  }));

  CLI::App* command = add_command(*group, "start", "Publish other content to some instances");
  command->add_option("key", options->key, "environment/application/cluster/name")->required()->type_name("KEY");
  command->add_option("--name", options->name, "Name of the gray release, such as canary")
      ->required()
      ->type_name("NAME");
  command->add_option("-f,--file", options->file, "File with the content; - is standard input")
      ->required()
      ->type_name("FILE");
  add_rule_options(*command, *options);
  add_emergency(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center gray start prod/shop/default/application.yaml --name canary --percent 20 --file application.yaml",
      "config-center gray start prod/shop/default/application.yaml --name blue --label blue --address 10.0.0.0/24 "
      "--file "
      "new.yaml",
      "config-center gray start prod/shop/default/application.yaml --name canary --file new.yaml --steps 5%,25%,100% "
      "--every 30m --then-promote --guard-prometheus http://prometheus:9090 --guard-query 'rate(errors[1m]) > 5'",
  }));
  on_run(*command, session, [&session, options] { return change_gray(session, *options, true); });

  command = add_command(*group, "list", "List gray releases, with the number of their instances");
  command->add_option("where", options->where, "Config, or environment[/application[/cluster]]; default: all")
      ->type_name("WHERE");
  command->footer(examples({
      "config-center gray list",
      "config-center gray list prod/shop/default/application.yaml",
  }));
  on_run(*command, session, [&session, options] { return list_gray(session, *options); });

  command = add_with_name(*group, "change", "Change the instances or the content of a gray release", *options);
  command->add_option("-f,--file", options->file, "File with the new content; - is standard input")->type_name("FILE");
  add_rule_options(*command, *options);
  command->add_flag("--for-all", options->for_all, "Remove the restriction to labels and addresses");
  command->add_flag("--no-steps", options->no_steps, "Stop the automatic steps");
  CLI::Option* hold = command->add_flag("--hold", options->hold, "Pause the steps until --resume");
  command->add_flag("--resume", options->resume, "Continue the steps")->excludes(hold);
  add_if_match(*command, options->if_match, "Only if the gray release still has this revision");
  add_emergency(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center gray change prod/shop/default/application.yaml canary --percent 50",
      "config-center gray change prod/shop/default/application.yaml canary --file new.yaml",
      "config-center gray change prod/shop/default/application.yaml canary --resume",
  }));
  on_run(*command, session, [&session, options] { return change_gray(session, *options, false); });

  command =
      add_with_name(*group, "promote", "Publish the content for all instances, and end the gray release", *options);
  command->add_option("-m,--message", options->message, "Reason, for the history")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the gray release still has this revision");
  add_emergency(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center gray promote prod/shop/default/application.yaml canary -m \"no errors in a day\"",
  }));
  on_run(*command, session, [&session, options] { return promote_gray(session, *options); });

  command = add_with_name(*group, "abandon", "End the gray release: all instances get the published version", *options);
  command->add_option("-m,--message", options->message, "Reason, for the audit log")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the gray release still has this revision");
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center gray abandon prod/shop/default/application.yaml canary -m \"more errors\"",
  }));
  on_run(*command, session, [&session, options] { return abandon_gray(session, *options); });
}

}  // namespace cc::cli
