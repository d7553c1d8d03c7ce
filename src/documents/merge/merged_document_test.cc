#include "documents/merge/merged_document.h"

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <map>
#include <random>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "base/text/replace_all.h"
#include "documents/keys/nested_keys.h"

namespace cc {
namespace {

std::string merge_to_json(const std::vector<MergeInput>& documents) {
  std::string text = render_merged_document(documents, ConfigFormat::json).value();
  text.pop_back();
  return text;
}

TEST(MergedDocument, KeepsTheDataOfOneDocument) {
  for (const std::string_view json :
       {R"({"pin":"1234","on":"false","n":-0.5,"b":false,"l":[],"m":{},"p":null,"hosts":{"a.example.com":5}})",
        R"({"a.b":1,"a":{"b":2},"":{"":3},"x[0]":4})", R"([{"a":{}},[],[[1]]])", R"("text")"}) {
    EXPECT_EQ(merge_to_json({{ConfigFormat::json, json}}), json);
    const std::string yaml =
        render_merged_document(std::vector<MergeInput>{{ConfigFormat::json, json}}, ConfigFormat::yaml).value();
    EXPECT_EQ(merge_to_json({{ConfigFormat::yaml, yaml}}), json) << yaml;
  }
}

TEST(MergedDocument, MergesMapsAndReplacesOtherValues) {
  EXPECT_EQ(
      merge_to_json({{ConfigFormat::yaml, "{db: {port: 2}, hosts: [c], proxy: null, tls: {on: true}}"},
                     {ConfigFormat::yaml, "{db: {host: h, port: 1}, hosts: [a, b], proxy: {host: p}, tls: null}"}}),
      R"({"db":{"host":"h","port":2},"hosts":["c"],"proxy":null,"tls":{"on":true}})");
}

TEST(MergedDocument, ReplacesAValueThatIsWrittenInAnotherWay) {
  EXPECT_EQ(merge_to_json({{ConfigFormat::properties, "limits.a.com=6\npin=42\nnew.size=7"},
                           {ConfigFormat::yaml, "db.port: 2"},
                           {ConfigFormat::json, R"({"limits":{"a.com":5},"pin":"1","db":{"port":1}})"}}),
            R"({"limits":{"a.com":6},"pin":"42","db":{"port":2},"new":{"size":7}})");
}

TEST(MergedDocument, AnEmptyHeadingLeavesItsSectionAlone) {
  EXPECT_EQ(merge_to_json(
                {{ConfigFormat::yaml, "db:\n  # host: x\nname:\n"}, {ConfigFormat::yaml, "{db: {host: h}, name: a}"}}),
            R"({"db":{"host":"h"},"name":null})");
}

TEST(MergedDocument, PrecedenceWinsOverSpelling) {
  constexpr auto kJson = ConfigFormat::json;
  EXPECT_EQ(merge_to_json({{kJson, R"({"database":{"max-items":2}})"}, {kJson, R"({"Database":{"MaxItems":1}})"}}),
            R"({"Database":{"MaxItems":2}})");
  EXPECT_EQ(merge_to_json({{ConfigFormat::env, "SERVER_PORT=9"}, {ConfigFormat::yaml, "server: {port: 8}"}}),
            R"({"server":{"port":9},"SERVER_PORT":9})");
  EXPECT_EQ(merge_to_json({{ConfigFormat::yaml, "port: 9"}, {ConfigFormat::env, "PORT=8"}}), R"({"PORT":9,"port":9})");
}

TEST(MergedDocument, KeepsSpellingsThatAMapOrItsPeersTellApart) {
  constexpr auto kJson = ConfigFormat::json;
  EXPECT_EQ(merge_to_json({{kJson, R"({"bob":3,"Bob":2,"v11":1})"}, {kJson, R"({"Bob":1,"v1_1":0})"}}),
            R"({"Bob":2,"v1_1":0,"bob":3,"v11":1})");
  EXPECT_EQ(merge_to_json({{kJson, R"({"host":2})", 0, 1}, {kJson, R"({"Host":1})", 0, 1}}), R"({"Host":1,"host":2})");
}

// Returns a YAML map in which the few names meet in all spellings and shapes.
std::string make_random_map(std::mt19937& random, int depth) {
  constexpr auto kNames = std::to_array<std::string_view>({"a", "A", "b-c", "bC", "b_c", "d", "a.d", "404"});
  constexpr auto kValues =
      std::to_array<std::string_view>({"1", "2", "x", "true", "", "null", "[]", "[3, {e: 4}]", "{}"});
  std::string text;
  for (const std::string_view name : kNames) {
    if (random() % 3 != 0) continue;
    const bool is_map = depth > 0 && random() % 2 == 0;
    text +=
        fmt::format("{}: {}, ", name, is_map ? make_random_map(random, depth - 1) : kValues[random() % kValues.size()]);
  }
  return "{" + text + "}";
}

// Returns the keys in a form in which YAML's key 404 equals JSON's "404".
std::multimap<std::string, std::string> list_values(const FlatKeyValues& keys) {
  std::multimap<std::string, std::string> values;
  for (const FlatKeyValue& entry : keys) {
    const std::string key = replace_all(entry.key, "[404]", ".404");
    values.emplace(key.substr(key.starts_with('.') ? 1 : 0), entry.value);
  }
  return values;
}

TEST(MergedDocument, AllViewsOfRandomDocumentsAgree) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::deque<std::string> texts;
    std::vector<MergeInput> inputs;
    for (unsigned count = 1 + random() % 4; count > 0; --count) {
      constexpr auto kLines = std::to_array<std::string_view>({"A=5\n", "B_C=6\n", "a.d=7\n", "d=8\n", "A_D=9\n"});
      const auto format =
          std::array{ConfigFormat::yaml, ConfigFormat::yaml, ConfigFormat::env, ConfigFormat::properties}[random() % 4];
      texts.push_back(format == ConfigFormat::yaml ? make_random_map(random, 2)
                                                   : fmt::format("{}{}", kLines[random() % 5], kLines[random() % 5]));
      inputs.push_back({format, texts.back(), 0, random() % 3});
    }
    SCOPED_TRACE(fmt::format("seed {}: {}", seed, fmt::join(texts, " over ")));
    const MergedKeys merged = merge_keys(inputs).value();
    const std::string snapshot = render_snapshot_values(inputs).value().values;
    ASSERT_EQ(merge_to_json(inputs), snapshot);
    // "a.d" beside "a": {"d"} is two members with one flat key, which has the value of one of them.
    std::multimap<std::string, std::string> leaves;
    const std::function<void(const std::string&, const boost::json::value&)> collect =
        [&](const std::string& path, const boost::json::value& value) {
          if (const auto* const map = value.if_object()) {
            for (const auto& [name, item] : *map)
              collect(path + (path.empty() ? "" : ".") + std::string(name), item);
          } else if (const auto* const list = value.if_array(); list != nullptr && !list->empty()) {
            for (std::size_t i = 0; i < list->size(); ++i)
              collect(fmt::format("{}[{}]", path, i), list->at(i));
          } else {
            leaves.emplace(path, value.is_string()                    ? std::string(value.get_string())
                                 : value.is_null() || list != nullptr ? ""
                                                                      : boost::json::serialize(value));
          }
        };
    collect("", boost::json::parse(snapshot));
    const auto flat = list_values(merged.keys);
    for (const auto& entry : flat)
      ASSERT_NE(std::ranges::count(leaves, entry), 0) << entry.first << " in " << snapshot;
    for (const auto& [key, value] : leaves)
      ASSERT_TRUE(flat.contains(key)) << key << " of " << snapshot;
    for (std::size_t i = 0; i < merged.keys.size(); ++i) {
      const MergeInput& origin = inputs.at(merged.origins[i].input);
      const FlatKeyValues written = flatten_config(origin.format, origin.content).value().at(0).keys;
      ASSERT_NE(std::ranges::count(written, merged.origins[i].key, &FlatKeyValue::key), 0) << merged.origins[i].key;
    }
  }
}

TEST(MergedDocument, KeepsAPropertyThatIsAlsoAPrefix) {
  const auto parse = [](const std::vector<MergeInput>& inputs) { return boost::json::parse(merge_to_json(inputs)); };
  const boost::json::value both = boost::json::parse(R"({"a":{"cache":"redis","cache.ttl":60}})");
  constexpr auto kFormat = ConfigFormat::properties;
  EXPECT_EQ(parse({{kFormat, "a.cache.ttl=60\na.cache=redis"}}), both);
  EXPECT_EQ(parse({{kFormat, "a.cache=redis\na.cache.ttl=60"}}), both);
  EXPECT_EQ(parse({{kFormat, "a.cache=redis"}, {kFormat, "a.cache.ttl=60"}}), both);
  EXPECT_EQ(parse({{kFormat, "a.cache.ttl=60"}, {kFormat, "a.cache=redis"}}), both);
  EXPECT_EQ(merge_to_json({{kFormat, "l[1]=b\nl[0]=a"}}), R"({"l":["a","b"]})");
}

TEST(MergedDocument, GivesALibraryTheTextAndTheFormatOfEachValue) {
  const std::vector<MergeInput> inputs{{ConfigFormat::env, "RATE=0.10\nPIN='5'\nURL=${HOST}:1"},
                                       {ConfigFormat::env, "HOST=db\nN=4"},
                                       {ConfigFormat::yaml, "a/b: [1.10, 8, off, True, .inf]\nmode: 0644"}};
  const SnapshotValues snapshot = render_snapshot_values(inputs).value();
  EXPECT_EQ(snapshot.values,
            R"({"a/b":[1.10,8,"off",true,".inf"],"mode":420,"HOST":"db","N":4,"RATE":"0.10","PIN":"5","URL":"db:1"})");
  EXPECT_EQ(snapshot.literals, R"({"/a~1b/0":"1.10","/a~1b/3":"True","/mode":"0644"})");
  EXPECT_EQ(snapshot.formats, R"({"":"yaml","/HOST":"env","/N":"env","/RATE":"env","/PIN":"env","/URL":"env"})");
}

TEST(MergedDocument, KeepsTheSpellingOfUnquotedYaml) {
  const std::string yaml = "on: off\n404: 0o17\nday: 2026-01-31\ntext: \"off\"\nshort: \"n\"\n";
  EXPECT_EQ(render_merged_document(std::vector<MergeInput>{{ConfigFormat::yaml, yaml}}, ConfigFormat::yaml).value(),
            yaml);
}

TEST(MergedDocument, GivesOnlyUnquotedPlaceholdersTheTypeOfTheirValue) {
  const std::string yaml = "debug: ${DEBUG:false}\npin: '${PIN:1234}'\n";
  const FlatKeyValues keys = flatten_config(ConfigFormat::yaml, yaml).value().at(0).keys;
  EXPECT_EQ(render_merged_document(std::vector<MergeInput>{{ConfigFormat::yaml, yaml}}, ConfigFormat::json, keys,
                                   resolve_placeholders(keys).value())
                .value(),
            "{\"debug\":false,\"pin\":\"1234\"}\n");
}

TEST(MergedDocument, KeepsTheOtherDocumentsBesideAList) {
  EXPECT_EQ(merge_to_json({{ConfigFormat::json, "[1]"}, {ConfigFormat::yaml, "a: 2"}}), R"({"a":2,"document":[1]})");
}

TEST(MergedDocument, LimitsThePlaceholdersOfValuesThatAreReplaced) {
  std::string many = "[";
  for (int i = 0; i < 100; ++i)
    many += R"("${big}",)";
  many.back() = ']';
  const auto merged = render_merged_document(std::vector<MergeInput>{{ConfigFormat::json, many}}, ConfigFormat::json,
                                             {{"x", "${big}"}}, {{"x", std::string(1 << 20, 'x')}});
  ASSERT_FALSE(merged);
  EXPECT_EQ(merged.error().code, Code::exhausted);
}

}  // namespace
}  // namespace cc
