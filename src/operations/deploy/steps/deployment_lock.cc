#include "operations/deploy/steps/deployment_lock.h"

#include <unistd.h>

#include <cstdlib>

#include <fmt/format.h>

#include "base/system/local_addresses.h"
#include "base/text/text.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

constexpr auto kLockTimeout = 30s;

std::string process_identity() {
  const char* user = std::getenv("USER");
  return fmt::format("{}@{} (process {})", user != nullptr ? user : "unknown", local_host_name(), ::getpid());
}

ShellVariables lock_variables(const std::string& holder = "") {
  return {{"state_dir", std::string(kDeployStateDir)}, {"holder", holder}};
}

Result<std::string> run_lock_script(HostConnection& connection, const std::string& script, const Deadline& deadline) {
  TRY(const ProcessResult result, connection.run(wrap_as_root(script), deadline));
  if (!result.succeeded()) return fail(errors::DeploymentLockUnreachable{.cause = trim(result.stderr_text)});
  return std::string(trim(result.stdout_text));
}

}  // namespace

const Host& select_lock_host(const Topology& topology, std::string_view excluded_host) {
  for (const Host& host : topology.hosts)
    if (host.name != excluded_host && find_site_by_host(topology, host.name) == nullptr) return host;
  return topology.hosts.front();
}

MessageArg describe_lock_holder(std::string_view holder) {
  constexpr std::string_view kProcess = " (process ", kSince = "), since ";
  const std::size_t process = holder.rfind(kProcess), since = holder.find(kSince, process);
  if (since == std::string_view::npos) return holder;
  return errors::DeploymentLockHolder{.who = holder.substr(0, process),
                                      .process = holder.substr(0, since).substr(process + kProcess.size()),
                                      .since = holder.substr(since + kSince.size())};
}

Result<DeploymentLock> DeploymentLock::acquire(HostConnection& connection, const std::string& operation,
                                               const Clock& clock) {
  const std::string holder =
      fmt::format("{}, {}, since {}", operation, process_identity(), format_timestamp(clock.wall_time()));
  TRY(const std::string other_holder,
      run_lock_script(connection, make_host_script("lock", "acquire_lock", lock_variables(holder)),
                      {clock, clock.now() + kLockTimeout}));
  if (other_holder.empty()) return DeploymentLock(connection, clock, holder);
  return fail(errors::DeploymentLocked{.holder = describe_lock_holder(other_holder)});
}

DeploymentLock::~DeploymentLock() {
  if (connection_ == nullptr) return;
  // On an unreachable host the lock stays, and the next operation prints how to remove it.
  const std::string script = make_host_script("lock", "release_lock", lock_variables(holder_));
  if (!run_lock_script(*connection_, script, {*clock_, clock_->now() + kLockTimeout})) return;
}

Result<std::string> read_lock_holder(HostConnection& connection, const Deadline& deadline) {
  return run_lock_script(connection, make_host_script("lock", "show_holder", lock_variables()), deadline);
}

Result<> force_unlock(HostConnection& connection, const Deadline& deadline) {
  TRYV(run_lock_script(connection, make_host_script("lock", "remove_lock", lock_variables()), deadline));
  return {};
}

}  // namespace cc::deploy
