// A redis-server for tests: on a free port, without persistence, stopped by the destructor. The program must be
// installed.
#pragma once

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spawn.h>

#include "base/system/file.h"
#include "base/system/port_fixture.h"
#include "server/redis/connection.h"

namespace cc::redis {

class TestRedisServer {
 public:
  // With `tls` enabled its port accepts only TLS; `extra_args` has the options for the certificate.
  explicit TestRedisServer(std::vector<std::string> extra_args = {}, TlsOptions tls = {})
      : port_(reserve_free_port()), extra_args_(std::move(extra_args)), tls_(std::move(tls)) {
    ::signal(SIGPIPE, SIG_IGN);  // as the node does
    start();
  }
  ~TestRedisServer() { kill(); }
  TestRedisServer(const TestRedisServer&) = delete;
  TestRedisServer& operator=(const TestRedisServer&) = delete;

  void start() {
    std::vector<std::string> args{"redis-server",
                                  "--bind",
                                  "127.0.0.1",
                                  tls_.enabled ? "--tls-port" : "--port",
                                  std::to_string(port_),
                                  "--dir",
                                  directory_.path().string(),
                                  "--save",
                                  "",
                                  "--appendonly",
                                  "no",
                                  "--logfile",
                                  (directory_.path() / "log").string()};
    if (tls_.enabled) args.insert(args.end(), {"--port", "0"});
    args.insert(args.end(), extra_args_.begin(), extra_args_.end());
    std::vector<char*> arguments;
    for (std::string& arg : args)
      arguments.push_back(arg.data());
    arguments.push_back(nullptr);
    pid_ = ::fork();
    if (pid_ == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      ::execvp(arguments.front(), arguments.data());
      ::_exit(127);
    }
    while (!connect()) {
      ASSERT_EQ(::waitpid(pid_, nullptr, WNOHANG), 0) << "redis-server has ended; is it installed?";
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }
  void kill() {
    if (pid_ <= 0) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
    pid_ = 0;
  }
  void send_signal(int signal_number) const { ::kill(pid_, signal_number); }

  HostAndPort address() const { return {.host = "127.0.0.1", .port = port_}; }
  Result<Connection> connect(CancellableTimeout timeout) const {
    return Connection::connect(address(), "", std::move(timeout), tls_);
  }
  Result<Connection> connect() const { return connect({.clock = clock_}); }

 private:
  SystemClock clock_;
  TempDirectory directory_;
  std::uint16_t port_;
  std::vector<std::string> extra_args_;
  TlsOptions tls_;
  pid_t pid_ = 0;
};

}  // namespace cc::redis
