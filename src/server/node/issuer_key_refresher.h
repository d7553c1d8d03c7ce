// Keeps the public keys of the issuers of workloads up to date, with one thread for each issuer. Only addresses from
// the settings and from an issuer's discovery document are requested.
//
// The last keys stay in use while an issuer does not respond. They are also kept in a directory, for the next start.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "base/system/file.h"
#include "server/identity/workload_token.h"
#include "server/node/settings/issuers.h"

namespace cc::node {

class IssuerKeyRefresher {
 public:
  // Loads the keys that are stored in files. Sends no requests.
  IssuerKeyRefresher(std::vector<IssuerSettings> issuers, Path cache_dir);

  identity::WorkloadVerifier& verifier() { return verifier_; }

  // `on_key_removed` is called on one of the threads when an issuer no longer publishes a key, until stop() returns.
  void start(std::function<void()> on_key_removed);
  void stop();

 private:
  void request_refresh(std::size_t issuer_index);
  void run_refresh_loop(std::size_t issuer_index, const std::stop_token& stop);
  Result<> refresh(std::size_t issuer_index, const std::stop_token& stop);
  Path cache_path(const IssuerSettings& issuer) const;

  const std::vector<IssuerSettings> issuers_;
  const Path cache_dir_;
  std::function<void()> on_key_removed_;
  Mutex mutex_;
  StoppableCondVar refresh_cv_;
  std::vector<bool> refresh_requested_ GUARDED_BY(mutex_);  // per issuer; set when a token names an unknown key
  identity::WorkloadVerifier verifier_;
  std::vector<std::jthread> threads_;  // last, because they use the other members
};

}  // namespace cc::node
