#include "server/backup/wrapped_key.h"

#include <array>
#include <vector>

#include <gtest/gtest.h>
#include <sodium.h>

#include "server/backup/encrypted_file.h"
#include "server/backup/local_storage.h"

namespace cc::backup {
namespace {

std::string cheap_hash_of(std::string_view secret) {
  std::array<char, crypto_pwhash_STRBYTES> text{};
  EXPECT_GE(sodium_init(), 0);
  EXPECT_EQ(crypto_pwhash_str_alg(text.data(), secret.data(), secret.size(), 1, 8192, crypto_pwhash_ALG_ARGON2ID13), 0);
  return text.data();
}

TEST(WrappedKey, IsOpenedByEachSecretAndNoOther) {
  const std::vector<std::string> hashes{cheap_hash_of("first"), "$2a$10$imported", cheap_hash_of("second")};
  const std::string wrapped = wrap_key("the key", hashes);
  EXPECT_FALSE(wrapped.contains("the key"));
  EXPECT_EQ(unwrap_key(wrapped, "first").value(), "the key");
  EXPECT_EQ(unwrap_key(wrapped, "second").value(), "the key");
  EXPECT_EQ(unwrap_key(wrapped, "third").value(), std::nullopt);
  EXPECT_EQ(wrap_key("the key", std::span(hashes).subspan(1, 1)), "");
}

TEST(WrappedKey, IsNotOpenedIfItIsTruncatedOrAsksForTooMuchWork) {
  std::string wrapped = wrap_key("the key", std::vector{cheap_hash_of("secret")});
  for (std::size_t size = 0; size < wrapped.size(); ++size)
    EXPECT_EQ(unwrap_key(wrapped.substr(0, size), "secret").value(), std::nullopt) << size;
  wrapped[3] = '\x7f';  // two billion passes
  EXPECT_EQ(unwrap_key(wrapped, "secret").value(), std::nullopt);
}

TEST(WrappedKey, IsAuthenticatedByTheFileThatCarriesIt) {
  const TempDirectory directory = TempDirectory::create().value();
  const Path path = directory.path() / "one.ccbackup";
  EncryptedFileWriter writer = EncryptedFileWriter::create(path, "the key", "wrapped").value();
  ASSERT_TRUE(writer.write("content"));
  ASSERT_TRUE(writer.finish());
  const StorageFileRef file = make_local_file_ref(path);
  EXPECT_EQ(EncryptedFileReader::read_wrapped_key(file).value(), "wrapped");
  EXPECT_EQ(EncryptedFileReader::open(file, "the key")->read_chunk().value(), "content");

  std::string bytes = read_file(path).value();
  bytes[bytes.find("wrapped")] = 'W';
  ASSERT_TRUE(write_file(path, bytes));
  EXPECT_EQ(EncryptedFileReader::open(file, "the key")->read_chunk().error().code, Code::corruption);
}

}  // namespace
}  // namespace cc::backup
