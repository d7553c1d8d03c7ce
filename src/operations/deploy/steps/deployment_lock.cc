#include "operations/deploy/steps/deployment_lock.h"

#include <unistd.h>

#include <array>
#include <cstdlib>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/step.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

constexpr auto kLockTimeout = 30s;

std::string who() {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  const char* user = std::getenv("USER");
  return fmt::format("{}@{} (process {})", user != nullptr ? user : "unknown", host.data(), ::getpid());
}

ShellVariables lock_variables(const std::string& holder = "") {
  return {{"kept", std::string(kKept)}, {"holder", holder}};
}

Result<std::string> run(Connection& connection, const std::string& script, const Deadline& until) {
  TRY(const ProcessResult finished, connection.run(as_root(script), until));
  if (!finished.good())
    return fail(Code::unavailable, "cannot access the lock of the installation: " + std::string(trim(finished.errors)));
  return std::string(trim(finished.output));
}

}  // namespace

const Host& host_of_lock(const Topology& topology, std::string_view lost) {
  const Host& first = topology.hosts.front();
  return first.name == lost && topology.hosts.size() > 1 ? topology.hosts[1] : first;
}

Result<Lock> Lock::take(Connection& connection, const std::string& operation, const Clock& clock) {
  const std::string words = fmt::format("{}, {}, since {}", operation, who(), format_time(clock.wall()));
  TRY(const std::string held,
      run(connection, host_script("lock", "take_lock", lock_variables(words)), {clock, clock.now() + kLockTimeout}));
  if (held.empty()) return Lock(connection, clock, words);
  return fail(Code::conflict, fmt::format("another operation is running: {}. Wait for it. If it no longer runs, remove "
                                          "its lock: config-center deployment unlock",
                                          held));
}

Lock::~Lock() {
  if (connection_ == nullptr) return;
  // On an unreachable host the lock stays, and the next operation prints how to remove it.
  const std::string script = host_script("lock", "release_lock", lock_variables(words_));
  if (!run(*connection_, script, {*clock_, clock_->now() + kLockTimeout})) return;
}

Result<std::string> holder(Connection& connection, const Deadline& until) {
  return run(connection, host_script("lock", "show_holder", lock_variables()), until);
}

Result<> break_lock(Connection& connection, const Deadline& until) {
  TRYV(run(connection, host_script("lock", "remove_lock", lock_variables()), until));
  return {};
}

}  // namespace cc::deploy
