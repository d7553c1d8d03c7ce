#include "server/node/tls_file_watcher.h"

#include <utility>

#include "base/crypto/crypto.h"

namespace cc::node {

TlsFileWatcher::TlsFileWatcher(std::vector<Path> files) : files_(std::move(files)) {
  std::erase(files_, Path());
  last_fingerprint_ = reported_fingerprint_ = fingerprint();
}

TlsFileWatcher::Action TlsFileWatcher::poll() {
  const std::string before = std::exchange(last_fingerprint_, fingerprint());
  if (last_fingerprint_ != before) return Action::none;
  if (std::exchange(reported_fingerprint_, last_fingerprint_) != last_fingerprint_) return Action::reload;
  if (polls_until_retry_ <= 0) return Action::none;
  return --polls_until_retry_ == 0 ? Action::retry : Action::none;
}

void TlsFileWatcher::record_load_result(bool succeeded) {
  polls_until_retry_ = succeeded ? 0 : kPollsUntilRetry;
}

std::string TlsFileWatcher::fingerprint() const {
  std::string hashes;
  for (const Path& file : files_)
    hashes += sha256(read_file(file).value_or(""));
  return hashes;
}

}  // namespace cc::node
