// SQL queries to one server of the archive. Results end at a position; newer data comes from the node's own state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/encrypted_content.h"
#include "model/gray_content_info.h"
#include "model/types.h"
#include "server/archive/connection.h"
#include "store/state/feed/change_feed.h"
#include "store/state/queries/queries.h"

namespace cc::archive {

// The archive also has the releases of an earlier config with the same key that the nodes have forgotten. They are not
// read: their versions repeat, and nothing says any more whether they are secret.
struct ArchivedConfigRef {
  ConfigAddress address;
  std::uint64_t first_release_id = 0;  // Queries::get_first_release_id()
};

template <class T>
struct RowWithId {
  std::uint64_t id;
  T item;
};

// Latest first, with numbers less than `before_id`, at most `limit`.
std::vector<RowWithId<ReleaseInfo>> query_releases(Connection& connection, const ArchivedConfigRef& config,
                                                   std::uint64_t before_id, std::size_t limit);
std::vector<AuditRecord> query_audit_records(Connection& connection, const AuditFilter& filter, std::uint64_t before_id,
                                             std::size_t limit);
// The next releases or gray contents after `cursor` that are encrypted, or may have encrypted values. Sets `cursor` to
// the last row that it has looked at, and returns nothing if there was none. `cursor` begins with only its kind.
std::optional<std::vector<EncryptedItem>> query_encrypted_items(Connection& connection, EncryptedItem& cursor);
// Stores the bytes of such an item, and their checksums.
void update_encrypted_item(Connection& connection, const EncryptedItem& item);
// Null if there is none.
ReleasePtr query_release(Connection& connection, const ArchivedConfigRef& config, ReleaseNumber release_number);
// The content that a gray release got in this revision; null if there is none.
ReleasePtr query_gray_content(Connection& connection, const ArchivedConfigRef& config, Revision revision);
// The latest `limit` contents of gray releases that are based on the releases `first_release_number` to
// `last_release_number`, latest first.
std::vector<GrayContentInfo> query_gray_contents(Connection& connection, const ArchivedConfigRef& config,
                                                 ReleaseNumber first_release_number, ReleaseNumber last_release_number,
                                                 std::size_t limit);

// All releases with numbers in (after, until], by number.
std::vector<state::FeedRelease> query_release_range(Connection& connection, std::uint64_t after_id,
                                                    std::uint64_t last_id);
std::vector<AuditRecord> query_audit_range(Connection& connection, std::uint64_t after_id, std::uint64_t last_id);

}  // namespace cc::archive
