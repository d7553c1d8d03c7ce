#include "documents/merge/merged_document.h"

#include <vector>

#include <boost/json.hpp>
#include <gtest/gtest.h>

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
