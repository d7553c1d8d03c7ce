// A new keyring after a restore with another encryption key. The restore cannot create it: each node restores by
// itself, and would generate other keys.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct ReplaceKeyringOptions {
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  std::vector<std::string> encryption_keys;
};

// A job of the leader. Creates a keyring if state::drop_unused_keyring() has emptied the previous one. Retries until
// that is committed or a stop is requested.
void replace_dropped_keyring(const ReplaceKeyringOptions& options, const std::stop_token& stop);

}  // namespace cc::node
