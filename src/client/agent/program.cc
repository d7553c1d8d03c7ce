#include "client/agent/program.h"

#include <sys/signalfd.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <optional>
#include <random>
#include <utility>

#include "base/clock.h"
#include "base/system/exec_arguments.h"
#include "client/agent/action.h"
#include "client/agent/config_watcher.h"
#include "client/agent/environment_variables.h"
#include "client/agent/errors.h"
#include "client/agent/logger.h"
#include "client/agent/merged_configs.h"
#include "client/agent/process_group.h"

namespace cc::agent {
namespace {

using std::chrono::milliseconds;
using Environment = std::map<std::string, std::string>;

constexpr int kNotFound = 127, kNotStarted = 126;  // the exit statuses of a shell
constexpr milliseconds kForever{-1};
constexpr milliseconds kGroupPoll{20};     // only the end of a child process causes a signal
constexpr milliseconds kAfterKill{5'000};  // a process that waits for a device, or is not reaped, survives SIGKILL

int start_failed(const std::string& program, int error) {
  std::string reason = std::system_category().message(error);
  if (error == E2BIG) reason += ": the values of the configs are too large for environment variables";
  log.error("cannot start the program", {{"program", program}, {"reason", reason}});
  return error == ENOENT ? kNotFound : kNotStarted;
}

bool is_request_to_end(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGQUIT;
}

// While this exists, signals are read from a file descriptor. Threads that are started meanwhile do not receive them.
class SignalQueue {
 public:
  SignalQueue() {
    sigset_t wanted;
    sigemptyset(&wanted);
    for (const int signal :
         {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGCHLD, SIGTSTP, SIGTTOU, SIGCONT, SIGWINCH}) {
      struct sigaction now{};
      // Signals that this process ignores (nohup) stay ignored.
      if (::sigaction(signal, nullptr, &now) == 0 && (now.sa_handler != SIG_IGN || signal == SIGCHLD))
        sigaddset(&wanted, signal);
    }
    ::pthread_sigmask(SIG_BLOCK, &wanted, &before_);
    fd_ = ::signalfd(-1, &wanted, SFD_CLOEXEC | SFD_NONBLOCK);
  }
  ~SignalQueue() {
    ::close(fd_);
    ::pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }
  SignalQueue(const SignalQueue&) = delete;
  SignalQueue& operator=(const SignalQueue&) = delete;

  int fd() const { return fd_; }
  const sigset_t& mask_before() const { return before_; }
  std::optional<signalfd_siginfo> next() {
    signalfd_siginfo info{};
    if (::read(fd_, &info, sizeof info) != static_cast<ssize_t>(sizeof info)) return std::nullopt;
    return info;
  }

 private:
  sigset_t before_{};
  int fd_ = -1;
};

class Supervisor {
 public:
  Supervisor(const ProgramSettings& settings, SignalQueue& signals, Environment variables)
      : settings_(settings), signals_(signals), variables_(std::move(variables)) {}

  int run(ConfigWatcher& follower) {
    if (const int failed = start(); failed != 0) return failed;
    for (;;) {
      wait_readable({signals_.fd(), follower.readable_when_changed()}, until_next());
      while (const auto signal = signals_.next())
        take_signal(*signal);
      if (group_.exit_status() && !group_.is_empty()) stop();  // the processes that the program has left
      if (kill_due_ && mono_now() >= *kill_due_) kill();
      if (group_.is_empty() || (give_up_due_ && mono_now() >= *give_up_due_ && group_.exit_status())) {
        if (!is_restarting_ || must_end_) return *group_.exit_status();
        if (const int failed = start(); failed != 0) return failed;
      }
      if (const auto configs = follower.take()) take_configs(*configs);
      if (change_due_ && mono_now() >= *change_due_) follow_change();
    }
  }

 private:
  // Returns 0, or an exit status if the program cannot be started.
  int start() {
    is_restarting_ = has_stop_signal_ = false;
    kill_due_.reset();
    give_up_due_.reset();
    const auto started = group_.start(settings_.command, environment_with(variables_), signals_.mask_before());
    return started ? 0 : start_failed(settings_.command.front(), started.error());
  }

  void signal_to_end(int signal) {
    group_.signal_all(signal);
    group_.signal_all(SIGCONT);  // a suspended process does not handle signals
    has_stop_signal_ |= signal == settings_.stop_signal;
  }

  // Sends the stop signal only once: many programs take a second one as a request to end without cleaning up.
  void stop() {
    if (kill_due_ || give_up_due_) return;
    if (!has_stop_signal_) signal_to_end(settings_.stop_signal);
    kill_due_ = mono_now() + settings_.stop_timeout;
  }

  void kill() {
    log.warn("the program did not stop in time; killing it", {{"process", group_.id()}});
    group_.signal_all(SIGKILL);
    kill_due_.reset();
    give_up_due_ = mono_now() + kAfterKill;
  }

  milliseconds until_next() const {
    if (group_.exit_status()) return kGroupPoll;
    std::optional<Mono> next = change_due_;
    if (kill_due_ && (!next || *kill_due_ < *next)) next = kill_due_;
    if (!next) return kForever;
    return std::max(milliseconds(0), std::chrono::ceil<milliseconds>(*next - mono_now()));
  }

  void take_signal(const signalfd_siginfo& info) {
    const int signal = static_cast<int>(info.ssi_signo);
    if (signal == SIGCHLD) return group_.reap();
    if (signal == SIGTTOU) return;  // another process of this job uses the terminal
    if (is_request_to_end(signal)) {
      must_end_ = true;
      return signal_to_end(signal);
    }
    // A request to reload is for the main process: it would end workers that do not expect it.
    const bool is_from_terminal = info.ssi_code == SI_KERNEL;
    if (is_from_terminal || signal == SIGTSTP || signal == SIGCONT) return group_.signal_all(signal);
    group_.signal_program(signal);
  }

  void take_configs(const Configs& configs) {
    auto variables = variables_for(settings_, configs);
    if (!variables) {
      log.error("cannot use the new configs; the program keeps its variables", {{"reason", variables.error()}});
      return;
    }
    if (*variables == variables_) return;
    variables_ = *std::move(variables);
    if (is_restarting_ || must_end_) return;  // the next start uses the new values
    std::uniform_int_distribution<milliseconds::rep> delay(0, settings_.splay.count());
    std::random_device random;
    if (!change_due_) change_due_ = mono_now() + milliseconds(delay(random));
  }

  void follow_change() {
    change_due_.reset();
    if (group_.exit_status() || must_end_) return;
    if (settings_.on_change == OnChange::signal) {
      log.info("configs changed; sending a signal to the program", {{"signal", signal_name(settings_.change_signal)}});
      group_.signal_program(settings_.change_signal);
      return;
    }
    log.info("configs changed; restarting the program");
    is_restarting_ = true;
    stop();
  }

  const ProgramSettings& settings_;
  SignalQueue& signals_;
  Environment variables_;
  ProcessGroup group_;
  bool is_restarting_ = false, must_end_ = false, has_stop_signal_ = false;
  std::optional<Mono> change_due_, kill_due_, give_up_due_;
};

Result<Environment> first_variables(const ProgramSettings& settings, const FirstConfigs& first) {
  auto variables = variables_for(settings, first.configs);
  if (!variables && first.from_disk) return fail(std::move(variables).error().with_advice(errors::AgentFromLastCopy{}));
  return variables;
}

}  // namespace

Result<Environment> variables_for(const ProgramSettings& settings, const Configs& configs) {
  for (const std::string& name : settings.configs) {
    if (!select(configs, std::vector{name}).empty()) continue;
    if (is_prefix(name)) return fail(errors::AgentPrefixEmpty{.prefix = name});
    return fail(errors::AgentConfigNotFound{.name = name});
  }
  TRY(const MergedConfigs merged, merge_configs(configs, settings.configs, settings.profiles));
  for (const std::string& warning : merged.warnings)
    log.warn(warning);
  // A placeholder has the value that the program gets for that key.
  PlaceholderVariables rules{.spring_names = true};
  if (!settings.replace_set) rules.win_with_prefix = settings.prefix;
  TRY(const FlatKeys keys, resolve_with_variables(merged.keys, rules));
  Variables variables = variables_of(keys, settings.prefix);
  for (const std::string& warning : variables.warnings)
    log.warn(warning);
  if (!settings.replace_set) {
    std::string kept;
    std::erase_if(variables.values, [&](const auto& each) {
      if (std::getenv(each.first.c_str()) == nullptr) return false;
      kept += (kept.empty() ? "" : ", ") + each.first;
      return true;
    });
    if (!kept.empty()) log.info("existing variables are not replaced", {{"variables", kept}});
  }
  return std::move(variables.values);
}

Result<int> run_program(const ProgramSettings& settings, ServerPool& servers, const LastCopy& copy) {
  if (settings.on_change == OnChange::nothing) {
    TRY(const FirstConfigs first, first_configs(servers, settings.configs, copy, settings.start_timeout, -1));
    TRY(const Environment variables, first_variables(settings, first));
    std::vector<std::string> words = settings.command;
    std::vector<std::string> environment = environment_with(variables);
    ::execvpe(words.front().c_str(), null_terminated_array(words).data(), null_terminated_array(environment).data());
    return start_failed(settings.command.front(), errno);
  }
  SignalQueue signals;
  auto first = first_configs(servers, settings.configs, copy, settings.start_timeout, signals.fd());
  while (!first) {
    const auto signal = signals.next();
    if (!signal) return fail(std::move(first).error());
    const int number = static_cast<int>(signal->ssi_signo);
    // The others do not end a process. SIGCHLD may come from a child process that is older than this program.
    if (is_request_to_end(number) || number == SIGHUP || number == SIGUSR1 || number == SIGUSR2) return 128 + number;
    first = first_configs(servers, settings.configs, copy, settings.start_timeout, signals.fd());
  }
  TRY(Environment variables, first_variables(settings, *first));
  ConfigWatcher follower(servers, settings.configs, copy, *std::move(first));
  return Supervisor(settings, signals, std::move(variables)).run(follower);
}

}  // namespace cc::agent
