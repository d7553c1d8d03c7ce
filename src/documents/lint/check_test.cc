#include "documents/lint/check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "documents/formats/format.h"
#include "documents/lint/errors.h"

namespace cc::lint {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

ParserSpecs named(std::initializer_list<std::string_view> names) {
  ParserSpecs parsers;
  for (const std::string_view name : names)
    parsers.push_back(*resolve_parser(name));
  return parsers;
}

std::vector<std::string> codes(ConfigFormat format, std::string_view content,
                               const ParserSpecs& parsers = default_parsers()) {
  std::vector<std::string> out;
  for (const Problem& problem : lint_content(format, content, parsers))
    out.push_back(fmt::format("{}:{} {}", problem.line, problem.column, problem.code));
  return out;
}

TEST(LintCheck, ReportsWhatEachParserReads) {
  const std::vector<Problem> problems = lint_content(ConfigFormat::yaml, "files:\n  mode: 0644\n");
  ASSERT_EQ(problems.size(), 1);
  EXPECT_EQ(problems[0].line, 2);
  EXPECT_EQ(problems[0].column, 9);
  std::vector<std::string> interpretations;
  for (const ParserInterpretation& interpretation : problems[0].interpretations)
    interpretations.push_back(
        fmt::format("{}: {}", fmt::join(interpretation.parser_names, ", "), interpretation.value));
  EXPECT_THAT(interpretations,
              ElementsAre("Spring Boot, PyYAML, go-yaml: 420", "js-yaml 4, js-yaml 5: 644", "serde_yaml: \"0644\""));
}

TEST(LintCheck, SaysWhoReadsWhatAndWhatToDo) {
  const auto lint_message = [](std::string_view content, const ParserSpecs& parsers) {
    return lint_content(ConfigFormat::yaml, content, parsers).at(0).message;
  };
  const std::string quote_it = english_message(errors::FixQuoteString{});
  EXPECT_EQ(lint_message("a: NO\n", named({"spring-boot"})),
            fmt::format("{}. {}",
                        english_message(errors::ParsersReadText{
                            .parsers = "Spring Boot", .count = 1, .text = "NO", .value = "false"}),
                        quote_it));
  const MessageArg both = errors::SeveralParsers{.others = "Spring Boot", .last = "PyYAML"};
  EXPECT_EQ(lint_message("a: NO\n", named({"spring-boot", "pyyaml", "go-yaml"})),
            fmt::format("{}: {}; {}. {}", english_message(errors::LintAmbiguousValue{.text = "NO"}),
                        english_message(errors::ParsersReadIt{.parsers = both, .count = 2, .value = "false"}),
                        english_message(errors::ParsersReadIt{.parsers = "go-yaml", .count = 1, .value = "\"NO\""}),
                        quote_it));
  EXPECT_EQ(lint_message("a:\t1\n", named({"pyyaml"})),
            fmt::format("{}: {}. {}", english_message(errors::LintTabAfterColon{}),
                        english_message(errors::ParsersRejectIt{.parsers = "PyYAML", .count = 1}),
                        english_message(errors::FixUseSpace{})));
}

TEST(LintCheck, ReportsProfileKeysThatSpringBootRefuses) {
  const ParserSpecs boot = named({"spring-boot"});
  EXPECT_THAT(codes(ConfigFormat::yaml, "a: 1\n---\nspring:\n  profiles: dev\n", boot),
              ElementsAre("4:3 spring-old-profile-key"));
  EXPECT_THAT(codes(ConfigFormat::properties, "a=1\nspring.profiles=dev\n"), ElementsAre("2:1 spring-old-profile-key"));
  EXPECT_THAT(
      codes(ConfigFormat::yaml, "spring.config.activate.on-profile: a & b | c\nspring.profiles.include: [d]\n", boot),
      ElementsAre("1:1 spring-profile-expression", "2:1 spring-profile-include"));
  EXPECT_THAT(
      codes(ConfigFormat::yaml, "spring.profiles: {include: a}\n---\nspring.config.activate.on-profile: a, b\n", boot),
      IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, "spring.profiles: dev\n", named({"pyyaml"})), IsEmpty());
}

TEST(LintCheck, ReportsOnlyProblemsOfTheParsersOfAnApplication) {
  constexpr std::string_view kContent = "country: NO\n";
  EXPECT_THAT(codes(ConfigFormat::yaml, kContent), ElementsAre("1:10 yaml-yes-no"));
  EXPECT_THAT(codes(ConfigFormat::yaml, kContent, named({"go-yaml", "js-yaml"})), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, kContent, named({"go-yaml", "spring-boot"})), ElementsAre("1:10 yaml-yes-no"));
}

TEST(LintCheck, ReportsAllChangedValuesForAGivenParser) {
  const ParserSpecs spring = named({"spring-boot"});
  EXPECT_THAT(codes(ConfigFormat::yaml, "p: 0644\nq: 12:30\nr: NO\ns: 08:30\nt: 0x1F\n", spring),
              ElementsAre("1:4 yaml-leading-zero", "2:4 yaml-base-60", "3:4 yaml-yes-no"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "p:\n  /api/**: x\n  \"[/api]\": y\n  my_key-1: z\n", spring),
              ElementsAre("2:3 spring-key"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "p:\n  /api/**: x\n"), IsEmpty());
}

TEST(LintCheck, AcceptsYamlThatLooksLikeAForbiddenStructure) {
  for (const std::string_view content :
       {"a: \"\\\\'\"\nb: '\\'\n", "hosts: &all\n- a\n", "hosts:\n  &all\n- a\n", "a: !!map\n  &k b:\n   c\n",
        "a: !!str\n&k b: 1\n", "- !\n- a\n", "a:\n|\n text\n", "? a\n: b: c\n", "?\n: b: c\n", "? a\n:\n b\n",
        "a: [b: c, {d: &e {f: g}}]\n", "a: [!b c,!d e]\n", "%TAG !a! tag:a,2026:\n# b\n\n--- !a!b\nc: 1\n", "? !a "})
    EXPECT_NE(compute_verdict(lint_content(ConfigFormat::yaml, content)), Verdict::reject) << content;
}

TEST(LintCheck, KnowsVersionsOfParsers) {
  EXPECT_THAT(codes(ConfigFormat::yaml, "at: {lat: 1, y: Y}\n", named({"go-yaml@2"})),
              ElementsAre("1:14 yaml-yes-no", "1:17 yaml-yes-no"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "at: {lat: 1, y: Y}\n", named({"go-yaml"})), IsEmpty());
  constexpr std::string_view kContent = "a: {\n\tb: 1 }\n";
  EXPECT_THAT(codes(ConfigFormat::yaml, kContent, named({"spring-boot@3.5"})), ElementsAre("2:1 yaml-tab-indentation"));
  EXPECT_THAT(codes(ConfigFormat::yaml, kContent, named({"spring-boot@4.1"})), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::toml, "a = {b = 1, }\n", named({"tomli@2.3"})), ElementsAre("1:11 toml-1.1"));
  EXPECT_THAT(codes(ConfigFormat::toml, "a = {b = 1, }\n", named({"tomli@2.4"})), IsEmpty());
}

TEST(LintCheck, RejectsAnUnknownParser) {
  EXPECT_FALSE(resolve_parser("spring"));
  EXPECT_FALSE(resolve_parser("spring-boot@new"));
  EXPECT_EQ(resolve_parser("js-yaml@4")->version, (ParserVersion{4, 3}));
}

TEST(LintCheck, ReportsOnlyTheErrorOfAnInvalidDocument) {
  EXPECT_THAT(codes(ConfigFormat::yaml, "a: NO\na: 2\n"), ElementsAre("2:1 syntax"));
}

TEST(LintCheck, IgnoresTextsAndComments) {
  EXPECT_THAT(codes(ConfigFormat::yaml, "a: \"NO\"\nb: |\n  a\n  \tNO\n# \t0644\nc: 'x\ty' # it's\t\n"), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::text, "a: NO"), IsEmpty());
}

TEST(LintCheck, KeepsTabsInTextsWithATagOrAnIndentation) {
  for (const std::string_view content : {
           "a: !!str |\n  all:\n  \tmake\n  \t\n  b:\tc\n",
           "a: !!str \"b:\tc\"\nd: &e !!str 'b:\tc'\n",
           "a: |2 # makefile\n    # first\n  all:\n  \tmake\n  \t\n  b:\tc\nd: 1\n",
           "a:\n- b: !!str |2-\n        first\n    all:\n    \tmake\n  c: 1\n",
       }) {
    EXPECT_THAT(codes(ConfigFormat::yaml, content), IsEmpty()) << content;
    EXPECT_EQ(apply_fixes(ConfigFormat::yaml, content).content, content);
  }
  EXPECT_THAT(codes(ConfigFormat::yaml, "a: |2\n    x\n  y\nb:\t1\n"), ElementsAre("4:3 yaml-tab-value"));
}

TEST(LintCheck, ReportsOnlyProblemsOfTheParserOfAKnownTool) {
  constexpr std::string_view kDocuments =
      "apiVersion: v1\nkind: ConfigMap\nmode: 0644\n---\napiVersion: v1\nkind: Pod\n";
  EXPECT_THAT(codes(ConfigFormat::yaml, kDocuments), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, kDocuments, named({"pyyaml", "go-yaml"})),
              ElementsAre("3:7 yaml-leading-zero", "4:1 yaml-documents"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "apiVersion: v1\nkind: ConfigMap\ndata: {country: NO}\n"),
              ElementsAre("3:17 yaml-yes-no"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "apiVersion: v1\nkind: Panel\nat: {x: 1, y: 2}\n"),
              ElementsAre("3:12 yaml-letter"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "on: push\njobs: {}\n"), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, "on: push\n"), ElementsAre("1:1 yaml-yes-no"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "services:\n  db: &db\n    image: db\n  more:\n    <<: *db\n"), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, "- hosts: all\n  become: yes\n  time: 2026-02-30\n"),
              ElementsAre("3:9 yaml-date"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "- name: start\n  service: {enabled: yes}\n  when: first\n"), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, "- name: Norway\n  code: NO\n"), ElementsAre("2:9 yaml-yes-no"));
}

TEST(LintCheck, AcceptsCommonDocuments) {
  for (const std::string_view content : {
           "- {a: 1}\n- {a: 2}\n",                     // a list of mappings
           "a: !Ref x\nb: !Sub y\nc: !All\n",          // a parser that knows these tags
           "args:\n  -Dx=1\n  -Dy=2\n",                // options of a command
           "folder: #the folder, from the root on\n",  // a comment
           "created_at: 2026-12-18T10:00:00Z\n",       // a date
       })
    EXPECT_THAT(codes(ConfigFormat::yaml, content), IsEmpty()) << content;
  EXPECT_THAT(codes(ConfigFormat::yaml, "- a\n- b\n"), ElementsAre("1:1 yaml-top-list"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "a: !x\nb: !y\n"), ElementsAre("1:4 yaml-empty-tag", "2:4 yaml-empty-tag"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "a:\n  -x\n  -y\n"), ElementsAre("2:3 yaml-dash"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "a: #secret\n"), ElementsAre("1:4 yaml-only-comment"));
}

// Spring Boot 2.7 to 4.0 stop with a ClassCastException.
TEST(LintCheck, FindsKeysBelowListsThatSpringBootConverts) {
  EXPECT_THAT(
      codes(ConfigFormat::yaml, "a:\n- b: {200: x, true: y, 2026: z}\n- 1.5: x\n"),
      ElementsAre("2:7 spring-list-key", "2:15 spring-list-key", "2:24 spring-list-key", "3:3 spring-list-key"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "a:\n- b: {\"200\": x}\n- c\nd: {200: x}\n"), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, "a:\n- 200: x\n", named({"pyyaml"})), IsEmpty());
}

TEST(LintCheck, FindsListsOfSpringBootThatDoNotBeginAtZero) {
  EXPECT_THAT(codes(ConfigFormat::properties, "p[0]=a\np[2]=c\nq[1].x=d\n"),
              ElementsAre("2:1 spring-list-gap", "3:1 spring-list-gap"));
  EXPECT_THAT(codes(ConfigFormat::properties, "p[1]=a\np[0]=c\nstatus[404]=x\n#---\np[0].a=d\np[0].b=d\n"),
              ElementsAre("4:1 properties-documents"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "p: {1: a, 2: b}\nq: {0: a, 1: b}\n", named({"spring-boot"})),
              ElementsAre("1:5 spring-list-begin"));
}

TEST(LintCheck, CorrectsOnlyUnambiguousProblems) {
  const FixResult yaml = apply_fixes(ConfigFormat::yaml,
                                     "\xEF\xBB\xBF# 0o644\nmode: 0o644  # now\nday:\t2026-12-18\r\nat: 12:30:45\nurl: "
                                     "\"http:\\/\\/a \\ud83d\\ude00\"\n");
  EXPECT_EQ(yaml.content,
            "\xEF\xBB\xBF# 0o644\nmode: 420  # now\nday: \"2026-12-18\"\r\nat: \"12:30:45\"\nurl: \"http://a 😀\"\n");
  EXPECT_EQ(yaml.fix_count, 7);
  EXPECT_THAT(yaml.remaining_problems, IsEmpty());
  EXPECT_EQ(apply_fixes(ConfigFormat::json, "\xEF\xBB\xBF{ }").content, "{ }");
}

TEST(LintCheck, ReportsMergeKeysAnchorsAndKeysForEachParser) {
  const auto reads = [](std::string_view content) {
    std::string all;
    for (const Problem& problem : lint_content(ConfigFormat::yaml, content)) {
      for (const ParserInterpretation& interpretation : problem.interpretations)
        all += fmt::format("{}: {}; ", fmt::join(interpretation.parser_names, ", "), interpretation.value);
    }
    return all;
  };
  EXPECT_EQ(reads("a: &a:b 1\n"),
            "Spring Boot, PyYAML, go-yaml, serde_yaml: " + english_message(errors::AsStartOfValue{}) + "; ");
  EXPECT_EQ(reads("a: -.5\n"), "Spring Boot, go-yaml, js-yaml 5, serde_yaml: -0.5; PyYAML, js-yaml 4: \"-.5\"; ");
  EXPECT_THAT(reads("yes: 1\ntrue: 2\n"), testing::HasSubstr("Spring Boot: refused; PyYAML: the last one counts; "));
  EXPECT_EQ(reads("a:\t\n  b: 1\n"), "Spring Boot, PyYAML: refused; ");
}

TEST(LintCheck, TruncatesLongValues) {
  const std::string digits(1'000'000, '1');
  for (const Problem& problem : lint_content(ConfigFormat::yaml, "a: " + digits + "\n" + digits + ": 1\n"))
    EXPECT_LT(problem.message.size(), 1000) << problem.code;
}

TEST(LintCheck, FindsEachKindOfProblemAfterManyOthers) {
  std::string content;
  for (int i = 0; i < 1500; ++i)
    content += fmt::format("a{}: 0644\n", i);
  const std::vector<Problem> problems = lint_content(ConfigFormat::yaml, content + "b: NO\nc:\n  <<: x\n");
  EXPECT_LT(problems.size(), 1100);
  EXPECT_THAT(problems, testing::Contains(testing::Field(&Problem::code, "yaml-yes-no")));
  EXPECT_EQ(compute_verdict(problems), Verdict::reject);
}

TEST(LintCheck, RecognisesVersionNumbers) {
  EXPECT_THAT(codes(ConfigFormat::yaml, "price: 10.50\nlat: 52.520008000\nrate: 0.10\ntotal: 1.10\na: 1.0\n"),
              IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, "version: 24.10\nimage: 1.20\npython: [3.9, 3.10]\na: 1.10\n"),
              ElementsAre("1:10 yaml-trailing-zero", "2:8 yaml-trailing-zero", "3:15 yaml-trailing-zero",
                          "4:4 yaml-trailing-zero"));
}

TEST(LintCheck, KnowsTheLatestVersionsOfParsers) {
  EXPECT_EQ(latest_major_version("go-yaml"), 3);
  EXPECT_EQ(latest_major_version("js-yaml"), 5);
  EXPECT_EQ(latest_major_version("spring-boot"), 4);
}

TEST(LintCheck, KeepsAmbiguousValues) {
  for (const std::string_view content : {"a: NO\n", "a: 0644\n", "a: 1e3\n", "a: 1.10\n", "a: 12345678901234567890\n"})
    EXPECT_EQ(apply_fixes(ConfigFormat::yaml, content).content, content);
  EXPECT_EQ(apply_fixes(ConfigFormat::json, "[12345678901234567890]").fix_count, 0);
}

TEST(LintCheck, WarnsOfAReferenceThatAnEnvFileDoesNotDefine) {
  EXPECT_THAT(codes(ConfigFormat::env, "A=1\nB=${A}${C:-x}\nD='${E}'\nF=pa$word\nG=${H}\n"),
              ElementsAre("5:3 env-undefined-reference"));
}

TEST(LintCheck, CorrectsMoreProblemsThanItReportsAtOnce) {
  std::string content = "a:\n";
  for (int i = 0; i < 2500; ++i)
    content += "- 12:30\n";
  const FixResult corrected = apply_fixes(ConfigFormat::yaml, content);
  EXPECT_EQ(corrected.fix_count, 2500);
  EXPECT_THAT(corrected.remaining_problems, IsEmpty());
}

TEST(LintCheck, KeysThatDifferOnlyInCaseAreReportedForNamedGoParsers) {
  constexpr std::string_view kYaml = "pool: {size: 1, wait: 2, Size: 3}\nPool: 4\nhosts: [{a: 1}, {A: 1}]\n";
  EXPECT_THAT(codes(ConfigFormat::yaml, kYaml, named({"go-yaml"})), ElementsAre("1:26 yaml-case", "2:1 yaml-case"));
  EXPECT_THAT(codes(ConfigFormat::yaml, "a: &a {b: 1, B: 2}\nc: *a\nd: {<<: *a}\n", named({"go-yaml"})),
              ElementsAre("1:14 yaml-case"));
  EXPECT_THAT(codes(ConfigFormat::yaml, kYaml, named({"spring-boot", "pyyaml"})), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::yaml, kYaml), IsEmpty());

  constexpr std::string_view kToml = "port = 1\nPort = 2\n[pool]\nsize = 1\n[Pool]\nSize = 2\n";
  for (const std::string_view parser : {"go-toml", "go-toml-burntsushi"})
    EXPECT_THAT(codes(ConfigFormat::toml, kToml, named({parser})), ElementsAre("2:1 toml-case", "5:2 toml-case"));
  EXPECT_THAT(codes(ConfigFormat::toml, kToml, named({"tomllib"})), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::toml, kToml), IsEmpty());
}

// Beside `timeout.unit`, Typesafe Config drops the value of `timeout`, and Jackson moves it to an empty key.
TEST(LintCheck, PropertiesWithAValueAndKeysBelowItAreReportedForParsersThatLoseTheValue) {
  constexpr std::string_view kLevels = "log.level=info\nlog=x\nlogs=y\n#---\nlog.level.web=debug\n";
  for (const std::string_view parser : {"typesafe-config", "jackson-properties"}) {
    EXPECT_THAT(codes(ConfigFormat::properties, kLevels, named({parser})),
                ElementsAre("1:1 properties-parent-key", "2:1 properties-parent-key"));
  }
  EXPECT_THAT(codes(ConfigFormat::properties, "log.level=info\nlog.level.web=debug\n"), IsEmpty());
  EXPECT_THAT(codes(ConfigFormat::properties, "log.level=info\nlog.level.web=debug\n", named({"spring-boot"})),
              IsEmpty());
}

// Hashing the beginning of the key for each of its parts would take half a minute.
TEST(LintCheck, APropertyWithManyPartsTakesTimeProportionalToItsLength) {
  std::string key = "a";
  for (int i = 0; i < 300'000; ++i)
    key += "[0]";
  EXPECT_THAT(codes(ConfigFormat::properties, key + "=1\n"), IsEmpty());
}

}  // namespace
}  // namespace cc::lint
