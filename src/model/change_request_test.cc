#include "model/change_request.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(PartOfAChangeRequest, NamesNoOtherConfig) {
  const ConfigAddress shop{"prod", "shop", "default", "a.yaml"}, mail{"prod", "mail", "default", "a.yaml"};
  ChangeRequest request;
  request.configs = {{.address = shop}, {.address = mail}};
  request.events = {{.user = "li", .action = "comment", .text = "for all", .address = ""},
                    {.user = "li", .action = "comment", .text = "why?", .address = mail.to_string()},
                    {.user = "system", .action = "fail", .text = mail.to_string() + " is invalid", .address = ""}};
  remove_hidden_configs(request, [&](const ConfigAddress& address) { return address == shop; });
  EXPECT_EQ(request.configs.size(), 1u);
  EXPECT_EQ(request.hidden_config_count, 1u);
  ASSERT_EQ(request.events.size(), 2u);
  EXPECT_EQ(request.events[0].text, "for all");
  EXPECT_EQ(request.events[1].text, "");
}

TEST(PartOfAChangeRequest, InAnAuditRecordNamesNoOtherConfig) {
  AuditRecord record;
  record.action = "change_request.fail";
  record.after_json = R"({"configs":["prod/mail/default/a","prod/shop/default/a"],"applications":["mail","shop"],)"
                      R"("why":"prod/mail/default/a is invalid"})";
  restrict_to_application(record, "shop");
  EXPECT_EQ(record.after_json, R"({"configs":["prod/shop/default/a"],"applications":["shop"]})");
}

}  // namespace
}  // namespace cc
