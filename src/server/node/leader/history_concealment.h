// Encrypts the history of secrets in the state and the archive (decision 0099). It also migrates what earlier versions
// have stored. Reads do not wait for it: they conceal what they load.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <stop_token>
#include <string>

#include "base/result.h"
#include "model/types.h"
#include "server/node/leader/job_list.h"
#include "store/encryption/keyring.h"
#include "store/proto/command.pb.h"
#include "store/state/tables/concealment_rows.h"

namespace cc::node {

// Must run on the thread that rotates the keys, so that it never writes a ciphertext of a key that is being retired.
class HistoryConcealment {
 public:
  using Propose = std::function<Result<>(log::Command)>;
  // `context` must outlive it.
  HistoryConcealment(const LeaderJobContext& context, std::stop_token stop, Propose propose);

  // Handles the next releases. Costs one query while there are none. A config that fails is tried again
  // in the next step, and holds up no other. Blocks.
  Result<> step(const encryption::Keyring& keyring);

 private:
  Result<> find_moved_secrets(const encryption::Keyring& keyring, std::span<const state::NewRelease> releases);
  Result<> conceal_in_state(const encryption::Keyring& keyring, const ConfigAddress& address);
  Result<> conceal_in_archive(const encryption::Keyring& keyring, const ConfigAddress& address) const;
  Deadline stop_deadline() const { return {context_.clock, SteadyTime::max(), stop_}; }

  const LeaderJobContext& context_;
  const std::stop_token stop_;
  const Propose propose_;
  std::optional<std::uint64_t> last_release_id_;  // The releases up to it have been examined.
  std::set<ConfigAddress> left_in_state_, left_in_archive_;
  std::set<std::string> applications_without_secrets_;  // As "prod/shop". Their publishes need no further query.
  std::uint64_t unsaved_config_count_ = 0;              // Those that a new leader would look at again.
  bool has_unsaved_replacements_ = false;
};

}  // namespace cc::node
