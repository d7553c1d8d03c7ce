#include "cli/releases/rollout_wait.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <set>
#include <thread>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/clients/instances.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"
#include "contract/cluster/instances.h"
#include "contract/gray/gray.h"
#include "contract/gray/rollouts.h"

namespace cc::cli {
namespace {

constexpr std::chrono::milliseconds kRolloutPollInterval(500);
constexpr std::chrono::minutes kRolloutOutageTimeout(10);
constexpr std::size_t kMaxShownRefusals = 5;
constexpr std::string_view kRolloutStoppedDetails = R"({"stopped":true})";

// A prefix of all its configs. requires: it has one
std::string common_address_prefix(const RolloutStatus& rollout) {
  std::string common = rollout.configs.front().address;
  for (const RolloutStatus::ConfigRelease& entry : rollout.configs)
    common.erase(std::ranges::mismatch(common, entry.address).in1, common.end());
  return common;
}

// "10%: 3 running, 1 applied". Empty if it is not known.
std::string describe_rollout_progress(Session& session, const RolloutStatus& rollout) {
  const auto found = session.call(contract::kListGrayReleases, {.prefix = common_address_prefix(rollout)});
  if (!found) return "";
  InstanceStateCounts states;
  bool is_watched = false;
  const contract::GrayReleaseResponse* sample = nullptr;
  for (const contract::GrayReleaseResponse& gray : found->items) {
    if (gray.name != rollout.name) continue;
    states += gray.states;
    is_watched = is_watched || gray.watched;
    sample = &gray;
  }
  if (sample == nullptr) return "";
  const std::set<NodeId> missing(sample->missing_nodes.begin(), sample->missing_nodes.end());
  if (sample->rule.slot_count() == 0 && sample->rule.members.empty())
    return missing.empty() ? "" : format_unreachable_nodes(missing);
  const std::string step = sample->rule.slot_count() == 0
                               ? tr("first on {}", escape_for_terminal(format_list(sample->rule.members)))
                               : format_slot_percent(sample->rule.slot_count()) + "%";
  const std::string text = states.total() == 0 ? step : fmt::format("{}: {}", step, format_state_counts(states));
  if (!missing.empty()) return fmt::format("{}; {}", text, format_unreachable_nodes(missing));
  return is_watched ? text : tr("{} (not watched)", text);
}

// A line for each of the first instances that have refused it, if the caller may see their reasons.
std::string describe_instance_refusals(Session& session, const RolloutStatus& rollout) {
  std::string lines;
  std::size_t count = 0;
  contract::ListInstancesRequest filter{.prefix = common_address_prefix(rollout),
                                        .page = {.limit = PageRequest::kMaxLimit}};
  do {
    const auto page = session.call(contract::kListInstances, filter);
    if (!page) break;
    for (const contract::Instance& instance : page->items) {
      if (!instance.refusal || instance.refusal->gray_name != rollout.name || instance.refusal->reason.empty())
        continue;
      if (++count > kMaxShownRefusals) return lines;
      lines += "\n" + tr("{} refused {}: {}", escape_for_terminal(instance.name.empty() ? instance.ip : instance.name),
                         instance.address, escape_for_terminal(instance.refusal->reason));
    }
    filter.page.cursor = page->next;
  } while (!filter.page.cursor.empty());
  return lines;
}

Error rollout_stopped_error(Session& session, const RolloutStatus& rollout) {
  const std::string reason = rollout.reason.empty() ? tr("by a user") : rollout.reason;
  const std::string& address = rollout.configs.front().address;
  const std::string text =
      rollout.phase == RolloutStatus::Phase::abandoned
          ? tr("{} was abandoned ({}); its content was not published", rollout.name, reason)
      : rollout.reason.empty()  // check_manual_promotion() rejects it
          ? tr("{0} is paused ({1}). To decide: config-center gray change {2} {0} --resume, or gray abandon",
               rollout.name, reason, address)
          : tr("{0} is paused ({1}). To decide: config-center gray change {2} {0} --resume, or gray promote, or gray "
               "abandon",
               rollout.name, reason, address);
  return {Code::conflict, text + describe_instance_refusals(session, rollout), std::string(kRolloutStoppedDetails)};
}

std::string format_background_rollout_hint(const RolloutStatus& rollout) {
  return tr("{} may continue in the background; to follow it: config-center gray list {}", rollout.name,
            rollout.configs.front().address);
}

// A proxy without servers sends its own pages.
bool is_retryable_poll_error(const Error& error) {
  return error.code != Code::not_found && error.code != Code::unauthenticated && error.code != Code::permission_denied;
}

// `start_revision`: a node that lacks this revision does not know the rollout.
Result<api_client::ParsedResponse<RolloutStatus>> read_rollout_status(Session& session, const std::string& name,
                                                                      Revision start_revision) {
  TRY(const http::ClientResponse response,
      session.call(api_client::with_consistency(api_client::make_request(contract::kReadRollout, {name}),
                                                {.consistency = {}, .min_revision = std::to_string(start_revision)})));
  return api_client::parse_response(contract::kReadRollout, response);
}

}  // namespace

void add_no_wait_flag(CLI::App& command, Session& session) {
  command.add_flag("--no-wait", session.no_wait, "Do not wait for the rollout in an environment that requires steps");
}

Result<> wait_for_rollout(Session& session, RolloutStatus& rollout) {
  if (session.no_wait) return {};
  const DeferredSignals signals;
  const Revision start_revision = rollout.revision;
  std::string last_line;
  const auto show = [&](const std::string& line) {
    if (!line.empty() && std::exchange(last_line, line) != line) fmt::print(stderr, "{}: {}\n", rollout.name, line);
  };
  const std::size_t count = rollout.configs.size();
  show(tr_plural(count, "rolling out {} config", "rolling out {} configs", count));
  for (SteadyTime last_response_at = steady_now(); DeferredSignals::pending_signal() == 0;
       std::this_thread::sleep_for(kRolloutPollInterval)) {
    auto status = read_rollout_status(session, rollout.name, start_revision);
    if (!status) {
      if (!is_retryable_poll_error(status.error()) || steady_now() - last_response_at > kRolloutOutageTimeout)
        return fail(std::move(status).error().with_advice("\n" + format_background_rollout_hint(rollout)));
      show(tr("no server is responding; retrying"));
      continue;
    }
    last_response_at = steady_now();
    rollout = *status;  // NOLINT(cppcoreguidelines-slicing): the JSON is not needed
    if (rollout.phase == RolloutStatus::Phase::published) return {};
    if (rollout.phase != RolloutStatus::Phase::rolling_out) {
      TRYV(session.print(boost::json::object{{"rollout", status->json}}, [] { return std::string(); }));
      return fail(rollout_stopped_error(session, rollout));
    }
    const std::string progress = describe_rollout_progress(session, rollout);
    const bool has_both = !progress.empty() && !rollout.reason.empty();
    show(progress + (has_both ? "; " : "") + escape_for_terminal(rollout.reason));
  }
  // The signal takes effect at the return.
  fmt::print(stderr, "{}\n", format_background_rollout_hint(rollout));
  return fail(Code::conflict, format_background_rollout_hint(rollout));
}

bool is_rolling_out(const std::optional<RolloutStatus>& rollout) {
  return rollout && rollout->phase != RolloutStatus::Phase::published;
}

std::string format_rollout_started(const RolloutStatus& rollout) {
  const std::size_t count = rollout.configs.size();
  return tr_plural(count, "rolling out {} config as {}; to follow it: config-center gray list {}\n",
                   "rolling out {} configs as {}; to follow it: config-center gray list {}\n", count, rollout.name,
                   rollout.configs.front().address);
}

void report_skipped_rollout(const std::string& address, const std::string& skip_reason) {
  if (skip_reason.empty()) return;
  fmt::print(stderr, "{}\n",
             skip_reason == "new" ? tr("{} was published immediately because it is new", address)
             : skip_reason == "no_instances"
                 ? tr("{} was changed immediately because it has no instances", address)
                 : tr("{} was published immediately because its content is the same", address));
}

}  // namespace cc::cli
