#include "documents/promote/promote_changes.h"

#include <gmock/gmock.h>

#include "documents/keys/parsed_config.h"

namespace cc {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct ThreeTexts {
  std::optional<std::string_view> base;
  std::string_view source, target;
  ConfigFormat format = ConfigFormat::yaml;
  bool is_base_lost = false, takes_conflicts = false;

  TextPromotionResult promote(const std::vector<std::string>& take = {},
                              const std::vector<std::string>& keep = {}) const {
    const PromotionRules rules{.keep_keys = KeyPatterns(keep),
                               .overwrite_keys = KeyPatterns(take),
                               .source_environment = "staging",
                               .target_environment = "prod",
                               .is_base_lost = is_base_lost,
                               .takes_conflicts = takes_conflicts};
    ParseCache cache;
    return promote_config_changes(cache, format, "config", base, source, target, rules).value();
  }
  // The content, if it needs no decision.
  std::string merged(const std::vector<std::string>& take = {}, const std::vector<std::string>& keep = {}) const {
    const TextPromotionResult result = promote(take, keep);
    EXPECT_THAT(result.conflicts, IsEmpty());
    EXPECT_THAT(result.missing_keys, IsEmpty());
    return result.content;
  }
};

TEST(PromoteChanges, TakesOnlyWhatTheSourceHasChanged) {
  const ThreeTexts texts{"replicas: 2\ndebug.url: http://d\nttl: 1\nold: 1\nhost: s\n",
                         "replicas: 2\ndebug.url: http://d\nttl: 2\nhost: s2\n# why\nnew: 1\n",
                         "replicas: 10  # load\nttl: 1\nold: 1\nhost: p\nown: 1\n"};
  EXPECT_EQ(texts.merged(), "replicas: 10  # load\nttl: 2\nhost: p\nown: 1\n# why\nnew: 1\n");
  EXPECT_THAT(texts.merged({"replicas"}), testing::StartsWith("replicas: 2"));
}

TEST(PromoteChanges, MergesTextsThatWereSavedWithOtherLineEndsOrAByteOrderMark) {
  const std::string_view base = "r:\n- name: a\n- name: b\n- name: c\n";
  EXPECT_EQ((ThreeTexts{base, "r:\n- name: z\n- name: a\n- name: c\n",
                        "r:\r\n- name: a\r\n- name: b\r\n- name: p\r\n- name: c\r\n"}
                 .merged()),
            "r:\r\n- name: z\r\n- name: a\r\n- name: p\r\n- name: c\r\n");
  const std::string_view marked = "\uFEFF<c>\n<!-- prod -->\n<a>1</a>\n<p>1</p>\n</c>\n";
  EXPECT_EQ((ThreeTexts{std::nullopt, "<c>\n<a>1</a>\n</c>\n", marked, ConfigFormat::xml}.merged()), marked);
  EXPECT_EQ((ThreeTexts{std::nullopt, "\uFEFFPASSWORD=aaa111\r\n", "PASSWORD=bbb222\n", ConfigFormat::text}.merged()),
            "PASSWORD=bbb222\n");
}

TEST(PromoteChanges, TakesLineEndsThatTheSourceHasChanged) {
  EXPECT_EQ(
      (ThreeTexts{"\uFEFFone\r\ntwo\r\n", "one\ntwo\n", "\uFEFFone\r\ntwo\r\nown\r\n", ConfigFormat::text}.merged()),
      "one\ntwo\nown\n");
}

TEST(PromoteChanges, MergesValuesOnOneLine) {
  EXPECT_EQ((ThreeTexts{R"({"a": 1, "b": 1, "l": [{"id": "x"}]})", R"({"a": 1, "b": 2, "l": [{"id": "x"}]})",
                        R"({"a": 9, "b": 1, "l": [{"id": "y"}]})", ConfigFormat::json}
                 .merged()),
            R"({"a": 9, "b": 2, "l": [{"id": "y"}]})");
  EXPECT_EQ((ThreeTexts{"<c a='1' b='1'/>", "<c a='1' b='2'/>", "<c a='9' b='1'/>", ConfigFormat::xml}.merged()),
            "<c a='9' b='2'/>");
}

TEST(PromoteChanges, NeedsADecisionIfBothSidesHaveChangedAKey) {
  for (const ConfigFormat format : {ConfigFormat::properties, ConfigFormat::env, ConfigFormat::text}) {
    const ThreeTexts texts{"A=1\nB=1\nC=1\nD=1\n", "A=2\nB=2\nC=2\nD=1\n", "A=3\nB=2\nC=1\nD=3\n", format};
    EXPECT_THAT(texts.promote().conflicts, ElementsAre("A"));
    EXPECT_EQ(texts.merged({"A"}), "A=2\nB=2\nC=2\nD=3\n");
    EXPECT_EQ(texts.merged({}, {"A"}), "A=3\nB=2\nC=2\nD=3\n");
  }
  EXPECT_THAT(
      (ThreeTexts{"a: 1\nb: 1\nl: [1]\n", "a: 2\nc: 1\nl: [1, 2]\n", "b: 2\nc: 2\nl: [1, 3]\n"}.promote().conflicts),
      ElementsAre("a", "b", "c", "l"));
  EXPECT_THAT(
      (ThreeTexts{"targeting:\n  a: 1\n  b: 1\n", "targeting:\n  a: 2\n  b: 1\n", "targeting:\n  a: 1\n  b: 2\n"}
           .promote()
           .conflicts),
      ElementsAre("targeting"));
}

TEST(PromoteChanges, KeepsTheTargetsOwnItemsAndDocuments) {
  EXPECT_EQ((ThreeTexts{"l:\n- id: a\n  host: s\n  n: 1\n- id: debug\n  host: s\n",
                        "l:\n- id: a\n  host: s\n  n: 2\n- id: debug\n  host: s\n",
                        "l:\n- id: own\n- id: a\n  host: p\n  n: 1\n---\nkind: B\nhost: p\n"}
                 .merged()),
            "l:\n- id: own\n- id: a\n  host: p\n  n: 2\n---\nkind: B\nhost: p\n");
  EXPECT_EQ((ThreeTexts{"l:\n- id: a\n", "l:\n- id: a\n- id: new\n", "l:\n- id: a\n- id: own\n"}.merged()),
            "l:\n- id: a\n- id: new\n- id: own\n");
}

TEST(PromoteChanges, NamesTheConfigIfItemsCannotBeMerged) {
  const ThreeTexts texts{"l: [{id: a, host: s}]\n", "l: [{id: a, host: s}, {id: b}]\n",
                         "l: [{id: a, host: p}, {id: c}]\n"};
  EXPECT_THAT(texts.promote().conflicts, ElementsAre("config"));
  EXPECT_EQ(texts.merged({"config"}), "l: [{id: a, host: p}, {id: b}]\n");
  EXPECT_EQ(texts.merged({}, {"config"}), texts.target);
}

TEST(PromoteChanges, NeverTakesANewAddressOrNameOfTheSource) {
  EXPECT_EQ((ThreeTexts{"queue: q\n", "queue: q-staging\n", "queue: q\n"}.merged()), "queue: q\n");
  EXPECT_THAT((ThreeTexts{"a: 1\n", "a: 1\nhost: s\n", "a: 2\n"}.promote().missing_keys), ElementsAre("host"));
  const ThreeTexts rule{"e: a-staging > 1\nn: 1\n", "e: a-staging > 1\nn: 2\n", "e: a-prod > 5\nn: 1\n"};
  EXPECT_EQ(rule.merged(), "e: a-prod > 5\nn: 2\n");
  EXPECT_THAT((ThreeTexts{rule.base, "e: a-staging > 2\nn: 1\n", "e: a-prod > 1\nn: 1\n"}.promote().conflicts),
              ElementsAre("e"));
}

TEST(PromoteChanges, AsksAboutEachDifferenceIfTheBaseIsLost) {
  const ThreeTexts texts{
      .base = {}, .source = "a: 1\nb: 1\nc: 1\nhost: s\n", .target = "a: 2\nb: 1\nhost: p\n", .is_base_lost = true};
  EXPECT_THAT(texts.promote().conflicts, ElementsAre("a", "c"));
}

TEST(PromoteChanges, KeepsTheTargetsCommentsIfTheLinesConflict) {
  EXPECT_EQ((ThreeTexts{"# s\na: 1\nb: 1\n", "# s\na: 2\nb: 1\nc: 1\n", "# p\nb: 1\na: 1  # why\n"}.merged()),
            "# p\nb: 1\nc: 1\na: 2  # why\n");
  EXPECT_EQ((ThreeTexts{"a: 1\n", "a: 2\n", "a: 1  # why\n---\nkind: B\n"}.merged()), "a: 2  # why\n---\nkind: B\n");
  EXPECT_EQ((ThreeTexts{"l:\n- a\n", "l:\n- a\n- b\n", "l:\n- a  # why\n"}.merged()), "l:\n- a  # why\n- b\n");
}

TEST(FirstPromotion, NeedsADecisionForAKeyWithDifferentValues) {
  for (const ConfigFormat format : {ConfigFormat::properties, ConfigFormat::env, ConfigFormat::text}) {
    ThreeTexts texts{std::nullopt, "# s\nA=1\nB=1\nNEW=1\nDB_HOST=s\n", "# p\nOWN=1\nA=2\n# why\nB=1\nDB_HOST=p\n",
                     format};
    EXPECT_THAT(texts.promote().conflicts, ElementsAre("A"));
    EXPECT_EQ(texts.merged({}, {"A"}), "# p\nOWN=1\nA=2\n# why\nB=1\nNEW=1\nDB_HOST=p\n");
    const std::string taken = "# p\nOWN=1\nA=1\n# why\nB=1\nNEW=1\nDB_HOST=p\n";
    EXPECT_EQ(texts.merged({"A"}), taken);
    texts.takes_conflicts = true;
    EXPECT_EQ(texts.merged(), taken);
  }
}

TEST(FirstPromotion, DecidesAListOfValuesAndARuleAsAWhole) {
  const ThreeTexts texts{std::nullopt, "l: [a]\nm: [a, b]\nn: [a]\ntargeting:\n  a: 1\n",
                         "l:\n- a  # why\n- own\nm: [a]\ntargeting:\n  b: 1\n"};
  EXPECT_THAT(texts.promote().conflicts, ElementsAre("l", "m", "targeting"));
  EXPECT_EQ(texts.merged({"m"}, {"l", "targeting"}), "l:\n- a  # why\n- own\nm: [a, b]\nn: [a]\ntargeting:\n  b: 1\n");
}

TEST(FirstPromotion, KeepsWhatOnlyTheTargetHasUnlessThatIsTaken) {
  const ThreeTexts texts{std::nullopt, "# s\nl:\n- id: new\n- id: a\n  n: 1\n",
                         "# p\nold: 1\nl:\n- id: a  # why\n  n: 2\n# for us\n- id: own\n---\nkind: B\n"};
  EXPECT_THAT(texts.promote().conflicts, ElementsAre("l[1].n"));
  EXPECT_EQ(texts.merged({"old", "l[1].n"}),
            "# p\nl:\n- id: new\n- id: a  # why\n  n: 1\n# for us\n- id: own\n---\nkind: B\n");
}

TEST(FirstPromotion, AddsADocumentOrAnElement) {
  EXPECT_EQ((ThreeTexts{std::nullopt, "# s\na: 1\n---\nkind: B\n", "# p\na: 1  # why\n"}.merged()),
            "# p\na: 1  # why\n---\nkind: B\n");
  EXPECT_EQ((ThreeTexts{std::nullopt, "<c>\n<!-- s -->\n<a>1</a>\n<b>1</b>\n</c>\n",
                        "<c>\n<!-- p -->\n<own>1</own>\n<a>1</a>\n</c>\n", ConfigFormat::xml}
                 .merged()),
            "<c>\n<!-- p -->\n<own>1</own>\n<a>1</a>\n<b>1</b>\n</c>\n");
}

TEST(FirstPromotion, NamesTheConfigIfLinesWithoutKeysDiffer) {
  const ThreeTexts texts{std::nullopt, "hello\n", "welcome\n", ConfigFormat::text};
  EXPECT_THAT(texts.promote().conflicts, ElementsAre("config"));
  EXPECT_EQ(texts.merged({"config"}), texts.source);
  EXPECT_EQ(texts.merged({}, {"config"}), texts.target);
}

TEST(FirstPromotion, TakesNoNameOfTheSourceWithAllConflicts) {
  const ThreeTexts texts{
      .base = {}, .source = "e: a-staging > 2\nn: 2\n", .target = "e: a-prod > 1\nn: 1\n", .takes_conflicts = true};
  EXPECT_THAT(texts.promote().conflicts, ElementsAre("e"));
}

}  // namespace
}  // namespace cc
