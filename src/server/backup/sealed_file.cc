#include "server/backup/sealed_file.h"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/format.h>
#include <sodium.h>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "server/backup/corruption_error.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

using State = crypto_secretstream_xchacha20poly1305_state;
using StreamKey = std::array<unsigned char, crypto_secretstream_xchacha20poly1305_KEYBYTES>;

constexpr std::string_view kMagic = "CCSEAL01";
constexpr std::size_t kKeyId = 16;
constexpr std::size_t kHeader = crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr std::size_t kSeal = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr std::size_t kPiece = 256u << 10;

constexpr std::string_view kZstd("\x28\xb5\x2f\xfd", 4);
// The header of a skippable zstd frame of 32 bytes.
constexpr std::string_view kSumFrame("\x5c\x2a\x4d\x18\x20\0\0\0", 8);
constexpr std::size_t kSum = 32;
constexpr std::size_t kTrailer = kSumFrame.size() + kSum;

// Bytes per read. Starts small, since often only the beginning is needed.
constexpr std::size_t kFirst = 512u << 10, kMaxAtOnce = 8u << 20;

unsigned char* bytes_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

// The key for backups is derived from the encryption key, which is also used for other data.
StreamKey stream_key(std::string_view key) {
  const std::string made = hmac_sha256(key, "config-center backup");
  StreamKey out{};
  std::ranges::copy(made, out.begin());
  return out;
}

// Distinguishes a wrong key from damage.
std::string key_id(std::string_view key) {
  return hmac_sha256(key, "config-center backup key id").substr(0, kKeyId);
}

}  // namespace

// --- writing ---

struct Writer::Impl {
  Impl(NewFile to, bool seal) : file(std::move(to)), sealed(seal) {}
  ~Impl() { sodium_memzero(&state, sizeof(state)); }

  Result<> seal_piece(unsigned char tag) {
    std::string out(sizeof(std::uint32_t) + piece.size() + kSeal, '\0');
    put_little_endian(out.data(), static_cast<std::uint32_t>(piece.size() + kSeal));
    crypto_secretstream_xchacha20poly1305_push(&state, bytes_of(out) + sizeof(std::uint32_t), nullptr, bytes_of(piece),
                                               piece.size(), nullptr, 0, tag);
    piece.clear();
    return file.write(out);
  }

  NewFile file;
  const bool sealed;
  State state{};
  std::string piece;  // encrypted backups: not written yet
  Sha256 sum;         // unencrypted backups: the checksum so far
};

Writer::Writer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Writer::~Writer() = default;
Writer::Writer(Writer&&) noexcept = default;

Result<Writer> Writer::create(const Path& file, std::string_view key) {
  TRY(NewFile made, NewFile::create(file, 0600));
  auto impl = std::make_unique<Impl>(std::move(made), !key.empty());
  if (impl->sealed) {
    if (sodium_init() < 0) return fail(Code::internal, "cannot initialise libsodium on this machine");
    const StreamKey stream = stream_key(key);
    std::string header(kHeader, '\0');
    crypto_secretstream_xchacha20poly1305_init_push(&impl->state, bytes_of(header), stream.data());
    TRYV(impl->file.write(fmt::format("{}{}{}", kMagic, key_id(key), header)));
  }
  return Writer(std::move(impl));
}

Result<> Writer::write(std::string_view bytes) {
  if (!impl_->sealed) {
    impl_->sum.add(bytes);
    return impl_->file.write(bytes);
  }
  while (!bytes.empty()) {
    const std::size_t taken = std::min(bytes.size(), kPiece - impl_->piece.size());
    impl_->piece += bytes.substr(0, taken);
    bytes.remove_prefix(taken);
    if (impl_->piece.size() == kPiece) TRYV(impl_->seal_piece(0));
  }
  return {};
}

Result<> Writer::finish() {
  if (impl_->sealed) {
    TRYV(impl_->seal_piece(crypto_secretstream_xchacha20poly1305_TAG_FINAL));
  } else {
    TRYV(impl_->file.write(kSumFrame));
    TRYV(impl_->file.write(impl_->sum.finish()));
  }
  return impl_->file.finish();
}

// --- reading ---

struct Reader::Impl {
  explicit Impl(File from) : file(std::move(from)) {}
  ~Impl() { sodium_memzero(&state, sizeof(state)); }

  // Appends up to `size` bytes to `to`; fewer at the end of the file.
  Result<> read(std::string& to, std::size_t size) {
    while (size > 0) {
      if (taken == fetched.size()) {
        TRY(fetched, file.storage->get(file.name, offset, at_once));
        taken = 0;
        offset += fetched.size();
        at_once = std::min(2 * at_once, kMaxAtOnce);
        if (fetched.empty()) break;
      }
      const std::size_t more = std::min(size, fetched.size() - taken);
      to.append(fetched, taken, more);
      taken += more;
      size -= more;
    }
    return {};
  }

  Result<std::string_view> next_sealed();
  Result<std::string_view> next_plain();

  const File file;
  std::string fetched;    // bytes of the file up to `offset`
  std::size_t taken = 0;  // number of these that were returned
  std::uint64_t offset = 0;
  std::size_t at_once = kFirst;
  bool sealed = false;
  bool ended = false;
  State state{};
  std::string in, out;
  Sha256 sum;
};

Reader::Reader(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Reader::~Reader() = default;
Reader::Reader(Reader&&) noexcept = default;

Result<Reader> Reader::open(const File& file, std::string_view key) {
  const std::string where = file.where();
  auto impl = std::make_unique<Impl>(file);
  std::string& begin = impl->in;
  TRYV(impl->read(begin, kMagic.size()));
  if (begin.starts_with(kZstd)) return Reader(std::move(impl));
  if (begin != kMagic) return fail(errors::NotABackup{.file = where});
  impl->sealed = true;
  begin.clear();
  TRYV(impl->read(begin, kKeyId + kHeader));
  if (begin.size() < kKeyId + kHeader) return damaged(where, errors::DamageTruncated{});
  if (key.empty()) return fail(errors::BackupSealed{.backup = where});
  if (begin.substr(0, kKeyId) != key_id(key)) return fail(errors::BackupSealedWithOtherKey{.backup = where});
  if (sodium_init() < 0) return fail(Code::internal, "cannot initialise libsodium on this machine");
  const StreamKey stream = stream_key(key);
  if (crypto_secretstream_xchacha20poly1305_init_pull(&impl->state, bytes_of(begin) + kKeyId, stream.data()) != 0)
    return damaged(where, errors::DamageBeginning{});
  begin.clear();
  return Reader(std::move(impl));
}

Result<std::string_view> Reader::next() {
  if (impl_->ended) return std::string_view();
  return impl_->sealed ? impl_->next_sealed() : impl_->next_plain();
}

Result<std::string_view> Reader::Impl::next_sealed() {
  in.clear();
  TRYV(read(in, sizeof(std::uint32_t)));
  if (in.size() < sizeof(std::uint32_t)) return damaged(file.where(), errors::DamageTruncated{});
  const std::size_t size = get_little_endian<std::uint32_t>(in);
  if (size < kSeal || size > kPiece + kSeal) return damaged(file.where(), errors::DamagePieceLength{});
  in.clear();
  TRYV(read(in, size));
  if (in.size() < size) return damaged(file.where(), errors::DamageTruncated{});
  out.resize(size - kSeal);
  unsigned char tag = 0;
  if (crypto_secretstream_xchacha20poly1305_pull(&state, bytes_of(out), nullptr, &tag, bytes_of(in), in.size(), nullptr,
                                                 0) != 0) {
    return damaged(file.where(), errors::DamagePieceChanged{});
  }
  if (tag == crypto_secretstream_xchacha20poly1305_TAG_FINAL) {
    ended = true;
    in.clear();
    TRYV(read(in, 1));
    if (!in.empty()) return damaged(file.where(), errors::DamageTrailingBytes{});
  } else if (out.empty()) {
    return damaged(file.where(), errors::DamageEmptyPiece{});
  }
  return std::string_view(out);
}

// The last bytes of the file are the checksum, so this many are held back.
Result<std::string_view> Reader::Impl::next_plain() {
  TRYV(read(in, kPiece + kTrailer - in.size()));
  if (in.size() == kPiece + kTrailer) {
    out = in.substr(0, kPiece);
    in.erase(0, kPiece);
    sum.add(out);
    return std::string_view(out);
  }
  ended = true;
  if (in.size() < kTrailer) return damaged(file.where(), errors::DamageTruncated{});
  out = in.substr(0, in.size() - kTrailer);
  sum.add(out);
  const std::string_view trailer = std::string_view(in).substr(in.size() - kTrailer);
  if (!trailer.starts_with(kSumFrame) || trailer.substr(kSumFrame.size()) != sum.finish())
    return damaged(file.where(), errors::DamageChecksum{});
  return std::string_view(out);
}

}  // namespace cc::backup
