#include "importers/verification/content.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"

namespace cc::verification {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using enum Finding::Kind;

MATCHER_P3(IsFinding, kind, key, detail, "") {
  return arg.kind == kind && arg.key == key && arg.detail == detail;
}

ObservedContent parse_body(ResponseFormat form, const std::string& body) {
  return parse_content(form, {.status = 200, .headers = {}, .body = body}).value();
}

ObservedContent make_spring_content(std::initializer_list<std::string_view> sources) {
  std::string list;
  for (const std::string_view keys : sources)
    list += fmt::format(R"({}{{"name":"any","source":{}}})", list.empty() ? "" : ",", keys);
  return parse_body(ResponseFormat::spring_environment, fmt::format(R"({{"propertySources":[{}]}})", list));
}

TEST(Verification, ComparesWhatSpringBootBindsAndNotTheSources) {
  EXPECT_THAT(compare_contents(make_spring_content({R"({"a":1,"l[0]":"x"})", R"({"a":2,"b":3,"l[0]":"y","l[1]":"z"})"}),
                               make_spring_content({R"({"b":3,"l[0]":"x","a":1})"})),
              IsEmpty());
}

TEST(Verification, FindsOtherValuesTypesAndKeys) {
  EXPECT_THAT(compare_contents(make_spring_content({R"({"a":"1","b":false,"c":1})"}),
                               make_spring_content({R"({"a":"2","b":"false","d":1})"})),
              ElementsAre(IsFinding(value_mismatch, "a", ""), IsFinding(type_mismatch, "b", "boolean -> string"),
                          IsFinding(missing, "c", ""), IsFinding(extra, "d", "")));
}

TEST(Verification, FindsAnotherOrderExceptInAFileOfProperties) {
  EXPECT_THAT(compare_contents(make_spring_content({R"({"a":1,"b":2,"c":3})"}),
                               make_spring_content({R"({"a":1,"c":3,"b":2})"})),
              ElementsAre(IsFinding(order_mismatch, "c", "")));
  EXPECT_THAT(compare_contents(parse_body(ResponseFormat::properties, "a=1\nb=2\n"),
                               parse_body(ResponseFormat::properties, "b=2\na=1\n")),
              IsEmpty());
}

TEST(Verification, NamesTheFirstDifferentLineOfAText) {
  EXPECT_THAT(compare_contents(parse_body(ResponseFormat::text, "a\nb\n"), parse_body(ResponseFormat::text, "a\nb")),
              ElementsAre(IsFinding(text_mismatch, "", "2")));
}

TEST(Verification, TellsAnEmptyConfigFromAMissingOne) {
  EXPECT_THAT(compare_contents(parse_body(ResponseFormat::text, ""), {}), ElementsAre(IsFinding(missing, "", "")));
}

TEST(Verification, ErrorsAndUnknownResponsesHaveNoContent) {
  EXPECT_FALSE(parse_content(ResponseFormat::text, {.status = 500, .headers = {}, .body = "x"}));
  EXPECT_FALSE(parse_content(ResponseFormat::apollo_namespace, {.status = 200, .headers = {}, .body = "<html>"}));
}

TEST(Verification, NeedsTheKeyOfNacosOnlyForATextThatIsStillEncrypted) {
  const auto key_for = [](const std::string& body) {
    return parse_content(ResponseFormat::nacos_config,
                         {.status = 200,
                          .headers = {{"Content-MD5", md5_hex("stored")}, {"Encrypted-Data-Key", "k"}},
                          .body = body})
        .value()
        .encrypted_data_key;
  };
  EXPECT_EQ(key_for("stored"), "k");
  EXPECT_EQ(key_for("decrypted"), "");
}

}  // namespace
}  // namespace cc::verification
