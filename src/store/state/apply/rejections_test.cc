// Tests that two releases can have different messages for a refusal, and still have the same state.
#include <fmt/format.h>

#include "store/state/apply/errors.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::HasSubstr;

constexpr auto kOtherWords = "the words of another release";

class StoredRejections : public StateTest {
 protected:
  StoredRejections() {
    run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
    refused.mutable_publish_configs()->mutable_configs(0)->mutable_expected()->set_revision(0);
    first = run(refused);
  }

  // Changes the stored outcome of the latest request.
  static void store_outcome(const Path& state_file, const log::Outcome& outcome) {
    Database(state_file, Database::OpenMode::write)
        .execute("UPDATE answered SET outcome = ? WHERE sequence = (SELECT max(sequence) FROM answered)",
                 Blob{outcome.SerializeAsString()});
  }
  // The state of a node that has applied the same log, but has another message for the latest refusal.
  std::unique_ptr<State> state_with_other_words(log::Outcome latest) {
    EXPECT_TRUE(state->begin_snapshot().value()->write_to(other_file));
    {
      Database database(other_file, Database::OpenMode::write);
      database.execute_script(fmt::format("UPDATE attempt SET message = '{}'", kOtherWords));
    }
    latest.set_reason("other");
    latest.set_values(fmt::format(R"({{"text":"{}"}})", kOtherWords));
    store_outcome(other_file, latest);
    return State::open(other_file).value();
  }

  log::Command refused = commands.publish(kTestConfigAddress, "a: 2\n");
  log::Outcome first;
  Path other_file = directory.path() / "other.db";
};

TEST_F(StoredRejections, KeepTheirMessageForRepeatedRequestsAndTheAuditLog) {
  ASSERT_THAT(first, IsRejected(Code::conflict));
  EXPECT_THAT(error_message(first), HasSubstr(kTestConfigAddress));
  reopen();
  EXPECT_EQ(audit_records().front().message, error_message(first));
  const log::Outcome again = run(refused);
  EXPECT_TRUE(again.is_duplicate());
  EXPECT_EQ(error_message(again), error_message(first));
  EXPECT_EQ(again.details(), first.details());
}

TEST_F(StoredRejections, HaveReasonAndValuesButNoSentence) {
  const Error again = outcome_to_error(run(refused));
  EXPECT_TRUE(again.is<errors::ConfigExists>());
  EXPECT_EQ(again.values.at("key").as_string(), kTestConfigAddress);
  EXPECT_THAT(again.message, HasSubstr("already exists"));
  EXPECT_THAT(first.SerializeAsString(), testing::Not(HasSubstr("already exists")));
}

TEST_F(StoredRejections, WithOtherMessagesAreTheSameState) {
  log::Command anonymous = commands.delete_config(kOtherTestConfigAddress);
  anonymous.set_actor("anonymous");
  const log::Outcome latest = run(anonymous);
  ASSERT_THAT(latest, IsRejected(Code::not_found));
  const auto other = state_with_other_words(latest);
  EXPECT_EQ(other->compute_checksum().value(), checksum());

  const auto apply_to_both = [&](const log::Command& command) {
    run(command);
    log::Outcome outcome;
    EXPECT_TRUE(outcome.ParseFromString(other->apply(index_, command.SerializeAsString()).value()));
    EXPECT_TRUE(other->commit());
    EXPECT_EQ(other->compute_checksum().value(), checksum());
    return outcome;
  };
  EXPECT_EQ(error_message(apply_to_both(anonymous)), kOtherWords);
  EXPECT_EQ(apply_to_both(commands.publish(kTestConfigAddress, "a: 3\n")).code(), 0);
}

TEST_F(StoredRejections, WithAnotherCodeOrOtherDetailsAreAnotherState) {
  const std::string same = checksum();
  log::Outcome other_code = first, other_details = first;
  other_code.set_code(1 + static_cast<int>(Code::not_found));
  other_details.set_details(R"({"revision":99})");
  for (const log::Outcome& outcome : {other_code, other_details}) {
    store_outcome(file, outcome);
    EXPECT_NE(checksum(), same);
  }
  store_outcome(file, first);
  ASSERT_EQ(checksum(), same);
  Database(file, Database::OpenMode::write).execute_script("UPDATE attempt SET outcome = 'not_found'");
  EXPECT_NE(checksum(), same);
}

}  // namespace
}  // namespace cc::state
