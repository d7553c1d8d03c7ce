#include "store/state/tables/compressed_contents.h"

#include <ranges>
#include <utility>
#include <vector>

#include "base/compression.h"
#include "model/encrypted_content.h"

namespace cc::state {
namespace {

// A release's other rows take about this much space, so compressing smaller contents would only cost time.
constexpr std::uint64_t kMinCompressBytes = 1000;
// Smaller contents compress to less than that, so rewriting them as deltas would only cost time too.
constexpr std::uint64_t kMinDeltaBytes = 2000;
// Larger than any content. Limits what a corrupt frame can allocate.
constexpr std::size_t kMaxDecompressedBytes = 256u << 20;

struct ContentRow {
  std::uint64_t release_id = 0, base = 0, dependents = 0;
  std::string frame;
};

std::optional<ContentRow> find_content_row(Database& db, std::uint64_t release_id) {
  RowCursor rows = db.query("SELECT base, dependents, frame FROM compressed_content WHERE id = ?", release_id);
  if (!rows.next()) return std::nullopt;
  return ContentRow{
      .release_id = release_id, .base = rows.get_uint(0), .dependents = rows.get_uint(1), .frame = rows.get_string(2)};
}

void insert_content_row(Database& db, const ContentRow& row) {
  db.defer_insert("compressed_content", {row.release_id, row.base, row.dependents, Blob{row.frame}});
}

void delete_content_row(Database& db, std::uint64_t release_id) {
  db.execute("DELETE FROM compressed_content WHERE id = ?", release_id);
}

// Not an UPDATE: only after a deletion does SQLite merge pages that have become nearly empty.
void replace_content_row(Database& db, const ContentRow& row) {
  delete_content_row(db, row.release_id);
  insert_content_row(db, row);
}

// Returns the number of contents that depend on `base` afterwards. A corrupt row stays as it is: it must not prevent
// the publish that replaces it.
std::uint64_t convert_to_delta(Database& db, std::uint64_t release_id, std::uint64_t base,
                               std::string_view base_content) {
  const auto row = find_content_row(db, release_id);
  if (!row || row->dependents >= kMaxDeltaChainLength) return 0;
  const auto content = zstd_decompress(row->frame, kMaxDecompressedBytes);
  if (!content) return 0;
  std::string delta = zstd_compress(*content, base_content);
  if (delta.size() > row->frame.size() / 4 * 3) return 0;
  replace_content_row(
      db, {.release_id = release_id, .base = base, .dependents = row->dependents, .frame = std::move(delta)});
  return row->dependents + 1;
}

// Returns the row that is stored as a delta against `release_id`, if any.
std::optional<ContentRow> find_dependent(Database& db, std::uint64_t release_id) {
  RowCursor rows = db.query(
      "SELECT older.id FROM release this JOIN release older ON older.config = this.config AND older.version < "
      "this.version WHERE this.id = ? ORDER BY older.version DESC, older.id DESC LIMIT 1",
      release_id);
  auto row = rows.next() ? find_content_row(db, rows.get_uint(0)) : std::nullopt;
  return row && row->base == release_id ? row : std::nullopt;
}

}  // namespace

bool should_compress(std::string_view content, bool is_secret) {
  return content.size() >= kMinCompressBytes && !is_secret && !content.contains(kEncryptedValuePrefix);
}

std::string add_compressed_content(Database& db, std::uint64_t release_id, std::string_view content,
                                   const std::optional<LatestRelease>& previous_release) {
  ContentRow row{.release_id = release_id, .frame = zstd_compress(content)};
  if (previous_release && previous_release->size_bytes >= kMinDeltaBytes)
    row.dependents = convert_to_delta(db, previous_release->release_id, release_id, content);
  insert_content_row(db, row);
  return std::move(row.frame);
}

void delete_compressed_content(Database& db, std::uint64_t release_id) {
  // Retention deletes the oldest first, on which nothing depends. But a command may name any release.
  if (const auto dependent = find_dependent(db, release_id)) {
    CompressedContentReader contents(db);
    if (const std::string* const content = contents.read(dependent->release_id)) {
      replace_content_row(
          db,
          {.release_id = dependent->release_id, .dependents = dependent->dependents, .frame = zstd_compress(*content)});
    }
  }
  delete_content_row(db, release_id);
}

const std::string* CompressedContentReader::read(std::uint64_t release_id) {
  std::vector<std::string> frames;
  std::uint64_t next = release_id;
  while (next != 0 && !(last_content_ && next == last_id_)) {
    auto row = find_content_row(db_, next);
    if (!row || frames.size() > kMaxDeltaChainLength) return nullptr;
    frames.push_back(std::move(row->frame));
    next = row->base;
  }
  if (next == 0) last_content_.emplace();
  last_id_ = release_id;
  last_frame_.clear();
  for (const std::string& frame : frames | std::views::reverse) {
    last_content_ = zstd_decompress(frame, kMaxDecompressedBytes, *last_content_);
    if (!last_content_) return nullptr;
  }
  if (next == 0 && frames.size() == 1) last_frame_ = std::move(frames.front());
  return &*last_content_;
}

}  // namespace cc::state
