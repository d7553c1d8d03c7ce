// The configs that benchmarks create and delete afterwards.
#pragma once

#include <string>
#include <vector>

#include "cli/deferred_signals.h"
#include "cli/session.h"
#include "model/types.h"

namespace cc::bench {

struct BenchConfigOptions {
  std::string environment = "dev", application = "config-center-bench";
  std::size_t size = 256;
  bool keep = false;
};
void add_config_options(CLI::App& command, BenchConfigOptions& config_options);

// Deletes its configs at the end, and the application and cluster if it has created them, unless the options say to
// keep them. Prints an error if that fails. Signals are deferred until then, so loops must end when
// cli::DeferredSignals::pending_signal() is set.
class BenchConfigs {
 public:
  BenchConfigs(cli::Session& session, const BenchConfigOptions& config_options)
      : session_(session), config_options_(config_options) {}
  ~BenchConfigs();
  BenchConfigs(const BenchConfigs&) = delete;
  BenchConfigs& operator=(const BenchConfigs&) = delete;

  // Returns the key of a config. The config is deleted at the end even if it was never published.
  ConfigAddress reserve_address(const std::string& name);
  // Publishes a config with `size` bytes that begin with `prefix`. Returns its revision.
  Result<Revision> publish(const ConfigAddress& address, const std::string& prefix);
  static std::string make_content(const std::string& prefix, std::size_t size);

 private:
  void find_missing_parents();

  cli::DeferredSignals signals_;  // destroyed last
  cli::Session& session_;
  BenchConfigOptions config_options_;
  std::vector<http::ClientRequest> removals_;  // of the cluster and application that the benchmark creates
  std::vector<ConfigAddress> created_;
};

}  // namespace cc::bench
