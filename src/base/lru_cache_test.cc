#include "base/lru_cache.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(LruCache, RemovesTheLeastRecentlyUsedEntry) {
  LruCache<int> cache(30);
  cache.put("a", 1, 10);
  cache.put("b", 2, 10);
  cache.put("c", 3, 10);
  ASSERT_NE(cache.find("a"), nullptr);
  cache.put("d", 4, 10);
  EXPECT_EQ(cache.find("b"), nullptr);
  EXPECT_EQ(*cache.find("a"), 1);
  EXPECT_EQ(cache.used_bytes(), 30U);
  cache.put("a", 5, 30);
  EXPECT_EQ(*cache.find("a"), 5);
  EXPECT_EQ(cache.find("d"), nullptr);
}

TEST(LruCache, OneOwnerDoesNotReplaceTheValuesOfAnother) {
  LruCache<int> cache(100);
  cache.put("kept", 1, 10, "ann");
  for (const std::size_t bytes : {30U, 40U, 50U, 95U, 30U, 90U, 10U}) {
    cache.put(std::to_string(bytes), 2, bytes, "bob");
    EXPECT_LE(cache.used_bytes(), 100U);
  }
  cache.put("large", 2, 80, "bob");
  cache.put("new", 3, 10, "cay");
  EXPECT_NE(cache.find("kept"), nullptr);
  EXPECT_NE(cache.find("new"), nullptr);
}

TEST(LruCache, IgnoresEntriesLargerThanItsCapacity) {
  LruCache<int> cache(30);
  cache.put("a", 1, 10);
  cache.put("a", 2, 31);
  EXPECT_EQ(cache.find("a"), nullptr) << "the old value is gone, too";
  EXPECT_EQ(cache.used_bytes(), 0U);
}

}  // namespace
}  // namespace cc
