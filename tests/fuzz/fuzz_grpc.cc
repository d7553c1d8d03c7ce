// Input of a gRPC client: HTTP/2 frames, compressed headers, messages.
#include <cstdint>
#include <memory>
#include <string>

#include "cost_limit.h"
#include "must.h"
#include "net/grpc/http2.h"
#include "net/grpc/message.h"

namespace {

using namespace cc::grpc;
using cc::fuzz::must;

// Returns the first message of each request, and records the calls of the server.
class Echo final : public Http2::Handler {
 public:
  struct Call final : Stream {
    using Stream::Stream;
    MessageReader reader;
  };

  explicit Echo(Http2::Shared& shared) : shared_(shared), http2(*this, shared) {}

  std::unique_ptr<Stream> make_stream(std::uint32_t id) override { return std::make_unique<Call>(id); }
  void on_request(Stream& stream, const RequestHead& head) override {
    must(!head.method.empty() && !head.path.empty(), "a request has a method and a path");
    note("request", stream, head.path);
    http2.respond(stream, shared_.encoder.encode({{":status", "200"}}));
  }
  void on_data(Stream& stream, std::string_view data) override {
    note("data", stream, data);
    auto& reader = static_cast<Call&>(stream).reader;
    if (reader.whole() || reader.take(data, 10'000) != MessageReader::Progress::whole) return;
    must(reader.received().size() == reader.announced(), "a whole message has the size that was announced");
    http2.send(stream, framed(reader.release()));
  }
  void on_end(Stream& stream) override {
    note("end", stream, "");
    http2.finish(stream, shared_.encoder.encode({{"grpc-status", "0"}, {"grpc-message", percent_encoded(events)}}));
  }
  void on_reset(Stream& stream) override { note("reset", stream, ""); }

  std::string events;

 private:
  void note(std::string_view what, const Stream& stream, std::string_view more) {
    must(http2.find(stream.id()) != nullptr || what == "reset", "events are of streams that there are");
    events.append(what).append(std::to_string(stream.id())).append(more).append("\n");
  }

  Http2::Shared& shared_;

 public:
  Http2 http2;
};

void check_output(Http2& http2) {
  for (std::string out;; out.clear()) {
    http2.take_output(out, 1'000);
    if (out.empty()) return;
    if (out == "an answer for HTTP/1") continue;
    for (std::string_view rest = out; !rest.empty();) {
      must(rest.size() >= FrameHeader::kSize, "the output has whole frames");
      const std::size_t size = FrameHeader::kSize + parse_frame_header(rest).length;
      must(size <= rest.size() && size <= FrameHeader::kSize + (16u << 10), "the output has frames of the usual size");
      rest.remove_prefix(size);
    }
  }
}

// `answers`: between two pieces.
std::string events_of(std::string_view bytes, std::size_t step, bool answers) {
  Http2::Shared shared{.text_for_http1 = "an answer for HTTP/1"};
  Echo echo(shared);
  std::string pending;
  for (std::size_t at = 0; at < bytes.size() && !echo.http2.over(); at += step) {
    pending += bytes.substr(at, step);
    const std::size_t used = echo.http2.receive(pending);
    must(used <= pending.size(), "no more is taken than there is");
    pending.erase(0, used);
    must(pending.size() < FrameHeader::kSize + (16u << 10), "no more is kept than a frame");
    if (answers) check_output(echo.http2);
  }
  check_output(echo.http2);
  return echo.events;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::string begin = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + std::string("\0\0\0\4\0\0\0\0\0", 9);
  for (const std::string& all : {std::string(bytes), begin + std::string(bytes)}) {
    must(events_of(all, all.size() + 1, false) == events_of(all, 11, false), "it does not matter how bytes are cut");
    events_of(all, 100, true);
  }
  return 0;
}
