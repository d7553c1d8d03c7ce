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

// Runs in a child process, on 127.0.0.1, in a new temporary directory. It reads no settings file and no variables.
// The destructor kills the child and removes the directory. If this process is killed, the child removes it and ends.
class TemporaryNode {
 public:
  // Returns when the node serves; an error also if a signal interrupts the wait. `port` 0: a free one. `password`: of
  // the user admin. requires: this process has only one thread
  static Result<std::unique_ptr<TemporaryNode>> start(std::uint16_t port, const std::string& password);
  explicit TemporaryNode(TempDirectory directory) : directory_(std::move(directory)) {}
  ~TemporaryNode();
  TemporaryNode(const TemporaryNode&) = delete;
  TemporaryNode& operator=(const TemporaryNode&) = delete;

  const Path& directory() const { return directory_.path(); }
  const std::string& url() const { return url_; }
  int exit_fd() const { return socket_fd_; }  // a file descriptor

 private:
  TempDirectory directory_;
  pid_t child_pid_ = -1;
  int socket_fd_ = -1;  // to the child, which sends its URL or an error. Each side sees the end of the other one
  std::string url_;
};

}  // namespace cc::cli::demo
