#include "documents/search/plaintext_secrets.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

std::vector<std::size_t> secret_lines(ConfigFormat format, std::string_view content) {
  std::vector<std::size_t> lines;
  for (const TextMatch& match : find_plaintext_secrets(format, content)) {
    EXPECT_EQ(match.text, "");
    EXPECT_FALSE(match.key.contains("hunter2"));
    lines.push_back(match.line);
  }
  return lines;
}

TEST(PlainSecrets, AreFoundInAllFormats) {
  for (const auto& [format, content] : std::initializer_list<std::pair<ConfigFormat, const char*>>{
           {ConfigFormat::properties, "a=1\ndb.password=hunter2\n"},
           {ConfigFormat::properties, "a=1\ndb.password=${DB_PASSWORD:hunter2}\n"},
           {ConfigFormat::yaml, "a: 1\nurl: postgres://shop:hunter2@db/shop\n"},
           {ConfigFormat::yaml, "a: 1\nDataSource: root:hunter2@tcp(db:3306)/shop\n"},
           {ConfigFormat::yaml, "env:\n- {name: DB_PASSWORD, value: hunter2}\n"},
           {ConfigFormat::yaml, "a: 1\ntls: \"-----BEGIN PRIVATE KEY-----\\nMIIE\"\n"},
           {ConfigFormat::yaml, "env:\n- {value: hunter2, name: DB_PASSWORD}\n"},
           {ConfigFormat::yaml, "a: 1\npassword: '!hunter2'\n"},
           {ConfigFormat::yaml, "a: 1\npassword: !!str hunter2\n"},
           {ConfigFormat::properties, "a=1\npassword=!hunter2\n"},
           {ConfigFormat::yaml, "a: 1\nargs: [--password, hunter2]\n"},
           {ConfigFormat::yaml, "kind: Secret\nstringData: {admin: hunter2}\n"},
           {ConfigFormat::yaml, "kind: Secret\nstringData: {password: hunter2}\n"},
           {ConfigFormat::yaml, "aws:\n  credentials: {secret-key: hunter2}\n"},
           {ConfigFormat::yaml, "a: 1\nfile: \"title: {{ .Name }}\\npassword: hunter2\"\n"},
           {ConfigFormat::properties, "a=1\nb={\"db\":{\"password\":\"hunter2\"}}\n"},
           {ConfigFormat::properties, "a=1\nb=postgres://shop:hunter2@${HOST}/shop\n"},
           {ConfigFormat::properties, "a=1\nb=jdbc:mysql://${HOST}/shop?password=hunter2\n"},
           {ConfigFormat::properties, "a=1\nb=jdbc:oracle:thin:shop/hunter2@db:1521/shop\n"},
           {ConfigFormat::properties, "a=1\npassword=$2hunter2\n"},
           {ConfigFormat::properties, "a=1\njaas=PlainLoginModule required username=\"shop\" password=\"hunter2\";\n"},
           {ConfigFormat::properties, "a=1\nldap.bindpw=hunter2\n"},
           {ConfigFormat::properties, "a=1\naws.secretKey=/x9Fq2LmA7vB3nR8tYw1Zk+hunter2\n"},
           {ConfigFormat::properties, "a=1\njwt.secret=my-secret\n"},
           {ConfigFormat::properties, "a=1\ngithub.clientSecret=my-secret\n"},
           {ConfigFormat::properties, "a=1\nopts=-Dkey=/etc/key -Ddb.password=hunter2\n"},
           {ConfigFormat::properties, "a=1\nsmtp.auth=shop:hunter2\n"},
           {ConfigFormat::yaml, "tokens:\n  ghp_hunter2abcdefghijklmnop: lilei\n"},
           {ConfigFormat::json, "{\n\"apiKey\": \"hunter2\"}"},
           {ConfigFormat::toml, "[redis]\npass = \"hunter2\"\n"},
           {ConfigFormat::xml, "<db>\n<password>hunter2</password></db>"},
           {ConfigFormat::xml, "<db>\n<property name=\"password\" value=\"hunter2\"/></db>"},
           {ConfigFormat::text, "A=1\nexport DB_PASSWORD=hunter2\n"},
           {ConfigFormat::text, "\nproxy_set_header Authorization \"Bearer hunter2\";\n"},
           {ConfigFormat::text, "\nfastcgi_param  DB_PASSWORD  hunter2;\n"},
           {ConfigFormat::text, "\nSetEnv DB_PASSWORD hunter2\n"},
           {ConfigFormat::text, "\nENV DB_PASSWORD hunter2\n"},
           {ConfigFormat::text, "\nset $api_token 'hunter2';\n"},
           {ConfigFormat::text, "\nhttp-request set-header X-Api-Key hunter2\n"},
           {ConfigFormat::text, "\nRequestHeader set Authorization \"Basic hunter2\"\n"},
           {ConfigFormat::text, "\nstats auth admin:hunter2\n"},
           {ConfigFormat::text, "\nmore_set_headers 'Authorization: Bearer hunter2hunter2';\n"},
           {ConfigFormat::yaml, "a: 1\nfile: \"listen 80;\\n  fastcgi_param DB_PASSWORD hunter2;\"\n"},
           {ConfigFormat::text, "\namqp://shop:hunter2@mq/\n"},
           {ConfigFormat::text,
            "\n-----BEGIN RSA PRIVATE KEY-----\nMIIEa1B2c3D4e5F6g7H8i9J0kL==\n-----END RSA PRIVATE KEY-----\n"}})
    EXPECT_EQ(secret_lines(format, content), std::vector<std::size_t>{2}) << content;
}

TEST(PlainSecrets, AreNotPlaceholdersOrPublicValues) {
  for (const char* line : {"password=", "password=${DB_PASSWORD}", "password=${DB_PASSWORD:}", "password=$DB_PASSWORD",
                           "password=SEALED(abc)", "password=<your password>", "password=***", "tls.key=/etc/tls.key",
                           "auth.existingSecret=shop", "tls.ca=-----BEGIN CERTIFICATE-----", "Etcd.Key=user.rpc",
                           "url=postgres://shop@db/shop", "max-tokens=4096", "url=postgres://shop:${PASSWORD}@db/shop",
                           "imagePullSecrets[0]=registry", "password=$2a$10$abc"})
    EXPECT_TRUE(find_plaintext_secrets(ConfigFormat::properties, line).empty()) << line;
}

TEST(PlainSecrets, AreNotNamesOfSecretsOrReferences) {
  for (const char* line : {"tlsSecret: my-tls",
                           "password: !secret db_password",
                           R"(script: "set -e\nPGPASSWORD=$PW psql")",
                           "configFromSecret: prometheus",
                           "grafanaSecret: grafana-admin",
                           "privateKeySecret: my-secret",
                           "caCerts: {secret: ca}",
                           "existingSecret: {key: password}",
                           "keyPasswordSecretKey: key-password",
                           "secretKey: thanos.yaml",
                           "secrets: [db-password]",
                           "data: [{secretKey: password, remoteRef: {key: shop}}]",
                           "credentials: {username: shop}",
                           "password: vault:shop/db#password",
                           "password: op://shop/db/password",
                           "password: '@db.password@'",
                           "password: ((db-password))",
                           "password: '%DB_PASSWORD%'",
                           "password: '{bcrypt}$2a$10$abc'",
                           "htpasswd: shop:$2y$10$abc",
                           "secret: 1f7d********629e",
                           "env: [DB_PASSWORD=$DB_PASSWORD, TLS_KEY=/etc/tls.key]",
                           "password: Enter your password",
                           "password: 请输入密码",
                           "checksum/config: 4ed1a48b2c3d4e5f6a7b8c9d0e1f2a3b",
                           "uid: 5f2b8c9d1e3a4b6c7d8e9f0a",
                           R"(file: "a: 1\npassword: {{ print \"{{ A }}\" | quote }}")",
                           R"(file: "[a]\nssl_key=/certs/{{ .Name }}")"})
    EXPECT_TRUE(find_plaintext_secrets(ConfigFormat::yaml, line).empty()) << line;
}

}  // namespace
}  // namespace cc
