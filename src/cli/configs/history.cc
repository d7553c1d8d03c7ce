#include <algorithm>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/commands.h"
#include "cli/configs/git_source.h"
#include "cli/configs/recent_changes.h"
#include "cli/configs/time_option.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/team_filter.h"
#include "contract/configs/releases.h"

namespace cc::cli {
namespace {

struct HistoryOptions {
  std::string scope, author;
  TimeRangeOptions period;
  bool emergency = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

// "yaml-leading-zero (line 3)"
std::string format_release_warnings(const ReleaseInfo& release) {
  std::vector<std::string> parts;
  for (const contract::ReleaseWarning& warning : contract::to_release_warnings(release))
    parts.push_back(tr("{} (line {})", warning.code, warning.line));
  return format_list(parts);
}

// The comment, after how the release was made.
std::string release_comment(const ReleaseInfo& release) {
  std::string comment = release.comment;
  if (const std::string source = format_release_source(release.provenance_json); !source.empty())
    comment += (comment.empty() ? "(" : " (") + source + ")";
  if (release.rolled_back_from) comment = tr("(back to {}) {}", *release.rolled_back_from, comment);
  if (!release.draft_author.empty()) comment = tr("(draft by {}) {}", format_actor(release.draft_author), comment);
  if (!release.emergency_reason.empty()) comment = tr("(emergency: {}) {}", release.emergency_reason, comment);
  return comment;
}

std::string format_change_cell(ChangeNumber number) {
  return number == 0 ? "" : "#" + to_cell(number);
}

Result<> print_config_history(Session& session, const HistoryOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.scope));
  TRY(const auto releases,
      session.list_all(contract::kReadReleaseHistory, {.address = address}, options.page, options.read_consistency));
  if (!releases.empty() && options.page.cursor.empty()) warn_if_change_failed(session, releases.front().change_number);
  return session.print(releases.json, [&] {
    const bool any_warnings =
        std::ranges::any_of(releases, [](const ReleaseInfo& release) { return !release.warnings_json.empty(); });
    std::vector<std::string> header =
        translate_table_headers({"RELEASE", "REVISION", "TIME", "AUTHOR", "SIZE", "MD5", "CHANGE", "COMMENT"});
    if (any_warnings) header.push_back(tr("WARNINGS"));
    TextTable table(header);
    for (const contract::HistoryEntry& release : releases) {
      for (const contract::UnpublishedEdit& edit : release.unpublished) {
        const std::string name = edit.name.empty() ? "" : edit.name + ", ";
        std::vector<std::string> row =
            make_row("-", edit.revision, edit.time, format_actor(edit.author), "", "", format_change_cell(edit.change),
                     "(" + name + format_change_state(edit.state) + ") " + edit.title);
        row.resize(header.size());
        table.add_row(std::move(row));
      }
      std::vector<std::string> row =
          make_row(release.deleted ? tr("deleted") : to_cell(release.number), release.revision, release.published_at,
                   format_actor(release.author), release.md5.empty() ? "" : format_byte_size(release.size_bytes),
                   release.md5, format_change_cell(release.change_number), release_comment(release));
      if (any_warnings) row.push_back(format_release_warnings(release));
      table.add_row(std::move(row));
    }
    return render_table(table);
  });
}

Result<> run_history(Session& session, const HistoryOptions& options) {
  constexpr std::size_t kDefaultChangeLimit = 20;
  TRY(const TimeRange period, parse_time_range(options.period, SystemClock().wall_time()));
  contract::ListChangesRequest query{.author = options.author,
                                     .team = options.page.team,
                                     .emergency = options.emergency,
                                     .since = period.since,
                                     .until = period.until};
  const bool is_filtered =
      query.since || query.until || query.emergency || !query.author.empty() || !query.team.empty();
  TRYV(set_change_scope(query, options.scope));
  if (!query.config.empty()) {
    if (!is_filtered) return print_config_history(session, options);
    return usage_error(
        tr("--since, --until, --author, --team and --emergency apply only to an environment or an application"));
  }
  ListOptions page = options.page;
  if (page.limit == 0 && !query.since) page.limit = kDefaultChangeLimit;
  return print_recent_changes(session, query, page, options.read_consistency);
}

}  // namespace

void add_history_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<HistoryOptions>();
  CLI::App* command = add_command(root, "history", "List recent changes or a config's releases, latest first");
  command->add_option("scope", options->scope, "An environment, an application in it, or a config; default: everywhere")
      ->type_name("SCOPE");
  add_time_range_options(*command, options->period);
  command->add_option("--author", options->author, "Only actions by this user or access key")->type_name("NAME");
  command->add_flag("--emergency", options->emergency, "Only emergency publishes");
  add_team_option(*command, options->page.team);
  add_pagination_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(format_examples({
      "config-center history --since 1h",
      "config-center history prod --team sales",
      "config-center history prod/shop --emergency",
      "config-center history dev/shop/application.yaml",
      "config-center history dev/shop/application.yaml --limit 5 -o json",
  }));
  set_handler(*command, session, [&session, options] { return run_history(session, *options); });
}

}  // namespace cc::cli
