// Tests nodes of different releases during an upgrade of a group.
#include "base/async/wait_fixture.h"
#include "consensus/transport/network_fixture.h"
#include "consensus/transport/proxy_fixture.h"

namespace cc::consensus {
namespace {

using ::testing::HasSubstr;

struct VersionTest : NetworkFixture {
  std::unique_ptr<TestNode> node_of(int id, StateMachine::Versions versions) {
    auto made = node(id);
    made->info.versions = versions;
    return made;
  }
};

// A proxy that closes the connection when it receives TLS, like a node of an older release.
struct BehindOlderWords {
  explicit BehindOlderWords(const std::string& address, const std::string& to)
      : proxy(address, to,
              [](bool from_dialer, const std::string& bytes) { return !from_dialer || !bytes.starts_with('\x16'); }) {}
  Proxy proxy;
};

TEST_F(VersionTest, SupportsVersion01DuringAnUpgrade) {
  constexpr StateMachine::Versions kBoth{.known = 4, .used = 3};
  const auto one = node_of(1, kBoth), two = node_of(2, kBoth);
  const std::string to_one = free_address(), to_two = free_address();
  const BehindOlderWords first(to_one, one->peer().address), second(to_two, two->peer().address);
  one->info.address = to_one;
  two->info.address = to_two;
  one->start();
  two->start();
  (*one)->connect_to({{2, to_two}});
  (*two)->connect_to({{1, to_one}});
  ASSERT_TRUE(connected(*one, *two));
  const std::string large(10u << 20, 'x');
  EXPECT_TRUE(one->hears_large(*two, large));
  ASSERT_TRUE(write_file(folder.path() / "17", large));
  EXPECT_TRUE(one->fetch({2, to_two}, "17", folder.path() / "into"));
  EXPECT_TRUE(read_file(folder.path() / "into") == large);
}

TEST_F(VersionTest, RejectsVersion01AfterTheUpgrade) {
  constexpr StateMachine::Versions kNewer{.known = 4, .used = 4};
  const auto one = node_of(1, kNewer), two = node_of(2, kNewer);
  const std::string to_two = free_address();
  const BehindOlderWords between(to_two, two->peer().address);
  one->start();
  two->start();
  (*one)->connect_to({{2, to_two}});
  ASSERT_TRUE(eventually([&] { return between.proxy.connections > 2; }));
  EXPECT_TRUE(one->look([&] { return one->mets.empty(); }));
  EXPECT_TRUE(two->look([&] { return two->mets.empty(); }));
}

TEST_F(VersionTest, TellsAnOldNodeWhichVersionItNeeds) {
  const auto one = node_of(1, {.known = 6, .used = 6}), two = node_of(2, {.known = 5, .used = 5});
  start_and_connect(*one, *two);
  for (TestNode* each : {one.get(), two.get()}) {
    const Error why = each->refusal().second;
    EXPECT_EQ(why.code, Code::invalid_argument);
    EXPECT_THAT(why.message, HasSubstr("uses version 6"));
    EXPECT_THAT(why.message, HasSubstr("node 2 knows only version 5"));
    EXPECT_TRUE(each->look([&] { return each->mets.empty(); }));
  }
}

TEST_F(VersionTest, DisconnectsOldNodesWhenTheGroupUsesNewerCommands) {
  const auto one = node_of(1, {.known = 6, .used = 5}), two = node_of(2, {.known = 5, .used = 5});
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  one->info.versions.used = 6;
  (*one)->set_info(one->info);
  EXPECT_THAT(two->refusal().second.message, HasSubstr("install the release"));
}

}  // namespace
}  // namespace cc::consensus
