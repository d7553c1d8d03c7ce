// Finds and replaces all data encrypted with the keyring. Add every new encrypted column to kEncryptedColumns in
// encrypted_items.cc, or it becomes unreadable when its key is retired.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "model/encrypted_content.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Calls `visitor` for every item. Stops at its first error and returns it.
Result<> visit_encrypted_items(Database& db, const std::function<Result<>(EncryptedItem&)>& visitor);

// Replaces items within one command, and prepares the statements once for each run of items of the same kind. `db` must
// outlive it.
class EncryptedItemWriter {
 public:
  explicit EncryptedItemWriter(Database& db) : db_(db) {}

  // Replaces the item's stored bytes and their checksums. Does nothing unless the stored bytes have the same length and
  // the binary digest `expected_sha256`, so it cannot overwrite a change made since the item was read.
  void replace(const EncryptedItem& item, std::string_view expected_sha256);

 private:
  struct Statements {
    EncryptedItem::Kind kind;
    SQLite::Statement select, update;
  };
  Database& db_;
  std::optional<Statements> statements_;
};

}  // namespace cc::state
