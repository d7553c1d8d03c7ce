// Turns the leader's evidence against a change into the command that records it.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "model/changes/change.h"
#include "server/service/instances/reported_text.h"
#include "store/encryption/keyring.h"
#include "store/proto/command.pb.h"
#include "store/state/queries/queries.h"

namespace cc::node {

// Returns a log::StopChange that pauses the change, or else stops it.
log::Command make_stop_command(ChangeNumber number, const Stop& stop, bool pauses, Timestamp now);

// Like make_stop_command(), for the evidence of instances. For a refusal, it adds `report`, which may be null, and the
// changed key that the report names or else the only one. Details that cannot be read are left out, because they must
// not delay the stop. `keyring` may be null. Blocks.
log::Command make_failure_command(const state::Queries& queries, const encryption::Keyring* keyring,
                                  const Change& change, Stop stop, const service::ReportedTextPtr& report,
                                  Timestamp now);

// Returns the keys that the change edits, and that are among `hashes` or lie under one that is, for
// Evidence::restart_keys. Keys that are secret or cannot be read are left out. Blocks.
std::vector<std::string> find_restart_keys(const state::Queries& queries, const Change& change,
                                           const std::set<std::uint64_t>& hashes);

// Returns true if `text` has `key` other than as a part of a longer word or key.
bool mentions_key(std::string_view text, std::string_view key);

}  // namespace cc::node
