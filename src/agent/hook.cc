#include "agent/hook.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <spawn.h>

#include "agent/errors.h"
#include "agent/process_lookup.h"
#include "base/clock.h"
#include "base/system/exec_arguments.h"
#include "base/system/unique_fd.h"
#include "base/text/text.h"
#include "net/http/client/url.h"

namespace cc::agent {
namespace {

constexpr std::size_t kMaxOutputBytes = 2000;  // maximum length of a command's output in a message
constexpr int kMaxSignals = 64;
constexpr std::chrono::milliseconds kExitPollInterval{10};  // interval for checking whether a command has exited
constexpr std::size_t kMaxResponseBytes = 16u << 20;        // pages of metrics can be large

Result<> signal_process(pid_t process, int signal) {
  if (::kill(process, signal) == 0) return {};
  const int number = errno;
  Error error = errors::SignalNotSent{.process = process, .cause = std::system_category().message(number)};
  if (number == EPERM) return fail(std::move(error).with_advice(errors::SignalNeedsSameUser{}));
  return fail(std::move(error));
}

Result<> signal_by_pid_file(const Hook& hook, int signal) {
  TRY(const std::string text, read_file(hook.pid_file));
  const auto process = parse_uint(trim(text), "process");
  // A number that pid_t cannot hold could turn negative, and kill() would then signal many processes.
  if (!process || *process <= 1 || !std::in_range<pid_t>(*process)) {
    return fail(errors::PidFileInvalid{.file = hook.pid_file.string()});
  }
  return signal_process(static_cast<pid_t>(*process), signal);
}

// One delivered signal is a success: any other user can start a process with this name.
Result<> signal_by_name(const Hook& hook) {
  Result<> result = fail(errors::AgentProcessNotFound{.name = hook.process_name});
  for (const pid_t process : find_top_level_processes(hook.process_name)) {
    Result<> sent = signal_process(process, hook.signal);
    if (!result) result = std::move(sent);
  }
  return result;
}

struct ActionUrl {
  std::string server, target;
};

Result<ActionUrl> parse_action_url(const std::string& url) {
  const std::size_t slashes = url.find("//");
  const std::size_t path = slashes == std::string::npos ? slashes : url.find('/', slashes + 2);
  ActionUrl parts{.server = url.substr(0, path), .target = path == std::string::npos ? "/" : url.substr(path)};
  const bool is_encoded = std::ranges::all_of(parts.target, [](char c) { return c > ' ' && c <= '~' && c != '#'; });
  if (!is_encoded || !http::parse_server_url(parts.server)) return fail(errors::AgentUrlInvalid{});
  return parts;
}

std::string http_method(const Hook& hook) {
  return hook.method.empty() ? "POST" : hook.method;
}

Result<> send_action_request(const Hook& hook, std::chrono::milliseconds timeout) {
  TRY(const http::ClientResponse response, send_local_request(http_method(hook), hook.url, timeout));
  if (response.status / 100 == 2) return {};
  return fail(errors::AgentRequestFailed{.status = response.status,
                                         .body = escape_unprintable(response.body, kMaxOutputBytes)});
}

// Returns the end of a command's output, which usually contains the error.
std::string read_output_tail(int fd) {
  std::string text(kMaxOutputBytes, '\0');
  const off_t size = ::lseek(fd, 0, SEEK_END);
  const ssize_t count = ::pread(fd, text.data(), text.size(), std::max<off_t>(0, size - off_t(kMaxOutputBytes)));
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(0, count)));
  return std::string(trim(text));
}

Result<pid_t> start_command(const std::vector<std::string>& command, const EnvironmentVariables& variables,
                            int output) {
  std::vector<std::string> args = command;
  std::vector<std::string> environment = build_environ(variables);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
  // The command gets its own process group, so that all its processes can be killed.
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, args.front().c_str(), &files, &attributes, make_argv(args).data(),
                                   make_argv(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error == 0) return child;
  return fail(errors::CommandNotStarted{.program = command.front(), .cause = std::system_category().message(error)});
}

}  // namespace

Result<http::ClientResponse> send_local_request(const std::string& method, const std::string& url,
                                                std::chrono::milliseconds timeout) {
  TRY(const ActionUrl parts, parse_action_url(url));
  TRY(http::Client client,
      http::Client::create({.url = parts.server, .timeout = timeout, .max_body_bytes = kMaxResponseBytes}));
  return client.send({.method = method, .target = parts.target});
}

std::vector<std::string> make_shell_argv(std::string command_line) {
  return {"/bin/sh", "-c", std::move(command_line)};
}

std::string signal_name(int signal) {
  const char* const name = ::sigabbrev_np(signal);
  return name != nullptr ? fmt::format("SIG{}", name) : fmt::format("signal {}", signal);
}

Result<int> parse_signal(std::string_view name) {
  const std::string_view bare = name.starts_with("SIG") ? name.substr(3) : name;
  for (int signal = 1; signal <= kMaxSignals; ++signal) {
    const char* const known = ::sigabbrev_np(signal);
    if ((known != nullptr && bare == known) || name == std::to_string(signal)) return signal;
  }
  return fail(errors::UnknownSignal{.name = name});
}

Result<> validate_hook(const Hook& hook) {
  const int kinds = int{!hook.command.empty()} + int{hook.signal != 0} + int{!hook.url.empty()};
  if (kinds > 1) return fail(errors::AgentSeveralActions{});
  const int receivers = int{!hook.pid_file.empty()} + int{!hook.process_name.empty()};
  if (receivers != (hook.signal != 0 ? 1 : 0)) return fail(errors::AgentSignalReceiver{});
  if (!hook.method.empty()) {
    const bool is_known = hook.method == "GET" || hook.method == "POST" || hook.method == "PUT";
    if (!is_known || hook.url.empty()) return fail(errors::AgentMethodInvalid{});
  }
  if (!hook.url.empty()) TRYV(parse_action_url(hook.url));
  return {};
}

std::string Hook::describe() const {
  if (!url.empty()) return fmt::format("{} {}", http_method(*this), url.substr(0, url.find('?')));
  if (!process_name.empty()) return fmt::format("{} to {}", signal_name(signal), process_name);
  if (signal != 0) return fmt::format("{} to the process in {}", signal_name(signal), pid_file.string());
  const bool is_shell = command.size() == 3 && command[0] == "/bin/sh" && command[1] == "-c";
  return is_shell ? command[2] : fmt::format("{}", fmt::join(command, " "));
}

bool has_signal_target(const Hook& hook) {
  if (hook.process_name.empty()) return signal_by_pid_file(hook, 0).has_value();
  return !find_top_level_processes(hook.process_name).empty();
}

Result<> run_hook(const Hook& hook, std::chrono::milliseconds timeout, const EnvironmentVariables& variables) {
  if (!hook.url.empty()) return send_action_request(hook, timeout);
  if (hook.signal != 0) return hook.process_name.empty() ? signal_by_pid_file(hook, hook.signal) : signal_by_name(hook);
  // A pipe would stay open if the command starts a service.
  const UniqueFd output(::memfd_create("output", MFD_CLOEXEC));
  TRY(const pid_t child, start_command(hook.command, variables, output.get()));
  const SteadyTime deadline = steady_now() + timeout;
  int status = 0;
  while (::waitpid(child, &status, WNOHANG) == 0) {
    if (steady_now() >= deadline) {
      ::kill(-child, SIGKILL);
      ::waitpid(child, &status, 0);
      return fail(errors::CommandKilled{.limit = format_duration(timeout)});
    }
    std::this_thread::sleep_for(kExitPollInterval);
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
  const std::string output_tail = read_output_tail(output.get());
  Error error = WIFEXITED(status) ? Error(errors::CommandExitStatus{.status = WEXITSTATUS(status)})
                                  : Error(errors::CommandEndedBySignal{.signal = signal_name(WTERMSIG(status))});
  if (output_tail.empty()) return fail(std::move(error));
  return fail(std::move(error).with_advice(errors::CommandOutput{.output = output_tail}));
}

}  // namespace cc::agent
