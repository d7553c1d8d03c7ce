#include "contract/identity/audit.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/error_json.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "cli/administration/audit_names.h"
#include "cli/commands.h"
#include "cli/configs/time_option.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

struct AuditOptions {
  AuditFilter filter;  // without the times
  PeriodOptions period;
  std::string export_file;
  ListOptions page{.limit = 100, .cursor = {}};
};

Result<AuditFilter> audit_filter(const AuditOptions& options) {
  TRY(const Period period, parse_period(options.period, SystemClock().wall()));
  AuditFilter filter = options.filter;
  filter.from = period.since;
  filter.to = period.until;
  return filter;
}

// Counts lines and keeps the last one, which contains the reason if an export was interrupted.
class Lines {
 public:
  void take(std::string_view bytes) {
    for (const char c : bytes) {
      if (complete_) last_.clear();
      complete_ = c == '\n';
      if (complete_) {
        ++count_;
      } else {
        last_ += c;
      }
    }
  }
  std::uint64_t count() const { return count_; }
  Result<> whole() const {
    boost::system::error_code error;
    const boost::json::value last = boost::json::parse(last_.empty() ? "{}" : last_, error);
    const boost::json::value* failure = last.is_object() ? last.get_object().if_contains("error") : nullptr;
    if (!error && complete_ && failure == nullptr) return {};
    const std::uint64_t complete = count_ > 0 ? count_ - 1 : 0;
    return fail(Code::unavailable,
                translated_plural(complete, "the export was interrupted after {} audit record: {}",
                                  "the export was interrupted after {} audit records: {}", complete,
                                  failure != nullptr ? translated_error(error_from_json(*failure).value_or(Error{}))
                                                     : translated("the response is truncated")));
  }

 private:
  std::uint64_t count_ = 0;
  std::string last_;
  bool complete_ = true;
};

Result<> export_records(Session& session, const AuditOptions& options, const AuditFilter& filter) {
  const bool to_output = options.export_file == "-";
  std::optional<OutputFile> file;
  if (!to_output) {
    TRY(OutputFile opened, OutputFile::open(options.export_file, 0600));
    file.emplace(std::move(opened));
  }
  Lines lines;
  Result<> written;
  http::ClientRequest request = client::request_of(contract::kReadAudit, {filter, {.limit = 0}});  // 0 is not sent
  request.headers.emplace_back("Accept", contract::kAuditExportType);
  request.wait = std::chrono::minutes(10);
  const auto write = [&](std::string_view bytes) {
    lines.take(bytes);
    written = to_output ? write_output(bytes) : file->write(bytes);
    return written.has_value();
  };
  TRY(const http::ClientResponse answer, session.stream(std::move(request), write));
  TRYV(std::move(written));
  if (answer.status >= 400) return fail(session.error_of_answer(answer));
  TRYV(lines.whole());
  if (lines.count() == 0) TRYV(check_audit_names(session, filter));
  if (to_output) return {};
  TRYV(file->finish());
  return session.print({{"to", options.export_file}, {"records", lines.count()}}, [&] {
    return translated_plural(lines.count(), "exported {} audit record to {}\n", "exported {} audit records to {}\n",
                             lines.count(), options.export_file);
  });
}

// The error of a refusal; of a change, what its action and target do not say.
std::string audit_message_of(const AuditRecord& record) {
  const boost::json::object details = object_in(record.after.empty() ? record.before : record.after);
  const auto text = [&](std::string_view member) {
    const boost::json::value* const found = details.if_contains(member);
    return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
  };
  std::vector<std::string> parts;
  if (!record.message.empty()) parts.push_back(record.message);
  if (record.after.contains(R"("emergency":true)"))
    parts.push_back(translated("EMERGENCY: {}", printable(text("reason"))));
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
    for (const boost::json::value& each : users->get_array()) {
      if (each.is_string()) names.emplace_back(std::string_view(each.get_string()));
    }
    parts.push_back(translated("approved by {}", fmt::format("{}", fmt::join(names, ", "))));
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

Result<> audit(Session& session, const AuditOptions& options) {
  TRY(const AuditFilter filter, audit_filter(options));
  if (!options.export_file.empty()) return export_records(session, options, filter);
  TRY(const auto records, session.list(contract::kReadAudit, {filter}, options.page));
  if (records.empty()) TRYV(check_audit_names(session, filter));
  return session.print_list(
      records,
      columns(
          {"ID", "TIME", "ACTOR", "ADDRESS", "ACTION", "TARGET", "OUTCOME", "COUNT", "REVISION", "NODE", "MESSAGE"}),
      [](const AuditRecord& each) {
        return cells(each.id, each.time, each.actor, each.address, each.action, each.target,
                     translated_word("outcome", each.outcome), each.count > 1 ? cell(each.count) : "", each.revision,
                     each.node, audit_message_of(each));
      },
      translated("no audit records match"));
}

}  // namespace

void add_audit(CLI::App& root, Session& session) {
  auto options = std::make_shared<AuditOptions>();
  CLI::App* command = add_command(root, "audit", "Show the audit log, newest first");
  command->add_option("--actor", options->filter.actor, "Only actions by this user or access key")->type_name("NAME");
  command->add_option("--action", options->filter.action, "Action, such as config.publish or login")
      ->type_name("ACTION");
  command->add_option("--target", options->filter.target, "Only targets that start with this prefix")
      ->type_name("PREFIX");
  command->add_option("--outcome", options->filter.outcome, "done, or the error: permission_denied, ...")
      ->type_name("OUTCOME");
  command->add_flag("--emergency", options->filter.emergency, "Only emergency publishes");
  command->add_flag("--config-changes", options->filter.config_changes, "Only changes to configs and gray releases");
  add_period_options(*command, options->period);
  command
      ->add_option("--export", options->export_file, "Write all matching records as JSON lines; - for standard output")
      ->type_name("FILE");
  add_page_options(*command, options->page);
  command->footer(examples({
      "config-center audit --since 24h",
      "config-center audit --target prod/shop --config-changes",
      "config-center audit --outcome permission_denied -o json",
      "config-center audit --since 2026-01-01 --export audit.ndjson",
  }));
  on_run(*command, session, [&session, options] { return audit(session, *options); });
}

}  // namespace cc::cli
