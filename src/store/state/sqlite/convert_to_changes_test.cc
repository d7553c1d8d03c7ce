// tests/test_released_data.py restores a real backup of 1.1.0. These rows add what that lacks.
#include "store/state/sqlite/convert_to_changes.h"

#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include "model/changes/overlay.h"
#include "store/proto/legacy_change_request.pb.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::SizeIs;

class ConversionToChanges : public testing::Test {
 protected:
  // Revision 1 has published a.yaml of shop and of cart.
  ConversionToChanges() {
    EXPECT_TRUE(migrate_schema(*db, file, kLatestCommandVersion, schema_migrations().first(kChangesSchemaVersion - 1)));
    db->execute_script("UPDATE position SET revision = 9");
    for (std::uint64_t id = 1; const std::string application : {"shop", "cart"}) {
      db->execute("INSERT INTO config VALUES (?1, ?2, 1, 0, ?2, 1, 0)", address_of(application), id);
      db->execute(
          "INSERT INTO release (id, config, version, revision, deleted, format, secret, md5, sha256, author, comment, "
          "time, size, content) VALUES (?1, ?1, 1, 1, 0, 'yaml', 0, '', ?2, 'li', '', 0, 4, CAST('a: 1' AS BLOB))",
          id, sha256_hex("a: 1"));
      db->execute(
          "INSERT INTO change_log VALUES (1, ?1, 'prod', ?2, 0, 'li', 'config.publish', '', 0, ?1, 1, '', '', "
          "0, 'first', '', '', 0)",
          id++, application);
    }
  }
  static std::string address_of(const std::string& application) { return "prod/" + application + "/default/a.yaml"; }

  // Request 7 is approved and scheduled, edits both configs, and has a comment on that of shop.
  void add_request() {
    std::string text = R"(title: "t" authors: "li" approvals: "wang" scheduled_by: "wang")";
    for (const std::string application : {"cart", "shop"}) {
      text += fmt::format(R"( items {{ address {{ environment: "prod" application: "{}" cluster: "default" )"
                          R"(name: "a.yaml" }} format: "yaml" base_release: 1 base_revision: 1 author: "li" }})",
                          application);
      db->execute("INSERT INTO change_content VALUES (7, ?, CAST('a: 2' AS BLOB))", address_of(application));
    }
    legacy::ChangeRequest body;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &body));
    db->execute("INSERT INTO change_request VALUES (7, 'prod', 'open', 'li', 0, 0, 2, 5000, ?, 'li')",
                Blob{body.SerializeAsString()});
    legacy::Event comment;
    comment.set_kind("comment");
    comment.set_address(address_of("shop"));
    db->execute("INSERT INTO change_event VALUES (7, 1, 'comment', ?)", Blob{comment.SerializeAsString()});
  }
  void add_gray_release(const std::string& rule, const std::string& steps, std::uint64_t request) {
    db->execute(
        "INSERT INTO gray_release (key, name, number, revision, content_revision, base_version, rule, steps, due, "
        "held, "
        "problem, format, secret, md5, sha256, author, comment, started, size, content, change_request, reviewed, "
        "content_id, steps_by) VALUES (?, 'beta', 3, 5, 4, 1, ?, ?, 8000, 0, '', 'yaml', 0, '', ?, 'li', '', 0, 4, "
        "CAST('a: 2' AS BLOB), ?, 2, 4, 'wang')",
        address_of("shop"), rule, steps, sha256_hex("a: 2"), request);
  }
  void convert() {
    db.reset();
    state = State::open(file).value();
    EXPECT_EQ(state->applied_position().revision, 9u);
  }
  ChangeDetails change(ChangeNumber number) const {
    return Queries(file).get_change(number, {}, [](const auto&...) { return true; }).value();
  }

  TempDirectory directory;
  Path file = directory.path() / "state.db";
  std::unique_ptr<Database> db = std::make_unique<Database>(file, Database::OpenMode::write);
  std::unique_ptr<State> state;
};

TEST_F(ConversionToChanges, SplitsARequestByApplicationAndNumbersTheHistoryAfterIt) {
  add_request();
  convert();
  for (const ChangeDetails& open : {change(7), change(8)}) {
    EXPECT_EQ(open.publisher, "wang");
    EXPECT_EQ(open.publish_at, from_unix_ms(5000));
    EXPECT_THAT(open.edits, ElementsAre(Field(&Edit::content, "a: 2")));
    EXPECT_THAT(open.ignored_approvals, ElementsAre("wang")) << "there is no such user";
    EXPECT_THAT(open.events, SizeIs(open.application == "shop" ? 1 : 0));
  }
  EXPECT_EQ(change(7).application, "cart");
  EXPECT_EQ(change(9).state, ChangeState::published);
  EXPECT_EQ(change(9).title, "first");
  EXPECT_EQ(Queries(file).get_release(make_address(address_of("cart")), 1).value()->change_number, 10u);
}

TEST_F(ConversionToChanges, ContinuesTheGrayReleaseOfARequestForTheSameInstances) {
  add_request();
  add_gray_release(R"({"labels":[],"addresses":[],"slots":[0,2000],"group":7})",
                   R"({"instances":0,"shares":[10000],"passed":[500],"every_ms":60000,"promote":true,)"
                   R"("webhook":"https://guard.example","sealed_guard":"abc","abandon":true})",
                   7);
  convert();
  const ChangeDetails running = change(8);
  EXPECT_EQ(running.state, ChangeState::rolling_out);
  EXPECT_EQ(running.audience, (Audience{.slots = {{0, 2000}}, .seed = "change-request/7"}));
  EXPECT_THAT(running.steps.value().shares, ElementsAre(500, 2000, kSlotCount));
  EXPECT_THAT(running.steps->guards,
              ElementsAre(Guard{
                  .webhook_url = "https://guard.example", .encrypted_credentials = "abc", .stop_on_failure = true}));
  EXPECT_EQ(running.step_due_at, from_unix_ms(8000));
  std::vector<ChangeNumber> served;
  ASSERT_TRUE(state->open_release_reader().value()->read_all([&](Release& release, std::string_view) {
    if (release.overlay) served = release.overlay->changes();
    return Result<>();
  }));
  EXPECT_THAT(served, ElementsAre(8));
}

TEST_F(ConversionToChanges, KeepsTheContentsThatAGrayReleaseHad) {
  const std::string rule = R"({"labels":["blue"],"addresses":[],"slots":[0,10000]})";
  add_gray_release(rule, "", 0);
  db->execute("INSERT INTO gray_period VALUES (?, 'beta', 3, 0, 3, 3, ?, 4, 0, 'gray.change', 'li')",
              address_of("shop"), rule);
  db->execute(
      "INSERT INTO gray_content VALUES (?, 3, 'beta', 1, 'yaml', 0, '', ?, 'li', '', 0, 0, 4, '', CAST('a: 3' AS "
      "BLOB))",
      address_of("shop"), sha256_hex("a: 3"));
  convert();
  EXPECT_EQ(change(3).state, ChangeState::stopped);
  EXPECT_EQ(change(3).stop.value().superseded_by, 4u);
  EXPECT_THAT(change(3).edits, ElementsAre(Field(&Edit::content, "a: 3")));
  EXPECT_EQ(change(4).name, "beta");
  EXPECT_EQ(change(4).audience.seed, address_of("shop"));
}

}  // namespace
}  // namespace cc::state
