#include "documents/keys/plain_secrets.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

std::vector<std::size_t> lines_of_secrets(Format format, std::string_view content) {
  std::vector<std::size_t> lines;
  for (const TextMatch& match : plain_secrets_in(format, content)) {
    EXPECT_EQ(match.text, "");
    EXPECT_FALSE(match.key.contains("hunter2"));
    lines.push_back(match.line);
  }
  return lines;
}

TEST(PlainSecrets, AreFoundInAllFormats) {
  for (const auto& [format, content] : std::initializer_list<std::pair<Format, const char*>>{
           {Format::properties, "a=1\ndb.password=hunter2\n"},
           {Format::properties, "a=1\ndb.password=${DB_PASSWORD:hunter2}\n"},
           {Format::yaml, "a: 1\nurl: postgres://shop:hunter2@db/shop\n"},
           {Format::yaml, "a: 1\nDataSource: root:hunter2@tcp(db:3306)/shop\n"},
           {Format::yaml, "env:\n- {name: DB_PASSWORD, value: hunter2}\n"},
           {Format::yaml, "a: 1\ntls: \"-----BEGIN PRIVATE KEY-----\\nMIIE\"\n"},
           {Format::yaml, "env:\n- {value: hunter2, name: DB_PASSWORD}\n"},
           {Format::yaml, "a: 1\nargs: [--password, hunter2]\n"},
           {Format::yaml, "kind: Secret\nstringData: {admin: hunter2}\n"},
           {Format::yaml, "a: 1\nfile: \"title: {{ .Name }}\\npassword: hunter2\"\n"},
           {Format::properties, "a=1\nb={\"db\":{\"password\":\"hunter2\"}}\n"},
           {Format::properties, "a=1\nb=postgres://shop:hunter2@${HOST}/shop\n"},
           {Format::properties, "a=1\nb=jdbc:mysql://${HOST}/shop?password=hunter2\n"},
           {Format::properties, "a=1\nb=jdbc:oracle:thin:shop/hunter2@db:1521/shop\n"},
           {Format::properties, "a=1\npassword=$2hunter2\n"},
           {Format::json, "{\n\"apiKey\": \"hunter2\"}"},
           {Format::toml, "[redis]\npass = \"hunter2\"\n"},
           {Format::xml, "<db>\n<password>hunter2</password></db>"},
           {Format::xml, "<db>\n<property name=\"password\" value=\"hunter2\"/></db>"},
           {Format::text, "A=1\nexport DB_PASSWORD=hunter2\n"},
           {Format::text, "\namqp://shop:hunter2@mq/\n"},
           {Format::text,
            "\n-----BEGIN RSA PRIVATE KEY-----\nMIIEa1B2c3D4e5F6g7H8i9J0kL==\n-----END RSA PRIVATE KEY-----\n"}})
    EXPECT_EQ(lines_of_secrets(format, content), std::vector<std::size_t>{2}) << content;
}

TEST(PlainSecrets, AreNotPlaceholdersOrPublicValues) {
  for (const char* line : {"password=", "password=${DB_PASSWORD}", "password=${DB_PASSWORD:}", "password=$DB_PASSWORD",
                           "password=SEALED(abc)", "password=<your password>", "password=***", "tls.key=/etc/tls.key",
                           "auth.existingSecret=shop", "tls.ca=-----BEGIN CERTIFICATE-----", "Etcd.Key=user.rpc",
                           "url=postgres://shop@db/shop", "max-tokens=4096", "url=postgres://shop:${PASSWORD}@db/shop",
                           "imagePullSecrets[0]=registry", "password=$2a$10$abc"})
    EXPECT_TRUE(plain_secrets_in(Format::properties, line).empty()) << line;
}

}  // namespace
}  // namespace cc
