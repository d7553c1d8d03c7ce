#include "server/node/backup/trial_restore.h"

#include <condition_variable>
#include <mutex>
#include <optional>

#include <fmt/format.h>

#include "base/async/check_stop.h"
#include "base/crypto/crypto.h"
#include "net/http/client/client.h"
#include "server/backup/scratch_folder.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/restore.h"
#include "server/node/logger.h"
#include "server/node/node.h"

namespace cc::node {
namespace {

constexpr std::chrono::minutes kTrialRestoreTimeout{5};

// The settings of a node without other nodes.
Result<Settings> settings_of_scratch(const Settings& settings, const Path& folder) {
  Settings out = settings;
  TRY(out.security.encryption_key, sealing_key(settings));
  if (out.security.jwt_secret.empty()) out.security.jwt_secret = to_base64url(random_bytes(48));
  out.data_dir = folder;
  out.temp_dir = folder / "tmp";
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
class Started {
 public:
  Node::Events events() {
    return {.serving = [this](Revision revision) { tell(revision); },
            .failed = [this](const Error& error) { tell(fail(error)); }};
  }
  Result<Revision> wait(const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    if (wakeup_.wait_for(lock, stop, kTrialRestoreTimeout, [&] { return outcome_.has_value(); })) return *outcome_;
    TRYV(check_stop(stop));
    return fail(errors::TrialNodeNotReady{.minutes = kTrialRestoreTimeout.count()});
  }

 private:
  void tell(Result<Revision> outcome) {
    const std::lock_guard lock(mutex_);
    if (!outcome_) outcome_ = std::move(outcome);
    wakeup_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable_any wakeup_;
  std::optional<Result<Revision>> outcome_;  // guarded by mutex_
};

Result<> must_answer(std::uint16_t port) {
  TRY(http::Client client, http::Client::make({.url = fmt::format("http://127.0.0.1:{}", port)}));
  TRY(const http::ClientResponse answer, client.send({.target = "/readyz"}));
  if (answer.status == 200) return {};
  return fail(errors::TrialNodeBadStatus{.status = answer.status, .body = answer.body});
}

Result<> start_on(const Settings& settings, const backup::Manifest& manifest, const Clock& clock,
                  const std::stop_token& stop) {
  Started started;
  TRY(DataFolder folder, DataFolder::open(settings.data_dir));
  TRY(const auto node, Node::start(settings, std::move(folder), clock, started.events(), stop));
  TRY(const Revision revision, started.wait(stop));
  if (revision < manifest.contents.position.revision) return fail(errors::TrialNodeWrongRevision{.revision = revision});
  TRYV(must_answer(node->port()));
  node->stop();
  return {};
}

}  // namespace

Result<> trial_restore(const Settings& settings, const backup::File& backup, const Path& scratch, const Clock& clock,
                       const backup::Progress& progress, const std::stop_token& stop) {
  TRY(const backup::ScratchFolder beside, backup::ScratchFolder::make(scratch));
  TRY(const Settings alone, settings_of_scratch(settings, beside.path() / "node"));
  kBackupLog.info("trial restore of a backup started", {{"file", backup.where()}});
  const auto wrong = [&](Error error) {
    return fail(std::move(error).with_context(errors::TrialNodeOfBackup{.backup = backup.where()}));
  };
  const Restore how{.backup = backup, .seen = state::RestoreOptions::Seen::nothing_newer, .stop = stop};
  auto restored = restore_data(alone, how, clock, progress);
  if (!restored) return wrong(std::move(restored).error());
  if (auto answered = start_on(alone, restored->manifest, clock, stop); !answered)
    return wrong(std::move(answered).error());
  return {};
}

}  // namespace cc::node
