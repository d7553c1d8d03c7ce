#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/clients/instances.h"
#include "cli/commands.h"
#include "cli/configs/content_option.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/releases/change_request_option.h"
#include "cli/releases/gray_targeting.h"
#include "cli/releases/open_change_request.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

struct GrayOptions {
  std::string address, name, file, format, message, scope;
  TargetingOptions targeting;
  ChangeRequestOptions change_request;
  std::optional<std::uint64_t> if_match;
  bool no_steps = false, hold = false, resume = false, for_all = false, allow_empty = false, force = false;
};

using contract::GrayReleaseResponse;

// Without the content.
Result<contract::PutGrayReleaseRequest> build_gray_change(const GrayOptions& options, const ConfigAddress& address,
                                                          bool is_new) {
  contract::PutGrayReleaseRequest change{
      .gray = {address, options.name}, .allow_empty = options.allow_empty, .force = options.force};
  TRY(change.targeting, build_gray_targeting(options.targeting, is_new));
  if (options.no_steps) change.targeting.steps = contract::NullableSteps{};
  if (options.hold || options.resume) change.paused = options.hold;
  if (options.for_all && !change.targeting.labels) change.targeting.labels = change.targeting.ip_ranges.emplace();
  TRY(change.format, parse_format_option(options.format));
  if (!options.message.empty()) change.comment = options.message;
  if (options.if_match) {
    change.precondition.if_match = format_etag(*options.if_match);
  } else {
    (is_new ? change.precondition.if_none_match : change.precondition.if_match) = "*";
  }
  return change;
}

bool is_empty_gray_change(const contract::PutGrayReleaseRequest& change) {
  return !change.content && !change.format && !change.comment && change.targeting.is_empty() && !change.paused &&
         !change.allow_empty && !change.force;
}

Result<contract::EndGrayReleaseRequest> build_gray_end(const GrayOptions& options) {
  TRY(ConfigAddress address, parse_config_address(options.address));
  return contract::EndGrayReleaseRequest{.gray = {std::move(address), options.name},
                                         .comment = options.message,
                                         .if_match = format_etag(options.if_match)};
}

// "label blue, 10.0.0.0/24"
std::string format_audience(const GrayRule& rule) {
  std::vector<std::string> parts;
  parts.reserve(rule.labels.size() + rule.ip_ranges.size());
  for (const std::string& label : rule.labels)
    parts.push_back(tr("label {}", label));
  parts.insert(parts.end(), rule.ip_ranges.begin(), rule.ip_ranges.end());
  return format_list(parts);
}

// "20% of all instances, and shop-3"
std::string format_gray_reach(const GrayReleaseResponse& gray) {
  const GrayRule& rule = gray.rule;
  const std::string audience = rule.has_audience() ? format_audience(rule) : tr("all instances");
  const std::string share = tr("{}% of {}", format_slot_percent(rule.slot_count()), audience);
  if (rule.members.empty()) return rule.slots.empty() ? tr("no instance yet") : share;
  return rule.slots.empty() ? format_list(rule.members) : tr("{}, and {}", share, format_list(rule.members));
}

std::string format_next_step(const GrayReleaseResponse& gray) {
  if (gray.paused) return gray.problem.empty() ? tr("held") : tr("held: {}", gray.problem);
  if (!gray.problem.empty()) return gray.problem;
  if (!gray.step_progress || gray.step_progress->due_at == Timestamp{}) return "";
  const contract::StepPlan& plan = gray.step_progress->plan;
  const std::string due = format_display_time(gray.step_progress->due_at);
  const std::string next = !plan.percents.empty() ? tr("{}% at {}", format_slot_percent(plan.percents[0].slots), due)
                           : plan.then_promote    ? tr("promoted at {}", due)
                                                  : tr("guarded until {}", due);
  return gray.watched ? next : tr("{} (not watched)", next);
}

std::string format_gray_result(const GrayReleaseResponse& gray, bool is_new) {
  const bool is_choosing = is_new && gray.rule.slots.empty() && gray.rule.members.empty() && gray.step_progress;
  const std::string reach = is_choosing ? tr("starting with {} of its instances", gray.step_progress->plan.instances)
                                        : format_gray_reach(gray);
  const std::string next = format_next_step(gray);
  return (is_new ? tr("started {} of {}: {}, revision {}", gray.name, gray.address, reach, gray.revision)
                 : tr("changed {} of {}: {}, revision {}", gray.name, gray.address, reach, gray.revision)) +
         (next.empty() ? "" : tr("; next: {}", next)) + "\n";
}

// Gray releases of a change request change together.
void report_linked_configs(Session& session, const std::vector<std::string>& addresses) {
  if (addresses.empty()) return;
  session.add_notice(
      tr("also applies to {}: gray releases of a change request change together", format_list(addresses)));
}

// For a dry run, whose response is empty.
Result<> report_linked_configs(Session& session, const ConfigAddress& address, const std::string& name) {
  TRY(const auto found, session.call(contract::kListGrayReleases, {.address = address.to_string()}));
  for (const GrayReleaseResponse& gray : found.items) {
    if (gray.name == name) report_linked_configs(session, gray.grouped_configs);
  }
  return {};
}

Result<http::ClientResponse> read_gray_content(Session& session, const ConfigAddress& address,
                                               const std::string& name) {
  return session.call(api_client::make_request(
      contract::kReadConfig, {.address = address, .gray_name = name, .value_mode = contract::kValueModeEncrypted}));
}

Result<> check_gray_change(Session& session, const GrayOptions& options, const contract::PutGrayReleaseRequest& change,
                           bool is_new) {
  const ConfigAddress& address = change.gray.address;
  const std::string content = change.content.value_or("");
  const std::string action = is_new ? tr("start the gray release {} of {}", options.name, options.address)
                                    : tr("change the gray release {} of {}", options.name, options.address);
  TRY(auto before, fetch_published_config(session, address));
  bool hidden = before && diff_could_expose_secret(*before, content);
  if (before && !content.empty()) {
    const ConfigFormat format = change.format.value_or(before->format);
    if (!is_new) {
      TRY(http::ClientResponse gray, read_gray_content(session, address, options.name));
      TRY(before, parse_published_config(std::move(gray)));
      hidden = hidden || diff_could_expose_secret(*before, content);
    }
    TRYV(validate_content_on_server(session, address, format, content, hidden));
  }
  TRYV(session.send_dry_run(api_client::make_request(contract::kPutGrayRelease, change)));
  if (!is_new) TRYV(report_linked_configs(session, address, options.name));
  return content.empty() ? session.print_dry_run(action)
                         : print_release_preview(session, action, address, before, content, hidden);
}

// A change request has only the content. Its instances are selected when it is published.
Result<> propose_gray(Session& session, const GrayOptions& options, const ConfigAddress& address) {
  contract::ChangeRequestItem config{.address = address, .allow_empty = options.allow_empty};
  TRY(config.content, read_content(options.file, options.allow_empty));
  TRY(config.format, parse_format_option(options.format));
  TRYV(propose_changes(session, options.change_request, options.message, {config}));
  TRY(const auto request, find_own_change_request(session, address.environment, options.change_request.title));
  if (!request) return {};
  session.add_notice(
      tr("the change request has only the content. Once it is approved, select the instances with: "
         "config-center change publish {} --gray {} --percent N",
         request->number, options.name));
  return {};
}

Result<> change_gray(Session& session, const GrayOptions& options, bool is_new) {
  TRY(const ConfigAddress address, parse_config_address(options.address));
  if (!options.file.empty()) session.pipeline_header = make_ci_pipeline_header(options.file, options.force);
  if (options.change_request.is_set()) return propose_gray(session, options, address);
  TRY(contract::PutGrayReleaseRequest change, build_gray_change(options, address, is_new));
  if (!options.file.empty()) {
    TRY(change.content, read_content(options.file, options.allow_empty));
  }
  if (is_empty_gray_change(change)) return usage_error(tr("no changes given: see config-center gray change --help"));
  if (session.dry_run) return check_gray_change(session, options, change, is_new);
  TRY(const auto gray, session.call(contract::kPutGrayRelease, change));
  report_warnings(session, gray.address, gray.warnings);
  if (gray.selects_no_instance) warn_no_matching_instances(session, options.name);
  report_linked_configs(session, gray.grouped_configs);
  return session.print(gray.json, [&] { return format_gray_result(gray, is_new); });
}

Result<> list_gray(Session& session, const GrayOptions& options) {
  TRY(const auto scope, parse_instance_filter(options.scope));
  contract::GrayFilter filter;
  filter.address = scope.address;
  filter.prefix = scope.prefix;
  TRY(auto found, session.call(contract::kListGrayReleases, filter));
  if (!found.items.empty()) {
    const std::vector<NodeId>& missing = found.items.front().missing_nodes;  // the same for all
    warn_about_unreachable_nodes(session, {missing.begin(), missing.end()});
  }
  return session.print(found.json.at("items"), [&]() -> std::string {
    if (found.items.empty()) return tr("no gray releases\n");
    TextTable table(translate_table_headers(
        {"CONFIG", "NAME", "FOR", "INSTANCES", "NEXT", "STARTED", "STARTED BY", "AUTHOR", "COMMENT"}));
    for (const GrayReleaseResponse& gray : found.items) {
      table.add_row(make_row(gray.address, gray.name, format_gray_reach(gray), format_state_counts(gray.states),
                             format_next_step(gray), gray.started_at, gray.started_by, gray.author, gray.comment));
    }
    return render_table(table);
  });
}

Result<> propose_promotion(Session& session, const GrayOptions& options, const ConfigAddress& address) {
  TRY(const http::ClientResponse gray, read_gray_content(session, address, options.name));
  if (is_secret_masked(gray)) return fail(reveal_required_error(options.address));
  TRY(const ConfigFormat format, parse_format(gray.header("X-Config-Format")));
  TRYV(propose_changes(session, options.change_request, options.message,
                       {{.address = address, .content = gray.body, .format = format, .allow_empty = true}}));
  session.add_notice(
      tr("after the change request is published, end the gray release with: config-center gray abandon {} {}",
         options.address, options.name));
  return {};
}

Result<> promote_gray(Session& session, const GrayOptions& options) {
  TRY(const contract::EndGrayReleaseRequest end, build_gray_end(options));
  if (options.change_request.is_set()) return propose_promotion(session, options, end.gray.address);
  if (session.dry_run) {
    const ConfigAddress& address = end.gray.address;
    TRYV(session.send_dry_run(api_client::make_request(contract::kPromoteGrayRelease, end)));
    TRYV(report_linked_configs(session, address, options.name));
    TRY(const http::ClientResponse gray, read_gray_content(session, address, options.name));
    return print_release_preview(session, tr("promote the gray release {} of {}", options.name, options.address),
                                 address, gray);
  }
  TRY(const auto promoted, session.call(contract::kPromoteGrayRelease, end));
  report_linked_configs(session, promoted.grouped_configs);
  return print_publish_result(session, promoted,
                              tr("promoted {}: release {}, revision {} (the gray release {})\n", promoted.address,
                                 promoted.release_number, promoted.revision, options.name));
}

Result<> abandon_gray(Session& session, const GrayOptions& options) {
  TRY(const contract::EndGrayReleaseRequest end, build_gray_end(options));
  if (session.dry_run) {
    TRYV(session.send_dry_run(api_client::make_request(contract::kAbandonGrayRelease, end)));
    TRYV(report_linked_configs(session, end.gray.address, options.name));
    return session.print_dry_run(tr("abandon the gray release {} of {}", options.name, options.address));
  }
  TRY(const auto abandoned, session.call(contract::kAbandonGrayRelease, end));
  report_linked_configs(session, abandoned.grouped_configs);
  return session.print(abandoned.json, [&] {
    return tr("abandoned the gray release {} of {}: all instances get the published release\n", options.name,
              options.address);
  });
}

// Options of both `start` and `change`.
void add_gray_options(CLI::App& command, GrayOptions& options) {
  add_targeting_options(command, options.targeting);
  command.add_option("--format", options.format, "Content format; default: the config's current format")
      ->check(one_of(supported_format_names()))
      ->type_name("FORMAT");
  command.add_option("-m,--message", options.message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_allow_empty_flag(command, options.allow_empty);
  command.add_flag("--force", options.force,
                   "Allow previously encrypted values in plain text, and let a pipeline overwrite manual changes");
}

CLI::App* add_gray_subcommand(CLI::App& group, const std::string& name, const std::string& description,
                              GrayOptions& options) {
  CLI::App* command = add_command(group, name, description);
  command->add_option("config", options.address, "environment/application/cluster/name")
      ->required()
      ->type_name("CONFIG");
  command->add_option("name", options.name, "Name of the gray release")->required()->type_name("NAME");
  return command;
}

}  // namespace

void add_gray_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<GrayOptions>();
  CLI::App* group =
      add_command(root, "gray", "Publish new content to some instances first (gray releases)")->require_subcommand(1);
  group->footer(format_examples({
      "config-center gray start prod/shop/default/application.yaml --name canary --percent 20 --file application.yaml",
      "config-center gray list prod/shop",
      "config-center gray change prod/shop/default/application.yaml canary --percent 50",
      "config-center gray promote prod/shop/default/application.yaml canary",
      "config-center gray abandon prod/shop/default/application.yaml canary",
  }));

  CLI::App* command = add_command(*group, "start", "Start a gray release: publish new content to some instances");
  command->add_option("config", options->address, "environment/application/cluster/name")
      ->required()
      ->type_name("CONFIG");
  command->add_option("--name", options->name, "Name of the gray release, such as canary")
      ->required()
      ->type_name("NAME");
  command->add_option("-f,--file", options->file, "File to read the content from; - for standard input")
      ->required()
      ->type_name("FILE");
  add_gray_options(*command, *options);
  add_emergency_option(*command, session);
  add_change_request_options(*command, options->change_request);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center gray start prod/shop/default/application.yaml --name canary --percent 20 --file application.yaml",
      "config-center gray start prod/shop/default/application.yaml --name canary --file new.yaml --steps default",
      "config-center gray start prod/shop/default/application.yaml --name blue --label blue --address 10.0.0.0/24 "
      "--file "
      "new.yaml",
      "config-center gray start prod/shop/default/application.yaml --name canary --file new.yaml --steps 5%,25%,100% "
      "--every 30m --then-promote --guard-prometheus http://prometheus:9090 --guard-query 'rate(errors[1m]) > 5'",
  }));
  set_handler(*command, session, [&session, options] { return change_gray(session, *options, true); });

  command = add_command(*group, "list", "List gray releases and their instance counts");
  command->add_option("scope", options->scope, "Config, or environment[/application[/cluster]]; default: all")
      ->type_name("SCOPE");
  command->footer(format_examples({
      "config-center gray list",
      "config-center gray list prod/shop/default/application.yaml",
  }));
  set_handler(*command, session, [&session, options] { return list_gray(session, *options); });

  command = add_gray_subcommand(*group, "change", "Change a gray release's target instances or content", *options);
  command->add_option("-f,--file", options->file, "File with the new content; - for standard input")->type_name("FILE");
  add_gray_options(*command, *options);
  command->add_flag("--for-all", options->for_all, "Stop targeting specific labels, addresses and instances");
  command->add_flag("--no-steps", options->no_steps, "Stop the automatic steps");
  CLI::Option* hold = command->add_flag("--hold", options->hold, "Pause the steps until --resume");
  command->add_flag("--resume", options->resume, "Resume the steps")->excludes(hold);
  add_if_match_option(*command, options->if_match, "Only if the gray release is still at this revision");
  add_emergency_option(*command, session);
  add_change_request_options(*command, options->change_request)
      ->needs("--file")
      ->excludes("--if-match", "--hold", "--resume");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center gray change prod/shop/default/application.yaml canary --percent 50",
      "config-center gray change prod/shop/default/application.yaml canary --file new.yaml",
      "config-center gray change prod/shop/default/application.yaml canary --resume",
  }));
  set_handler(*command, session, [&session, options] { return change_gray(session, *options, false); });

  command = add_gray_subcommand(*group, "promote", "Publish the content to all instances, and end the gray release",
                                *options);
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_if_match_option(*command, options->if_match, "Only if the gray release is still at this revision");
  add_emergency_option(*command, session);
  add_change_request_options(*command, options->change_request)->excludes("--if-match");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center gray promote prod/shop/default/application.yaml canary -m \"no errors in a day\"",
  }));
  set_handler(*command, session, [&session, options] { return promote_gray(session, *options); });

  command =
      add_gray_subcommand(*group, "abandon", "End the gray release: all instances get the published release", *options);
  command->add_option("-m,--message", options->message, "Reason, for the audit log")->type_name("TEXT");
  add_if_match_option(*command, options->if_match, "Only if the gray release is still at this revision");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center gray abandon prod/shop/default/application.yaml canary -m \"more errors\"",
  }));
  set_handler(*command, session, [&session, options] { return abandon_gray(session, *options); });
}

}  // namespace cc::cli
