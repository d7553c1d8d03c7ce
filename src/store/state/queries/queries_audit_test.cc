#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class AuditQueries : public StateTest {};

TEST_F(AuditQueries, FilterByUserActionTargetResultAndTime) {
  auto command = commands.publish("dev/shop/default/a.txt", "1", "text");
  command.set_actor("li");
  run_ok(command);
  const Timestamp then{std::chrono::milliseconds(command.time_ms())};
  run_ok(commands.publish("dev/mail/default/a.txt", "1", "text"));
  run(commands.delete_config("dev/mail/default/none.txt"));

  EXPECT_THAT(audit_records({.actor = "li", .action = "config.publish"}), SizeIs(1));
  EXPECT_THAT(audit_records({.action = "config.publish"}), SizeIs(2));
  EXPECT_THAT(audit_records({.target = "dev/mail/default/"}), SizeIs(2));
  EXPECT_THAT(audit_records({.target = "dev/mail/%"}), IsEmpty());
  EXPECT_THAT(audit_records({.target = "dev/mail"}), SizeIs(3)) << "its cluster, too";
  EXPECT_THAT(audit_records({.target = "dev/mai"}), IsEmpty()) << "another application";
  EXPECT_THAT(audit_records({.target = "dev/mail/default/no"}), SizeIs(1)) << "the beginning of a name";
  EXPECT_THAT(audit_records({.outcome = "not_found"}), SizeIs(1));
  EXPECT_THAT(audit_records({.action = "config.publish", .start_time = then + std::chrono::milliseconds(1)}),
              SizeIs(1));
  EXPECT_THAT(audit_records({.action = "config.publish", .start_time = then}), SizeIs(2));
  EXPECT_THAT(audit_records({.action = "config.publish", .end_time = then}), IsEmpty());
}

TEST_F(AuditQueries, ReturnPagesLatestFirst) {
  for (int i = 0; i < 7; ++i)
    apply(commands.publish("dev/shop/default/a.txt", std::to_string(i), "text"));
  commit();
  std::vector<Revision> revisions;
  PageRequest page{.limit = 3};
  do {
    const auto got = queries.list_audit_records({.action = "config.publish"}, page).value();
    for (const auto& item : got.items)
      revisions.push_back(item.revision);
    page.cursor = got.next_cursor;
  } while (!page.cursor.empty());
  EXPECT_THAT(revisions, ElementsAre(8, 7, 6, 5, 4, 3, 2));
}

TEST_F(AuditQueries, CombineChangesAndAttemptsInOneOrder) {
  for (int i = 0; i < 4; ++i) {
    run_ok(commands.publish("dev/shop/default/a.txt", std::to_string(i), "text"));
    run(commands.delete_config("dev/shop/default/none.txt"));
  }
  std::vector<std::uint64_t> ids;
  std::vector<std::string> outcomes;
  PageRequest page{.limit = 3};
  do {
    const auto got = queries.list_audit_records({.target = "dev/shop/default/"}, page).value();
    for (const auto& item : got.items) {
      ids.push_back(item.id);
      outcomes.push_back(item.outcome);
    }
    page.cursor = got.next_cursor;
  } while (!page.cursor.empty());
  EXPECT_THAT(outcomes,
              ElementsAre("not_found", "done", "not_found", "done", "not_found", "done", "not_found", "done"));
  EXPECT_TRUE(std::ranges::is_sorted(ids, std::ranges::greater_equal{}));
}

}  // namespace
}  // namespace cc::state
