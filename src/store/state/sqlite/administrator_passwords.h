// Reads the password hashes of the administrators from a state file.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::state {

struct AdministratorPasswords {
  struct Entry {
    std::string user, encrypted_hash;
  };
  std::vector<Entry> entries;   // sorted by user
  std::string wrapped_keyring;  // decrypts the hashes
};

// Returns the enabled users who administer everything and have a password. Blocks. A node may be using the file, which
// is not migrated.
Result<AdministratorPasswords> read_administrator_passwords(const Path& state_file);

}  // namespace cc::state
