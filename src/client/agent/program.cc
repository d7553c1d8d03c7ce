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
#include "client/agent/content_trial.h"
#include "client/agent/environment_variables.h"
#include "client/agent/errors.h"
#include "client/agent/logger.h"
#include "client/agent/merged_configs.h"
#include "client/agent/process_group.h"
#include "client/agent/reporter.h"

namespace cc::agent {
namespace {

using std::chrono::milliseconds;
using Environment = ContentTrial::Environment;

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
  Supervisor(const ProgramSettings& settings, SignalQueue& signals, ContentTrial& trial, Reporter& reporter)
      : settings_(settings), signals_(signals), trial_(trial), reporter_(reporter) {}

  int run(ConfigWatcher& follower) {
    if (const int failed = start(); failed != 0) return failed;
    for (;;) {
      wait_readable({signals_.fd(), follower.readable_when_changed()}, until_next());
      while (const auto signal = signals_.next())
        take_signal(*signal);
      if (auto configs = follower.take()) take_configs(*std::move(configs));
      if (group_.exit_status() && !std::exchange(has_seen_end_, true)) take_end();
      if (group_.exit_status() && !group_.is_empty()) stop();  // the processes that the program has left
      if (kill_due_ && mono_now() >= *kill_due_) kill();
      if (group_.is_empty() || (give_up_due_ && mono_now() >= *give_up_due_ && group_.exit_status())) {
        if (!is_restarting_ || must_end_) return *group_.exit_status();
        if (const int failed = start(); failed != 0) return failed;
      }
      if (const auto due = passes_at(); due && mono_now() >= *due) {
        trial_.pass();
        report();
      }
      if (change_due_ && mono_now() >= *change_due_) follow_change();
    }
  }

 private:
  // Returns 0, or an exit status if the program cannot be started.
  int start() {
    is_restarting_ = has_stop_signal_ = has_seen_end_ = false;
    change_due_.reset();
    kill_due_.reset();
    give_up_due_.reset();
    for (;;) {
      const Environment& variables = trial_.begin(mono_now());
      const auto started = group_.start(settings_.command, environment_with(variables), signals_.mask_before());
      report();
      if (started) return 0;
      const int status = start_failed(settings_.command.front(), started.error());
      if (started.error() != E2BIG || !goes_back_after(status)) return status;
    }
  }

  void report() {
    std::vector<ConfigReport> reports = trial_.reports();
    // A running process keeps its variables, so its survival of a signal says nothing about them.
    if (settings_.on_change == OnChange::signal)
      std::erase_if(reports, [](const ConfigReport& each) { return each.state != Progress::refused; });
    reporter_.report(reports);
  }

  std::optional<Mono> passes_at() const {
    if (is_restarting_ || must_end_ || group_.exit_status()) return std::nullopt;
    return trial_.passes_at();
  }

  bool goes_back_after(int status) {
    const bool has_other = trial_.end(status, mono_now());
    report();
    if (!has_other || settings_.on_change != OnChange::restart) return false;
    if (!trial_.has_change()) log.warn("starting the program with the last good configs");
    return true;
  }

  // A person at the terminal can end the program without a signal to this process.
  void take_end() {
    if (!is_restarting_ && !must_end_ && !group_.has_terminal())
      is_restarting_ = goes_back_after(*group_.exit_status());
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
    std::optional<Mono> next;
    for (const std::optional<Mono>& due : {change_due_, kill_due_, passes_at()})
      if (due && (!next || *due < *next)) next = due;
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

  void take_configs(Configs configs) {
    auto variables = variables_for(settings_, configs);
    if (!variables)
      log.error("cannot use the new configs; the program keeps its variables", {{"reason", variables.error()}});
    trial_.offer(std::move(configs), std::move(variables));
    report();
    if (!trial_.has_change() || is_restarting_ || must_end_) return;  // the next start uses the new values
    std::uniform_int_distribution<milliseconds::rep> delay(0, settings_.splay.count());
    std::random_device random;
    if (!change_due_) change_due_ = mono_now() + milliseconds(delay(random));
  }

  void follow_change() {
    change_due_.reset();
    if (group_.exit_status() || must_end_ || !trial_.has_change()) return;
    if (settings_.on_change == OnChange::signal) {
      log.info("configs changed; sending a signal to the program", {{"signal", signal_name(settings_.change_signal)}});
      group_.signal_program(settings_.change_signal);
      trial_.begin(mono_now());
      return;
    }
    log.info("configs changed; restarting the program");
    is_restarting_ = true;
    stop();
  }

  const ProgramSettings& settings_;
  SignalQueue& signals_;
  ContentTrial& trial_;
  Reporter& reporter_;
  ProcessGroup group_;
  bool is_restarting_ = false, must_end_ = false, has_stop_signal_ = false, has_seen_end_ = false;
  std::optional<Mono> change_due_, kill_due_, give_up_due_;
};

// Reports why the program cannot start.
Error refuse_first_configs(const ProgramSettings& settings, const ServerPool& servers, const FirstConfigs& first,
                           Error error) {
  if (first.from_disk) return std::move(error).with_advice(errors::AgentFromLastCopy{});
  ContentTrial trial(settings.configs, {}, std::nullopt);
  trial.offer(first.configs, fail(error));
  Reporter(servers.options()).report(trial.reports());
  return error;
}

// The program replaces this process, so there is no report that it works.
Result<int> become_program(const ProgramSettings& settings, ServerPool& servers, const LastCopy& copy) {
  TRY(const FirstConfigs first, first_configs(servers, settings.configs, copy, settings.start_timeout, -1));
  if (!first.from_disk) save_or_warn(copy, first.configs);
  const auto variables = variables_for(settings, first.configs);
  if (!variables) return fail(refuse_first_configs(settings, servers, first, variables.error()));
  std::vector<std::string> words = settings.command;
  std::vector<std::string> environment = environment_with(*variables);
  ::execvpe(words.front().c_str(), null_terminated_array(words).data(), null_terminated_array(environment).data());
  return start_failed(settings.command.front(), errno);
}

// `variables`: those of `first`, whose warnings need not be logged again.
std::optional<ContentTrial::Content> last_good_content(const ProgramSettings& settings, const LastCopy& copy,
                                                       const Configs& first, const Result<Environment>& variables) {
  auto configs = copy.load();
  if (!configs) return std::nullopt;
  auto kept = configs->by_key == first.by_key ? variables : variables_for(settings, *configs);
  if (!kept) return std::nullopt;
  return ContentTrial::Content{.configs = *std::move(configs), .variables = *std::move(kept)};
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
  const VariableNames names{
      .prefix = settings.prefix, .style = settings.keys.variable_style, .unchanged = merged.variables};
  if (!settings.replace_set) rules.win_with_names = names;
  const auto resolve = [&](const FlatKeys& written) { return resolve_with_variables(written, rules); };
  TRY(const FlatKeys keys, settings.keys.keep_placeholders ? merged.keys : resolved_keys(merged, resolve));
  Variables variables = variables_of(keys, names);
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
  if (settings.on_change == OnChange::nothing) return become_program(settings, servers, copy);
  // With --restart, only a content with which the program has run is saved. Otherwise, each one is.
  const bool goes_back = settings.on_change == OnChange::restart;
  const LastCopy of_good = goes_back ? copy.of_good_configs() : LastCopy(), of_newest = goes_back ? LastCopy() : copy;
  SignalQueue signals;
  const auto read_first = [&] {
    return first_configs(servers, settings.configs, goes_back ? of_good : of_newest, settings.start_timeout,
                         signals.fd());
  };
  auto first = read_first();
  while (!first) {
    const auto signal = signals.next();
    if (!signal) return fail(std::move(first).error());
    const int number = static_cast<int>(signal->ssi_signo);
    // The others do not end a process. SIGCHLD may come from a child process that is older than this program.
    if (is_request_to_end(number) || number == SIGHUP || number == SIGUSR1 || number == SIGUSR2) return 128 + number;
    first = read_first();
  }
  if (!first->from_disk) save_or_warn(of_newest, first->configs);
  auto variables = variables_for(settings, first->configs);
  auto last_good = last_good_content(settings, of_good, first->configs, variables);
  if (!variables) {
    if (!last_good || variables.error().code == Code::not_found)
      return fail(refuse_first_configs(settings, servers, *first, variables.error()));
    log.error("cannot use the new configs; starting with the last good ones", {{"reason", variables.error()}});
  }
  ContentTrial trial(settings.configs, of_good, std::move(last_good));
  trial.offer(first->configs, std::move(variables));
  Reporter reporter(servers.options());
  ConfigWatcher follower(servers, reporter, settings.configs, of_newest, *std::move(first));
  return Supervisor(settings, signals, trial, reporter).run(follower);
}

}  // namespace cc::agent
