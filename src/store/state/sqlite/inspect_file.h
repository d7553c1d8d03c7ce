// Inspects and verifies a state file without opening it as a State. Unless noted otherwise, no node may be using the
// file. All functions block.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "store/state/restore/timeline.h"
#include "store/state/state.h"

namespace cc::state {

struct StateSummary {
  std::int64_t schema_version = 0;
  AppliedPosition position;
  Timeline timeline{};
  // `config_count` includes only published configs.
  std::uint64_t config_count = 0, release_count = 0, environment_count = 0, application_count = 0, draft_count = 0,
                user_count = 0, audit_record_count = 0;
  // Compares only the revision, the cluster ID and the counts.
  friend bool operator==(const StateSummary&, const StateSummary&);
};

// Fails with corruption if the file is not a state, or this version cannot read it.
Result<StateSummary> summarize_state(const Path& state_file);
// Reads only a few pages, so it usually works with a corrupt file.
Result<AppliedPosition> read_position_from_file(const Path& state_file);
// Safe to call while a node is using the file.
Result<Timeline> read_timeline_from_file(const Path& state_file);

// Migrates the file to the current schema, then verifies its structure and the checksum of every release. Fails with
// corruption, describing the problem, or with unavailable once `stop` is requested.
Result<StateSummary> verify_state(const Path& state_file, const std::stop_token& stop = {});

// Returns the wrapped keyring (store/encryption/keyring.h), which is empty after drop_unused_keyring(). Migrates the
// file first.
Result<std::string> read_wrapped_keyring_from_file(const Path& state_file);

// Clears the keyring if it encrypts only passwords and access keys, and returns whether it did. Users then have no
// password, and access keys cannot sign. Secrets are rejected until the next leader creates a new keyring.
Result<bool> drop_unused_keyring(const Path& state_file);

// Returns the published configs under `address_prefix`, sorted by address. Migrates the file first.
Result<std::vector<ReleasePtr>> read_configs_from_file(const Path& state_file, const std::string& address_prefix);

}  // namespace cc::state
