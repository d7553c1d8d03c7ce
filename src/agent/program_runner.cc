#include "agent/program_runner.h"

#include <sys/signalfd.h>
#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <iterator>
#include <optional>
#include <random>
#include <utility>

#include "agent/code_loading_variables.h"
#include "agent/config_watcher.h"
#include "agent/environment_variables.h"
#include "agent/errors.h"
#include "agent/hook.h"
#include "agent/logger.h"
#include "agent/merged_configs.h"
#include "agent/process_group.h"
#include "agent/program_monitor.h"
#include "agent/program_trial.h"
#include "agent/status_reporter.h"
#include "base/clock.h"
#include "base/system/exec_arguments.h"
#include "model/encrypted_content.h"

namespace cc::agent {
namespace {

using std::chrono::milliseconds;
using EnvMap = ProgramTrial::EnvMap;

constexpr int kExitNotFound = 127, kExitCannotExecute = 126;  // the exit statuses of a shell
constexpr std::size_t kMaxRestartKeys = 20;                   // A node keeps no more.
constexpr milliseconds kGroupPollInterval{20};                // only the end of a child process causes a signal
constexpr milliseconds kStartupPollInterval{200};
constexpr milliseconds kKillTimeout{5'000};  // a process that waits for a device, or is not reaped, survives SIGKILL

int report_start_failure(const std::string& program, int error) {
  std::string reason = std::system_category().message(error);
  if (error == E2BIG) reason += ": the values of the configs are too large for environment variables";
  log.error("cannot start the program", {{"program", program}, {"reason", reason}});
  return error == ENOENT ? kExitNotFound : kExitCannotExecute;
}

bool is_shutdown_signal(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGQUIT;
}

// Where the variables of the program come from.
struct VariableSources {
  EnvMap key_by_name;  // Of all configs so far.
  EnvMap hidden;       // The values of the latest configs that an inherited variable with another value hides.
};

// Puts the decrypted values into `keys`. In place of a missing one, the program can get its inherited variable.
Result<> decrypt_variable_values(FlatKeyValues& keys, const ConfigSet& configs, const EnvNamingRules& naming,
                                 bool keeps_inherited) {
  DecryptedValues values = collect_decrypted_values(configs);
  if (const auto complete = check_secrets_are_present(configs); !complete) {
    const auto find_inherited = [&](const std::string& name) {
      return keeps_inherited ? std::getenv(name.c_str()) : nullptr;
    };
    // Other values can refer to such a key.
    for (const FlatKeyValue& entry : keys) {
      const char* const inherited = find_inherited(naming.to_env_name(entry.key));
      if (inherited != nullptr && find_encrypted_value(entry.value) == entry.value)
        values.try_emplace(entry.value, inherited);
    }
    for (const FlatKeyValue& entry : keys) {
      const std::string name = naming.to_env_name(entry.key);
      const std::string value = insert_decrypted_values(entry.value, values).value_or(entry.value);
      if (!find_encrypted_value(value).empty() && find_inherited(name) == nullptr) {
        if (!keeps_inherited) return complete;
        return fail(Error(complete.error()).with_advice(errors::AgentSetVariableInstead{.name = name}));
      }
    }
  }
  insert_decrypted_values(keys, values);
  return {};
}

// Returns the variables to add to the inherited environment, and updates `sources`. Fails with not_found if a config
// does not exist.
Result<EnvMap> build_child_env(const ChildProcessSettings& settings, const ConfigSet& configs,
                               VariableSources& sources) {
  for (const std::string& selector : settings.selectors) {
    // A mistyped application must not start with only the shared configs.
    if (is_application_selector(selector)) {
      const std::vector<std::string> own = list_cluster_prefixes(selector, split_config_address(selector).application);
      if (select_configs(configs, own).empty()) return fail(errors::AgentPrefixEmpty{.prefix = own.back()});
    }
    if (!select_configs(configs, std::vector{selector}).empty()) continue;
    if (is_prefix_selector(selector)) return fail(errors::AgentPrefixEmpty{.prefix = selector});
    return fail(errors::AgentConfigNotFound{.name = selector});
  }
  TRY(const MergedConfigs merged, merge_configs(configs, settings.selectors, settings.profiles, find_process_variable));
  for (const std::string& warning : merged.warnings)
    log.warn(warning);
  // A placeholder has the value that the program gets for that key.
  PlaceholderOptions options{.use_relaxed_binding = true};
  const EnvNamingRules naming{.prefix = settings.variable_prefix,
                              .style = settings.key_options.variable_style,
                              .verbatim_keys = merged.variable_names};
  if (!settings.override_existing_env) options.env_override_naming = naming;
  const auto resolve = [&](const FlatKeyValues& written) { return resolve_placeholders_with_env(written, options); };
  TRY(FlatKeyValues keys,
      settings.key_options.keep_placeholders ? merged.keys : resolve_merged_placeholders(merged, resolve));
  TRYV(decrypt_variable_values(keys, configs, naming, !settings.override_existing_env));
  RenderedEnvVariables variables = to_env_variables(keys, naming);
  for (const std::string& warning : variables.warnings)
    log.warn(warning);
  for (const auto& [name, key] : variables.key_by_name)
    sources.key_by_name[name] = key;
  sources.hidden.clear();
  if (!settings.override_existing_env) {
    std::string preserved;
    std::erase_if(variables.values, [&](const auto& entry) {
      const char* const inherited = std::getenv(entry.first.c_str());
      if (inherited == nullptr) return false;
      if (entry.second != inherited) sources.hidden.insert(entry);
      preserved += (preserved.empty() ? "" : ", ") + entry.first;
      return true;
    });
    if (!preserved.empty()) log.info("existing variables are not replaced", {{"variables", preserved}});
  }
  TRYV(check_variables_load_no_code(variables, settings.key_options.allowed_variables));
  return std::move(variables.values);
}

// While this exists, signals are read from a file descriptor. Threads that are started meanwhile do not receive them.
class SignalQueue {
 public:
  SignalQueue() {
    sigset_t mask;
    sigemptyset(&mask);
    for (const int signal :
         {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGCHLD, SIGTSTP, SIGTTOU, SIGCONT, SIGWINCH}) {
      struct sigaction current{};
      // Signals that this process ignores (nohup) stay ignored.
      if (::sigaction(signal, nullptr, &current) == 0 && (current.sa_handler != SIG_IGN || signal == SIGCHLD))
        sigaddset(&mask, signal);
    }
    ::pthread_sigmask(SIG_BLOCK, &mask, &original_mask_);
    fd_ = ::signalfd(-1, &mask, SFD_CLOEXEC | SFD_NONBLOCK);
  }
  ~SignalQueue() {
    ::close(fd_);
    ::pthread_sigmask(SIG_SETMASK, &original_mask_, nullptr);
  }
  SignalQueue(const SignalQueue&) = delete;
  SignalQueue& operator=(const SignalQueue&) = delete;

  int fd() const { return fd_; }
  const sigset_t& original_mask() const { return original_mask_; }
  std::optional<signalfd_siginfo> next() {
    signalfd_siginfo info{};
    if (::read(fd_, &info, sizeof info) != static_cast<ssize_t>(sizeof info)) return std::nullopt;
    return info;
  }

 private:
  sigset_t original_mask_{};
  int fd_ = -1;
};

class Supervisor {
 public:
  Supervisor(const ChildProcessSettings& settings, SignalQueue& signals, ProgramTrial& trial, StatusReporter& reporter,
             VariableSources sources)
      : settings_(settings),
        signals_(signals),
        trial_(trial),
        reporter_(reporter),
        monitor_(settings.probe_urls, reporter),
        sources_(std::move(sources)),
        hidden_at_start_(sources_.hidden) {}

  int run(ConfigWatcher& watcher) {
    if (const int failed = start(); failed != 0) return failed;
    for (;;) {
      wait_readable({signals_.fd(), watcher.update_event_fd()}, time_until_next_event());
      while (const auto signal = signals_.next())
        handle_signal(*signal);
      if (auto configs = watcher.take_update()) handle_configs(*std::move(configs));
      if (group_.exit_status() && !std::exchange(has_handled_exit_, true)) handle_exit();
      if (group_.exit_status() && !group_.is_empty()) stop();  // the processes that the program has left
      if (kill_due_ && steady_now() >= *kill_due_) kill();
      if (group_.is_empty() || (give_up_due_ && steady_now() >= *give_up_due_ && group_.exit_status())) {
        if (!is_restarting_ || is_shutting_down_) return finish(*group_.exit_status());
        if (const int failed = start(); failed != 0) return failed;
      }
      if (const auto due = next_stage_at(); due && steady_now() >= *due) {
        trial_.advance_probation();
        report();
      }
      if (change_due_ && steady_now() >= *change_due_) apply_change();
    }
  }

 private:
  int finish(int status) {
    if (status == 0 || (is_shutting_down_ && is_shutdown_signal(status - 128))) monitor_.say_goodbye();
    return status;
  }

  // Returns 0, or an exit status if the program cannot be started.
  int start() {
    is_restarting_ = has_sent_stop_signal_ = has_handled_exit_ = false;
    change_due_.reset();
    kill_due_.reset();
    give_up_due_.reset();
    monitor_.program_started();
    for (;;) {
      started_with_ = trial_.activate_env(steady_now());
      const auto started = group_.start(settings_.command, build_environ(started_with_), signals_.original_mask());
      report();
      if (started) return 0;
      const int status = report_start_failure(settings_.command.front(), started.error());
      if (started.error() != E2BIG || !try_rollback(status)) return status;
    }
  }

  void report() {
    std::vector<ConfigApplyReport> reports = trial_.apply_reports();
    std::vector<std::string> overridden_keys;
    for (const auto& [name, value] : sources_.hidden) {
      const auto before = hidden_at_start_.find(name);
      if ((before == hidden_at_start_.end() || before->second != value) && overridden_keys.size() < kMaxRestartKeys)
        overridden_keys.push_back(sources_.key_by_name.at(name));
    }
    // A running process keeps its variables, so its survival of a signal says nothing about them. Nor does it say
    // anything about a value that it has never got.
    const bool is_signaled = settings_.change_mode == ConfigChangeMode::signal && !trial_.has_pending_change();
    for (ConfigApplyReport& entry : reports) {
      if (is_signaled ? entry.state != ApplyState::refused
                      : entry.state == ApplyState::applied && !overridden_keys.empty())
        entry.state = ApplyState::delivered;
    }
    reporter_.report(reports, restart_keys_, std::move(overridden_keys));
  }

  // Returns the keys of the variables that were added, changed or removed since the program started.
  std::vector<std::string> find_restart_keys(const EnvMap& variables) const {
    EnvMap differences;
    std::ranges::set_symmetric_difference(started_with_, variables, std::inserter(differences, differences.end()));
    std::vector<std::string> keys;
    for (const auto& [name, value] : differences)
      if (keys.size() < kMaxRestartKeys) keys.push_back(sources_.key_by_name.at(name));
    return keys;
  }

  std::optional<SteadyTime> next_stage_at() const {
    if (is_restarting_ || is_shutting_down_ || group_.exit_status()) return std::nullopt;
    const std::optional<SteadyTime> deadline = trial_.next_probation_deadline();
    if (deadline && monitor_.is_starting()) return steady_now() + kStartupPollInterval;
    return deadline;
  }

  bool try_rollback(int status) {
    const bool has_fallback = trial_.try_fall_back_after_exit(status, steady_now());
    report();
    if (!has_fallback || settings_.change_mode != ConfigChangeMode::restart) return false;
    if (!trial_.has_pending_change()) log.warn("starting the program with the last good configs");
    return true;
  }

  // A person at the terminal can end the program without a signal to this process.
  void handle_exit() {
    if (!is_restarting_ && !is_shutting_down_ && !group_.owns_terminal())
      is_restarting_ = try_rollback(*group_.exit_status());
  }

  void send_stop_signal(int signal) {
    monitor_.program_stopping();
    group_.signal_all(signal);
    group_.signal_all(SIGCONT);  // a suspended process does not handle signals
    has_sent_stop_signal_ |= signal == settings_.stop_signal;
  }

  // Sends the stop signal only once: many programs take a second one as a request to end without cleaning up.
  void stop() {
    if (kill_due_ || give_up_due_) return;
    if (!has_sent_stop_signal_) send_stop_signal(settings_.stop_signal);
    kill_due_ = steady_now() + settings_.stop_timeout;
  }

  void kill() {
    log.warn("the program did not stop in time; killing it", {{"process", group_.id()}});
    group_.signal_all(SIGKILL);
    kill_due_.reset();
    give_up_due_ = steady_now() + kKillTimeout;
  }

  milliseconds time_until_next_event() const {
    return group_.exit_status() ? kGroupPollInterval : time_until_first({change_due_, kill_due_, next_stage_at()});
  }

  void handle_signal(const signalfd_siginfo& info) {
    const int signal = static_cast<int>(info.ssi_signo);
    if (signal == SIGCHLD) return group_.reap();
    if (signal == SIGTTOU) return;  // another process of this job uses the terminal
    if (is_shutdown_signal(signal)) {
      is_shutting_down_ = true;
      return send_stop_signal(signal);
    }
    // A request to reload is for the main process: it would end workers that do not expect it.
    const bool is_from_terminal = info.ssi_code == SI_KERNEL;
    if (is_from_terminal || signal == SIGTSTP || signal == SIGCONT) return group_.signal_all(signal);
    group_.signal_leader(signal);
  }

  void handle_configs(ConfigSet configs) {
    auto variables = build_child_env(settings_, configs, sources_);
    if (!variables)
      log.error("cannot use the new configs; the program keeps its variables", {{"reason", variables.error()}});
    if (!variables && variables.error().code == Code::permission_denied) return;  // The content is not to blame.
    trial_.submit_candidate(std::move(configs), std::move(variables));
    report();
    if (!trial_.has_pending_change() || is_restarting_ || is_shutting_down_)
      return;  // the next start uses the new values
    std::uniform_int_distribution<milliseconds::rep> delay(0, settings_.splay.count());
    std::random_device random;
    if (!change_due_) change_due_ = steady_now() + milliseconds(delay(random));
  }

  void apply_change() {
    change_due_.reset();
    if (group_.exit_status() || is_shutting_down_ || !trial_.has_pending_change()) return;
    if (settings_.change_mode == ConfigChangeMode::signal) {
      log.info("configs changed; sending a signal to the program", {{"signal", signal_name(settings_.change_signal)}});
      group_.signal_leader(settings_.change_signal);
      restart_keys_ = find_restart_keys(trial_.activate_env(steady_now()));
      return report();
    }
    log.info("configs changed; restarting the program");
    is_restarting_ = true;
    stop();
  }

  const ChildProcessSettings& settings_;
  SignalQueue& signals_;
  ProgramTrial& trial_;
  StatusReporter& reporter_;
  ProgramMonitor monitor_;
  ProcessGroup group_;
  VariableSources sources_;
  EnvMap hidden_at_start_, started_with_;
  std::vector<std::string> restart_keys_;
  bool is_restarting_ = false, is_shutting_down_ = false, has_sent_stop_signal_ = false, has_handled_exit_ = false;
  std::optional<SteadyTime> change_due_, kill_due_, give_up_due_;
};

// Reports why the program cannot start.
Error refuse_initial_configs(const ChildProcessSettings& settings, const ServerPool& servers,
                             const InitialConfigs& initial, Error error) {
  if (initial.is_from_disk_cache) return std::move(error).with_advice(errors::AgentFromLastCopy{});
  if (error.code == Code::permission_denied) return error;  // The content is not to blame.
  LastGood none(DiskCache{});
  ProgramTrial trial(settings.selectors, none, fail(error));
  trial.submit_candidate(initial.configs, fail(error));
  StatusReporter(servers.options()).report(trial.apply_reports());
  return error;
}

// The program replaces this process, so there is no report that it works.
Result<int> exec_program(const ChildProcessSettings& settings, ServerPool& servers, const DiskCache& cache) {
  TRY(const InitialConfigs initial,
      load_initial_configs(servers, settings.selectors, cache, settings.start_timeout, -1));
  VariableSources sources;
  const auto variables = build_child_env(settings, initial.configs, sources);
  if (!variables) return fail(refuse_initial_configs(settings, servers, initial, variables.error()));
  LastGood(cache).accept(initial.configs);
  std::vector<std::string> args = settings.command;
  std::vector<std::string> environment = build_environ(*variables);
  ::execvpe(args.front().c_str(), make_argv(args).data(), make_argv(environment).data());
  return report_start_failure(settings.command.front(), errno);
}

}  // namespace

Result<int> supervise_child_process(const ChildProcessSettings& settings, ServerPool& servers, const DiskCache& cache) {
  if (settings.change_mode == ConfigChangeMode::none) return exec_program(settings, servers, cache);
  const bool can_roll_back = settings.change_mode == ConfigChangeMode::restart;
  const DiskCache good_cache = can_roll_back ? cache.for_restarts() : cache;
  SignalQueue signals;
  const auto load_initial = [&] {
    return load_initial_configs(servers, settings.selectors, good_cache, settings.start_timeout, signals.fd());
  };
  auto initial = load_initial();
  while (!initial) {
    const auto signal = signals.next();
    if (!signal) return fail(std::move(initial).error());
    const int number = static_cast<int>(signal->ssi_signo);
    // The others do not end a process. SIGCHLD may come from a child process that is older than this program.
    if (is_shutdown_signal(number) || number == SIGHUP || number == SIGUSR1 || number == SIGUSR2) return 128 + number;
    initial = load_initial();
  }
  VariableSources sources;
  auto variables = build_child_env(settings, initial->configs, sources);
  EnvMap hidden = sources.hidden;
  LastGood last_good(good_cache);
  const ConfigSet good = fill_in_secrets(last_good.configs(), initial->configs);
  // The same configs are not rendered twice, which would repeat their warnings.
  auto good_variables =
      good.by_address == initial->configs.by_address ? variables : build_child_env(settings, good, sources);
  sources.hidden = std::move(hidden);
  if (!variables) {
    const Code code = variables.error().code;
    if (!good_variables || code == Code::not_found || code == Code::permission_denied)
      return fail(refuse_initial_configs(settings, servers, *initial, variables.error()));
    log.error("cannot use the new configs; starting with the last good ones", {{"reason", variables.error()}});
  }
  ProgramTrial trial(settings.selectors, last_good, std::move(good_variables));
  trial.submit_candidate(initial->configs, std::move(variables));
  StatusReporter reporter(servers.options());
  ConfigWatcher watcher(servers, reporter, settings.selectors, *std::move(initial));
  return Supervisor(settings, signals, trial, reporter, std::move(sources)).run(watcher);
}

}  // namespace cc::agent
