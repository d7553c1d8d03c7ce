#include "server/node/tls_file_watch.h"

#include <utility>

#include "base/crypto/crypto.h"

namespace cc::node {

TlsFileWatch::TlsFileWatch(std::vector<Path> files) : files_(std::move(files)) {
  std::erase(files_, Path());
  seen_ = reported_ = fingerprint();
}

TlsFileWatch::Due TlsFileWatch::check() {
  const std::string before = std::exchange(seen_, fingerprint());
  if (seen_ != before) return Due::nothing;
  if (std::exchange(reported_, seen_) != seen_) return Due::reload;
  if (until_retry_ <= 0) return Due::nothing;
  return --until_retry_ == 0 ? Due::retry : Due::nothing;
}

void TlsFileWatch::loaded(bool accepted) {
  until_retry_ = accepted ? 0 : kChecksUntilRetry;
}

std::string TlsFileWatch::fingerprint() const {
  std::string all;
  for (const Path& file : files_)
    all += sha256(read_file(file).value_or(""));
  return all;
}

}  // namespace cc::node
