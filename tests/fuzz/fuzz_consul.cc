// Requests of Consul's clients: the first line is a target, the rest the body of a transaction. Any input must be
// parsed or rejected. The configs of a transaction must be writable, each only once, and the response must be JSON.
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "cost_limit.h"
#include "must.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/consul/transaction.h"
#include "server/identity/caller.h"

namespace {

using namespace cc;
using fuzz::must;

view::View& published() {
  static view::View view;
  static const bool loaded = [] {
    std::vector<view::PackedPtr> releases;
    for (const char* key : {"dev/shop/default/a", "dev/shop/default/b/c", "prod/shop/default/a"}) {
      auto release = std::make_shared<Release>();
      release->key = ConfigKey::parse(key).value();
      release->key_text = key;
      release->revision = release->created = 5 + releases.size();
      release->content = "x";
      releases.push_back(view::PackedRelease::pack(ReleasePtr(std::move(release))));
    }
    view.load(releases, 9);
    return true;
  }();
  static_cast<void>(loaded);
  return view;
}

void must_be_json(const std::string& text) {
  boost::system::error_code broken;
  const auto value = boost::json::parse(text, broken);
  must(!broken, "an answer is JSON: " + text);
  const auto again = boost::json::parse(api::consul::indented(text), broken);
  must(!broken && again == value, "it is the same when it is indented");
}

void read_target(std::string_view target) {
  http::Request request;
  request.target = target;
  const auto blocking = api::consul::blocking_of(request);
  must(!blocking || (blocking->wait.count() >= 0 && blocking->wait <= std::chrono::minutes(5)), "a wait is bounded");
  static_cast<void>(api::consul::consistency_of(request));
  static_cast<void>(api::consul::check_flags(request, {"cas", "acquire", "release"}));
  must(api::consul::authorization_of(request).empty() || request.query("token"), "a token is one that was sent");
  const api::consul::Show show = api::consul::show_of(request);
  must_be_json(api::consul::keys_json(published().list("dev/", "", 100), "dev/", show.separator));
}

void transact(std::string_view body) {
  const auto operations = api::consul::parse_operations(body);
  if (!operations) return;
  service::Call call;
  call.caller = std::make_shared<const identity::Caller>(identity::Caller{.kind = identity::Caller::Kind::system});
  const api::consul::Plan plan = api::consul::plan(*operations, published(), call, std::uint64_t{1} << 20);
  std::set<std::string> keys;
  for (const service::Write& write : plan.writes) {
    must(check(write.key).has_value(), "what is written has a config's key");
    must(keys.insert(write.key.to_string()).second, "each config is written once");
  }
  must_be_json(api::consul::results_json(plan.results));
  must_be_json(api::consul::failures_json(plan.failures));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view target = input.substr(0, input.find('\n'));
  if (find_invalid_utf8(target) == std::string_view::npos) read_target(target);
  if (target.size() < input.size()) transact(input.substr(target.size() + 1));
  return 0;
}
