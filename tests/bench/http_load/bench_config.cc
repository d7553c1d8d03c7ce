#include "http_load/bench_config.h"

#include <unistd.h>

#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/option_validators.h"
#include "cli/terminal.h"
#include "contract/scopes/applications.h"

namespace cc::bench {
namespace {

constexpr std::string_view kCluster = "default";

}  // namespace

void add_config_options(CLI::App& command, BenchConfigOptions& config_options) {
  command.add_option("--size", config_options.size, "Size of each config in bytes")
      ->capture_default_str()
      ->check(cli::in_range(32, 16ull << 20))
      ->type_name("BYTES");
  command.add_option("--environment", config_options.environment, "Environment to publish to")
      ->capture_default_str()
      ->type_name("ENV");
  command.add_option("--application", config_options.application, "Application to publish to")
      ->capture_default_str()
      ->type_name("APP");
  command.add_flag("--keep", config_options.keep, "Keep the benchmark's configs afterward");
}

BenchConfigs::~BenchConfigs() {
  if (config_options_.keep) return;
  cli::ProgressBar progress("cleaning up", created_.size() + removals_.size());
  std::size_t failures = 0;
  const auto remove = [&](const http::ClientRequest& request) {
    const auto response = session_.send(request);
    if (!response || (response->status >= 400 && response->status != 404)) ++failures;
    progress.advance();
  };
  for (const ConfigAddress& address : created_)
    remove(api_client::make_request(contract::kDeleteConfig, {address}));
  for (const http::ClientRequest& request : removals_)
    remove(request);
  if (failures > 0) {
    fmt::print(stderr, "{}",
               fmt::format("cannot delete {} of the benchmark's objects; to list them: config-center list {}/{}\n",
                           failures, config_options_.environment, config_options_.application));
  }
}

void BenchConfigs::find_missing_parents() {
  const auto application = session_.call_ignoring_not_found(contract::kReadApplication, {config_options_.application});
  const auto clusters =
      session_.list_all(contract::kListConfigClusters, {config_options_.environment, config_options_.application});
  if (clusters && std::ranges::find(*clusters, kCluster, &ConfigCluster::name) == clusters->end()) {
    removals_.push_back(
        api_client::make_request(contract::kDeleteConfigCluster,
                                 {config_options_.environment, config_options_.application, std::string(kCluster)}));
  }
  if (application && !*application)
    removals_.push_back(api_client::make_request(contract::kDeleteApplication, {config_options_.application}));
}

ConfigAddress BenchConfigs::reserve_address(const std::string& name) {
  if (created_.empty()) find_missing_parents();
  created_.push_back({config_options_.environment, config_options_.application, std::string(kCluster),
                      fmt::format("{}-{}.txt", name, ::getpid())});
  return created_.back();
}

Result<Revision> BenchConfigs::publish(const ConfigAddress& address, const std::string& prefix) {
  const std::string content = make_content(prefix, config_options_.size);
  TRY(const auto response, session_.call(api_client::make_request(contract::kPublishConfig, {address, content})));
  // Only the revision is read, because the baseline of a comparison can be a 1.x build, whose other members differ.
  TRY(const boost::json::value body, session_.parse_json_body(response));
  return body.at("revision").to_number<Revision>();
}

std::string BenchConfigs::make_content(const std::string& prefix, std::size_t size) {
  std::string out = prefix + " ";
  out.resize(size, 'x');
  return out;
}

}  // namespace cc::bench
