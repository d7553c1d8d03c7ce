// Requests to a running node from its own machine, without a login, for an operator who can read its data directory:
// reset a password, write the state file, and check its health.
//
// File permissions protect it: the socket is in the data directory, which other users cannot open, and the node accepts
// only its own user and root. These can read the secrets that sign tokens anyway. No secret is sent over a network,
// and the audit log records the change.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"

namespace cc::node {

class StateMachine;

struct ResetPasswordRequest {
  std::string user, password;
};

enum class HealthProbe : char { liveness = 'a', read_readiness = 'r', write_readiness = 'c' };
using HealthCheckHandler = std::function<Result<>(HealthProbe)>;  // may block

class ControlSocket {
 public:
  // Serves requests on its own thread until it is destroyed.
  static Result<std::unique_ptr<ControlSocket>> open(const Path& data_dir, consensus::Log& log,
                                                     const StateMachine& state_machine, const Clock& clock,
                                                     HealthCheckHandler check_health);
  ~ControlSocket();
  ControlSocket(const ControlSocket&) = delete;
  ControlSocket& operator=(const ControlSocket&) = delete;

 private:
  ControlSocket(int socket_fd, Path socket_path, consensus::Log& log, const StateMachine& state_machine,
                const Clock& clock, HealthCheckHandler check_health);
  void run(const std::stop_token& stop);

  const int socket_fd_;
  const Path socket_path_;
  consensus::Log& log_;
  const StateMachine& state_machine_;
  const Clock& clock_;
  const HealthCheckHandler check_health_;
  std::jthread thread_;
};

// The client: sends the request to the node that runs on this data directory, and waits for the result. unavailable if
// no node runs.
Result<> reset_password(const Path& data_dir, const ResetPasswordRequest& request);

// Asks the node that runs on this data directory. An error says why it is not healthy.
Result<> check_node_health(const Path& data_dir, HealthProbe probe);

// If a node runs on this data directory, waits until its state file contains every change that it has acknowledged.
// Under load, it commits to that file up to 250 ms later.
Result<> flush_running_node(const Path& data_dir);

}  // namespace cc::node
