#include "monitoring/runbooks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::monitoring {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(Runbooks, AreFoundByTheNameOfTheAlert) {
  EXPECT_EQ(runbook_path("HostDown"), "/docs/runbooks.html#hostdown");
  EXPECT_EQ(runbook_path("NoLeader"), "/docs/runbooks.html#configcenternoleader");
  EXPECT_EQ(runbook_path("ShopSlow"), "");
}

TEST(Runbooks, AreOnePageWithoutMarkdown) {
  const std::string page = render_runbooks_page();
  EXPECT_THAT(page, HasSubstr("<h2 id=\"hostdown\">HostDown</h2>"));
  EXPECT_THAT(page, HasSubstr("<a href=\"#hostdown\">HostDown</a>"));
  EXPECT_THAT(page, HasSubstr("<pre>config-center "));
  for (const char* markdown : {"`", "](", "**", "<p>#", "<p>|"})
    EXPECT_THAT(page, Not(HasSubstr(markdown)));
}

}  // namespace
}  // namespace cc::monitoring
