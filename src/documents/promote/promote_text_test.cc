#include "documents/promote/promote_text.h"

#include <algorithm>
#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "documents/diff/key_diff.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/nested_keys.h"
#include "documents/keys/parsed_config.h"
#include "documents/keys/properties_text.h"

namespace cc {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Only the patterns decide.
PromotionRules rules(std::vector<std::string> stays = {"*.url", "*password"},
                     const std::vector<std::string>& chosen = {}) {
  stays.insert(stays.begin(), "!*");
  return {.environment_specific_keys = KeyPatterns(stays), .selected_keys = KeyPatterns(chosen)};
}

TextPromotionResult promoted(ConfigFormat format, std::string_view source, std::optional<std::string_view> target,
                             const PromotionRules& by = rules()) {
  ParseCache cache;
  auto result = promote_config_text(cache, format, "application.yaml", source, target, by);
  if (!result) return {.content = "error: " + result.error().message, .kept_keys = {}, .missing_keys = {}};
  return *std::move(result);
}

TEST(PromoteText, KeepsEnvironmentSpecificKeysOfTheTarget) {
  const TextPromotionResult text = promoted(ConfigFormat::yaml,
                                            "# staging\n"
                                            "db:\n"
                                            "  pool: 20  # raised\n"
                                            "  url: jdbc:staging\n",
                                            "db.url: jdbc:prod\n"
                                            "db.password: secret\n"
                                            "db.pool: 10\n");
  EXPECT_EQ(text.content,
            "# staging\n"
            "db:\n"
            "  pool: 20  # raised\n"
            "  url: jdbc:prod\n"
            "db.password: secret\n");
  EXPECT_THAT(text.kept_keys, ElementsAre("db.url", "db.password"));
  EXPECT_THAT(text.missing_keys, IsEmpty());
}

TEST(PromoteText, ReportsMissingEnvironmentSpecificKeys) {
  constexpr auto kSource = "db:\n  url: a\n  password: b\n  pool: 1\n";
  EXPECT_THAT(promoted(ConfigFormat::yaml, kSource, std::nullopt).missing_keys, ElementsAre("db.url", "db.password"));
  PromotionRules by = rules();
  by.overrides = {{"db.url", "jdbc:prod"}, {"db.password", std::nullopt}, {"db.pool", "30"}};
  const TextPromotionResult text = promoted(ConfigFormat::yaml, kSource, std::nullopt, by);
  EXPECT_EQ(text.content, "db:\n  url: jdbc:prod\n  pool: 30\n");
  EXPECT_THAT(text.missing_keys, IsEmpty());
  EXPECT_THAT(text.overridden_keys, ElementsAre("db.password", "db.pool", "db.url"));
}

TEST(PromoteText, ChangesOnlySelectedKeys) {
  const TextPromotionResult text = promoted(ConfigFormat::yaml, "a: 1\nb: 2\nc: {d: 3}\nx.url: s\n",
                                            "# prod\na: 9\nold: 1\nz: 1\n", rules({"*.url"}, {"a", "c.*", "old"}));
  EXPECT_EQ(text.content, "# prod\na: 1\nc:\n  d: 3\nz: 1\n");
  EXPECT_THAT(text.missing_keys, IsEmpty()) << "x.url is not promoted";
  EXPECT_EQ(promoted(ConfigFormat::json, R"({"a": 1, "b": 2})", std::nullopt, rules({}, {"a"})).content,
            "{\n  \"a\": 1\n}");
  EXPECT_THAT(promoted(ConfigFormat::yaml, "x.url: s\n", "a: 1\n", rules({"*.url"}, {"x.*"})).missing_keys,
              ElementsAre("x.url"));
}

TEST(PromoteText, MatchesItemsOfListsByName) {
  const TextPromotionResult text = promoted(ConfigFormat::yaml,
                                            "routes:\n"
                                            "- id: new\n"
                                            "  url: s0\n"
                                            "- id: a\n"
                                            "  url: s1\n"
                                            "  weight: 2\n",
                                            "routes:\n"
                                            "- id: b\n"
                                            "  url: p2\n"
                                            "- id: a\n"
                                            "  url: p1\n"
                                            "  weight: 1\n");
  EXPECT_EQ(text.content,
            "routes:\n"
            "- id: new\n"
            "  url: s0\n"
            "- id: a\n"
            "  url: p1\n"
            "  weight: 2\n");
  EXPECT_THAT(text.missing_keys, ElementsAre("routes[0].url"));
  EXPECT_THAT(text.kept_keys, ElementsAre("routes[1].url"));
}

TEST(PromoteText, KeepsAnEnvironmentSpecificListCompletely) {
  EXPECT_EQ(promoted(ConfigFormat::yaml, "a: 1\nhosts: [s1, s2]\n", "hosts:\n  - p1\n", rules({"hosts"})).content,
            "a: 1\nhosts:\n  - p1\n");
  // No member of the items is the same in both environments.
  EXPECT_THAT(
      promoted(ConfigFormat::yaml, "db:\n- url: s1\n  password: x\n", "db:\n- url: p1\n  password: y\n- url: p2\n")
          .kept_keys,
      ElementsAre("db"));
}

TEST(PromoteText, MatchesDocumentsByProfile) {
  constexpr auto kSource = "db.url: s\n---\nspring.config.activate.on-profile: eu\ndb.url: s-eu\nx: 2\n";
  constexpr auto kTarget =
      "db.url: p\n---\nspring.config.activate.on-profile: us\nx: 1\n---\n"
      "spring.config.activate.on-profile: eu\ndb.url: p-eu\n";
  const TextPromotionResult text = promoted(ConfigFormat::yaml, kSource, kTarget);
  EXPECT_EQ(text.content, "db.url: p\n---\nspring.config.activate.on-profile: eu\ndb.url: p-eu\nx: 2\n");
  EXPECT_THAT(text.kept_keys, ElementsAre("db.url", "db.url (document 2)"));
  EXPECT_THAT(
      promoted(ConfigFormat::yaml, "a: 1\n", "a: 1\n---\nspring.config.activate.on-profile: us\ndb.url: p\n").content,
      HasSubstr("profile us"));
}

TEST(PromoteText, TreatsTextWithoutKeysAsOneValue) {
  const PromotionRules certificates = rules({"*.pem"});
  const auto result = [&](std::string_view name, std::optional<std::string_view> target) {
    ParseCache cache;
    return promote_config_text(cache, ConfigFormat::text, name, "staging", target, certificates).value();
  };
  EXPECT_EQ(result("motd.txt", "prod").content, "staging");
  EXPECT_EQ(result("tls.pem", "prod").content, "prod");
  EXPECT_THAT(result("tls.pem", std::nullopt).missing_keys, ElementsAre("tls.pem"));
}

std::string to_prod(std::string_view source, std::string_view target, PromotionRules by = {}) {
  by.source_environment = "staging";
  by.target_environment = "prod";
  return promoted(ConfigFormat::yaml, source, target, by).content;
}

TEST(PromoteText, JudgesEachItemByItself) {
  EXPECT_EQ(to_prod("l:\n- id: a\n  to: s.example.com\n- id: b\n  to: new\n",
                    "l:\n- id: a\n  to: p.example.com\n- id: b\n  to: old\n"),
            "l:\n- id: a\n  to: p.example.com\n- id: b\n  to: new\n");
}

TEST(PromoteText, KeepsATextOnlyIfItsAddressesDiffer) {
  EXPECT_EQ(to_prod("e: up of a.example.com > 2\n", "e: up of a.example.com > 1\n"), "e: up of a.example.com > 2\n");
  EXPECT_EQ(to_prod("e: up of s.example.com > 1\n", "e: up of p.example.com > 1\n"), "e: up of p.example.com > 1\n");
}

TEST(PromoteText, KeepsWhatNamesTheSourceWhateverTheTargetHas) {
  EXPECT_EQ(to_prod("topic: orders-staging\nproduction: false\narea: staging\n",
                    "topic: orders-prod\nproduction: true\narea: loading\n"),
            "topic: orders-prod\nproduction: true\narea: loading\n");
}

TEST(PromoteText, KnowsShortFormsOfEnvironments) {
  EXPECT_EQ(to_prod("a: orders-stg\nb: stage_jobs\n", "a: orders-prd\nb: production_jobs\n"),
            "a: orders-prd\nb: production_jobs\n");
}

TEST(PromoteText, AsksAboutAValueThatDiffersInMoreThanItsEnvironment) {
  const PromotionRules by{.source_environment = "staging", .target_environment = "prod"};
  const std::pair<ConfigFormat, const char*> notations[] = {
      {ConfigFormat::yaml, "e: up{{namespace=\"orders-{}\"}}>{}\n"},
      {ConfigFormat::yaml, "e: up of shop.{}.example.com > {}\n"},
      {ConfigFormat::yaml, "e: |\n  topic orders-{}\n  size {}\n"},
      {ConfigFormat::yaml, "e:\n- --db={}.example.com\n- --threads={}\n"},
      {ConfigFormat::text, "e=up{{env=\"{}\"}} > {}\n"}};
  for (const auto& [format, notation] : notations) {
    const auto text = [&](const char* name, int n) { return fmt::format(fmt::runtime(notation), name, n); };
    EXPECT_EQ(promoted(format, text("stg", 1), text("prod", 1), by).content, text("prod", 1));
    EXPECT_THAT(promoted(format, text("stg", 2), text("prod", 1), by).conflicts, ElementsAre("e"));
    EXPECT_THAT(promoted(format, text("stg", 2), "", by).missing_keys, ElementsAre("e"));
  }
  EXPECT_EQ(to_prod("e: env in (staging, prod) > 2\n", "e: env in (staging, prod) > 1\n"),
            "e: env in (staging, prod) > 2\n");
}

TEST(PromoteText, AsksAboutAnElementThatIsNamedAfterTheSource) {
  EXPECT_THAT(
      promoted(ConfigFormat::xml, "<q name='orders-staging'/>", "<q name='orders'/>", {.source_environment = "staging"})
          .conflicts,
      ElementsAre("application.yaml"));
}

TEST(PromoteText, JudgesTheValueOfADirectiveByItsName) {
  const auto text = [](const char* password, const char* variable) {
    return fmt::format(
        "proxy_set_header Host ${1};\nproxy_set_header Authorization \"Bearer {0}\";\nfastcgi_param DB_PASSWORD {0};\n"
        "fastcgi_param HTTP_PROXY \"\";\nadd_header Access-Control-Allow-Credentials true always;\n",
        password, variable);
  };
  EXPECT_EQ(promoted(ConfigFormat::text, text("s", "http_host"), text("p", "host"), {}).content,
            text("p", "http_host"));
  EXPECT_THAT(promoted(ConfigFormat::text, text("s", "host"), std::nullopt, {}).missing_keys,
              ElementsAre("proxy_set_header Authorization", "fastcgi_param DB_PASSWORD"));
}

TEST(PromoteText, PairsItemsByNameAlsoIfOneNamesTheEnvironment) {
  const auto item = [](const char* name, int n, const char* host) {
    return fmt::format("- name: {}\n  n: {}\n  host: {}\n", name, n, host);
  };
  EXPECT_EQ(to_prod("l:\n" + item("a", 1, "as") + item("b", 1, "bs") + item("c-staging", 2, "cs"),
                    "l:\n" + item("c-prod", 1, "cp") + item("b", 1, "bp") + item("a", 1, "ap")),
            "l:\n" + item("a", 1, "ap") + item("b", 1, "bp") + item("c-prod", 2, "cp"));
}

TEST(PromoteText, KeepsPasswordsThatOtherValuesName) {
  EXPECT_EQ(to_prod("args: [--password, s]\n", "args: [--password, p]\n"), "args: [--password, p]\n");
  for (const char* text : {"kind: Secret\nstringData:\n  admin: {}\n", "file: \"pool: 1\\npassword: {}\"\n"}) {
    const std::string target = fmt::format(fmt::runtime(text), "p");
    EXPECT_EQ(to_prod(fmt::format(fmt::runtime(text), "s"), target), target);
  }
}

TEST(PromoteText, TakesOrKeepsARuleAsAWhole) {
  constexpr auto kSource = "targeting:\n  who: [blocked@example.com]\n  then: 1\n  only: 1\n";
  constexpr auto kTarget = "targeting:\n  who: [tester@example.com]\n  then: 2\n";
  const KeyPatterns part(std::vector<std::string>{"targeting.then"});
  EXPECT_EQ(to_prod(kSource, kTarget), kSource);
  EXPECT_EQ(to_prod(kSource, kTarget, {.keep_keys = part}), kTarget);
  EXPECT_EQ(to_prod(kSource, kTarget, {.selected_keys = part}), kSource);
}

TEST(PromoteText, MatchesDocumentsWithoutProfilesByTheirKeys) {
  EXPECT_EQ(to_prod("a: 1\n---\nnew: 1\n---\ndb.host: s\n", "a: 1\n---\ndb.host: p\n"),
            "a: 1\n---\nnew: 1\n---\ndb.host: p\n");
}

TEST(PromoteText, MatchesDocumentsWhoseNamesContainTheEnvironment) {
  constexpr auto kTarget = "kind: A\nmetadata.name: a-prod\nhost: p\n---\nkind: B\nmetadata.name: b-prod\n";
  EXPECT_EQ(to_prod("kind: A\nmetadata.name: a-staging\nhost: s\n---\nkind: B\nmetadata.name: b-staging\n", kTarget),
            kTarget);
}

TEST(PromoteText, PairsElementsAndBlocksLikeListItems) {
  const std::pair<ConfigFormat, const char*> notations[] = {
      {ConfigFormat::xml, "<route path='/{}' url='http://{}'/>"},
      {ConfigFormat::xml, "<route><url>http://{1}</url><name>{0}</name></route>"},
      {ConfigFormat::text, "\nserver {{\n root /{};\n proxy_pass http://{};\n}}\n"}};
  for (const auto& [format, notation] : notations) {
    const auto text = [&](const std::vector<std::pair<std::string, std::string>>& routes) {
      std::string all = "<r>";
      for (const auto& [path, host] : routes)
        all += fmt::format(fmt::runtime(notation), path, host);
      return all + "</r>";
    };
    const std::string target = text({{"a", "ap"}, {"b", "bp"}, {"old", "op"}});
    const TextPromotionResult result = promoted(format, text({{"new", "ns"}, {"b", "bs"}, {"a", "as"}}), target, {});
    EXPECT_EQ(result.content, text({{"new", "ns"}, {"b", "bp"}, {"a", "ap"}}));
    EXPECT_THAT(result.missing_key_values, ElementsAre("http://ns"));
  }
}

TEST(PromoteText, PairsElementsAndBlocksWhoseSettingsChange) {
  const std::pair<ConfigFormat, const char*> notations[] = {
      {ConfigFormat::xml, "<r><db url='jdbc:{0}1' max='{1}'/><db url='jdbc:{0}2' max='{1}'/></r>"},
      {ConfigFormat::text,
       "s {{\n listen 80;\n host {0};\n}}\ns {{\n listen 443;\n host {0};\n ttl {1};\n n {1};\n}}\n"}};
  for (const auto& [format, notation] : notations) {
    const auto text = [&](const char* host, int n) { return fmt::format(fmt::runtime(notation), host, n); };
    EXPECT_EQ(promoted(format, text("s", 9), text("p", 5), {}).content, text("p", 9));
  }
}

TEST(PromoteText, AsksIfTheTargetHasMoreAddressesThatNothingTellsApart) {
  EXPECT_THAT(promoted(ConfigFormat::xml, "<r><n host='s'/></r>", "<r><n host='p'/><n host='q'/></r>", {}).missing_keys,
              ElementsAre("r.n.@host"));
}

TEST(PromoteText, RemovesAFlagWithAllItsVariants) {
  const auto flag = [](const char* name, const char* host) {
    return fmt::format("  {}:\n    state: ENABLED\n    variants:\n      a: http://{}\n", name, host);
  };
  EXPECT_EQ(to_prod("flags:\n" + flag("b", "s"), "flags:\n" + flag("old", "p") + flag("b", "p")),
            "flags:\n" + flag("b", "p"));
}

TEST(PromoteText, KeepsTagsWithTheirValues) {
  EXPECT_EQ(to_prod("host: !Ref s\nv: 1.10\n", "host: !Sub p\nv: 1.1\n"), "host: !Sub p\nv: 1.10\n");
  EXPECT_EQ(to_prod("host: s\n", "host: !Sub p\n"), "host: !Sub p\n");
  EXPECT_EQ(to_prod("host: !Ref s\n", "host: p\n"), "host: p\n");
}

TEST(PromoteText, KeepsOnlyTheItemThatHasThisIndexInTheSource) {
  EXPECT_EQ(to_prod("l:\n- {id: b, n: 2}\n- {id: a, n: 2}\n", "l:\n- {id: a, n: 1}\n- {id: b, n: 1}\n",
                    {.keep_keys = KeyPatterns(std::vector<std::string>{"l[0].n"})}),
            "l:\n- {id: b, n: 1}\n- {id: a, n: 2}\n");
}

TEST(PromoteText, AsksOnceForAnAddressThatAliasesRepeat) {
  const auto source_key = [](std::string_view host) {
    return fmt::format("a: &a\n  host: {}\nb:\n  <<: *a\nc: *a\n", host);
  };
  EXPECT_THAT(promoted(ConfigFormat::yaml, source_key("s"), std::nullopt, {}).missing_keys, ElementsAre("a.host"));
  EXPECT_EQ(to_prod(source_key("s"), "", {.overrides = {{"a.host", "p"}}}), source_key("p"));
  EXPECT_EQ(to_prod(source_key("s"), source_key("p")), source_key("p"));
  EXPECT_EQ(to_prod("host: &h s\nb.host: *h\n", "", {.overrides = {{"host", "p"}}}), "host: &h p\nb.host: *h\n");
}

// A copy of the key for each of its indexes would take gigabytes.
TEST(PromoteText, AcceptsAKeyWithManyListIndexes) {
  std::string line = "a";
  for (int i = 0; i < 30'000; ++i)
    line += "[0]";
  line += "=1\n";
  EXPECT_EQ(promoted(ConfigFormat::properties, line + "x.url=s\n", "x.url=p\n").content, line + "x.url=p\n");
}

// --- properties of all results ---

class RandomConfigs {
 public:
  explicit RandomConfigs(unsigned seed) : random_(seed) {}

  std::string yaml() { return map(0); }
  static FlatKeyValues yaml_keys(const std::string& yaml) {
    const FlatDocuments documents = flatten_config(ConfigFormat::yaml, yaml).value();
    return documents.empty() ? FlatKeyValues() : documents.front().keys;
  }

 private:
  std::size_t below(std::size_t bound) { return std::uniform_int_distribution<std::size_t>(0, bound - 1)(random_); }
  std::string value() {
    static const std::vector<std::string> kValues{"1",   "true",       "text",       "\"8080\"", "'it''s'",
                                                  "0.5", "[x, 'y z']", "http://h?x", "~",        "\"a: b\""};
    return kValues[below(kValues.size())];
  }
  // A map in one text is also a map in the other. Otherwise it could not be distinguished from `password: {length:
  // 1}`.
  std::string map(std::size_t depth) {
    static const std::vector<std::string> kNames{"url",   "db",        "password", "port",
                                                 "hosts", "cache.ttl", "server",   "items"};
    std::string out;
    const std::string indent(2 * depth, ' ');
    for (const std::string& name : kNames) {
      if (below(3) == 0) continue;
      if (below(5) == 0) out += indent + "# about " + name + "\n";
      if (name == "items") {
        out += indent + name + ":\n";
        for (std::size_t i = 0; i <= below(3); ++i)
          out += fmt::format("{0}- id: {1}\n{0}  url: u{2}\n", indent, i, below(9));
      } else if (name != "db" && name != "server") {
        out += fmt::format("{}{}: {}{}\n", indent, name, value(), below(4) == 0 ? "  # why" : "");
      } else if (depth < 2) {
        const std::string inner = map(depth + 1);
        if (inner.contains(": ")) out += indent + name + ":\n" + inner;
      }
    }
    return out;
  }

  std::mt19937 random_;
};

// Returns each key of both texts with its values.
std::map<std::string, std::string> flat(ConfigFormat format, std::string_view content) {
  std::map<std::string, std::string> keys;
  const FlatDocuments documents = flatten_config(format, content).value();
  for (const FlatDocument& document : documents)
    for (const FlatKeyValue& key : document.keys)
      keys.emplace(key.key, key.value);
  return keys;
}

// Checks that the rows of a preview, and nothing else, turn `before` into `after`. No item of these lists moves.
void expect_complete_rows(ConfigFormat format, std::string_view before, std::string_view after) {
  const auto display_values = [&](std::string_view content) {
    std::map<std::string, std::string> values;
    const FlatDocuments documents = flatten_config(format, content).value();
    for (const FlatDocument& document : documents)
      for (const FlatKeyValue& key : document.keys)
        values.emplace(key.key, format_display_value(format, key));
    return values;
  };
  auto values = display_values(before);
  const std::vector<ChangedKey> rows = diff_keys(format, before, format, after).value();
  for (const ChangedKey& row : rows) {
    values.erase(row.key);
    for (const FlatKeyValue& part : row.item_values)
      values.erase(part.key);
  }
  for (const ChangedKey& row : rows) {
    if (!row.after) continue;
    if (row.kind == ChangedKey::Kind::value_changed) values[row.key] = *row.after;
    for (const FlatKeyValue& part : row.item_values)
      values[part.key] = format_display_value(format, part);
  }
  EXPECT_EQ(values, display_values(after));
}

// Checks the promises of promote_config_text() for two valid texts. Returns false if promoting was refused.
bool holds(ConfigFormat format, const std::string& source, const std::string& target) {
  const KeyPatterns stays(std::vector<std::string>{"*url", "*password"});
  const PromotionRules by = rules({"*url", "*password"});
  ParseCache cache;
  const auto result = promote_config_text(cache, format, "a", source, target, by);
  if (!result) return false;
  SCOPED_TRACE(fmt::format("--- source\n{}\n--- target\n{}\n--- result\n{}", source, target, result->content));
  const auto from = flat(format, source), target_keys = flat(format, target), now = flat(format, result->content);
  for (const auto& [key, value] : now) {
    const auto source_value = from.find(key), target_value = target_keys.find(key);
    if (!stays.matches_key_or_parent_list(key)) {
      EXPECT_TRUE(source_value != from.end() && source_value->second == value) << key;
    } else if (target_value != target_keys.end() && find_list_index_offset(key) == std::string::npos) {
      EXPECT_EQ(target_value->second, value) << key;
    }
  }
  for (const auto& [key, value] : from)
    EXPECT_TRUE(stays.matches_key_or_parent_list(key) || now.contains(key)) << key;
  expect_complete_rows(format, target, result->content);  // what changes
  expect_complete_rows(format, result->content, source);  // what is kept
  if (!result->missing_keys.empty()) return true;
  const auto again = promote_config_text(cache, format, "a", source, result->content, by);
  EXPECT_TRUE(again && again->content == result->content) << "doing it again changes nothing";
  return true;
}

TEST(PromoteText, LeavesOnlyEnvironmentSpecificDifferences) {
  int refused = 0;
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    RandomConfigs random(seed);
    const std::string source = random.yaml(), target = random.yaml();
    const FlatKeyValues from = random.yaml_keys(source), target_keys = random.yaml_keys(target);
    refused += holds(ConfigFormat::yaml, source, target) ? 0 : 1;
    refused += holds(ConfigFormat::json, to_nested_json(from), to_nested_json(target_keys)) ? 0 : 1;
    refused += holds(ConfigFormat::properties, format_properties(from), format_properties(target_keys)) ? 0 : 1;
  }
  EXPECT_EQ(refused, 0);
}

}  // namespace
}  // namespace cc
