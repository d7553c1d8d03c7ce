#include "cli/releases/transfer/import_target.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "cli/changes/change_wait.h"
#include "cli/i18n.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

std::string format_for_terminal(const MessageArg& message) {
  return escape_for_terminal(localize_message(message));
}

importers::Target::Progress show_progress(const MessageArg& label, std::uint64_t total) {
  if (total == 0) return [indicator = std::make_shared<WaitIndicator>(format_for_terminal(label))](std::uint64_t) {};
  return [bar = std::make_shared<ProgressBar>(format_for_terminal(label), total)](std::uint64_t count) {
    bar->advance(count);
  };
}

}  // namespace

importers::Target connect_importers(Session& session) {
  return {.send = [&session](http::ClientRequest request) { return session.call(std::move(request)); },
          .wait_for_changes = [&session](auto& response) { return wait_for_commit(session, response); },
          .confirm = [&session](const MessageArg& question) { return session.confirm(format_for_terminal(question)); },
          .print = [](const MessageArg& line) { fmt::print(stderr, "{}\n", format_for_terminal(line)); },
          .show_progress = show_progress,
          .is_dry_run = session.dry_run,
          .is_emergency = !session.emergency_reason.empty()};
}

Result<AddressFilter> parse_import_scope(std::string_view text) {
  TRY(AddressFilter scope, parse_address_filter(text));
  if (!scope.environment.empty() && scope.name_prefix.empty()) return scope;
  return scope_usage_error(
      tr("specify the target: ENVIRONMENT, ENVIRONMENT/APPLICATION or ENVIRONMENT/APPLICATION/CLUSTER"), scope);
}

ImportTarget make_import_target(Session& session, const AddressFilter& scope) {
  return {.environment = scope.environment,
          .application = scope.application,
          .cluster = scope.cluster,
          .load_mappings = [&session] { return connect_importers(session).fetch_mappings(); }};
}

}  // namespace cc::cli
