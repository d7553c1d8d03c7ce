#include "server/backup/encrypted_file.h"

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

constexpr std::string_view kMagic = "CCSEAL01", kMagicWithKey = "CCSEAL02";
constexpr std::size_t kMaxWrappedKeyBytes = 1u << 20;
constexpr std::size_t kKeyIdBytes = 16;
constexpr std::size_t kHeaderBytes = crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr std::size_t kTagBytes = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr std::size_t kChunkBytes = 256u << 10;

constexpr std::string_view kZstdMagic("\x28\xb5\x2f\xfd", 4);
// The header of a skippable zstd frame of 32 bytes.
constexpr std::string_view kChecksumFrame("\x5c\x2a\x4d\x18\x20\0\0\0", 8);
constexpr std::size_t kChecksumBytes = 32;
constexpr std::size_t kTrailerBytes = kChecksumFrame.size() + kChecksumBytes;

// Bytes per read. Starts small, since often only the beginning is needed.
constexpr std::size_t kInitialReadBytes = 512u << 10, kMaxReadBytes = 8u << 20;

unsigned char* as_uchars(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

// The key for backups is derived from the encryption key, which is also used for other data.
StreamKey derive_stream_key(std::string_view encryption_key) {
  const std::string derived = hmac_sha256(encryption_key, "config-center backup");
  StreamKey out{};
  std::ranges::copy(derived, out.begin());
  return out;
}

// Lets a reader distinguish a wrong key from corruption.
std::string derive_key_id(std::string_view encryption_key) {
  return hmac_sha256(encryption_key, "config-center backup key id").substr(0, kKeyIdBytes);
}

}  // namespace

// --- writing ---

struct EncryptedFileWriter::Impl {
  Impl(FileWriter to, bool encrypt) : file(std::move(to)), encrypted(encrypt) {}
  ~Impl() { sodium_memzero(&state, sizeof(state)); }

  Result<> encrypt_chunk(unsigned char tag) {
    std::string out(sizeof(std::uint32_t) + chunk.size() + kTagBytes, '\0');
    put_little_endian(out.data(), static_cast<std::uint32_t>(chunk.size() + kTagBytes));
    crypto_secretstream_xchacha20poly1305_push(&state, as_uchars(out) + sizeof(std::uint32_t), nullptr,
                                               as_uchars(chunk), chunk.size(), as_uchars(wrapped_key),
                                               wrapped_key.size(), tag);
    chunk.clear();
    wrapped_key.clear();
    return file.write(out);
  }

  FileWriter file;
  const bool encrypted;
  State state{};
  std::string wrapped_key;  // until the first chunk has authenticated it
  std::string chunk;        // encrypted backups: not written yet
  Sha256 checksum;          // unencrypted backups: the checksum so far
};

EncryptedFileWriter::EncryptedFileWriter(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
EncryptedFileWriter::~EncryptedFileWriter() = default;
EncryptedFileWriter::EncryptedFileWriter(EncryptedFileWriter&&) noexcept = default;

Result<EncryptedFileWriter> EncryptedFileWriter::create(const Path& file, std::string_view encryption_key,
                                                        std::string_view wrapped_key) {
  TRY(FileWriter new_file, FileWriter::create(file, 0600));
  auto impl = std::make_unique<Impl>(std::move(new_file), !encryption_key.empty());
  if (impl->encrypted) {
    if (sodium_init() < 0) return fail(Code::internal, "cannot initialise libsodium on this machine");
    const StreamKey stream = derive_stream_key(encryption_key);
    std::string header(kHeaderBytes, '\0');
    crypto_secretstream_xchacha20poly1305_init_push(&impl->state, as_uchars(header), stream.data());
    std::string start(kMagic);
    if (!wrapped_key.empty()) {
      std::string length(sizeof(std::uint32_t), '\0');
      put_little_endian(length.data(), static_cast<std::uint32_t>(wrapped_key.size()));
      start = fmt::format("{}{}{}", kMagicWithKey, length, wrapped_key);
      impl->wrapped_key = wrapped_key;
    }
    TRYV(impl->file.write(start + derive_key_id(encryption_key) + header));
  }
  return EncryptedFileWriter(std::move(impl));
}

Result<> EncryptedFileWriter::write(std::string_view bytes) {
  if (!impl_->encrypted) {
    impl_->checksum.update(bytes);
    return impl_->file.write(bytes);
  }
  while (!bytes.empty()) {
    const std::size_t consumed = std::min(bytes.size(), kChunkBytes - impl_->chunk.size());
    impl_->chunk += bytes.substr(0, consumed);
    bytes.remove_prefix(consumed);
    if (impl_->chunk.size() == kChunkBytes) TRYV(impl_->encrypt_chunk(0));
  }
  return {};
}

Result<> EncryptedFileWriter::finish() {
  if (impl_->encrypted) {
    TRYV(impl_->encrypt_chunk(crypto_secretstream_xchacha20poly1305_TAG_FINAL));
  } else {
    TRYV(impl_->file.write(kChecksumFrame));
    TRYV(impl_->file.write(impl_->checksum.finish()));
  }
  return impl_->file.finish();
}

// --- reading ---

struct EncryptedFileReader::Impl {
  explicit Impl(StorageFileRef from) : file(std::move(from)) {}
  ~Impl() { sodium_memzero(&state, sizeof(state)); }

  // Appends up to `size` bytes to `to`; fewer at the end of the file.
  Result<> read(std::string& to, std::size_t size) {
    while (size > 0) {
      if (consumed == fetched.size()) {
        TRY(fetched, file.storage->read_range(file.name, offset, read_bytes));
        consumed = 0;
        offset += fetched.size();
        read_bytes = std::min(2 * read_bytes, kMaxReadBytes);
        if (fetched.empty()) break;
      }
      const std::size_t count = std::min(size, fetched.size() - consumed);
      to.append(fetched, consumed, count);
      consumed += count;
      size -= count;
    }
    return {};
  }

  // Reads the magic and any wrapped key. The start of an unencrypted file stays in `in`.
  Result<> read_start();
  Result<std::string_view> next_encrypted();
  Result<std::string_view> next_plain();

  const StorageFileRef file;
  std::string fetched;       // bytes of the file up to `offset`
  std::size_t consumed = 0;  // number of these that were returned
  std::uint64_t offset = 0;
  std::size_t read_bytes = kInitialReadBytes;
  bool encrypted = false;
  bool eof = false;
  State state{};
  std::string wrapped_key;  // until the first chunk has authenticated it
  std::string in, out;
  Sha256 checksum;
};

EncryptedFileReader::EncryptedFileReader(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
EncryptedFileReader::~EncryptedFileReader() = default;
EncryptedFileReader::EncryptedFileReader(EncryptedFileReader&&) noexcept = default;

Result<> EncryptedFileReader::Impl::read_start() {
  TRYV(read(in, kMagic.size()));
  if (in.starts_with(kZstdMagic)) return {};
  if (in != kMagic && in != kMagicWithKey) return fail(errors::NotABackup{.file = file.location()});
  encrypted = true;
  if (in == kMagic) return {};
  in.clear();
  TRYV(read(in, sizeof(std::uint32_t)));
  if (in.size() < sizeof(std::uint32_t)) return corruption_error(file.location(), errors::CorruptionTruncated{});
  const std::size_t size = get_little_endian<std::uint32_t>(in);
  if (size > kMaxWrappedKeyBytes) return corruption_error(file.location(), errors::CorruptionHeader{});
  TRYV(read(wrapped_key, size));
  if (wrapped_key.size() < size) return corruption_error(file.location(), errors::CorruptionTruncated{});
  return {};
}

Result<std::string> EncryptedFileReader::read_wrapped_key(const StorageFileRef& file) {
  Impl impl(file);
  TRYV(impl.read_start());
  return impl.wrapped_key;
}

Result<EncryptedFileReader> EncryptedFileReader::open(const StorageFileRef& file, std::string_view encryption_key) {
  const std::string location = file.location();
  auto impl = std::make_unique<Impl>(file);
  TRYV(impl->read_start());
  if (!impl->encrypted) return EncryptedFileReader(std::move(impl));
  std::string& header = impl->in;
  header.clear();
  TRYV(impl->read(header, kKeyIdBytes + kHeaderBytes));
  if (header.size() < kKeyIdBytes + kHeaderBytes) return corruption_error(location, errors::CorruptionTruncated{});
  if (encryption_key.empty() || header.substr(0, kKeyIdBytes) != derive_key_id(encryption_key)) {
    Error error = encryption_key.empty() ? Error(errors::BackupEncrypted{.backup = location})
                                         : Error(errors::BackupEncryptedWithOtherKey{.backup = location});
    if (impl->wrapped_key.empty()) return fail(std::move(error));
    return fail(std::move(error).with_advice(errors::OrGiveRecoverySecret{}));
  }
  if (sodium_init() < 0) return fail(Code::internal, "cannot initialise libsodium on this machine");
  const StreamKey stream = derive_stream_key(encryption_key);
  if (crypto_secretstream_xchacha20poly1305_init_pull(&impl->state, as_uchars(header) + kKeyIdBytes, stream.data()) !=
      0)
    return corruption_error(location, errors::CorruptionHeader{});
  header.clear();
  return EncryptedFileReader(std::move(impl));
}

Result<std::string_view> EncryptedFileReader::read_chunk() {
  if (impl_->eof) return std::string_view();
  return impl_->encrypted ? impl_->next_encrypted() : impl_->next_plain();
}

Result<std::string_view> EncryptedFileReader::Impl::next_encrypted() {
  in.clear();
  TRYV(read(in, sizeof(std::uint32_t)));
  if (in.size() < sizeof(std::uint32_t)) return corruption_error(file.location(), errors::CorruptionTruncated{});
  const std::size_t size = get_little_endian<std::uint32_t>(in);
  if (size < kTagBytes || size > kChunkBytes + kTagBytes)
    return corruption_error(file.location(), errors::CorruptionChunkLength{});
  in.clear();
  TRYV(read(in, size));
  if (in.size() < size) return corruption_error(file.location(), errors::CorruptionTruncated{});
  out.resize(size - kTagBytes);
  unsigned char tag = 0;
  if (crypto_secretstream_xchacha20poly1305_pull(&state, as_uchars(out), nullptr, &tag, as_uchars(in), in.size(),
                                                 as_uchars(wrapped_key), wrapped_key.size()) != 0) {
    return corruption_error(file.location(), errors::CorruptionChunkChanged{});
  }
  wrapped_key.clear();
  if (tag == crypto_secretstream_xchacha20poly1305_TAG_FINAL) {
    eof = true;
    in.clear();
    TRYV(read(in, 1));
    if (!in.empty()) return corruption_error(file.location(), errors::CorruptionTrailingBytes{});
  } else if (out.empty()) {
    return corruption_error(file.location(), errors::CorruptionEmptyChunk{});
  }
  return std::string_view(out);
}

// The last bytes of the file are the checksum, so this many are held back.
Result<std::string_view> EncryptedFileReader::Impl::next_plain() {
  TRYV(read(in, kChunkBytes + kTrailerBytes - in.size()));
  if (in.size() == kChunkBytes + kTrailerBytes) {
    out = in.substr(0, kChunkBytes);
    in.erase(0, kChunkBytes);
    checksum.update(out);
    return std::string_view(out);
  }
  eof = true;
  if (in.size() < kTrailerBytes) return corruption_error(file.location(), errors::CorruptionTruncated{});
  out = in.substr(0, in.size() - kTrailerBytes);
  checksum.update(out);
  const std::string_view trailer = std::string_view(in).substr(in.size() - kTrailerBytes);
  if (!trailer.starts_with(kChecksumFrame) || trailer.substr(kChecksumFrame.size()) != checksum.finish())
    return corruption_error(file.location(), errors::CorruptionChecksum{});
  return std::string_view(out);
}

}  // namespace cc::backup
