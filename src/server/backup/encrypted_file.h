// Backups that are encrypted with the installation's encryption key (libsodium's secretstream: XChaCha20-Poly1305),
// in pieces of limited size. Without the key they cannot be read, and every change, omission or truncation is
// detected.
//
// "CCSEAL01"  key id, 16 bytes  header, 24 bytes  { length, 4 bytes  encrypted piece }…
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

// Writes a new file, which appears under its name after finish().
class EncryptedFileWriter {
 public:
  // `encryption_key`: security.encryption_key; empty for an unencrypted file.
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

// Reads a file sequentially, from any storage.
class EncryptedFileReader {
 public:
  // corruption if the file is not a backup; invalid_argument if it is encrypted with another key, or if it is
  // encrypted and `encryption_key` is empty.
  static Result<EncryptedFileReader> open(const FileRef& file, std::string_view encryption_key);
  ~EncryptedFileReader();
  EncryptedFileReader(EncryptedFileReader&&) noexcept;
  EncryptedFileReader& operator=(EncryptedFileReader&&) = delete;

  // The next bytes, valid until the next call; empty at the end. corruption if they were changed or truncated.
  Result<std::string_view> read_chunk();

 private:
  struct Impl;
  explicit EncryptedFileReader(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::backup
