#include "server/service/checks/client_language.h"

#include <gtest/gtest.h>

#include "documents/lint/parser.h"

namespace cc::service {
namespace {

TEST(ClientLanguage, IsDetectedFromTheUserAgent) {
  EXPECT_EQ(detect_client_language("spring", ""), ClientLanguage::java);
  EXPECT_EQ(detect_client_language("nacos", "Nacos-Java-Client:v3.2.1"), ClientLanguage::java);
  EXPECT_EQ(detect_client_language("config-center", "Java/17.0.15"), ClientLanguage::java);
  EXPECT_EQ(detect_client_language("config-center", "Go-http-client/1.1"), ClientLanguage::go);
  EXPECT_EQ(detect_client_language("config-center", "python-requests/2.32.3"), ClientLanguage::python);
  EXPECT_EQ(detect_client_language("config-center", "Python-urllib/3.11"), ClientLanguage::python);
  EXPECT_EQ(detect_client_language("config-center", "node"), ClientLanguage::node);
  EXPECT_EQ(detect_client_language("config-center", "curl/7.88.1"), ClientLanguage::unknown);
}

TEST(ClientLanguage, HasKnownParsers) {
  for (const ClientLanguage runtime :
       {ClientLanguage::java, ClientLanguage::go, ClientLanguage::python, ClientLanguage::node, ClientLanguage::rust}) {
    EXPECT_FALSE(default_parsers(runtime).empty());
    for (const std::string_view reader : default_parsers(runtime))
      EXPECT_TRUE(lint::resolve_parser(reader)) << reader;
  }
  EXPECT_TRUE(default_parsers(ClientLanguage::unknown).empty());
}

}  // namespace
}  // namespace cc::service
