#include "cli/releases/transfer/config_tree.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::cli {
namespace {

using testing::ElementsAre;

std::vector<std::string> entry_names(const std::vector<ZipEntry>& entries) {
  std::vector<std::string> names;
  for (const ZipEntry& entry : entries)
    names.push_back(entry.name);
  return names;
}

TEST(Folder, RoundTrips) {
  const TempDirectory directory;
  ConfigTree tree;
  tree.entries = {
      {"default/.env", "A=1"}, {"default/a.yaml", "a: 1\r\n"}, {"default/conf.d/中.txt", std::string("\0x", 2)}};
  tree.manifest.configs = {{"default/.env", {ConfigFormat::text}}, {"default/a.yaml", {ConfigFormat::text}}};
  ASSERT_TRUE(write_directory_tree(directory.path() / "out", tree));
  const auto read = read_directory_tree(directory.path() / "out", {}, {}).value();
  ASSERT_EQ(entry_names(read.entries), entry_names(tree.entries));
  for (std::size_t i = 0; i < tree.entries.size(); ++i)
    EXPECT_EQ(read.entries[i].content, tree.entries[i].content);
  EXPECT_EQ(read.manifest, tree.manifest);
  EXPECT_THAT(read.skip_messages, testing::IsEmpty());
}

TEST(Folder, SkipsHiddenFilesWithAWarningUnlessRequestedOrListed) {
  const TempDirectory directory;
  ConfigTree tree;
  tree.entries = {{".git/config", "x"},
                  {"default/.a.swp", "x"},
                  {"default/.d/b", "x"},
                  {"default/.d/c", "x"},
                  {"default/a.yaml", "x"}};
  ASSERT_TRUE(write_directory_tree(directory.path(), tree));
  const auto plain = read_directory_tree(directory.path(), {}, {}).value();
  EXPECT_THAT(entry_names(plain.entries), ElementsAre("default/a.yaml"));
  EXPECT_THAT(plain.skip_messages,
              ElementsAre("hidden: .git/, default/.a.swp, default/.d/ (to include them: --hidden)"));
  EXPECT_THAT(entry_names(read_directory_tree(directory.path(), {.include_hidden = true}, {}).value().entries),
              ElementsAre(".git/config", "default/.a.swp", "default/.d/b", "default/.d/c", "default/a.yaml"));
  tree.manifest.configs = {{"default/.d/b", {ConfigFormat::text}}};
  ASSERT_TRUE(write_directory_tree(directory.path(), tree));
  const auto manifest_entry = read_directory_tree(directory.path(), {}, {}).value();
  EXPECT_THAT(entry_names(manifest_entry.entries), ElementsAre("default/.d/b", "default/a.yaml"));
  EXPECT_THAT(manifest_entry.skip_messages,
              ElementsAre("hidden: .git/, default/.a.swp, default/.d/c (to include them: --hidden)"));
}

TEST(Folder, FollowsOnlyLinksInsideTheDirectory) {
  const TempDirectory above;
  const Path directory = above.path() / "in";
  ASSERT_TRUE(write_directory_tree(above.path(), {.entries = {{"secret", "s"}, {"in/real/a", "x"}}}));
  std::filesystem::create_symlink("real/a", directory / "inside");
  std::filesystem::create_symlink("../secret", directory / "outside");
  std::filesystem::create_symlink("real", directory / "to-a-folder");
  std::filesystem::create_symlink("nowhere", directory / "dangling");
  const auto read = read_directory_tree(directory, {}, {}).value();
  EXPECT_THAT(entry_names(read.entries), ElementsAre("inside", "real/a"));
  EXPECT_THAT(read.skip_messages, ElementsAre("links to directories or outside: dangling, outside, to-a-folder"));
  EXPECT_THAT(read.unread_paths, testing::UnorderedElementsAre("dangling", "outside", "to-a-folder"));
}

TEST(Folder, IsNotWrittenIfNamesConflict) {
  const TempDirectory above;
  const Path directory = above.path() / "out";
  const auto refused =
      write_directory_tree(directory, {.entries = {{"default/a", "x"}, {"default/a-b", "y"}, {"default/a/b", "z"}}});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  EXPECT_THAT(refused.error().message, testing::HasSubstr("default/a and default/a/b"));
  EXPECT_THAT(refused.error().message, testing::HasSubstr(".zip"));
  EXPECT_FALSE(std::filesystem::exists(directory));
}

TEST(Folder, IgnoresTheListingOfAnEarlierExport) {
  const TempDirectory directory;
  ASSERT_TRUE(write_directory_tree(directory.path(),
                                   {.entries = {{"a", "{}"}}, .manifest = {.configs = {{"a", {ConfigFormat::json}}}}}));
  ASSERT_TRUE(write_directory_tree(directory.path(), {.entries = {{"a", "{}"}}}));
  EXPECT_TRUE(read_directory_tree(directory.path(), {}, {}).value().manifest.empty());
  ASSERT_TRUE(write_file(directory.path() / kExportManifestFileName, "nonsense"));
  EXPECT_FALSE(read_directory_tree(directory.path(), {}, {}));
}

TEST(Folder, ReadsOnlyIncludedFiles) {
  const TempDirectory directory;
  ASSERT_TRUE(
      write_directory_tree(directory.path(), {.entries = {{"LICENSE", "x"}, {"a.yml", "x"}, {"deep/b.yml", "x"}}}));
  EXPECT_THAT(entry_names(read_directory_tree(directory.path(), {.include_glob = "*.yml"}, {}).value().entries),
              ElementsAre("a.yml", "deep/b.yml"));
}

TEST(Folder, ReturnsNotFoundIfItDoesNotExist) {
  const TempDirectory directory;
  const auto read = read_directory_tree(directory.path() / "absent", {}, {});
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, Code::not_found);
}

}  // namespace
}  // namespace cc::cli
