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
#include "cli/clients/known_instances.h"
#include "cli/signals.h"
#include "cli/translated.h"
#include "contract/cluster/instances.h"
#include "contract/gray/gray.h"
#include "contract/gray/rollouts.h"

namespace cc::cli {
namespace {

constexpr std::chrono::milliseconds kAskForRolloutEvery(500);
constexpr std::chrono::minutes kLongestOutageInRollout(10);
constexpr std::size_t kMaxShownRefusals = 5;
constexpr std::string_view kStoppedRollout = R"({"stopped":true})";

// A prefix of all its configs. requires: it has one
std::string common_prefix_of(const RolloutStatus& rollout) {
  std::string common = rollout.configs.front().key;
  for (const RolloutStatus::Config& each : rollout.configs)
    common.erase(std::ranges::mismatch(common, each.key).in1, common.end());
  return common;
}

// "10%: 3 running, 1 applied". Empty if it is not known.
std::string rollout_progress(Session& session, const RolloutStatus& rollout) {
  const auto found = session.call(contract::kListGrayReleases, {.prefix = common_prefix_of(rollout)});
  if (!found) return "";
  StateCounts states;
  bool is_watched = false;
  const contract::ShownGrayRelease* any = nullptr;
  for (const contract::ShownGrayRelease& each : found->items) {
    if (each.name != rollout.name) continue;
    states += each.states;
    is_watched = is_watched || each.watched;
    any = &each;
  }
  if (any == nullptr) return "";
  const std::set<NodeId> missing(any->missing_nodes.begin(), any->missing_nodes.end());
  if (any->rule.share() == 0 && any->rule.members.empty()) return missing.empty() ? "" : missing_nodes_text(missing);
  const std::string step = any->rule.share() == 0 ? translated("first on {}", visible(list_text(any->rule.members)))
                                                  : percent_text(any->rule.share()) + "%";
  const std::string text = states.total() == 0 ? step : fmt::format("{}: {}", step, states_text(states));
  if (!missing.empty()) return fmt::format("{}; {}", text, missing_nodes_text(missing));
  return is_watched ? text : translated("{} (not watched)", text);
}

// A line for each of the first instances that have refused it, if the caller may see their reasons.
std::string reasons_of_instances(Session& session, const RolloutStatus& rollout) {
  std::string lines;
  std::size_t count = 0;
  contract::InstanceFilter filter{.prefix = common_prefix_of(rollout), .page = {.limit = PageRequest::kMaxItems}};
  do {
    const auto page = session.call(contract::kListInstances, filter);
    if (!page) break;
    for (const contract::Instance& each : page->items) {
      if (!each.refusal || each.refusal->gray != rollout.name || each.refusal->reason.empty()) continue;
      if (++count > kMaxShownRefusals) return lines;
      lines += "\n" + translated("{} refused {}: {}", visible(each.name.empty() ? each.address : each.name), each.key,
                                 visible(each.refusal->reason));
    }
    filter.page.cursor = page->next;
  } while (!filter.page.cursor.empty());
  return lines;
}

Error stop_of_rollout(Session& session, const RolloutStatus& rollout) {
  const std::string reason = rollout.reason.empty() ? translated("by a user") : rollout.reason;
  const std::string& key = rollout.configs.front().key;
  const std::string text =
      rollout.phase == RolloutStatus::Phase::abandoned
          ? translated("{} was abandoned ({}); its content was not published", rollout.name, reason)
      : rollout.reason.empty()  // check_promotion_by_hand() refuses it
          ? translated("{0} is paused ({1}). To decide: config-center gray change {2} {0} --resume, or gray abandon",
                       rollout.name, reason, key)
          : translated(
                "{0} is paused ({1}). To decide: config-center gray change {2} {0} --resume, or gray promote, or gray "
                "abandon",
                rollout.name, reason, key);
  return {Code::conflict, text + reasons_of_instances(session, rollout), std::string(kStoppedRollout)};
}

std::string rollout_goes_on(const RolloutStatus& rollout) {
  return translated("{} may continue in the background; to follow it: config-center gray list {}", rollout.name,
                    rollout.configs.front().key);
}

// A proxy without servers sends its own pages.
bool is_outage_in_rollout(const Error& error) {
  return error.code != Code::not_found && error.code != Code::unauthenticated && error.code != Code::permission_denied;
}

// `start`: a node that lacks this revision does not know the rollout.
Result<client::Received<RolloutStatus>> read_rollout_status(Session& session, const std::string& name, Revision start) {
  TRY(const http::ClientResponse response,
      session.call(client::consistent(client::request_of(contract::kReadRollout, {name}),
                                      {.consistency = {}, .min_revision = std::to_string(start)})));
  return client::response_of(contract::kReadRollout, response);
}

}  // namespace

void add_no_wait(CLI::App& command, Session& session) {
  command.add_flag("--no-wait", session.no_wait, "Do not wait for the rollout in an environment that requires steps");
}

Result<> await_rollout(Session& session, RolloutStatus& rollout) {
  if (session.no_wait) return {};
  const DeferredSignals signals;
  const Revision start = rollout.revision;
  std::string shown;
  const auto show = [&](const std::string& line) {
    if (!line.empty() && std::exchange(shown, line) != line) fmt::print(stderr, "{}: {}\n", rollout.name, line);
  };
  const std::size_t count = rollout.configs.size();
  show(translated_plural(count, "rolling out {} config", "rolling out {} configs", count));
  for (Mono answered = mono_now(); DeferredSignals::noted() == 0; std::this_thread::sleep_for(kAskForRolloutEvery)) {
    auto now = read_rollout_status(session, rollout.name, start);
    if (!now) {
      if (!is_outage_in_rollout(now.error()) || mono_now() - answered > kLongestOutageInRollout)
        return fail(std::move(now).error().with_advice("\n" + rollout_goes_on(rollout)));
      show(translated("no server is responding; retrying"));
      continue;
    }
    answered = mono_now();
    rollout = *now;  // NOLINT(cppcoreguidelines-slicing): the JSON is not needed
    if (rollout.phase == RolloutStatus::Phase::published) return {};
    if (rollout.phase != RolloutStatus::Phase::rolling_out) {
      TRYV(session.print(boost::json::object{{"rollout", now->json}}, [] { return std::string(); }));
      return fail(stop_of_rollout(session, rollout));
    }
    const std::string progress = rollout_progress(session, rollout);
    const bool has_both = !progress.empty() && !rollout.reason.empty();
    show(progress + (has_both ? "; " : "") + visible(rollout.reason));
  }
  // The signal takes effect at the return.
  fmt::print(stderr, "{}\n", rollout_goes_on(rollout));
  return fail(Code::conflict, rollout_goes_on(rollout));
}

bool is_rolling_out(const std::optional<RolloutStatus>& rollout) {
  return rollout && rollout->phase != RolloutStatus::Phase::published;
}

std::string rolling_out_text(const RolloutStatus& rollout) {
  const std::size_t count = rollout.configs.size();
  return translated_plural(count, "rolling out {} config as {}; to follow it: config-center gray list {}\n",
                           "rolling out {} configs as {}; to follow it: config-center gray list {}\n", count,
                           rollout.name, rollout.configs.front().key);
}

void tell_at_once(const std::string& key, const std::string& at_once) {
  if (at_once.empty()) return;
  fmt::print(stderr, "{}\n",
             at_once == "new" ? translated("{} was published immediately because it is new", key)
             : at_once == "no_instances"
                 ? translated("{} was changed immediately because it has no instances", key)
                 : translated("{} was published immediately because its content is the same", key));
}

}  // namespace cc::cli
