#include "server/node/leader/replace_keyring.h"

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "store/proto/command.pb.h"
#include "store/sealing/keyring.h"

namespace cc::node {
namespace {

constexpr std::chrono::seconds kKeyringTimeout{10};

Result<> try_to_replace_keyring(const ReplaceKeyringOptions& options, const std::stop_token& stop) {
  LogFuture<void> delivered;  // waits for the commands of earlier leaders
  options.log.read_barrier(kKeyringTimeout, delivered.callback());
  TRYV(delivered.get(stop));
  TRY(const state::Sealing now, options.queries.sealing());
  // Without a number there is no cluster yet, and its first command contains the keyring.
  if (now.number == 0 || !now.wrapped.empty()) return {};
  log::Command command;
  command.set_request_id(random_id());
  command.set_time_ms(options.clock.wall().time_since_epoch().count());
  command.set_actor("system");
  command.mutable_put_keyring()->set_wrapped(sealing::Keyring::create().wrap(options.encryption_keys));
  command.mutable_put_keyring()->set_after(now.number);
  return propose_and_wait(options.log, command.SerializeAsString(), kKeyringTimeout, stop);
}

}  // namespace

void replace_dropped_keyring(const ReplaceKeyringOptions& options, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const auto replaced = try_to_replace_keyring(options, stop);
    if (replaced || stop.stop_requested()) return;
    kLog.warn("cannot check or create the keyring yet; retrying", {{"reason", replaced.error()}});
    interruptible_sleep(std::chrono::seconds(1), stop);
  }
}

}  // namespace cc::node
