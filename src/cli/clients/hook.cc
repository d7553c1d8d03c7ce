#include "cli/clients/hook.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <vector>

#include <spawn.h>

#include "base/system/exec_arguments.h"
#include "cli/i18n.h"

namespace cc::cli {
Result<int> run_hook(const std::string& command, const std::map<std::string, std::string>& env_vars,
                     const Path& stdin_path, DeferredSignals& signals) {
  std::vector<std::string> arguments = {"sh", "-c", command};
  std::vector<std::string> environment = build_environ(env_vars);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  if (!stdin_path.empty()) posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, stdin_path.c_str(), O_RDONLY, 0);
  pid_t child = 0;
  const int error =
      ::posix_spawn(&child, "/bin/sh", &actions, nullptr, make_argv(arguments).data(), make_argv(environment).data());
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) {
    return fail(Code::internal, tr("run \"{}\": {}", command, std::system_category().message(error)));
  }
  signals.forward_to(child);
  int status = 0;
  pid_t waited_pid = 0;
  while ((waited_pid = ::waitpid(child, &status, 0)) < 0 && errno == EINTR) {
  }
  signals.forward_to(0);
  if (waited_pid < 0) return fail(Code::internal, tr("failed to wait for \"{}\"", command));
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace cc::cli
