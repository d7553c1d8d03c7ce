// Merges an edit with what was published since its base, so that it changes only the keys that its author changed.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "documents/diff/merge_contents.h"
#include "model/changes/change.h"
#include "server/service/context.h"
#include "server/service/history/history_source.h"

namespace cc::service {

struct BasedEdit {
  ReleaseNumber base_release = 0;
  ConfigFormat format = ConfigFormat::text;
  std::optional<std::string_view> content{};  // Decrypted and valid. Absent for a removal.
  bool is_secret = false;
  // Whoever wrote a secret content can read it. So it is merged only if that is the caller, who may see the rest too.
  bool is_written_by_caller = true;
  const Change* change = nullptr;  // Set, with `stored`, if it is the edit of an open change.
  const Edit* stored = nullptr;
};

// Returns the number that an edit has as its base if it is up to date: 0 for a tombstone.
inline ReleaseNumber current_base(const Release& published) {
  return published.deleted ? 0 : published.number;
}
// Returns true if the config has been published or deleted since the edit's base release.
bool has_outdated_base(const ServiceContext& services, const Edit& edit);

// Returns the content to publish in place of `published`, or "" for a removal. Fails with errors::EditConflict, which
// names the other author and, unless that would reveal something, the keys.
//
// A change that waits its turn may replace what its own author has asked for earlier. Blocks.
Result<std::string> merge_with_published(const RequestContext& ctx, const HistorySource& history,
                                         const encryption::Keyring* keyring, const Release& published,
                                         const BasedEdit& edit);

struct ThreeWayContents {
  ConfigFormat format = ConfigFormat::text;
  std::string_view base{}, theirs{}, ours{};
};
// Like merge_contents(), but encrypted values are equal even if a key rotation has given them different ciphertexts.
std::expected<std::string, MergeConflict> merge_encrypted_contents(const encryption::Keyring* keyring,
                                                                   const ConfigAddress& address,
                                                                   const ThreeWayContents& input,
                                                                   ContestedKeys contested, const Deadline& deadline);

// Returns the first of the keys of a conflict, in a form that is safe to print.
std::vector<std::string> list_conflicting_keys(MergeConflict conflict);

}  // namespace cc::service
