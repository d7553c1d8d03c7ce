#include "agent/atomic_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::agent {
namespace {

using ::testing::HasSubstr;

class AtomicFileTest : public ::testing::Test {
 protected:
  static unsigned file_mode(const Path& path) {
    struct stat status{};
    ::stat(path.c_str(), &status);
    return status.st_mode & 07777;
  }
  std::size_t files() const {
    return static_cast<std::size_t>(std::distance(std::filesystem::directory_iterator(directory_.path()), {}));
  }

  TempDirectory directory_;
  const Path path_ = directory_.path() / "shop.conf";
};

TEST_F(AtomicFileTest, KeepsTheOldContentUntilReplaced) {
  ASSERT_TRUE(write_file(path_, "old", 0640));
  auto next = AtomicFile::stage(path_, "new", {});
  ASSERT_TRUE(next) << next.error().message;
  EXPECT_EQ(read_file(path_), "old");
  ASSERT_TRUE(next->commit());
  EXPECT_EQ(read_file(path_), "new");
  EXPECT_EQ(file_mode(path_), 0640u);
  EXPECT_EQ(files(), 1u);
}

TEST_F(AtomicFileTest, RemovesTheNewFileIfNotReplaced) {
  ASSERT_TRUE(write_file(path_, "old"));
  ASSERT_TRUE(AtomicFile::stage(path_, "new", {}));
  EXPECT_EQ(read_file(path_), "old");
  EXPECT_EQ(files(), 1u);
}

TEST_F(AtomicFileTest, SetsTheMode) {
  ASSERT_TRUE(AtomicFile::stage(path_, "new", {.default_mode = 0600})->commit());
  EXPECT_EQ(file_mode(path_), 0600u);
  ASSERT_TRUE(AtomicFile::stage(path_, "new", {.mode = 0644})->commit());
  EXPECT_EQ(file_mode(path_), 0644u);
}

TEST_F(AtomicFileTest, FollowsSymbolicLinks) {
  ASSERT_TRUE(write_file(path_, "old"));
  const Path link = directory_.path() / "link";
  ASSERT_EQ(::symlink("shop.conf", link.c_str()), 0);
  ASSERT_TRUE(AtomicFile::stage(link, "new", {})->commit());
  EXPECT_TRUE(std::filesystem::is_symlink(link));
  EXPECT_EQ(read_file(path_), "new");
}

TEST_F(AtomicFileTest, APreviewHasTheNewContentAndTheOtherFilesInAnotherDirectory) {
  ASSERT_TRUE(write_file(path_, "old"));
  ASSERT_TRUE(write_file(directory_.path() / "included", "text"));
  Path file;
  {
    const auto preview = PreviewDirectory::create(path_, "new");
    file = preview.value().file();
    EXPECT_EQ(file.filename(), path_.filename());
    EXPECT_EQ(read_file(file), "new");
    EXPECT_EQ(read_file(file.parent_path() / "included"), "text");
    EXPECT_EQ(file_mode(file.parent_path()), 0700u);
    EXPECT_EQ(files(), 2u);
  }
  EXPECT_FALSE(std::filesystem::exists(file.parent_path()));
  EXPECT_EQ(read_file(path_), "old");
  EXPECT_EQ(files(), 2u);
}

TEST_F(AtomicFileTest, RestoresABackup) {
  const auto missing_backup = FileBackup::capture(path_);
  ASSERT_TRUE(write_file(path_, "old", 0640));
  const auto old_backup = FileBackup::capture(path_);
  ASSERT_TRUE(AtomicFile::stage(path_, "new", {.mode = 0600})->commit());
  ASSERT_TRUE(old_backup->restore());
  EXPECT_TRUE(is_file_up_to_date(path_, "old", {.mode = 0640}));
  ASSERT_TRUE(missing_backup->restore());
  EXPECT_EQ(files(), 0u);
}

TEST_F(AtomicFileTest, ReportsErrorsOfTheSystem) {
  const auto next = AtomicFile::stage(directory_.path() / "none" / "a", "x", {});
  ASSERT_FALSE(next);
  EXPECT_THAT(next.error().message, HasSubstr("No such file or directory"));
}

TEST_F(AtomicFileTest, DetectsFilesThatAreUpToDate) {
  ASSERT_TRUE(write_file(path_, "text", 0640));
  EXPECT_TRUE(is_file_up_to_date(path_, "text", {}));
  EXPECT_TRUE(is_file_up_to_date(path_, "text", {.mode = 0640}));
  EXPECT_FALSE(is_file_up_to_date(path_, "text", {.mode = 0600}));
  EXPECT_FALSE(is_file_up_to_date(path_, "next", {}));
  EXPECT_FALSE(is_file_up_to_date(directory_.path() / "none", "", {}));
}

TEST(Owner, CanBeAUserAGroupOrBoth) {
  FilePermissions access;
  ASSERT_TRUE(parse_file_owner("root", access));
  EXPECT_EQ(access.uid, 0u);
  EXPECT_FALSE(access.gid);
  ASSERT_TRUE(parse_file_owner(":7", access));
  EXPECT_EQ(access.gid, 7u);
  EXPECT_FALSE(parse_file_owner("no-such-user", access));
}

}  // namespace
}  // namespace cc::agent
