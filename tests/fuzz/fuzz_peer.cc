// Input from another node: the records of an authenticated connection.
#include <cstdint>
#include <string>

#include "base/text/text.h"
#include "cost_limit.h"
#include "require.h"
#include "store/consensus/messages.h"
#include "store/consensus/snapshot/snapshot_message.h"
#include "store/consensus/transport/framing.h"

namespace {

using namespace cc::consensus;
using cc::fuzz::require;

void check_records(std::string_view bytes, std::size_t step) {
  RecordReader reader;
  std::string reencoded;
  for (std::size_t offset = 0; offset < bytes.size(); offset += step) {
    reader.input_buffer() += bytes.substr(offset, step);
    for (;;) {
      const auto record = reader.next();
      if (!record) return;
      if (!*record) break;
      append_record((*record)->type, (*record)->content, reencoded);
      const auto hello = decode_hello((*record)->content);
      if (hello) require(decode_hello(encode(*hello)).has_value(), "a hello survives being passed on");
      const auto error = decode_error((*record)->content);
      if (error) require(cc::escape_unprintable(error->message) == error->message, "a refusal can be shown");
      const auto message = decode_message((*record)->content);
      if (const auto* report = message ? std::get_if<ProgressReport>(&message->content) : nullptr)
        require(std::get<ProgressReport>(decode_message(encode(*report)).value().content) == *report,
                "a report survives being sent");
      static_cast<void>(SnapshotMessage::decode((*record)->content));
    }
  }
  require(bytes.starts_with(reencoded), "records are what the stream holds");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  check_records(bytes, 7);
  check_records(bytes, 4096);
  return 0;
}
