// Runs commands on a host, locally or by SSH; tests use a fake.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/async/deadline.h"
#include "base/result.h"
#include "base/system/file.h"
#include "base/system/process.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

class HostConnection {
 public:
  virtual ~HostConnection() = default;
  // Runs a script with sh and returns its exit status and output. Fails with unavailable, including advice, if the host
  // is unreachable. Blocks. Thread-safe.
  virtual Result<ProcessResult> run(std::string_view script, const Deadline& deadline) = 0;
  // Uploads a file, or a tar archive of a directory's contents. The file appears only when complete, and is unreadable
  // to other users because it may be an unencrypted backup.
  virtual Result<> upload(const Path& local_path, const std::string& remote_path, const Deadline& deadline) = 0;
  // Downloads a file with root's permissions. Only the local user can read the copy.
  virtual Result<> download(const std::string& remote_path, const Path& local_path, const Deadline& deadline) = 0;
};

// Uses the operator's ssh, with its configuration, agent and known hosts. Never prompts, and rejects a host whose key
// is unknown or has changed.
std::unique_ptr<HostConnection> connect_to_host(const Topology& topology, const Host& host);

// The arguments of ssh, without the command; for tests and messages.
std::vector<std::string> ssh_arguments(const Topology& topology, const Host& host);

}  // namespace cc::deploy
