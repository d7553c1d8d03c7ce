#include "base/compression.h"

#include <random>

#include <gtest/gtest.h>

namespace cc {
namespace {

std::string random_settings(std::size_t bytes) {
  std::mt19937_64 random(bytes);
  std::string text;
  while (text.size() < bytes)
    text += "setting" + std::to_string(text.size()) + "=" + std::to_string(random()) + "\n";
  return text;
}

TEST(Zstd, GivesBackWhatWasCompressed) {
  for (const std::size_t size : {0u, 1u, 5000u, 300'000u}) {
    const std::string text = random_settings(size);
    EXPECT_EQ(zstd_decompress(zstd_compress(text), text.size()), text);
  }
}

TEST(Zstd, AChangedLineCostsLittleAtAnySize) {
  for (const std::size_t size : {1000u, 16'000u, 20'000u, 500'000u, 3'000'000u}) {
    const std::string before = random_settings(size);
    std::string after = before;
    after.insert(size / 2, "timeout=30s\n");
    const std::string difference = zstd_compress(after, before);
    EXPECT_LT(difference.size(), 100 + size / 1000) << size;
    EXPECT_TRUE(zstd_decompress(difference, after.size(), before) == after) << size;
  }
}

TEST(Zstd, APrefixIsUsedOnlyOnce) {
  const std::string text = random_settings(2000);
  const std::string difference = zstd_compress(text + "a=1\n", text);
  EXPECT_EQ(zstd_decompress("no frame", 5000, text), std::nullopt);
  EXPECT_EQ(zstd_decompress(difference, 5000), std::nullopt);
  EXPECT_EQ(zstd_decompress(zstd_compress(text), 5000), text);
}

TEST(Zstd, RefusesTooMuchAndWhatIsNotExactlyOneFrame) {
  const std::string frame = zstd_compress(std::string(1000, 'x'));
  EXPECT_EQ(zstd_decompress(frame, 999), std::nullopt);
  EXPECT_EQ(zstd_decompress(frame + frame, 5000), std::nullopt);
  EXPECT_EQ(zstd_decompress(frame.substr(0, frame.size() - 1), 5000), std::nullopt);
  EXPECT_EQ(zstd_decompress("", 5000), std::nullopt);
}

}  // namespace
}  // namespace cc
