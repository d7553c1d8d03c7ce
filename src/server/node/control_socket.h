// A Unix socket through which a local operator can reset a password, flush the state file, or check the health of a
// running node without logging in.
//
// This is safe because the socket is in the data directory, which other users cannot open, and the node accepts only
// its own user and root, who can read the token signing secrets anyway. No secret crosses a network, and password
// resets are audited.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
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
  // Serves requests one at a time on its own thread until destroyed. `log`, `state_machine` and `clock` must outlive
  // it.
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
  Result<> handle_request(std::string_view request, uid_t peer_uid, const std::stop_token& stop);

  const int socket_fd_;
  const Path socket_path_;
  consensus::Log& log_;
  const StateMachine& state_machine_;
  const Clock& clock_;
  const HealthCheckHandler check_health_;
  std::jthread thread_;
};

// Sends the request to the node running on `data_dir`, and blocks until it is done. Fails with unavailable if no node
// is running.
Result<> reset_password(const Path& data_dir, const ResetPasswordRequest& request);

// Queries the node running on `data_dir`. Blocks. The error explains why it is unhealthy.
Result<> check_node_health(const Path& data_dir, HealthProbe probe);

// Blocks until the state file has every change that the node has acknowledged. Under load, the file lags by up to 250
// ms. Succeeds if no node is running.
Result<> flush_state_file_if_running(const Path& data_dir);

}  // namespace cc::node
