#include "cli/servers/deploy/topology_file.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

Result<deploy::Topology> topology_with_setting(std::string_view name, std::string_view value) {
  TRY(const TempDirectory directory, TempDirectory::create());
  const Path file = directory.path() / "topology.yaml";
  TRYV(write_file(
      file,
      fmt::format(
          "name: a\nhosts: {{a: {{local: true}}}}\ncomponents:\n  app:\n    hosts: a\n    settings:\n      {}: {}\n",
          name, value)));
  return read_topology_file(file.string());
}

TEST(TopologyFile, AcceptsAFileForEverySecretOfANode) {
  for (const node::SettingDescriptor& setting : node::all_settings()) {
    EXPECT_EQ(deploy::is_secret_setting(setting.name), setting.is_secret) << setting.name;
    if (!setting.is_secret) continue;
    EXPECT_TRUE(topology_with_setting(fmt::format("{}_file", setting.name), "/etc/secret")) << setting.name;
  }
}

TEST(TopologyFile, RejectsAnInvalidValueOfASetting) {
  EXPECT_THAT(topology_with_setting("database.sslmode", "always").error().message, testing::HasSubstr("verify-full"));
}

}  // namespace
}  // namespace cc::cli
