#include "agent/environment_variables.h"

#include <cstdlib>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

TEST(VariableName, MatchesTheNamesOfSpringBoot) {
  EXPECT_EQ(to_env_variable_name("spring.main.log-startup-info"), "SPRING_MAIN_LOGSTARTUPINFO");
  EXPECT_EQ(to_env_variable_name("my.service[0].other"), "MY_SERVICE_0_OTHER");
  EXPECT_EQ(to_env_variable_name("hosts[12]"), "HOSTS_12");
  EXPECT_EQ(to_env_variable_name("acme.myProject.firstName"), "ACME_MYPROJECT_FIRSTNAME");
}

TEST(VariableName, KeepsUnderscoresAndReplacesOtherCharacters) {
  EXPECT_EQ(to_env_variable_name("db_password"), "DB_PASSWORD");
  EXPECT_EQ(to_env_variable_name("a b/c"), "A_B_C");
  EXPECT_EQ(to_env_variable_name("größe"), "GR__E");
}

TEST(Variables, UsesTheLaterOfTwoKeysWithOneName) {
  const RenderedEnvVariables variables = to_env_variables({{"max-threads", "1"}, {"maxThreads", "2"}});
  EXPECT_THAT(variables.values, ElementsAre(Pair("MAXTHREADS", "2")));
  EXPECT_THAT(variables.warnings, ElementsAre(HasSubstr("\"maxThreads\" and not from \"max-threads\"")));
}

TEST(Variables, AddsThePrefix) {
  const RenderedEnvVariables variables = to_env_variables({{"server.port", "80"}}, {.prefix = "SHOP_"});
  EXPECT_THAT(variables.values, ElementsAre(Pair("SHOP_SERVER_PORT", "80")));
  EXPECT_THAT(variables.warnings, IsEmpty());
}

TEST(Variables, OmitsInvalidValues) {
  const RenderedEnvVariables variables = to_env_variables({{"a", std::string("b\0c", 3)}});
  EXPECT_THAT(variables.values, IsEmpty());
  EXPECT_EQ(variables.warnings.size(), 1u);
}

TEST(Placeholders, UseVariablesOfThisProcess) {
  ::setenv("CCTEST_DB_HOST", "set", 1);
  ::setenv("CONFIG_CENTER_CCTEST", "secret", 1);
  const auto first = [](const FlatKeyValues& keys, const PlaceholderOptions& rules) {
    return resolve_placeholders_with_env(keys, rules).value().at(0).value;
  };
  EXPECT_EQ(first({{"a", "${CCTEST_DB_HOST:x} ${CCTEST_NONE:x} ${CONFIG_CENTER_CCTEST:x}"}}, {}), "set x x");
  EXPECT_EQ(first({{"CCTEST_DB_HOST", "${CCTEST_DB_HOST:x}"}}, {}), "set");
  EXPECT_EQ(first({{"a", "${cctest.db-host:x}"}}, {}), "x");
  EXPECT_EQ(first({{"a", "${cctest.db-host:x}"}}, {.use_relaxed_binding = true}), "set");
  const FlatKeyValues with_key{{"a", "${db.host}"}, {"db.host", "key"}};
  EXPECT_EQ(first(with_key, {.use_relaxed_binding = true}), "key");
  EXPECT_EQ(first(with_key, {.env_override_naming = EnvNamingRules{.prefix = "CCTEST_"}}), "set");
  ::unsetenv("CCTEST_DB_HOST");
  ::unsetenv("CONFIG_CENTER_CCTEST");
}

TEST(VariablesFile, OmitsNamesThatBeginWithADigit) {
  const FlatKeyValues keys{{"2fa.enabled", "true"}, {"pool2", "5"}};
  const RenderedEnvVariables variables = to_env_file_variables(keys);
  EXPECT_EQ(render_env_file(variables), "POOL2=\"5\"\n");
  EXPECT_THAT(variables.warnings, ElementsAre(HasSubstr("2FA_ENABLED is not set")));
  EXPECT_TRUE(to_env_variables(keys).values.contains("2FA_ENABLED")) << "a program can read it";
}

TEST(VariablesFile, QuotesForShellsAndSystemd) {
  const RenderedEnvVariables variables = to_env_variables({{"a", R"(say "$HOME" \ `x`)"}, {"b", "two\nlines"}});
  EXPECT_EQ(render_env_file(variables), "A=\"say \\\"\\$HOME\\\" \\\\ \\`x\\`\"\nB=\"two\nlines\"\n");
}

// In double quotes, Node.js ends a value at an escaped quotation mark, and dotenv keeps the backslashes.
TEST(VariablesFile, UsesSingleQuotesThatNodejsAndDotenvReadToo) {
  const RenderedEnvVariables variables = to_env_variables({{"limits", R"({"max": 10})"}, {"password", "pa$$`"}});
  EXPECT_EQ(render_env_file(variables), "LIMITS='{\"max\": 10}'\nPASSWORD='pa$$`'\n");
}

TEST(VariablesFile, UsesDoubleQuotesForAValueWithASingleQuote) {
  const RenderedEnvVariables variables = to_env_variables({{"a", R"(it's "$5")"}, {"b", "it's"}});
  EXPECT_EQ(render_env_file(variables), "A=\"it's \\\"\\$5\\\"\"\nB=\"it's\"\n");
}

}  // namespace
}  // namespace cc::agent
