#include "model/types.h"

#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "model/errors.h"
#include "model/noun.h"

namespace cc {
namespace {

std::string name_verdict(std::string_view name) {
  const Result<> checked = validate_name(name, "application");
  return checked ? "accepted" : checked.error().message;
}
std::string config_name_verdict(std::string_view name) {
  const Result<> checked = validate_config_name(name);
  return checked ? "accepted" : checked.error().message;
}

TEST(Names, AcceptAnyPrintableUtf8) {
  for (const std::string_view name :
       {"shop", "order-service", "订单服务", "a b", "Größe", "a\\b", "...", ".x", "👨‍👩‍👧", "%2F"}) {
    EXPECT_EQ(name_verdict(name), "accepted") << name;
  }
}

TEST(Names, RejectEmptyTextAndDots) {
  EXPECT_EQ(name_verdict(""), english_message(errors::NameEmpty{.what = localize_noun("application")}));
  EXPECT_EQ(name_verdict("."),
            english_message(errors::NameOnlyDots{.what = localize_noun("application"), .name = "."}));
  EXPECT_EQ(name_verdict(".."),
            english_message(errors::NameOnlyDots{.what = localize_noun("application"), .name = ".."}));
}

TEST(Names, RejectSlashesAndControlCharacters) {
  EXPECT_EQ(name_verdict("a/b"),
            english_message(errors::NameHasSlash{.what = localize_noun("application"), .name = "a/b"}));
  const auto control = [](std::string_view name, std::string_view character, int byte) {
    return english_message(errors::NameHasControlCharacter{
        .what = localize_noun("application"), .name = name, .character = character, .byte = byte});
  };
  EXPECT_EQ(name_verdict("a\nb"), control("a\nb", "U+000A", 2));
  EXPECT_EQ(name_verdict(std::string_view("a\0", 2)), control(std::string_view("a\0", 2), "U+0000", 2));
  EXPECT_EQ(name_verdict("\x7F"), control("\x7F", "U+007F", 1));
  EXPECT_EQ(name_verdict("a\xC2\x85"), control("a\xC2\x85", "U+0085", 2));
}

TEST(Names, RejectInvisibleCharacters) {
  for (const auto& [character, code] : {std::pair("\u200B", "U+200B"), std::pair("\u202E", "U+202E"),
                                        std::pair("\uFEFF", "U+FEFF"), std::pair("\u2028", "U+2028")}) {
    const std::string name = "a" + std::string(character) + "b";
    EXPECT_EQ(name_verdict(name),
              english_message(errors::NameHasInvisibleCharacter{
                  .what = localize_noun("application"), .name = name, .character = code, .byte = 2}));
  }
}

TEST(Names, RejectBlanksAtTheBeginningAndEnd) {
  EXPECT_EQ(name_verdict(" a"),
            english_message(errors::NameBeginsWithBlank{.what = localize_noun("application"), .name = " a"}));
  EXPECT_EQ(name_verdict("a "),
            english_message(errors::NameEndsWithBlank{.what = localize_noun("application"), .name = "a "}));
  EXPECT_EQ(name_verdict("a\u3000"),
            english_message(errors::NameEndsWithBlank{.what = localize_noun("application"), .name = "a\u3000"}));
  EXPECT_EQ(name_verdict("\u00A0"),
            english_message(errors::NameBeginsWithBlank{.what = localize_noun("application"), .name = "\u00A0"}));
}

TEST(Names, RejectInvalidUtf8) {
  EXPECT_EQ(name_verdict("a\xFFz"),
            english_message(errors::NameNotUtf8{.what = localize_noun("application"), .name = "a\xFFz", .byte = 2}));
  EXPECT_EQ(
      name_verdict("\xED\xA0\x80"),
      english_message(errors::NameNotUtf8{.what = localize_noun("application"), .name = "\xED\xA0\x80", .byte = 1}));
}

TEST(Names, LimitBytes) {
  EXPECT_EQ(name_verdict(std::string(128, 'a')), "accepted");
  const std::string name(129, 'a');
  EXPECT_EQ(name_verdict(name), english_message(errors::NameTooLong{
                                    .what = localize_noun("application"), .name = name, .size = 129, .limit = 128}));
  EXPECT_TRUE(validate_name(std::string(300, 'a'), "comment", 300));
}

TEST(Labels, AcceptAnyVisibleTextOnOneLine) {
  for (const char* fine : {"", "Li Lei / 李雷", " team a ", ".", "a\"b"})
    EXPECT_TRUE(validate_display_text(fine, "owner")) << fine;
  for (const char* invalid : {"a\nb", "\x1b[31mred", "\x7f", "\xc2\x9b", "\xe2\x80\xae", "\xff"}) {
    const auto refused = validate_display_text(invalid, "owner");
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::invalid_argument);
  }
}

TEST(ConfigNames, ConsistOfSegmentsBetweenSlashes) {
  EXPECT_EQ(config_name_verdict("application.yaml"), "accepted");
  EXPECT_EQ(config_name_verdict("conf.d/数据库/pool size.toml"), "accepted");
  EXPECT_EQ(config_name_verdict(""), english_message(errors::ConfigNameEmpty{}));
  for (const std::string_view name : {"/a", "a/", "a//b", "/"}) {
    EXPECT_EQ(config_name_verdict(name), english_message(errors::ConfigNameEmptySegment{.name = name}));
  }
  EXPECT_EQ(config_name_verdict("a/../b"),
            english_message(errors::NameOnlyDots{.what = localize_noun("segment of the config name"), .name = ".."}));
  EXPECT_EQ(config_name_verdict("a /b"), english_message(errors::NameEndsWithBlank{
                                             .what = localize_noun("segment of the config name"), .name = "a "}));
}

TEST(ConfigNames, LimitBytes) {
  const std::string segment(255, 'a');
  EXPECT_EQ(config_name_verdict(segment + "/" + segment), "accepted");
  const std::string name = segment + "/" + segment + "/bc";
  EXPECT_EQ(config_name_verdict(name),
            english_message(errors::ConfigNameTooLong{.name = name, .size = 514, .limit = 512}));
  EXPECT_EQ(
      config_name_verdict(segment + "b"),
      english_message(errors::NameTooLong{
          .what = localize_noun("segment of the config name"), .name = segment + "b", .size = 256, .limit = 255}));
}

TEST(Names, AreEscapedAndShortenedInErrors) {
  const auto quotes = [](const std::string& text) { return testing::HasSubstr('"' + text + '"'); };
  EXPECT_THAT(name_verdict("a\nb"), quotes("a\\x0Ab"));
  EXPECT_THAT(name_verdict(std::string_view("a\0", 2)), quotes("a\\x00"));
  EXPECT_THAT(name_verdict("\x7F"), quotes("\\x7F"));
  EXPECT_THAT(name_verdict("a\xFFz"), quotes("a\\xFFz"));
  EXPECT_THAT(name_verdict("\xED\xA0\x80"), quotes("\\xED\\xA0\\x80"));
  EXPECT_THAT(name_verdict(std::string(129, 'a')), quotes(std::string(80, 'a') + "…"));
  EXPECT_THAT(config_name_verdict(std::string(514, 'a')), quotes(std::string(80, 'a') + "…"));
}

TEST(ConfigKeys, HaveFourPartsWithSlashesOnlyInTheName) {
  const Result<ConfigAddress> address = ConfigAddress::parse("prod/order-service/default/conf.d/application.yaml");
  ASSERT_TRUE(address) << address.error().message;
  EXPECT_EQ(address->environment, "prod");
  EXPECT_EQ(address->application, "order-service");
  EXPECT_EQ(address->cluster, "default");
  EXPECT_EQ(address->name, "conf.d/application.yaml");
  EXPECT_EQ(address->to_string(), "prod/order-service/default/conf.d/application.yaml");
  EXPECT_EQ(ConfigAddress::parse(address->to_string()), *address);
}

TEST(ConfigKeys, ReportTheInvalidPart) {
  const auto message = [](std::string_view text) {
    const Result<ConfigAddress> address = ConfigAddress::parse(text);
    if (!address) {
      EXPECT_EQ(address.error().code, Code::invalid_argument);
    }
    return address ? "accepted" : address.error().message;
  };
  EXPECT_EQ(message("prod/shop/default"), english_message(errors::InvalidConfigKey{.text = "prod/shop/default"}));
  EXPECT_EQ(message("/shop/default/a"), english_message(errors::NameEmpty{.what = localize_noun("environment")}));
  EXPECT_EQ(message("prod//default/a"), english_message(errors::NameEmpty{.what = localize_noun("application")}));
  EXPECT_EQ(message("prod/shop/../a"),
            english_message(errors::NameOnlyDots{.what = localize_noun("cluster"), .name = ".."}));
  EXPECT_EQ(message("prod/shop/default/"), english_message(errors::ConfigNameEmpty{}));
  EXPECT_EQ(message("prod/shop/default//a"), english_message(errors::ConfigNameEmptySegment{.name = "/a"}));
}

TEST(Formats, HaveNamesThatParse) {
  for (const ConfigFormat format : {ConfigFormat::properties, ConfigFormat::yaml, ConfigFormat::json,
                                    ConfigFormat::toml, ConfigFormat::env, ConfigFormat::xml, ConfigFormat::text}) {
    EXPECT_EQ(parse_format(to_string(format)), format);
  }
  const Result<ConfigFormat> none = parse_format("YAML");
  ASSERT_FALSE(none);
  EXPECT_EQ(none.error().message, english_message(errors::UnknownConfigFormat{.format = "YAML"}));
}

TEST(Formats, FollowFromTheLastExtension) {
  EXPECT_EQ(format_from_extension("application.yaml"), ConfigFormat::yaml);
  EXPECT_EQ(format_from_extension("application.yml"), ConfigFormat::yaml);
  EXPECT_EQ(format_from_extension("a.b/c.json"), ConfigFormat::json);
  for (const char* name : {"a.YAML", "a.Yml", "APP.YML"})
    EXPECT_EQ(format_from_extension(name), ConfigFormat::yaml) << name;
  EXPECT_EQ(format_from_extension("Pool.Properties"), ConfigFormat::properties);
  EXPECT_EQ(format_from_extension("APP.JSON"), ConfigFormat::json);
  EXPECT_EQ(format_from_extension("a.xml.toml"), ConfigFormat::toml);
  EXPECT_EQ(format_from_extension("logback.xml"), ConfigFormat::xml);
  EXPECT_EQ(format_from_extension("a.properties"), ConfigFormat::properties);
  for (const std::string_view name : {".env", "prod.env", ".env.production", "web/.env.production.local"})
    EXPECT_EQ(format_from_extension(name), ConfigFormat::env) << name;
  EXPECT_EQ(format_from_extension(".env.json"), ConfigFormat::json);
  for (const std::string_view name :
       {"", "README", ".envrc", ".env.d/readme", "nginx.conf", "a.json/readme", "a.", "yaml"}) {
    EXPECT_EQ(format_from_extension(name), ConfigFormat::text) << name;
  }
}

TEST(Formats, HaveMediaTypes) {
  EXPECT_EQ(media_type(ConfigFormat::yaml), "application/yaml");
  EXPECT_EQ(media_type(ConfigFormat::json), "application/json");
  EXPECT_EQ(media_type(ConfigFormat::toml), "application/toml");
  EXPECT_EQ(media_type(ConfigFormat::xml), "application/xml");
  EXPECT_EQ(media_type(ConfigFormat::properties), "text/x-java-properties; charset=utf-8");
  EXPECT_EQ(media_type(ConfigFormat::text), "text/plain; charset=utf-8");
}

}  // namespace
}  // namespace cc
