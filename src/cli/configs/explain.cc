#include "contract/configs/explain.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/git_source.h"
#include "cli/option_checks.h"
#include "cli/releases/gray_title.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/typed_names.h"

namespace cc::cli {
namespace {

using contract::LastChange;

std::string why_change_is_unknown(const LastChange& change) {
  if (change.unknown == contract::kHistoryDeleted) return translated("older releases were deleted");
  if (change.unknown == contract::kHistoryUnavailable) return translated("the archive is not responding");
  if (change.unknown == contract::kHistoryTooLong) return translated("older releases were not searched");
  if (change.unknown == contract::kHistorySecret) return translated("the previous release is secret");
  return visible(change.unknown);
}

std::string changed_release_name(Version version, const std::string& gray) {
  return gray.empty() ? translated("release {}", version) : gray_title(gray);
}

// "li, 2026-01-02 04:04:05, version 3, change request 12, published by zhang: raise the pool"
std::string last_change_text(const LastChange& change) {
  const std::string release = changed_release_name(change.version, change.gray);
  if (!change.unknown.empty())
    return translated("unknown; unchanged at least since {}: {}", release, why_change_is_unknown(change));
  std::vector<std::string> parts{change.draft_author.empty() ? change.author : change.draft_author,
                                 time_text(change.time), release};
  if (change.rolled_back_from) parts.push_back(translated("rollback to release {}", *change.rolled_back_from));
  if (change.change_request != 0) parts.push_back(translated("change request {}", change.change_request));
  if (!change.draft_author.empty()) parts.push_back(translated("published by {}", change.author));
  if (const std::string source = source_text(change.source); !source.empty()) parts.push_back(source);
  if (!change.emergency.empty()) parts.push_back(translated("emergency: {}", change.emergency));
  return visible(list_text(parts) + (change.comment.empty() ? "" : ": " + change.comment));
}

// --- one value ---

struct ExplainOptions {
  std::string place;
  contract::KeyToExplain wanted;  // without a key: all keys of the application `place`, or the lines of that config
  std::optional<std::uint64_t> version;
  ReadConsistency read_consistency;
};

std::string explained_value(const contract::KeySource& source) {
  return source.value ? *source.value : translated("(secret)");
}

std::string why_overridden(const contract::KeySource& source) {
  if (source.overridden_by == contract::kByPriority) return translated("lower priority");
  if (source.overridden_by == contract::kByList) return translated("its list is replaced");
  if (source.overridden_by == contract::kByGrayRelease) return translated("replaced by a gray release");
  if (source.overridden_by == contract::kByCluster) return translated("replaced by the cluster's own config");
  return source.overridden_by;
}

std::string unread_source_warning(const contract::UnreadSource& unread) {
  const std::string name = visible(unread.name);
  if (unread.reason == contract::kUnreadSecret)
    return translated("The instance may get a different value: {} is secret, and requires the reveal permission", name);
  if (unread.reason == contract::kUnreadShared)
    return translated("The instance may get a different value: you cannot read the shared application ({})", name);
  return translated("The instance may get a different value: an encrypted value in {} selects profiles or imports",
                    name);
}

std::string explained_instance_line(const contract::ExplainedInstance& instance) {
  const std::string name = visible(trim(instance.name + " " + instance.address));
  if (instance.seen != Wall{})
    return translated("Instance:  {}, based on its request at {}\n", name, time_text(instance.seen));
  return translated("Instance:  based on the options only, not on a recorded request\n");
}

std::string explanation_text(const contract::Explanation& found) {
  std::string out;
  if (found.source) {
    const contract::KeySource& source = *found.source;
    out += fmt::format("{} = {}\n\n", visible(found.key), visible(explained_value(source)));
    out += translated("From:      {}:{}, {}\n", visible(source.config), source.line,
                      changed_release_name(source.version, source.gray));
  } else {
    out += translated("{} has no value\n\n", visible(found.key));
    out += translated("Searched:  {}\n",
                      found.configs.empty() ? translated("no configs") : visible(list_text(found.configs)));
    if (!found.left_out.empty())
      out += translated("Left out:  {}; include them with --configs\n", visible(list_text(found.left_out)));
  }
  if (found.changed) out += translated("Changed:   {}\n", last_change_text(*found.changed));
  if (found.previous) out += translated("Before:    {}\n", visible(*found.previous));
  if (found.origin) out += translated("First set: {}\n", last_change_text(*found.origin));
  if (found.instance) out += explained_instance_line(*found.instance);
  if (!found.similar.empty()) out += translated("Similar:   {}\n", visible(list_text(found.similar)));
  if (!found.overridden.empty()) {
    Table table(columns({"OVERRIDDEN", "REASON", "VALUE"}));
    for (const contract::KeySource& each : found.overridden)
      table.add({fmt::format("{}:{}", each.config, each.line), why_overridden(each), explained_value(each)});
    out += "\n" + table_text(table);
  }
  if (!found.unread.empty()) out += "\n";
  for (const contract::UnreadSource& each : found.unread)
    out += unread_source_warning(each) + "\n";
  return out;
}

// "500", "200 (lower priority)"
std::string listed_value(const std::optional<contract::KeySource>& source) {
  if (!source) return {};
  if (source->overridden_by.empty()) return explained_value(*source);
  return translated("{} ({})", explained_value(*source), why_overridden(*source));
}

std::string listed_keys_text(const contract::Explanation& found) {
  Table table(columns({"KEY", "OWN VALUE", "INHERITED VALUE", "INHERITED FROM"}));
  for (const contract::ListedKey& each : found.keys) {
    table.add({each.key, listed_value(each.own), listed_value(each.inherited),
               each.inherited ? each.inherited->config : std::string()});
  }
  std::string out = table_text(table);
  if (found.has_more_keys) out += translated("Only {} keys are listed\n", found.keys.size());
  for (const contract::UnreadSource& each : found.unread)
    out += unread_source_warning(each) + "\n";
  return out;
}

Result<int> explain_value(Session& session, const ExplainOptions& options) {
  TRY(const Where where, parse_where(options.place));
  if (!where.name_prefix.empty()) {
    return wrong_usage(
        translated("for a value, specify the application: explain ENVIRONMENT/APPLICATION/CLUSTER KEY. For the lines "
                   "of a config, leave out the key: explain {}",
                   options.place));
  }
  if (where.application.empty()) {
    return wrong_usage(translated(
        "{} is not an application. Use environment/application or environment/application/cluster", options.place));
  }
  contract::KeyToExplain wanted = options.wanted;
  wanted.environment = where.environment;
  wanted.application = where.application;
  wanted.cluster = where.cluster.empty() ? "default" : where.cluster;
  TRY(const http::ClientResponse response,
      session.call(client::consistent(client::request_of(contract::kExplainKey, wanted), options.read_consistency)));
  TRY(const auto found, client::response_of(contract::kExplainKey, response));
  TRYV(check_sources(session, options.place, found.configs));
  const bool lists = wanted.key.empty();
  TRYV(session.print(found.json, [&] { return lists ? listed_keys_text(found) : explanation_text(found); }));
  return lists || found.source ? 0 : 1;
}

// --- each line of a config (blame) ---

std::string blame_text(const contract::Blame& blame, std::string_view content) {
  const std::vector<std::string_view> lines = split(content, '\n');
  Table table(columns({"RELEASE", "TIME", "AUTHOR", "CHANGE REQUEST", "LINE", "TEXT"}));
  for (const contract::BlamedLines& range : blame.lines) {
    const LastChange& change = blame.changes.at(range.change);
    const bool is_known = change.unknown.empty();
    const std::string& author = change.draft_author.empty() ? change.author : change.draft_author;
    for (std::size_t line = range.line; line < range.line + range.count && line <= lines.size(); ++line) {
      std::string_view text = lines.at(line - 1);
      if (text.ends_with('\r')) text.remove_suffix(1);
      table.add(cells((is_known ? "" : "<=") + cell(change.version), is_known ? change.time : Wall{},
                      is_known ? author : "?", cell_if_set(change.change_request), line, text));
    }
  }
  std::string out = table_text(table);
  for (const LastChange& change : blame.changes) {
    if (const std::string source = source_text(change.source); !source.empty())
      out += changed_release_name(change.version, change.gray) + ": " + visible(source) + "\n";
  }
  if (!blame.changes.empty() && !blame.changes.back().unknown.empty())
    out += "\n?: " + last_change_text(blame.changes.back()) + "\n";
  return out;
}

Result<> blame(Session& session, const ExplainOptions& options) {
  TRY(const ConfigKey key, parse_key(options.place));
  TRY(const http::ClientResponse response,
      session.call(
          client::consistent(client::request_of(contract::kBlameConfig, {.key = key, .version = options.version}),
                             options.read_consistency)));
  TRY(const auto found, client::response_of(contract::kBlameConfig, response));
  if (session.output != Output::table) return session.print(found.json, {});
  TRY(const http::ClientResponse release,
      session.call(client::request_of(contract::kReadConfig, {.key = key, .version = found.version})));
  return session.print(found.json, [&] { return blame_text(found, release.body); });
}

Result<int> explain(Session& session, const ExplainOptions& options) {
  const contract::KeyToExplain& wanted = options.wanted;
  const bool is_config = std::ranges::count(options.place, '/') > 2 || options.version;
  if (!wanted.key.empty() || !is_config) return explain_value(session, options);
  if (!wanted.apollo_namespace.empty() || wanted.profiles || wanted.configs || wanted.reveal)
    return wrong_usage(translated("{} is required", "KEY"));
  TRYV(blame(session, options));
  return 0;
}

}  // namespace

void add_explain(CLI::App& root, Session& session) {
  auto options = std::make_shared<ExplainOptions>();
  contract::KeyToExplain& wanted = options->wanted;
  CLI::App* command = add_command(
      root, "explain",
      "Show where a value comes from and who changed it, or who last changed each line of a config (blame)");
  command
      ->add_option("place", options->place,
                   "environment/application[/cluster], for one key or for all; or a config, if KEY is omitted")
      ->required()
      ->type_name("PLACE");
  CLI::Option* name = command
                          ->add_option("key", wanted.key,
                                       "The full name of the key, such as pool.size; exit status 1 if it has no value")
                          ->type_name("KEY");
  CLI::Option* apollo = command
                            ->add_option("--namespace", wanted.apollo_namespace,
                                         "Resolve the key as an Apollo client reading this namespace would")
                            ->type_name("NAME");
  command->add_option("--data-center", wanted.data_center, "With --namespace: the client's data center (idc)")
      ->needs(apollo)
      ->type_name("NAME");
  command->add_option("--profiles", wanted.profiles, "Spring Boot profiles, such as dev,eu; the last one wins")
      ->excludes(apollo)
      ->type_name("NAMES");
  command
      ->add_option("--configs", wanted.configs,
                   "Names without profile or extension; the last one wins. Default: application")
      ->excludes(apollo)
      ->type_name("NAMES");
  command
      ->add_option("--instance", wanted.instance,
                   "Apply the gray releases that this instance gets: a name or IP address from config-center instances")
      ->type_name("NAME");
  command->add_option("--labels", wanted.labels, "Instance labels; default: from its latest request")
      ->type_name("NAMES");
  command->add_option("--address", wanted.address, "Instance IP address; default: from its latest request")
      ->type_name("ADDRESS");
  command->add_flag("--reveal", wanted.reveal,
                    "Also show secret values; requires the reveal permission, and is audited");
  for (const char* of_value : {"--instance", "--labels", "--address"})
    command->get_option(of_value)->needs(name);
  command->add_option("--release", options->version, "Without KEY: this release instead of the published one")
      ->excludes(name)
      ->check(positive())
      ->type_name("N");
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({
      "config-center explain dev/shop server.port",
      "config-center explain dev/shop server.port --profiles dev,eu --instance shop-3",
      "config-center explain dev/shop server.port --namespace application",
      "config-center explain dev/shop   all keys, including inherited ones",
      "config-center explain dev/shop/default/application.yaml   who last changed each line",
      "config-center explain dev/shop/default/application.yaml --release 1",
  }));
  on_run(*command, session, [&session, options] { return explain(session, *options); });
}

}  // namespace cc::cli
