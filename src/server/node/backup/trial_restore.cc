#include "server/node/backup/trial_restore.h"

#include <optional>

#include <fmt/format.h>

#include "base/async/check_stop.h"
#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "net/http/client/client.h"
#include "server/backup/scratch_directory.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/restore.h"
#include "server/node/logger.h"
#include "server/node/node.h"

namespace cc::node {
namespace {

constexpr std::chrono::minutes kTrialRestoreTimeout{5};

// The settings of a node without other nodes.
Result<Settings> make_trial_settings(const Settings& settings, const Path& directory) {
  Settings out = settings;
  TRY(out.security.encryption_key, load_encryption_key(settings));
  if (out.security.jwt_secret.empty()) out.security.jwt_secret = to_base64url(random_bytes(48));
  out.data_dir = directory;
  out.temp_dir = directory / "tmp";
  out.server.host = "127.0.0.1";
  out.server.port = 0;
  out.server.workers = 1;
  out.server.tls_certificate_file = out.server.tls_key_file = out.server.tls_client_ca_file = "";
  out.server.tls_plain_http_from = "";
  out.raft.peers = out.raft.secret = out.raft.listen = "";
  out.raft.tls_certificate_file = out.raft.tls_key_file = out.raft.tls_ca_file = "";
  out.raft.join = false;
  out.raft.join_as = "none";
  out.raft.recover = out.backup.restore_from = "";
  out.database.host = out.cache.host = out.cache.sentinels = "";
  out.monitoring.enabled = out.backup.enabled = false;
  // Clients use the additional ports of the running node. In the same process, both nodes would share them.
  out.protocols.apollo_port = out.protocols.spring_port = out.protocols.nacos_grpc_port = 0;
  // The subscriptions in the backup and the alert rules have real receivers.
  out.notifications.enabled = false;
  out.monitoring.alert_rules = "";
  out.workloads.issuers = "";
  return out;
}

// The result of the node's start.
class StartupWaiter {
 public:
  Node::Callbacks callbacks() {
    return {.on_ready = [this](Revision revision) { set_result(revision); },
            .on_fatal_error = [this](const Error& error) { set_result(fail(error)); }};
  }
  Result<Revision> wait(const std::stop_token& stop) {
    MutexLock lock(mutex_);
    if (wakeup_.wait_for(lock, stop, kTrialRestoreTimeout, [&]() REQUIRES(mutex_) { return outcome_.has_value(); }))
      return *outcome_;
    TRYV(check_not_stopped(stop));
    return fail(errors::TrialNodeNotReady{.minutes = kTrialRestoreTimeout.count()});
  }

 private:
  void set_result(Result<Revision> outcome) {
    const MutexLock lock(mutex_);
    if (!outcome_) outcome_ = std::move(outcome);
    wakeup_.notify_all();
  }

  Mutex mutex_;
  StoppableCondVar wakeup_;
  std::optional<Result<Revision>> outcome_ GUARDED_BY(mutex_);
};

Result<> check_node_ready(std::uint16_t port) {
  TRY(http::Client client, http::Client::create({.url = fmt::format("http://127.0.0.1:{}", port)}));
  TRY(const http::ClientResponse response, client.send({.target = "/readyz"}));
  if (response.status == 200) return {};
  return fail(errors::TrialNodeBadStatus{.status = response.status, .body = response.body});
}

Result<> run_trial_node(const Settings& settings, const backup::Manifest& manifest, const Clock& clock,
                        const std::stop_token& stop) {
  StartupWaiter waiter;
  TRY(DataDirectory directory, DataDirectory::open(settings.data_dir));
  TRY(const auto node, Node::start(settings, std::move(directory), clock, waiter.callbacks(), stop));
  TRY(const Revision revision, waiter.wait(stop));
  if (revision < manifest.state_summary.position.revision)
    return fail(errors::TrialNodeWrongRevision{.revision = revision});
  TRYV(check_node_ready(node->port()));
  node->stop();
  return {};
}

}  // namespace

Result<> run_trial_restore(const Settings& settings, const backup::StorageFileRef& backup, const Path& scratch_dir,
                           const Clock& clock, const backup::ProgressCallback& on_progress,
                           const std::stop_token& stop) {
  TRY(const backup::ScratchDirectory work_dir, backup::ScratchDirectory::create(scratch_dir));
  TRY(const Settings trial_settings, make_trial_settings(settings, work_dir.path() / "node"));
  kBackupLog.info("trial restore of a backup started", {{"file", backup.location()}});
  const auto trial_error = [&](Error error) {
    return fail(std::move(error).with_context(errors::TrialNodeOfBackup{.backup = backup.location()}));
  };
  const RestoreRequest request{
      .backup = backup, .later_changes = state::RestoreOptions::PostBackupChanges::none, .stop = stop};
  auto restored = restore_data_directory(trial_settings, request, clock, on_progress);
  if (!restored) return trial_error(std::move(restored).error());
  if (auto result = run_trial_node(trial_settings, restored->manifest, clock, stop); !result)
    return trial_error(std::move(result).error());
  return {};
}

}  // namespace cc::node
