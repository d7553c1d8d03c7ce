#include <algorithm>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

struct HistoryOptions {
  std::string key;
  ListOptions page;
  ReadConsistency read_consistency;
};

// "yaml-leading-zero (line 3)"
std::string warnings_of(const boost::json::value& release) {
  const boost::json::value* const warnings = release.as_object().if_contains("warnings");
  if (warnings == nullptr) return "";
  std::vector<std::string> all;
  for (const boost::json::value& each : warnings->as_array())
    all.push_back(translated("{} (line {})", member_text(each, "code"), member_text(each, "line")));
  return list_text(all);
}

Result<> history(Session& session, const HistoryOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  TRY(const boost::json::array releases,
      session.list(path_of("/v1/releases", key), with_consistency({}, options.read_consistency), options.page));
  return session.print(releases, [&] {
    const bool any_warnings =
        std::ranges::any_of(releases, [](const boost::json::value& each) { return !warnings_of(each).empty(); });
    std::vector<std::string> header = columns({"VERSION", "REVISION", "TIME", "AUTHOR", "SIZE", "MD5", "COMMENT"});
    if (any_warnings) header.push_back(translated("WARNINGS"));
    Table table(header);
    for (const boost::json::value& each : releases) {
      const bool deleted = member_text(each, "deleted") == "true";
      const std::string from = member_text(each, "rolled_back_from");
      std::string comment = member_text(each, "comment");
      if (!from.empty()) comment = translated("(back to {}) {}", from, comment);
      if (const std::string writer = member_text(each, "draft_author"); !writer.empty())
        comment = translated("(draft by {}) {}", writer, comment);
      if (const std::string request = member_text(each, "change_request"); !request.empty())
        comment = translated("(change request {}) {}", request, comment);
      if (const std::string reason = member_text(each, "emergency"); !reason.empty())
        comment = translated("(emergency: {}) {}", reason, comment);
      const std::string size = member_text(each, "size");
      std::vector<std::string> row{deleted ? translated("deleted") : member_text(each, "version"),
                                   member_text(each, "revision"),
                                   time_text(member_text(each, "time")),
                                   member_text(each, "author"),
                                   deleted ? "" : format_size(std::strtoull(size.c_str(), nullptr, 10)),
                                   member_text(each, "md5"),
                                   comment};
      if (any_warnings) row.push_back(warnings_of(each));
      table.add(std::move(row));
    }
    return table_text(table);
  });
}

}  // namespace

void add_history(CLI::App& root, Session& session) {
  auto options = std::make_shared<HistoryOptions>();
  CLI::App* command = add_command(root, "history", "List the releases of a config, newest first");
  command->add_option("key", options->key, "environment/application/cluster/name")->required()->type_name("KEY");
  add_page_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({
      "config-center history dev/shop/default/application.yaml",
      "config-center history dev/shop/default/application.yaml --limit 5 -o json",
  }));
  on_run(*command, session, [&session, options] { return history(session, *options); });
}

}  // namespace cc::cli
