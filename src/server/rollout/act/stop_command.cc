#include "server/rollout/act/stop_command.h"

#include <cctype>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/rollout/logger.h"
#include "server/service/changes/edited_keys.h"
#include "server/service/changes/stop_report.h"
#include "server/service/checks/public_error.h"
#include "store/state/errors.h"

namespace cc::rollout {
namespace {

constexpr std::size_t kMaxKeyBytes = 200;
constexpr std::chrono::milliseconds kKeySearchTimeout{500};

// A library refuses all edits of a change together, so the key can be in another config than the evidence.
void add_refused_key(const state::Queries& queries, const Change& change, std::string_view text, Stop& stop) {
  constexpr std::size_t kMaxEdits = 20;
  const SystemClock clock;
  const Deadline deadline(clock, clock.now() + kKeySearchTimeout);
  std::vector<std::pair<std::string, std::string>> edited;  // Pairs of a config and a key.
  bool is_complete = change.edits.size() <= kMaxEdits;
  for (const Edit& edit : change.edits) {
    const std::string address = edit.address.to_string();
    if (change.edits.size() > kMaxEdits && address != stop.config) continue;
    const auto keys = service::find_edited_keys(queries, change.number, edit, deadline);
    is_complete = is_complete && keys;
    for (const ChangedKey& changed : keys.value_or(std::vector<ChangedKey>()))
      edited.emplace_back(address, changed.key);
  }
  const bool is_only_key = is_complete && edited.size() == 1;
  for (const auto& [address, key] : edited) {
    if (key.size() > stop.key.size() && key.size() <= kMaxKeyBytes && (is_only_key || mentions_key(text, key))) {
      stop.config = address;
      stop.key = key;
    }
  }
}

}  // namespace

std::vector<std::string> find_reported_keys(const state::Queries& queries, const Change& change,
                                            const std::set<std::uint64_t>& hashes) {
  const std::vector<std::uint64_t> sorted(hashes.begin(), hashes.end());
  const SystemClock clock;
  const Deadline deadline(clock, clock.now() + kKeySearchTimeout);
  std::set<std::string> keys;
  for (const Edit& edit : change.edits) {
    if (hashes.empty() || deadline.is_expired()) break;
    for (const ChangedKey& changed :
         service::find_edited_keys(queries, change.number, edit, deadline).value_or(std::vector<ChangedKey>())) {
      if (keys.size() < Evidence::kMaxRestartKeys && changed.key.size() <= kMaxKeyBytes &&
          covers_key(sorted, changed.key))
        keys.insert(changed.key);
    }
  }
  return {keys.begin(), keys.end()};
}

bool mentions_key(std::string_view text, std::string_view key) {
  const auto is_word = [&](std::size_t at) {
    return at < text.size() &&
           (std::isalnum(static_cast<unsigned char>(text[at])) != 0 || text[at] == '_' || text[at] == '-');
  };
  const auto is_dot = [&](std::size_t at) { return at < text.size() && text[at] == '.'; };
  for (std::size_t at = text.find(key); at != std::string_view::npos; at = text.find(key, at + 1)) {
    const std::size_t end = at + key.size();
    const bool follows_key = at > 0 && (is_word(at - 1) || (at > 1 && is_dot(at - 1) && is_word(at - 2)));
    if (!follows_key && !is_word(end) && !(is_dot(end) && is_word(end + 1))) return true;
  }
  return false;
}

log::Command make_stop_command(const Dependencies& dependencies, ChangeNumber number, Stop stop, bool pauses) {
  if (!dependencies.is_upgraded()) {
    if (stop.kind > Stop::Kind::restore) stop.kind = Stop::Kind::unhealthy;
    if (stop.rollback_withheld > Stop::Withheld::refused) stop.rollback_withheld = Stop::Withheld::ambiguous;
  }
  log::Command command = dependencies.make_command();
  log::StopChange& operation = *command.mutable_stop_change();
  operation.set_number(number);
  operation.set_action(pauses ? "pause" : "stop");
  operation.set_stop(serialize(stop));
  return command;
}

Result<Verdict::Action> enforce(const Dependencies& dependencies, const Change& change, Verdict verdict,
                                const std::string& evidence) {
  using Action = Verdict::Action;
  Stop& stop = verdict.failure.stop;
  const service::ReportedTextPtr& report = verdict.failure.report;
  if (stop.kind == Stop::Kind::refused) add_refused_key(dependencies.queries, change, report ? report->text : "", stop);
  const auto make_command = [&] {
    log::Command command = make_stop_command(dependencies, verdict.blamed, stop, verdict.action == Action::pause);
    log::StopChange& operation = *command.mutable_stop_change();
    if (report) {
      operation.set_encrypted_report(
          service::encrypt_stop_report(dependencies.get_keyring().get(), dependencies.queries, stop.config, *report)
              .value_or(""));
    }
    if (verdict.blamed == change.number) operation.set_evidence(evidence);
    // If it has been published meanwhile, it is judged again.
    if (is_in_progress(change.state)) operation.set_state_revision(change.state_revision);
    return command;
  };
  if (verdict.action == Action::roll_back) {
    const Result<> done = dependencies.roll_back(make_command().stop_change());
    if (!done) {
      const Error& error = done.error();
      if (!is_rejection(error) || error.code == Code::exhausted || error.is<errors::Outdated>()) return fail(error);
      kLog.warn("an automatic rollback was refused",
                {{"change", change.number}, {"reason", service::to_public_error(error)}});
      stop.rollback_withheld = error.code == Code::conflict ? Stop::Withheld::later_change : Stop::Withheld::refused;
      verdict.action = Action::alert;
    }
  }
  if (verdict.action != Action::roll_back) TRYV(check_and_propose(dependencies, make_command()));
  kLog.warn(verdict.action == Action::roll_back ? "a change harms its instances, and is rolled back"
            : verdict.action == Action::alert   ? "instances fail with a published change"
                                                : "a change harms its instances, and is stopped",
            {{"change", verdict.blamed},
             {"key", stop.config},
             {"reason", to_string(stop.kind)},
             {"instance", stop.instances.front()}});
  return verdict.action;
}

Result<> check_and_propose(const Dependencies& dependencies, const log::Command& command) {
  std::string bytes = command.SerializeAsString();
  // A freeze time may last for days. Each refused proposal would be a log entry, and some of them an audit record.
  TRYV(dependencies.queries.dry_run_command(bytes));
  return dependencies.propose(std::move(bytes));
}

}  // namespace cc::rollout
