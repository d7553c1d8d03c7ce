#include "documents/edit/copy_keys.h"

#include <vector>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "documents/edit/set_value.h"

namespace cc {
namespace {

// `keys` have the same name in both texts; one that begins with '-' is removed.
std::string copy(ConfigFormat format, std::string_view target, std::string_view from,
                 const std::vector<std::string>& keys) {
  std::vector<KeyCopySpec> copied;
  for (const std::string& key : keys) {
    if (key.starts_with('-')) {
      copied.push_back({.target_key = key.substr(1), .source_key = {}});
    } else {
      copied.push_back({.target_key = key, .source_key = key});
    }
  }
  const auto changed = copy_keys(format, target, from, copied);
  return changed ? *changed : "error: " + changed.error().message;
}

TEST(CopyKeys, ReplacesOnlyTheValuesOfYaml) {
  constexpr auto kInto =
      "# shop\n"
      "spring:\n"
      "  datasource:\n"
      "    url: jdbc:staging   # the database\n"
      "    password: 'old'\n"
      "hosts: [a, b]\n"
      "cert: |\n"
      "  one\n"
      "  two\n"
      "last: 1\n";
  EXPECT_EQ(
      copy(ConfigFormat::yaml, kInto, "spring.datasource.url: \"jdbc:prod\"\nspring: {datasource: {password: 008}}\n",
           {"spring.datasource.url", "spring.datasource.password"}),
      "# shop\n"
      "spring:\n"
      "  datasource:\n"
      "    url: \"jdbc:prod\"   # the database\n"
      "    password: 008\n"
      "hosts: [a, b]\n"
      "cert: |\n"
      "  one\n"
      "  two\n"
      "last: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, kInto, "hosts:\n- c\n- d # new\n\ncert: x\n", {"hosts", "cert"}),
            "# shop\n"
            "spring:\n"
            "  datasource:\n"
            "    url: jdbc:staging   # the database\n"
            "    password: 'old'\n"
            "hosts:\n- c\n- d # new\n"
            "cert: x\n"
            "last: 1\n");
}

TEST(CopyKeys, AddsToYamlBesideItsNeighbours) {
  EXPECT_EQ(copy(ConfigFormat::yaml, "a:\n  b: 1\n  # of d\n  d: 1\ne: 1\n",
                 "a:\n    b: 2\n    c: |\n      x\n        y\n", {"a.c"}),
            "a:\n  b: 1\n  c: |\n    x\n      y\n  # of d\n  d: 1\ne: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, "e: 1", "a:\n  b:\n    c: 1\n    d: [x]\n", {"a.b.c", "a.b.d"}),
            "e: 1\na:\n  b:\n    c: 1\n    d: [x]\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, "", "a: {b: 1}\n", {"a.b"}), "a:\n  b: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, "routes:\n- id: a\n  uri: x\n", "routes:\n- id: a\n  uri: x\n  token: t\n",
                 {"routes[0].token"}),
            "routes:\n- id: a\n  uri: x\n  token: t\n");
}

TEST(CopyKeys, RemovesFromYamlWithEmptyParents) {
  EXPECT_EQ(copy(ConfigFormat::yaml, "a:\n  b:\n    c: 1\n  d: 2\ne: 1\n", "", {"-a.b.c"}), "a:\n  d: 2\ne: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, "a:\n- 1\n- 2\n# of e\ne: 1\n", "", {"-a"}), "# of e\ne: 1\n");
}

TEST(CopyKeys, AddsAndRemovesKeysOfMapsOnOneLine) {
  constexpr auto kPool = "pool: {size: 5, min: 1}  # of threads\ne: 1\n";
  EXPECT_EQ(copy(ConfigFormat::yaml, kPool, "pool:\n  size: 6\n  max: 9\n", {"pool.max"}),
            "pool: {size: 5, max: 9, min: 1}  # of threads\ne: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, kPool, "pool:\n  tls:\n    names: a, b\n", {"pool.tls.names"}),
            "pool: {size: 5, min: 1, tls: {names: \"a, b\"}}  # of threads\ne: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, kPool, "", {"-pool.size"}), "pool: {min: 1}  # of threads\ne: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, kPool, "", {"-pool.min"}), "pool: {size: 5}  # of threads\ne: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, kPool, "", {"-pool.min", "-pool.size"}), "e: 1\n");
  constexpr auto kTable = "pool = {size = 5, min = 1} # of threads\ne = 1\n";
  EXPECT_EQ(copy(ConfigFormat::toml, kTable, "pool.max = 9\n", {"pool.max"}),
            "pool = {size = 5, min = 1, max = 9} # of threads\ne = 1\n");
  EXPECT_EQ(copy(ConfigFormat::toml, kTable, "", {"-pool.size"}), "pool = {min = 1} # of threads\ne = 1\n");
  EXPECT_EQ(copy(ConfigFormat::toml, kTable, "", {"-pool.min", "-pool.size"}), "e = 1\n");
}

TEST(CopyKeys, ExpandsAnAliasWithoutItsAnchor) {
  EXPECT_EQ(copy(ConfigFormat::yaml, "url: x\n", "db: &db jdbc:y\nurl: *db\n", {"url"}), "url: jdbc:y\n");
}

TEST(CopyKeys, RejectsChangesThatWouldAffectOtherKeys) {
  EXPECT_THAT(copy(ConfigFormat::yaml, "a: &x 1\nb: *x\n", "a: 2\n", {"a"}),
              HasReason("key_not_copyable", {{"key", "b"}}));
  EXPECT_THAT(copy(ConfigFormat::yaml, "a: {b: 1}\n", "a:\n  b: 1\n  c:\n  - x\n", {"a.c"}),
              HasReason("key_not_copyable", {{"key", "a.c"}}));
  EXPECT_THAT(copy(ConfigFormat::yaml, "a: &x {b: 1}\nc: *x\n", "c:\n  b: 2\n", {"c.b"}),
              HasReason("key_not_copyable"));
}

TEST(CopyKeys, KeepsTheLayoutOfJson) {
  constexpr auto kInto =
      "{\n"
      "  \"server\": {\n"
      "    \"port\": 1,\n"
      "    \"hosts\": [\"a\"]\n"
      "  },\n"
      "  \"name\": \"x\"\n"
      "}\n";
  EXPECT_EQ(copy(ConfigFormat::json, kInto, R"({"server": {"port": "2", "tls": {"on": true}, "hosts": []}})",
                 {"server.port", "server.tls.on", "server.hosts", "-name"}),
            "{\n"
            "  \"server\": {\n"
            "    \"port\": \"2\",\n"
            "    \"tls\": {\n"
            "      \"on\": true\n"
            "    },\n"
            "    \"hosts\": []\n"
            "  }\n"
            "}\n");
  EXPECT_EQ(copy(ConfigFormat::json, R"({"a":1,"b":2})", R"({"c":3})", {"c", "-a"}), R"({"b":2,"c":3})");
  EXPECT_EQ(copy(ConfigFormat::json, "{}", R"({"a": {"b": 1}})", {"a.b"}), "{\n  \"a\": {\n    \"b\": 1\n  }\n}");
}

TEST(CopyKeys, SupportsTablesOfToml) {
  constexpr auto kInto =
      "name = 'x' # é\n"
      "\n"
      "[server]\n"
      "port = 1\n"
      "tls.on = true\n"
      "\n"
      "[[routes]]\n"
      "uri = \"a\"\n";
  EXPECT_EQ(copy(ConfigFormat::toml, kInto,
                 "name = \"y\"\nserver = {port = 2, host = \"h\"}\nroutes = [{uri = \"b\"}]\ndb.url = \"u\"\n",
                 {"name", "server.port", "server.host", "routes[0].uri", "db.url", "-server.tls.on"}),
            "name = \"y\" # é\n"
            "\n"
            "[server]\n"
            "port = 2\n"
            "host = \"h\"\n"
            "\n"
            "[[routes]]\n"
            "uri = \"b\"\n"
            "\n"
            "[db]\n"
            "url = \"u\"\n");
  EXPECT_EQ(copy(ConfigFormat::toml, "", "a = 1\nb = 2\n", {"a", "b"}), "a = 1\nb = 2\n");
}

TEST(CopyKeys, SupportsLinesOfProperties) {
  constexpr auto kInto = "# shop\nurl = a\\\n  b\nhosts[0]=x\nhosts[1]=y\nlast:1";
  EXPECT_EQ(copy(ConfigFormat::properties, kInto, "url=http://c\nhosts[]=z\nnew=1\n", {"url", "hosts", "new", "-last"}),
            "# shop\nurl = http://c\nhosts[]=z\nnew=1\n");
  EXPECT_EQ(copy(ConfigFormat::properties, "a=1", "b=2\nc=3\n", {"b", "c"}), "a=1\nb=2\nc=3\n");
}

TEST(CopyKeys, AddsManyKeysAtOnePlaceInTheOrderOfTheSource) {
  const std::vector<std::string> keys{"z", "m.b", "m.c", "n.o.p", "n.q"};
  EXPECT_EQ(copy(ConfigFormat::yaml, "m:\n  a: 1", "m: {a: 1, b: 2, c: 3}\nn: {o: {p: 4}, q: 5}\nz: 6\n", keys),
            "m:\n  a: 1\n  b: 2\n  c: 3\nn:\n  o:\n    p: 4\n  q: 5\nz: 6\n");
  EXPECT_EQ(
      copy(ConfigFormat::json, R"({"m":{"a":1}})", R"({"m":{"a":1,"b":2,"c":3},"n":{"o":{"p":4},"q":5},"z":6})", keys),
      R"({"m":{"a":1,"b":2,"c":3},"n":{"o":{"p":4},"q":5},"z":6})");
  EXPECT_EQ(copy(ConfigFormat::toml, "[m]\na = 1", "n.x = 0\n[m]\na = 1\nb = 2\nc = 3\n", {"n.x", "m.c", "m.b"}),
            "[m]\na = 1\nb = 2\nc = 3\n\n[n]\nx = 0\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, "m: {\n  a: 1 # one\n}\n", "m: {a: 1, b: 2, c: 3}", {"m.b", "m.c"}),
            "m: {\n  a: 1, # one\n  b: 2,\n  c: 3\n}\n");
}

TEST(CopyKeys, RemovesAdjacentKeys) {
  constexpr auto kLines = "{\n  \"a\": 1,\n  \"b\": 2,\n  \"c\": 3\n}\n";
  EXPECT_EQ(copy(ConfigFormat::json, kLines, "{}", {"-b", "-c"}), "{\n  \"a\": 1\n}\n");
  EXPECT_EQ(copy(ConfigFormat::json, kLines, "{}", {"-b", "-a"}), "{\n  \"c\": 3\n}\n");
  EXPECT_EQ(copy(ConfigFormat::json, R"({"a":1,"b":2,"c":3,"d":4})", "{}", {"-a", "-c", "-d"}), R"({"b":2})");
  EXPECT_EQ(copy(ConfigFormat::yaml, "l:\n- a: 1\n  b: 2\n  c: 3\n", "", {"-l[0].a", "-l[0].b"}), "l:\n- c: 3\n");
}

TEST(CopyKeys, KeepsAMapThatLosesItsKeysAndGetsOthers) {
  EXPECT_EQ(copy(ConfigFormat::yaml, "m: # why\n  a: 1\nz: 1\n", "m: {b: 2}", {"-m.a", "m.b"}),
            "m: # why\n  b: 2\nz: 1\n");
  EXPECT_EQ(copy(ConfigFormat::yaml, "m: 1\nz: 1\n", "m: {b: 2}", {"-m", "m.b"}), "z: 1\nm:\n  b: 2\n");
}

TEST(CopyKeys, KeepsByteOrderMarksAndLineEnds) {
  EXPECT_EQ(copy(ConfigFormat::yaml,
                 "\xEF\xBB\xBF"
                 "a: 1\r\nb: 2\r\n",
                 "a: 1\nc: 3\n", {"c"}),
            "\xEF\xBB\xBF"
            "a: 1\r\nc: 3\r\nb: 2\r\n");
}

TEST(SetKey, KeepsTheNotationOfTheOldValue) {
  const auto set = [](ConfigFormat format, std::string_view content, const std::string& key, std::string_view value,
                      std::size_t document = 0) {
    const auto changed = set_document_value(format, content, document, key, value);
    return changed ? *changed : "error: " + changed.error().message;
  };
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 1 # x\n", "a", "2"), "a: 2 # x\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: x\n", "a", "1.10"), "a: \"1.10\"\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 1.9\n", "a", "1.10"), "a: 1.10\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: |\n  x\n  y\n", "a", "z"), "a: z\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 1\n---\na: 2\n", "a", "3", 1), "a: 1\n---\na: 3\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a:\n- x\n- y\nb: 1\n", "a", "z, 1"), "a: [\"z\", \"1\"]\nb: 1\n");
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": [1, 2]})", "a", "3,4,5"), R"({"a": [3, 4, 5]})");
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": "1"})", "a", "2"), R"({"a": "2"})");
  EXPECT_EQ(set(ConfigFormat::toml, "a = 1\n", "a", "x"), "a = \"x\"\n");
  EXPECT_EQ(set(ConfigFormat::properties, "a=1\nh[0]=x\n", "a", "jdbc:mysql://x?a=b"),
            "a=jdbc:mysql://x?a=b\nh[0]=x\n");
  EXPECT_EQ(set(ConfigFormat::properties, "a=1\nh[0]=x\n", "h", "y,z"), "a=1\nh[0]=y\nh[1]=z\n");
  EXPECT_THAT(set(ConfigFormat::yaml, "a:\n- b: 1\n", "a", "x"), HasReason("key_is_list_of_maps"));
}

}  // namespace
}  // namespace cc
