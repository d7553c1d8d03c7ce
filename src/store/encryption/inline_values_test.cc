#include "store/encryption/inline_values.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/keys/flat_keys.h"
#include "store/encryption/errors.h"

namespace cc::encryption {
namespace {

const Keyring kKeys = Keyring::generate();
const ConfigAddress kAddress{
    .environment = "dev", .application = "shop", .cluster = "default", .name = "application.yaml"};
// Characters that are special in some format.
constexpr std::string_view kHard = "a: \"b\" 'c' #d \\ {e}, [f] & <g> %h\ti\nj = é ";

std::string encrypted(std::string_view value) {
  return encrypt_value(kKeys, kAddress, value);
}

std::string read(ConfigFormat format, const std::string& content, std::string_view key) {
  const auto documents = flatten_config(format, decrypt_values(kKeys, kAddress, format, content));
  if (!documents) return "not valid: " + documents.error().message;
  for (const FlatKeyValue& entry : documents->front().keys) {
    if (entry.key == key) return entry.value;
  }
  return "there is no such key";
}

TEST(SealedValues, ThatCannotBeDecryptedMatterOnlyOutsideComments) {
  const std::string token = encrypted("x");
  const auto is_left = [](ConfigFormat format, const std::string& content) {
    return decrypt_document(Keyring(), kAddress, format, content).has_undecryptable_values;
  };
  EXPECT_TRUE(is_left(ConfigFormat::yaml, "a: " + token));
  EXPECT_FALSE(is_left(ConfigFormat::yaml, "a: 1 # " + token));
  EXPECT_FALSE(is_left(ConfigFormat::xml, "<a><!-- " + token + " --></a>"));
  EXPECT_TRUE(is_left(ConfigFormat::xml, "<a><!-- b -->" + token + "</a>"));
  EXPECT_TRUE(is_left(ConfigFormat::text, "# " + token));
}

// Earlier versions have accepted them.
TEST(SealedValues, WithEscapesAreNeverServedAsCiphertext) {
  const auto is_left = [](ConfigFormat format, const std::string& content) {
    return has_encrypted_values(content) && decrypt_document(kKeys, kAddress, format, content).has_undecryptable_values;
  };
  const std::string payload = encrypted("x").substr(kEncryptedValuePrefix.size());
  EXPECT_TRUE(is_left(ConfigFormat::json, R"({"a": "SEALED\u0028)" + payload + "\"}"));
  EXPECT_TRUE(is_left(ConfigFormat::xml, "<a>SEALED&#40;" + payload + "</a>"));
  EXPECT_FALSE(is_left(ConfigFormat::properties, "# SEALED\\(" + payload + "\na=SEALED(" + payload));
}

TEST(SealedValues, OfARetiredKeyAreReplacedByTheirSuccessors) {
  const std::string old = encrypted("correct-horse"), unused = encrypted("correct-horse");
  const Keyring second = kKeys.with_new_key(), third = second.without_old_keys().with_new_key();
  const std::string current =
      reencrypt_values(third, "dev/shop", reencrypt_values(second, "dev/shop", old).value()).value();
  const Keyring keys = third.without_old_keys();
  EXPECT_TRUE(has_retired_values(keys, old));
  EXPECT_FALSE(has_retired_values(keys, current));
  EXPECT_EQ(replace_retired_values(keys, kAddress, old + unused, current), current + unused);
  EXPECT_EQ(replace_retired_values(keys, {.environment = "dev", .application = "billing"}, old, current), old);
}

TEST(SealedValues, RoundTripAnyText) {
  const std::string value = encrypted(kHard);
  EXPECT_EQ(read(ConfigFormat::yaml, "a: 1\npassword: " + value + "  # of the database\n", "password"), kHard);
  EXPECT_EQ(read(ConfigFormat::yaml, "password: \"" + value + "\"\n", "password"), kHard);
  EXPECT_EQ(read(ConfigFormat::yaml, "password: '" + value + "'\n", "password"), kHard);
  EXPECT_EQ(read(ConfigFormat::yaml, "it's: x\npassword: !!str " + value + "\n", "password"), kHard);
  EXPECT_EQ(read(ConfigFormat::yaml, "list:\n- " + value + "\n", "list[0]"), kHard);
  EXPECT_EQ(read(ConfigFormat::yaml, "map: {password: " + value + ", b: 1}\n", "map.password"), kHard);
  EXPECT_EQ(read(ConfigFormat::json, R"({"password": ")" + value + "\"}", "password"), kHard);
  EXPECT_EQ(read(ConfigFormat::toml, "password = \"" + value + "\"\n", "password"), kHard);
  EXPECT_EQ(read(ConfigFormat::toml, "password = '" + value + "'\n", "password"), kHard);
  EXPECT_EQ(read(ConfigFormat::properties, "password = " + value + "\n", "password"), kHard);
  EXPECT_EQ(read(ConfigFormat::yaml, "url: db://shop:" + encrypted("a #b") + "@db\n", "url"), "db://shop:a #b@db");
  EXPECT_EQ(decrypt_values(kKeys, kAddress, ConfigFormat::xml, "<a b=\"" + encrypted("\"&") + "\"/>"),
            "<a b=\"&#34;&#38;\"/>");
}

TEST(SealedValues, RemainTexts) {
  EXPECT_EQ(decrypt_values(kKeys, kAddress, ConfigFormat::yaml, "pin: " + encrypted("0123")), "pin: \"0123\"");
}

TEST(SealedValues, AreRejectedByPositionAndNeverByValue) {
  const auto refused = [](ConfigFormat format, const std::string& content) {
    const auto checked = validate_encrypted_values(kKeys, kAddress, format, content);
    return checked ? "" : checked.error().message;
  };
  for (const std::string_view value : {std::string_view("correct-horse"), kHard, std::string_view("two\nlines")}) {
    EXPECT_EQ(refused(ConfigFormat::yaml, "url: db://shop:" + encrypted(value) + "@db\n"), "");
    const std::string as_key = "{\"" + encrypted(value) + "\": 1, \"" + encrypted(value) + "\": 2}";
    EXPECT_EQ(refused(ConfigFormat::json, as_key), english_message(errors::EncryptedValueMisplaced{}));
    EXPECT_EQ(refused(ConfigFormat::yaml, "key: |\n  " + encrypted(value) + "\n"),
              english_message(errors::EncryptedValueMisplaced{}));
    EXPECT_EQ(refused(ConfigFormat::text, "a\n" + encrypted(value).substr(0, 60)),
              english_message(errors::EncryptedValueIncomplete{.line = 2}));
    EXPECT_EQ(refused(ConfigFormat::properties, "a=" + encrypted(value).insert(10, "\\\n  ")),
              english_message(errors::EncryptedValueIncomplete{.line = 1}));
    EXPECT_THAT(refused(ConfigFormat::xml, "<a><![CDATA[" + encrypted(value) + "]]></a>"),
                HasReason("encrypted_value_in_cdata"));
  }
  std::string many;
  for (std::size_t i = 0; i <= kMaxEncryptedValuesPerConfig; ++i)
    many += fmt::format("a{}={}\n", i, encrypted("x"));
  EXPECT_THAT(refused(ConfigFormat::properties, many), HasReason("too_many_encrypted_values"));
}

TEST(SealedValues, AreDecryptedLineByLineInALargeDocument) {
  const std::string padding = "#" + std::string(kMaxParsedBytes, ' ') + "\n", token = encrypted(kHard);
  for (const std::string& lines : {"a: " + token + " # b\r\n", "b: {c: 1}\na: &x !!str '" + token + "'\nd: *x\n",
                                   "{\n b: 1,\n a: \"" + token + "\",\n}\n", "b: &b 1\nc: [*b, \"" + token + "\"]\n"}) {
    ASSERT_TRUE(validate_encrypted_values(kKeys, kAddress, ConfigFormat::yaml, padding + lines)) << lines;
    EXPECT_EQ(decrypt_values(kKeys, kAddress, ConfigFormat::yaml, padding + lines),
              padding + decrypt_values(kKeys, kAddress, ConfigFormat::yaml, lines));
  }
  // The rest is not parsed.
  EXPECT_EQ(decrypt_values(kKeys, kAddress, ConfigFormat::yaml, padding + "]\na: " + encrypted("x")),
            padding + "]\na: \"x\"");
  const std::string wrapped = "a: \"b\n  " + token + "\n  c\"\n";
  EXPECT_TRUE(validate_encrypted_values(kKeys, kAddress, ConfigFormat::yaml, wrapped));
  EXPECT_THAT(validate_encrypted_values(kKeys, kAddress, ConfigFormat::yaml, padding + wrapped).error(),
              HasReason("encrypted_value_not_on_one_line"));
}

TEST(SealedValues, AreNotEncryptedAgainAfterTheDeadline) {
  const SystemClock clock;
  const Deadline passed(clock, clock.now() - std::chrono::seconds(1));
  const std::string content = "password: " + encrypted("correct-horse") + "\n";
  const Document same{.format = ConfigFormat::yaml, .content = content};
  EXPECT_EQ(reencrypt_revealed_values(kKeys, kAddress, same, same, PlaintextPolicy::allow, passed).error().code,
            Code::timeout);
  EXPECT_EQ(check_no_plaintext_downgrade(kAddress, same, same, passed).error().code, Code::timeout);
}

TEST(SealedValues, AreBoundToAnApplicationAndEnvironment) {
  const std::string content = "a: 1\npassword: " + encrypted("correct-horse") + "\n";
  for (const ConfigAddress& other : {ConfigAddress{.environment = "prod", .application = "shop"},
                                     ConfigAddress{.environment = "dev", .application = "billing"}}) {
    EXPECT_EQ(decrypt_values(kKeys, other, ConfigFormat::yaml, content), content);
    EXPECT_EQ(validate_encrypted_values(kKeys, other, ConfigFormat::yaml, content).error().message,
              english_message(
                  errors::EncryptedValueOutOfScope{.line = 2, .scope = other.environment + "/" + other.application}));
  }
  EXPECT_TRUE(has_encrypted_values(content));
  EXPECT_FALSE(has_encrypted_values("# write SEALED(…) here, or SEALED(abc)\n"));
}

TEST(SealedValues, HideEqualityAndTheLengthOfShortValues) {
  EXPECT_NE(encrypted("correct-horse"), encrypted("correct-horse"));
  EXPECT_EQ(encrypted("a").size(), encrypted("correct-horse-battery").size());
}

std::string again(ConfigFormat format, const std::string& before, const std::string& content,
                  PlaintextPolicy in_clear = PlaintextPolicy::reject) {
  const auto restored = reencrypt_revealed_values(kKeys, kAddress, {format, before}, {format, content}, in_clear);
  return restored ? *restored : restored.error().message;
}

TEST(SealedValues, AreEncryptedAgainWhenAUserSendsThemInPlainText) {
  const std::string value = encrypted("correct-horse"), pin = encrypted("0123");
  const std::string before = "pool: 1\npassword: " + value + "\npin: " + pin + "\n";
  EXPECT_EQ(again(ConfigFormat::yaml, before, "db:\n    secret:   correct-horse\n    pin: \"0123\"\npool: 2\n"),
            "db:\n    secret:   \"" + value + "\"\n    pin: \"" + pin + "\"\npool: 2\n");
  EXPECT_EQ(again(ConfigFormat::yaml, before, "url: db://shop:correct-horse@db\n"),
            "url: \"db://shop:" + value + "@db\"\n");
  EXPECT_EQ(again(ConfigFormat::json, R"({"a": ")" + value + "\"}", "{\n  \"a\": \"correct-horse\",\n  \"b\": 1\n}"),
            "{\n  \"a\": \"" + value + "\",\n  \"b\": 1\n}");
  EXPECT_EQ(again(ConfigFormat::text, value, "it is correct-horse now"), "it is " + value + " now");
  EXPECT_EQ(again(ConfigFormat::yaml, before, "pool: 2\n"), "pool: 2\n") << "it may go";
  const std::string twice =
      "a:\n  b: " + encrypted("correct-horse") + "\nc:\n  b: " + encrypted("correct-horse") + "\n";
  EXPECT_EQ(again(ConfigFormat::yaml, twice, decrypt_values(kKeys, kAddress, ConfigFormat::yaml, twice)), twice);
}

TEST(SealedValues, WithSeveralLinesDoNotChangeOtherLines) {
  const std::string key = encrypted("-----BEGIN KEY-----\nabc\n-----END KEY-----"), pin = encrypted("0123");
  const std::string before = "user ann;\nkey " + key + ";\npin " + pin + ";\nport 80;\nport 81;\n";
  std::string displayed = decrypt_values(kKeys, kAddress, ConfigFormat::text, before);
  EXPECT_EQ(again(ConfigFormat::text, before, displayed), before);
  EXPECT_EQ(again(ConfigFormat::text, before, displayed + "port 82;\n"), before + "port 82;\n");

  const std::string wrapped = "password = " + encrypted("correct-horse") + "\\\n  -battery\na = 1\nb = 2\n";
  displayed = decrypt_values(kKeys, kAddress, ConfigFormat::properties, wrapped);
  ASSERT_THAT(displayed, testing::EndsWith("correct-horse-battery\na = 1\nb = 2\n"));
  displayed.replace(displayed.find("a = 1"), 5, "a = 5");
  EXPECT_THAT(again(ConfigFormat::properties, wrapped, displayed),
              testing::AllOf(testing::StartsWith("password = SEALED("), testing::EndsWith("-battery\na = 5\nb = 2\n")));
}

TEST(SealedValues, AreNotReplacedWithPlainTextByMistake) {
  const std::string before =
      "users:\n- " + encrypted("correct-horse") + "\n- ann\npassword: " + encrypted("battery") + "\n";
  EXPECT_EQ(again(ConfigFormat::yaml, before, "password: staple\n"),
            english_message(errors::EncryptedValueReplacedByPlain{.key = "password", .scope = "dev/shop"}));
  EXPECT_EQ(again(ConfigFormat::yaml, before, "password: staple\n", PlaintextPolicy::allow), "password: staple\n");
  const std::string other = "password: " + encrypted("staple") + "\n";
  EXPECT_EQ(again(ConfigFormat::yaml, before, other), other);
  const std::string moved =
      again(ConfigFormat::yaml, before, "users:\n- ben\n- correct-horse\n- ann\npassword: battery\n");
  EXPECT_THAT(moved,
              testing::AllOf(testing::HasSubstr("- ben\n- \"SEALED("), testing::HasSubstr("password: \"SEALED(")));
}

// Also by users who cannot see them: whether the plain text is the sealed value makes no difference.
TEST(SealedValues, RemainEncryptedForAllUsers) {
  const std::string value = encrypted("correct-horse"), before = "a: " + value + "\nb: " + value + "\n";
  const auto accepts = [&](const std::string& content, ConfigFormat format = ConfigFormat::yaml) {
    return check_no_plaintext_downgrade(kAddress, {ConfigFormat::yaml, before}, {format, content}).has_value();
  };
  EXPECT_TRUE(accepts(before + "c: 1\n"));
  EXPECT_TRUE(accepts("b: " + value + "\n"));
  EXPECT_TRUE(accepts("a: " + encrypted("battery") + "\nb: " + value + "\n"));
  for (const std::string& plain : {std::string("correct-horse"), std::string("battery")}) {
    EXPECT_FALSE(accepts("a: " + plain + "\nb: " + value + "\n"));
    EXPECT_FALSE(accepts("# a: " + value + "\na: " + plain + "\nb: " + value + "\n"));
    EXPECT_FALSE(accepts("a: " + plain + "\n", ConfigFormat::text));
    EXPECT_FALSE(accepts("a=" + plain + "\n", ConfigFormat::properties));
  }
}

// Drafts can be invalid, and other users read them.
TEST(SealedValues, AreEncryptedAgainInInvalidDocuments) {
  const std::string value = encrypted(kHard);
  const std::string before = "password: " + value + "\npin: " + encrypted("0123") + "\n";
  const std::string displayed = decrypt_values(kKeys, kAddress, ConfigFormat::yaml, before);
  const auto restored = [&](const std::string& content) {
    const Document now{.format = ConfigFormat::text, .content = content};
    return reencrypt_revealed_values(kKeys, kAddress, {ConfigFormat::yaml, before}, now, PlaintextPolicy::allow)
        .value();
  };
  EXPECT_EQ(restored(displayed + "list: [\n"), before + "list: [\n");
  EXPECT_THAT(restored("[" + displayed), testing::StartsWith("[password: \"" + value + "\"\n"));
}

TEST(SealedValues, AreEncryptedAgainInAnotherFormat) {
  const std::string value = encrypted("correct-horse"), before = "a: " + value + "\n";
  const auto restored =
      reencrypt_revealed_values(kKeys, kAddress, {ConfigFormat::yaml, before},
                                {ConfigFormat::properties, "a=correct-horse\n"}, PlaintextPolicy::reject);
  ASSERT_TRUE(restored) << restored.error().message;
  EXPECT_EQ(*restored, "a=" + value + "\n");
}

}  // namespace
}  // namespace cc::encryption
