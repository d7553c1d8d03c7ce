#include "cli/releases/transfer/migration/migration_context.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "cli/i18n.h"
#include "cli/table_output.h"

namespace cc::cli {
namespace {

std::string mark_digest(const std::string& value) {
  return value.empty() ? "" : sha256_hex(value);
}

std::string format_reasons(const MigrationReport::NamesByReason& names_by_reason, bool are_problems) {
  constexpr std::size_t kMaxReasons = 10, kMaxNames = 5;
  std::string out;
  std::size_t count = 0;
  for (const auto& [reason, names] : names_by_reason) {
    if (count++ == kMaxReasons)
      return out + tr("and {} more; -o json lists all\n", names_by_reason.size() - kMaxReasons);
    std::vector<std::string> sample;
    std::copy_n(names.begin(), std::min(names.size(), kMaxNames), std::back_inserter(sample));
    out += fmt::format("{}\n  {}{}\n", escape_for_terminal(are_problems ? tr("not moved: {}", reason) : reason),
                       escape_for_terminal(format_list(sample)),
                       names.size() > kMaxNames ? tr(" and {} more", names.size() - kMaxNames) : "");
  }
  return out;
}

boost::json::array reasons_to_json(const MigrationReport::NamesByReason& names_by_reason) {
  boost::json::array out;
  for (const auto& [reason, names] : names_by_reason)
    out.push_back({{"message", reason}, {"names", boost::json::array(names.begin(), names.end())}});
  return out;
}

}  // namespace

void MigrationReport::record_local_modification(const std::string& name) {
  notes[tr("changed or deleted here, and left as is")].insert(name);
}

std::string MigrationReport::to_text() const {
  const std::string reasons = format_reasons(problems, true) + format_reasons(notes, false);
  TextTable table(translate_table_headers(
      {"ENVIRONMENT", "PUBLISHED", "UNCHANGED", "DELETED", "EARLIER RELEASES", "DRAFTS", "GRAY RELEASES"}));
  for (const auto& [name, stats] : counts_by_environment)
    table.add_row(make_row(name, stats.published, stats.unchanged, stats.deleted, stats.historical_releases,
                           stats.drafts, stats.gray_releases));
  return reasons + (counts_by_environment.empty()
                        ? ""
                        : table.render() + tr("other changes, such as to users, teams and access keys: {}\n",
                                              non_config_change_count));
}

boost::json::object MigrationReport::to_json() const {
  boost::json::object counts;
  for (const auto& [name, stats] : counts_by_environment) {
    counts[name] = {{"published", stats.published}, {"unchanged", stats.unchanged},
                    {"deleted", stats.deleted},     {"earlier_releases", stats.historical_releases},
                    {"drafts", stats.drafts},       {"gray_releases", stats.gray_releases}};
  }
  return {{"problems", reasons_to_json(problems)},
          {"notes", reasons_to_json(notes)},
          {"environments", std::move(counts)},
          {"other_changes", non_config_change_count}};
}

bool MigrationContext::allows_anonymous_read(const EnvironmentMigration& environment,
                                             const std::string& application) const {
  return !environment.source.auth_by_application.at(application).needs_credential &&
         plan.applications.at(application).anonymous_read;
}

Result<bool> MigrationContext::reconcile_property(const std::string& state_key, const std::string& desired,
                                                  const std::string& current, const std::function<Result<>()>& apply) {
  if (current != desired) {
    if (desired.empty() && import_state.get(state_key).empty()) return false;  // not created by a migration
    if (!options.force && import_state.get(state_key) != mark_digest(current)) {
      report.record_local_modification(state_key);
      return false;
    }
    TRY(const bool is_done, record_step_result(state_key, apply()));
    if (!is_done) return false;
    ++report.non_config_change_count;
  }
  TRYV(import_state.set(state_key, mark_digest(desired)));
  // Flush now. If an interruption lost the mark, the next run would repeat the change even if a user had undone it.
  if (current != desired) TRYV(import_state.flush());
  return true;
}

Result<bool> MigrationContext::record_step_result(const std::string& step_name, const Result<>& result) {
  if (result) return true;
  const Code code = result.error().code;
  if (code == Code::unavailable || code == Code::timeout || code == Code::unauthenticated)
    return fail(Error(result.error()).with_context(escape_for_terminal(step_name)));
  report.problems[localize_error(result.error())].insert(step_name);
  return false;
}

std::function<Result<>()> MigrationContext::make_send_callback(http::ClientRequest request) {
  return [this, sent = std::move(request)]() -> Result<> {
    TRYV(session.call(sent));
    return {};
  };
}

bool is_excluded(const importers::MigrationPlan& plan, const importers::SourceConfig& config) {
  return matches_any_pattern(config.source_name, plan.exclude) || matches_any_pattern(config.name, plan.exclude);
}

}  // namespace cc::cli
