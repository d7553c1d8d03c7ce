#include "documents/edit/set_value.h"

#include <random>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "documents/edit/entries.h"

namespace cc {
namespace {

std::string edited_text(ConfigFormat format, std::string_view content, const KeyEdit& edit) {
  const auto changed = edit_key(format, content, edit);
  return changed ? *changed : "error: " + changed.error().message;
}
std::string set(ConfigFormat format, std::string_view content, std::string key, std::string_view value) {
  return edited_text(format, content, {.key = std::move(key), .value = std::string(value)});
}
std::string add(ConfigFormat format, std::string_view content, std::string key, std::string value) {
  return edited_text(format, content, {.key = std::move(key), .value = std::move(value), .add_if_missing = true});
}
std::string unset(ConfigFormat format, std::string_view content, std::string key) {
  return edited_text(format, content, {.key = std::move(key), .value = std::nullopt});
}

TEST(SetValue, ManyEditsHaveTheResultOfSingleOnes) {
  const std::vector<std::pair<ConfigFormat, std::string>> documents{
      {ConfigFormat::yaml,
       "a: &x 1 # one\nb: *x\nc: 'text'\nd:\n  e: [1, two]\n  f: |\n    long\ng:\n---\nc: 2\nh: !t 3\n"},
      {ConfigFormat::json, R"({"a":1,"b":"1","c":null,"d":{"e":[1,"two"],"f":true}})"},
      {ConfigFormat::toml, "a = 1\nb = 2027-01-01\nc = 'text'\n[d]\ne = [1, 2]\nf = true\n"},
      {ConfigFormat::properties, "a=1\r\nb\r\nc : text\r\nd.e[0]=1\r\nd.f=x\\\r\n  y\r\nc=again\r\n"},
      {ConfigFormat::env, "a=1\nb=\"${a}\"\nc='text' # comment\ng=\n"}};
  const std::vector<std::string> keys{"a", "b", "c", "d", "d.e[0]", "d.e[1]", "d.f", "g", "h"},
      values{"1", "2", "true", "", "text", "a: b", "two\nlines\n", "x, #y", "${a}", "it's"};
  std::mt19937 random(1);
  for (int round = 0; round < 2000; ++round) {
    const auto& [format, content] = documents[random() % documents.size()];
    std::vector<KeyEdit> edits(2 + random() % 4);
    Result<std::string> expected = content;
    std::size_t expected_failed = 0, failed = 0;
    for (KeyEdit& edit : edits) {
      edit = {.key = keys[random() % keys.size()], .value = values[random() % values.size()], .add_if_missing = true};
      if (random() % 10 == 0) edit.value.reset();
      if (expected) expected = edit_key(format, std::string(*expected), edit);
      if (expected) ++expected_failed;
    }
    const Result<std::string> actual = edit_keys(format, content, edits, failed);
    ASSERT_EQ(actual.value_or("error"), expected.value_or("error")) << "round " << round;
    if (!actual) ASSERT_EQ(failed, expected_failed) << "round " << round;
  }
}

TEST(SetValue, ManyAdditionsAndRemovalsHaveTheResultOfSingleOnes) {
  const std::vector<std::pair<ConfigFormat, std::string>> documents{
      {ConfigFormat::yaml, "a: 1\nl:\n- 1\n- 2\n- 3\nm:\n  a: 1 # one\n  b: {c: 2, d: 3}\ne:\nz.a: 1"},
      {ConfigFormat::json, R"({"a":1,"l":[1,2,3],"m":{"a":1,"b":{"c":2,"d":3}},"e":{}})"},
      {ConfigFormat::json,
       "{\n  \"a\": 1,\n  \"l\": [\n    1,\n    2,\n    3\n  ],\n  \"m\": {\n    \"a\": 1\n  }\n}\n"},
      {ConfigFormat::toml, "a = 1\nl = [1, 2, 3]\n[e]\n[m]\na = 1\nb = {c = 2, d = 3}"},
      {ConfigFormat::properties, "a=1\nl[0]=1\nl[1]=2\nm.a=1\nm.b.c=2\\"}};
  const std::vector<std::string> added{"b",   "l[3]",  "l[4]", "m.c", "m.d", "m.b.e", "m.b.f", "n.a",
                                       "n.b", "o.p.q", "e.a",  "e.b", "z.b", "z.c",   "a"},
      removed{"a", "l[0]", "l[1]", "l[2]", "m.a", "m.b.c", "m.b.d", "m.b", "e"};
  std::mt19937 random(2);
  for (int round = 0; round < 1000; ++round) {
    const auto& [format, content] = documents[random() % documents.size()];
    const bool removes = random() % 2 == 0;
    std::vector<KeyEdit> edits;
    std::string expected = content;
    for (auto count = 2 + random() % 6; count > 0; --count) {
      const std::vector<std::string>& keys = removes ? removed : added;
      KeyEdit edit{.key = keys[random() % keys.size()], .value = std::nullopt, .add_if_missing = true};
      if (!removes) edit.value = std::to_string(count);
      if (auto changed = edit_key(format, expected, edit)) {
        expected = *std::move(changed);
        edits.push_back(std::move(edit));
      }
    }
    std::size_t failed = 0;
    ASSERT_EQ(edit_keys(format, content, edits, failed).value_or("error"), expected) << "round " << round;
  }
}

TEST(SetValue, ChangesNothingElseInYaml) {
  constexpr auto kContent =
      "# pool\n"
      "server:\n"
      "  pool: 10   # connections\n"
      "  hosts: [a, 'b', \"c\"]\n"
      "  \"log level\": info\r\n"
      "---\n"
      "other: {x: 1, y: two}\n";
  const auto source_key = [&](std::string_view old, std::string_view now) {
    std::string out = kContent;
    return out.replace(out.find(old), old.size(), now);
  };
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.pool", "20"), source_key("10 ", "20 "));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.hosts[0]", "x"), source_key("[a", "[x"));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.hosts[1]", "it's"), source_key("'b'", "'it''s'"));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.hosts[2]", "1"), source_key("\"c\"", "\"1\""));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "server.log level", "debug"), source_key("info", "debug"));
  EXPECT_EQ(set(ConfigFormat::yaml, kContent, "other.y", "2"), source_key("two", "\"2\""));
}

TEST(SetValue, QuotesValuesThatWouldChangeTheirType) {
  for (const std::string_view value :
       {"no", "1.10", "a: b", "a #b", " a", "", "[", "a\nb", "0123", "*x", "null", "~"}) {
    const std::string changed = set(ConfigFormat::yaml, "a: x\n", "a", value);
    EXPECT_THAT(changed, testing::StartsWith("a: \"")) << value;
  }
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": 0.5})", "a", "0.50"), R"({"a": 0.50})");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: true # x\n", "a", "off"), "a: false # x\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 1.9\n", "a", "1.10"), "a: 1.10\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: ~\n", "a", "中文"), "a: 中文\n");
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": 1, "b": "x"})", "a", "x"), R"({"a": "x", "b": "x"})");
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": 1, "b": "x"})", "a", "true"), R"({"a": true, "b": "x"})");
  EXPECT_EQ(set(ConfigFormat::json, R"({"a": 1, "b": "x"})", "b", "2"), R"({"a": 1, "b": "2"})");
  EXPECT_EQ(set(ConfigFormat::toml, "# é\n[s]\n\"é\" = 'é' # x\n", "s.é", "\"q\""),
            "# é\n[s]\n\"é\" = \"\\\"q\\\"\" # x\n");
  EXPECT_EQ(set(ConfigFormat::toml, "[s]\na.b = 1 # x\n", "s.a.b", "2"), "[s]\na.b = 2 # x\n");
}

TEST(SetValue, FindsValuesAfterAnchorsOnSeveralLinesAndInATopLevelList) {
  EXPECT_EQ(set(ConfigFormat::yaml, "a: &x !!str b # c\n", "a", "d"), "a: &x !!str d # c\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 'b\n  c' # d\n", "a", "e"), "a: 'e' # d\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a:\n- \"b\n  c\"\n", "a[0]", "e"), "a:\n- \"e\"\n");
  EXPECT_EQ(set(ConfigFormat::json, "[1, 2]", "document[1]", "3"), "[1, 3]");
}

TEST(SetValue, SupportsLinesOfProperties) {
  constexpr auto kContent = "# a=0\na = 1\r\nb\\ c: x\\\n  y\nd\na=2";
  EXPECT_EQ(set(ConfigFormat::properties, kContent, "a", " 3"), "# a=0\na = 1\r\nb\\ c: x\\\n  y\nd\na=\\ 3");
  EXPECT_EQ(set(ConfigFormat::properties, kContent, "b c", "z"), "# a=0\na = 1\r\nb\\ c: z\nd\na=2");
  EXPECT_EQ(add(ConfigFormat::properties, kContent, "e", "x=y"), std::string(kContent) + "\r\ne=x=y\r\n");
  EXPECT_EQ(add(ConfigFormat::properties, "", "e", "1"), "e=1\n");
  EXPECT_EQ(add(ConfigFormat::properties, "a=b,\\\n", "e", "1"), "a=b,\\\n\ne=1\n");
  EXPECT_EQ(add(ConfigFormat::properties, "a=b\\", "e", "1"), "a=b\\\n\ne=1\n");
  EXPECT_EQ(add(ConfigFormat::properties, "a=b\\\\\r\n", "e", "1"), "a=b\\\\\r\ne=1\r\n");
  EXPECT_THAT(set(ConfigFormat::properties, "a=1", "e", "1"), HasReason("key_not_in_document", {{"key", "e"}}));
}

TEST(SetValue, KeepsTheTypeAndNotationOfTheOldValue) {
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 0644\n", "a", "0755"), "a: 0755\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: 5\n", "a", "012345"), "a: \"012345\"\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: on\n", "a", "off"), "a: off\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: ${PORT}\n", "a", "80"), "a: 80\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: # why\nb: 1\n", "a", "x"), "a: x # why\nb: 1\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "m:\n  a: |\n    x\n\nb: 1\n", "m.a", "y\nz\n"),
            "m:\n  a: |\n    y\n    z\n\nb: 1\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: x\n  y\nb: 1\n", "a", "z"), "a: z\nb: 1\n");
  EXPECT_EQ(set(ConfigFormat::toml, "a = 2026-01-02\n", "a", "2027-03-04"), "a = 2027-03-04\n");
  EXPECT_EQ(set(ConfigFormat::properties, "a\nl[]=x,y\n", "a", "1"), "a=1\nl[]=x,y\n");
  EXPECT_EQ(set(ConfigFormat::properties, "l[]=x,y\n", "l[0]", "a,b"), "l[]=a\\,b,y\n");
}

TEST(SetValue, ChangesTheAliasesOfAnAnchorButNotTheAnchorOfAnAlias) {
  EXPECT_EQ(set(ConfigFormat::yaml, "a: &x 1\nb: *x\n", "a", "2"), "a: &x 2\nb: *x\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: &x 1\nb: *x\n", "b", "2"), "a: &x 1\nb: 2\n");
  EXPECT_EQ(set(ConfigFormat::yaml, "a: &x {k: 1}\nb:\n  <<: *x\n", "b.k", "2"),
            "a: &x {k: 1}\nb:\n  <<: *x\n  k: 2\n");
}

TEST(AddKey, FollowsTheLayoutOfYaml) {
  constexpr auto kYaml = ConfigFormat::yaml;
  EXPECT_EQ(add(kYaml, "pool: 10", "ttl", "5"), "pool: 10\nttl: 5\n");
  EXPECT_EQ(add(kYaml, "# empty\n", "a.b", "1.10"), "# empty\na:\n  b: \"1.10\"\n");
  EXPECT_EQ(add(kYaml, "a:\n    b: 1 # why\n\n# of c\nc: 1\n", "a.d.e", "x"),
            "a:\n    b: 1 # why\n    d:\n        e: x\n\n# of c\nc: 1\n");
  EXPECT_EQ(add(kYaml, "a:\nb: {}\n", "a.k", "1"), "a:\n  k: 1\nb: {}\n");
  EXPECT_EQ(add(kYaml, "a:\nb: {}\n", "b.k", "1"), "a:\nb: {k: 1}\n");
  EXPECT_EQ(add(kYaml, "server.port: 1\n", "server.host", "h"), "server.port: 1\nserver.host: h\n");
  EXPECT_EQ(add(kYaml, "l:\n- id: a\nm: 1\n", "l[0].uri", "u"), "l:\n- id: a\n  uri: u\nm: 1\n");
  EXPECT_EQ(add(kYaml, "l:\n  - a\nm: [x]\n", "l[1]", "b"), "l:\n  - a\n  - b\nm: [x]\n");
  EXPECT_EQ(add(kYaml, "m: [x]\n", "m[1]", "z"), "m: [x, z]\n");
  EXPECT_EQ(add(kYaml, "m: 1\n", "l[0]", "z"), "m: 1\nl: [z]\n");
  EXPECT_EQ(add(kYaml, "a: 1\r\n", "on", "true"), "a: 1\r\n\"on\": true\r\n");
  EXPECT_EQ(add(kYaml, "spring.config.activate.on-profile: dev\n---\na: 1\n", "b", "2"),
            "spring.config.activate.on-profile: dev\n---\na: 1\nb: 2\n");
}

TEST(AddKey, FollowsTheLayoutOfTheOtherFormats) {
  EXPECT_EQ(add(ConfigFormat::json, "{\n\t\"a\": 1\n}\n", "b.c", "x"),
            "{\n\t\"a\": 1,\n\t\"b\": {\n\t\t\"c\": \"x\"\n\t}\n}\n");
  EXPECT_EQ(add(ConfigFormat::json, "", "a", "1"), "{\n  \"a\": 1\n}\n");
  EXPECT_EQ(add(ConfigFormat::toml, "[s]\na = 1 # why\n[t]\n", "s.b", "x"), "[s]\na = 1 # why\nb = \"x\"\n[t]\n");
  EXPECT_EQ(add(ConfigFormat::toml, "[s]\n[t]\n", "s.b", "1"), "[s]\nb = 1\n[t]\n");
  EXPECT_EQ(add(ConfigFormat::toml, "[s]\n", "a", "1"), "a = 1\n[s]\n");
  EXPECT_EQ(add(ConfigFormat::toml, "[s]\n", "t.a", "1"), "[s]\n\n[t]\na = 1\n");
  EXPECT_EQ(add(ConfigFormat::properties, "a=1\n#---\nb=2\n", "c", "3"), "a=1\nc=3\n#---\nb=2\n");
  EXPECT_EQ(add(ConfigFormat::env, "A=1", "B", "${A}"), "A=1\nB='${A}'\n");
}

TEST(AddKey, CreatesTheListsAndItemsThatTheKeyNames) {
  constexpr auto kYaml = ConfigFormat::yaml, kToml = ConfigFormat::toml;
  EXPECT_EQ(add(kYaml, "a: 1\n", "routes[0].id", "x"), "a: 1\nroutes:\n  - id: x\n");
  EXPECT_EQ(add(kYaml, "l:\n- n: 1\nz: 1\n", "l[1].m.k", "2"), "l:\n- n: 1\n- m:\n    k: 2\nz: 1\n");
  EXPECT_EQ(add(kYaml, "l: []\n", "l[0].n", "a, b"), "l: [{\"n\": \"a, b\"}]\n");
  EXPECT_EQ(add(ConfigFormat::json, "{\"a\": 1}", "s[0].id", "x"), "{\"a\": 1, \"s\": [{\"id\": \"x\"}]}");
  EXPECT_EQ(add(kToml, "a = 1\n", "s[0].id", "x"), "a = 1\ns = [{id = \"x\"}]\n");
  EXPECT_EQ(add(kToml, "[[s]]\nid = 1\n", "s[1].id", "2"), "[[s]]\nid = 1\n\n[[s]]\nid = 2\n");
  EXPECT_THAT(add(kYaml, "a: 1\n", "routes[1].id", "x"), HasReason("key_not_addable"));
}

TEST(AddKey, ReachesTheMapsThatMergeAnAnchor) {
  EXPECT_EQ(add(ConfigFormat::yaml, "d: &d\n  x: 1\ne:\n  <<: *d\n", "d.z", "2"),
            "d: &d\n  x: 1\n  z: 2\ne:\n  <<: *d\n");
}

TEST(EditList, LeavesEachCommentWithItsItem) {
  constexpr auto kList = "l = [\n  1, # one\n  2, # two\n]\n";
  EXPECT_EQ(add(ConfigFormat::toml, kList, "l[2]", "3"), "l = [\n  1, # one\n  2, # two\n  3,\n]\n");
  EXPECT_EQ(add(ConfigFormat::yaml, "l: [\n  1 # one\n]\n", "l[1]", "2"), "l: [\n  1, # one\n  2\n]\n");
  EXPECT_EQ(unset(ConfigFormat::toml, kList, "l[0]"), "l = [\n  2, # two\n]\n");
  EXPECT_EQ(unset(ConfigFormat::toml, kList, "l[1]"), "l = [\n  1, # one\n]\n");
}

TEST(RemoveKey, RemovesAMapOrAnItemAndKeepsAnEmptyList) {
  EXPECT_EQ(unset(ConfigFormat::yaml, "a:\n  b: 1\n  c: 2\nz: 1\n", "a"), "z: 1\n");
  EXPECT_EQ(unset(ConfigFormat::yaml, "l:\n- id: a\n  n: 1\n- id: b\n", "l[0]"), "l:\n- id: b\n");
  EXPECT_EQ(unset(ConfigFormat::yaml, "l:\n- a\n", "l[0]"), "l: []\n");
  EXPECT_EQ(unset(ConfigFormat::json, R"({"l":["a"]})", "l[0]"), R"({"l":[]})");
  EXPECT_EQ(unset(ConfigFormat::toml, "[a]\nb = 1\n[c]\nd = 2\n", "a"), "[c]\nd = 2\n");
  EXPECT_THAT(unset(ConfigFormat::yaml, "a: &a {b: 1}\nc: *a\n", "a"), HasReason("key_not_changeable_alone"));
}

TEST(SetValue, KeepsTheReferencesThatAnEnvValueHad) {
  EXPECT_EQ(set(ConfigFormat::env, "A=1\nB=${A}/x\n", "B", "${A}/y"), "A=1\nB=${A}/y\n");
  EXPECT_EQ(set(ConfigFormat::env, "A=1\nB=x\n", "B", "${A}/y"), "A=1\nB='${A}/y'\n");
}

TEST(AddKey, RefusesAKeyThatHasNoPlace) {
  for (const auto& [content, key] : {std::pair("a: 1\n", "a.b"),
                                     {"a: [x]\n", "a[2]"},
                                     {"a: [x]\n", "a.b"},
                                     {"a: &x {}\nb: *x\n", "b.c"},
                                     {"a: 1\n", "b..c"},
                                     {"a: 1\n", ""}})
    EXPECT_THAT(add(ConfigFormat::yaml, content, key, "1"), HasReason("key_not_addable")) << key;
  EXPECT_THAT(add(ConfigFormat::env, "A=1\n", "D=1\nE", "1"), HasReason("key_not_addable"));
}

TEST(RemoveKey, RemovesAValueOrAListAndKeepsTheRest) {
  EXPECT_EQ(unset(ConfigFormat::yaml, "a: 1 # one\nb:\n  c: [1, 2]\n", "b.c"), "a: 1 # one\n");
  EXPECT_EQ(unset(ConfigFormat::yaml, "l:\n- id: a\n  uri: u\n", "l[0].id"), "l:\n- uri: u\n");
  EXPECT_EQ(unset(ConfigFormat::properties, "a=1\nb=2\n", "a"), "b=2\n");
  EXPECT_EQ(unset(ConfigFormat::env, "A=1\nB='two\nlines'\nC=3", "B"), "A=1\nC=3");
  EXPECT_THAT(unset(ConfigFormat::yaml, "a: 1\n", "b"), HasReason("key_not_in_document"));
  EXPECT_THAT(unset(ConfigFormat::yaml, "a: 1\n---\na: 2\n", "a"), HasReason("key_in_several_documents"));
}

TEST(SetValue, AnyStringReadsBackAndNoOtherByteChanges) {
  const std::vector<std::string> pieces{
      "a",  "012345", "1.10",   "NO",     "12:30",  "null", "0x1F", " ",   "\t",    "\n", "\r", "#", ":", "'",
      "\"", "\\",     "${A}",   "$A",     "=",      ",",    "[",    "}",   "- ",    "&",  "*",  "!", "|", "`",
      "订", "😀",     "\u0085", "\u2028", "\u0080", "\x01", "\x7f", "---", "\\u00", "~",  "%",  "?"};
  const std::vector<std::tuple<ConfigFormat, std::string, std::string, std::string>> places{
      {ConfigFormat::yaml, "# 注\nA: 1\nk: ", "old", " # why\nz: 2\n"},
      {ConfigFormat::yaml, "A: 1\r\nk: ", "'old'", "\r\nz: 2"},
      {ConfigFormat::yaml, "A: 1\nk: ", "|\n  old", "\nz: 2\n"},
      {ConfigFormat::yaml, "{A: é, k: ", "old", ", z: 2}"},
      {ConfigFormat::json, "{\"é\": 1.10, \"k\": ", "\"old\"", " }"},
      {ConfigFormat::toml, "\"é\" = 1\nk = ", "'old'", " # why\n[t]\n"},
      {ConfigFormat::properties, "A=1\nk ", "old\\\n  er", "\nz=2\n"},
      {ConfigFormat::env, "A=1\nexport k=", "old", " # why\nz=2"},
      {ConfigFormat::env, "A=1\nk=", "'old'", "\nz=2"}};
  std::mt19937 random(95);
  for (int round = 0; round < 300; ++round) {
    std::string value;
    for (auto count = random() % 4; count > 0; --count)
      value += pieces[random() % pieces.size()];
    for (const auto& [format, before, old, after] : places) {
      SCOPED_TRACE(before + " <- " + testing::PrintToString(value));
      const std::string changed = set(format, before + old + after, "k", value);
      ASSERT_TRUE(changed.starts_with(before) && changed.ends_with(after)) << changed;
      const std::string added =
          edited_text(format, changed, {.key = "n", .value = value, .add_if_missing = true, .is_string = true});
      const FlatDocuments documents = flatten_config(format, added).value();
      KeyReader reader;
      const FlatKeyValues& keys = reader.read(documents.at(0));
      for (const char* key : {"k", "n"}) {
        const auto entry = std::ranges::find(keys, key, &FlatKeyValue::key);
        ASSERT_TRUE(entry != keys.end() && entry->value == value && entry->type == FlatValueType::text) << added;
      }
    }
  }
}

TEST(Entries, HaveTheValuesAsWrittenWithTheirPlaces) {
  constexpr std::string_view kContent =
      "# The pool\n# of shop\nsize: 1.10 # why\nbase: &b {pin: '5'}\nother: *b\n---\nl: []\n";
  const std::vector<Entry> entries = list_entries(ConfigFormat::yaml, kContent).value();
  ASSERT_EQ(entries.size(), 4);
  EXPECT_EQ(std::tie(entries[0].value, entries[0].line, entries[0].comment),
            std::tuple("1.10", 3, "The pool of shop why"));
  EXPECT_EQ(kContent.substr(entries[1].begin, entries[1].end - entries[1].begin), "'5'");
  EXPECT_TRUE(entries[1].needs_quotes && entries[1].is_editable);
  EXPECT_EQ(std::tie(entries[2].key, entries[2].is_editable), std::tuple("other.pin", false));
  EXPECT_EQ(std::tie(entries[3].section, entries[3].value), std::tuple("#2", "[]"));
  EXPECT_EQ(list_entries(ConfigFormat::properties, "a=1\na=2\n").value().at(0).value, "2");
}

TEST(TransformStrings, LeavesTheReferencesOfEnvAlone) {
  const auto reveal = [](std::string_view text) {
    return text == "/secret" ? std::optional<std::string>("/${x}") : std::nullopt;
  };
  EXPECT_EQ(transform_string_values(ConfigFormat::env, "A=${H}/secret\n", reveal), "A=\"${H}/\\${x}\"\n");
}

TEST(SetValue, RejectsChangesThatWouldAffectOtherKeys) {
  EXPECT_THAT(set(ConfigFormat::yaml, "a: 1\n", "b", "1"), HasReason("key_not_in_document", {{"key", "b"}}));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: &x {k: 1}\nb: *x\n", "b.k", "2"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: 1\n---\na: 2\n", "a", "3"), HasReason("key_in_several_documents"));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: {b: 1}\n", "a", "3"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::yaml, "a: []\n", "a", "3"), HasReason("key_not_changeable_alone"));
  EXPECT_THAT(set(ConfigFormat::text, "a", "a", "3"), HasReason("format_has_no_keys_to_set", {{"format", "text"}}));
}

TEST(SetValue, KeepsAByteOrderMark) {
  EXPECT_EQ(set(ConfigFormat::yaml,
                "\xEF\xBB\xBF"
                "a: 1\n",
                "a", "2"),
            "\xEF\xBB\xBF"
            "a: 2\n");
}

}  // namespace
}  // namespace cc
