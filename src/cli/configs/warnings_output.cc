#include "cli/configs/warnings_output.h"

#include <fmt/format.h>

#include "base/errors.h"
#include "cli/i18n.h"
#include "contract/changes/changes.h"
#include "contract/configs/check.h"
#include "documents/formats/errors.h"
#include "documents/lint/problem.h"

namespace cc::cli {
namespace {

constexpr std::size_t kMaxListedWarnings = 20;

std::string message_without_position(const contract::ValidationProblem& problem) {
  Error error = to_error(problem);
  if (!error.is<errors::SyntaxError>()) return problem.reason;
  return localize_error(
      error_from_fields(error.code, errors::Other::kReason, {{"text", error.values["problem"]}}, problem.reason));
}

class WarningReporter {
 public:
  explicit WarningReporter(Session& session) : session_(session) {}

  void add(const std::string& address, const std::vector<contract::LintWarning>& warnings) {
    for (const contract::LintWarning& warning : warnings)
      add(address, warning, localize_warning(warning));
  }

  void add(const std::string& address, const contract::LintWarning& warning, const std::string& message) {
    if (++count_ > kMaxListedWarnings) return;
    session_.add_notice(tr("warning: {}:{}:{}: {} [{}]", address, warning.line, warning.column,
                           escape_for_terminal(message), warning.code));
    if (!warning.line_text.empty())
      session_.add_notice(fmt::format("{:>5} | {}", warning.line, escape_for_terminal(warning.line_text)));
  }

  void finish() {
    if (count_ > kMaxListedWarnings)
      session_.add_notice(
          tr_plural(count_ - kMaxListedWarnings, "and {} more warning; to show all: config-center lint FILE",
                    "and {} more warnings; to show all: config-center lint FILE", count_ - kMaxListedWarnings));
  }

 private:
  Session& session_;
  std::size_t count_ = 0;
};

// People know a gray release by its name, if it has one.
void warn_about_overlay(Session& session, const std::string& address, ChangeNumber number) {
  const auto change = session.call(contract::kReadChange, {.number = number, .brief = true});
  if (!change || change->name.empty()) return session.warn_about_gray_release(address, number);
  session.add_notice(
      tr("warning: the instances of the gray release {2} (change {1}) do not get this content of {0}; to stop it: "
         "config-center change stop {1}",
         address, number, change->name));
}

}  // namespace

std::string localize_warning(const contract::LintWarning& warning) {
  if (const auto& known = warning.localized_message)
    return localize_error(error_from_fields(Code::invalid_argument, known->reason, known->values, warning.message));
  return warning.message;
}

void report_warnings(Session& session, const std::string& address, const std::vector<contract::LintWarning>& warnings) {
  WarningReporter reporter(session);
  reporter.add(address, warnings);
  reporter.finish();
}

void report_warnings(Session& session, const std::vector<contract::PublishResponse>& publish_results) {
  WarningReporter reporter(session);
  for (const contract::PublishResponse& config : publish_results) {
    reporter.add(config.address, config.warnings);
    for (const ChangeNumber overlay : config.overlays)
      warn_about_overlay(session, config.address, overlay);
  }
  reporter.finish();
}

Result<> validate_content_on_server(Session& session, const ConfigAddress& address, ConfigFormat format,
                                    std::string_view content, bool is_secret) {
  TRY(const auto result, session.call(contract::kCheckConfig, {address, std::string(content), format}));
  const auto is_hidden = [&](const contract::ValidationProblem& problem) {
    // Syntax errors and the warnings about edits quote no values.
    return is_secret && !problem.code.empty() && problem.code != lint::kSyntaxErrorCode &&
           !problem.code.starts_with("edit-");
  };
  std::string errors;  // one on each line
  for (const contract::ValidationProblem& problem : result.problems) {
    if (problem.severity != "error") continue;
    errors += errors.empty() ? "" : "\n";
    errors += is_hidden(problem) ? tr("{}: line {}, column {}: violates the rule {}", address.name,
                                      to_cell(problem.line), to_cell(problem.column), problem.code)
                                 : localize_error(to_error(problem));
  }
  if (!errors.empty()) return fail(Code::invalid_argument, std::move(errors));
  WarningReporter reporter(session);
  for (const contract::ValidationProblem& problem : result.problems) {
    contract::LintWarning warning{
        .code = problem.code, .line = problem.line.value_or(0), .column = problem.column.value_or(0)};
    if (is_hidden(problem)) {
      reporter.add(address.to_string(), warning, tr("parsers reject this or read it differently"));
    } else if (problem.severity == "warning" && !problem.code.empty()) {
      warning.line_text = problem.line_text.value_or("");
      reporter.add(address.to_string(), warning, message_without_position(problem));
    }
  }
  reporter.finish();
  return {};
}

}  // namespace cc::cli
