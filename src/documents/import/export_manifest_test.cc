#include "documents/import/export_manifest.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using testing::HasSubstr;

TEST(ExportManifest, RoundTrips) {
  const ExportManifest listing = {.origin = {"a \"cluster\"", "dev/shop"},
                                  .configs = {{"default/.env", {Format::text}},
                                              {"default/\"quoted\\\" 中文", {Format::properties, false, 17, "a sum"}},
                                              {"default/gone", {.revision = 3, .removed = true}},
                                              {"default/new", {.revision = 3, .proposed = "another sum"}},
                                              {"default/passwords", {Format::json, true}}}};
  EXPECT_EQ(read_manifest(write_manifest(listing)).value(), listing);
  EXPECT_EQ(read_manifest(write_manifest({})).value(), ExportManifest{});
  EXPECT_EQ(write_manifest({.configs = {{"a", {Format::json}}}}), "{\n  \"configs\": {\n    \"a\": \"json\"\n  }\n}\n");
  EXPECT_EQ(write_manifest({.origin = {"c", "dev"}, .configs = {{"a", {Format::json, true, 7}}}}),
            "{\n  \"from\": {\"cluster_id\": \"c\", \"place\": \"dev\"},\n  \"configs\": {\n"
            "    \"a\": {\"format\": \"json\", \"secret\": true, \"revision\": 7}\n  }\n}\n");
}

TEST(ExportManifest, RejectsManifestsOfOtherPrograms) {
  for (const char* wrong :
       {"", "a: 1", "[]", "{}", R"({"configs": []})", R"({"configs": {"a": 1}})", R"({"configs": {"a": "ini"}})",
        R"({"configs": {"a": {"secret": true}}})", R"({"configs": {"a": {"format": "json", "secret": 1}}})",
        R"({"configs": {"a": {"format": "json", "revision": -1}}})"}) {
    const auto listing = read_manifest(wrong);
    ASSERT_FALSE(listing) << wrong;
    EXPECT_EQ(listing.error().code, Code::invalid_argument);
    EXPECT_THAT(listing.error().message, HasSubstr(".config-center.json"));
  }
}

TEST(ExportManifest, IsRemovedFromTheTree) {
  const ExportManifest listing{.configs = {{"a", {Format::xml}}}};
  std::vector<ZipEntry> tree = {{"default/a", "x"}, {std::string(kManifestFile), write_manifest(listing)}};
  EXPECT_EQ(extract_manifest(tree).value(), listing);
  ASSERT_EQ(tree.size(), 1u);
  EXPECT_EQ(tree[0].name, "default/a");
  EXPECT_EQ(extract_manifest(tree).value(), ExportManifest{});
}

TEST(ExportManifest, IsWrittenToAndReadFromAFolder) {
  const ExportManifest of_application{.origin = {"c", "dev/shop"}, .configs = {{"default/a", {Format::xml, false, 3}}}};
  const ExportManifest of_cluster{.origin = {"c", "dev/shop/default"}, .configs = {{"a", {Format::xml, false, 3}}}};
  EXPECT_EQ(manifest_of_folder("default", of_application), of_cluster);
  EXPECT_EQ(prefix_manifest("default", of_cluster), of_application);
  EXPECT_EQ(prefix_manifest("beijing", of_cluster).origin, Origin{}) << "there its revisions mean nothing";
}

TEST(ExportManifest, RecognisesFilesOfOperatingSystems) {
  for (const char* name : {"__MACOSX/default/._a.yaml", "default/.DS_Store", "default/._a.yaml", "Thumbs.db",
                           "default/thumbs.db", "default/Desktop.ini", "$RECYCLE.BIN/x"})
    EXPECT_TRUE(is_system_file(name)) << name;
  for (const char* name :
       {"default/.env", "default/a._b", "default/desktop.ini.txt", "default/MACOSX", ".config-center.json"})
    EXPECT_FALSE(is_system_file(name)) << name;
}

}  // namespace
}  // namespace cc
