#include "server/service/command_validation.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>

#include "base/check.h"
#include "server/service/checks/content_check.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

using google::protobuf::FieldDescriptor;

// The state stores these fields as they are, and never puts them into JSON, names or messages.
std::vector<const FieldDescriptor*> find_opaque_fields() {
  std::vector<const FieldDescriptor*> fields;
  for (const std::string name : {
           "Command.encryption_key_id",  "CreateAccessKey.encrypted_text",
           "GrayUpdates.Update.content", "InitializeCluster.admin_password_hash",
           "InitializeCluster.keyring",  "PublishConfigs.Item.content",
           "PutChange.Edit.content",     "PutKeyring.wrapped_keyring",
           "PutSchema.content",          "PutSubscription.secret",
           "PutSubscription.url",        "PutTokenKeys.public_keys",
           "PutUser.password_hash",      "Reencrypt.Item.content",
           "Reencrypt.Item.old_sha256",  "ReviewChange.quote",
           "ReviewChange.text",          "SaveDraft.content",
           "SetPassword.password_hash",  "StopChange.encrypted_report",
           "StopChange.evidence",
       }) {
    fields.push_back(log::Command::descriptor()->file()->pool()->FindFieldByName("cc.log." + name));
    CHECK(fields.back() != nullptr, name);
  }
  return fields;
}

Result<> validate_command_text(const FieldDescriptor& field, std::string_view text) {
  static const std::vector<const FieldDescriptor*> kOpaqueFields = find_opaque_fields();
  if (std::ranges::find(kOpaqueFields, &field) != kOpaqueFields.end()) return {};
  return validate_text_field({.max_comment_bytes = kMaxCommandTextBytes}, text, field.name());
}

// Reads the encoding, which has only the fields that are set. Reflection would cost each publish several microseconds.
Result<> validate_command_fields(const google::protobuf::Descriptor& type, std::string_view encoded) {
  enum WireType : std::uint8_t { kVarint = 0, kFixed64 = 1, kLengthDelimited = 2, kFixed32 = 5 };
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(encoded.data()),
                                            static_cast<int>(encoded.size()));
  while (const std::uint32_t tag = in.ReadTag()) {
    const std::uint32_t wire_type = tag & 7;
    std::uint64_t number = 0;  // the value, or the length of what follows
    if (wire_type == kFixed64 || wire_type == kFixed32) {
      in.Skip(wire_type == kFixed64 ? 8 : 4);
    } else {
      in.ReadVarint64(&number);
    }
    if (wire_type != kLengthDelimited) continue;
    const std::string_view value = encoded.substr(static_cast<std::size_t>(in.CurrentPosition()), number);
    in.Skip(static_cast<int>(number));
    const FieldDescriptor* const field = type.FindFieldByNumber(static_cast<int>(tag >> 3));
    if (field == nullptr) continue;
    if (field->type() == FieldDescriptor::TYPE_MESSAGE) TRYV(validate_command_fields(*field->message_type(), value));
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) TRYV(validate_command_text(*field, value));
  }
  return {};
}

}  // namespace

Result<> validate_command(std::string_view encoded_command) {
  return validate_command_fields(*log::Command::descriptor(), encoded_command);
}

}  // namespace cc::service
