#include "store/encryption/keyring.h"

#include <gmock/gmock.h>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "store/encryption/inline_values.h"

namespace cc::encryption {
namespace {

using testing::HasSubstr;
using testing::Not;

const std::vector<std::string> kOld{"an encryption key that is long enough"}, kNew{"another encryption key, also long"};
constexpr std::string_view kConfig = "dev/shop/default/passwords.properties";

TEST(Keyring, RoundTripsContentWithItsChecksums) {
  const Keyring keyring = Keyring::generate();
  for (const std::string& content : {std::string(), std::string("password=x\n"), std::string(100'000, 'x')}) {
    const std::string encrypted = keyring.encrypt(kConfig, content);
    EXPECT_TRUE(is_encrypted(encrypted));
    const auto opened = keyring.decrypt(kConfig, encrypted);
    ASSERT_TRUE(opened) << opened.error().message;
    EXPECT_EQ(opened->content, content);
    EXPECT_EQ(opened->md5, md5_hex(content));
    EXPECT_EQ(opened->sha256, sha256_hex(content));
  }
}

TEST(Keyring, HidesContentAndLength) {
  const Keyring keyring = Keyring::generate();
  EXPECT_THAT(keyring.encrypt(kConfig, "password=horse"), Not(HasSubstr("horse")));
  EXPECT_EQ(keyring.encrypt(kConfig, "a").size(), keyring.encrypt(kConfig, std::string(150, 'b')).size());
}

TEST(Keyring, EncryptsEqualContentEquallyWithinOneConfig) {
  const Keyring keyring = Keyring::generate();
  EXPECT_EQ(keyring.encrypt(kConfig, "x"), keyring.encrypt(kConfig, "x"));
  EXPECT_NE(keyring.encrypt(kConfig, "x"), keyring.encrypt("dev/shop/default/b", "x"));
  EXPECT_NE(keyring.encrypt(kConfig, "x"), Keyring::generate().encrypt(kConfig, "x"));
}

TEST(Keyring, RejectsBytesOfAnotherConfigAndChangedBytes) {
  const Keyring keyring = Keyring::generate();
  const std::string encrypted = keyring.encrypt(kConfig, "password=x");
  EXPECT_EQ(keyring.decrypt("dev/shop/default/b", encrypted).error().code, Code::corruption);
  for (const std::size_t at : {std::size_t(5), std::size_t(10), encrypted.size() / 2, encrypted.size() - 1}) {
    std::string changed = encrypted;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_FALSE(keyring.decrypt(kConfig, changed)) << at;
  }
  for (const std::size_t size : {std::size_t(5), std::size_t(20), std::size_t(40), encrypted.size() - 1})
    EXPECT_FALSE(keyring.decrypt(kConfig, encrypted.substr(0, size))) << size;
}

TEST(Keyring, CanBeUnwrappedWithEachEncryptionKey) {
  const Keyring keyring = Keyring::generate();
  const std::string encrypted = keyring.encrypt(kConfig, "x");
  const std::string wrapped = keyring.wrap(std::vector{kOld.front(), kNew.front()});
  EXPECT_FALSE(is_wrapped_only_by(wrapped, kNew.front()));
  EXPECT_TRUE(is_wrapped_only_by(keyring.wrap(kNew), kNew.front()));
  for (const auto& keys : {kOld, kNew}) {
    const auto unwrapped = Keyring::unwrap(wrapped, keys);
    ASSERT_TRUE(unwrapped);
    EXPECT_EQ(unwrapped->decrypt(kConfig, encrypted)->content, "x");
  }
}

TEST(Keyring, NamesTheSettingOfAWrongEncryptionKey) {
  const std::string wrapped = Keyring::generate().wrap(kOld);
  EXPECT_TRUE(can_unwrap_keyring(wrapped, kOld.front()));
  EXPECT_FALSE(can_unwrap_keyring(wrapped, kNew.front()));
  const auto refused = Keyring::unwrap(wrapped, kNew);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("security.encryption_key"));
  EXPECT_EQ(Keyring::unwrap("nonsense", kOld).error().code, Code::corruption);
  EXPECT_EQ(Keyring::unwrap(wrapped.substr(0, 30), kOld).error().code, Code::corruption);
}

TEST(Keyring, DecryptsOldContentAfterARotation) {
  const Keyring before = Keyring::generate(), after = before.with_new_key();
  EXPECT_EQ(after.decrypt(kConfig, before.encrypt(kConfig, "x"))->content, "x");
  EXPECT_FALSE(before.decrypt(kConfig, after.encrypt(kConfig, "x")));
}

TEST(Keyring, GivesAnObserverOnlyTheDataKeysOfItsEnvironments) {
  const Keyring voters = Keyring::generate().with_observer_grants(
      {{.node_id = "some",
        .public_key = derive_public_key("key of some"),
        .environments = {"dev", std::string(kVotersOnlyKeyScope)}},
       {.node_id = "all", .public_key = derive_public_key("key of all"), .environments = {"*"}},
       {.node_id = "hostile", .public_key = std::string(64, '0'), .environments = {"*"}}});
  const std::string wrapped = voters.wrap(kOld);
  EXPECT_FALSE(Keyring::unwrap(wrapped, std::vector<std::string>{"key of all"}));
  EXPECT_EQ(Keyring::unwrap(wrapped, kOld)->observer_grants(), voters.observer_grants());
  const auto can_decrypt = [&](std::string_view key, const std::string& context) {
    return Keyring::unwrap_for_observer(wrapped, key).decrypt(context, voters.encrypt(context, "x")).has_value();
  };
  for (const std::string& context : {std::string(kConfig), access_key_encryption_context("ck_1", "dev", true)}) {
    EXPECT_TRUE(can_decrypt("key of some", context) && can_decrypt("key of all", context)) << context;
    EXPECT_FALSE(can_decrypt("key of a stranger", context)) << context;
  }
  for (const std::string& context :
       {std::string("prod/shop/default/a"), access_key_encryption_context("ck_1", "", true)})
    EXPECT_TRUE(!can_decrypt("key of some", context) && can_decrypt("key of all", context)) << context;
  for (const std::string& context :
       {password_encryption_context("admin"), access_key_encryption_context("ck_1", "dev", false),
        receiver_encryption_context("chat", "address"), std::string(kGuardEncryptionContext)})
    EXPECT_FALSE(can_decrypt("key of some", context) || can_decrypt("key of all", context)) << context;
  EXPECT_FALSE(Keyring::unwrap_for_observer(wrapped, "key of some")
                   .decrypt_value("prod/shop", voters.encrypt_value("prod/shop", "x")));
}

TEST(Keyring, RenewsContentsAndTheirValuesSoThatTheOldKeyCanGo) {
  const Keyring before = Keyring::generate(), both = before.with_new_key(), after = both.without_old_keys();
  const ConfigAddress address{.environment = "dev", .application = "shop", .cluster = "default", .name = "a"};
  const std::string document = "password=" + encrypt_value(before, address, "horse");
  const auto renewed = [&](const std::string& bytes) {
    return both
        .reencrypt({.kind = {}, .key = "", .name = "", .encryption_context = std::string(kConfig), .bytes = bytes})
        .value();
  };
  const std::string plain = renewed(document).value(), secret = renewed(before.encrypt(kConfig, document)).value();
  EXPECT_EQ(decrypt_values(after, address, ConfigFormat::text, plain), "password=horse");
  EXPECT_EQ(decrypt_values(after, address, ConfigFormat::text, document), document);
  EXPECT_EQ(plain.size(), document.size());
  EXPECT_EQ(after.decrypt(kConfig, secret)->content, plain) << "equal documents stay equal";
  EXPECT_FALSE(renewed(plain) || renewed(secret) || renewed("password=horse"));
  EXPECT_TRUE(after.has_retired_keys() && !both.has_retired_keys());
}

// A restore without a comparison has lost a key, and a later rotation has created another one.
TEST(Keyring, GivesKeysOfSeparateRotationsDifferentIds) {
  const Keyring backup = Keyring::generate(), lost = backup.with_new_key(), later = backup.with_new_key();
  EXPECT_THAT(later.decrypt(kConfig, lost.encrypt(kConfig, "x")).error(), HasReason("ciphertext_key_missing"));
  const Keyring both = later.merged_with(lost);
  EXPECT_EQ(both.key_count(), 3u);
  EXPECT_EQ(both.decrypt(kConfig, lost.encrypt(kConfig, "x"))->content, "x");
  EXPECT_EQ(both.encrypt(kConfig, "x"), later.encrypt(kConfig, "x"));
}

TEST(Keyring, DecryptsOnlyEncryptedReleasesAndDrafts) {
  const Keyring keyring = Keyring::generate();
  const auto plain = std::make_shared<Release>();
  plain->address_text = kConfig;
  plain->content = "x";
  EXPECT_EQ(decrypt_release(nullptr, plain).value(), plain);
  const auto encrypted = std::make_shared<Release>(*plain);
  encrypted->content = keyring.encrypt(kConfig, "x");
  EXPECT_EQ(decrypt_release(&keyring, encrypted).value()->content.unchecked_bytes(), "x");
  EXPECT_EQ(decrypt_release(&keyring, encrypted).value()->md5, md5_hex("x"));
  EXPECT_FALSE(decrypt_release(nullptr, encrypted));
  EXPECT_EQ(decrypt_draft(&keyring, {.address = std::string(kConfig), .content = keyring.encrypt(kConfig, "abc")})
                ->size_bytes,
            3u);
}

}  // namespace
}  // namespace cc::encryption
