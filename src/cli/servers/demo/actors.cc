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
#include "contract/configs/watch.h"

namespace cc::cli::demo {
namespace {

struct WatchingInstance {
  std::string name, prefix;
  http::Client server;
  Revision revision = 0;
  std::map<std::string, std::string> configs{};  // key → the sentence about its content
};

// Waits for changes, and then reads all configs: a read also keeps the instance in the node's list of active ones.
Result<> follow_changes(WatchingInstance& instance, const Report& report) {
  constexpr std::chrono::seconds kWait{60};
  http::ClientRequest watch =
      client::request_of(contract::kWatch, {.wait = fmt::format("{}s", kWait.count()),
                                            .items = {{.prefix = instance.prefix, .revision = instance.revision}}});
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
  instance.revision = changed.revision;

  for (auto& [key, before] : instance.configs) {
    http::ClientRequest read;
    read.target = "/v1/configs/" + percent_encode(key, true);
    TRY(const http::ClientResponse config, instance.server.send(read));
    if (config.status != 200) continue;  // the next watch tells of its deletion
    const std::string_view gray = config.header("X-Config-Gray");
    std::string now = gray.empty()
                          ? translated("{} has release {} of {}", instance.name, config.header("X-Config-Version"), key)
                          : translated("{} has the gray release {} of {}", instance.name, gray, key);
    if (now != before) report(now);
    before = std::move(now);
  }
  return {};
}

struct AutomaticReviewer {
  std::string name;
  http::Client server;
  std::set<std::pair<std::uint64_t, Wall>> tried{};  // number and time of update: a refused approval is not repeated
};

Result<> approve_requests_of_visitor(AutomaticReviewer& reviewer, const Report& report) {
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
    report(translated("{} has approved change request {}", reviewer.name, request.number));
  }
  return {};
}

// Repeats `act`, also after an error: the visitor may revoke an access key or disable a user.
template <class Actor>
std::jthread keep_acting(Actor actor, Result<> (*act)(Actor&, const Report&), std::chrono::seconds pause,
                         const Report& report) {
  return std::jthread([actor = std::move(actor), act, pause, report](const std::stop_token& stop) mutable {
    constexpr std::chrono::seconds kAfterError{10};
    const std::stop_callback interrupt(stop, [&] { actor.server.interrupt(); });
    while (!stop.stop_requested())
      interruptible_sleep(act(actor, report) ? pause : kAfterError, stop);
  });
}

}  // namespace

Result<std::vector<std::jthread>> start_actors(const std::string& url, const LoadedExample& example,
                                               const Report& report) {
  using std::chrono::seconds;
  std::vector<std::jthread> threads;
  http::ClientOptions options;
  options.url = url;
  options.bearer = example.reviewer_token;
  TRY(http::Client as_reviewer, http::Client::make(options));
  threads.push_back(keep_acting(AutomaticReviewer{example.reviewer, std::move(as_reviewer)},
                                approve_requests_of_visitor, seconds(2), report));
  for (const ExampleInstance& each : example.instances) {
    options.bearer = each.access_key;
    options.headers = {{"X-Config-Instance", each.name}, {"User-Agent", "demo"}};
    TRY(http::Client as_instance, http::Client::make(options));
    WatchingInstance instance{each.name, each.environment + "/", std::move(as_instance)};
    TRYV(follow_changes(instance, [](const std::string&) {}));
    threads.push_back(keep_acting(std::move(instance), follow_changes, seconds(0), report));
  }
  return threads;
}

}  // namespace cc::cli::demo
