#include "server/notifications/redaction.h"

#include <initializer_list>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

namespace cc::notifications {
namespace {

using KeysWithValues = std::initializer_list<std::pair<std::string_view, std::string_view>>;

TEST(HarmlessValues, AreSwitchesQuantitiesChoicesAndHosts) {
  const KeysWithValues harmless = {{"features.checkout", "true"},
                                   {"auth.enabled", "false"},
                                   {"replicas", "3"},
                                   {"sampling", "0.75"},
                                   {"memory", "512Mi"},
                                   {"server.port", "8080"},
                                   {"server.port (document 2)", "8080"},
                                   {"pool.maxWait", "60000"},
                                   {"READ_TIMEOUT_MS", "30000"},
                                   {"logging.level.org.example", "DEBUG"},
                                   {"balancer.strategy", "round_robin"},
                                   {"timezone", "Asia/Shanghai"},
                                   {"kafka.bootstrap-servers", "kafka-1:9092, 10.0.0.7:9092"},
                                   {"payment.url", "https://pay.example.com/"}};
  for (const auto& [key, value] : harmless)
    EXPECT_TRUE(is_safe_to_show(key, value)) << key;
}

TEST(HarmlessValues, ExcludeAllOtherValues) {
  const KeysWithValues others = {{"kennwort", "sommer"},
                                 {"kennwort", "4711"},
                                 {"rate.app", "471108"},
                                 {"mysql.dsn", "shop:pw@tcp(db:3306)/shop"},
                                 {"redis.url", "redis://:pw@cache:6379"},
                                 {"redis.url", "cache:6379,password=pw"},
                                 {"robot.url", "https://robot.example.com/send?access_token=abc"},
                                 {"slack.url", "https://hooks.example.com/services/abc"},
                                 {"hook.url", "https://3f9a1c77e2.example.com"},
                                 {"server", "admin:hunter"},
                                 {"mode", "xK9fQ2mZ"},
                                 {"server.port", "SEALED(abc)"},
                                 {"server.port", "${PORT:8080}"}};
  for (const auto& [key, value] : others)
    EXPECT_FALSE(is_safe_to_show(key, value)) << key << ": " << value;
}

TEST(HarmlessValues, ExcludeEverythingUnderAKeyThatNamesASecret) {
  for (const char* key : {"mail.pass", "encrypt.key", "DB_PASSWORD", "simPIN", "headers.Authorization", "env[0].value",
                          "passwords.server", "数据库.密码", "db.密码.port"}) {
    for (const char* value : {"123", "default", "true", ""})
      EXPECT_FALSE(is_safe_to_show(key, value)) << key << ": " << value;
  }
}

TEST(HarmlessKeys, KeepNames) {
  for (const char* key : {"a", "db.password", "resilience4j.retry.instances[0].maxAttempts", "oauth2Client.x509",
                          "SPRING_DATASOURCE_URL", "cors.mappings[/**].max-age (document 2)", "api-keys[12]", "超时"})
    EXPECT_EQ(redact_key(key), key);
}

TEST(HarmlessKeys, HidePartsThatCanBeSecrets) {
  EXPECT_EQ(redact_key("tokens.opensesame.role"), "tokens.***.role");
  EXPECT_EQ(redact_key("clients.3f9a1c77e2b04d58.name"), "clients.***.name");
  EXPECT_EQ(redact_key("MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7"), "***");
  EXPECT_EQ(redact_key("weights.https://shop:open.sesame@db (document 2)"), "weights.*** (document 2)");
}

}  // namespace
}  // namespace cc::notifications
