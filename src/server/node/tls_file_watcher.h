// Notices when the TLS files of a node change. It compares their contents, so it does not matter how they are replaced:
// Kubernetes swaps a symbolic link to their directory.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/system/file.h"

namespace cc::node {

class TlsFileWatcher {
 public:
  static constexpr std::chrono::seconds kPollInterval{1};  // between two calls of poll()
  // Refused files are tried again after so many calls: a certificate may not have been valid yet.
  static constexpr unsigned kPollsUntilRetry = 10;

  // Create it before the files are loaded. Empty names are ignored.
  explicit TlsFileWatcher(std::vector<Path> files);
  bool empty() const { return files_.empty(); }

  enum class Action { none, reload, retry };
  // A change is reported once, when the files are the same at two checks in a row: a certificate and its key may be
  // written one after the other.
  Action poll();
  void record_load_result(bool succeeded);  // the outcome of loading the files

 private:
  std::string fingerprint() const;

  std::vector<Path> files_;
  std::string last_fingerprint_, reported_fingerprint_;  // fingerprints
  unsigned polls_until_retry_ = 0;                       // 0: the files in use are current
};

}  // namespace cc::node
