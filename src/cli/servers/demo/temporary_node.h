// A node whose data is thrown away.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::cli::demo {

// Runs in a child process, on 127.0.0.1, in a new temporary directory. It reads no settings file and no environment
// variables. The destructor kills the child and removes the directory. If this process is killed, the child removes it
// and exits.
class TemporaryNode {
 public:
  // Blocks until the node is serving. Fails with unavailable if it cannot start or a signal interrupts the wait. Port 0
  // picks a free port. `password` becomes the admin user's password.
  // requires: this process is single-threaded, because it forks
  static Result<std::unique_ptr<TemporaryNode>> start(std::uint16_t port, const std::string& password);
  explicit TemporaryNode(TempDirectory directory) : directory_(std::move(directory)) {}
  ~TemporaryNode();
  TemporaryNode(const TemporaryNode&) = delete;
  TemporaryNode& operator=(const TemporaryNode&) = delete;

  const Path& directory() const { return directory_.path(); }
  const std::string& url() const { return url_; }
  int exit_fd() const { return socket_fd_; }  // becomes readable when the child exits

 private:
  TempDirectory directory_;
  pid_t child_pid_ = -1;
  int socket_fd_ = -1;  // the child sends its URL or an error; each side sees EOF when the other exits
  std::string url_;
};

}  // namespace cc::cli::demo
