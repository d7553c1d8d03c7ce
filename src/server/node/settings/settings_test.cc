#include "server/node/settings/settings.h"

#include <algorithm>
#include <cctype>
#include <cstring>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "base/test_source_path.h"
#include "server/node/leader/history_retention.h"
#include "server/node/settings/allowed_hosts.h"
#include "server/node/settings/network_protection.h"
#include "server/node/settings/peers.h"
#include "server/node/settings/secret_strength.h"
#include "server/node/settings/security_warnings.h"

namespace cc::node {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using namespace std::chrono_literals;

class SettingsTest : public testing::Test {
 protected:
  Result<Settings> load(const std::string& yaml) {
    const Path file = directory_.path() / "config-center.yaml";
    EXPECT_TRUE(write_file(file, yaml));
    return load_settings(
        {.config_path = file.string(), .flags = flags_, .get_env = [this](const char* name) -> const char* {
           const auto found = environment_.find(name);
           return found == environment_.end() ? nullptr : found->second.c_str();
         }});
  }
  std::string load_error(const std::string& yaml) {
    auto settings = load(yaml);
    return settings ? "accepted" : settings.error().message;
  }

  TempDirectory directory_;
  std::map<std::string, std::string> flags_, environment_;
};

std::vector<std::string> english_security_warnings(const Settings& settings) {
  std::vector<std::string> all;
  for (const MessageArg& warning : collect_security_warnings(settings))
    all.push_back(format_message(warning, MessageLanguage::english));
  return all;
}

TEST_F(SettingsTest, HasDefaultsForASingleNode) {
  const auto settings = load("").value();
  EXPECT_EQ(settings.server.host, "127.0.0.1");
  EXPECT_EQ(settings.server.port, 8848);
  EXPECT_EQ(settings.server.timeout, 30s);
  EXPECT_EQ(settings.security.jwt_expiration, 24h);
  EXPECT_EQ(settings.server.max_content, 1u << 20);
  EXPECT_FALSE(settings.security.anonymous_read);
}

TEST_F(SettingsTest, PrefersVariablesToTheFileAndFlagsToBoth) {
  EXPECT_EQ(load("server: {port: 1001}").value().server.port, 1001);
  environment_["CONFIG_CENTER_SERVER_PORT"] = "1002";
  EXPECT_EQ(load("server: {port: 1001}").value().server.port, 1002);
  flags_["server.port"] = "1003";
  const auto settings = load("server: {port: 1001}").value();
  EXPECT_EQ(settings.server.port, 1003);
  EXPECT_EQ(settings.origin_by_setting.at("server.port"), "--server-port");
}

TEST_F(SettingsTest, RejectsUnknownVariablesWithASuggestion) {
  const auto error = [](std::string variable) {
    const auto checked = validate_environment_variables({std::move(variable)});
    return checked ? "" : checked.error().message;
  };
  EXPECT_THAT(error("CONFIG_CENTER_SERVER_PROT=1"),
              HasReason("setting_variable_misspelled",
                        {{"variable", "CONFIG_CENTER_SERVER_PROT"}, {"near", "CONFIG_CENTER_SERVER_PORT"}}));
  EXPECT_NE(error("CONFIG_CENTER_SEVER_PORT=1"), "");
  for (const char* known :
       {"CONFIG_CENTER_SERVER_PORT=1", "CONFIG_CENTER_RAFT_SECRET_FILE=x", "CONFIG_CENTER_TOKEN=x", "PATH=/bin",
        // Kubernetes creates these for a service named config-center.
        "CONFIG_CENTER_SERVICE_HOST=10.0.0.1", "CONFIG_CENTER_SERVICE_PORT_HTTP=8848",
        "CONFIG_CENTER_PORT=tcp://10.0.0.1:8848", "CONFIG_CENTER_PORT_8848_TCP_ADDR=10.0.0.1"})
    EXPECT_EQ(error(known), "") << known;
}

TEST_F(SettingsTest, ReportsTheLineOfAnUnknownKeyWithASuggestion) {
  const std::string message = load_error("server:\n  host: 0.0.0.0\n  prot: 9000\n");
  EXPECT_THAT(message, HasSubstr("line 3"));
  EXPECT_THAT(message, HasSubstr("server.port"));
  EXPECT_THAT(load_error("sever: {port: 1}"), HasSubstr("line 1"));
}

TEST_F(SettingsTest, ExplainsInvalidValues) {
  EXPECT_THAT(load_error("server:\n  timeout: 30"), HasSubstr("line 2"));
  EXPECT_THAT(load_error("server: {timeout: 30}"), HasSubstr("30s"));
  EXPECT_THAT(load_error("server: {port: 99999}"), HasSubstr("65535"));
  EXPECT_THAT(load_error("server: {workers: 0}"), HasSubstr("1 to 256"));
  EXPECT_THAT(load_error("security: {anonymous_read: yes}"), HasSubstr("true"));
  EXPECT_THAT(load_error("backup: {storage: {type: ftp}}"), HasSubstr("local, s3, azure, gcs"));
  EXPECT_THAT(load_error("server:\n  port: 1\n  port: 2\n"), HasReason("syntax_duplicate_key"));
  EXPECT_THAT(load_error("server: [1, 2"), HasSubstr("line 1"));
  EXPECT_THAT(load_error(",,,, server: {port: 1}"), HasSubstr("line 1"));
  EXPECT_THAT(load_error("server: {tls: {key_file: a}}"), HasSubstr("certificate_file"));
}

TEST_F(SettingsTest, RejectsEmptyValuesThatWouldChangeTheMeaning) {
  EXPECT_THAT(load_error("server:\n  host:\n"), AllOf(HasSubstr("line 2"), HasSubstr("0.0.0.0")));
  environment_["CONFIG_CENTER_SERVER_HOST"] = "";
  EXPECT_THAT(load_error(""), AllOf(HasSubstr("CONFIG_CENTER_SERVER_HOST"), HasSubstr("0.0.0.0")));
  environment_ = {{"DATA_DIR", ""}};
  EXPECT_THAT(load_error(""), HasSubstr("DATA_DIR"));
  environment_.clear();
  EXPECT_THAT(load_error("raft: {address: ''}"), HasSubstr("host:port"));
}

TEST_F(SettingsTest, HasAVariableForEverySettingAlsoWithAShortName) {
  for (const SettingDescriptor& setting : all_settings()) {
    std::string name(setting.name);
    std::ranges::replace(name, '.', '_');
    std::ranges::transform(name, name.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    EXPECT_THAT(setting.environment_variables(), Contains("CONFIG_CENTER_" + name));
  }
  environment_["CONFIG_CENTER_APP_ENV"] = "production";
  EXPECT_TRUE(load("").value().is_production());
  environment_["APP_ENV"] = "development";
  EXPECT_TRUE(load("").value().is_production()) << "the longer name is the more deliberate one";
  environment_["CONFIG_CENTER_LOG_LEVEL"] = "debug";
  EXPECT_EQ(load("").value().log.level, "debug");
}

TEST_F(SettingsTest, RejectsSeveralDocumentsAndRepeatedSettings) {
  EXPECT_THAT(load_error("server: {port: 1}\n---\nserver: {port: 2}\n"),
              AllOf(HasSubstr("line 2"), HasReason("yaml_file_second_document")));
  EXPECT_THAT(load_error("server.port: 9000\nserver: {port: 9001}\n"), AllOf(HasSubstr("line 2"), HasSubstr("twice")));
  EXPECT_THAT(load_error("server: {tls.key_file: a, tls: {key_file: b}}\n"), HasSubstr("twice"));
  EXPECT_EQ(load("server.port: 9000\nserver: {workers: 2}\n").value().server.port, 9000);
}

TEST_F(SettingsTest, ReportsSectionsUsedAsValuesAndValuesUsedAsSections) {
  EXPECT_THAT(load_error("server:\n  port: {a: 1}\n"),
              AllOf(HasSubstr("line 2"), HasReason("setting_takes_no_mapping")));
  EXPECT_THAT(load_error("server: 9000\n"), HasSubstr("section"));
  EXPECT_THAT(load_error("server: [1, 2]\n"), HasSubstr("section"));
  EXPECT_THAT(load_error("raft: {peers: [{1: a}]}\n"),
              HasReason("field_items_not_single", {{"context", "raft.peers"}}));
}

TEST_F(SettingsTest, ReportsAllErrorsOfAFile) {
  EXPECT_THAT(load_error("server:\n  port: x\n  prot: 1\n"), AllOf(HasSubstr("line 2"), HasSubstr("line 3")));
}

TEST_F(SettingsTest, ValidatesUnusedSettings) {
  EXPECT_THAT(load_error("backup: {schedule: {cron: nonsense}}"), HasSubstr("five"));
  EXPECT_THAT(load_error("cache: {sentinels: 'a:26379,b'}"), HasSubstr("host:port"));
  EXPECT_TRUE(load("cache: {sentinels: ['a:26379', 'b:26379']}"));
}

TEST_F(SettingsTest, FindsErrorsBeforeTheStart) {
  const auto checked = [&](const std::string& yaml) {
    const auto settings = load(yaml);
    if (!settings) return "not read: " + settings.error().message;
    const auto valid = validate_settings(*settings);
    return valid ? std::string("fine") : valid.error().message;
  };
  EXPECT_EQ(checked(""), "fine");
  EXPECT_THAT(checked("raft: {peers: junk}"), HasSubstr("raft.peers"));
  EXPECT_THAT(checked("raft: {peers: 2@b:1}"), HasSubstr("this node"));
  EXPECT_THAT(checked("server: {host: no-such-host.invalid}"), HasSubstr("no-such-host.invalid"));
  EXPECT_THAT(checked("server: {tls: {certificate_file: /nowhere, key_file: /nowhere}}"), HasSubstr("/nowhere"));
  EXPECT_THAT(checked("security: {jwt_secret: short}"), HasSubstr("32"));
  EXPECT_THAT(checked("monitoring: {alert_rules: /nowhere}"), HasSubstr("/nowhere"));
}

TEST_F(SettingsTest, ProductionProtectsConnectionsToOtherMachines) {
  flags_["data_dir"] = directory_.path().string();
  const auto checked = [&](const std::string& yaml) {
    const auto protection = check_network_protection(load("app_env: production\n" + yaml).value());
    return protection ? std::string("fine") : protection.error().message;
  };
  const std::string observer = "raft: {node_id: 2, address: 'b:1', join_as: observer, peers: '1@a:1'}";
  const std::map<std::string, std::string> refused{
      {"server: {host: 0.0.0.0}", "server.tls.certificate_file"},
      {"server: {host: 10.0.0.21}", "server.tls.ends_at_proxy"},
      {"database: {host: '127.0.0.1,db:5433'}", "database.root_certificate"},
      {"database: {host: db, sslmode: prefer}", "verify-full"},
      {"database: {host: db, sslmode: disable}", "verify-full"},
      {observer, "raft.tls"}};
  for (const auto& [yaml, advice] : refused) {
    EXPECT_THAT(checked(yaml), HasSubstr(advice)) << yaml;
    EXPECT_EQ(checked(yaml + "\nsecurity: {trusted_network: true}"), "fine") << yaml;
    EXPECT_TRUE(check_network_protection(load(yaml).value())) << "in development: " << yaml;
  }
  for (const char* yaml : {"server: {host: localhost}", "server: {host: 0.0.0.0, tls: {ends_at_proxy: true}}",
                           "server: {host: '::', tls: {certificate_file: a, key_file: b}}",
                           "database: {host: '127.0.0.1:5433,[::1]:5432,/run/postgresql'}",
                           "database: {host: db, root_certificate: ca}", "database: {host: db, sslmode: require}"})
    EXPECT_EQ(checked(yaml), "fine") << yaml;

  ASSERT_TRUE(write_file(directory_.path() / "state.db", ""));
  EXPECT_EQ(checked(observer), "fine") << "an upgrade must not lock it out";
  EXPECT_THAT(english_security_warnings(load("app_env: production\n" + observer).value()),
              testing::ElementsAre(HasReason("warning_observers_without_certificates")));
}

TEST_F(SettingsTest, VerifiesADatabaseOnAnotherMachineByDefault) {
  const auto mode = [&](const std::string& yaml) { return load(yaml).value().database.sslmode; };
  EXPECT_EQ(mode("{app_env: production, database: {host: db}}"), "verify-full");
  EXPECT_EQ(mode("database: {host: db, root_certificate: ca}"), "verify-full");
  EXPECT_EQ(mode("{app_env: production, database: {host: localhost}}"), "prefer");
  EXPECT_EQ(mode("{app_env: production, database: {host: db}, security: {trusted_network: true}}"), "prefer");
}

TEST_F(SettingsTest, HistoryExpiresByDefaultOnlyWithAnArchive) {
  const auto policy = [&](const std::string& yaml) { return make_history_retention_policy(load(yaml).value()); };
  EXPECT_EQ(policy("").history_ttl, std::chrono::days(36500));
  EXPECT_EQ(policy("").audit_ttl, std::chrono::days(36500));
  EXPECT_EQ(policy("").max_releases_per_config, 1'000'000'000u);
  EXPECT_EQ(policy("history: {age: 730d}").history_ttl, std::chrono::days(730));
  EXPECT_EQ(policy("database: {host: db}").history_ttl, std::chrono::days(730));
  EXPECT_EQ(policy("database: {host: db}").max_releases_per_config, 100'000u);
}

TEST_F(SettingsTest, WarnsOfLoginsThatAvoidTheSecondFactor) {
  Settings settings = load("sso: {required_amr: mfa}").value();
  EXPECT_THAT(english_security_warnings(settings), testing::ElementsAre(HasSubstr("security.local_passwords")));
  settings.security.local_passwords = false;
  EXPECT_THAT(english_security_warnings(settings), testing::IsEmpty());
  settings.ldap.servers = "ldaps://dc1.example.com";
  EXPECT_THAT(english_security_warnings(settings), testing::ElementsAre(HasSubstr("ldap.servers")));
}

TEST_F(SettingsTest, WarnsOfAnonymousReadsFromOtherMachines) {
  const auto exposures = [&](const std::string& host) {
    return english_security_warnings(load("security: {anonymous_read: true}\nserver: {host: " + host + "}").value());
  };
  EXPECT_THAT(exposures("0.0.0.0"), testing::ElementsAre(HasSubstr("security.anonymous_read")));
  EXPECT_THAT(exposures("127.0.0.1"), testing::IsEmpty());
}

TEST_F(SettingsTest, AllowsTheHostNamesInItsSettings) {
  const auto settings = load(
                            "security: {anonymous_hosts: \"config.example.com, .example.org\"}\n"
                            "raft: {peers: \"1@a.example.net:1,2@b.example.net:1\"}\n"
                            "server: {url: \"https://console.example.net\"}")
                            .value();
  EXPECT_THAT(collect_allowed_hosts(settings),
              testing::IsSupersetOf(
                  {"config.example.com", ".example.org", "a.example.net", "b.example.net", "console.example.net"}));
  EXPECT_THAT(load_error("security: {anonymous_hosts: \"https://config.example.com\"}"),
              HasReason("invalid_allowed_host"));
}

TEST_F(SettingsTest, AcceptsListsAndCommaSeparatedText) {
  const auto settings = load("raft:\n  peers:\n    - 1@10.0.0.1:7848\n    - 2@10.0.0.2:7848\n").value();
  const auto peers = parse_peers(settings.raft.peers, 1).value();
  ASSERT_EQ(peers.size(), 2u);
  EXPECT_EQ(peers[1].address, "10.0.0.2:7848");
}

TEST_F(SettingsTest, RequiresPeersWithUniqueIdsAndAddresses) {
  const auto refusal = [](std::string_view text) {
    const auto peers = parse_peers(text, 1);
    return peers ? "accepted" : peers.error().message;
  };
  EXPECT_EQ(refusal("1@a:1, 2@[::1]:7848"), "accepted");
  EXPECT_THAT(refusal("1@a:1,1@b:1"), HasReason("raft_peer_given_twice", {{"node", 1}}));
  EXPECT_THAT(refusal("1@a:1,2@a:1"),
              AllOf(HasReason("raft_peers_share_address", {{"first", 1}, {"second", 2}}), HasSubstr("a:1")));
  EXPECT_THAT(refusal("2@a:1,3@b:1"), HasReason("raft_peers_missing_this_node", {{"node", 1}}));
  for (const char* junk : {"a:1", "1@a", "1@:1", "1@a:0", "1@a:65536", "1@a:x"})
    EXPECT_THAT(refusal(junk), HasReason("raft_peer_malformed")) << junk;
}

TEST_F(SettingsTest, RequiresTheAddressThatItsPeersUse) {
  const std::string peers = "peers: [1@10.0.0.1:7848, 2@10.0.0.2:7849], secret: " + std::string(40, 's');
  EXPECT_EQ(load("raft: {node_id: 2, " + peers + "}").value().raft.address, "10.0.0.2:7849");
  EXPECT_EQ(load("").value().raft.address, "127.0.0.1:7848");
  EXPECT_TRUE(validate_settings(load("raft: {node_id: 2, address: '10.0.0.2:7849', " + peers + "}").value()));
  const auto rejected = validate_settings(load("raft: {node_id: 2, address: '10.0.0.9:7849', " + peers + "}").value());
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().code, Code::invalid_argument);
  EXPECT_THAT(rejected.error().message, AllOf(HasSubstr("10.0.0.9:7849"), HasSubstr("10.0.0.2:7849")));
}

TEST_F(SettingsTest, RequiresASecretForACluster) {
  const auto refusal = [&](const std::string& raft) {
    const auto valid = validate_secrets(load("raft: {" + raft + "}").value());
    return valid ? std::string("accepted") : valid.error().message;
  };
  EXPECT_EQ(refusal(""), "accepted");
  EXPECT_EQ(refusal("peers: 1@a:1"), "accepted") << "there is no other node";
  for (const char* several : {"peers: '1@a:1,2@b:1'", "join: true"}) {
    EXPECT_THAT(refusal(several), AllOf(HasSubstr("raft.secret is missing"), HasReason("make_common_secret"),
                                        HasSubstr("CONFIG_CENTER_RAFT_SECRET")));
    EXPECT_EQ(refusal(several + (", secret: " + std::string(32, 's'))), "accepted");
  }
  EXPECT_THAT(refusal("secret: short"),
              HasReason("secret_setting_too_short", {{"name", "raft.secret"}, {"size", 5}, {"least", 32}}));
}

TEST_F(SettingsTest, RequiresAllTlsFilesBetweenNodes) {
  for (const char* some : {"certificate_file: a", "key_file: a, ca_file: b", "certificate_file: a, key_file: b"})
    EXPECT_THAT(load_error("raft: {tls: {" + std::string(some) + "}}"), HasReason("raft_tls_settings_incomplete"));
  const auto files = load("raft: {tls: {certificate_file: /nowhere, key_file: /nowhere, ca_file: /nowhere}}");
  const auto rejected = validate_settings(files.value());
  ASSERT_FALSE(rejected);
  EXPECT_THAT(rejected.error().message, AllOf(HasSubstr("raft.tls"), HasSubstr("/nowhere")));
}

TEST_F(SettingsTest, DerivesTheSameTokenSecretOnAllNodesOfACluster) {
  const auto node = [&](const std::string& name, const std::string& raft_secret) {
    environment_["DATA_DIR"] = (directory_.path() / name).string();
    auto settings = load("raft: {secret: " + raft_secret + "}").value();
    EXPECT_TRUE(generate_missing_secrets(settings));
    EXPECT_FALSE(std::filesystem::exists(directory_.path() / name)) << "there is nothing to keep";
    return std::pair(settings.security.jwt_secret, settings.security.encryption_key);
  };
  const auto one = node("one", std::string(32, 's'));
  EXPECT_EQ(one, node("two", std::string(32, 's')));
  EXPECT_NE(one.first, one.second);
  EXPECT_NE(one.first, node("another group", std::string(32, 't')).first);
  EXPECT_GE(one.first.size(), 32u);

  environment_["CONFIG_CENTER_SECURITY_JWT_SECRET"] = std::string(32, 'j');
  EXPECT_EQ(node("given", std::string(32, 's')).first, std::string(32, 'j'));

  environment_["APP_ENV"] = "production";
  environment_.erase("CONFIG_CENTER_SECURITY_JWT_SECRET");
  auto production = load("raft: {secret: Ohb6pee6EiY4aing1uthaeHoo5Ung3Ch9theeYah}").value();
  EXPECT_FALSE(generate_missing_secrets(production)) << "each secret is given, and can be changed alone";
}

TEST_F(SettingsTest, ReadsSecretsFromFilesAndNeverShowsThem) {
  const Path secret = directory_.path() / "jwt";
  ASSERT_TRUE(write_file(secret, std::string(40, 'k') + "\n", 0600));
  const auto settings = load("security: {jwt_secret_file: " + secret.string() + "}").value();
  EXPECT_EQ(settings.security.jwt_secret, std::string(40, 'k')) << "without the newline";
  const std::string formatted = format_settings(settings);
  EXPECT_THAT(formatted, HasSubstr("***"));
  EXPECT_EQ(formatted.find("kkkk"), std::string::npos);
  EXPECT_THAT(load_error("security: {jwt_secret_file: nowhere}"),
              HasSubstr(std::filesystem::absolute("nowhere").string()));
}

TEST_F(SettingsTest, RejectsSecretFilesThatOthersCanRead) {
  environment_["DATA_DIR"] = (directory_.path() / "data").string();
  const Path secret = directory_.path() / "jwt";
  const auto open_directory = [&](bool open) {
    const auto others = std::filesystem::perms::others_exec;
    std::filesystem::permissions(directory_.path(), others,
                                 open ? std::filesystem::perm_options::add : std::filesystem::perm_options::remove);
  };
  open_directory(true);
  const auto checked = [&](unsigned mode) {
    EXPECT_TRUE(write_file(secret, "Ohb6pee6EiY4aing1uthaeHoo5Ung3Ch9theeYah", mode));
    const auto settings = load("security: {jwt_secret_file: " + secret.string() + "}").value();
    const auto valid = check_secret_file_permissions(settings);
    return valid ? fmt::format("{} warnings", collect_secret_file_warnings(settings).size()) : valid.error().message;
  };
  EXPECT_EQ(checked(0640), "0 warnings");
  EXPECT_EQ(checked(0644), "1 warnings");
  EXPECT_THAT(checked(0602),
              AllOf(HasReason("secret_file_writable_by_all"), HasSubstr(secret.string()), HasSubstr("chmod")));
  environment_["APP_ENV"] = "production";
  EXPECT_EQ(checked(0600), "0 warnings");
  EXPECT_THAT(checked(0644), AllOf(HasReason("secret_file_readable_by_all"), HasSubstr("security.jwt_secret_file")));
  open_directory(false);
  EXPECT_EQ(checked(0644), "0 warnings") << "others do not get there";
}

TEST_F(SettingsTest, RejectsASettingsFileWithSecretsThatOthersCanRead) {
  environment_["DATA_DIR"] = (directory_.path() / "data").string();
  std::filesystem::permissions(directory_.path(), std::filesystem::perms::others_exec,
                               std::filesystem::perm_options::add);
  const auto checked = [&](const std::string& text, unsigned mode) {
    const auto settings = load(text).value();
    std::filesystem::permissions(settings.secret_files.empty() ? directory_.path() : settings.secret_files.front().file,
                                 static_cast<std::filesystem::perms>(mode));
    const auto valid = check_secret_file_permissions(settings);
    return valid ? fmt::format("{} warnings", collect_secret_file_warnings(settings).size()) : valid.error().message;
  };
  const std::string with_secret = "cache: {password: hunter2}";
  EXPECT_EQ(checked(with_secret, 0644), "1 warnings");
  environment_["APP_ENV"] = "production";
  EXPECT_THAT(checked(with_secret, 0644), AllOf(HasReason("secret_file_readable_by_all"), HasSubstr("cache.password")));
  EXPECT_EQ(checked(with_secret, 0640), "0 warnings");
  EXPECT_EQ(checked("log: {level: warn}", 0755), "0 warnings");
}

TEST_F(SettingsTest, IgnoresLinksToServicesThatHaveTheNameOfASetting) {
  for (const SettingDescriptor& setting : all_settings()) {
    const std::string variable = setting.environment_variables().back();
    if (variable.ends_with("_PORT")) {
      environment_[variable] = "tcp://10.96.0.7:8848";
    } else {
      EXPECT_FALSE(is_kubernetes_service_variable(variable, "tcp://10.96.0.7:8848")) << variable;
    }
    EXPECT_FALSE(is_kubernetes_service_variable(variable, "1")) << variable;
  }
  EXPECT_EQ(load("server: {port: 1001}").value().server.port, 1001);
  environment_["CONFIG_CENTER_SERVER_PORT"] = "http://10.96.0.7:8848";
  EXPECT_THAT(load_error(""), HasSubstr("CONFIG_CENTER_SERVER_PORT"));
}

TEST_F(SettingsTest, DrainsLongerInKubernetesUnlessItIsSet) {
  EXPECT_EQ(load("").value().server.drain, 2s);
  environment_["KUBERNETES_SERVICE_HOST"] = "10.96.0.1";
  EXPECT_EQ(load("").value().server.drain, 5s);
  EXPECT_EQ(load("server: {drain: 2s}").value().server.drain, 2s);
}

TEST_F(SettingsTest, ShowsTheResultingTransferMemory) {
  EXPECT_THAT(format_settings(load("").value()), testing::ContainsRegex("transfer_memory: [0-9]+MiB"));
}

TEST_F(SettingsTest, RefusesMetricsAtThePathOfAHealthCheck) {
  EXPECT_THAT(load_error("monitoring: {metrics_path: /readyz}"), HasReason("metrics_path_is_a_probe"));
}

TEST_F(SettingsTest, ShowsSettingsThatCanBeReadAgain) {
  const auto before = load("server: {port: 1001, timeout: 5s}\nraft: {node_id: 3}").value();
  const auto after = load(format_settings(before));
  ASSERT_TRUE(after) << after.error().message << format_settings(before);
  EXPECT_EQ(after->server.port, 1001);
  EXPECT_EQ(after->raft.node_id, 3);
}

TEST_F(SettingsTest, RejectsMissingShortAndWellKnownSecretsInProduction) {
  environment_["APP_ENV"] = "production";
  environment_["DATA_DIR"] = (directory_.path() / "data").string();
  const auto rejected = [&](const std::string& secret) {
    environment_["CONFIG_CENTER_SECURITY_JWT_SECRET"] = secret;
    environment_["CONFIG_CENTER_SECURITY_ENCRYPTION_KEY"] = "ehrhu6Wah6ahWe0zoh8Ohgh4ohqu0ahZ-Tei5";
    const auto valid = validate_secrets(load("").value());
    return valid ? std::string() : valid.error().message;
  };
  EXPECT_THAT(rejected(""), HasSubstr("missing"));
  EXPECT_THAT(rejected("short"), HasSubstr("32"));
  EXPECT_THAT(rejected(std::string(40, 'a')), HasReason("secret_is_a_pattern"));
  EXPECT_THAT(rejected("abababab1212121212ababababababababab"), HasReason("secret_is_a_pattern"));
  EXPECT_THAT(rejected("Geheimnis!Geheimnis!Geheimnis!Geheimnis!"), HasReason("secret_is_a_pattern"));
  EXPECT_THAT(rejected("abcdefgh12345678abcdefgh12345678"), HasReason("secret_is_a_pattern"));
  EXPECT_THAT(rejected("abcdefgh12345678abcdefgh12345678x7"), HasReason("secret_is_guessable"));
  EXPECT_THAT(rejected("qwertyuiopasdfghjklzxcvbnm123456"), HasReason("secret_is_guessable"));
  EXPECT_THAT(rejected("ThisIsTheSecretOfOurCompany2026!"), HasReason("secret_is_guessable"));
  EXPECT_THAT(rejected("SecretKey012345678901234567890123456789012345678901234567890123456789"),
              HasSubstr("well-known"));
  EXPECT_THAT(rejected("VGhpc0lzTXlDdXN0b21TZWNyZXRLZXkwMTIzNDU2Nzg="), HasSubstr("well-known"));
  EXPECT_THAT(rejected("please-changeme-please-changeme-please"), HasSubstr("well-known"));
  EXPECT_EQ(rejected("Ohb6pee6EiY4aing1uthaeHoo5Ung3Ch9theeYah"), "");
}

TEST_F(SettingsTest, AcceptsGeneratedSecrets) {
  for (int i = 0; i < 100; ++i) {
    EXPECT_FALSE(find_secret_weakness(to_hex(random_bytes(16))));
    EXPECT_FALSE(find_secret_weakness(to_base64url(random_bytes(24))));
  }
}

// An upgrade must not prevent the start of a node whose data are encrypted with the weak secret.
TEST_F(SettingsTest, WarnsOfAGuessableSecretInUse) {
  environment_["APP_ENV"] = "production";
  environment_["DATA_DIR"] = (directory_.path() / "data").string();
  environment_["CONFIG_CENTER_SECURITY_JWT_SECRET"] = "Ohb6pee6EiY4aing1uthaeHoo5Ung3Ch9theeYah";
  environment_["CONFIG_CENTER_SECURITY_ENCRYPTION_KEY"] = "abcdefgh12345678abcdefgh12345678";
  const auto settings = load("server: {host: 127.0.0.1}").value();
  EXPECT_FALSE(validate_secrets(settings));
  ASSERT_TRUE(make_directories(settings.data_dir));
  ASSERT_TRUE(write_file(settings.data_dir / "state.db", ""));
  EXPECT_TRUE(validate_secrets(settings));
  EXPECT_THAT(english_security_warnings(settings), testing::ElementsAre(HasSubstr("security.encryption_key")));
}

TEST_F(SettingsTest, DoesNotReplaceAnUnusableSecret) {
  environment_["DATA_DIR"] = (directory_.path() / "data").string();
  const Path secret_path = directory_.path() / "data/secrets/jwt_secret";
  ASSERT_TRUE(make_directories(secret_path));  // a directory cannot be read as a file
  auto settings = load("").value();
  EXPECT_FALSE(generate_missing_secrets(settings));
  EXPECT_TRUE(std::filesystem::is_directory(secret_path));
  std::filesystem::remove(secret_path);
  ASSERT_TRUE(write_file(secret_path, "short"));
  const auto rejected = generate_missing_secrets(settings);
  ASSERT_FALSE(rejected);
  EXPECT_THAT(rejected.error().message, HasSubstr("32"));
}

TEST_F(SettingsTest, GeneratesSecretsOnceInDevelopment) {
  environment_["DATA_DIR"] = (directory_.path() / "data").string();
  auto first = load("").value(), second = load("").value();
  ASSERT_TRUE(generate_missing_secrets(first));
  ASSERT_TRUE(generate_missing_secrets(second));
  EXPECT_GE(first.security.jwt_secret.size(), 32u);
  EXPECT_EQ(first.security.jwt_secret, second.security.jwt_secret);
  const auto mode = std::filesystem::status(directory_.path() / "data/secrets/jwt_secret").permissions();
  EXPECT_EQ(static_cast<unsigned>(mode), 0600u);
}

TEST(SettingsReference, MatchesTheDocumentation) {
  const auto page = read_file(source_path("docs/reference/settings.md")).value();
  EXPECT_THAT(page, HasSubstr(render_settings_reference()))
      << "docs/reference/settings.md is not what the table says: end it "
         "with the output of `config-center node settings reference`";
}

}  // namespace
}  // namespace cc::node
