#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/clients/known_instances.h"
#include "cli/commands.h"
#include "cli/configs/content_option.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/option_checks.h"
#include "cli/releases/change_request_option.h"
#include "cli/releases/gray_targeting.h"
#include "cli/releases/open_change_request.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

struct GrayOptions {
  std::string key, name, file, format, message, where;
  TargetingOptions targeting;
  ChangeRequestOption change_request;
  std::optional<std::uint64_t> if_match;
  bool no_steps = false, hold = false, resume = false, for_all = false, empty = false, force = false;
};

using contract::ShownGrayRelease;

// Without the content.
Result<contract::GrayChange> gray_change_of(const GrayOptions& options, const ConfigKey& key, bool starts) {
  contract::GrayChange change{.gray = {key, options.name}, .may_be_empty = options.empty, .force = options.force};
  TRY(change.targeting, targeting_of(options.targeting, starts));
  if (options.no_steps) change.targeting.steps = contract::StepsOrNone{};
  if (options.hold || options.resume) change.held = options.hold;
  if (options.for_all && !change.targeting.labels) change.targeting.labels = change.targeting.addresses.emplace();
  TRY(change.format, parse_format_option(options.format));
  if (!options.message.empty()) change.comment = options.message;
  if (options.if_match) {
    change.precondition.if_match = etag_of(*options.if_match);
  } else {
    (starts ? change.precondition.if_none_match : change.precondition.if_match) = "*";
  }
  return change;
}

bool changes_nothing(const contract::GrayChange& change) {
  return !change.content && !change.format && !change.comment && change.targeting.is_empty() && !change.held &&
         !change.may_be_empty && !change.force;
}

Result<contract::GrayEnd> gray_end_of(const GrayOptions& options) {
  TRY(ConfigKey key, parse_key(options.key));
  return contract::GrayEnd{
      .gray = {std::move(key), options.name}, .comment = options.message, .if_match = etag_of(options.if_match)};
}

// "label blue, 10.0.0.0/24"
std::string audience(const GrayRule& rule) {
  std::vector<std::string> all;
  all.reserve(rule.labels.size() + rule.addresses.size());
  for (const std::string& label : rule.labels)
    all.push_back(translated("label {}", label));
  all.insert(all.end(), rule.addresses.begin(), rule.addresses.end());
  return list_text(all);
}

// "20% of all instances, and shop-3"
std::string reach_of(const ShownGrayRelease& gray) {
  const GrayRule& rule = gray.rule;
  const std::string of = rule.has_audience() ? audience(rule) : translated("all instances");
  const std::string share = translated("{}% of {}", percent_text(rule.share()), of);
  if (rule.members.empty()) return rule.slots.empty() ? translated("no instance yet") : share;
  return rule.slots.empty() ? list_text(rule.members) : translated("{}, and {}", share, list_text(rule.members));
}

std::string next_of(const ShownGrayRelease& gray) {
  if (gray.held) return gray.problem.empty() ? translated("held") : translated("held: {}", gray.problem);
  if (!gray.problem.empty()) return gray.problem;
  if (!gray.shown_steps || gray.shown_steps->due == Wall{}) return "";
  const contract::StepPlan& plan = gray.shown_steps->plan;
  const std::string due = time_text(gray.shown_steps->due);
  const std::string next = !plan.percents.empty() ? translated("{}% at {}", percent_text(plan.percents[0].slots), due)
                           : plan.then_promote    ? translated("promoted at {}", due)
                                                  : translated("guarded until {}", due);
  return gray.watched ? next : translated("{} (not watched)", next);
}

std::string gray_text(const ShownGrayRelease& gray, bool starts) {
  const bool is_choosing = starts && gray.rule.slots.empty() && gray.rule.members.empty() && gray.shown_steps;
  const std::string reach =
      is_choosing ? translated("starting with {} of its instances", gray.shown_steps->plan.instances) : reach_of(gray);
  const std::string next = next_of(gray);
  return (starts ? translated("started {} of {}: {}, revision {}", gray.name, gray.key, reach, gray.revision)
                 : translated("changed {} of {}: {}, revision {}", gray.name, gray.key, reach, gray.revision)) +
         (next.empty() ? "" : translated("; next: {}", next)) + "\n";
}

// Gray releases of a change request change together.
void note_other_configs(Session& session, const std::vector<std::string>& keys) {
  if (keys.empty()) return;
  session.add_notice(
      translated("also applies to {}: gray releases of a change request change together", list_text(keys)));
}

// For a dry run, whose response is empty.
Result<> note_other_configs(Session& session, const ConfigKey& key, const std::string& name) {
  TRY(const auto found, session.call(contract::kListGrayReleases, {.key = key.to_string()}));
  for (const ShownGrayRelease& gray : found.items) {
    if (gray.name == name) note_other_configs(session, gray.together_with);
  }
  return {};
}

Result<http::ClientResponse> read_gray_content(Session& session, const ConfigKey& key, const std::string& name) {
  return session.call(
      client::request_of(contract::kReadConfig, {.key = key, .gray = name, .values = contract::kSealedValues}));
}

Result<> check_gray_change(Session& session, const GrayOptions& options, const contract::GrayChange& change,
                           bool starts) {
  const ConfigKey& key = change.gray.key;
  const std::string content = change.content.value_or("");
  const std::string what = starts ? translated("start the gray release {} of {}", options.name, options.key)
                                  : translated("change the gray release {} of {}", options.name, options.key);
  TRY(auto before, published(session, key));
  bool hidden = before && may_reveal(*before, content);
  if (before && !content.empty()) {
    const Format format = change.format.value_or(before->format);
    if (!starts) {
      TRY(http::ClientResponse gray, read_gray_content(session, key, options.name));
      TRY(before, published_of(std::move(gray)));
      hidden = hidden || may_reveal(*before, content);
    }
    TRYV(check_content(session, key, format, content, hidden));
  }
  TRYV(session.check_change(client::request_of(contract::kPutGrayRelease, change)));
  if (!starts) TRYV(note_other_configs(session, key, options.name));
  return content.empty() ? session.print_dry_run(what)
                         : print_planned_release(session, what, key, before, content, hidden);
}

// A change request has only the content. Its instances are selected when it is published.
Result<> propose_gray(Session& session, const GrayOptions& options, const ConfigKey& key) {
  contract::WantedConfig config{.key = key, .may_be_empty = options.empty};
  TRY(config.content, read_content(options.file, options.empty));
  TRY(config.format, parse_format_option(options.format));
  TRYV(propose(session, options.change_request, options.message, {config}));
  TRY(const auto request, find_own_request(session, key.environment, options.change_request.title));
  if (!request) return {};
  session.add_notice(
      translated("the change request has only the content. Once it is approved, select the instances with: "
                 "config-center change publish {} --gray {} --percent N",
                 request->number, options.name));
  return {};
}

Result<> change_gray(Session& session, const GrayOptions& options, bool starts) {
  TRY(const ConfigKey key, parse_key(options.key));
  if (!options.file.empty()) session.pipeline = pipeline_in_ci(options.file, options.force);
  if (options.change_request.is_given()) return propose_gray(session, options, key);
  TRY(contract::GrayChange change, gray_change_of(options, key, starts));
  if (!options.file.empty()) {
    TRY(change.content, read_content(options.file, options.empty));
  }
  if (changes_nothing(change)) return wrong_usage(translated("no changes given: see config-center gray change --help"));
  if (session.dry_run) return check_gray_change(session, options, change, starts);
  TRY(const auto gray, session.call(contract::kPutGrayRelease, change));
  print_warnings(session, gray.key, gray.warnings);
  if (gray.selects_no_instance) warn_of_no_instance(session, options.name);
  note_other_configs(session, gray.together_with);
  return session.print(gray.json, [&] { return gray_text(gray, starts); });
}

Result<> list_gray(Session& session, const GrayOptions& options) {
  TRY(const auto where, key_or_prefix(options.where));
  contract::GrayFilter filter;
  filter.key = where.key;
  filter.prefix = where.prefix;
  TRY(auto found, session.call(contract::kListGrayReleases, filter));
  if (!found.items.empty()) {
    const std::vector<NodeId>& missing = found.items.front().missing_nodes;  // the same for all
    warn_of_missing_nodes(session, {missing.begin(), missing.end()});
  }
  return session.print(found.json.at("items"), [&]() -> std::string {
    if (found.items.empty()) return translated("no gray releases\n");
    Table table(columns({"CONFIG", "NAME", "FOR", "INSTANCES", "NEXT", "STARTED", "STARTED BY", "AUTHOR", "COMMENT"}));
    for (const ShownGrayRelease& each : found.items) {
      table.add(cells(each.key, each.name, reach_of(each), states_text(each.states), next_of(each), each.started,
                      each.started_by, each.author, each.comment));
    }
    return table_text(table);
  });
}

Result<> propose_promotion(Session& session, const GrayOptions& options, const ConfigKey& key) {
  TRY(const http::ClientResponse gray, read_gray_content(session, key, options.name));
  if (is_masked(gray)) return fail(reveal_required(options.key));
  TRY(const Format format, parse_format(gray.header("X-Config-Format")));
  TRYV(propose(session, options.change_request, options.message,
               {{.key = key, .content = gray.body, .format = format, .may_be_empty = true}}));
  session.add_notice(
      translated("after the change request is published, end the gray release with: config-center gray abandon {} {}",
                 options.key, options.name));
  return {};
}

Result<> promote_gray(Session& session, const GrayOptions& options) {
  TRY(const contract::GrayEnd end, gray_end_of(options));
  if (options.change_request.is_given()) return propose_promotion(session, options, end.gray.key);
  if (session.dry_run) {
    const ConfigKey& key = end.gray.key;
    TRYV(session.check_change(client::request_of(contract::kPromoteGrayRelease, end)));
    TRYV(note_other_configs(session, key, options.name));
    TRY(const http::ClientResponse gray, read_gray_content(session, key, options.name));
    return print_planned_release(session, translated("promote the gray release {} of {}", options.name, options.key),
                                 key, gray);
  }
  TRY(const auto promoted, session.call(contract::kPromoteGrayRelease, end));
  note_other_configs(session, promoted.together_with);
  return print_release(session, promoted,
                       translated("promoted {}: release {}, revision {} (the gray release {})\n", promoted.key,
                                  promoted.version, promoted.revision, options.name));
}

Result<> abandon_gray(Session& session, const GrayOptions& options) {
  TRY(const contract::GrayEnd end, gray_end_of(options));
  if (session.dry_run) {
    TRYV(session.check_change(client::request_of(contract::kAbandonGrayRelease, end)));
    TRYV(note_other_configs(session, end.gray.key, options.name));
    return session.print_dry_run(translated("abandon the gray release {} of {}", options.name, options.key));
  }
  TRY(const auto abandoned, session.call(contract::kAbandonGrayRelease, end));
  note_other_configs(session, abandoned.together_with);
  return session.print(abandoned.json, [&] {
    return translated("abandoned the gray release {} of {}: all instances get the published release\n", options.name,
                      options.key);
  });
}

// Options of both `start` and `change`.
void add_rule_options(CLI::App& command, GrayOptions& options) {
  add_targeting(command, options.targeting);
  command.add_option("--format", options.format, "Content format; default: the config's current format")
      ->check(one_of(format_names()))
      ->type_name("FORMAT");
  command.add_option("-m,--message", options.message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_empty(command, options.empty);
  command.add_flag("--force", options.force,
                   "Allow previously encrypted values in plain text, and let a pipeline overwrite manual changes");
}

CLI::App* add_with_name(CLI::App& group, const std::string& name, const std::string& meaning, GrayOptions& options) {
  CLI::App* command = add_command(group, name, meaning);
  command->add_option("config", options.key, "environment/application/cluster/name")->required()->type_name("CONFIG");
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

  CLI::App* command = add_command(*group, "start", "Start a gray release: publish new content to some instances");
  command->add_option("config", options->key, "environment/application/cluster/name")->required()->type_name("CONFIG");
  command->add_option("--name", options->name, "Name of the gray release, such as canary")
      ->required()
      ->type_name("NAME");
  command->add_option("-f,--file", options->file, "File to read the content from; - for standard input")
      ->required()
      ->type_name("FILE");
  add_rule_options(*command, *options);
  add_emergency(*command, session);
  add_change_request(*command, options->change_request);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center gray start prod/shop/default/application.yaml --name canary --percent 20 --file application.yaml",
      "config-center gray start prod/shop/default/application.yaml --name canary --file new.yaml --steps default",
      "config-center gray start prod/shop/default/application.yaml --name blue --label blue --address 10.0.0.0/24 "
      "--file "
      "new.yaml",
      "config-center gray start prod/shop/default/application.yaml --name canary --file new.yaml --steps 5%,25%,100% "
      "--every 30m --then-promote --guard-prometheus http://prometheus:9090 --guard-query 'rate(errors[1m]) > 5'",
  }));
  on_run(*command, session, [&session, options] { return change_gray(session, *options, true); });

  command = add_command(*group, "list", "List gray releases and their instance counts");
  command->add_option("where", options->where, "Config, or environment[/application[/cluster]]; default: all")
      ->type_name("PLACE");
  command->footer(examples({
      "config-center gray list",
      "config-center gray list prod/shop/default/application.yaml",
  }));
  on_run(*command, session, [&session, options] { return list_gray(session, *options); });

  command = add_with_name(*group, "change", "Change a gray release's target instances or content", *options);
  command->add_option("-f,--file", options->file, "File with the new content; - for standard input")->type_name("FILE");
  add_rule_options(*command, *options);
  command->add_flag("--for-all", options->for_all, "Stop targeting specific labels, addresses and instances");
  command->add_flag("--no-steps", options->no_steps, "Stop the automatic steps");
  CLI::Option* hold = command->add_flag("--hold", options->hold, "Pause the steps until --resume");
  command->add_flag("--resume", options->resume, "Resume the steps")->excludes(hold);
  add_if_match(*command, options->if_match, "Only if the gray release is still at this revision");
  add_emergency(*command, session);
  add_change_request(*command, options->change_request)->needs("--file")->excludes("--if-match", "--hold", "--resume");
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center gray change prod/shop/default/application.yaml canary --percent 50",
      "config-center gray change prod/shop/default/application.yaml canary --file new.yaml",
      "config-center gray change prod/shop/default/application.yaml canary --resume",
  }));
  on_run(*command, session, [&session, options] { return change_gray(session, *options, false); });

  command =
      add_with_name(*group, "promote", "Publish the content to all instances, and end the gray release", *options);
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the gray release is still at this revision");
  add_emergency(*command, session);
  add_change_request(*command, options->change_request)->excludes("--if-match");
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center gray promote prod/shop/default/application.yaml canary -m \"no errors in a day\"",
  }));
  on_run(*command, session, [&session, options] { return promote_gray(session, *options); });

  command = add_with_name(*group, "abandon", "End the gray release: all instances get the published release", *options);
  command->add_option("-m,--message", options->message, "Reason, for the audit log")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the gray release is still at this revision");
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center gray abandon prod/shop/default/application.yaml canary -m \"more errors\"",
  }));
  on_run(*command, session, [&session, options] { return abandon_gray(session, *options); });
}

}  // namespace cc::cli
