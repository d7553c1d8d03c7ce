// Detects changes to a node's TLS files. It compares contents, so it works however they are replaced; Kubernetes, for
// example, swaps a symlink to their directory. Not thread-safe.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/system/file.h"

namespace cc::node {

class TlsFileWatcher {
 public:
  static constexpr std::chrono::seconds kPollInterval{1};  // between two calls of poll()
  // Rejected files are retried after this many polls, because a certificate may not have been valid yet.
  static constexpr unsigned kPollsUntilRetry = 10;

  // Create it before loading the files, so that no change is missed. Empty paths are ignored.
  explicit TlsFileWatcher(std::vector<Path> files);
  bool empty() const { return files_.empty(); }

  enum class Action { none, reload, retry };
  // Reads the files. Reports a change once, after two polls have seen the same contents, because a certificate and its
  // key may be written one after the other.
  Action poll();
  void record_load_result(bool succeeded);  // call it after acting on poll()

 private:
  std::string fingerprint() const;

  std::vector<Path> files_;
  std::string last_fingerprint_, reported_fingerprint_;
  unsigned polls_until_retry_ = 0;  // 0: the files in use are current
};

}  // namespace cc::node
