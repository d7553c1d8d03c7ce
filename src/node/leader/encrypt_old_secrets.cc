#include "node/leader/encrypt_old_secrets.h"

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "model/sealed.h"
#include "node/leader/wait_for_log.h"
#include "node/logger.h"
#include "proto/command.pb.h"
#include "sealing/keyring.h"

namespace cc::node {
namespace {

constexpr std::uint64_t kSealedAtOnce = 1u << 20;  // bytes; limited, since applying the command blocks the log thread
constexpr std::chrono::seconds kSealingTimeout{10};

Result<> propose_as_system(const Encryption& encryption, log::Command command, const std::stop_token& stop) {
  command.set_request_id(random_id());
  command.set_time_ms(encryption.clock.wall().time_since_epoch().count());
  command.set_actor("system");
  return propose_and_wait(encryption.log, command.SerializeAsString(), kSealingTimeout, stop);
}

log::Command sealed(const sealing::Keyring& keyring, const std::vector<state::PlaintextContent>& contents) {
  log::Command command;
  log::SealContents& what = *command.mutable_seal_contents();
  for (const state::PlaintextContent& each : contents) {
    auto& one = *what.add_contents();
    one.set_release(each.release);
    one.set_key(each.key);
    one.set_revision(each.revision);
    one.set_content(keyring.seal(each.key, each.content));
    one.set_md5(md5_hex(one.content()));
    one.set_sha256(sha256_hex(one.content()));
  }
  what.set_complete(contents.empty());
  return command;
}

// The archive contains history that the nodes have already deleted.
Result<> encrypt_archive(const Encryption& encryption, const sealing::Keyring& keyring, const std::stop_token& stop) {
  const auto sealed = [&](const std::string& key, std::string content) {
    return is_sealed(content) ? std::move(content) : keyring.seal(key, content);
  };
  for (std::uint64_t at = 0; !stop.stop_requested();) {
    TRY(at,
        encryption.archive->encrypt(at, sealed, Deadline{encryption.clock, encryption.clock.now() + kSealingTimeout}));
    if (at == 0) return {};
  }
  return fail(Code::unavailable, "stopped");
}

// Returns whether there is more to encrypt.
Result<bool> encrypt_some(const Encryption& encryption, const std::stop_token& stop) {
  LogFuture<void> delivered;  // waits for the commands of earlier leaders
  encryption.log.read_barrier(kSealingTimeout, delivered.callback());
  TRYV(delivered.get(stop));
  TRY(const state::Sealing now, encryption.queries.sealing());
  if (now.complete) return false;
  if (now.number == 0) {
    log::Command command;
    command.mutable_put_keyring()->set_wrapped(sealing::Keyring::create().wrap(encryption.encryption_keys));
    TRYV(propose_as_system(encryption, std::move(command), stop));
    return true;
  }
  TRY(const auto keyring, sealing::Keyring::unwrap(now.wrapped, encryption.encryption_keys));
  TRY(const auto contents, encryption.queries.plaintext_contents(kSealedAtOnce));
  if (contents.empty() && encryption.archive != nullptr) TRYV(encrypt_archive(encryption, keyring, stop));
  TRYV(propose_as_system(encryption, sealed(keyring, contents), stop));
  if (!contents.empty()) return true;
  kLog.info("encrypted the secret configs that were stored in plain text");
  encryption.log.snapshot_now();  // removes the plain text from the log
  return false;
}

}  // namespace

void encrypt_secrets(const Encryption& encryption, const std::stop_token& stop) {
  while (encryption.cluster_id().empty() && !stop.stop_requested())
    interruptible_sleep(std::chrono::milliseconds(100), stop);
  while (!stop.stop_requested()) {
    const auto more = encrypt_some(encryption, stop);
    if (more && !*more) return;
    if (!more && !stop.stop_requested())
      kLog.warn("cannot encrypt secret configs yet; retrying", {{"reason", more.error()}});
    interruptible_sleep(more ? std::chrono::milliseconds(50) : std::chrono::milliseconds(1000), stop);
  }
}

}  // namespace cc::node
