#include "store/view/packed_release.h"

#include <memory>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"

namespace cc::view {
namespace {

Release published(std::string content) {
  Release release;
  release.address = {.environment = "prod", .application = "shop", .cluster = "default", .name = "a/b.yaml"};
  release.address_text = release.address.to_string();
  release.revision = 77;
  release.number = 12;
  release.format = ConfigFormat::yaml;
  release.is_secret = true;
  release.content = std::move(content);
  release.size_bytes = release.content.size();
  release.etag = "\"77\"";
  release.author = "wang";
  release.comment = "a comment";
  release.published_at = Timestamp(std::chrono::milliseconds(1'798'078'230'561));
  release.rolled_back_from = 3;
  release.create_revision = 5;
  release.consul_flags = 42;
  release.md5 = md5_hex(release.content.unchecked_bytes());
  release.sha256 = sha256_hex(release.content.unchecked_bytes());
  return release;
}

void expect_equal(const Release& a, const Release& b) {
  EXPECT_EQ(a.address, b.address);
  EXPECT_EQ(static_cast<const ReleaseInfo&>(a), static_cast<const ReleaseInfo&>(b));
  EXPECT_EQ(a.content.unchecked_bytes(), b.content.unchecked_bytes());
  EXPECT_EQ(a.etag, b.etag);
  EXPECT_EQ(a.create_revision, b.create_revision);
  EXPECT_EQ(a.consul_flags, b.consul_flags);
  EXPECT_EQ(a.revealed_copy, b.revealed_copy);
  EXPECT_EQ(a.is_revealed, b.is_revealed);
}

ReleasePtr not_secret(std::string content, Revision revision = 77) {
  Release release = published(std::move(content));
  release.is_secret = false;
  release.revision = revision;
  release.etag = '"' + std::to_string(revision) + '"';
  return std::make_shared<const Release>(std::move(release));
}

TEST(PackedRelease, RoundTripsEqualContentsOfAnySize) {
  for (const std::size_t size : {0, 999, 1000, 2047, 2048, 16'384, 16'385, 100'000}) {
    SCOPED_TRACE(size);
    const ReleasePtr first = not_secret(std::string(size, 'x')), second = not_secret(std::string(size, 'x'), 78);
    PackedReleasePtr packed_first = PackedRelease::pack(first);
    const PackedReleasePtr packed_second = PackedRelease::pack(second);
    expect_equal(*packed_first->unpack(), *first);
    packed_first.reset();
    EXPECT_EQ(packed_second->content_size(), size);
    EXPECT_EQ(packed_second->format(), ConfigFormat::yaml);
    expect_equal(*packed_second->unpack(), *second);
  }
}

TEST(PackedRelease, RoundTripsIncompressibleContentAndLongFields) {
  for (const std::size_t size : {1000, 2047, 2048, 65'535, 65'536}) {
    SCOPED_TRACE(size);
    for (const auto field : {&Release::author, &Release::comment}) {
      Release release = *not_secret(random_bytes(std::min<std::size_t>(size, 2047)));
      release.*field = std::string(size, 'a');
      expect_equal(*PackedRelease::pack(Release(release))->unpack(), release);
    }
  }
}

TEST(PackedRelease, KeepsEqualContentsOnceAndOnlyWhileTheyAreUsed) {
  ReleasePtr first = not_secret(std::string(100'000, 'y')), second = not_secret(first->content.unchecked_bytes(), 78);
  const std::weak_ptr<const Release> first_copy = first, second_copy = second;
  PackedReleasePtr packed_first = PackedRelease::pack(std::exchange(first, nullptr));
  PackedReleasePtr packed_second = PackedRelease::pack(std::exchange(second, nullptr));
  EXPECT_TRUE(second_copy.expired());
  packed_first.reset();
  EXPECT_FALSE(first_copy.expired());
  packed_second.reset();
  EXPECT_TRUE(first_copy.expired());
}

TEST(PackedRelease, DoesNotShareContentsWhoseChecksumsOnlyAreEqual) {
  for (const std::size_t size : {3000, 100'000}) {
    const ReleasePtr first = not_secret(std::string(size, 'a'));
    Release other = *first;
    other.content = other.content.unchecked_bytes().substr(0, other.content.size() - 1) + 'b';
    const PackedReleasePtr packed_first = PackedRelease::pack(first);
    EXPECT_EQ(PackedRelease::pack(Release(other))->unpack()->content.unchecked_bytes(),
              other.content.unchecked_bytes());
  }
}

TEST(PackedRelease, HasOneUnpackedCopyWhileItIsUsed) {
  const PackedReleasePtr packed = PackedRelease::pack(not_secret(std::string(5000, 'x')));
  ReleasePtr copy = packed->unpack();
  EXPECT_EQ(packed->unpack(), copy);
  const std::weak_ptr<const Release> unused = std::exchange(copy, nullptr);
  EXPECT_TRUE(unused.expired());
}

TEST(PackedRelease, RoundTripsASecretOfAnySize) {
  for (const std::size_t size : {0, 1, 256, 512, 513, 4096, 4097, 100'000}) {
    SCOPED_TRACE(size);
    const Release release = published(std::string(size, 'x'));
    const PackedReleasePtr packed = PackedRelease::pack(Release(release));
    EXPECT_EQ(packed->address(), release.address_text);
    EXPECT_EQ(packed->revision(), 77u);
    EXPECT_FALSE(packed->is_deleted());
    EXPECT_TRUE(packed->is_secret());
    EXPECT_EQ(packed->format(), ConfigFormat::yaml);
    EXPECT_EQ(packed->create_revision(), 5u);
    EXPECT_EQ(packed->content_size(), size);
    expect_equal(*packed->unpack(), release);
    expect_equal(*PackedRelease::pack(std::make_shared<const Release>(release))->unpack(), release);
  }
}

TEST(PackedRelease, KeepsHowItWasPublished) {
  Release release = published(std::string(600, 'x'));
  release.draft_author = "li";
  release.warnings_json = R"([{"code":"octal","line":1,"column":7}])";
  release.change_number = 0x1'0000'0089;
  release.emergency_reason = "the shop is down";
  expect_equal(*PackedRelease::pack(Release(release))->unpack(), release);
}

TEST(PackedRelease, CanBeATombstone) {
  Release tombstone = published("");
  tombstone.deleted = true;
  tombstone.md5 = tombstone.sha256 = "";
  const PackedReleasePtr packed = PackedRelease::pack(Release(tombstone));
  EXPECT_TRUE(packed->is_deleted());
  expect_equal(*packed->unpack(), tombstone);
}

TEST(PackedRelease, KeepsTheAppearanceOfARelease) {
  Release masked = published("******");
  masked.etag = "\"77-masked\"";
  masked.md5 = masked.sha256 = "";
  expect_equal(*PackedRelease::pack(Release(masked))->unpack(), masked);

  Release with_values = published("password: x");
  with_values.etag = "\"77-values\"";
  with_values.is_revealed = true;
  const PackedReleasePtr packed = PackedRelease::pack(Release(with_values));
  EXPECT_FALSE(packed->has_encrypted_values());
  expect_equal(*packed->unpack(), with_values);

  Release encrypted = published("password: SEALED(x)");
  encrypted.revealed_copy = std::make_shared<const Release>(with_values);
  EXPECT_TRUE(PackedRelease::pack(Release(encrypted))->has_encrypted_values());
  expect_equal(*PackedRelease::pack(Release(encrypted))->unpack(), encrypted);
}

// Large configs are not copied for each I/O thread that reads them.
TEST(PackedRelease, SharesLargeContent) {
  const auto large = std::make_shared<const Release>(published(std::string(100'000, 'x')));
  EXPECT_EQ(PackedRelease::pack(large)->unpack(), large);
}

TEST(PackedRelease, ReusesTheMemoryOfASmallRelease) {
  Release release = published(std::string(256, 'x'));
  const char* const memory = release.content.unchecked_bytes().data();
  PackedRelease::pack(std::move(release));
  // NOLINTNEXTLINE(bugprone-use-after-move): pack() promises to keep the memory
  EXPECT_EQ(release.content.unchecked_bytes().data(), memory);
}

}  // namespace
}  // namespace cc::view
