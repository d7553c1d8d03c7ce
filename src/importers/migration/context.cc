#include "importers/migration/context.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "importers/migration/errors.h"

namespace cc::importers {
namespace {

std::string mark_digest(const std::string& value) {
  return value.empty() ? "" : sha256_hex(value);
}

}  // namespace

void Remarks::add(const MessageArg& message, const std::string& name) {
  remarks_.try_emplace(format_message(message, MessageLanguage::english), message).first->second.names.insert(name);
}

void MigrationContext::record_local_modification(const std::string& name) {
  report.notes.add(errors::MigrationChangedHere{}, name);
}

bool MigrationContext::allows_anonymous_read(const EnvironmentMigration& environment,
                                             const std::string& application) const {
  return !environment.source.auth_by_application.at(application).needs_credential &&
         (environment.planned.anonymous_read || plan.applications.at(application).anonymous_read);
}

Result<bool> MigrationContext::reconcile_property(const std::string& state_key, const std::string& desired,
                                                  const std::string& current, const std::function<Result<>()>& apply) {
  if (current != desired) {
    if (desired.empty() && marks.get(state_key).empty()) return false;  // not created by a migration
    if (!options.force && marks.get(state_key) != mark_digest(current)) {
      record_local_modification(state_key);
      return false;
    }
    TRY(const bool is_done, record_step_result(state_key, apply()));
    if (!is_done) return false;
    ++report.non_config_change_count;
  }
  TRYV(marks.set(state_key, mark_digest(desired)));
  // Flush now. If an interruption lost the mark, the next run would repeat the change even if a user had undone it.
  if (current != desired) TRYV(marks.flush());
  return true;
}

Result<bool> MigrationContext::record_step_result(const std::string& step_name, const Result<>& result) {
  if (result) return true;
  const Code code = result.error().code;
  if (code == Code::unavailable || code == Code::timeout || code == Code::unauthenticated)
    return fail(Error(result.error()).with_context(escape_unprintable(step_name)));
  report.problems.add(result.error(), step_name);
  return false;
}

std::function<Result<>()> MigrationContext::make_send_callback(http::ClientRequest request, bool can_be_checked) {
  if (target.is_dry_run && !can_be_checked) return [] { return Result<>(); };
  if (target.is_dry_run) request.target += request.target.contains('?') ? "&dry_run=true" : "?dry_run=true";
  return [this, sent = std::move(request)]() -> Result<> {
    TRYV(target.send(sent));
    return {};
  };
}

}  // namespace cc::importers
