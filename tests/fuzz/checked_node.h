// A whole node for fuzz targets: the routes of all protocols, the services, a Raft log, the state with its keyring, and
// the view. Only sockets and the threads of the leader's jobs are missing, so the same steps have the same effects.
//
// It aborts the program if
// * a response has an unexpected 5xx status, or claims to be JSON and is not;
// * a command hits a bug (`command_failed`), or the log stops;
// * after any command, a node that started now could not load a config, or would serve anything else than this one;
// * a command leaves a reference to an application or environment that does not exist.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace cc::fuzz {

// Separates the steps of a script, such as a seed of fuzz_api.
inline constexpr char kStepSeparator = '\x1E';

class CheckedNode {
 public:
  // The cluster has the environments dev and prod, and the user admin.
  CheckedNode();
  ~CheckedNode();

  struct Response {
    unsigned status = 0;  // 0 if the step was no HTTP request, or still waited when the client left
    std::string body{};
  };
  // Runs one of these steps. CALLER is the name of a user or an access key; any other word sends no credential.
  //
  //   CALLER METHOD TARGET   An HTTP request. Headers follow line by line, and the body after an empty line. A body
  //                          that begins with the line "zip" is sent as an archive of the next lines, each
  //                          NAME=CONTENT.
  //   CALLER GRPC TYPE       The same for a message of a Nacos client, with its metadata and JSON.
  //   wait DURATION          Lets the time pass. The leader then takes the steps and publishes the changes that are
  //   due. purge                  The leader deletes the history that is older than an hour, or than two releases.
  Response run(std::string_view step);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::fuzz
