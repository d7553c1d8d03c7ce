// Encrypts backups in 256 KiB chunks with libsodium's secretstream (XChaCha20-Poly1305), using a key derived from the
// installation's encryption key. Any modification, omission or truncation is detected. The layout is:
//
//   "CCSEAL01" | key ID (16 bytes) | header (24 bytes) | { length (4 bytes, little-endian) | encrypted chunk }…
//
// A backup that carries its key (wrapped_key.h) starts differently. Its first chunk authenticates the wrapped key:
//
//   "CCSEAL02" | length (4 bytes) | wrapped key | key ID | …
//
// An unencrypted backup is a .tar.zst that any tar can open, followed by a skippable Zstandard frame with the SHA-256
// of everything before it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/system/file.h"
#include "server/backup/storage.h"

namespace cc::backup {

// Writes a new file, which is kept only if finish() succeeds. Blocks, and is not thread-safe.
class EncryptedFileWriter {
 public:
  // `encryption_key` is security.encryption_key, or empty to disable encryption. An encrypted file carries
  // `wrapped_key`, unless that is empty.
  static Result<EncryptedFileWriter> create(const Path& file, std::string_view encryption_key,
                                            std::string_view wrapped_key = {});
  ~EncryptedFileWriter();
  EncryptedFileWriter(EncryptedFileWriter&&) noexcept;
  EncryptedFileWriter& operator=(EncryptedFileWriter&&) = delete;

  Result<> write(std::string_view bytes);
  Result<> finish();  // call it once, at the end

 private:
  struct Impl;
  explicit EncryptedFileWriter(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Reads a file sequentially from any storage. Blocks, and is not thread-safe.
class EncryptedFileReader {
 public:
  // Fails with corruption if the file is not a backup, and with invalid_argument if it is encrypted and
  // `encryption_key` is empty or does not match.
  static Result<EncryptedFileReader> open(const StorageFileRef& file, std::string_view encryption_key);
  // Returns the wrapped key that the file carries, or "" if it has none. Fails with corruption if it is not a backup.
  static Result<std::string> read_wrapped_key(const StorageFileRef& file);
  ~EncryptedFileReader();
  EncryptedFileReader(EncryptedFileReader&&) noexcept;
  EncryptedFileReader& operator=(EncryptedFileReader&&) = delete;

  // Returns the next chunk, which is valid until the next call and empty at the end. Fails with corruption if the file
  // was modified or truncated. An unencrypted file is verified only at its end.
  Result<std::string_view> read_chunk();

 private:
  struct Impl;
  explicit EncryptedFileReader(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::backup
