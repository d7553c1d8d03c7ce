#include "agent/template.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::agent {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

const FlatKeyValues kShop = {{"server.port", "8080"},    {"server.name", "a & b"}, {"ratio", "1.50"},
                             {"hosts[0]", "one"},        {"hosts[1]", "two"},      {"nodes[0].host", "n1"},
                             {"nodes[0].port", "1"},     {"nodes[1].host", "n2"},  {"nodes[1].port", "2"},
                             {"debug", "false"},         {"cache", "true"},        {"logging.level.root", "info"},
                             {"logging.level.org.x", ""}};

std::string render_text(std::string_view text) {
  const auto out = render_template(text, kShop, {{"dev/shop/default/motd.txt", "hello {{x}}"}});
  return out ? *out : "error: " + out.error().message;
}

TEST(Template, InsertsValuesUnchanged) {
  EXPECT_EQ(render_text("listen {{server.port}};\nname {{ server.name }};\n"), "listen 8080;\nname a & b;\n");
  EXPECT_EQ(render_text("{{ratio}} {{{server.name}}}"), "1.50 a & b");
}

TEST(Template, RepeatsSectionsForLists) {
  EXPECT_EQ(render_text("{{#hosts}}\nserver {{.}};\n{{/hosts}}\n"), "server one;\nserver two;\n");
  EXPECT_EQ(render_text("{{#nodes}}{{host}}:{{port}} {{server.port}},{{/nodes}}"), "n1:1 8080,n2:2 8080,");
}

TEST(Template, UsesSectionsAsConditions) {
  EXPECT_EQ(render_text("{{#cache}}on{{/cache}}{{^cache}}off{{/cache}}"), "on");
  EXPECT_EQ(render_text("{{#debug}}on{{/debug}}{{^debug}}off{{/debug}} {{debug}}"), "off false");
  EXPECT_EQ(render_template("{{#tls}}on{{/tls}}{{^tls}}is {{tls}}{{/tls}}", {{"tls", "Off"}}, {}), "is Off");
}

TEST(Template, RejectsSectionsOfMissingNames) {
  EXPECT_THAT(render_text("{{#hots}}{{.}}{{/hots}}"),
              AllOf(HasReason("template_section_not_found", {{"name", "hots"}}), HasSubstr("{{#hots?}}")));
  EXPECT_THAT(render_text("{{^cahce}}off{{/cahce}}"), HasReason("template_section_not_found", {{"name", "cahce"}}));
  EXPECT_THAT(render_text("{{#loging.*}}{{key}}{{/loging.*}}"),
              HasReason("template_section_not_found", {{"name", "loging.*"}}));
}

TEST(Template, SkipsOptionalSectionsOfMissingNames) {
  EXPECT_EQ(render_text("{{# unknown? }}on{{/ unknown? }}{{^unknown?}}off{{/unknown?}}"), "off");
  EXPECT_EQ(render_text("{{#hosts?}}{{.}} {{/hosts?}}{{#unknown.*?}}{{key}}{{/unknown.*?}}"), "one two ");
}

TEST(Template, RepeatsSectionsForKeys) {
  EXPECT_EQ(render_text("{{#logging.level.*}}\n{{key}}={{value}} {{variable}}\n{{/logging.level.*}}\n"),
            "root=info LOGGING_LEVEL_ROOT\norg.x= LOGGING_LEVEL_ORG_X\n");
}

TEST(Template, InsertsWholeConfigs) {
  EXPECT_EQ(render_text("{{dev/shop/default/motd.txt}}!"), "hello {{x}}!");
}

TEST(Template, RejectsMissingNames) {
  EXPECT_THAT(render_text("{{server.prot}} {{user}}"),
              AllOf(HasReason("template_key_not_found", {{"name", "server.prot"}}),
                    HasReason("template_key_not_found", {{"name", "user"}})));
  EXPECT_THAT(render_text("{{hosts}}"), HasSubstr("use {{#hosts}}"));
  EXPECT_THAT(render_text("{{> other}}"), HasReason("template_partial"));
}

TEST(Template, ReportsTheLineOfAnError) {
  EXPECT_EQ(render_text("a\n{{#hosts}}\n"), "error: line 2: Unclosed section \"hosts\"");
  EXPECT_EQ(render_text("a\nb\n{{server.port"), "error: line 3: Unclosed tag");
  EXPECT_THAT(render_text("{{"), HasSubstr("error"));
  EXPECT_THAT(render_text("{{/hosts}}"), HasSubstr("line 1: Unopened section \"hosts\""));
}

}  // namespace
}  // namespace cc::agent
