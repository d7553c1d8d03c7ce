#include "documents/import/third_party_export.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::vector<std::string> file_names(const std::vector<ZipEntry>& files) {
  std::vector<std::string> names;
  for (const ZipEntry& file : files)
    names.push_back(file.name);
  return names;
}

const std::vector<ZipEntry> kNacos = {
    {"DEFAULT_GROUP/order-service", "pool: 5\n"},
    {"DEFAULT_GROUP/cipher-aes-pay.properties", "key=1\n"},
    {".metadata.yml",
     "metadata:\n- {dataId: order-service, group: DEFAULT_GROUP, type: yaml, appName: '', desc: ''}\n"
     "- {dataId: cipher-aes-pay.properties, group: DEFAULT_GROUP, type: properties}\n"}};

ImportTarget mapped(ImportTarget target, const std::vector<NameMappingEntry>& mappings) {
  target.load_mappings = [mappings] { return NameMappings(mappings); };
  return target;
}
const NameMappingEntry kToShop{NameMappingKind::nacos_group, "DEFAULT_GROUP", "shop"};

TEST(ThirdPartyExport, MapsNacosGroupsToApplicationsWithFormats) {
  auto files = kNacos;
  ExportManifest manifest;
  EXPECT_EQ(convert_third_party_export(files, manifest, {"dev", "", ""}).value(), "Nacos");
  EXPECT_THAT(file_names(files),
              ElementsAre("DEFAULT_GROUP/default/order-service", "DEFAULT_GROUP/default/cipher-aes-pay.properties"));
  EXPECT_EQ(*manifest.find(files[0].name), (ManifestEntry{.format = ConfigFormat::yaml, .declared_type = "yaml"}));
  EXPECT_EQ(*manifest.find(files[1].name),
            (ManifestEntry{.format = ConfigFormat::properties, .secret = true, .declared_type = "properties"}));
}

TEST(ThirdPartyExport, PutsConfigsOfNacosWhereClientsReadThem) {
  for (const auto& [target, name] : {std::pair(ImportTarget{"dev", "", ""}, "shop/default/a.yaml"),
                                     std::pair(ImportTarget{"dev", "shop", ""}, "default/a.yaml"),
                                     std::pair(ImportTarget{"dev", "shop", "default"}, "a.yaml")}) {
    auto files = kNacos;
    ExportManifest manifest;
    ASSERT_TRUE(convert_third_party_export(
        files, manifest, mapped(target, {kToShop, {NameMappingKind::nacos_data_id, "order-service", "a.yaml"}})));
    EXPECT_EQ(files[0].name, name);
    EXPECT_NE(manifest.find(name), nullptr);
  }
}

TEST(ThirdPartyExport, RefusesConfigsOfNacosThatNoClientWouldFind) {
  const NameMappingEntry collision{NameMappingKind::nacos_data_id, "cipher-aes-pay.properties", "order-service"};
  for (const auto& [target, expected] :
       {std::pair(ImportTarget{"dev", "shop", ""},
                  HasReason("nacos_export_group_not_mapped", {{"group", "DEFAULT_GROUP"}, {"application", "shop"}})),
        std::pair(mapped({"dev", "shop", "north"}, {kToShop}), HasReason("nacos_export_cluster_not_read")),
        std::pair(mapped({"dev", "", ""}, {collision}), HasReason("nacos_export_name_collision"))}) {
    auto files = kNacos;
    ExportManifest manifest;
    const auto refused = convert_third_party_export(files, manifest, target);
    ASSERT_FALSE(refused) << testing::DescribeMatcher<Error>(expected);
    EXPECT_THAT(refused.error(), expected);
  }
}

TEST(ThirdPartyExport, ListsOnlyApplicationsForNacos1) {
  std::vector<ZipEntry> files = {{"G/a.yaml", "a: 1\n"}, {".meta.yml", "G.a~yaml.app=shop\r\n"}};
  ExportManifest manifest;
  EXPECT_EQ(convert_third_party_export(files, manifest, {"dev", "", ""}).value(), "Nacos");
  EXPECT_THAT(file_names(files), ElementsAre("G/default/a.yaml"));
}

TEST(ThirdPartyExport, IgnoresSimilarTrees) {
  for (const char* content : {"metadata: 1\n", "metadata: [1]\n", "a: 1\n", "{", "metadata:\n- {dataId: x}\n"}) {
    std::vector<ZipEntry> files = {{"G/a.yaml", "a: 1\n"}, {".metadata.yml", content}};
    ExportManifest manifest;
    EXPECT_EQ(convert_third_party_export(files, manifest, {"dev", "shop", ""}).value(), "") << content;
    EXPECT_EQ(files.size(), 2u);
  }
}

const std::vector<ZipEntry> kApollo = {{"apollo/shop/app.metadata", "{}"},
                                       {"shop+application.appnamespace.metadata", "{}"},
                                       {"apollo/shop/DEV/default.cluster.metadata", "{}"},
                                       {"apollo/shop/DEV/shop+default+application.properties", "a = dev\n"},
                                       {"apollo/shop/PRO/shop+default+application.properties", "a = pro\n"},
                                       {"apollo/shop/PRO/shop+beijing+routes.yml", "a: 1\n"}};

TEST(ThirdPartyExport, SelectsTheImportedEnvironmentOfApollo) {
  auto files = kApollo;
  ExportManifest manifest;
  EXPECT_EQ(convert_third_party_export(files, manifest, {"pro", "", ""}).value(), "Apollo");
  EXPECT_THAT(file_names(files), ElementsAre("shop/default/application.properties", "shop/beijing/routes.yml"));
  EXPECT_EQ(files[0].content, "a = pro\n");
  EXPECT_EQ(manifest.find(files[0].name)->declared_type, kApolloNamespaceConfigType);

  files = kApollo;
  manifest = {};
  EXPECT_TRUE(convert_third_party_export(files, manifest, {"dev", "orders", ""})) << "there is only one application";
  EXPECT_THAT(file_names(files), ElementsAre("default/application.properties"));

  files = kApollo;
  manifest = {};
  const auto refused = convert_third_party_export(files, manifest, {"staging", "shop", ""});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("DEV, PRO"));
}

// The format of the portal of Apollo 2.5.2.
TEST(ThirdPartyExport, ReadsItemsAndPublicNamespacesOfApollo2) {
  std::vector<ZipEntry> files = {
      {"shop+TEST.common.appnamespace.metadata",
       R"({"name":"TEST.common","appId":"shop","format":"properties","isPublic":true})"},
      {"shop+rules.yaml.appnamespace.metadata",
       R"({"name":"rules.yaml","appId":"shop","format":"yaml","isPublic":false})"},
      {"apollo/shop/PRO/shop+default+TEST.common.properties", R"([{"key":"currency","value":"EUR","lineNum":1}])"},
      {"apollo/shop/PRO/shop+default+rules.yaml", R"([{"key":"content","value":"a: 1\n","lineNum":1}])"},
      {"apollo/shop/PRO/shop+north+TEST.common.properties", "[]"},
      {"apollo/shop/PRO/shop+north+rules.yaml", ""}};
  ExportManifest manifest;
  ASSERT_EQ(convert_third_party_export(files, manifest, {"pro", "", ""}).value(), "Apollo");
  EXPECT_THAT(file_names(files), ElementsAre("application/default/TEST.common.properties", "shop/default/rules.yaml"));
  EXPECT_EQ(files[0].content, "currency=EUR\n");
  EXPECT_EQ(files[1].content, "a: 1\n");
}

TEST(ThirdPartyExport, HasNoOwnerForASingleClusterOfApollo) {
  std::vector<ZipEntry> files = {{"shop/PRO/shop+default+a.json", R"([{"key":"content","value":"{}","lineNum":1}])"}};
  ExportManifest manifest;
  ASSERT_EQ(convert_third_party_export(files, manifest, {"pro", "shop", ""}).value(), "Apollo");
  EXPECT_THAT(file_names(files), ElementsAre("default/a.json"));
}

TEST(ThirdPartyExport, KeepsOurOwnExportsAndTreesWithSimilarNames) {
  auto files = kApollo;
  ExportManifest ours{.origin = {.cluster_id = "01ma", .scope = "dev"}, .configs = {}};
  EXPECT_EQ(convert_third_party_export(files, ours, {"dev", "shop", ""}).value(), "");
  EXPECT_EQ(file_names(files), file_names(kApollo));

  files = {{"a/b/a+c+d", "x"}, {"a/b/e.txt", "y"}};
  ExportManifest none;
  EXPECT_EQ(convert_third_party_export(files, none, {"dev", "shop", ""}).value(), "");
  EXPECT_THAT(file_names(files), ElementsAre("a/b/a+c+d", "a/b/e.txt"));
}

}  // namespace
}  // namespace cc
