#include "documents/import/export_manifest.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using testing::HasSubstr;

TEST(ExportManifest, RoundTrips) {
  const ExportManifest manifest = {
      .origin = {"a \"cluster\"", "dev/shop"},
      .configs = {{"default/.env", {ConfigFormat::text}},
                  {"default/\"quoted\\\" 中文", {ConfigFormat::properties, false, 17, "a sum"}},
                  {"default/gone", {.revision = 3, .removed = true}},
                  {"default/new", {.revision = 3, .proposed_md5 = "another sum"}},
                  {"default/passwords", {ConfigFormat::json, true}}}};
  EXPECT_EQ(parse_manifest(serialize_manifest(manifest)).value(), manifest);
  EXPECT_EQ(parse_manifest(serialize_manifest({})).value(), ExportManifest{});
  EXPECT_EQ(serialize_manifest({.configs = {{"a", {ConfigFormat::json}}}}),
            "{\n  \"configs\": {\n    \"a\": \"json\"\n  }\n}\n");
  EXPECT_EQ(serialize_manifest({.origin = {"c", "dev"}, .configs = {{"a", {ConfigFormat::json, true, 7}}}}),
            "{\n  \"from\": {\"cluster_id\": \"c\", \"place\": \"dev\"},\n  \"configs\": {\n"
            "    \"a\": {\"format\": \"json\", \"secret\": true, \"revision\": 7}\n  }\n}\n");
}

TEST(ExportManifest, RejectsManifestsOfOtherPrograms) {
  for (const char* error :
       {"", "a: 1", "[]", "{}", R"({"configs": []})", R"({"configs": {"a": 1}})", R"({"configs": {"a": "ini"}})",
        R"({"configs": {"a": {"secret": true}}})", R"({"configs": {"a": {"format": "json", "secret": 1}}})",
        R"({"configs": {"a": {"format": "json", "revision": -1}}})"}) {
    const auto manifest = parse_manifest(error);
    ASSERT_FALSE(manifest) << error;
    EXPECT_EQ(manifest.error().code, Code::invalid_argument);
    EXPECT_THAT(manifest.error().message, HasSubstr(".config-center.json"));
  }
}

TEST(ExportManifest, IsRemovedFromTheTree) {
  const ExportManifest manifest{.configs = {{"a", {ConfigFormat::xml}}}};
  std::vector<ZipEntry> files = {{"default/a", "x"},
                                 {std::string(kExportManifestFileName), serialize_manifest(manifest)}};
  EXPECT_EQ(extract_manifest(files).value(), manifest);
  ASSERT_EQ(files.size(), 1u);
  EXPECT_EQ(files[0].name, "default/a");
  EXPECT_EQ(extract_manifest(files).value(), ExportManifest{});
}

TEST(ExportManifest, IsWrittenToAndReadFromADirectory) {
  const ExportManifest application_manifest{.origin = {"c", "dev/shop"},
                                            .configs = {{"default/a", {ConfigFormat::xml, false, 3}}}};
  const ExportManifest cluster_manifest{.origin = {"c", "dev/shop/default"},
                                        .configs = {{"a", {ConfigFormat::xml, false, 3}}}};
  EXPECT_EQ(make_subdirectory_manifest("default", application_manifest), cluster_manifest);
  EXPECT_EQ(prefix_manifest_paths("default", cluster_manifest), application_manifest);
  EXPECT_EQ(prefix_manifest_paths("beijing", cluster_manifest).origin, ExportOrigin{})
      << "there its revisions mean nothing";
}

TEST(ExportManifest, RecognisesFilesOfOperatingSystems) {
  for (const char* name : {"__MACOSX/default/._a.yaml", "default/.DS_Store", "default/._a.yaml", "Thumbs.db",
                           "default/thumbs.db", "default/Desktop.ini", "$RECYCLE.BIN/x"})
    EXPECT_TRUE(is_os_metadata_file(name)) << name;
  for (const char* name :
       {"default/.env", "default/a._b", "default/desktop.ini.txt", "default/MACOSX", ".config-center.json"})
    EXPECT_FALSE(is_os_metadata_file(name)) << name;
}

}  // namespace
}  // namespace cc
