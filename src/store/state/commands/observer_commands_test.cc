#include "store/state/commands/observer_commands.h"

#include <gtest/gtest.h>

#include "store/proto/command.pb.h"

namespace cc::state {
namespace {

const Timestamp kLeaderTime = Timestamp(std::chrono::seconds(5));

log::Command accepted_from_observer(const log::Command& sent) {
  log::Command accepted;
  EXPECT_TRUE(
      accepted.ParseFromString(sanitize_observer_command(sent.SerializeAsString(), "far", kLeaderTime).value()));
  return accepted;
}

log::RecordAudit::Record record_from_observer(const std::string& action, const std::string& outcome) {
  log::Command sent;
  log::RecordAudit::Record& record = *sent.mutable_record_audit()->add_records();
  record.set_actor("ann");
  record.set_action(action);
  record.set_outcome(outcome);
  record.set_forwarded_by("other");
  return accepted_from_observer(sent).record_audit().records(0);
}

TEST(ObserverCommands, AreRefusedExceptAuditRecords) {
  log::Command audit;
  audit.mutable_record_audit();
  const auto* const kinds = log::Command::descriptor()->FindOneofByName("operation");
  for (int i = 0; i < kinds->field_count(); ++i) {
    log::Command command;
    command.GetReflection()->MutableMessage(&command, kinds->field(i));
    const std::string bytes = command.SerializeAsString();
    for (const std::string& sent : {bytes, audit.SerializeAsString() + bytes})
      EXPECT_EQ(sanitize_observer_command(sent, "far", kLeaderTime).has_value(), command.has_record_audit())
          << kinds->field(i)->name();
  }
  audit.mutable_record_audit()->set_unlocked_user("admin");
  for (const std::string& bytes : {audit.SerializeAsString(), std::string("no command"), std::string()})
    EXPECT_EQ(sanitize_observer_command(bytes, "far", kLeaderTime).error().code, Code::permission_denied);
}

TEST(ObserverCommands, KeepNoTextOfTheObserverExceptTheRequestId) {
  log::Command sent, expected;
  const auto* const fields = log::Command::descriptor();
  for (int i = 0; i < fields->field_count(); ++i) {
    if (fields->field(i)->cpp_type() != google::protobuf::FieldDescriptor::CPPTYPE_STRING) continue;
    if (fields->field(i)->is_repeated()) {
      sent.GetReflection()->AddString(&sent, fields->field(i), "forged");
    } else {
      sent.GetReflection()->SetString(&sent, fields->field(i), "forged");
    }
  }
  sent.set_time_ms(1);
  sent.mutable_record_audit();
  expected.set_request_id("forged");
  expected.set_idempotency_key("far forged");
  expected.set_time_ms(5000);
  expected.set_actor("system");
  expected.set_proposer("far");
  expected.mutable_record_audit();
  EXPECT_EQ(accepted_from_observer(sent).DebugString(), expected.DebugString());
}

TEST(ObserverCommands, ReportRevealsAndRefusals) {
  EXPECT_EQ(record_from_observer("config.reveal", "done").actor(), "ann");
  EXPECT_EQ(record_from_observer("config.read", "permission_denied").actor(), "ann");
  EXPECT_EQ(record_from_observer("config.reveal", "done").forwarded_by(), "");
}

TEST(ObserverCommands, ReportChangesAndLoginsOnlyInTheNameOfTheObserver) {
  for (const char* action : {"login", "change.approve", "config.emergency", "an action of the future"}) {
    for (const char* outcome : {"done", "Done", ""}) {
      const auto record = record_from_observer(action, outcome);
      EXPECT_EQ(record.actor(), "node:far") << action;
      EXPECT_EQ(record.action(), "audit.record");
    }
  }
}

TEST(NodeOfACommand, IsItsLastStampAndTheObserverThatForwardedIt) {
  log::Command command;
  ASSERT_TRUE(command.ParseFromString(encode_proposer_field("2") + encode_proposer_field("1")));
  EXPECT_EQ(format_audit_node_name(command), "1");
  EXPECT_EQ(format_audit_node_name(command, "far"), "1 for far");
}

}  // namespace
}  // namespace cc::state
