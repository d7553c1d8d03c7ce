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
#include "require.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/consul/transaction.h"
#include "server/identity/caller.h"

namespace {

using namespace cc;
using fuzz::require;

view::ConfigView& sample_view() {
  static view::ConfigView view;
  static const bool loaded = [] {
    std::vector<view::PackedReleasePtr> releases;
    for (const char* key : {"dev/shop/default/a", "dev/shop/default/b/c", "prod/shop/default/a"}) {
      auto release = std::make_shared<Release>();
      release->address = ConfigAddress::parse(key).value();
      release->address_text = key;
      release->revision = release->create_revision = 5 + releases.size();
      release->content = "x";
      releases.push_back(view::PackedRelease::pack(ReleasePtr(std::move(release))));
    }
    view.load(releases, 9);
    return true;
  }();
  static_cast<void>(loaded);
  return view;
}

void require_json(const std::string& text) {
  boost::system::error_code parse_error;
  const auto value = boost::json::parse(text, parse_error);
  require(!parse_error, "an answer is JSON: " + text);
  const auto reparsed = boost::json::parse(api::consul::indent_json(text), parse_error);
  require(!parse_error && reparsed == value, "it is the same when it is indented");
}

void fuzz_target(std::string_view target) {
  http::Request request;
  request.target = target;
  const auto blocking = api::consul::parse_blocking_query(request);
  require(!blocking || (blocking->wait_time.count() >= 0 && blocking->wait_time <= std::chrono::minutes(5)),
          "a wait is bounded");
  static_cast<void>(api::consul::parse_consistency(request));
  static_cast<void>(api::consul::check_exclusive_flags(request, {"cas", "acquire", "release"}));
  require(api::consul::extract_authorization(request).empty() || request.query_param("token"),
          "a token is one that was sent");
  const api::consul::ReadOptions show = api::consul::parse_read_options(request);
  require_json(api::consul::render_keys_json(sample_view().list_by_prefix("dev/", "", 100), "dev/", show.separator));
}

void fuzz_transaction(std::string_view body) {
  const auto operations = api::consul::parse_operations(body);
  if (!operations) return;
  service::RequestContext call;
  call.caller = std::make_shared<const identity::Caller>(identity::Caller{.kind = identity::Caller::Kind::system});
  const api::consul::TxnPlan plan =
      api::consul::plan_transaction(*operations, sample_view(), call, std::uint64_t{1} << 20);
  std::set<std::string> keys;
  for (const service::ProposedEdit& write : plan.writes) {
    require(validate(write.address).has_value(), "what is written has a config's key");
    require(keys.insert(write.address.to_string()).second, "each config is written once");
  }
  require_json(api::consul::render_results_json(plan.results));
  require_json(api::consul::render_failures_json(plan.failures));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view target = input.substr(0, input.find('\n'));
  if (find_invalid_utf8(target) == std::string_view::npos) fuzz_target(target);
  if (target.size() < input.size()) fuzz_transaction(input.substr(target.size() + 1));
  return 0;
}
