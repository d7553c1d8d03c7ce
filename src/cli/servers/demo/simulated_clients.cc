#include "cli/servers/demo/simulated_clients.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <stop_token>
#include <utility>

#include <fmt/format.h>

#include "api_client/call.h"
#include "base/async/interruptible_sleep.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "contract/changes/changes.h"
#include "contract/cluster/instances.h"
#include "contract/configs/watch.h"

namespace cc::cli::demo {
namespace {

struct ReceivedConfig {
  std::string etag{};
  Revision revision = 0;
  std::string refusal{};  // why the instance does not use it; empty: it does
  std::string message{};  // about it, for the terminal
  double error_rate = 0;  // that the content in use causes
};

struct SimulatedInstance {
  DemoInstance spec;
  http::Client server;
  Revision revision = 0;
  std::map<std::string, ReceivedConfig> configs{};  // by address
  std::mt19937_64 random{std::random_device()()};
  std::string process_id = fmt::format("{:016x}", random());
  RequestCounts requests{};
  std::chrono::steady_clock::time_point served_until = std::chrono::steady_clock::now();
};

// Counts the requests that have arrived since the last call. A few of them fail whatever the configs say.
void serve_requests(SimulatedInstance& instance) {
  constexpr double kUsualErrorRate = 0.01;
  double error_rate = kUsualErrorRate;
  for (const auto& [address, received] : instance.configs)
    error_rate = std::max(error_rate, received.error_rate);
  const auto now = std::chrono::steady_clock::now();
  const std::chrono::duration<double> elapsed = now - std::exchange(instance.served_until, now);
  const auto count = static_cast<std::uint64_t>(elapsed.count() * instance.spec.requests_per_second);
  instance.requests.completed += count;
  instance.requests.failed += std::binomial_distribution<std::uint64_t>(count, error_rate)(instance.random);
}

ReceivedConfig evaluate_config(const DemoInstance& instance, const std::string& address,
                               const http::ClientResponse& config) {
  ReceivedConfig received{.etag = std::string(config.header("ETag")),
                          .revision = parse_uint(config.header("X-Config-Revision"), "revision").value_or(0)};
  for (const auto& [text, reason] : instance.refusal_reason_by_substring)
    if (config.body.contains(text)) received.refusal = reason;
  for (const auto& [text, rate] : instance.error_rate_by_substring)
    if (config.body.contains(text)) received.error_rate = rate;
  const std::string_view change = config.header("X-Config-Change");
  if (!received.refusal.empty()) {
    received.message = tr("{} refuses the new content of {}: {}", instance.name, address, received.refusal);
  } else if (change.empty()) {
    received.message = tr("{} has release {} of {}", instance.name, config.header("X-Config-Release"), address);
  } else {
    received.message = tr("{} has change {} of {}", instance.name, change, address);
  }
  return received;
}

// Waits for changes, reads the changed configs, and reports on all: a node keeps reports only in memory.
Result<> poll_changes(SimulatedInstance& instance, const EventCallback& on_event) {
  const bool reports_work = instance.spec.requests_per_second > 0;
  // The steps of the demo take seconds, so its counts must arrive more often than that.
  const std::chrono::seconds wait{reports_work ? 1 : 60};
  contract::WatchRequest request{.wait_timeout = fmt::format("{}s", wait.count()), .items = {}};
  // The second is the shared application.
  for (const std::string& application : {instance.spec.application, std::string("application")})
    request.items.push_back(
        {.prefix = fmt::format("{}/{}/", instance.spec.environment, application), .revision = instance.revision});
  http::ClientRequest watch = api_client::make_request(contract::kWatch, request);
  watch.long_poll_timeout = wait;
  TRY(const http::ClientResponse response, instance.server.send(watch));
  TRY(const auto changed, api_client::parse_response(contract::kWatch, response));
  std::optional<ProcessReport> process;
  if (reports_work) {
    serve_requests(instance);
    process = {.id = instance.process_id, .requests = instance.requests};
  }
  for (const contract::WatchEvent& change : changed.changes) {
    if (change.deleted) {
      instance.configs.erase(change.address);
      TRYV(api_client::call(instance.server, contract::kReportInstanceState,
                            {.state = ReportedApplyState::applied,
                             .configs = {{.address = change.address, .revision = change.revision}}}));
    } else {
      instance.configs.try_emplace(change.address);
    }
  }

  for (auto& [address, received] : instance.configs) {
    http::ClientRequest read;
    read.target = "/v1/configs/" + percent_encode(address, true);
    if (!received.etag.empty()) read.headers.emplace_back("If-None-Match", received.etag);
    TRY(const http::ClientResponse config, instance.server.send(read));
    if (config.status == 200) {
      const ReceivedConfig before = std::exchange(received, evaluate_config(instance.spec, address, config));
      if (!received.refusal.empty()) received.error_rate = before.error_rate;
      if (received.message != before.message) on_event(received.message);
    } else if (config.status != 304) {
      continue;  // the next watch tells of its deletion
    }
    TRYV(
        api_client::call(instance.server, contract::kReportInstanceState,
                         {.state = received.refusal.empty() ? ReportedApplyState::applied : ReportedApplyState::refused,
                          .reason = received.refusal,
                          .configs = {{.address = address, .revision = received.revision}},
                          .process = process}));
  }
  instance.revision = changed.revision;
  return {};
}

struct SimulatedReviewer {
  std::string name;
  http::Client server;
  // Number and time of update: a rejected approval is not repeated.
  std::set<std::pair<std::uint64_t, Timestamp>> attempted{};
};

Result<> approve_demo_changes(SimulatedReviewer& reviewer, const EventCallback& on_event) {
  TRY(const auto open, api_client::call(reviewer.server, contract::kListChanges, {.state = "open"}));
  for (const contract::ChangeResponse& change : open.items) {
    if (!std::ranges::count(change.authors, kDemoUser) || std::ranges::count(change.approvals, reviewer.name) ||
        !reviewer.attempted.emplace(change.number, change.updated_at).second)
      continue;
    TRYV(api_client::call(reviewer.server, contract::kReviewChange,
                          {.change = contract::make_change_ref(change.number, change.revision),
                           .verdict = "approve",
                           .text = "In the demo, I approve all your changes automatically."}));
    on_event(tr("{} has approved change {}", reviewer.name, change.number));
  }
  return {};
}

// Repeats `step`, also after an error: the visitor may revoke an access key or disable a user.
template <class Actor>
std::jthread start_actor_loop(Actor actor, Result<> (*step)(Actor&, const EventCallback&),
                              std::chrono::seconds interval, const EventCallback& on_event) {
  return std::jthread([actor = std::move(actor), step, interval, on_event](const std::stop_token& stop) mutable {
    set_thread_name("cc-demo-client");
    constexpr std::chrono::seconds kErrorBackoff{10};
    const std::stop_callback interrupt(stop, [&] { actor.server.interrupt(); });
    while (!stop.stop_requested())
      interruptible_sleep(step(actor, on_event) ? interval : kErrorBackoff, stop);
  });
}

}  // namespace

Result<std::vector<std::jthread>> start_simulated_clients(const std::string& url, const DemoData& demo_data,
                                                          const EventCallback& on_event) {
  using std::chrono::seconds;
  std::vector<std::jthread> threads;
  http::ClientOptions options{.url = url, .bearer_token = demo_data.reviewer_token};
  TRY(http::Client reviewer_client, http::Client::create(options));
  threads.push_back(start_actor_loop(SimulatedReviewer{demo_data.reviewer_name, std::move(reviewer_client)},
                                     approve_demo_changes, seconds(2), on_event));
  for (const DemoInstance& spec : demo_data.instances) {
    options.bearer_token = spec.access_key;
    options.headers = {{"X-Config-Instance", spec.name}, {"User-Agent", "demo"}};
    TRY(http::Client instance_client, http::Client::create(options));
    SimulatedInstance instance{spec, std::move(instance_client)};
    TRYV(poll_changes(instance, [](const std::string&) {}));
    threads.push_back(start_actor_loop(std::move(instance), poll_changes, seconds(0), on_event));
  }
  return threads;
}

}  // namespace cc::cli::demo
