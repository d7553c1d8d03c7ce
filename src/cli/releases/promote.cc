#include "contract/configs/promote.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/configs/compare.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/releases/change_request_option.h"
#include "cli/releases/older_drafts.h"
#include "cli/releases/open_change_request.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/gray/gray.h"
#include "contract/places/environments.h"
#include "documents/keys/value_kind.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::cli {
namespace {

using contract::Promoted;
using contract::PromotedConfig;
using contract::Promotion;

struct PromoteOptions {
  std::string from, to;
  ChangeRequestOption change_request;
  std::vector<std::string> configs, keys, take, keep, set, unset;
  bool force = false, diff = false, prune = false;
};

Result<contract::PromotionRequest> promotion_of(const PromoteOptions& options) {
  contract::PromotionRequest body{.from = options.from,
                                  .to = options.to,
                                  .configs = options.configs,
                                  .keys = options.keys,
                                  .take = options.take,
                                  .keep = options.keep,
                                  .force = options.force,
                                  .with_diff = options.diff};
  for (const std::string& each : options.set) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos || equals == 0) return wrong_usage(translated("--set {}: use KEY=VALUE", each));
    body.values[each.substr(0, equals)] = each.substr(equals + 1);
  }
  for (const std::string& each : options.unset)
    body.values[each] = std::nullopt;
  return body;
}

// The key as one word of a command that the user can copy.
std::string key_as_argument(const std::string& key) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-/@:").contains(c);
  };
  return std::ranges::all_of(key, is_plain) ? key : deploy::shell_word(visible(key));
}

// Asks for each missing value in the target. An empty answer is an error.
Result<> ask_for_missing(const Promotion& planned, contract::PromotionRequest::Values& values) {
  for (const auto& [config, key, in_source] : planned.missing) {
    const bool is_secret = in_source == kMask || kind_of_value(key, in_source) == ValueKind::secret;
    TRY(const std::string value, ask(translated("{} of {}: ", key, config), is_secret));
    if (value.empty()) {
      return wrong_usage(translated(
          "no value for {0}; nothing was changed. To promote without it: --unset {0}. For an empty value: --set {0}=",
          key_as_argument(key)));
    }
    values[config.substr(config.find('/') + 1) + ":" + key] = value;
  }
  return {};
}

// What follows the environment: "/shop/default" for "staging/shop/default", and "" for "staging".
std::string below_environment(const PromoteOptions& options) {
  return options.from.substr(std::min(options.from.find('/'), options.from.size()));
}

// Empty for a whole environment.
std::string promoted_application(const PromoteOptions& options) {
  const std::string below = below_environment(options);
  return below.empty() ? "" : below.substr(1, below.find('/', 1) - 1);
}

std::string name_in_source(const PromoteOptions& options, const PromotedConfig& config) {
  return (options.from.contains('/') ? "" : config.key.application + "/") + config.key.cluster + "/" + config.key.name;
}

// "prod/shop" for a promotion from "staging/shop/default" to "prod"; "prod/*" for one from "staging".
std::string target_application(const PromoteOptions& options) {
  const std::string application = promoted_application(options);
  return options.to + "/" + (application.empty() ? "*" : application);
}

std::string promoted_key_text(const contract::PromotedKey& row) {
  return compared_key_text({.key = row.key, .left = {}, .right = {}, .item = row.item, .moved = row.moved});
}

struct Counts {
  std::size_t changed = 0, unchanged = 0, deleted = 0;
};

Counts add_promoted(Table& table, const std::vector<PromotedConfig>& configs, const PromoteOptions& options) {
  const bool prune = options.prune;
  Counts counts;
  for (const PromotedConfig& config : configs) {
    const std::string name = name_in_source(options, config);
    const Promoted result = config.result;
    const std::string now = config.version ? translated("release {}", *config.version) : "-";
    if (result == Promoted::unchanged) {
      ++counts.unchanged;
    } else if (result == Promoted::hidden) {
      table.add({name, translated("(secret, not promoted: requires the reveal permission)"), now, "-"});
    } else if (result == Promoted::target_only) {
      if (prune) ++counts.deleted;
      table.add(
          {name,
           prune ? translated("(only in the target, will be deleted)") : translated("(only in the target, unchanged)"),
           now, prune ? "-" : now});
    } else {
      ++counts.changed;
      for (const contract::PromotedKey& key : config.keys) {
        const auto [before, after] = compared_values_text(key.before, key.after);
        table.add({name, promoted_key_text(key), before, after});
      }
      if (result != Promoted::keys) {
        table.add({name, result == Promoted::created ? translated("(new)") : translated("(different text)"), now,
                   translated("release {} of {}", cell(config.from_version), config.from.environment)});
      }
    }
  }
  return counts;
}

std::string kept_text(const PromoteOptions& options, const std::vector<PromotedConfig>& configs) {
  std::string out;
  for (const PromotedConfig& config : configs) {
    for (const contract::PromotedKey& kept : config.kept_values) {
      const auto [in_target, in_source] = compared_values_text(kept.before, kept.after);
      out +=
          translated("unchanged in {}: {}: {} = {} ({} has {})\n", options.to, name_in_source(options, config),
                     visible(promoted_key_text(kept)), visible(in_target), config.from.environment, visible(in_source));
    }
  }
  return out;
}

void warn_of_later_changes(Session& session, const PromotedConfig& config) {
  const auto warn = [&](const std::string& key, const std::optional<contract::ChangeInTarget>& change) {
    if (!change) return;
    session.add_notice(
        translated("warning: {0} changed {1} in release {2} of {3}, after the source. To keep it: --keep {1}",
                   change->author, key_as_argument(key), change->version, config.key.to_string()));
  };
  warn(config.key.name, config.changed_in_target);
  for (const contract::PromotedKey& key : config.keys)
    warn(key.key, key.changed_in_target);
}

// Only published releases are promoted, although instances of the source may run something else.
void warn_of_gray_sources(Session& session, const PromoteOptions& options, const Promotion& promotion) {
  const auto running = session.call(contract::kListGrayReleases, {.prefix = options.from});
  if (!running) return;
  for (const contract::ShownGrayRelease& gray : running->items) {
    if (std::ranges::any_of(promotion.configs, [&](const auto& config) { return config.from.to_string() == gray.key; }))
      session.add_notice(translated("warning: the content of {} of {} is not promoted", gray.name, gray.key));
  }
}

// Whether the rules of the environment or of a team accept one of the changes only through a change request.
Result<bool> needs_change_request(Session& session, const std::string& environment,
                                  const std::vector<PromotedConfig>& configs) {
  TRY(const auto environments, session.list(contract::kListEnvironments));
  const auto blocks = [](const auto& rules) { return rules.approvals != 0 || rules.frozen_until.has_value(); };
  const auto blocks_a_change = [&](const contract::TeamRulesNow& team) {
    return blocks(team) && std::ranges::any_of(configs, [&](const PromotedConfig& config) {
             const ConfigKey& key = config.key;
             return config.changes() && (std::ranges::count(team.applications, key.application) != 0 ||
                                         std::ranges::count(team.configs, key.application + "/" + key.name) != 0);
           });
  };
  for (const contract::EnvironmentNow& each : environments) {
    if (each.name == environment) return blocks(each) || std::ranges::any_of(each.teams, blocks_a_change);
  }
  return false;
}

// The drafts to publish or to review: a pattern, if it selects exactly these; otherwise their keys. It would include
// other drafts of the application, and does not match names with a slash.
std::string promoted_text(const std::string& application, const std::vector<PromotedConfig>& configs, bool has_others) {
  std::string keys;
  for (const PromotedConfig& config : configs) {
    if (!config.changes()) continue;
    const std::string key = config.key.to_string();
    keys += (keys.empty() ? "" : " ") + key;
    has_others = has_others || std::ranges::count(key, '/') != 3;
  }
  return has_others ? keys : fmt::format("'{}/*/*'", application);
}

std::string next_steps_text(const PromoteOptions& options, const std::vector<PromotedConfig>& configs, bool has_others,
                            bool needs_request) {
  const std::string key = std::ranges::find_if(configs, &PromotedConfig::changes)->key.to_string();
  const std::string promoted = promoted_text(target_application(options), configs, has_others);
  if (needs_request) {
    return translated(
        "to see the changes: config-center diff {}\n"
        "to request a review: config-center change open {} --title TEXT\n",
        key, promoted);
  }
  return translated(
      "to see the changes: config-center diff {}\n"
      "to publish them: config-center draft publish {}\n",
      key, promoted);
}

// Whether the promotion has compared a config of the target: all below the source, or only the selected ones.
std::function<bool(const std::string&)> compared_by(const PromoteOptions& options, const Promotion& promotion) {
  std::set<std::string> compared, hidden;
  for (const PromotedConfig& config : promotion.configs)
    (config.result == Promoted::hidden ? hidden : compared).insert(config.key.to_string());
  const std::string place = options.to + below_environment(options);
  const bool is_whole = options.configs.empty() && options.keys.empty();
  return [=](const std::string& key) {
    if (hidden.contains(key)) return false;
    return compared.contains(key) || (is_whole && (key == place || key.starts_with(place + "/")));
  };
}

// Whether the application has drafts that this promotion did not save. Names those that are left from an earlier one.
bool find_other_drafts(Session& session, const PromoteOptions& options, const Promotion& promotion) {
  std::set<std::string> promoted, target_only;
  for (const PromotedConfig& config : promotion.configs) {
    if (config.changes()) promoted.insert(config.key.to_string());
    if (config.result == Promoted::target_only) target_only.insert(config.key.to_string());
  }
  const std::string application = promoted_application(options);
  const auto drafts = session.list(contract::kListDrafts, {{options.to, application}});
  if (!drafts) return true;  // not known
  std::vector<Draft> others;
  for (const Draft& draft : *drafts)
    if (!promoted.contains(draft.key)) others.push_back(draft);
  const auto compares = compared_by(options, promotion);
  name_older_drafts(session, others,
                    [&](const std::string& key) { return compares(key) && !target_only.contains(key); });
  return !others.empty();
}

Result<> print_promotion(Session& session, const PromoteOptions& options,
                         const client::Received<Promotion>& promotion) {
  const std::vector<PromotedConfig>& configs = promotion.configs;
  for (const PromotedConfig& config : configs) {
    print_warnings(session, config.key.to_string(), config.warnings);
    warn_of_later_changes(session, config);
    if (config.problem) {
      session.add_notice(translated("warning: {} cannot be published as is: {}", config.key.to_string(),
                                    translated_error(config.problem->error)));
    }
  }
  warn_of_gray_sources(session, options, promotion);
  const bool saved = promotion.saved, proposes = options.change_request.is_given();
  const bool needs_request = saved && !proposes && needs_change_request(session, options.to, configs).value_or(false);
  const bool has_others = !session.dry_run && find_other_drafts(session, options, promotion);
  return session.print(promotion.json, [&] {
    Table table({translated("CONFIG"), translated("KEY"), options.to, translated("PROMOTED")});
    const Counts counts = add_promoted(table, configs, options);
    // Not fitted to the terminal, which could cut off the difference.
    std::string out = table.rows() == 0 ? "" : table.to_text();
    for (const PromotedConfig& config : configs)
      out += printed_diff(config.diff);
    out += kept_text(options, configs);
    for (const contract::MissingValue& each : promotion.missing) {
      const std::string key = key_as_argument(each.key);
      out += translated("missing value in {}: {}: {} (--set {}=VALUE, or --take {})\n", options.to, each.config,
                        visible(each.key), key, key);
    }
    out += saved ? translated_plural(counts.changed, "{} config changed, {} unchanged",
                                     "{} configs changed, {} unchanged", counts.changed, counts.unchanged)
                 : translated_plural(counts.changed, "{} config would change, {} unchanged",
                                     "{} configs would change, {} unchanged", counts.changed, counts.unchanged);
    if (counts.deleted != 0) out += translated(", {} to be deleted", counts.deleted);
    if (!saved) return out + (session.dry_run ? translated("; nothing was saved\n") : "\n");
    out += translated("; saved as drafts in {}, revision {}\n", options.to, promotion.revision);
    return proposes ? out : out + next_steps_text(options, configs, has_others, needs_request);
  });
}

// Promotes, and opens or updates the change request in the same step: if that is refused, no drafts are saved either.
// `planned`: the result of a dry run.
Result<> promote_for_review(Session& session, const PromoteOptions& options, contract::PromotionRequest body,
                            const Promotion& planned) {
  Proposal proposal{.environment = options.to,
                    .title = options.change_request.title,
                    .description = "Promoted from " + options.from,
                    .reviewers = options.change_request.reviewers,
                    .compares = compared_by(options, planned)};
  for (const PromotedConfig& config : planned.configs)
    if (options.prune && config.result == Promoted::target_only)
      proposal.configs.push_back({.key = config.key, .remove = true});
  TRY(const ProposedRequest request, plan_request(session, std::move(proposal)));
  const std::string up_to_date = translated("{} is already up to date; no change request is needed\n", options.to);
  if (std::ranges::none_of(planned.configs, &PromotedConfig::changes) && (!request.changes || request.is_empty())) {
    if (session.dry_run) return check_request(session, request);
    find_other_drafts(session, options, planned);
    return put_request(session, request, up_to_date);
  }

  contract::ChangeRequestOfPromotion change{.number = request.number, .edit = request.edit()};
  if (request.number != 0) change.if_match = request.revision;
  body.change_request = std::move(change);
  TRY(const auto done, session.call(contract::kPromote, body));
  if (session.dry_run) return {};
  if (session.output == Output::table) TRYV(print_promotion(session, options, done));
  if (!done.change_request) return put_request(session, request, up_to_date);
  return print_request(session, {*done.change_request, done.json.at("change_request")});
}

Result<> promote(Session& session, PromoteOptions options) {
  while (options.from.ends_with('/'))
    options.from.pop_back();
  TRY(contract::PromotionRequest body, promotion_of(options));
  const bool proposes = options.change_request.is_given(), asks = input_is_terminal() && errors_are_terminal();
  client::Received<Promotion> planned{};
  if (session.dry_run || proposes || asks) {
    body.dry_run = true;
    TRY(planned, session.call(contract::kPromote, body));
    if (session.dry_run) {
      TRYV(print_promotion(session, options, planned));
      if (planned.refusal) return fail(*planned.refusal);
    }
    if (asks && !session.dry_run) TRYV(ask_for_missing(planned, body.values));
    body.dry_run = session.dry_run;
    body.fingerprint = planned.fingerprint;
  }
  if (proposes) return promote_for_review(session, options, std::move(body), planned);
  if (session.dry_run) return {};
  TRY(const auto done, session.call(contract::kPromote, body));
  return print_promotion(session, options, done);
}

}  // namespace

void add_promote(CLI::App& root, Session& session) {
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
  command->add_option("--take", options->take, "Promote this key even if it is environment-specific; may be repeated")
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
  command->add_flag("--force", options->force, "Replace drafts of other users, and your own outdated ones");
  command->add_flag("--diff", options->diff, "Also show a text diff");
  CLI::Option* request = add_change_request(*command, options->change_request);
  command->add_flag("--prune", options->prune, "In the change request: delete configs that exist only in the target")
      ->needs(request)
      ->excludes("--key");
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center promote staging/shop prod --dry-run",
      "config-center promote dev staging",
      "config-center promote staging/shop prod --set spring.datasource.url=jdbc:mysql://db/shop",
      "config-center promote staging/shop prod --config application.yaml --key server.port 'pool.*'",
      "config-center promote staging/shop/default/application.yaml prod --diff",
      "config-center promote staging/shop prod --prune --change-request \"Release 2.1\"",
  }));
  on_run(*command, session, [&session, options] { return promote(session, *options); });
}

}  // namespace cc::cli
