#include "contract/configs/promote.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/shell_quote.h"
#include "cli/address.h"
#include "cli/changes/change_option.h"
#include "cli/commands.h"
#include "cli/configs/compare.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/releases/promotion_files.h"
#include "cli/releases/stale_drafts.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "contract/scopes/environments.h"
#include "documents/keys/value_kind.h"

namespace cc::cli {
namespace {

using contract::PromotedConfig;
using contract::PromotionOutcome;
using contract::PromotionResponse;

struct PromoteOptions {
  std::string from, to, into;
  ReviewOptions review;
  std::vector<std::string> configs, keys, take, keep, set, unset;
  bool take_conflicts = false, force = false, diff = false, prune = false;
};

Result<contract::PromotionRequest> build_promotion_request(const PromoteOptions& options) {
  contract::PromotionRequest body{.from = options.from,
                                  .to = options.to,
                                  .configs = options.configs,
                                  .keys = options.keys,
                                  .overwrite_keys = options.take,
                                  .keep_keys = options.keep,
                                  .takes_conflicts = options.take_conflicts,
                                  .force = options.force,
                                  .with_diff = options.diff,
                                  .as_files = !options.into.empty()};
  for (const std::string& assignment : options.set) {
    const std::size_t equals = assignment.find('=');
    if (equals == std::string::npos || equals == 0) return usage_error(tr("--set {}: use KEY=VALUE", assignment));
    body.values[assignment.substr(0, equals)] = assignment.substr(equals + 1);
  }
  for (const std::string& key : options.unset)
    body.values[key] = std::nullopt;
  return body;
}

// The key as one word of a command that the user can copy.
std::string shell_quote_key(const std::string& key) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-/@:").contains(c);
  };
  return std::ranges::all_of(key, is_plain) ? key : shell_quote(escape_for_terminal(key));
}

// Asks for each missing value in the target. An empty answer is an error.
Result<> prompt_for_missing_values(const PromotionResponse& planned,
                                   contract::PromotionRequest::ValueOverrides& values) {
  for (const auto& [config, key, in_source] : planned.missing) {
    const bool is_secret = in_source == kSecretMask || classify_value(key, in_source) == ValueKind::secret;
    TRY(const std::string value, prompt_line(tr("{} of {}: ", key, config), is_secret));
    if (value.empty()) {
      return usage_error(tr(
          "no value for {0}; nothing was changed. To promote without it: --unset {0}. For an empty value: --set {0}=",
          shell_quote_key(key)));
    }
    values[config.substr(config.find('/') + 1) + ":" + key] = value;
  }
  return {};
}

// What follows the environment: "/shop/default" for "staging/shop/default", and "" for "staging".
std::string path_after_environment(const PromoteOptions& options) {
  return options.from.substr(std::min(options.from.find('/'), options.from.size()));
}

// Empty for a whole environment.
std::string promoted_application(const PromoteOptions& options) {
  const std::string suffix = path_after_environment(options);
  return suffix.empty() ? "" : suffix.substr(1, suffix.find('/', 1) - 1);
}

std::string relative_config_name(const PromoteOptions& options, const PromotedConfig& config) {
  return (options.from.contains('/') ? "" : config.address.application + "/") + config.address.cluster + "/" +
         config.address.name;
}

// "prod/shop" for a promotion from "staging/shop/default" to "prod"; "prod/*" for one from "staging".
std::string target_application(const PromoteOptions& options) {
  const std::string application = promoted_application(options);
  return options.to + "/" + (application.empty() ? "*" : application);
}

std::string format_promoted_key(const contract::PromotedKey& row) {
  return format_diff_key({.key = row.key, .left = {}, .right = {}, .item_name = row.item_name, .moved = row.moved});
}

std::string describe_reason(contract::PromotionReason reason, const PromotedConfig& config) {
  using enum contract::PromotionReason;
  const std::string& source = config.source_address.environment;
  switch (reason) {
    case changed_in_source:
      return tr("changed in {}", source);
    case differs:
      return tr("differs; first promotion");
    case chosen:
      return tr("as requested");
    case unchanged_in_source:
      return tr("not changed in {} since release {}", source, to_cell(config.base_release));
    case environment_specific:
      return tr("environment-specific");
    case names_source:
      return tr("the value names {}", source);
    case changed_in_both:
      return tr("changed in both environments");
    case base_lost:
      return tr("release {} of {}, which was last promoted, cannot be read", to_cell(config.base_release), source);
    case only_in_target:
      return tr("only in {}", config.address.environment);
    case in_draft:
      return tr("already in your draft");
    case undecided:
      break;
  }
  return tr("depends on the conflicts");
}

struct PromotionCounts {
  std::size_t changed = 0, unchanged = 0, deleted = 0;
};

PromotionCounts add_promotion_rows(TextTable& table, const std::vector<PromotedConfig>& configs,
                                   const PromoteOptions& options) {
  const bool prune = options.prune;
  PromotionCounts counts;
  for (const PromotedConfig& config : configs) {
    const std::string name = relative_config_name(options, config);
    const PromotionOutcome result = config.result;
    const std::string current = config.target_release ? tr("release {}", *config.target_release) : "-";
    if (result == PromotionOutcome::unchanged) {
      ++counts.unchanged;
    } else if (result == PromotionOutcome::hidden) {
      table.add_row({name, tr("(secret, not promoted: requires the reveal permission)"), current, "-", ""});
    } else if (result == PromotionOutcome::target_only) {
      if (prune) ++counts.deleted;
      table.add_row({name, prune ? tr("(only in the target, will be deleted)") : tr("(only in the target, unchanged)"),
                     current, prune ? "-" : current, ""});
    } else {
      ++counts.changed;
      for (const contract::PromotedKey& key : config.keys) {
        const auto [before, after] = format_diff_values(key.before, key.after);
        table.add_row({name, format_promoted_key(key), before, after, describe_reason(key.reason, config)});
      }
      if (result != PromotionOutcome::keys_changed) {
        table.add_row({name, result == PromotionOutcome::created ? tr("(new)") : tr("(different text)"), current,
                       tr("release {} of {}", to_cell(config.source_release), config.source_address.environment), ""});
      }
    }
  }
  return counts;
}

std::string format_retained_values(const PromoteOptions& options, const std::vector<PromotedConfig>& configs) {
  std::string out;
  for (const PromotedConfig& config : configs) {
    for (const contract::PromotedKey& retained : config.retained_values) {
      const auto [in_target, in_source] = format_diff_values(retained.before, retained.after);
      out += tr("unchanged in {}: {}: {} = {} ({} has {}): {}\n", options.to, relative_config_name(options, config),
                escape_for_terminal(format_promoted_key(retained)), escape_for_terminal(in_target),
                config.source_address.environment, escape_for_terminal(in_source),
                describe_reason(retained.reason, config));
    }
  }
  return out;
}

std::string format_conflicts(const PromoteOptions& options, const std::vector<PromotedConfig>& configs) {
  std::string out;
  for (const PromotedConfig& config : configs) {
    const std::string name = relative_config_name(options, config);
    for (const contract::PromotionConflict& conflict : config.conflicts) {
      out += tr("conflict: {0}: {1}: {2} (--take {3}, or --keep {3})\n", name, escape_for_terminal(conflict.key),
                describe_reason(conflict.reason, config),
                shell_quote_key(configs.size() == 1 ? conflict.key : name + ":" + conflict.key));
      for (const contract::PromotedKey& row : conflict.values) {
        const auto [in_target, in_source] = format_diff_values(row.before, row.after);
        out += tr("  {}: {} has {}, {} has {}\n", escape_for_terminal(format_promoted_key(row)), options.to,
                  escape_for_terminal(in_target), config.source_address.environment, escape_for_terminal(in_source));
      }
    }
  }
  return out;
}

// Only published releases are promoted, although instances of the source may run something else.
void warn_about_changes_in_progress(Session& session, const PromoteOptions& options,
                                    const PromotionResponse& promotion) {
  const auto running =
      session.list_all(contract::kListChanges, {.environment = options.from.substr(0, options.from.find('/')),
                                                .application = promoted_application(options),
                                                .state = "in_progress"});
  if (!running) return;
  for (const contract::ChangeResponse& change : *running) {
    const auto is_promoted = [&](const contract::EditResponse& edit) {
      return std::ranges::count(promotion.configs, edit.address, &PromotedConfig::source_address) != 0;
    };
    if (std::ranges::any_of(change.edits, is_promoted))
      session.add_notice(tr("warning: change {} of {}/{} is not published yet, so it is not promoted", change.number,
                            change.environment, change.application));
  }
}

// Whether the rules of the environment or of a team keep one of the drafts from being published directly.
Result<bool> needs_review(Session& session, const std::string& environment,
                          const std::vector<PromotedConfig>& configs) {
  TRY(const auto environments, session.list_all(contract::kListEnvironments));
  const auto blocks = [](const auto& rules) { return rules.approvals != 0 || rules.frozen_until.has_value(); };
  const auto blocks_a_change = [&](const contract::EffectiveTeamRules& team) {
    return blocks(team) && std::ranges::any_of(configs, [&](const PromotedConfig& config) {
             const ConfigAddress& address = config.address;
             return config.has_changes() &&
                    (std::ranges::count(team.applications, address.application) != 0 ||
                     std::ranges::count(team.configs, address.application + "/" + address.name) != 0);
           });
  };
  for (const contract::EnvironmentResponse& candidate : environments) {
    if (candidate.name == environment)
      return blocks(candidate) || std::ranges::any_of(candidate.teams, blocks_a_change);
  }
  return false;
}

// The drafts to publish or to review: a pattern, if it selects exactly these; otherwise their addresses. It would
// include other drafts of the application, and does not match names with a slash.
std::string format_draft_selector(const std::string& application, const std::vector<PromotedConfig>& configs,
                                  bool has_others) {
  std::string addresses;
  for (const PromotedConfig& config : configs) {
    if (!config.has_changes()) continue;
    const std::string address = config.address.to_string();
    addresses += (addresses.empty() ? "" : " ") + address;
    has_others = has_others || std::ranges::count(address, '/') != 3;
  }
  return has_others ? addresses : fmt::format("'{}/*/*'", application);
}

std::string format_next_steps(const PromoteOptions& options, const std::vector<PromotedConfig>& configs,
                              bool has_others, bool is_reviewed) {
  const std::string address = std::ranges::find_if(configs, &PromotedConfig::has_changes)->address.to_string();
  const std::string promoted = format_draft_selector(target_application(options), configs, has_others);
  if (is_reviewed) {
    return tr(
        "to see the changes: config-center diff {}\n"
        "to request a review: config-center change open {} --title TEXT\n",
        address, promoted);
  }
  return tr(
      "to see the changes: config-center diff {}\n"
      "to publish them: config-center draft publish {}\n",
      address, promoted);
}

// Whether the promotion has compared a config of the target: all below the source, or only the selected ones.
std::function<bool(const std::string&)> make_scope_predicate(const PromoteOptions& options,
                                                             const PromotionResponse& promotion) {
  std::set<std::string> compared, hidden;
  for (const PromotedConfig& config : promotion.configs)
    (config.result == PromotionOutcome::hidden ? hidden : compared).insert(config.address.to_string());
  const std::string scope = options.to + path_after_environment(options);
  const bool is_whole = options.configs.empty() && options.keys.empty();
  return [=](const std::string& address) {
    if (hidden.contains(address)) return false;
    return compared.contains(address) || (is_whole && (address == scope || address.starts_with(scope + "/")));
  };
}

// Whether the application has drafts that this promotion did not save. Names those that are left from an earlier one.
bool report_other_drafts(Session& session, const PromoteOptions& options, const PromotionResponse& promotion) {
  std::set<std::string> promoted, target_only;
  for (const PromotedConfig& config : promotion.configs) {
    if (config.has_changes()) promoted.insert(config.address.to_string());
    if (config.result == PromotionOutcome::target_only) target_only.insert(config.address.to_string());
  }
  const std::string application = promoted_application(options);
  const auto drafts = session.list_all(contract::kListDrafts, {{options.to, application}});
  if (!drafts) return true;  // not known
  std::vector<Draft> others;
  for (const Draft& draft : *drafts)
    if (!promoted.contains(draft.address)) others.push_back(draft);
  const auto is_in_scope = make_scope_predicate(options, promotion);
  warn_about_stale_drafts(session, others, [&](const std::string& address) {
    return is_in_scope(address) && !target_only.contains(address);
  });
  return !others.empty();
}

Result<> print_promotion(Session& session, const PromoteOptions& options,
                         const api_client::ParsedResponse<PromotionResponse>& promotion,
                         const std::string& written_files = {}) {
  const std::vector<PromotedConfig>& configs = promotion.configs;
  for (const PromotedConfig& config : configs) {
    report_warnings(session, config.address.to_string(), config.warnings);
    if (config.problem) {
      session.add_notice(tr("warning: {} cannot be published as is: {}", config.address.to_string(),
                            localize_error(config.problem->error)));
    }
  }
  warn_about_changes_in_progress(session, options, promotion);
  const bool saved = promotion.saved, proposes = options.review.is_set();
  const bool is_reviewed = saved && !proposes && needs_review(session, options.to, configs).value_or(false);
  const bool has_others = !session.dry_run && options.into.empty() && report_other_drafts(session, options, promotion);
  return session.print(promotion.json, [&] {
    TextTable table({tr("CONFIG"), tr("KEY"), options.to, tr("PROMOTED"), tr("REASON")});
    const PromotionCounts counts = add_promotion_rows(table, configs, options);
    // Not fitted to the terminal, which could cut off the difference.
    std::string out = table.row_count() == 0 ? "" : table.render();
    for (const PromotedConfig& config : configs)
      out += render_diff_for_terminal(config.diff);
    out += format_retained_values(options, configs) + format_conflicts(options, configs);
    for (const contract::MissingPromotionValue& missing : promotion.missing) {
      const std::string key = shell_quote_key(missing.key);
      out += tr("missing value in {}: {}: {} (--set {}=VALUE, or --take {})\n", options.to, missing.config,
                escape_for_terminal(missing.key), key, key);
    }
    out += saved || !written_files.empty()
               ? tr_plural(counts.changed, "{} config changed, {} unchanged", "{} configs changed, {} unchanged",
                           counts.changed, counts.unchanged)
               : tr_plural(counts.changed, "{} config would change, {} unchanged",
                           "{} configs would change, {} unchanged", counts.changed, counts.unchanged);
    out += '\n';
    if (counts.deleted != 0)
      out +=
          tr_plural(counts.deleted, "{} config is to be deleted\n", "{} configs are to be deleted\n", counts.deleted);
    if (!saved) return session.dry_run ? out + tr("nothing was saved\n") : out + written_files;
    out += tr("saved as drafts in {}, revision {}\n", options.to, promotion.revision);
    return proposes ? out : out + format_next_steps(options, configs, has_others, is_reviewed);
  });
}

// Promotes, and opens or updates the changes in the same step: if one is rejected, no drafts are saved either.
// `planned`: the result of a dry run.
Result<> promote_for_review(Session& session, const PromoteOptions& options, contract::PromotionRequest body,
                            const PromotionResponse& planned) {
  ChangeProposal proposal{.environment = options.to,
                          .title = options.review.title,
                          .description = "Promoted from " + options.from,
                          .reviewers = options.review.reviewers,
                          .is_in_scope = make_scope_predicate(options, planned)};
  for (const PromotedConfig& config : planned.configs)
    if (options.prune && config.result == PromotionOutcome::target_only)
      proposal.edits.push_back({.address = config.address, .remove = true});
  body.changes = {{.title = proposal.title, .description = proposal.description}};
  if (!proposal.reviewers.empty()) body.changes.front().reviewers = proposal.reviewers;
  TRY(const std::vector<ChangePlan> plans, plan_changes(session, std::move(proposal)));
  const auto has_drafts = [&](const std::string& application) {
    return std::ranges::any_of(planned.configs, [&](const PromotedConfig& config) {
      return config.has_changes() && config.address.application == application;
    });
  };
  std::vector<ChangePlan> emptied;
  for (const ChangePlan& plan : plans) {
    if (plan.desired.edits.empty() && !has_drafts(plan.application)) {
      emptied.push_back(plan);
      continue;
    }
    const contract::UpdateChangeRequest update = plan.to_update();
    body.changes.push_back({.application = plan.application,
                            .number = plan.number,
                            .if_match = plan.number == 0 ? std::nullopt : std::optional(plan.revision),
                            .title = update.title,
                            .description = update.description,
                            .edits = plan.desired.edits,
                            .reviewers = update.reviewers});
  }
  if (emptied.size() == plans.size() && std::ranges::none_of(planned.configs, &PromotedConfig::has_changes)) {
    if (session.dry_run) return dry_run_changes(session, emptied);
    body.changes.clear();
    TRYV(session.call(contract::kPromoteConfigs, body));  // for the base of the next promotion
    report_other_drafts(session, options, planned);
    return submit_changes(session, emptied, tr("{} is already up to date; no change is needed\n", options.to));
  }

  TRY(const auto result, session.call(contract::kPromoteConfigs, body));
  if (session.dry_run) return dry_run_changes(session, emptied);
  if (session.output_format == OutputFormat::table) TRYV(print_promotion(session, options, result));
  std::vector<ParsedChange> changes;
  changes.reserve(result.changes.size());
  for (std::size_t i = 0; i < result.changes.size(); ++i)
    changes.push_back({result.changes[i], result.json.at("changes").at(i)});
  for (const ChangePlan& plan : emptied) {
    TRY(ParsedChange closed, submit_change(session, plan));
    changes.push_back(std::move(closed));
  }
  return print_submitted_changes(session, changes);
}

// `planned` is the result of a dry run. The server notes the promotion, which counts once the files are applied.
Result<> promote_into_directory(Session& session, const PromoteOptions& options, const contract::PromotionRequest& body,
                                const PromotionResponse& planned) {
  const PromotionDirectory directory{.path = options.into, .prune = options.prune, .force = options.force};
  if (session.dry_run) {
    TRYV(plan_promoted_files(session, directory, planned));
    return {};
  }
  TRY(const auto result, session.call(contract::kPromoteConfigs, body));
  TRY(const auto files, plan_promoted_files(session, directory, result));
  TRYV(write_promoted_files(directory.path, files));
  std::string written;
  for (const PromotedFile& file : files) {
    const std::string path = escape_for_terminal((directory.path / file.name).string());
    written += file.content ? tr("wrote {}\n", path) : tr("deleted {}\n", path);
  }
  return print_promotion(session, options, result, written);
}

Result<> run_promote(Session& session, PromoteOptions options) {
  options.from = strip_trailing_slashes(options.from);
  if (options.prune && !options.review.is_set() && options.into.empty())
    return usage_error(tr("--prune requires --change-request or --into"));
  TRY(contract::PromotionRequest body, build_promotion_request(options));
  const bool proposes = options.review.is_set(), interactive = is_stdin_tty() && is_stderr_tty();
  api_client::ParsedResponse<PromotionResponse> planned{};
  if (session.dry_run || proposes || interactive) {
    body.dry_run = true;
    TRY(planned, session.call(contract::kPromoteConfigs, body));
    const bool has_conflicts =
        std::ranges::any_of(planned.configs, [](const PromotedConfig& config) { return !config.conflicts.empty(); });
    if (session.dry_run || (interactive && has_conflicts)) {
      TRYV(print_promotion(session, options, planned));
      if (planned.rejection) return fail(*planned.rejection);
    }
    if (interactive && !session.dry_run) TRYV(prompt_for_missing_values(planned, body.values));
    body.dry_run = session.dry_run;
    body.fingerprint = planned.fingerprint;
  }
  if (proposes) return promote_for_review(session, options, std::move(body), planned);
  if (!options.into.empty()) return promote_into_directory(session, options, body, planned);
  if (session.dry_run) return {};
  TRY(const auto result, session.call(contract::kPromoteConfigs, body));
  return print_promotion(session, options, result);
}

}  // namespace

void add_promote_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<PromoteOptions>();
  CLI::App* command =
      add_command(root, "promote", "Copy configs or keys from one environment to another as drafts; publishes nothing");
  command->add_option("from", options->from, "environment[/application[/cluster[/name]]]")
      ->required()
      ->type_name("CONFIG|PREFIX");
  command->add_option("to", options->to, "Target environment")->required()->type_name("ENV");
  command->add_option("--config", options->configs, "Only configs with this name; may be repeated")
      ->allow_extra_args(false)
      ->type_name("NAME");
  command->add_option("--key", options->keys, "Only these keys: server.port, or 'pool.*' for all keys under it")
      ->type_name("KEY...");
  command
      ->add_option("--take", options->take,
                   "Promote this key even if it is environment-specific, unchanged or in conflict; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY");
  command->add_option("--keep", options->keep, "Leave this key as it is in the target; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY");
  command->add_option("--set", options->set, "Value of a key in the target, such as an address; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY=VALUE");
  command->add_option("--unset", options->unset, "Promote without this key; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY");
  command->add_flag("--take-conflicts", options->take_conflicts,
                    "Decide all other conflicts for the source; environment-specific keys keep their values");
  command->add_flag("--force", options->force,
                    "Replace drafts of other users, your own that cannot be merged, or edited files");
  command->add_flag("--diff", options->diff, "Also show a text diff");
  CLI::Option* request = add_review_options(*command, options->review);
  command
      ->add_flag("--prune", options->prune,
                 "With --change-request or --into: delete configs that exist only in the target")
      ->excludes("--key");
  command
      ->add_option("--into", options->into, "Write files into the target's directory in Git, instead of saving drafts")
      ->excludes(request)
      ->type_name("DIR");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center promote staging/shop prod --dry-run",
      "config-center promote dev staging",
      "config-center promote staging/shop prod --into ./prod",
      "config-center promote staging/shop prod --set spring.datasource.url=jdbc:mysql://db/shop",
      "config-center promote staging/shop prod --config application.yaml --key server.port 'pool.*'",
      "config-center promote staging/shop/application.yaml prod --diff",
      "config-center promote staging/shop prod --prune --change-request \"Release 2.1\"",
  }));
  set_handler(*command, session, [&session, options] { return run_promote(session, *options); });
}

}  // namespace cc::cli
