#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/system/file.h"
#include "cli/administration/application_names.h"
#include "cli/administration/grants_output.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "contract/identity/access_report.h"

namespace cc::cli {
namespace {

struct AccessReportOptions {
  contract::AccessQuery query;
  std::string export_file;
};

std::string access_reasons_text(const contract::AccessEntry& entry, const ApplicationNames& names) {
  if (entry.kind == "anonymous") return entry.reasons.empty() ? "security.anonymous_read" : "app set --anonymous-read";
  std::vector<std::string> all;
  for (const contract::AccessReason& reason : entry.reasons) {
    const std::string grant = grants_text({reason.grant}, names);
    if (!reason.group.empty()) {
      all.push_back(translated("{} (group {} of the team {})", grant, reason.group, reason.team));
    } else if (!reason.team.empty()) {
      all.push_back(translated("{} (member of the team {})", grant, reason.team));
    } else if (reason.source == "key") {
      all.push_back(translated("{} (access key created by {})", grant, entry.created_by));
    } else if (reason.source == "implied") {
      all.push_back(translated("{} (implied by a team or the keys role)", grant));
    } else {
      all.push_back(grant);
    }
  }
  const std::string separator = translation_of("; ");
  return fmt::format("{}", fmt::join(all, separator));
}

std::string csv_line(const std::vector<std::string>& values) {
  std::string line;
  for (const std::string& value : values) {
    line += line.empty() ? "\"" : ",\"";
    // A spreadsheet would run it as a formula, and names are chosen by others.
    if (!value.empty() && std::string_view("=+-@\t\r").contains(value.front())) line += '\'';
    for (const char c : value)
      line.append(c == '"' ? 2 : 1, c);
    line += '"';
  }
  return line + "\r\n";
}

Result<> export_access(Session& session, const AccessReportOptions& options,
                       const std::vector<contract::AccessEntry>& entries, const ApplicationNames& names) {
  // With the mark at the beginning, spreadsheets read it as UTF-8.
  std::string text =
      "\xEF\xBB\xBF" + csv_line({"application", "kind", "name", "description", "read", "reveal", "publish", "why"});
  for (const contract::AccessEntry& each : entries) {
    text += csv_line({options.query.application, each.kind, each.name, each.description, list_text(each.read),
                      list_text(each.reveal), list_text(each.publish), access_reasons_text(each, names)});
  }
  TRYV(write_output_file(options.export_file, text, 0600));
  return session.print({{"to", options.export_file}, {"entries", entries.size()}},
                       [&] { return translated("exported the report to {}\n", options.export_file); });
}

Result<> report_access(Session& session, const AccessReportOptions& options) {
  TRY(const auto entries, session.list(contract::kReportAccess, options.query));
  const ApplicationNames names(session);
  if (!options.export_file.empty()) return export_access(session, options, entries, names);
  return session.print_list(
      entries, columns({"WHO", "READS", "REVEALS", "PUBLISHES", "WHY"}),
      [&](const contract::AccessEntry& each) {
        return cells(each.name, list_text(each.read), list_text(each.reveal), list_text(each.publish),
                     access_reasons_text(each, names));
      },
      translated("no user or access key has a role here"));
}

}  // namespace

void add_app_access(CLI::App& app, Session& session) {
  auto options = std::make_shared<AccessReportOptions>();
  CLI::App* command = add_command(app, "access", "Show who can read, reveal and publish its configs, and why");
  command->add_option("name", options->query.application, "Application name")->required()->type_name("APP");
  command->add_option("--environment", options->query.environment, "Only in this environment")->type_name("ENV");
  command->add_option("--config", options->query.config, "For the shared config with this name, which a team can own")
      ->type_name("NAME");
  command->add_option("--export", options->export_file, "Write the report as CSV")->type_name("FILE");
  command->footer(examples(
      {"config-center app access shop", "config-center app access shop --environment prod --export shop.csv"}));
  on_run(*command, session, [&session, options] { return report_access(session, *options); });
}

}  // namespace cc::cli
