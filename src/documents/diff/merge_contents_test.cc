#include "documents/diff/merge_contents.h"

#include <map>
#include <random>

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "documents/keys/flat_keys.h"

namespace cc {
namespace {

// Returns the merged text, or "conflict: " and the keys.
std::string merged_text(ConfigFormat format, std::string_view base, std::string_view theirs, std::string_view ours,
                        ContestedKeys contested = ContestedKeys::conflict) {
  const auto merged = merge_contents(format, base, theirs, ours, contested);
  return merged ? *merged : fmt::format("conflict: {}", fmt::join(merged.error().keys, ", "));
}

std::string merged_yaml(std::string_view base, std::string_view theirs, std::string_view ours) {
  return merged_text(ConfigFormat::yaml, base, theirs, ours);
}

TEST(MergeContents, KeepsTheKeysAndCommentsOfBothSides) {
  EXPECT_EQ(merged_yaml("# pool\npool: 4\ntimeout: 1\n", "# the pool\npool: 8\ntimeout: 1\n",
                        "# pool\npool: 4\ntimeout: 9  # slow supplier\n"),
            "# the pool\npool: 8\ntimeout: 9  # slow supplier\n");
  EXPECT_EQ(merged_yaml("a: 1\n", "a: 1\nb: 2\n", "a: 1\nc: 3\n"), "a: 1\nb: 2\nc: 3\n");
  EXPECT_EQ(merged_yaml("a: 1\nb: 2\n", "b: 2\n", "a: 1\nb: 3\n"), "b: 3\n");
}

TEST(MergeContents, JoinsTwoLastLinesWithTheLineEndingOfTheText) {
  EXPECT_EQ(merged_text(ConfigFormat::properties, "a=1\r\nb=1", "a=1\r\nb=1\r\nc=1", "a=1\r\nb=1\r\nd=1"),
            "a=1\r\nb=1\r\nc=1\r\nd=1");
}

TEST(MergeContents, TakesTheLineEndingsAndByteOrderMarkThatAnEditorHasAdded) {
  const std::string saved = "\xEF\xBB\xBF# pool\r\npool: 4\r\ntimeout: 9\r\n";
  const std::string merged = "\xEF\xBB\xBF# the pool\r\npool: 8\r\ntimeout: 9\r\n";
  const std::string base = "# pool\npool: 4\ntimeout: 1\n", theirs = "# the pool\npool: 8\ntimeout: 1\n";
  for (const ConfigFormat format : {ConfigFormat::yaml, ConfigFormat::text}) {
    EXPECT_EQ(merged_text(format, base, theirs, saved), merged);
    EXPECT_EQ(merged_text(format, base, saved, theirs), merged);
  }
}

TEST(MergeContents, NamesTheLineOfAConflictWithoutKeys) {
  for (const ConfigFormat format : {ConfigFormat::yaml, ConfigFormat::text})
    EXPECT_EQ(merge_contents(format, "a: 1\n# old\n", "a: 1\n# theirs\n", "a: 1\n# ours\n").error().line, 2U);
}

TEST(MergeContents, WritesAKeyOnceThatBothSidesHaveAdded) {
  for (const ConfigFormat format : {ConfigFormat::properties, ConfigFormat::env}) {
    EXPECT_EQ(merged_text(format, "a=1\nb=1\n", "c=1\na=1\nb=1\n", "a=1\nb=2\nc=1\n"), "c=1\na=1\nb=2\n");
    EXPECT_EQ(merged_text(format, "a=1\n", "c=1\na=1\n", "a=1\nc=2\n", ContestedKeys::take_ours), "a=1\nc=2\n");
  }
}

TEST(MergeContents, TakesAFinalNewlineThatAnEditorHasAdded) {
  EXPECT_EQ(merged_text(ConfigFormat::text, "a\nb\nc", "a\nb\nC", "A\nb\nc\n"), "A\nb\nC\n");
}

TEST(MergeContents, RefusesAListWithAGapOrWithOneNewItemTwice) {
  EXPECT_EQ(merged_text(ConfigFormat::properties, "h[0]=a\nh[1]=b\n", "h[0]=a\n", "h[0]=a\nh[1]=b\nh[2]=c\n"),
            "conflict: h");
  EXPECT_EQ(merged_yaml("h:\n- a\n- b\n", "h:\n- x\n- a\n- b\n", "h:\n- a\n- b\n- x\n"), "conflict: h");
}

TEST(MergeContents, WritesAKeyOnceThatBothSidesHaveMoved) {
  EXPECT_EQ(merged_text(ConfigFormat::properties, "a=0\nb=0\nz=0\nc=0\n", "a=0\nb=0\nc=0\nd=1\nz=0\n",
                        "a=1\nb=0\nc=0\nz=0\n"),
            "a=1\nb=0\nc=0\nd=1\nz=0\n");
}

TEST(MergeContents, MergesKeysThatShareALine) {
  EXPECT_EQ(merged_text(ConfigFormat::json, R"({"a":1,"b":2})", R"({"a":5,"b":2})", R"({"a":1,"b":7})"),
            R"({"a":5,"b":7})");
  EXPECT_EQ(merged_yaml("db: {host: a, port: 1}\n", "db: {host: b, port: 1}\n", "# note\ndb: {host: a, port: 2}\n"),
            "# note\ndb: {host: b, port: 2}\n");
}

TEST(MergeContents, FollowsKeysThatOneSideHasMovedOrIndented) {
  EXPECT_EQ(merged_yaml("db:\n  a: 1\n  b: 2\n", "db:\n  a: 5\n  b: 2\n", "db:\n    b: 3\n    a: 1\n"),
            "db:\n    b: 3\n    a: 5\n");
  EXPECT_EQ(merged_text(ConfigFormat::properties, "a=1\nb=2\n", "a=5\nb=2\n", "a=1\r\nb=3\r\n"), "a=5\r\nb=3\r\n");
}

TEST(MergeContents, NamesTheKeysThatBothSidesHaveChanged) {
  EXPECT_EQ(merged_yaml("db:\n  a: 1\nb: 1\nc: 1\n", "db:\n  a: 2\nb: 2\nc: 2\n", "db:\n  a: 3\nc: 2\n"),
            "conflict: b, db.a");
  EXPECT_EQ(merged_yaml("a: 1\n", "a: 2\n", "a: \"1\"\n"), "conflict: a");
}

TEST(MergeContents, SeesOneKeyInDifferentLines) {
  EXPECT_EQ(merged_text(ConfigFormat::properties, "a=1\nb=1\n", "limit=5\na=1\nb=1\n", "a=1\nb=1\nlimit=20\n"),
            "conflict: limit");
  EXPECT_EQ(merged_text(ConfigFormat::env, "A=1\nB=1\n", "L=5\nA=1\nB=1\n", "A=1\nB=1\nL=20\n"), "conflict: L");
}

TEST(MergeContents, MergesDifferentItemsOfAListButNotTwoNewOnes) {
  const auto routes = [](int a, int b) { return fmt::format("r:\n- id: a\n  n: {}\n- id: b\n  n: {}\n", a, b); };
  EXPECT_EQ(merged_yaml(routes(1, 1), routes(2, 1), routes(1, 3)), routes(2, 3));
  EXPECT_EQ(merged_yaml(routes(1, 1), routes(2, 1), routes(3, 1)), "conflict: r");
  EXPECT_EQ(merged_yaml("l:\n- a\n", "l:\n- a\n- b\n", "l:\n- a\n- c\n"), "conflict: l");
}

TEST(MergeContents, KeepsAKeyInItsDocumentWhenAnotherIsInserted) {
  EXPECT_EQ(
      merged_yaml("name: a\nx: 1\n---\nname: b\nx: 1\n", "name: new\ny: 0\n---\nname: a\nx: 1\n---\nname: b\nx: 1\n",
                  "name: a\nx: 1\nz: 2\n---\nname: b\nx: 1\n"),
      "name: new\ny: 0\n---\nname: a\nx: 1\nz: 2\n---\nname: b\nx: 1\n");
  EXPECT_EQ(merged_yaml("a: 1\n---\na: 1\n", "a: 1\n---\na: 2\n", "a: 1\n---\na: 3\n"), "conflict: a (document 2)");
}

TEST(MergeContents, RefusesAMapAndAValueUnderOneKey) {
  EXPECT_FALSE(merge_contents(ConfigFormat::yaml, "z: 0\n", "a: 1\nz: 0\n", "z: 0\na:\n  b: 1\n"));
}

TEST(MergeContents, MergesTwoNewConfigs) {
  EXPECT_EQ(merged_yaml("", "a: 1\n", "b: 1\n"), "a: 1\nb: 1\n");
  EXPECT_EQ(merged_text(ConfigFormat::json, "", R"({"a": 1})", R"({"a": 2})"), "conflict: a");
}

TEST(MergeContents, TakesOurValueOfAContestedKeyOnRequest) {
  EXPECT_EQ(merged_text(ConfigFormat::yaml, "a: 0\nb: 0\n", "a: 1\nb: 1\n", "a: 2\nb: 0\n", ContestedKeys::take_ours),
            "a: 2\nb: 1\n");
}

TEST(MergeContents, MergesTextAndXmlByLine) {
  EXPECT_EQ(merged_text(ConfigFormat::text, "a\nb\n", "A\nb\n", "a\nB\n"), "A\nB\n");
  EXPECT_EQ(merged_text(ConfigFormat::text, "a\n", "b\n", "c\n"), "conflict: ");
  EXPECT_EQ(merged_text(ConfigFormat::xml, "<a>\n<x/>\n</a>\n", "<b>\n<x/>\n</b>\n", "<a>\n<y/>\n</a>\n"),
            "<b>\n<y/>\n</b>\n");
}

using RandomKeys = std::map<std::string, std::string>;

std::string write_keys(ConfigFormat format, const RandomKeys& keys, std::mt19937& random) {
  std::vector<std::string> lines;
  for (const auto& [key, value] : keys) {
    lines.push_back(format == ConfigFormat::json   ? fmt::format("\"{}\": {}", key, value)
                    : format == ConfigFormat::yaml ? fmt::format("{}: {}", key, value)
                                                   : fmt::format("{}={}", key, value));
  }
  if (random() % 4 == 0) std::swap(lines.at(random() % lines.size()), lines.back());
  if (format != ConfigFormat::json) return fmt::format("{}\n", fmt::join(lines, "\n"));
  return fmt::format("{{{}}}\n", fmt::join(lines, random() % 2 == 0 ? ", " : ",\n"));
}

TEST(MergeContents, ChangesAKeyOnlyIfASideHasChangedIt) {
  std::mt19937 random(1);
  const auto edit = [&](RandomKeys keys) {
    for (std::size_t count = 1 + random() % 2; count > 0; --count) {
      const std::string key(1, static_cast<char>('a' + random() % 7));
      keys[key] = std::to_string(random() % 3);
      if (random() % 4 == 0) keys.erase(key);
    }
    return keys;
  };
  const auto find = [](const RandomKeys& keys, const std::string& key) {
    return keys.contains(key) ? keys.at(key) : "";
  };
  using enum ConfigFormat;
  for (int round = 0; round < 300; ++round) {
    for (const ConfigFormat format : {yaml, json, toml, properties, env}) {
      const RandomKeys base{{"b", "0"}, {"d", "0"}, {"f", "0"}, {"z", "0"}}, theirs = edit(base), ours = edit(base);
      RandomKeys expected{{"z", "0"}};
      std::vector<std::string> contested;
      for (const std::string key : {"a", "b", "c", "d", "e", "f", "g"}) {
        const std::string old = find(base, key), their = find(theirs, key), our = find(ours, key);
        if (their != old && our != old && their != our) contested.push_back(key);
        if (const std::string value = our != old ? our : their; !value.empty()) expected[key] = value;
      }
      const std::array texts{write_keys(format, base, random), write_keys(format, theirs, random),
                             write_keys(format, ours, random)};
      SCOPED_TRACE(fmt::format("{}", fmt::join(texts, "--\n")));
      const auto merged = merge_contents(format, texts[0], texts[1], texts[2]);
      ASSERT_EQ(merged.has_value(), contested.empty());
      if (!merged) {
        ASSERT_EQ(merged.error().keys, contested);
        continue;
      }
      RandomKeys result;
      const FlatDocuments documents = flatten_config(format, *merged).value();
      for (const FlatKeyValue& entry : documents.at(0).keys)
        result[entry.key] = entry.value;
      ASSERT_EQ(result, expected);
      if (format == properties || format == env) ASSERT_EQ(std::ranges::count(*merged, '='), std::ssize(expected));
    }
  }
}

}  // namespace
}  // namespace cc
