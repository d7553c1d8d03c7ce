// Finds the history that may still have a secret in clear text, and replaces it (decision 0099).
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/encrypted_content.h"
#include "model/types.h"

namespace cc::state {

class Database;

struct ConcealmentProgress {
  std::uint64_t release_id = 0;  // The secrets of the releases up to this one are in no earlier content.
  std::uint64_t generation = 0;  // Grows with each command that has replaced clear text.
};
ConcealmentProgress read_concealment_progress(Database& db);

// A release or tombstone that has been published.
struct NewRelease {
  ConfigAddress address;
  ReleaseNumber previous_number = 0;  // It is 0 for the first one.
  bool has_secrets = false;
};
struct NewSecrets {
  // The configs that have become secret or got a new encrypted value, each with its variants in other clusters.
  std::vector<ConfigAddress> configs{};
  std::vector<NewRelease> examined{};
  std::uint64_t last_release_id = 0;  // Of those.
};
// Decides that for a content with encrypted values. `previous` is empty unless that release has some too, or is short.
using NewSecretTest =
    std::function<bool(const ConfigAddress& address, std::string_view content, std::string_view previous)>;
// Examines a bounded number of the releases after `after_release_id`.
NewSecrets find_new_secrets(Database& db, std::uint64_t after_release_id, const NewSecretTest& has_new_secret);

// Returns the latest release or tombstone of the config and of its variants in other clusters, in their stored form.
// Returns nothing if none of them is secret or has an encrypted value.
std::vector<ReleasePtr> load_variants_with_secrets(Database& db, const ConfigAddress& address);

// The latest release of a config that is secret or has an encrypted value.
struct ConfigWithSecrets {
  ReleasePtr release;           // In its stored form.
  Revision first_revision = 0;  // Of the config's oldest release.
};
std::vector<ConfigWithSecrets> load_configs_with_secrets(Database& db, std::string_view environment,
                                                         std::string_view application);

// Returns the configs that have a release which is no longer published.
std::vector<ConfigAddress> load_configs_with_history(Database& db, std::string_view environment,
                                                     std::string_view application);

// A release, or the edit of a change that has ended, in its stored form.
struct PastContent {
  EncryptedItem::Kind kind = EncryptedItem::Kind::release;
  std::uint64_t number = 0;  // As in EncryptedItem.
  ReleasePtr release{};      // An edit has the number of its base release.
};
using PastContentVisitor = std::function<Result<>(const PastContent&)>;
// Visits the config's releases, latest first, and then the edits that are not encrypted. Stops at the first error.
Result<> visit_past_contents(Database& db, const ConfigAddress& address, const PastContentVisitor& visitor);

// Replaces a past content that still has the binary digest `expected_sha256`, and marks it as secret if the new one is
// encrypted as a whole. Returns false if there is none. What instances read is never replaced.
bool replace_past_content(Database& db, const EncryptedItem& item, std::string_view expected_sha256);

}  // namespace cc::state
