#include "base/system/file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <thread>

#include <gtest/gtest.h>

namespace cc {
namespace {

std::size_t files_in(const Path& directory) {
  return static_cast<std::size_t>(
      std::distance(std::filesystem::directory_iterator(directory), std::filesystem::directory_iterator()));
}

struct stat stat_file(const Path& path) {
  struct stat status{};
  EXPECT_EQ(::lstat(path.c_str(), &status), 0) << path;
  return status;
}

unsigned file_mode(const Path& path) {
  return stat_file(path).st_mode & 07777;
}

class Umask {
 public:
  explicit Umask(mode_t mask) : before_(::umask(mask)) {}
  ~Umask() { ::umask(before_); }
  Umask(const Umask&) = delete;
  Umask& operator=(const Umask&) = delete;

 private:
  mode_t before_;
};

TEST(File, IsReplacedAtomicallyWithTheGivenMode) {
  const TempDirectory directory;
  const Path file = directory.path() / "a";
  ASSERT_TRUE(write_file(file, "one", 0600));
  ASSERT_TRUE(write_file(file, "two", 0600));
  EXPECT_EQ(read_file(file).value(), "two");
  EXPECT_EQ(file_mode(file), 0600u);
  EXPECT_EQ(directory_size_bytes(directory.path()), 3u);
  EXPECT_EQ(files_in(directory.path()), 1u) << "nothing is left beside it";
  const auto missing = read_file(directory.path() / "none");
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error().code, Code::not_found);
  EXPECT_NE(missing.error().message.find("none"), std::string::npos);
}

TEST(OutputFile, UsesTheUmaskForNewFiles) {
  const TempDirectory directory;
  const Umask mask(027);
  ASSERT_TRUE(write_output_file(directory.path() / "a", "x"));
  ASSERT_TRUE(write_output_file(directory.path() / "b", "x", 0600));
  EXPECT_EQ(file_mode(directory.path() / "a"), 0640u);
  EXPECT_EQ(file_mode(directory.path() / "b"), 0600u);
  EXPECT_EQ(files_in(directory.path()), 2u);
}

TEST(OutputFile, KeepsModeAndOwnerAndReplacesAtomically) {
  const TempDirectory directory;
  const Path file = directory.path() / "a";
  ASSERT_TRUE(write_file(file, "old", 0604));
  const bool root = ::geteuid() == 0;
  if (root) ASSERT_EQ(::chown(file.c_str(), 65534, 65534), 0);
  const struct stat before = stat_file(file);
  ASSERT_TRUE(write_output_file(file, "new"));
  const struct stat after = stat_file(file);
  EXPECT_EQ(read_file(file).value(), "new");
  EXPECT_EQ(after.st_mode, before.st_mode);
  EXPECT_EQ(after.st_uid, before.st_uid);
  EXPECT_EQ(after.st_gid, before.st_gid);
  EXPECT_NE(after.st_ino, before.st_ino);
}

TEST(OutputFile, FollowsLinksAlsoToMissingFiles) {
  const TempDirectory directory;
  const Path target = directory.path() / "target", link = directory.path() / "link",
             relative = directory.path() / "relative";
  std::filesystem::create_symlink("target", relative);
  std::filesystem::create_symlink(relative, link);
  ASSERT_TRUE(write_output_file(link, "one"));
  EXPECT_EQ(read_file(target).value(), "one");
  ASSERT_TRUE(write_output_file(link, "two"));
  EXPECT_EQ(read_file(target).value(), "two");
  EXPECT_TRUE(std::filesystem::is_symlink(link) && std::filesystem::is_symlink(relative));
  EXPECT_EQ(files_in(directory.path()), 3u);
}

TEST(OutputFile, IsOverwrittenInPlaceIfItHasHardLinks) {
  const TempDirectory directory;
  const Path file = directory.path() / "a", other = directory.path() / "b";
  ASSERT_TRUE(write_file(file, "something long"));
  std::filesystem::create_hard_link(file, other);
  ASSERT_TRUE(write_output_file(file, "new"));
  EXPECT_EQ(read_file(other).value(), "new");
}

TEST(OutputFile, WritesToPipesAndDevices) {
  const TempDirectory directory;
  const Path pipe = directory.path() / "pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  Result<std::string> read;
  std::thread reader([&] { read = read_file(pipe); });
  EXPECT_TRUE(write_output_file(pipe, "through the pipe"));
  reader.join();
  EXPECT_EQ(read.value(), "through the pipe");
  EXPECT_TRUE(S_ISFIFO(stat_file(pipe).st_mode));

  const struct stat before = stat_file("/dev/null");
  EXPECT_TRUE(write_output_file("/dev/null", "away"));
  EXPECT_EQ(stat_file("/dev/null").st_mode, before.st_mode);
  const auto full = write_output_file("/dev/full", "no room");
  ASSERT_FALSE(full);
  EXPECT_EQ(full.error().code, Code::unavailable);
}

TEST(OutputFile, SupportsTheLongestFileName) {
  const TempDirectory directory;
  const Path file = directory.path() / std::string(255, 'n');
  ASSERT_TRUE(write_output_file(file, "x"));
  ASSERT_TRUE(write_file(file, "y"));
  EXPECT_EQ(read_file(file).value(), "y");
}

TEST(OutputFile, KeepsTheOldContentIfNotFinished) {
  const TempDirectory directory;
  const Path file = directory.path() / "a";
  ASSERT_TRUE(write_file(file, "old"));
  {
    auto writing = OutputFile::open(file);
    ASSERT_TRUE(writing);
    ASSERT_TRUE(writing->write("half"));
  }
  EXPECT_EQ(read_file(file).value(), "old");
  EXPECT_EQ(files_in(directory.path()), 1u);
  EXPECT_FALSE(write_output_file(directory.path(), "a folder is no file"));
  EXPECT_FALSE(write_output_file(directory.path() / "none" / "a", "x"));
}

TEST(TempDirectory, IsRemovedWithItsContentAndReportsErrors) {
  Path path;
  {
    const TempDirectory directory;
    path = directory.path();
    ASSERT_TRUE(write_file(path / "a", "x"));
  }
  EXPECT_FALSE(std::filesystem::exists(path));
  const char* before = std::getenv("TMPDIR");
  const std::string saved = before != nullptr ? before : "";
  ::setenv("TMPDIR", "/nonexistent", 1);
  const auto none = TempDirectory::create();
  before != nullptr ? ::setenv("TMPDIR", saved.c_str(), 1) : ::unsetenv("TMPDIR");
  ASSERT_FALSE(none);
  EXPECT_NE(none.error().message.find("/nonexistent"), std::string::npos);
}

TEST(NewFile, ExistsOnlyAfterItWasFinished) {
  const TempDirectory directory;
  const Path path = directory.path() / "new";
  {
    auto file = FileWriter::create(path, 0600);
    ASSERT_TRUE(file);
    EXPECT_TRUE(file->write("half"));
  }
  EXPECT_FALSE(std::filesystem::exists(path));
  auto file = FileWriter::create(path, 0600);
  ASSERT_TRUE(file);
  EXPECT_TRUE(file->write("one "));
  EXPECT_TRUE(file->write("two"));
  EXPECT_TRUE(file->finish());
  EXPECT_EQ(read_file(path), "one two");
  EXPECT_EQ(FileWriter::create(path).error().code, Code::already_exists);
}

TEST(NewFile, ContainsAllWritesLargeAndSmall) {
  const TempDirectory directory;
  auto file = FileWriter::create(directory.path() / "new");
  ASSERT_TRUE(file);
  std::string all;
  for (const std::size_t size : {1u, 3u << 20, 700'000u, 700'000u, 5u}) {
    all.append(size, static_cast<char>('a' + all.size() % 26));
    ASSERT_TRUE(file->write(std::string_view(all).substr(all.size() - size)));
  }
  ASSERT_TRUE(file->finish());
  EXPECT_TRUE(read_file(directory.path() / "new") == all);
}

TEST(WriteBack, KeepsTheContentAndReportsAMissingFile) {
  const TempDirectory directory;
  const Path path = directory.path() / "file";
  ASSERT_TRUE(write_file(path, "abc"));
  EXPECT_TRUE(flush_dirty_pages(path));
  EXPECT_EQ(read_file(path), "abc");
  EXPECT_EQ(flush_dirty_pages(directory.path() / "none").error().code, Code::not_found);
}

TEST(OpenFile, CanBeReadCompletelyAfterItsDeletion) {
  const TempDirectory directory;
  const Path path = directory.path() / "file";
  ASSERT_TRUE(write_file(path, "abcdef"));
  auto file = FileReader::open(path);
  ASSERT_TRUE(file);
  std::filesystem::remove(path);
  char chunk[4];
  EXPECT_EQ(file->read(chunk, 4), 4u);
  EXPECT_EQ(std::string_view(chunk, 4), "abcd");
  EXPECT_EQ(file->read(chunk, 4), 2u);
  EXPECT_EQ(file->read(chunk, 4), 0u);
  EXPECT_EQ(FileReader::open(path).error().code, Code::not_found);
}

}  // namespace
}  // namespace cc
