// Lets publishing commands wait for changes that take steps, or that wait for another change.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error_json.h"
#include "base/result.h"
#include "cli/session.h"
#include "contract/changes/changes.h"

namespace CLI {
class Option;
}

namespace cc::cli {

void add_no_wait_flag(CLI::App& command, Session& session);

// How long a command waits for its changes, and for which.
struct ChangeWait {
  bool includes_review =
      false;  // Also waits for people: for approvals, a scheduled time, or the end of a gray release.
  bool follows_updates = false;          // Goes on if the change gets other edits. Otherwise these count as a failure.
  std::chrono::milliseconds timeout{0};  // 0 means none.
  std::optional<std::set<std::string>> applications{};  // If set, the changes of others are not waited for.
};
// Adds --timeout.
CLI::Option* add_wait_timeout_option(CLI::App& command, ChangeWait& wait);

inline bool is_under_review(const contract::ChangeStatus& change) {
  return change.state == ChangeState::open && change.blocked_by == 0;
}

// The releases that changes have become.
struct PublishedEdits {
  struct Entry {
    ReleaseNumber release_number = 0;
    Revision revision = 0;
  };
  std::map<std::string, Entry> releases{};  // By address.
  Revision revision = 0;                    // The latest of their revisions, or 0.
  std::vector<api_client::ParsedResponse<contract::ChangeResponse>> changes{};

  // Gives a config of a response its release, if it has one here.
  template <class Config>
  void update(Config& config) const {
    const auto found = releases.find(config.address);
    if (found == releases.end()) return;
    config.release_number = found->second.release_number;
    config.revision = found->second.revision;
  }
};

// Waits until no change can go on by itself, shows their progress on standard error, and updates `changes`. Outages of
// the servers do not end the wait. `revision` is that of the response that named them, or 0. With --no-wait it returns
// at once, and it waits for a review only if `wait` says so.
// If some are not published in the end, it prints {"changes": […]} as JSON or YAML, and fails with the reason for each.
// If one was stopped or paused, that error satisfies is_change_stopped_error().
Result<PublishedEdits> wait_for_changes(Session& session, std::vector<contract::ChangeStatus>& changes,
                                        Revision revision, const ChangeWait& wait = {});
// These errors cause exit status 3. Inline, because config-center-agent has none of these commands.
inline bool is_change_stopped_error(const Error& error) {
  return parse_error_details(error).contains("stopped");
}

// Prints to standard error why a config needed no steps. `reason` is PublishResponse::steps_skipped, and may be empty.
void report_skipped_steps(const std::string& address, const std::string& reason);

// wait_for_changes() for a response with `changes`, `revision` and `published`, which is updated. It first names the
// configs that needed no steps, because they stay published however the wait ends.
template <class Response>
Result<> wait_for_commit(Session& session, api_client::ParsedResponse<Response>& response,
                         const ChangeWait& wait = {}) {
  for (const auto& config : response.published)
    report_skipped_steps(config.address, config.steps_skipped);
  if (response.changes.empty()) return {};
  TRY(const PublishedEdits published, wait_for_changes(session, response.changes, response.revision, wait));
  if (published.revision != 0) response.revision = published.revision;
  for (auto& config : response.published)
    published.update(config);
  response.json = contract::to_json<Response>(response);
  return {};
}

// Like wait_for_commit(), for a response about one config.
template <class Response>
Result<> wait_for_config(Session& session, api_client::ParsedResponse<Response>& response) {
  report_skipped_steps(response.address, response.steps_skipped);
  if (response.changes.empty()) return {};
  TRY(const PublishedEdits published, wait_for_changes(session, response.changes, response.revision));
  published.update(response);
  response.json = contract::to_json<Response>(response);
  return {};
}

// Returns a line for each change that is not published, such as "change 12 (prod/shop) is rolling out; to follow it:
// …". It is empty if all are published.
std::string format_unpublished_changes(const std::vector<contract::ChangeStatus>& changes);

}  // namespace cc::cli
