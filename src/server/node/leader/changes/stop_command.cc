#include "server/node/leader/changes/stop_command.h"

#include <cctype>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "server/node/raft_future.h"
#include "server/service/changes/edited_keys.h"
#include "server/service/changes/stop_report.h"

namespace cc::node {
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

std::vector<std::string> find_restart_keys(const state::Queries& queries, const Change& change,
                                           const std::set<std::uint64_t>& hashes) {
  const auto is_reported = [&](std::string_view key) {
    for (std::size_t end = key.size(); end != std::string_view::npos && end != 0; end = key.find_last_of(".[", end - 1))
      if (hashes.contains(hash64(key.substr(0, end)))) return true;
    return false;
  };
  const SystemClock clock;
  const Deadline deadline(clock, clock.now() + kKeySearchTimeout);
  std::set<std::string> keys;
  for (const Edit& edit : change.edits) {
    if (hashes.empty() || deadline.is_expired()) break;
    for (const ChangedKey& changed :
         service::find_edited_keys(queries, change.number, edit, deadline).value_or(std::vector<ChangedKey>())) {
      if (keys.size() < Evidence::kMaxRestartKeys && changed.key.size() <= kMaxKeyBytes && is_reported(changed.key))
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

log::Command make_stop_command(ChangeNumber number, const Stop& stop, bool pauses, Timestamp now) {
  log::Command command = make_system_command(now);
  log::StopChange& operation = *command.mutable_stop_change();
  operation.set_number(number);
  operation.set_action(pauses ? "pause" : "stop");
  operation.set_stop(serialize(stop));
  return command;
}

log::Command make_failure_command(const state::Queries& queries, const encryption::Keyring* keyring,
                                  const Change& change, Stop stop, const service::ReportedTextPtr& report,
                                  Timestamp now) {
  if (stop.kind == Stop::Kind::refused) add_refused_key(queries, change, report ? report->text : "", stop);
  log::Command command = make_stop_command(change.number, stop, stop.inconclusive && is_in_progress(change.state), now);
  if (report) {
    command.mutable_stop_change()->set_encrypted_report(
        service::encrypt_stop_report(keyring, queries, stop.config, *report).value_or(""));
  }
  return command;
}

}  // namespace cc::node
