#include "cli/clients/hook.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <vector>

#include <spawn.h>

#include "base/system/exec_arguments.h"
#include "cli/translated.h"

namespace cc::cli {
Result<int> run_hook(const std::string& command, const std::map<std::string, std::string>& variables, const Path& input,
                     DeferredSignals& signals) {
  std::vector<std::string> arguments = {"sh", "-c", command};
  std::vector<std::string> environment = environment_with(variables);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  if (!input.empty()) posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, input.c_str(), O_RDONLY, 0);
  pid_t child = 0;
  const int error = ::posix_spawn(&child, "/bin/sh", &actions, nullptr, null_terminated_array(arguments).data(),
                                  null_terminated_array(environment).data());
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) {
    return fail(Code::internal, translated("run \"{}\": {}", command, std::system_category().message(error)));
  }
  signals.forward_to(child);
  int status = 0;
  pid_t ended = 0;
  while ((ended = ::waitpid(child, &status, 0)) < 0 && errno == EINTR) {
  }
  signals.forward_to(0);
  if (ended < 0) return fail(Code::internal, translated("failed to wait for \"{}\"", command));
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace cc::cli
