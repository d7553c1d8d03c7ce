#include "operations/deploy/files/load_balancer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr std::string_view kHaproxy = "/etc/haproxy/haproxy.cfg";
constexpr std::string_view kKeepalived = "/etc/keepalived/keepalived.conf";

RenderedFiles balancer_files_on(const Topology& topology, std::string_view host) {
  return render_load_balancer_files(topology, make_test_secrets(), topology.host(host));
}
std::string balancer_file_content(const Topology& topology, std::string_view host, std::string_view path) {
  return get_file(balancer_files_on(topology, host), path).content;
}

TEST(LoadBalancer, MatchesTheGoldenFiles) {
  const Topology topology = make_full_topology();
  for (const char* host : {"lb1", "lb2"})
    expect_golden("load_balancer", topology.host(host), balancer_files_on(topology, host));
}

TEST(LoadBalancer, HasNoFilesOnOtherHosts) {
  Topology topology = make_full_topology();
  EXPECT_THAT(balancer_files_on(topology, "app1"), IsEmpty());
  topology.load_balancer.reset();
  EXPECT_THAT(balancer_files_on(topology, "lb1"), IsEmpty());
}

TEST(LoadBalancer, NeedsNoKeepalivedWithoutAVirtualAddress) {
  Topology topology = make_full_topology();
  topology.load_balancer->virtual_address.clear();
  const RenderedFiles files = balancer_files_on(topology, "lb1");
  EXPECT_TRUE(has_file(files, kHaproxy));
  for (const RenderedFile& file : files)
    EXPECT_THAT(file.path + file.content, Not(HasSubstr("keepalived")));
}

TEST(LoadBalancer, ForwardsToEveryNodeWithTheNameOfItsHost) {
  Topology topology = make_full_topology();
  topology.app.port = 8999;
  topology.app.hosts = {"app2", "app1"};
  const std::string text = balancer_file_content(topology, "lb1", kHaproxy);
  EXPECT_THAT(text, HasSubstr("    server app2 10.0.0.22:8999 verifyhost app2\n"
                              "    server app1 10.0.0.21:8999 verifyhost app1\n"));
  EXPECT_THAT(text, Not(HasSubstr("app3")));
}

TEST(LoadBalancer, ListensOnTheConfiguredPorts) {
  Topology topology = make_full_topology();
  topology.load_balancer->tls_port = 8443;
  topology.load_balancer->port = 8080;
  topology.load_balancer->stats_port = 9404;
  const std::string text = balancer_file_content(topology, "lb1", kHaproxy);
  EXPECT_THAT(text, HasSubstr("    bind :8080\n"));
  EXPECT_THAT(text, HasSubstr("    bind :8443 ssl crt "));
  EXPECT_THAT(text, HasSubstr("    bind :9404 ssl crt "));
  EXPECT_THAT(balancer_file_content(topology, "lb1", "/usr/libexec/config-center/check_haproxy"),
              HasSubstr("\nport='9404'\n"));
}

TEST(LoadBalancer, ListensOnIpv4AndIpv6) {
  Topology topology = make_full_topology();
  topology.hosts[0].address = "fd00::11";
  topology.hosts[2].address = "fd00::21";
  const std::string text = balancer_file_content(topology, "lb1", kHaproxy);
  EXPECT_THAT(text, HasSubstr("    bind [::]:80 v4v6\n"));
  EXPECT_THAT(text, HasSubstr("    server app1 [fd00::21]:8848 "));
}

TEST(LoadBalancer, ServesPlainHttpOnlyIfConfiguredOrWithoutTls) {
  Topology topology = make_full_topology();
  EXPECT_THAT(balancer_file_content(topology, "lb1", kHaproxy), HasSubstr("frontend plain_http\n    bind :80\n"));
  topology.security.tls.plain_http = TlsSpec::PlainHttp::serve;
  const std::string both = balancer_file_content(topology, "lb1", kHaproxy);
  EXPECT_THAT(both, Not(HasSubstr("plain_http")));
  EXPECT_THAT(both, HasSubstr(" alpn http/1.1\n    bind :80\n"));
  topology.security.tls.enabled = false;
  EXPECT_THAT(balancer_file_content(topology, "lb1", kHaproxy), Not(HasSubstr("ssl ")));
  EXPECT_EQ(balancer_url(topology, "10.0.0.10"), "http://10.0.0.10:80");
}

TEST(LoadBalancer, ForwardsNacosOnThePortsThatItsClientsCompute) {
  Topology topology = make_full_topology();
  topology.security.tls.plain_http = TlsSpec::PlainHttp::serve;
  topology.app.settings["protocols.nacos_grpc_port"] = "7000";
  const std::string text = balancer_file_content(topology, "lb1", kHaproxy);
  EXPECT_THAT(text, HasSubstr("    bind :1443 ssl crt /etc/haproxy/config-center/host.pem alpn h2\n    bind :1080\n"));
  EXPECT_THAT(text, HasSubstr("    server app1 10.0.0.21:7000 verifyhost app1 alpn h2 track nodes/app1\n"));
  topology.app.settings["protocols.nacos"] = "false";
  EXPECT_THAT(balancer_file_content(topology, "lb1", kHaproxy), Not(HasSubstr("listen nacos")));
}

TEST(LoadBalancer, UsesTheProxyProtocolOnlyIfTheNodesKnowItsAddress) {
  Topology topology = make_full_topology();
  topology.hosts[0].address = "lb1.example.org";
  EXPECT_THAT(balancer_file_content(topology, "lb1", kHaproxy), Not(HasSubstr("send-proxy")));
  topology.app.settings["server.trusted_proxies"] = "10.0.0.11";
  EXPECT_THAT(balancer_file_content(topology, "lb1", kHaproxy), HasSubstr("    default-server send-proxy-v2 "));
}

TEST(LoadBalancer, ServesTheCertificateOfTheOperatorForItsName) {
  Topology topology = make_full_topology();
  topology.security.tls.certificate_file = "example.pem";
  Secrets secrets = make_test_secrets();
  secrets.certificates.user_provided_by_path["example.pem"] =
      CertificateAndKey{.certificate_pem = "(example.org)\n", .key_pem = "(keyOfTests)\n"};
  const RenderedFiles files = render_load_balancer_files(topology, secrets, topology.host("lb1"));
  EXPECT_EQ(get_file(files, "/etc/haproxy/config-center/clients.pem").content, "(example.org)\n(keyOfTests)\n");
  EXPECT_THAT(get_file(files, kHaproxy).content, HasSubstr("host.pem crt /etc/haproxy/config-center/clients.pem"));
}

TEST(LoadBalancer, ReportsWhetherItHasTheVirtualAddress) {
  const std::string text =
      balancer_file_content(make_full_topology(), "lb1", "/usr/libexec/config-center/check_haproxy");
  EXPECT_THAT(text, HasSubstr("\naddress='10.0.0.10'\n"));
}

TEST(LoadBalancer, FirstOneTakesTheVirtualAddressAtTheStart) {
  Topology topology = make_full_topology();
  topology.load_balancer->hosts = {"lb2", "lb1", "monitor1"};
  EXPECT_THAT(balancer_file_content(topology, "lb2", kKeepalived), HasSubstr("priority 120\n"));
  EXPECT_THAT(balancer_file_content(topology, "lb1", kKeepalived), HasSubstr("priority 110\n"));
  EXPECT_THAT(balancer_file_content(topology, "monitor1", kKeepalived), HasSubstr("priority 100\n"));
}

TEST(LoadBalancer, SendsVrrpToAllOthersButNotToItself) {
  Topology topology = make_full_topology();
  topology.load_balancer->hosts = {"lb1", "lb2", "monitor1"};
  const std::string text = balancer_file_content(topology, "lb2", kKeepalived);
  EXPECT_THAT(text, HasSubstr("unicast_src_ip 10.0.0.12\n"));
  EXPECT_THAT(text, HasSubstr("unicast_peer {\n        10.0.0.11\n        10.0.0.51\n    }\n"));
}

TEST(LoadBalancer, HidesPasswordsFromOtherUsersAndPlans) {
  for (const RenderedFile& file : balancer_files_on(make_full_topology(), "lb1")) {
    const bool has_secret = file.content.contains(make_test_secrets().haproxy_stats_password) ||
                            file.content.contains(make_test_secrets().vrrp_password) ||
                            file.content.contains("keyOfTests");
    EXPECT_EQ(file.is_secret, has_secret) << file.path;
    if (has_secret) EXPECT_EQ(file.mode & 0007, 0u) << file.path;
  }
}

}  // namespace
}  // namespace cc::deploy
