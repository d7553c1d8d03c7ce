#include <algorithm>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/git_source.h"
#include "cli/configs/recent_changes.h"
#include "cli/configs/time_option.h"
#include "cli/releases/gray_title.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "contract/configs/releases.h"

namespace cc::cli {
namespace {

struct HistoryOptions {
  std::string where, author;
  PeriodOptions period;
  bool emergency = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

// "yaml-leading-zero (line 3)"
std::string release_warnings_text(const ReleaseInfo& release) {
  std::vector<std::string> all;
  for (const contract::ReleaseWarning& each : contract::warnings_of(release))
    all.push_back(translated("{} (line {})", each.code, each.line));
  return list_text(all);
}

// The comment, after how the release was made.
std::string release_comment(const ReleaseInfo& release) {
  std::string comment = release.comment;
  if (const std::string source = source_text(release.source); !source.empty())
    comment += (comment.empty() ? "(" : " (") + source + ")";
  if (release.rolled_back_from) comment = translated("(back to {}) {}", *release.rolled_back_from, comment);
  if (!release.draft_author.empty()) comment = translated("(draft by {}) {}", release.draft_author, comment);
  if (release.change_request != 0) comment = translated("(change request {}) {}", release.change_request, comment);
  if (!release.emergency.empty()) comment = translated("(emergency: {}) {}", release.emergency, comment);
  return comment;
}

std::string gray_content_comment(const GrayContentInfo& gray) {
  const std::string title = gray_title(gray.name);
  const std::string mark = gray.status == "promoted"    ? translated("{} promoted", title)
                           : gray.status == "abandoned" ? translated("{} abandoned", title)
                           : gray.status == "replaced"  ? translated("earlier content of {}", title)
                                                        : translated("{} is running", title);
  return "(" + mark + ") " + gray.comment;
}

Result<> history_of_config(Session& session, const HistoryOptions& options) {
  TRY(const ConfigKey key, parse_key(options.where));
  TRY(const auto releases, session.list(contract::kReadHistory, {.key = key}, options.page, options.read_consistency));
  if (!releases.empty() && options.page.cursor.empty())
    tell_of_failed_release(session, key, releases.front().revision, releases.front().time);
  return session.print(releases.json, [&] {
    const bool any_warnings =
        std::ranges::any_of(releases, [](const ReleaseInfo& each) { return !each.warnings.empty(); });
    std::vector<std::string> header = columns({"RELEASE", "REVISION", "TIME", "AUTHOR", "SIZE", "MD5", "COMMENT"});
    if (any_warnings) header.push_back(translated("WARNINGS"));
    Table table(header);
    for (const contract::HistoryEntry& each : releases) {
      for (const GrayContentInfo& gray : each.gray_contents) {
        std::vector<std::string> row =
            cells("@" + cell(gray.revision), gray.revision, gray.time, gray.author, "", "", gray_content_comment(gray));
        row.resize(header.size());
        table.add(std::move(row));
      }
      std::vector<std::string> row =
          cells(each.deleted ? translated("deleted") : cell(each.version), each.revision, each.time, each.author,
                each.deleted ? "" : format_size(each.size), each.md5, release_comment(each));
      if (any_warnings) row.push_back(release_warnings_text(each));
      table.add(std::move(row));
    }
    return table_text(table);
  });
}

Result<> history(Session& session, const HistoryOptions& options) {
  constexpr std::size_t kRevisionsByDefault = 20;
  TRY(const Period period, parse_period(options.period, SystemClock().wall()));
  contract::RecentChangesQuery query{
      .author = options.author, .since = period.since, .until = period.until, .emergency = options.emergency};
  const bool is_filtered = query.since || query.until || query.emergency || !query.author.empty();
  const std::string folder = options.where.ends_with('/') ? options.where : options.where + '/';
  const KeyParts place = parts_of(folder);
  if (std::ranges::count(folder, '/') > 2) {
    if (!is_filtered) return history_of_config(session, options);
    return wrong_usage(
        translated("--since, --until, --author and --emergency apply only to an environment or an application"));
  }
  query.environment = place.environment;
  query.application = place.application;
  ListOptions page = options.page;
  if (page.limit == 0 && !query.since) page.limit = kRevisionsByDefault;
  return print_recent_changes(session, query, page, options.read_consistency);
}

}  // namespace

void add_history(CLI::App& root, Session& session) {
  auto options = std::make_shared<HistoryOptions>();
  CLI::App* command = add_command(root, "history", "List recent changes or a config's releases, newest first");
  command->add_option("where", options->where, "An environment, an application in it, or a config; default: everywhere")
      ->type_name("PLACE");
  add_period_options(*command, options->period);
  command->add_option("--author", options->author, "Only actions by this user or access key")->type_name("NAME");
  command->add_flag("--emergency", options->emergency, "Only emergency publishes");
  add_page_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({
      "config-center history --since 1h",
      "config-center history prod/shop --emergency",
      "config-center history dev/shop/default/application.yaml",
      "config-center history dev/shop/default/application.yaml --limit 5 -o json",
  }));
  on_run(*command, session, [&session, options] { return history(session, *options); });
}

}  // namespace cc::cli
