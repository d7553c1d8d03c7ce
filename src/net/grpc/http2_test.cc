// Violations of RFC 9113, with the error code for the connection or the stream.
#include "net/grpc/http2.h"

#include <gtest/gtest.h>

namespace cc::grpc {
namespace {

using namespace std::string_literals;

struct Http2Test : ::testing::Test, Http2::Handler {
  std::unique_ptr<Stream> make_stream(std::uint32_t id) override { return std::make_unique<Stream>(id); }
  void on_request(Stream& stream, const RequestHead& head) override {
    events_seen += std::to_string(stream.id()) + " " + head.method + " " + head.path + "\n";
  }
  void on_data(Stream&, std::string_view data) override { events_seen.append(data).append("\n"); }
  void on_end(Stream&) override { events_seen += "end\n"; }
  void on_reset(Stream&) override { events_seen += "reset\n"; }

  static std::string frame(FrameType type, std::uint8_t flags, std::uint32_t stream, std::string_view payload = "") {
    std::string out;
    append_frame_header(
        out, {.length = static_cast<std::uint32_t>(payload.size()), .type = type, .flags = flags, .stream = stream});
    return out.append(payload);
  }
  // The error code of the connection after these frames; "stream" and the code when only a stream is reset.
  std::string error_after(const std::string& frames) {
    Http2 http2(*this, shared);
    http2.receive("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(FrameType::settings, 0, 0) + frames);
    std::string out, errors;
    http2.take_output(out);
    for (std::string_view rest = out; !rest.empty();) {
      const FrameHeader header = parse_frame_header(rest);
      const auto payload = rest.substr(FrameHeader::kSize, header.length);
      if (header.type == FrameType::rst_stream) errors += "stream " + std::to_string(number32(payload));
      if (header.type == FrameType::goaway) errors += std::to_string(number32(payload.substr(4)));
      rest.remove_prefix(FrameHeader::kSize + payload.size());
    }
    EXPECT_EQ(http2.over(), !errors.empty() && !errors.starts_with("stream"));
    return errors;
  }
  std::string header(std::initializer_list<std::pair<std::string_view, std::string_view>> more = {}) {
    std::string block = shared.encoder.encode({{":method", "POST"}, {":scheme", "http"}, {":path", "/a"}});
    return block + shared.encoder.encode(more);
  }
  std::string request(std::uint32_t stream, std::uint8_t flags = kEndHeaders) {
    return frame(FrameType::headers, flags, stream, header());
  }

  Http2::Shared shared;
  std::string events_seen;
};

TEST_F(Http2Test, ParsesRequestsInAnyFrames) {
  const std::string block = header({{"te", "trailers"}});
  EXPECT_EQ(error_after(
                frame(FrameType::headers, kPadded | kWithPriority, 1, "\2\0\0\0\0\7"s + block.substr(0, 3) + "\0\0"s) +
                frame(FrameType::continuation, 0, 1, block.substr(3, 2)) +
                frame(FrameType::continuation, kEndHeaders, 1, block.substr(5)) +
                frame(FrameType::data, kPadded, 1, "\1data\0"s) + frame(static_cast<FrameType>(77), 3, 1, "?") +
                frame(FrameType::headers, kEndHeaders | kEndStream, 1, shared.encoder.encode({{"a", "b"}}))),
            "");
  EXPECT_EQ(events_seen, "1 POST /a\ndata\nend\n");
}

TEST_F(Http2Test, ReportsConnectionErrors) {
  const std::string zero4(4, '\0');
  const std::pair<std::string, std::string> cases[] = {
      {frame(FrameType::data, 0, 0, "x"), "1"},
      {frame(FrameType::data, 0, 1, "x"), "1"},
      {request(1) + frame(FrameType::data, kPadded, 1, "\7x"), "1"},
      {frame(FrameType::headers, kEndHeaders, 0, header()), "1"},
      {request(2), "1"},
      {request(3) + request(1), "5"},
      {frame(FrameType::headers, kEndHeaders | kWithPriority, 1, "\0\0\0\1\7"s + header()), "1"},
      {frame(FrameType::headers, kEndHeaders, 1, "\xff"), "9"},
      {request(1, 0) + frame(FrameType::continuation, kEndHeaders, 3), "1"},
      {request(1, 0) + request(3), "1"},
      {frame(FrameType::continuation, kEndHeaders, 1), "1"},
      {frame(FrameType::priority, 0, 0, zero4 + "\1"), "1"},
      {frame(FrameType::priority, 0, 1, zero4), "6"},
      {frame(FrameType::rst_stream, 0, 0, zero4), "1"},
      {frame(FrameType::rst_stream, 0, 1, zero4), "1"},
      {request(1) + frame(FrameType::rst_stream, 0, 1, "\0"s), "6"},
      {frame(FrameType::settings, 0, 1), "1"},
      {frame(FrameType::settings, kAck, 0, zero4 + "\0\0"s), "6"},
      {frame(FrameType::settings, 0, 0, "\0"s), "6"},
      {frame(FrameType::settings, 0, 0, "\0\2\0\0\0\2"s), "1"},
      {frame(FrameType::settings, 0, 0, "\0\4\x80\0\0\0"s), "3"},
      {frame(FrameType::settings, 0, 0, "\0\5\0\0\0\1"s), "1"},
      {frame(FrameType::push_promise, 0, 1, zero4), "1"},
      {frame(FrameType::ping, 0, 1, "12345678"), "1"},
      {frame(FrameType::ping, 0, 0, "1234567"), "6"},
      {frame(FrameType::goaway, 0, 1, zero4 + zero4), "1"},
      {frame(FrameType::window_update, 0, 0, zero4), "1"},
      {frame(FrameType::window_update, 0, 1, "\0\0\0\1"s), "1"},
      {frame(FrameType::window_update, 0, 0, "\0\0\1"s), "6"},
      {frame(FrameType::window_update, 0, 0, "\x7f\xff\xff\xff"), "3"},
      {frame(FrameType::data, 0, 1, std::string(16'385, 'x')), "6"},
  };
  for (const auto& [frames, error] : cases)
    EXPECT_EQ(error_after(frames), error) << testing::PrintToString(frames.substr(0, 60));
}

TEST_F(Http2Test, ReportsStreamErrors) {
  const auto with = [&](std::initializer_list<std::pair<std::string_view, std::string_view>> more) {
    return frame(FrameType::headers, kEndHeaders, 1, header(more));
  };
  const std::pair<std::string, std::string> cases[] = {
      {with({{"connection", "close"}}), "stream 1"},
      {with({{"te", "gzip"}}), "stream 1"},
      {with({{"Upper", "x"}}), "stream 1"},
      {with({{"a", "b"}, {":authority", "late"}}), "stream 1"},
      {with({{":path", "/twice"}}), "stream 1"},
      {with({{":unknown", "x"}}), "stream 1"},
      {frame(FrameType::headers, kEndHeaders, 1, shared.encoder.encode({{":method", "POST"}})), "stream 1"},
      {request(1) + request(1), "stream 1"},  // trailers must end the stream
      {request(1, kEndHeaders | kEndStream) + frame(FrameType::data, 0, 1, "x"), "stream 5"},
      {request(1, kEndHeaders | kEndStream) + request(1, kEndHeaders | kEndStream), "stream 5"},
      {request(1) + frame(FrameType::window_update, 0, 1, std::string(4, '\0')), "stream 1"},
      {request(1) + frame(FrameType::window_update, 0, 1, "\x7f\xff\xff\xff"), "stream 3"},
  };
  for (const auto& [frames, error] : cases)
    EXPECT_EQ(error_after(frames), error) << testing::PrintToString(frames.substr(0, 60));
}

TEST_F(Http2Test, RespectsTheWindowsOfTheClient) {
  Http2 http2(*this, shared);
  http2.receive("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(FrameType::settings, 0, 0, "\0\4\0\0\0\5"s) + request(1) +
                request(3));
  std::string out;
  http2.take_output(out);
  const auto next = [&] {
    out.clear();
    http2.take_output(out);
    return out;
  };
  http2.send(*http2.find(1), "1234567");
  http2.send(*http2.find(3), "abc");
  EXPECT_EQ(next().size(), 2 * FrameHeader::kSize + 5 + 3);
  EXPECT_EQ(next(), "");
  EXPECT_TRUE(http2.has_unsent());
  http2.receive(frame(FrameType::window_update, 0, 1, "\0\0\0\1"s));
  EXPECT_EQ(next(), frame(FrameType::data, 0, 1, "6"));
  http2.receive(frame(FrameType::settings, 0, 0, "\0\4\0\0\0\1"s));  // reduces both windows by four bytes
  EXPECT_EQ(next(), frame(FrameType::settings, kAck, 0));
  http2.receive(frame(FrameType::window_update, 0, 1, "\0\0\0\4"s));
  EXPECT_EQ(next(), "");
  http2.receive(frame(FrameType::window_update, 0, 1, "\0\0\0\1"s));
  EXPECT_EQ(next(), frame(FrameType::data, 0, 1, "7"));
  EXPECT_FALSE(http2.has_unsent());
}

}  // namespace
}  // namespace cc::grpc
