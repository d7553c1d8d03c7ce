#include "cli/servers/demo/actors.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <stop_token>
#include <utility>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/text/text.h"
#include "cli/translated.h"
#include "client/call.h"
#include "contract/change_requests/change_requests.h"
#include "contract/cluster/instances.h"
#include "contract/configs/watch.h"

namespace cc::cli::demo {
namespace {

struct ReceivedConfig {
  std::string etag{};
  Revision revision = 0;
  std::string refusal{};   // why the instance does not use it; empty: it does
  std::string sentence{};  // about it, for the terminal
};

struct WatchingInstance {
  ExampleInstance defined;
  http::Client server;
  Revision revision = 0;
  std::map<std::string, ReceivedConfig> configs{};  // by key
};

ReceivedConfig check_config(const ExampleInstance& instance, const std::string& key,
                            const http::ClientResponse& config) {
  ReceivedConfig received{.etag = std::string(config.header("ETag")),
                          .revision = parse_uint(config.header("X-Config-Revision"), "revision").value_or(0)};
  for (const auto& [text, reason] : instance.refuses)
    if (config.body.contains(text)) received.refusal = reason;
  const std::string_view gray = config.header("X-Config-Gray");
  if (!received.refusal.empty()) {
    received.sentence = translated("{} refuses the new content of {}: {}", instance.name, key, received.refusal);
  } else if (gray.empty()) {
    received.sentence = translated("{} has release {} of {}", instance.name, config.header("X-Config-Version"), key);
  } else {
    received.sentence = translated("{} has the gray release {} of {}", instance.name, gray, key);
  }
  return received;
}

// Waits for changes, reads the changed configs, and reports on all: a node keeps reports only in memory.
Result<> follow_changes(WatchingInstance& instance, const Narrator& tell) {
  constexpr std::chrono::seconds kWait{60};
  http::ClientRequest watch = client::request_of(
      contract::kWatch, {.wait = fmt::format("{}s", kWait.count()),
                         .items = {{.prefix = instance.defined.environment + "/", .revision = instance.revision}}});
  watch.wait = kWait;
  TRY(const http::ClientResponse response, instance.server.send(watch));
  TRY(const auto changed, client::response_of(contract::kWatch, response));
  for (const contract::Change& change : changed.changes) {
    if (change.deleted) {
      instance.configs.erase(change.key);
    } else {
      instance.configs.try_emplace(change.key);
    }
  }

  for (auto& [key, received] : instance.configs) {
    http::ClientRequest read;
    read.target = "/v1/configs/" + percent_encode(key, true);
    if (!received.etag.empty()) read.headers.emplace_back("If-None-Match", received.etag);
    TRY(const http::ClientResponse config, instance.server.send(read));
    if (config.status == 200) {
      const ReceivedConfig before = std::exchange(received, check_config(instance.defined, key, config));
      if (received.sentence != before.sentence) tell(received.sentence);
    } else if (config.status != 304) {
      continue;  // the next watch tells of its deletion
    }
    TRYV(client::call(instance.server, contract::kReportInstance,
                      {.state = received.refusal.empty() ? Report::applied : Report::refused,
                       .reason = received.refusal,
                       .configs = {{.key = key, .revision = received.revision}}}));
  }
  instance.revision = changed.revision;
  return {};
}

struct AutomaticReviewer {
  std::string name;
  http::Client server;
  std::set<std::pair<std::uint64_t, Wall>> tried{};  // number and time of update: a refused approval is not repeated
};

Result<> approve_requests_of_visitor(AutomaticReviewer& reviewer, const Narrator& tell) {
  contract::ChangeRequestQuery query;
  query.filter.status = "open";
  TRY(const auto open, client::call(reviewer.server, contract::kListChangeRequests, query));
  for (const ChangeRequest& request : open.items) {
    if (!std::ranges::count(request.authors, kVisitor) || std::ranges::count(request.approvals, reviewer.name) ||
        !reviewer.tried.emplace(request.number, request.updated).second)
      continue;
    TRYV(client::call(reviewer.server, contract::kReviewChangeRequest,
                      {.request = contract::seen_at(request.number, request.revision),
                       .verdict = "approve",
                       .text = "In the demo, I approve all your changes automatically."}));
    tell(translated("{} has approved change request {}", reviewer.name, request.number));
  }
  return {};
}

// Repeats `act`, also after an error: the visitor may revoke an access key or disable a user.
template <class Actor>
std::jthread keep_acting(Actor actor, Result<> (*act)(Actor&, const Narrator&), std::chrono::seconds pause,
                         const Narrator& tell) {
  return std::jthread([actor = std::move(actor), act, pause, tell](const std::stop_token& stop) mutable {
    constexpr std::chrono::seconds kAfterError{10};
    const std::stop_callback interrupt(stop, [&] { actor.server.interrupt(); });
    while (!stop.stop_requested())
      interruptible_sleep(act(actor, tell) ? pause : kAfterError, stop);
  });
}

}  // namespace

Result<std::vector<std::jthread>> start_actors(const std::string& url, const LoadedExample& example,
                                               const Narrator& tell) {
  using std::chrono::seconds;
  std::vector<std::jthread> threads;
  http::ClientOptions options;
  options.url = url;
  options.bearer = example.reviewer_token;
  TRY(http::Client as_reviewer, http::Client::make(options));
  threads.push_back(keep_acting(AutomaticReviewer{example.reviewer, std::move(as_reviewer)},
                                approve_requests_of_visitor, seconds(2), tell));
  for (const ExampleInstance& each : example.instances) {
    options.bearer = each.access_key;
    options.headers = {{"X-Config-Instance", each.name}, {"User-Agent", "demo"}};
    TRY(http::Client as_instance, http::Client::make(options));
    WatchingInstance instance{each, std::move(as_instance)};
    TRYV(follow_changes(instance, [](const std::string&) {}));
    threads.push_back(keep_acting(std::move(instance), follow_changes, seconds(0), tell));
  }
  return threads;
}

}  // namespace cc::cli::demo
