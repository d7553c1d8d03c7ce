// Inspects a state file that no node uses: counts its contents, and verifies all rows.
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
  // Row counts; `config_count`: published ones.
  std::uint64_t config_count = 0, release_count = 0, environment_count = 0, application_count = 0, draft_count = 0,
                user_count = 0, audit_record_count = 0;
  friend bool operator==(const StateSummary&, const StateSummary&);
};

// corruption if the file is not a state, or this version cannot read it.
Result<StateSummary> summarize_state(const Path& state_file);
// Reads only a few pages, so it usually works with a corrupt file.
Result<AppliedPosition> read_position_from_file(const Path& state_file);
// The node of the file may be running.
Result<Timeline> read_timeline_from_file(const Path& state_file);

// Verifies the structure of the file, and the content of each release against its checksum. Migrates the file to the
// schema of this version. corruption names the damage; unavailable once `stop` is requested.
Result<StateSummary> verify_state(const Path& state_file, const std::stop_token& stop = {});

// The keyring that encrypts the contents of secret configs (store/encryption/keyring.h); empty after
// drop_unused_keyring().
Result<std::string> read_keyring_from_file(const Path& state_file);

// Empties the keyring if it encrypts only passwords and access keys: users then have no password, and access keys
// cannot sign. The next leader creates a new one; until then, secrets are refused. Returns false if it was kept.
Result<bool> drop_unused_keyring(const Path& state_file);

// The published configs whose keys begin with `address_prefix`, by key.
Result<std::vector<ReleasePtr>> read_configs_from_file(const Path& state_file, const std::string& address_prefix);

}  // namespace cc::state
