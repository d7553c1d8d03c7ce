#include "operations/deploy/checks/verify.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/test_errors.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/hosts/fake_host.h"

namespace cc::deploy {
namespace {

class Verify : public testing::Test {
 protected:
  Verify() {
    for (const char* name : {"a", "b"}) {
      topology.hosts.push_back({.name = name, .address = name});
      EXPECT_TRUE(make_directories(directory.path() / name));
    }
  }

  void give_address_to(const char* host) { EXPECT_TRUE(write_file(directory.path() / host / "address", "")); }

  std::vector<CheckResult> run(const std::vector<HostProbe>& probes) {
    return run_probes({.topology = topology,
                       .connect =
                           [this](const Host& host) {
                             return std::make_unique<FakeHost>(directory.path() / host.name, host.name != away);
                           },
                       .clock = clock},
                      probes);
  }

  const std::vector<HostProbe> address{{.host = "a",
                                        .name = make_test_message("one has it"),
                                        .script = "[ -e address ]\n",
                                        .exactly_one_must_pass = true},
                                       {.host = "a", .name = make_test_message("other"), .script = "true\n"},
                                       {.host = "b",
                                        .name = make_test_message("one has it"),
                                        .script = "[ -e address ]\n",
                                        .exactly_one_must_pass = true}};
  TempDirectory directory;
  Topology topology;
  SystemClock clock;
  std::string away;
};

TEST_F(Verify, ReportsTheResultOfEachProbe) {
  const auto findings =
      run({{.host = "a", .name = make_test_message("good"), .script = "true\n"},
           {.host = "b", .name = make_test_message("bad"), .script = "echo 'it is broken'; exit 1\n"}});
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_EQ(findings[0].verdict, Verdict::pass);
  EXPECT_EQ(findings[1].verdict, Verdict::fail);
  EXPECT_EQ(to_english(findings[1].message), "it is broken");
}

TEST_F(Verify, SupportsWarnings) {
  const auto findings =
      run({{.host = "a", .name = make_test_message("busy"), .script = "echo 'not compared'; exit 3\n"}});
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].verdict, Verdict::warn);
  EXPECT_EQ(to_english(findings[0].message), "not compared");
}

TEST_F(Verify, FailsOnceForAnUnreachableHost) {
  away = "a";
  const auto findings = run({{.host = "a", .name = make_test_message("first"), .script = "true\n"},
                             {.host = "a", .name = make_test_message("second"), .script = "true\n"}});
  EXPECT_EQ(findings[0].verdict, Verdict::fail);
  EXPECT_EQ(findings[1].verdict, Verdict::not_tested);
}

TEST_F(Verify, ReportsOneResultForAnExclusiveProbe) {
  give_address_to("b");
  const auto findings = run(address);
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_EQ(findings[0].verdict, Verdict::pass);
  EXPECT_EQ(to_english(findings[0].message), "on b");
  EXPECT_EQ(to_english(findings[1].check_name), "other");
}

TEST_F(Verify, FailsIfNoHostPassesAnExclusiveProbe) {
  const auto findings = run(address);
  EXPECT_EQ(findings[0].verdict, Verdict::fail);
  EXPECT_EQ(to_english(findings[0].message), english_message(errors::FoundNoAddressHolder{}));
}

TEST_F(Verify, FailsIfTwoHostsPassAnExclusiveProbe) {
  give_address_to("a");
  give_address_to("b");
  EXPECT_EQ(run(address)[0].verdict, Verdict::fail);
  EXPECT_EQ(to_english(run(address)[0].message), "on a, b");
}

TEST_F(Verify, SkipsAnExclusiveProbeIfAHostIsUnreachable) {
  give_address_to("a");
  std::vector<HostProbe> probes = address;
  probes.insert(probes.begin(), {.host = "b", .name = make_test_message("first"), .script = "true\n"});
  away = "b";
  const auto findings = run(probes);
  EXPECT_EQ(findings[1].verdict, Verdict::not_tested);
  EXPECT_THAT(to_english(findings[1].message), HasReason("found_some_unreachable"));
}

}  // namespace
}  // namespace cc::deploy
