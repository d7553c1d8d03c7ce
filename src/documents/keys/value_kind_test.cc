#include "documents/keys/value_kind.h"

#include <utility>

#include <gmock/gmock.h>

namespace cc {
namespace {

void expect_kind(ValueKind kind, const std::vector<std::pair<std::string, std::string>>& keys) {
  for (const auto& [key, value] : keys)
    EXPECT_EQ(classify_value(key, value), kind) << key << ": " << value;
}

TEST(KindOfValue, RecognisesAddressesByNameOrByValue) {
  expect_kind(ValueKind::network_address, {{"DB_HOST", "db"},
                                           {"redis.port", "6379"},
                                           {"redis.database", "2"},
                                           {"rabbitmq.virtual-host", "/shop"},
                                           {"mysql.name", "shop"},
                                           {"db.name", "shop"},
                                           {"nacos.server-addr", ""},
                                           {"oss.bucketName", "pictures"},
                                           {"ConnectionStrings.Main", "main"},
                                           {"a", "r1:6379,r2:6379"},
                                           {"a", "http://eureka:8761/eureka/"},
                                           {"a", "10.0.0.7"},
                                           {"a", "[fd00::7]:5432"},
                                           {"a", "mq.example.com"},
                                           {"a", "jdbc:oracle:thin:@db:1521:shop"},
                                           {"a", "-Xmx1g -Ddb.host=db"},
                                           {"a", "${DB_HOST:db}"}});
}

TEST(KindOfValue, RecognisesAccounts) {
  expect_kind(ValueKind::account_name, {{"db.user", "shop"}, {"oss.accessKeyId", "id"}, {"OIDC_CLIENT_ID", "shop"}});
}

TEST(KindOfValue, RecognisesSecretsByNameOrByValue) {
  expect_kind(ValueKind::secret, {{"db.pwd", "1"},
                                  {"mail.pass", "x"},
                                  {"encrypt.key", "x"},
                                  {"SECRET_KEY_BASE", "x"},
                                  {"a", "redis://:pw@cache"},
                                  {"a", "shop:pw@tcp(db:3306)/shop"},
                                  {"a", "Server=db;Password=x;"},
                                  {"a", "https://chat.example.com/send?access_token=x"},
                                  {"a", "Bearer x"},
                                  {"a", "ENC(x)"},
                                  {"a", "3f9a1c77e2b04d58a6c1e0f2"}});
}

TEST(KindOfValue, LeavesOtherValuesOrdinary) {
  expect_kind(ValueKind::ordinary, {{"server.port", "8080"},
                                    {"password.min-length", "8"},
                                    {"max-tokens", "4096"},
                                    {"require-password", "true"},
                                    {"login-url", "/login"},
                                    {"routes[0].uri", "lb://orders"},
                                    {"nodes", "3"},
                                    {"scan", "com.example.cloud"},
                                    {"version", "1.2.3.4"},
                                    {"base", "node:20"},
                                    {"at", "12:30"},
                                    {"logging.level.com.example.user", "debug"}});
}

TEST(KindOfValue, ListenAddressesAndTextsThatContainAnAddressAreOrdinary) {
  expect_kind(ValueKind::ordinary, {{"server.host", "0.0.0.0"},
                                    {"addr", "[::]:8080"},
                                    {"expr", "up{instance=\"shop.example.com\"} == 0"},
                                    {"expr", "sum(\n  age{secret=\"tls\"}\n)"},
                                    {"file", "password: ${PASSWORD}\ntoken: $TOKEN\n"},
                                    {"dumpUrl", "The dump is at {0}"},
                                    {"runbook_url", "https://runbooks.example.com/disk"}});
  expect_kind(ValueKind::network_address, {{"a", "10.0.0.1:80 backup down"}, {"a", "--host db.example.com -p 1 -n 2"}});
  expect_kind(ValueKind::secret, {{"a", "connect to redis://:pw@cache at once"}});
}

TEST(KindOfValue, ThePortOfAListenAddressIsOrdinary) {
  const auto kind_beside = [](std::string_view host) {
    const FlatKeyValues values{{"Prometheus.Host", std::string(host)}, {"Prometheus.Port", "9091"}};
    return classify_value(effective_key_name(KeyIndex(values), "Prometheus.Port"), "9091");
  };
  EXPECT_EQ(kind_beside("0.0.0.0"), ValueKind::ordinary);
  EXPECT_EQ(kind_beside("metrics.example.com"), ValueKind::network_address);
}

TEST(PlainSecret, IsNeitherEncryptedNorAPlaceholder) {
  EXPECT_TRUE(is_plaintext_secret("db.password", "hunter2"));
  for (const char* value : {"", "${DB_PASSWORD}", "SEALED(x)", "{cipher}x"})
    EXPECT_FALSE(is_plaintext_secret("db.password", value)) << value;
}

TEST(CredentialFile, IsRecognisedByNameOrByContent) {
  EXPECT_TRUE(is_credential_file("certs/tls.key", "x\ny"));
  EXPECT_TRUE(is_credential_file("db-password.txt", "x\n"));
  EXPECT_TRUE(is_credential_file("a", "-----BEGIN CERTIFICATE-----\nx"));
  EXPECT_FALSE(is_credential_file("motd.txt", "Welcome"));
}

}  // namespace
}  // namespace cc
