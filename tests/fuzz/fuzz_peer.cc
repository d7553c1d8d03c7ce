// Input from another node: the records of an authenticated connection.
#include <cstdint>
#include <string>

#include "base/text/text.h"
#include "cost_limit.h"
#include "must.h"
#include "store/consensus/messages.h"
#include "store/consensus/snapshot/snapshot_message.h"
#include "store/consensus/transport/framing.h"

namespace {

using namespace cc::consensus;
using cc::fuzz::must;

void check_records(std::string_view bytes, std::size_t step) {
  RecordReader reader;
  std::string again;
  for (std::size_t at = 0; at < bytes.size(); at += step) {
    reader.input() += bytes.substr(at, step);
    for (;;) {
      const auto record = reader.next();
      if (!record) return;
      if (!*record) break;
      append_record((*record)->type, (*record)->content, again);
      const auto hello = decode_hello((*record)->content);
      if (hello) must(decode_hello(encode(*hello)).has_value(), "a hello survives being passed on");
      const auto error = decode_error((*record)->content);
      if (error) must(cc::printable(error->message) == error->message, "a refusal can be shown");
      const auto message = decode((*record)->content);
      if (const auto* report = message ? std::get_if<ProgressReport>(&message->what) : nullptr)
        must(std::get<ProgressReport>(decode(encode(*report)).value().what) == *report, "a report survives being sent");
      static_cast<void>(SnapshotMessage::decode((*record)->content));
    }
  }
  must(bytes.starts_with(again), "records are what the stream holds");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  check_records(bytes, 7);
  check_records(bytes, 4096);
  return 0;
}
