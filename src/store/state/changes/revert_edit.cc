#include "store/state/changes/revert_edit.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "documents/diff/merge_contents.h"
#include "documents/formats/format.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {

std::shared_ptr<Release> revert_edit(const Release& before, const Release& after, const Release& published,
                                     const Deadline& deadline) {
  for (const Release* const release : {&before, &after, &published}) {
    if (release->deleted || release->load_error || release->is_secret || release->format != published.format ||
        !release->encrypted_data_key.empty() || !validate_syntax(release->format, release->content.unchecked_bytes()))
      return nullptr;
  }
  auto merged = merge_contents(published.format, after.content.unchecked_bytes(), published.content.unchecked_bytes(),
                               before.content.unchecked_bytes(), ContestedKeys::conflict, deadline);
  if (!merged || *merged == published.content.unchecked_bytes()) return nullptr;
  auto release = std::make_shared<Release>(make_empty_release(published.address));
  static_cast<ReleaseInfo&>(*release) = static_cast<const ReleaseInfo&>(published);
  release->size_bytes = merged->size();
  release->md5 = md5_hex(*merged);
  release->sha256 = sha256_hex(*merged);
  release->content = *std::move(merged);
  return release;
}

}  // namespace cc::state
