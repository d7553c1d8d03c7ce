#include "operations/playground/process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fmt/format.h>
#include <grp.h>

#include "base/system/exec_arguments.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "operations/playground/errors.h"

namespace cc::playground {
namespace {

// Variables that are passed to components. Others could change the settings of a server.
bool is_inherited_variable(std::string_view variable) {
  for (const std::string_view prefix : {"CONFIG_CENTER_", "CONFIG_PATH=", "DATA_DIR=", "TEMP_DIR=", "APP_ENV=",
                                        "LOG_LEVEL=", "NOTIFY_SOCKET=", "PG", "GF_", "REDIS_"}) {
    if (variable.starts_with(prefix)) return false;
  }
  return true;
}

std::vector<std::string> build_environment(const Component& component) {
  std::vector<std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry)
    if (is_inherited_variable(*entry)) variables.emplace_back(*entry);
  for (const auto& [name, value] : component.environment) {
    const std::string prefix = name + "=";
    std::erase_if(variables, [&](const std::string& entry) { return entry.starts_with(prefix); });
    variables.push_back(prefix + value);
  }
  return variables;
}

// Prepared before fork(), because the child process must not allocate memory.
struct ExecParams {
  const char* directory;
  char* const* arguments;
  char* const* environment;
  const SystemUser* user;
  int log_fd, stop_signal;
  pid_t parent;
};

[[noreturn]] void die_with_errno(const char* context) {
  const char* reason = ::strerrordesc_np(errno);
  for (const char* text : {context, ": ", reason != nullptr ? reason : "unknown error", "\n"})
    if (::write(STDERR_FILENO, text, std::strlen(text)) < 0) break;
  ::_exit(127);
}

[[noreturn]] void exec_child(const ExecParams& params) {
  ::setpgid(0, 0);
  const int null_fd = ::open("/dev/null", O_RDONLY);
  ::dup2(null_fd, STDIN_FILENO);
  ::dup2(params.log_fd, STDOUT_FILENO);
  ::dup2(params.log_fd, STDERR_FILENO);
  ::close_range(STDERR_FILENO + 1, ~0U, 0);  // connections of other threads
  ::signal(SIGPIPE, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::umask(0077);
  if (::chdir(params.directory) != 0) die_with_errno(params.directory);
  if (const SystemUser* user = params.user; user != nullptr) {
    if (::setgroups(0, nullptr) != 0 || ::setgid(user->gid) != 0 || ::setuid(user->uid) != 0)
      die_with_errno("change user");
  }
  // After the change of user, which resets this setting.
  ::prctl(PR_SET_PDEATHSIG, params.stop_signal);
  if (::getppid() != params.parent) ::_exit(127);
  ::execve(params.arguments[0], params.arguments, params.environment);
  die_with_errno(params.arguments[0]);
}

void reap(pid_t pid) {
  while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
  }
}

// Returns 0 if the process does not exist.
pid_t parent_pid(pid_t pid) {
  const auto stat = read_file(fmt::format("/proc/{}/stat", pid));
  if (!stat) return 0;
  // The format is "PID (NAME) STATE PARENT …". The name may contain any characters.
  const auto fields = split(std::string_view(*stat).substr(stat->rfind(')') + 1), ' ');
  const auto parent = fields.size() > 2 ? parse_uint(fields[2], "process") : fail(Code::not_found, "");
  return parent ? static_cast<pid_t>(*parent) : 0;
}

}  // namespace

Result<pid_t> spawn_process(const Component& component, const Path& log_path) {
  const int fd = ::open(log_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (fd < 0) return fail(errors::PlaygroundLogNotOpened{.file = log_path.string(), .cause = std::strerror(errno)});
  std::vector<std::string> arguments = component.arguments, environment = build_environment(component);
  const std::vector<char*> argv = make_argv(arguments), envp = make_argv(environment);
  const ExecParams params{.directory = component.working_dir.c_str(),
                          .arguments = argv.data(),
                          .environment = envp.data(),
                          .user = component.user ? &*component.user : nullptr,
                          .log_fd = fd,
                          .stop_signal = component.stop_signal,
                          .parent = ::getpid()};
  const pid_t child = ::fork();
  if (child == 0) exec_child(params);
  const int error = errno;
  ::close(fd);
  if (child < 0)
    return fail(errors::PlaygroundComponentNotStarted{.component = component.name, .cause = std::strerror(error)});
  ::setpgid(child, child);
  return child;
}

std::optional<ProcessExit> try_reap_process(pid_t pid) {
  siginfo_t info{};
  if (::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0)
    return std::nullopt;
  ::kill(-pid, SIGKILL);  // before the process is reaped, because its ID is not reused until then
  reap(pid);
  const int status = info.si_status;
  if (info.si_code == CLD_EXITED) return ProcessExit{.description = errors::ProcessExitStatus{.status = status}};
  const bool sent = status == SIGKILL || status == SIGTERM || status == SIGINT || status == SIGHUP || status == SIGQUIT;
  return ProcessExit{.description = errors::ProcessSignal{.number = status, .name = ::strsignal(status)},
                     .self_terminated = !sent};
}

void kill_process_group(pid_t pid) {
  ::kill(-pid, SIGKILL);
  reap(pid);
}

void become_subreaper() {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
}

void kill_orphans(const std::vector<pid_t>& managed_pids) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", error)) {
    const auto number = parse_uint(entry.path().filename().string(), "process");
    if (!number) continue;
    const auto pid = static_cast<pid_t>(*number);
    if (parent_pid(pid) != ::getpid() || std::ranges::find(managed_pids, pid) != managed_pids.end()) continue;
    ::kill(pid, SIGKILL);
    reap(pid);
  }
}

}  // namespace cc::playground
