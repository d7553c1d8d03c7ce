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
struct TcpProbe {
  Port port = 0;  // ready when it accepts connections
};
struct HttpProbe {
  Port port = 0;
  std::string path;  // ready when GET of this path returns 200
};
struct PidFileProbe {
  Path file;  // PostgreSQL's postmaster.pid: the process on its first line, "ready" on its eighth
};
using ReadinessProbe = std::variant<TcpProbe, HttpProbe, PidFileProbe>;

// The user of a process, if it is not the one that started the playground.
struct SystemUser {
  unsigned uid = 0, gid = 0;
};

struct Component {
  std::string name;                                // For example "node1". Also names its directory and log.
  std::vector<std::string> arguments;              // Starts with the program's path. It must not daemonize.
  std::map<std::string, std::string> environment;  // added to the playground's environment
  Path working_dir;
  std::vector<std::string> depends_on = {};  // names of components that must be ready before the first start
  Port port = 0;                             // the port for users
  ReadinessProbe readiness_probe;
  std::optional<SystemUser> user = {};
  int stop_signal = 15;  // SIGTERM
};
using Components = std::vector<Component>;

}  // namespace cc::playground
