#include "model/change_request.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(PartOfAChangeRequest, NamesNoOtherConfig) {
  const ConfigKey shop{"prod", "shop", "default", "a.yaml"}, mail{"prod", "mail", "default", "a.yaml"};
  ChangeRequest request;
  request.configs = {{.key = shop}, {.key = mail}};
  request.events = {{.user = "li", .what = "comment", .text = "for all", .key = ""},
                    {.user = "li", .what = "comment", .text = "why?", .key = mail.to_string()},
                    {.user = "system", .what = "fail", .text = mail.to_string() + " is invalid", .key = ""}};
  keep_visible_part(request, [&](const ConfigKey& key) { return key == shop; });
  EXPECT_EQ(request.configs.size(), 1u);
  EXPECT_EQ(request.other_configs, 1u);
  ASSERT_EQ(request.events.size(), 2u);
  EXPECT_EQ(request.events[0].text, "for all");
  EXPECT_EQ(request.events[1].text, "");
}

TEST(PartOfAChangeRequest, InAnAuditRecordNamesNoOtherConfig) {
  AuditRecord record;
  record.action = "change_request.fail";
  record.after = R"({"configs":["prod/mail/default/a","prod/shop/default/a"],"applications":["mail","shop"],)"
                 R"("why":"prod/mail/default/a is invalid"})";
  keep_part_of_application(record, "shop");
  EXPECT_EQ(record.after, R"({"configs":["prod/shop/default/a"],"applications":["shop"]})");
}

}  // namespace
}  // namespace cc
