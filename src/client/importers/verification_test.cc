#include "client/importers/verification.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::importers {
namespace {

using testing::ElementsAre;
using testing::FieldsAre;
using testing::IsEmpty;
using DifferenceKind = Difference::Kind;

SendRead responding(unsigned status, const std::string& body) {
  return [=](const ClientRead&) { return http::ClientResponse{.status = status, .headers = {}, .body = body}; };
}

SendRead spring_with(std::initializer_list<std::string_view> sources) {
  std::string list;
  for (const std::string_view keys : sources)
    list += fmt::format(R"({}{{"name":"any","source":{}}})", list.empty() ? "" : ",", keys);
  return responding(200, fmt::format(R"({{"propertySources":[{}]}})", list));
}

std::vector<Difference> differences_of(ResponseForm form, const SendRead& before, const SendRead& now) {
  return verify_read({.name = "r", .form = form, .old_target = "", .new_target = ""}, before, now).value().differences;
}

TEST(Verification, ComparesWhatSpringBootBindsAndNotTheSources) {
  EXPECT_THAT(differences_of(ResponseForm::spring_environment,
                             spring_with({R"({"a":1,"l[0]":"x"})", R"({"a":2,"b":3,"l[0]":"y","l[1]":"z"})"}),
                             spring_with({R"({"b":3,"a":1,"l[0]":"x"})"})),
              IsEmpty());
}

TEST(Verification, FindsOtherValuesTypesAndKeys) {
  EXPECT_THAT(
      differences_of(ResponseForm::spring_environment, spring_with({R"({"a":"1","b":false,"c":1})"}),
                     spring_with({R"({"a":"2","b":"false","d":1})"})),
      ElementsAre(FieldsAre("r", DifferenceKind::value, "a", ""),
                  FieldsAre("r", DifferenceKind::type, "b", "boolean -> string"),
                  FieldsAre("r", DifferenceKind::missing, "c", ""), FieldsAre("r", DifferenceKind::extra, "d", "")));
}

TEST(Verification, NamesTheFirstDifferentLineOfAText) {
  EXPECT_THAT(differences_of(ResponseForm::text, responding(200, "a\nb\n"), responding(200, "a\nb")),
              ElementsAre(FieldsAre("r", DifferenceKind::text, "", "2")));
}

TEST(Verification, TellsAnEmptyConfigFromAMissingOne) {
  EXPECT_THAT(differences_of(ResponseForm::text, responding(200, ""), responding(404, "")),
              ElementsAre(FieldsAre("r", DifferenceKind::missing, "", "")));
}

TEST(Verification, NeverCountsErrorsOrUnknownResponsesAsEqual) {
  EXPECT_THAT(differences_of(ResponseForm::text, responding(500, "x"), responding(500, "x")),
              ElementsAre(FieldsAre("r", DifferenceKind::old_server_failed, "", "500")));
  EXPECT_THAT(differences_of(ResponseForm::text, responding(200, "x"), responding(403, "x")),
              ElementsAre(FieldsAre("r", DifferenceKind::new_server_failed, "", "403")));
  EXPECT_THAT(differences_of(ResponseForm::apollo_namespace, responding(200, "<html>"), responding(200, "<html>")),
              ElementsAre(FieldsAre("r", DifferenceKind::old_server_failed, "", "200")));
}

TEST(Verification, AsksSpringForProfilesOfFilesOfDocumentsAndOfOurConfigs) {
  const auto config = [](const char* application, const char* name, const char* content) {
    return Config{.source = name, .application = application, .cluster = "default", .name = name, .content = content};
  };
  const ImportedConfigs source{.configs = {config("application", "application-dev.yml", "a: 1"),
                                           config("shop", "application.yml", "spring.config.activate.on-profile: eu")},
                               .notes = {}};
  const ConfigKey ours{.environment = "dev", .application = "shop", .cluster = "default", .name = "application-x.yml"};
  std::vector<std::string> names;
  for (const ClientRead& read : plan_verification(Kind::spring, {}, source, {ours}).reads)
    names.push_back(read.name);
  EXPECT_THAT(names,
              ElementsAre("application/default", "application/dev", "shop/default", "shop/dev", "shop/eu", "shop/x"));
}

}  // namespace
}  // namespace cc::importers
