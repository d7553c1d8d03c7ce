#include "operations/deploy/steps/deployment_lock.h"

#include <unistd.h>

#include <array>
#include <cstdlib>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/sites.h"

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
  if (!finished.good()) return fail(errors::DeploymentLockUnreachable{.cause = trim(finished.errors)});
  return std::string(trim(finished.output));
}

}  // namespace

const Host& host_of_lock(const Topology& topology, std::string_view lost) {
  for (const Host& host : topology.hosts)
    if (host.name != lost && site_of(topology, host.name) == nullptr) return host;
  return topology.hosts.front();
}

ErrorValue holder_phrase(std::string_view holder) {
  constexpr std::string_view kProcess = " (process ", kSince = "), since ";
  const std::size_t process = holder.rfind(kProcess), since = holder.find(kSince, process);
  if (since == std::string_view::npos) return holder;
  return errors::DeploymentLockHolder{.who = holder.substr(0, process),
                                      .process = holder.substr(0, since).substr(process + kProcess.size()),
                                      .since = holder.substr(since + kSince.size())};
}

Result<Lock> Lock::take(Connection& connection, const std::string& operation, const Clock& clock) {
  const std::string words = fmt::format("{}, {}, since {}", operation, who(), format_time(clock.wall()));
  TRY(const std::string held,
      run(connection, host_script("lock", "take_lock", lock_variables(words)), {clock, clock.now() + kLockTimeout}));
  if (held.empty()) return Lock(connection, clock, words);
  return fail(errors::DeploymentLocked{.holder = holder_phrase(held)});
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
