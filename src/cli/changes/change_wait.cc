#include "cli/changes/change_wait.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/changes/change_format.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/table_output.h"

namespace cc::cli {
namespace {

constexpr std::chrono::milliseconds kChangePollInterval(500);
constexpr std::chrono::minutes kChangeOutageTimeout(10);

struct AwaitedChange {
  contract::ChangeStatus* status;
  api_client::ParsedResponse<contract::ChangeResponse> latest{};
  bool has_settled = false;
  Revision first_revision = 0;  // Change::revision when the wait began.
  bool was_updated = false;
  std::string last_line{};

  void show(const std::string& line) {
    if (!line.empty() && std::exchange(last_line, line) != line)
      fmt::print(stderr, "{}\n", tr("change {}: {}", status->number, line));
  }
};

// Returns true if the leader will publish the change without anybody's help.
bool goes_on_by_itself(const contract::ChangeResponse& change) {
  if (change.state == ChangeState::open) return !change.publisher.empty() && !change.publish_at;
  return is_in_progress(change.state) && change.state != ChangeState::paused && change.steps &&
         change.steps->then_publish;
}

// Returns true if the change can still be published as it is, once people have decided.
bool waits_for_people(const contract::ChangeResponse& change) {
  if (change.state != ChangeState::open) return change.state == ChangeState::rolling_out;
  return !change.sent_back && change.problem.empty() &&
         std::ranges::none_of(change.edits, &contract::EditResponse::outdated);
}

// "10% of all instances: 2 of 20 instances (2 applied)"
std::string describe_change_progress(const contract::ChangeResponse& change) {
  std::string text = format_change_status(change);
  if (change.state == ChangeState::rolling_out && change.audience) {
    const contract::AudienceResponse& audience = *change.audience;
    if (audience.percent.share != 0) {
      text = format_percent(audience.percent.share) + "%";
    } else if (!audience.members.empty()) {
      text = tr("first on {}", format_audience(audience));
    }
  }
  if (const std::string adoption = format_adoption(change); !adoption.empty() && is_in_progress(change.state))
    text = change.instances->watched ? tr("{}: {}", text, adoption) : tr("{}: {}; not watched", text, adoption);
  return change.problem.empty() ? text : tr("{}; {}", text, format_problem(change));
}

// Says why a change that has settled is not published, and what to do.
std::string describe_unpublished_outcome(const contract::ChangeResponse& change) {
  const ChangeNumber number = change.number;
  const std::string reason = change.stop ? format_stop(*change.stop) : format_change_status(change);
  switch (change.state) {
    case ChangeState::stopped:
      return tr("change {} was stopped, and was not published: {}", number, reason);
    case ChangeState::rolled_back:
      return change.stop ? tr("change {} was rolled back: {}", number, reason)
                         : tr("change {} was rolled back by change {}", number, change.rolled_back_by);
    case ChangeState::paused:
      return tr(
          "change {0} is paused: {1}\nto decide: config-center change resume {0}, or config-center change stop {0}",
          number, reason);
    case ChangeState::closed:
      return tr("change {} was closed, and was not published", number);
    default:
      if (change.sent_back) return tr("change {0} was sent back; to see why: config-center change show {0}", number);
      if (!change.problem.empty()) {
        return tr("change {0} could not be published: {1}\nto see it: config-center change show {0}", number,
                  format_problem(change));
      }
      return tr("change {0} is no longer being published ({1}); to see it: config-center change show {0}", number,
                format_change_status(change));
  }
}

std::string format_background_hint(const std::vector<AwaitedChange>& awaited) {
  std::vector<std::string> lines;
  for (const AwaitedChange& change : awaited) {
    if (change.has_settled) continue;
    lines.push_back(tr("change {0} may continue in the background; to follow it: config-center change show {0}",
                       change.status->number));
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

// A proxy without servers sends its own pages.
bool is_retryable_poll_error(const Error& error) {
  return error.code != Code::not_found && error.code != Code::unauthenticated && error.code != Code::permission_denied;
}

// A node that lacks `revision` does not know the change yet.
Result<> poll_change(Session& session, AwaitedChange& change, Revision revision, const ChangeWait& wait,
                     bool is_brief) {
  TRY(change.latest, session.call(contract::kReadChange, {.number = change.status->number, .brief = is_brief},
                                  {.min_revision = std::to_string(std::max(revision, change.latest.state_revision))}));
  const contract::ChangeResponse& latest = change.latest;
  if (is_brief && latest.state == ChangeState::published && latest.edits.size() < latest.edit_count)
    return poll_change(session, change, revision, wait, false);  // The numbers of all releases are needed.
  change.status->state = latest.state;
  change.status->blocked_by = latest.blocked_by;
  if (change.first_revision == 0) change.first_revision = latest.revision;
  change.was_updated = wait.includes_review && !wait.follows_updates && latest.revision != change.first_revision;
  change.has_settled =
      change.was_updated || !(goes_on_by_itself(latest) || (wait.includes_review && waits_for_people(latest)));
  return {};
}

// Also succeeds if the timeout ends the wait.
Result<> poll_until_settled(Session& session, std::vector<AwaitedChange>& awaited, Revision revision,
                            const ChangeWait& wait) {
  const SteadyTime start = steady_now();
  const auto is_over = [&] { return wait.timeout.count() != 0 && steady_now() - start >= wait.timeout; };
  const DeferredSignals signals;
  for (SteadyTime last_response_at = steady_now(); DeferredSignals::pending_signal() == 0;
       std::this_thread::sleep_for(kChangePollInterval)) {
    for (AwaitedChange& change : awaited) {
      if (change.has_settled) continue;
      if (auto polled = poll_change(session, change, revision, wait, true); !polled) {
        if (!is_retryable_poll_error(polled.error()) || steady_now() - last_response_at > kChangeOutageTimeout ||
            is_over())
          return fail(std::move(polled).error().with_advice("\n" + format_background_hint(awaited)));
        change.show(tr("no server is responding; retrying"));
        break;
      }
      last_response_at = steady_now();
      if (!change.has_settled || awaited.size() > 1) change.show(describe_change_progress(change.latest));
    }
    if (std::ranges::all_of(awaited, &AwaitedChange::has_settled) || is_over()) return {};
  }
  // The signal takes effect at the return.
  fmt::print(stderr, "{}\n", format_background_hint(awaited));
  return fail(Code::conflict, format_background_hint(awaited));
}

}  // namespace

void add_no_wait_flag(CLI::App& command, Session& session) {
  command.add_flag("--no-wait", session.no_wait, "Do not wait for the rollout in an environment that requires steps");
}

CLI::Option* add_wait_timeout_option(CLI::App& command, ChangeWait& wait) {
  const OptionValidator is_duration = [](const std::string& text) {
    const auto duration = parse_duration(text);
    return duration && duration->count() > 0 ? std::string() : tr("use a duration such as 90s, 30m or 2h");
  };
  const auto set = [&wait](const std::string& text) { wait.timeout = parse_duration(text).value_or(wait.timeout); };
  return command.add_option_function<std::string>("--timeout", set, "Fail after waiting this long; the change goes on")
      ->check(is_duration)
      ->type_name("DURATION");
}

Result<PublishedEdits> wait_for_changes(Session& session, std::vector<contract::ChangeStatus>& changes,
                                        Revision revision, const ChangeWait& wait) {
  std::vector<AwaitedChange> awaited;
  for (contract::ChangeStatus& status : changes) {
    if (wait.applications && !wait.applications->contains(status.application)) continue;
    if (!session.no_wait && status.number != 0 && (wait.includes_review || !is_under_review(status)))
      awaited.push_back({.status = &status});
  }
  PublishedEdits published;
  if (awaited.empty()) return published;
  TRYV(poll_until_settled(session, awaited, revision, wait));

  std::vector<std::string> failures;
  boost::json::array outcomes;
  bool is_stopped = false;
  for (const AwaitedChange& change : awaited) {
    const auto& latest = change.latest;
    outcomes.push_back(latest.json);
    if (!change.has_settled) {
      failures.push_back(
          tr("change {0} is not published after {1} ({2}); to wait longer: config-center change wait {0}",
             latest.number, format_duration(wait.timeout), describe_change_progress(latest)));
      continue;
    }
    if (change.was_updated) {
      failures.push_back(
          tr("change {0} got other edits before it was published; to see them: config-center change show {0}",
             latest.number));
      continue;
    }
    if (latest.state != ChangeState::published) {
      failures.push_back(describe_unpublished_outcome(latest));
      is_stopped = is_stopped || (latest.state != ChangeState::open && latest.state != ChangeState::closed);
      continue;
    }
    std::string notice = format_evidence(latest);
    if (const std::uint64_t count = latest.evidence ? latest.evidence->running + latest.evidence->unobserved : 0) {
      notice += tr_plural(count, "nothing validated it on {0} instance; for Spring Boot, add the starter: {1}\n",
                          "nothing validated it on {0} instances; for Spring Boot, add the starter: {1}\n", count,
                          session.current_server_url().value_or("") + "/docs/connect.html#spring-boot");
    }
    if (latest.baking_until) {
      notice +=
          tr("change {} is published, and bakes until {}\n", latest.number, format_display_time(*latest.baking_until));
    }
    fmt::print(stderr, "{}", notice);
    published.changes.push_back(latest);
    published.revision = std::max(published.revision, latest.published_revision);
    for (const contract::EditResponse& edit : latest.edits)
      published.releases[edit.address.to_string()] = {edit.release_number, latest.published_revision};
  }
  if (failures.empty()) return published;
  TRYV(session.print(boost::json::object{{"changes", outcomes}}));
  return fail(
      Error(Code::conflict, fmt::format("{}", fmt::join(failures, "\n")), is_stopped ? R"({"stopped":true})" : ""));
}

std::string format_unpublished_changes(const std::vector<contract::ChangeStatus>& changes) {
  std::string text;
  for (const contract::ChangeStatus& change : changes) {
    if (change.state == ChangeState::published) continue;
    const std::string scope = change.environment + "/" + change.application;
    if (change.state != ChangeState::open) {
      text +=
          tr("change {0} ({1}) is rolling out; to follow it: config-center change show {0}\n", change.number, scope);
    } else if (change.blocked_by != 0) {
      text += tr("change {0} ({1}) is waiting for change {2}; to follow it: config-center change show {0}\n",
                 change.number, scope, change.blocked_by);
    } else {
      text += tr("change {0} ({1}) is waiting for its review; to see it: config-center change show {0}\n",
                 change.number, scope);
    }
  }
  return text;
}

void report_skipped_steps(const std::string& address, const std::string& reason) {
  if (reason.empty()) return;
  fmt::print(stderr, "{}\n",
             reason == "no_instances" ? tr("{} was changed immediately because it has no instances", address)
                                      : tr("{} was published immediately because its content is the same", address));
}

}  // namespace cc::cli
