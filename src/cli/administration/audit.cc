#include "contract/identity/audit.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/error_json.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "cli/administration/audit_filter_validation.h"
#include "cli/commands.h"
#include "cli/configs/time_option.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/team_filter.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

struct AuditOptions {
  AuditFilter filter;  // without the times
  TimeRangeOptions period;
  std::string export_file;
  ListOptions page{.limit = 100, .cursor = {}};
};

Result<AuditFilter> build_audit_filter(const AuditOptions& options) {
  TRY(const TimeRange period, parse_time_range(options.period, SystemClock().wall_time()));
  AuditFilter filter = options.filter;
  filter.start_time = period.since;
  filter.end_time = period.until;
  return filter;
}

// Counts lines and keeps the last one, which contains the reason if an export was interrupted.
class ExportLineCounter {
 public:
  void consume(std::string_view bytes) {
    for (const char c : bytes) {
      if (at_line_end_) last_line_.clear();
      at_line_end_ = c == '\n';
      if (at_line_end_) {
        ++count_;
      } else {
        last_line_ += c;
      }
    }
  }
  std::uint64_t count() const { return count_; }
  Result<> check_complete() const {
    boost::system::error_code error;
    const boost::json::value last = boost::json::parse(last_line_.empty() ? "{}" : last_line_, error);
    const boost::json::value* failure = last.is_object() ? last.get_object().if_contains("error") : nullptr;
    if (!error && at_line_end_ && failure == nullptr) return {};
    const std::uint64_t complete = count_ > 0 ? count_ - 1 : 0;
    return fail(Code::unavailable,
                tr_plural(complete, "the export was interrupted after {} audit record: {}",
                          "the export was interrupted after {} audit records: {}", complete,
                          failure != nullptr ? localize_error(error_from_json(*failure).value_or(Error{}))
                                             : tr("the response is truncated")));
  }

 private:
  std::uint64_t count_ = 0;
  std::string last_line_;
  bool at_line_end_ = true;
};

Result<> export_records(Session& session, const AuditOptions& options, const AuditFilter& filter) {
  const bool to_stdout = options.export_file == "-";
  std::optional<OutputFile> file;
  if (!to_stdout) {
    TRY(OutputFile opened, OutputFile::open(options.export_file, 0600));
    file.emplace(std::move(opened));
  }
  ExportLineCounter lines;
  Result<> written;
  // 0 is not sent.
  http::ClientRequest request = api_client::make_request(contract::kListAuditRecords, {filter, {.limit = 0}});
  request.headers.emplace_back("Accept", contract::kAuditExportMediaType);
  request.long_poll_timeout = std::chrono::minutes(10);
  const auto write = [&](std::string_view bytes) {
    lines.consume(bytes);
    written = to_stdout ? write_stdout(bytes) : file->write(bytes);
    return written.has_value();
  };
  TRY(const http::ClientResponse response, session.send_streaming(std::move(request), write));
  TRYV(std::move(written));
  if (response.status >= 400) return fail(session.to_error(response));
  TRYV(lines.check_complete());
  if (lines.count() == 0) TRYV(validate_audit_filter(session, filter));
  if (to_stdout) return {};
  TRYV(file->finish());
  return session.print({{"to", options.export_file}, {"records", lines.count()}},
                       tr_plural(lines.count(), "exported {} audit record to {}\n", "exported {} audit records to {}\n",
                                 lines.count(), options.export_file));
}

// Returns the error of a rejected request, or the details of a change beyond its action and target.
std::string format_audit_message(const AuditRecord& record) {
  const boost::json::object details =
      parse_json_object_or_empty(record.after_json.empty() ? record.before_json : record.after_json);
  const auto text = [&](std::string_view member) {
    const boost::json::value* const found = details.if_contains(member);
    return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
  };
  std::vector<std::string> parts;
  if (!record.message.empty()) parts.push_back(record.message);
  if (record.after_json.contains(R"("emergency":true)"))
    parts.push_back(tr("EMERGENCY: {}", escape_unprintable(text("reason"))));
  for (const char* const member : {"author", "on_behalf_of"}) {
    if (!text(member).empty()) parts.push_back(fmt::format("{}={}", member, text(member)));
  }
  if (!text("role").empty()) {
    std::string grant = "role=" + text("role");
    for (const char* const member : {"environment", "application", "team", "config"}) {
      if (!text(member).empty()) grant += fmt::format(" {}={}", member, text(member));
    }
    parts.push_back(std::move(grant));
  }
  if (const boost::json::value* const users = details.if_contains("approved_by");
      users != nullptr && users->is_array()) {
    std::vector<std::string> names;
    for (const boost::json::value& user : users->get_array()) {
      if (user.is_string()) names.emplace_back(std::string_view(user.get_string()));
    }
    parts.push_back(tr("approved by {}", fmt::format("{}", fmt::join(names, ", "))));
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

Result<> run_audit(Session& session, const AuditOptions& options) {
  TRY(const AuditFilter filter, build_audit_filter(options));
  if (!options.export_file.empty()) return export_records(session, options, filter);
  TRY(const auto records, session.list_all(contract::kListAuditRecords, {filter}, options.page));
  if (records.empty()) TRYV(validate_audit_filter(session, filter));
  return session.print_list(
      records,
      translate_table_headers(
          {"ID", "TIME", "ACTOR", "ADDRESS", "ACTION", "TARGET", "OUTCOME", "COUNT", "REVISION", "NODE", "MESSAGE"}),
      [](const AuditRecord& record) {
        return make_row(record.id, record.time, record.actor, record.client_ip, record.action, record.target,
                        translate_term("outcome", record.outcome),
                        record.attempt_count > 1 ? to_cell(record.attempt_count) : "", record.revision, record.node,
                        format_audit_message(record));
      },
      tr("no audit records match"));
}

}  // namespace

void add_audit_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<AuditOptions>();
  CLI::App* command = add_command(root, "audit", "Show the audit log, latest first");
  command->add_option("--actor", options->filter.actor, "Only actions by this user or access key")->type_name("NAME");
  command->add_option("--action", options->filter.action, "Action, such as config.publish or login")
      ->type_name("ACTION");
  command->add_option("--target", options->filter.target, "Only this target and everything within it")
      ->type_name("TARGET");
  add_team_option(*command, options->filter.team);
  command->add_option("--outcome", options->filter.outcome, "done, or the error: permission_denied, ...")
      ->type_name("OUTCOME");
  command->add_flag("--emergency", options->filter.emergencies_only, "Only emergency publishes");
  command->add_flag("--config-changes", options->filter.config_changes_only,
                    "Only what changed the configs that instances get");
  add_time_range_options(*command, options->period);
  command
      ->add_option("--export", options->export_file, "Write all matching records as JSON lines; - for standard output")
      ->type_name("FILE");
  add_pagination_options(*command, options->page);
  command->footer(format_examples({
      "config-center audit --since 24h",
      "config-center audit --target prod/shop --config-changes",
      "config-center audit --outcome permission_denied -o json",
      "config-center audit --since 2026-01-01 --export audit.ndjson",
  }));
  set_handler(*command, session, [&session, options] { return run_audit(session, *options); });
}

}  // namespace cc::cli
