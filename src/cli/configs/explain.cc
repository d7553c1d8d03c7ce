#include "contract/configs/explain.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/commands.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

using contract::ChangeAttribution;

std::string format_unknown_change_reason(const ChangeAttribution& change) {
  if (change.unknown_reason == contract::kUnknownReasonHistoryDeleted) return tr("older releases were deleted");
  if (change.unknown_reason == contract::kUnknownReasonHistoryUnavailable) return tr("the archive is not responding");
  if (change.unknown_reason == contract::kUnknownReasonHistoryTooLong) return tr("older releases were not searched");
  if (change.unknown_reason == contract::kUnknownReasonHistorySecret) return tr("the previous release is secret");
  return escape_for_terminal(change.unknown_reason);
}

// `change` is the number of a change in progress, or 0 for a published release.
std::string format_release_label(ReleaseNumber release_number, ChangeNumber change) {
  return change == 0 ? tr("release {}", release_number) : tr("change {}, in progress", change);
}

std::string format_release_label(const ChangeAttribution& change) {
  return format_release_label(change.release_number, change.in_progress ? change.change_number : 0);
}

// "li, 2026-01-02 04:04:05, release 3, change 12, published by zhang: raise the pool"
std::string format_last_change(const ChangeAttribution& change) {
  const std::string release = format_release_label(change);
  if (!change.unknown_reason.empty())
    return tr("unknown; unchanged at least since {}: {}", release, format_unknown_change_reason(change));
  std::vector<std::string> parts{format_actor(change.draft_author.empty() ? change.author : change.draft_author),
                                 format_display_time(change.time), release};
  if (change.rolled_back_from) parts.push_back(tr("rollback to release {}", *change.rolled_back_from));
  if (change.change_number != 0 && !change.in_progress) parts.push_back(tr("change {}", change.change_number));
  if (!change.draft_author.empty()) parts.push_back(tr("published by {}", format_actor(change.author)));
  if (const std::string source = format_release_source(change.source); !source.empty()) parts.push_back(source);
  if (!change.emergency_reason.empty()) parts.push_back(tr("emergency: {}", change.emergency_reason));
  return escape_for_terminal(format_list(parts) + (change.comment.empty() ? "" : ": " + change.comment));
}

// --- one value ---

struct ExplainOptions {
  std::string scope;
  // Without a key: all keys of the application `scope`, or the lines of that config.
  contract::ExplainKeyRequest request;
  std::optional<std::uint64_t> release_number;
  ReadConsistency read_consistency;
};

std::string format_source_value(const contract::KeySource& source) {
  return source.value ? *source.value : tr("(secret)");
}

std::string format_override_reason(const contract::KeySource& source) {
  if (source.overridden_by == contract::kOverriddenByPriority) return tr("lower priority");
  if (source.overridden_by == contract::kOverriddenByListReplacement) return tr("its list is replaced");
  if (source.overridden_by == contract::kOverriddenByChange) return tr("replaced by a change in progress");
  if (source.overridden_by == contract::kOverriddenByCluster) return tr("replaced by the cluster's own config");
  return source.overridden_by;
}

std::string unread_source_warning(const contract::UnreadableKeySource& unread) {
  const std::string name = escape_for_terminal(unread.name);
  if (unread.reason == contract::kUnreadableReasonSecret)
    return tr("The instance may get a different value: {} is secret, and requires the reveal permission", name);
  if (unread.reason == contract::kUnreadableReasonSharedApplication)
    return tr("The instance may get a different value: you cannot read the shared application ({})", name);
  return tr("The instance may get a different value: an encrypted value in {} selects profiles or imports", name);
}

std::string format_explained_instance(const contract::InstanceSummary& instance) {
  const std::string name = escape_for_terminal(trim(instance.name + " " + instance.ip));
  if (instance.last_seen_at != Timestamp{})
    return tr("Instance:  {}, based on its request at {}\n", name, format_display_time(instance.last_seen_at));
  return tr("Instance:  based on the options only, not on a recorded request\n");
}

std::string format_explanation(const contract::ExplainKeyResponse& explanation) {
  std::string out;
  if (explanation.source) {
    const contract::KeySource& source = *explanation.source;
    out += fmt::format("{} = {}\n\n", escape_for_terminal(explanation.key),
                       escape_for_terminal(format_source_value(source)));
    out += tr("From:      {}:{}, {}\n", escape_for_terminal(source.config), source.line,
              format_release_label(source.release_number, source.change_number));
  } else {
    out += tr("{} has no value\n\n", escape_for_terminal(explanation.key));
    out += tr("Searched:  {}\n",
              explanation.configs.empty() ? tr("no configs") : escape_for_terminal(format_list(explanation.configs)));
    if (!explanation.omitted_configs.empty())
      out += tr("Left out:  {} (for other profiles, samples, or stored as text)\n",
                escape_for_terminal(format_list(explanation.omitted_configs)));
  }
  if (explanation.last_change) out += tr("Changed:   {}\n", format_last_change(*explanation.last_change));
  if (explanation.previous_value) out += tr("Before:    {}\n", escape_for_terminal(*explanation.previous_value));
  if (explanation.origin) out += tr("First set: {}\n", format_last_change(*explanation.origin));
  if (explanation.instance) out += format_explained_instance(*explanation.instance);
  if (!explanation.similar_keys.empty())
    out += tr("Similar:   {}\n", escape_for_terminal(format_list(explanation.similar_keys)));
  if (!explanation.overridden.empty()) {
    TextTable table(translate_table_headers({"OVERRIDDEN", "REASON", "VALUE"}));
    for (const contract::KeySource& entry : explanation.overridden)
      table.add_row(
          {fmt::format("{}:{}", entry.config, entry.line), format_override_reason(entry), format_source_value(entry)});
    out += "\n" + render_table(table);
  }
  if (!explanation.unreadable_sources.empty()) out += "\n";
  for (const contract::UnreadableKeySource& entry : explanation.unreadable_sources)
    out += unread_source_warning(entry) + "\n";
  return out;
}

// "500", "200 (lower priority)"
std::string format_listed_value(const std::optional<contract::KeySource>& source) {
  if (!source) return {};
  if (source->overridden_by.empty()) return format_source_value(*source);
  return tr("{} ({})", format_source_value(*source), format_override_reason(*source));
}

std::string format_key_list(const contract::ExplainKeyResponse& explanation) {
  TextTable table(translate_table_headers({"KEY", "OWN VALUE", "INHERITED VALUE", "INHERITED FROM"}));
  for (const contract::KeyInheritance& entry : explanation.keys) {
    table.add_row({entry.key, format_listed_value(entry.local), format_listed_value(entry.inherited),
                   entry.inherited ? entry.inherited->config : std::string()});
  }
  std::string out = render_table(table);
  if (explanation.has_more_keys)
    out += tr_plural(explanation.keys.size(), "Only {} key is listed\n", "Only {} keys are listed\n",
                     explanation.keys.size());
  for (const contract::UnreadableKeySource& entry : explanation.unreadable_sources)
    out += unread_source_warning(entry) + "\n";
  return out;
}

Result<int> explain_value(Session& session, const ExplainOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  if (!scope.name_prefix.empty()) {
    return scope_usage_error(
        tr("for a value, specify the application: explain ENVIRONMENT/APPLICATION/CLUSTER KEY. For the lines "
           "of a config, leave out the key: explain {}",
           options.scope),
        scope);
  }
  if (scope.application.empty()) {
    return usage_error(
        tr("{} is not an application. Use environment/application or environment/application/cluster", options.scope));
  }
  contract::ExplainKeyRequest request = options.request;
  request.environment = scope.environment;
  request.application = scope.application;
  request.cluster = scope.cluster.empty() ? "default" : scope.cluster;
  TRY(const auto explanation, session.call(contract::kExplainKey, request, options.read_consistency));
  TRYV(validate_merged_config_scope(session, options.scope, explanation.configs));
  const bool list_all = request.key.empty();
  TRYV(session.print(explanation.json,
                     [&] { return list_all ? format_key_list(explanation) : format_explanation(explanation); }));
  return list_all || explanation.source ? 0 : 1;
}

// --- each line of a config (blame) ---

std::string format_blame(const contract::BlameResponse& blame, std::string_view content, bool hides_text) {
  const std::vector<std::string_view> lines = split(content, '\n');
  TextTable table(translate_table_headers({"RELEASE", "TIME", "AUTHOR", "CHANGE", "LINE", "TEXT"}));
  for (const contract::BlameHunk& range : blame.hunks) {
    const ChangeAttribution& change = blame.changes.at(range.change_index);
    const bool is_known = change.unknown_reason.empty();
    const std::string author = format_actor(change.draft_author.empty() ? change.author : change.draft_author);
    for (std::size_t line = range.first_line; line < range.first_line + range.line_count && line <= lines.size();
         ++line) {
      std::string_view text = hides_text ? kSecretMask : lines.at(line - 1);
      if (text.ends_with('\r')) text.remove_suffix(1);
      table.add_row(make_row((is_known ? "" : "<=") + to_cell(change.release_number),
                             is_known ? change.time : Timestamp{}, is_known ? author : "?",
                             to_cell_if_nonzero(change.change_number), line, text));
    }
  }
  std::string out = render_table(table);
  for (const ChangeAttribution& change : blame.changes) {
    if (const std::string source = format_release_source(change.source); !source.empty())
      out += format_release_label(change) + ": " + escape_for_terminal(source) + "\n";
  }
  if (!blame.changes.empty() && !blame.changes.back().unknown_reason.empty())
    out += "\n?: " + format_last_change(blame.changes.back()) + "\n";
  return out;
}

Result<> run_blame(Session& session, const ExplainOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.scope));
  TRY(const auto result,
      session.call(contract::kBlameConfig, {.address = address, .release_number = options.release_number},
                   options.read_consistency));
  if (session.output_format != OutputFormat::table) return session.print(result.json);
  TRY(const http::ClientResponse release, fetch_release(session, address, result.release_number));
  const bool hides_text = !options.request.reveal && !release.header("X-Config-Secret").empty() && !is_stdout_tty();
  return session.print(result.json, [&] { return format_blame(result, release.body, hides_text); });
}

Result<int> run_explain(Session& session, const ExplainOptions& options) {
  const contract::ExplainKeyRequest& request = options.request;
  const bool is_config =
      (std::ranges::count(options.scope, '/') > 2 && !options.scope.ends_with('/')) || options.release_number;
  if (!request.key.empty() || !is_config) return explain_value(session, options);
  if (!request.apollo_namespace.empty() || request.profiles || request.configs)
    return usage_error(tr("{} is required", "KEY"));
  TRYV(run_blame(session, options));
  return 0;
}

}  // namespace

void add_explain_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<ExplainOptions>();
  contract::ExplainKeyRequest& request = options->request;
  CLI::App* command = add_command(
      root, "explain",
      "Show where a value comes from and who changed it, or who last changed each line of a config (blame)");
  command
      ->add_option("scope", options->scope,
                   "environment/application[/cluster], for one key or for all; or a config, if KEY is omitted")
      ->required()
      ->type_name("SCOPE");
  CLI::Option* name = command
                          ->add_option("key", request.key,
                                       "The full name of the key, such as pool.size; exit status 1 if it has no value")
                          ->type_name("KEY");
  CLI::Option* apollo = command
                            ->add_option("--namespace", request.apollo_namespace,
                                         "Resolve the key as an Apollo client reading this namespace would")
                            ->type_name("NAME");
  command->add_option("--data-center", request.data_center, "With --namespace: the client's data center (idc)")
      ->needs(apollo)
      ->type_name("NAME");
  command->add_option("--profiles", request.profiles, "Spring Boot profiles, such as dev,eu; the last one wins")
      ->excludes(apollo)
      ->type_name("NAMES");
  command
      ->add_option("--configs", request.configs,
                   "Names of configs; the last one wins. Default: those that a library gets")
      ->excludes(apollo)
      ->type_name("NAMES");
  command
      ->add_option(
          "--instance", request.instance,
          "Apply the changes in progress that this instance gets: a name or IP address from config-center instances")
      ->type_name("NAME");
  command->add_option("--labels", request.labels, "Instance labels; default: from its latest request")
      ->type_name("NAMES");
  command->add_option("--ip", request.ip, "Instance IP address; default: from its latest request")
      ->type_name("ADDRESS");
  command->add_flag("--reveal", request.reveal,
                    "Also show secret values; requires the reveal permission, and is audited");
  for (const char* option_name : {"--instance", "--labels", "--ip"})
    command->get_option(option_name)->needs(name);
  command->add_option("--release", options->release_number, "Without KEY: this release instead of the published one")
      ->excludes(name)
      ->check(positive_integer())
      ->type_name("N");
  add_consistency_options(*command, options->read_consistency);
  command->footer(format_examples({
      "config-center explain dev/shop server.port",
      "config-center explain dev/shop server.port --profiles dev,eu --instance shop-3",
      "config-center explain dev/shop server.port --namespace application",
      "config-center explain dev/shop   all keys, including inherited ones",
      "config-center explain dev/shop/application.yaml   who last changed each line",
      "config-center explain dev/shop/application.yaml --release 1",
  }));
  set_handler(*command, session, [&session, options] { return run_explain(session, *options); });
}

}  // namespace cc::cli
