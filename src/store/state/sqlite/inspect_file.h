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
  Position position;
  Timeline timeline{};
  // Row counts; `configs`: published ones.
  std::uint64_t configs = 0, releases = 0, environments = 0, applications = 0, drafts = 0, users = 0, audit_records = 0;
  friend bool operator==(const StateSummary&, const StateSummary&);
};

// corruption if the file is not a state, or this version cannot read it.
Result<StateSummary> summarize_state(const Path& file);
// Reads only a few pages, so it usually works with a damaged file.
Result<Position> read_file_position(const Path& file);
// The node of the file may be running.
Result<Timeline> read_file_timeline(const Path& file);

// Verifies the structure of the file, and the content of each release against its checksum. Migrates the file to the
// schema of this version. corruption names the damage; unavailable once `stop` is requested.
Result<StateSummary> verify_state(const Path& file, const std::stop_token& stop = {});

// The keyring that encrypts the contents of secret configs (store/encryption/keyring.h); empty after
// drop_unused_keyring().
Result<std::string> read_file_keyring(const Path& file);

// Empties the keyring if it encrypts only passwords and access keys: users then have no password, and access keys
// cannot sign. The next leader creates a new one; until then, secrets are refused. Returns false if it was kept.
Result<bool> drop_unused_keyring(const Path& file);

// The published configs whose keys begin with `prefix`, by key.
Result<std::vector<ReleasePtr>> read_file_configs(const Path& file, const std::string& prefix);

}  // namespace cc::state
