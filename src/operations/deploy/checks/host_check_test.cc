#include "operations/deploy/checks/host_check.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/errors.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

constexpr std::string_view kFactsOutput = R"(cores=2
threads=4
mhz=2400.5
memory_kb=8000000
swap_kb=0
os=debian
version=12
architecture=x86_64
kernel=6.1.0-18-amd64
libc=2.36
open_files=524288
setting=net.core.somaxconn 128
setting=fs.file-max 9223372036854775807
systemd=yes
root=yes
package=postgresql 15+248
installable=redis-server 5:7.0.15-1~deb12u7
libstdcxx=12.2.0-14
port=22
port=7848
disk_kb=50000000
iops=1234.5
bandwidth=88.25
latency=10.0.0.2 0.25
done=yes
)";

class HostCheckTest : public testing::Test {
 protected:
  CheckResult find(const MessageArg& check) {
    const auto findings = check_host_requirements(topology, topology.hosts[0], facts);
    const auto at = std::ranges::find(findings, english_message(check),
                                      [](const CheckResult& entry) { return to_english(entry.check_name); });
    return at == findings.end() ? CheckResult{.host = {}, .check_name = "nothing was told"} : *at;
  }
  Verdict verdict(const MessageArg& check) { return find(check).verdict; }

  Topology topology = parse_topology(R"(name: shop
hosts: {a: {address: 10.0.0.1}, b: {address: 10.0.0.2}, c: {address: 10.0.0.3}}
components: {app: {hosts: [a, b, c]}}
requirements:
  hardware: {cpu: {cores: 2, frequency: 2.4}, memory: {total: 8}, disk: {total: 60, iops: 1000}, network: {latency: 1}}
  software:
    os: {name: debian, version: ">=12 <14"}
    runtime: {kernel: ">=6.5"}
    dependencies:
      - {name: postgresql, version: ">=15 <18", type: database}
      - {name: redis-server, version: ">=7", type: cache}
      - {name: rabbitmq-server, type: message_queue}
)",
                                     "topology.yaml")
                          .value();
  HostFacts facts = parse_host_facts(kFactsOutput).value();
};

TEST_F(HostCheckTest, ComparesHardwareWithTheRequirements) {
  EXPECT_EQ(verdict(errors::CheckCpuCores{}), Verdict::pass);
  EXPECT_EQ(verdict(errors::CheckCpuFrequency{}), Verdict::pass);
  EXPECT_EQ(verdict(errors::CheckMemory{}), Verdict::pass);
  EXPECT_EQ(verdict(errors::CheckDiskFree{}), Verdict::fail);
  EXPECT_THAT(to_english(find(errors::CheckDiskFree{}).message),
              HasReason("found_and_required", {{"found", "51.2 GB"}, {"required", 60}}));
  EXPECT_EQ(verdict(errors::CheckDiskIops{}), Verdict::pass);
  EXPECT_EQ(to_english(find(errors::CheckSwap{}).check_name), "nothing was told") << "it is not required";
}

TEST_F(HostCheckTest, ReportsSkippedChecks) {
  facts.core_count.reset();
  facts.kernel_version.clear();
  EXPECT_EQ(verdict(errors::CheckCpuCores{}), Verdict::not_tested);
  EXPECT_EQ(verdict(errors::CheckKernel{}), Verdict::not_tested);
  EXPECT_EQ(verdict(errors::CheckClock{}), Verdict::not_tested);
  EXPECT_EQ(verdict(errors::CheckNetwork{.host = "c"}), Verdict::not_tested);
}

TEST_F(HostCheckTest, ComparesSoftwareWithVersionRanges) {
  EXPECT_EQ(verdict(errors::CheckOsVersion{}), Verdict::pass);
  EXPECT_EQ(verdict(errors::CheckKernel{}), Verdict::fail);
  EXPECT_EQ(verdict("postgresql"), Verdict::pass);
  EXPECT_THAT(to_english(find("redis-server").message), HasReason("found_installable"));
  EXPECT_EQ(verdict("redis-server"), Verdict::pass);
  EXPECT_EQ(verdict("rabbitmq-server"), Verdict::fail);
  facts.has_systemd = false;
  EXPECT_EQ(verdict("systemd"), Verdict::fail);
}

TEST_F(HostCheckTest, RejectsAUsedPortUnlessTheInstallationUsesIt) {
  EXPECT_EQ(verdict(errors::CheckPort{.port = 8848}), Verdict::pass);
  EXPECT_EQ(verdict(errors::CheckPort{.port = 7848}), Verdict::fail);
  EXPECT_THAT(to_english(find(errors::CheckPort{.port = 7848}).message),
              HasReason("found_port_in_use", {{"owner", errors::PortOfRaft{}}}));
  facts.is_config_center_installed = true;
  EXPECT_EQ(verdict(errors::CheckPort{.port = 7848}), Verdict::warn);
}

TEST_F(HostCheckTest, RequiresSynchronisedClocks) {
  facts.clock_offset = -20ms;
  EXPECT_EQ(verdict(errors::CheckClock{}), Verdict::pass);
  facts.clock_offset = -2s;
  EXPECT_EQ(verdict(errors::CheckClock{}), Verdict::warn);
  EXPECT_THAT(to_english(find(errors::CheckClock{}).message),
              HasReason("found_clock_behind", {{"milliseconds", 2000}}));
  facts.clock_offset = 10min;
  EXPECT_EQ(verdict(errors::CheckClock{}), Verdict::fail);
}

TEST_F(HostCheckTest, RequiresALowLatencyBetweenHosts) {
  EXPECT_EQ(verdict(errors::CheckNetwork{.host = "b"}), Verdict::pass);
  facts.latency_ms_by_address["10.0.0.2"] = 1.5;
  EXPECT_EQ(verdict(errors::CheckNetwork{.host = "b"}), Verdict::fail);
}

TEST_F(HostCheckTest, RequiresRootCommandsWithoutAPassword) {
  facts.has_root_access = false;
  EXPECT_EQ(verdict("root"), Verdict::fail);
}

TEST_F(HostCheckTest, ReportsAndCorrectsKernelLimits) {
  EXPECT_EQ(verdict(errors::CheckOpenFiles{}), Verdict::pass);
  EXPECT_EQ(verdict("fs.file-max"), Verdict::pass);
  EXPECT_EQ(verdict("net.core.somaxconn"), Verdict::warn);
  const std::string repair = make_repair_script(topology, topology.hosts[0], facts);
  EXPECT_THAT(repair, HasSubstr("net.core.somaxconn = 4096"));
  EXPECT_THAT(repair, testing::Not(HasSubstr("file-max")));
  facts.kernel_settings["net.core.somaxconn"] = 4096;
  EXPECT_EQ(make_repair_script(topology, topology.hosts[0], facts), "");
  facts.max_open_files = 1024;
  EXPECT_EQ(verdict(errors::CheckOpenFiles{}), Verdict::warn);
}

TEST_F(HostCheckTest, RejectsDirectoriesThatCannotBeWritten) {
  EXPECT_EQ(to_english(find(errors::CheckDirectories{}).check_name), "nothing was told");
  facts.read_only_dirs = {"/opt"};
  EXPECT_EQ(verdict(errors::CheckDirectories{}), Verdict::fail);
}

TEST(HostFacts, RejectIncompleteOutput) {
  EXPECT_FALSE(parse_host_facts("cores=2\n"));
  EXPECT_FALSE(parse_host_facts(""));
}

TEST(HostFacts, IgnoreInvalidValues) {
  const HostFacts facts =
      parse_host_facts("cores=many\nmemory_kb=\nport=99999\nport=x\nlatency=10.0.0.1\ndone=yes\n").value();
  EXPECT_FALSE(facts.core_count);
  EXPECT_FALSE(facts.memory_gb);
  EXPECT_TRUE(facts.used_ports.empty());
  EXPECT_TRUE(facts.latency_ms_by_address.empty());
}

TEST(HostFacts, AreReadFromThisMachine) {
  const Topology topology = parse_topology(
                                "name: x\nhosts: {here: {local: true}}\ncomponents: {app: {hosts: [here]}}\n"
                                "requirements: {software: {dependencies: [{name: no-such-package}]}}\n",
                                "t")
                                .value();
  const SystemClock clock;
  const auto facts = gather_host_facts(*connect_to_host(topology, topology.hosts[0]), topology, topology.hosts[0],
                                       clock, {clock, clock.now() + 1min});
  ASSERT_TRUE(facts) << facts.error().message;
  EXPECT_GE(facts->thread_count.value(), 1u);
  EXPECT_GT(facts->memory_gb.value(), 0.1);
  EXPECT_GT(facts->free_disk_gb.value(), 0);
  EXPECT_FALSE(facts->kernel_version.empty());
  EXPECT_FALSE(facts->libc_version.empty());
  EXPECT_FALSE(facts->installed_packages.contains("no-such-package"));
  EXPECT_FALSE(facts->package_architecture.empty());
  EXPECT_EQ(facts->clock_offset.value(), 0ms);
}

TEST(Uploads, CannotBeReadByOtherUsers) {
  const Topology topology =
      parse_topology("name: x\nhosts: {here: {local: true}}\ncomponents: {app: {hosts: [here]}}\n", "t").value();
  const TempDirectory directory;
  const Path from = directory.path() / "from", to = directory.path() / "to";
  ASSERT_TRUE(write_file(from, "a backup", 0644));
  ASSERT_TRUE(connect_to_host(topology, topology.hosts[0])->upload(from, to.string(), {}));
  EXPECT_EQ(read_file(to).value(), "a backup");
  EXPECT_EQ(std::filesystem::status(to).permissions(), std::filesystem::perms(0600));
}

TEST(Ssh, RunsWithoutPromptsAndOnlyWithKnownHostKeys) {
  const Topology topology = parse_topology(R"(name: x
hosts:
  a: {address: 10.0.0.1, ssh: {user: deploy, port: 2222, key: /k, jump: b}}
  b: {address: 10.0.0.2, ssh: {user: admin}}
components: {app: {hosts: [a]}}
)",
                                           "t")
                                .value();
  const auto arguments = ssh_arguments(topology, topology.host("a"));
  EXPECT_THAT(arguments, testing::IsSupersetOf({"BatchMode=yes", "StrictHostKeyChecking=yes", "2222", "/k",
                                                "admin@10.0.0.2", "deploy@10.0.0.1"}));
  EXPECT_EQ(arguments.back(), "deploy@10.0.0.1");
}

TEST(Ssh, ExplainsFailedConnections) {
  const Topology topology =
      parse_topology("name: x\nhosts: {a: {address: 127.0.0.1, ssh: {port: 1}}}\ncomponents: {app: {hosts: [a]}}\n",
                     "t")
          .value();
  const auto response = connect_to_host(topology, topology.hosts[0])->run("true", {});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::unavailable);
  EXPECT_THAT(response.error(), HasReason("host_unreachable", {{"host", "a"}}));
}

}  // namespace
}  // namespace cc::deploy
