// Texts in commands may contain any bytes: an entry that cannot be read would stop every node.
#include <google/protobuf/message.h>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr const char* kNoText = "\xff\xfe no text";

// Sets all texts of the message, and adds one element to each list. A message that contains itself does so once.
void fill(Message& message, bool is_in_itself = false) {
  const auto& reflection = *message.GetReflection();
  const auto& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor* field = type.field(i);
    if (field->real_containing_oneof() != nullptr) continue;
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      field->is_repeated() ? reflection.AddString(&message, field, kNoText)
                           : reflection.SetString(&message, field, kNoText);
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      const bool contains_itself = field->message_type() == &type;
      if (contains_itself && is_in_itself) continue;
      fill(field->is_repeated() ? *reflection.AddMessage(&message, field) : *reflection.MutableMessage(&message, field),
           contains_itself);
    }
  }
}

using ApplyText = StateTest;

TEST_F(ApplyText, AcceptsOrRejectsAnyBytesInEachCommand) {
  const auto& kinds = *log::Command::descriptor()->FindOneofByName("operation");
  ASSERT_GT(kinds.field_count(), 10);
  for (int i = 0; i < kinds.field_count(); ++i) {
    log::Command command = commands.make_command();
    command.set_request_id(command.request_id() + kNoText);
    command.set_actor(kNoText);
    command.set_client_ip(kNoText);
    fill(*command.GetReflection()->MutableMessage(&command, kinds.field(i)));
    const auto response = state->apply(++index_, command.SerializeAsString());
    ASSERT_TRUE(response) << kinds.field(i)->name() << ": " << response.error().message;
    log::Outcome outcome;
    EXPECT_TRUE(outcome.ParseFromString(*response)) << kinds.field(i)->name();
    commit();
  }
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
}

TEST_F(ApplyText, RepeatsAResultWithAnyBytes) {
  log::Command command = commands.make_command();
  command.mutable_delete_user()->set_name(kNoText);
  const log::Outcome first = run(command);
  EXPECT_THAT(first, IsRejected(Code::not_found));
  reopen();
  const log::Outcome again = run(command);
  EXPECT_TRUE(again.is_duplicate());
  EXPECT_EQ(error_message(again), error_message(first));
}

TEST_F(ApplyText, StopsAtAnInvalidCommand) {
  const auto response = state->apply(++index_, "\xff\xff\xff");
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::corruption);
  EXPECT_THAT(response.error().message, testing::HasSubstr("backup"));
}

}  // namespace
}  // namespace cc::state
