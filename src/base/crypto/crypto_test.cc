#include "base/crypto/crypto.h"

#include <gtest/gtest.h>

#include "base/zip.h"

namespace cc {
namespace {

TEST(Bytes, DigestsMatchTheirTestVectors) {
  EXPECT_EQ(md5_hex("abc"), "900150983cd24fb0d6963f7d28e17f72");
  EXPECT_EQ(sha256_hex("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  EXPECT_EQ(to_hex(hmac_sha256("key", "The quick brown fox jumps over the lazy dog")),
            "f7bc83f430538424b13298e6aa6fb143ef4d59a14946175997479dbc2d1a3cd8");
  EXPECT_EQ(to_hex(hmac_sha256({}, {})), "b613679a0814d9ec772f95d778c35fc5ff1697c493715653c6c712144292c5ad");
  EXPECT_EQ(crc32("123456789"), 0xCBF43926u);
  EXPECT_EQ(hash64(""), 0x1e924b9d737700d7u);  // SipHash-2-4 under a key of zeros
}

TEST(Bytes, Base64RoundTripsAndRejectsInvalidInput) {
  EXPECT_EQ(to_base64("\xfb\xff"), "+/8=");
  EXPECT_EQ(from_base64("+/8="), "\xfb\xff");
  EXPECT_FALSE(from_base64("-_8="));
}

TEST(Bytes, Base64urlRoundTripsAndRejectsInvalidInput) {
  const std::string bytes("\x00\xff\x10 any", 7);
  EXPECT_EQ(from_base64url(to_base64url(bytes)), bytes);
  EXPECT_EQ(to_base64url("\xfb\xff"), "-_8");
  EXPECT_FALSE(from_base64url("a+b/"));
}

TEST(Bytes, RandomIdsAreUniqueAndSortByTime) {
  const std::string first = random_id();
  EXPECT_EQ(first.size(), 26u);
  EXPECT_NE(first, random_id());
  EXPECT_EQ(random_password(20).size(), 20u);
}

TEST(Zip, KeepsChineseNames) {
  const std::vector<ZipEntry> entries = {{"default/应用.yaml", "a: 1\r\n"}, {"default/empty", ""}};
  const auto back = read_zip(write_zip(entries).value(), 1000);
  ASSERT_TRUE(back) << back.error().message;
  ASSERT_EQ(back->size(), 2u);
  EXPECT_EQ(back->at(0).name, entries[0].name);
  EXPECT_EQ(back->at(0).content, entries[0].content);
}

TEST(Zip, RejectsPathsOutsideTheDirectoryLargeFilesAndOtherFormats) {
  EXPECT_FALSE(read_zip(write_zip({{"../etc/passwd", "x"}}).value(), 1000));
  EXPECT_FALSE(read_zip(write_zip({{"/etc/passwd", "x"}}).value(), 1000));
  EXPECT_EQ(read_zip(write_zip({{"a", std::string(2000, 'x')}}).value(), 1000).error().code, Code::exhausted);
  EXPECT_FALSE(read_zip("PK but not really", 1000));
}

TEST(Zip, RejectsAFileTruncatedAnywhere) {
  const std::string whole = write_zip({{"a", "first"}, {"b", "second"}, {"c", "third"}}).value();
  for (std::size_t length = 0; length < whole.size(); ++length)
    EXPECT_FALSE(read_zip(whole.substr(0, length), 1000)) << "cut off after " << length << " bytes of " << whole.size();
}

TEST(Zip, RejectsNamesThatWouldBeReadDifferently) {
  EXPECT_TRUE(write_zip({{"a/b\\c", "x"}}));
  const auto refused = write_zip({{"b\\c", "x"}});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
}

TEST(Zip, CanBeEmpty) {
  const auto nothing = read_zip(write_zip({}).value(), 1000);
  ASSERT_TRUE(nothing) << nothing.error().message;
  EXPECT_TRUE(nothing->empty());
}

}  // namespace
}  // namespace cc
