// Input of a gRPC client: HTTP/2 frames, compressed headers, messages.
#include <cstdint>
#include <memory>
#include <string>

#include "cost_limit.h"
#include "net/grpc/http2_session.h"
#include "net/grpc/message.h"
#include "net/grpc/test_frames.h"
#include "require.h"

namespace {

using namespace cc::grpc;
using cc::fuzz::require;

// Returns the first message of each request, and records the calls of the server.
class EchoHandler final : public Http2Session::Handler {
 public:
  struct Call final : Stream {
    using Stream::Stream;
    MessageReader reader;
  };

  explicit EchoHandler(const Http2Session::Options& options) : http2(*this, options) {}

  std::unique_ptr<Stream> make_stream(std::int32_t id) override { return std::make_unique<Call>(id); }
  void on_request(Stream& stream, const RequestHead& head) override {
    require(!head.method.empty() && (!head.path.empty() || head.method == "CONNECT"),
            "a request has a method and a path");
    record_event("request", stream, head.path);
    http2.send_headers(stream, {{":status", "200"}});
  }
  void on_data(Stream& stream, std::string_view data) override {
    record_event("data", stream, data);
    auto& reader = static_cast<Call&>(stream).reader;
    if (reader.is_complete() || reader.consume(data, 10'000) != MessageReader::ReadStatus::complete) return;
    require(reader.buffered_data().size() == reader.declared_size(), "a whole message has the size that was announced");
    http2.send_data(stream, frame_message(reader.take_message()));
  }
  void on_end_stream(Stream& stream) override {
    record_event("end", stream, "");
    http2.finish_stream(stream, {{"grpc-status", "0"}, {"grpc-message", encode_status_message(events)}});
  }
  void on_reset(Stream& stream) override { record_event("reset", stream, ""); }

  std::string events;
  Http2Session http2;

 private:
  void record_event(std::string_view event, const Stream& stream, std::string_view detail) {
    require(http2.find_stream(stream.id()) != nullptr || event == "reset", "events are of streams that there are");
    events.append(event).append(std::to_string(stream.id())).append(detail).append("\n");
  }
};

void check_output(Http2Session& http2) {
  for (std::string out;; out.clear()) {
    http2.take_output(out, 1'000);
    if (out.empty()) return;
    if (out == "an answer for HTTP/1") continue;
    std::size_t size = 0;
    for (const Frame& parsed : parse_frames(out)) {
      require(parsed.payload.size() <= 16u << 10, "the output has frames of the usual size");
      size += Frame::kHeaderSize + parsed.payload.size();
    }
    require(size == out.size(), "the output has whole frames");
  }
}

// `drain_output`: between two pieces.
std::string collect_events(std::string_view bytes, std::size_t step, bool drain_output) {
  const Http2Session::Options options{.http1_rejection_response = "an answer for HTTP/1"};
  EchoHandler echo(options);
  std::string pending;
  for (std::size_t offset = 0; offset < bytes.size() && !echo.http2.is_terminated(); offset += step) {
    pending += bytes.substr(offset, step);
    const std::size_t used = echo.http2.receive(pending);
    require(used <= pending.size(), "no more is taken than there is");
    pending.erase(0, used);
    require(pending.size() < Frame::kHeaderSize + (16u << 10), "no more is kept than a frame");
    if (drain_output) check_output(echo.http2);
  }
  check_output(echo.http2);
  return echo.events;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const std::string& input : {std::string(bytes), kClientPreface + std::string(bytes)}) {
    require(collect_events(input, input.size() + 1, false) == collect_events(input, 11, false),
            "it does not matter how bytes are cut");
    collect_events(input, 100, true);
  }
  return 0;
}
