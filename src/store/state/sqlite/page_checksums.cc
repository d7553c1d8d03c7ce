#include "store/state/sqlite/page_checksums.h"

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <string>

#include <fmt/format.h>
#include <sqlite3.h>

#include "store/state/hash_mix.h"
#include "store/state/sqlite/corruption_listener.h"

namespace cc::state {
namespace {

static_assert(std::endian::native == std::endian::little, "checksums are computed in this byte order");

constexpr std::size_t kPageContentBytes = kSqlitePageBytes - kReservedPageBytes;
using PageBuffer = std::array<char, kSqlitePageBytes>;
using PageTrailer = std::array<std::uint32_t, 4>;

template <class Number>
[[gnu::always_inline]] inline Number load_unaligned(const char* bytes) {
  Number number;
  std::memcpy(&number, bytes, sizeof number);
  return number;
}

// --- the checksum; tests/harness/state_file.py has a copy ---

// Uses six independent lanes, which the CPU computes in parallel. Sanitizing it would slow down all tests.
[[clang::no_sanitize("address", "undefined")]] std::uint64_t hash_page(const char* page) {
  std::uint64_t a = 1, b = 2, c = 3, d = 4, e = 5, f = 6;
  static_assert(kPageContentBytes % 48 == 0);
  for (const char* pos = page; pos != page + kPageContentBytes; pos += 48) {
    a = hash_mix(a, load_unaligned<std::uint64_t>(pos));
    b = hash_mix(b, load_unaligned<std::uint64_t>(pos + 8));
    c = hash_mix(c, load_unaligned<std::uint64_t>(pos + 16));
    d = hash_mix(d, load_unaligned<std::uint64_t>(pos + 24));
    e = hash_mix(e, load_unaligned<std::uint64_t>(pos + 32));
    f = hash_mix(f, load_unaligned<std::uint64_t>(pos + 40));
  }
  return hash_mix(hash_mix(hash_mix(hash_mix(hash_mix(hash_mix(0, a), b), c), d), e), f);
}

// The number of the page detects a write to the wrong place. It is 0 in the write-ahead log, and in pages that another
// program has copied from there.
//
// SQLite computes the checksum of a frame of that log before the VFS sees the page. It is linear, and the last two
// words cancel the effect of the first two: the frame stays valid with any trailer.
PageTrailer make_page_trailer(std::uint64_t hash, std::uint64_t number) {
  const std::uint64_t checksum = hash_mix(hash, number);
  const auto low = static_cast<std::uint32_t>(checksum), high = static_cast<std::uint32_t>(checksum >> 32);
  return {low, high, 0 - (2 * low + high), 0 - (low + high)};
}

bool is_page_intact(const char* page, std::uint64_t number) {
  const auto stored = load_unaligned<PageTrailer>(page + kPageContentBytes);
  const std::uint64_t hash = hash_page(page);
  return stored == make_page_trailer(hash, number) || stored == make_page_trailer(hash, 0);
}

// --- the VFS ---

// The default VFS's file object follows this struct in memory.
struct ChecksummedFile {
  sqlite3_file base;
  const char* name;  // valid until the file is closed
  bool is_wal;

  static ChecksummedFile& from_base(sqlite3_file* file) { return *reinterpret_cast<ChecksummedFile*>(file); }
  sqlite3_file* inner() { return reinterpret_cast<sqlite3_file*>(this + 1); }
  std::uint64_t page_number(sqlite3_int64 offset) const {
    return is_wal ? 0 : static_cast<std::uint64_t>(offset / kSqlitePageBytes) + 1;
  }
};

template <auto Method, class... Arguments>
int pass_to_inner_file(sqlite3_file* file, Arguments... arguments) {
  sqlite3_file* const inner = ChecksummedFile::from_base(file).inner();
  return (inner->pMethods->*Method)(inner, arguments...);
}

int read_verified_page(ChecksummedFile& file, char* page, sqlite3_int64 offset) {
  const int outcome = file.inner()->pMethods->xRead(file.inner(), page, kSqlitePageBytes, offset);
  if (outcome != SQLITE_OK && outcome != SQLITE_IOERR_SHORT_READ) return outcome;
  if (outcome == SQLITE_OK && is_page_intact(page, file.page_number(offset))) return SQLITE_OK;
  // SQLite also reads new pages behind the end of the file, and expects zeros.
  if (outcome != SQLITE_OK && !file.is_wal && load_unaligned<PageBuffer>(page) == PageBuffer{}) return outcome;
  CorruptionListener::report(sqlite3_filename_database(file.name),
                             fmt::format("the page at byte {} of {} has a wrong checksum", offset, file.name));
  return SQLITE_CORRUPT;
}

constexpr int kFrameHeaderBytes = 24;

// SQLite's checksum of a frame does not depend on the trailer. So a write that a power failure has cut before the
// trailer would count as complete, and its page as corrupt. Such a frame gets a wrong checksum, which ends the log.
int read_wal_frame(ChecksummedFile& file, char* frame, sqlite3_int64 offset) {
  constexpr int kChecksumInFrame = 16;
  const int outcome = file.inner()->pMethods->xRead(file.inner(), frame, kFrameHeaderBytes + kSqlitePageBytes, offset);
  if (outcome == SQLITE_OK && !is_page_intact(frame + kFrameHeaderBytes, 0))
    frame[kChecksumInFrame] = static_cast<char>(~frame[kChecksumInFrame]);
  return outcome;
}

int read_checksummed(sqlite3_file* raw, void* to, int bytes, sqlite3_int64 offset) {
  ChecksummedFile& file = ChecksummedFile::from_base(raw);
  if (bytes == kSqlitePageBytes) return read_verified_page(file, static_cast<char*>(to), offset);
  if (file.is_wal && bytes == kFrameHeaderBytes + kSqlitePageBytes)
    return read_wal_frame(file, static_cast<char*>(to), offset);
  // Headers in the log have SQLite's checksums. The header of the file is verified with its page.
  if (file.is_wal || (offset < kSqlitePageBytes && bytes < kSqlitePageBytes))
    return pass_to_inner_file<&sqlite3_io_methods::xRead>(raw, to, bytes, offset);
  // SQLite 3.45 and later read parts of overflow pages directly.
  const sqlite3_int64 within = offset % kSqlitePageBytes;
  if (within + bytes > kSqlitePageBytes) return SQLITE_CORRUPT;  // the header has another page size
  PageBuffer page;
  const int outcome = read_verified_page(file, page.data(), offset - within);
  if (outcome == SQLITE_OK || outcome == SQLITE_IOERR_SHORT_READ)
    std::memcpy(to, page.data() + within, static_cast<std::size_t>(bytes));
  return outcome;
}

int write_checksummed(sqlite3_file* raw, const void* from, int bytes, sqlite3_int64 offset) {
  if (bytes != kSqlitePageBytes) return pass_to_inner_file<&sqlite3_io_methods::xWrite>(raw, from, bytes, offset);
  PageBuffer page;
  std::memcpy(page.data(), from, kPageContentBytes);
  const PageTrailer trailer =
      make_page_trailer(hash_page(page.data()), ChecksummedFile::from_base(raw).page_number(offset));
  std::memcpy(page.data() + kPageContentBytes, trailer.data(), sizeof trailer);
  return pass_to_inner_file<&sqlite3_io_methods::xWrite>(raw, page.data(), bytes, offset);
}

// Version 2 has no memory-mapped reads, which would bypass the checksums.
constexpr sqlite3_io_methods kChecksummedMethods{
    .iVersion = 2,
    .xClose = pass_to_inner_file<&sqlite3_io_methods::xClose>,
    .xRead = read_checksummed,
    .xWrite = write_checksummed,
    .xTruncate = pass_to_inner_file<&sqlite3_io_methods::xTruncate>,
    .xSync = pass_to_inner_file<&sqlite3_io_methods::xSync>,
    .xFileSize = pass_to_inner_file<&sqlite3_io_methods::xFileSize>,
    .xLock = pass_to_inner_file<&sqlite3_io_methods::xLock>,
    .xUnlock = pass_to_inner_file<&sqlite3_io_methods::xUnlock>,
    .xCheckReservedLock = pass_to_inner_file<&sqlite3_io_methods::xCheckReservedLock>,
    .xFileControl = pass_to_inner_file<&sqlite3_io_methods::xFileControl>,
    .xSectorSize = pass_to_inner_file<&sqlite3_io_methods::xSectorSize>,
    .xDeviceCharacteristics = pass_to_inner_file<&sqlite3_io_methods::xDeviceCharacteristics>,
    .xShmMap = pass_to_inner_file<&sqlite3_io_methods::xShmMap>,
    .xShmLock = pass_to_inner_file<&sqlite3_io_methods::xShmLock>,
    .xShmBarrier =
        [](sqlite3_file* file) {
          sqlite3_file* const inner = ChecksummedFile::from_base(file).inner();
          inner->pMethods->xShmBarrier(inner);
        },
    .xShmUnmap = pass_to_inner_file<&sqlite3_io_methods::xShmUnmap>,
    .xFetch = nullptr,
    .xUnfetch = nullptr};

sqlite3_vfs& default_vfs() {
  static sqlite3_vfs* const vfs = sqlite3_vfs_find(nullptr);
  return *vfs;
}

int open_checksummed(sqlite3_vfs*, const char* name, sqlite3_file* raw, int flags, int* out_flags) {
  sqlite3_vfs& vfs = default_vfs();
  if ((flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) == 0) return vfs.xOpen(&vfs, name, raw, flags, out_flags);
  ChecksummedFile& file = ChecksummedFile::from_base(raw);
  file.name = name;
  file.is_wal = (flags & SQLITE_OPEN_WAL) != 0;
  file.inner()->pMethods = nullptr;
  const int outcome = vfs.xOpen(&vfs, name, file.inner(), flags, out_flags);
  file.base.pMethods = file.inner()->pMethods == nullptr ? nullptr : &kChecksummedMethods;
  return outcome;
}

// --- the write-ahead log after a crash: https://www.sqlite.org/walformat.html ---

struct WalChecksum {
  std::uint32_t first = 0, second = 0;

  void add(const char* bytes, std::size_t size) {
    for (const char* pos = bytes; pos != bytes + size; pos += 8) {
      first += load_unaligned<std::uint32_t>(pos) + second;
      second += load_unaligned<std::uint32_t>(pos + 4) + first;
    }
  }
  bool is_stored_at(const char* bytes) const {
    return first == std::byteswap(load_unaligned<std::uint32_t>(bytes)) &&
           second == std::byteswap(load_unaligned<std::uint32_t>(bytes + 4));
  }
};

}  // namespace

const char* page_checksum_vfs_name() {
  static sqlite3_vfs vfs = [] {
    sqlite3_vfs copy = default_vfs();
    copy.szOsFile += static_cast<int>(sizeof(ChecksummedFile));
    copy.zName = "page-checksums";
    copy.xOpen = open_checksummed;
    return copy;
  }();
  static const int registered = sqlite3_vfs_register(&vfs, 0);
  static_cast<void>(registered);  // otherwise no file can be opened
  return vfs.zName;
}

bool has_corrupt_checkpointed_wal_frames(const Path& file) {
  constexpr std::size_t kFramesInIndex = 16, kSaltInIndex = 32, kCheckpointedInIndex = 96;
  constexpr std::size_t kSaltInHeader = 16, kChecksumInHeader = 24, kSaltInFrame = 8, kChecksumInFrame = 16,
                        kPageInFrame = 24;
  const auto read = [](std::ifstream& from, auto& bytes) { return !from.read(bytes.data(), std::ssize(bytes)).fail(); };
  std::ifstream shm(file.string() + "-shm", std::ios::binary), wal(file.string() + "-wal", std::ios::binary);
  std::array<char, 100> index{};
  std::array<char, 32> header{};
  if (!read(shm, index) || !read(wal, header) || header == decltype(header){}) return false;
  const auto checkpointed = load_unaligned<std::uint32_t>(&index[kCheckpointedInIndex]);
  if (checkpointed == 0 || checkpointed > load_unaligned<std::uint32_t>(&index[kFramesInIndex])) return false;

  WalChecksum checksum;
  checksum.add(header.data(), kChecksumInHeader);
  if (!checksum.is_stored_at(&header[kChecksumInHeader])) return true;
  const auto salt = load_unaligned<std::uint64_t>(&header[kSaltInHeader]);
  if (salt != load_unaligned<std::uint64_t>(&index[kSaltInIndex])) return false;  // the index is of another log
  std::array<char, kPageInFrame + kSqlitePageBytes> frame{};
  for (std::uint32_t i = 0; i < checkpointed; ++i) {
    if (!read(wal, frame) || load_unaligned<std::uint64_t>(&frame[kSaltInFrame]) != salt) return true;
    checksum.add(frame.data(), kSaltInFrame);
    checksum.add(&frame[kPageInFrame], kSqlitePageBytes);
    if (!checksum.is_stored_at(&frame[kChecksumInFrame])) return true;
  }
  return false;
}

}  // namespace cc::state
