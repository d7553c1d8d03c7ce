// The processes of a playground, as plain values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/system/file.h"

namespace cc::playground {

using Port = std::uint16_t;

// How to check that a component is ready. All ports are on 127.0.0.1.
struct TcpReady {
  Port port = 0;  // ready when it accepts connections
};
struct HttpReady {
  Port port = 0;
  std::string path;  // ready when GET of this path returns 200
};
struct PidFileReady {
  Path file;  // PostgreSQL's postmaster.pid: the process on its first line, "ready" on its eighth
};
using Readiness = std::variant<TcpReady, HttpReady, PidFileReady>;

// The user of a process, if it is not the one that started the playground.
struct User {
  unsigned id = 0, group = 0;
};

struct Component {
  std::string name;                                // "node1"; also of its folder and its log
  std::vector<std::string> arguments;              // the path of the program, which must stay in the foreground
  std::map<std::string, std::string> environment;  // added to the playground's environment
  Path folder;                                     // working directory
  std::vector<std::string> needs = {};             // names of components that must be ready before the first start
  Port port = 0;                                   // the port for users
  Readiness readiness;
  std::optional<User> user = {};
  int stop_signal = 15;  // asks the process to exit: SIGTERM
};
using Components = std::vector<Component>;

}  // namespace cc::playground
