// Encrypts backups in 256 KiB chunks with libsodium's secretstream (XChaCha20-Poly1305), using a key derived from the
// installation's encryption key. Any modification, omission or truncation is detected. The layout is:
//
//   "CCSEAL01" | key ID (16 bytes) | header (24 bytes) | { length (4 bytes, little-endian) | encrypted chunk }…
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
  // `encryption_key` is security.encryption_key, or empty to disable encryption.
  static Result<EncryptedFileWriter> create(const Path& file, std::string_view encryption_key);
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
