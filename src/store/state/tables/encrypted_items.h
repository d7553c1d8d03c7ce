// Everything in the state that depends on a key of the keyring. A new encrypted column needs a line in
// encrypted_items.cc: otherwise it becomes unreadable when its key is retired.
#pragma once

#include <functional>
#include <string_view>

#include "base/result.h"
#include "model/encrypted_content.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Calls `visitor` for all items. Its first error ends that.
Result<> visit_encrypted_items(Database& db, const std::function<Result<>(EncryptedItem&)>& visitor);

// Stores the bytes of the item, and their checksums where these are kept. Does nothing unless the stored bytes have the
// SHA-256 `expected_sha256`, and the same length.
void replace_encrypted_item(Database& db, const EncryptedItem& item, std::string_view expected_sha256);

}  // namespace cc::state
