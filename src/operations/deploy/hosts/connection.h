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
  // Runs a script with sh. The result has its exit status and output. unavailable, with advice, when the host cannot be
  // reached. Blocks; thread-safe.
  virtual Result<ProcessResult> run(std::string_view script, const Deadline& deadline) = 0;
  // Uploads a local file; a directory as a .tar of its content. The file appears only when it is complete. Other users
  // of the host cannot read it, since it can be a backup without encryption.
  virtual Result<> upload(const Path& local_path, const std::string& remote_path, const Deadline& deadline) = 0;
  // Downloads a file with root's permissions. Only the local user can read the copy.
  virtual Result<> download(const std::string& remote_path, const Path& local_path, const Deadline& deadline) = 0;
};

// Uses the operator's ssh, with its configuration, agent and known host keys. Refuses a host whose key is unknown or
// has changed. ssh does not ask questions.
std::unique_ptr<HostConnection> connect_to_host(const Topology& topology, const Host& host);

// The arguments of ssh, without the command; for tests and messages.
std::vector<std::string> ssh_arguments(const Topology& topology, const Host& host);

}  // namespace cc::deploy
