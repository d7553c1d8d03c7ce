// Violations of RFC 9113, with the error code for the connection or the stream.
#include "net/grpc/http2_session.h"

#include <gtest/gtest.h>

#include "net/grpc/test_frames.h"

namespace cc::grpc {
namespace {

using namespace std::string_literals;

struct Http2Test : ::testing::Test, Http2Session::Handler {
  std::unique_ptr<Stream> make_stream(std::int32_t id) override { return std::make_unique<Stream>(id); }
  void on_request(Stream& stream, const RequestHead& head) override {
    events_seen += std::to_string(stream.id()) + " " + head.method + " " + head.path + "\n";
  }
  void on_data(Stream&, std::string_view data) override { events_seen.append(data).append("\n"); }
  void on_end_stream(Stream&) override { events_seen += "end\n"; }
  void on_reset(Stream&) override { events_seen += "reset\n"; }

  // The error code of the connection after these frames; "stream" and the code when only a stream is reset.
  std::string error_after(const std::string& frames) {
    Http2Session http2(*this, options);
    http2.receive(kClientPreface + frames);
    std::string out, errors;
    http2.take_output(out);
    for (const auto& [type, payload] : parse_frames(out)) {
      if (type == FrameType::rst_stream) errors += "stream " + std::to_string(read_uint32_be(payload));
      if (type == FrameType::goaway) errors += std::to_string(read_uint32_be(payload.substr(4)));
    }
    EXPECT_EQ(http2.is_terminated(), !errors.empty() && !errors.starts_with("stream"));
    return errors;
  }
  std::string header(const Headers& more = {}) {
    std::string block = encode_header_block({{":method", "POST"}, {":scheme", "http"}, {":path", "/a"}});
    return block + encode_header_block(more) + encode_header_block({{"host", "a"}});
  }
  std::string request(std::uint32_t stream, std::uint8_t flags = kFlagEndHeaders) {
    return encode_frame(FrameType::headers, flags, stream, header());
  }

  Http2Session::Options options;
  std::string events_seen;
};

TEST_F(Http2Test, ParsesRequestsInAnyFrames) {
  const std::string block = header({{"te", "trailers"}});
  EXPECT_EQ(error_after(encode_frame(FrameType::headers, kFlagPadded | kFlagPriority, 1,
                                     "\2\0\0\0\0\7"s + block.substr(0, 3) + "\0\0"s) +
                        encode_frame(FrameType::continuation, 0, 1, block.substr(3, 2)) +
                        encode_frame(FrameType::continuation, kFlagEndHeaders, 1, block.substr(5)) +
                        encode_frame(FrameType::data, kFlagPadded, 1, "\1data\0"s) +
                        encode_frame(static_cast<FrameType>(77), 3, 1, "?") +
                        encode_frame(FrameType::headers, kFlagEndHeaders | kFlagEndStream, 1,
                                     encode_header_block({{"a", "b"}}))),
            "");
  EXPECT_EQ(events_seen, "1 POST /a\ndata\nend\n");
}

TEST_F(Http2Test, ReportsConnectionErrors) {
  const std::string zero4(4, '\0');
  const std::pair<std::string, std::string> cases[] = {
      {encode_frame(FrameType::data, 0, 0, "x"), "1"},
      {encode_frame(FrameType::data, 0, 1, "x"), "1"},
      {request(1) + encode_frame(FrameType::data, kFlagPadded, 1, "\7x"), "1"},
      {encode_frame(FrameType::headers, kFlagEndHeaders, 0, header()), "1"},
      {request(2), "1"},
      {request(1, kFlagEndHeaders | kFlagEndStream) + encode_frame(FrameType::data, 0, 1, "x"), "5"},
      {request(1, kFlagEndHeaders | kFlagEndStream) + request(1, kFlagEndHeaders | kFlagEndStream), "5"},
      {request(1) + encode_frame(FrameType::window_update, 0, 1, zero4), "1"},
      {encode_frame(FrameType::headers, kFlagEndHeaders | kFlagPriority, 1, "\0\0\0\1\7"s + header()), "1"},
      {encode_frame(FrameType::headers, kFlagEndHeaders, 1, "\xff"), "9"},
      {request(1, 0) + encode_frame(FrameType::continuation, kFlagEndHeaders, 3), "1"},
      {request(1, 0) + request(3), "1"},
      {encode_frame(FrameType::continuation, kFlagEndHeaders, 1), "1"},
      {encode_frame(FrameType::priority, 0, 0, zero4 + "\1"), "1"},
      {encode_frame(FrameType::priority, 0, 1, zero4), "6"},
      {encode_frame(FrameType::rst_stream, 0, 0, zero4), "1"},
      {encode_frame(FrameType::rst_stream, 0, 1, zero4), "1"},
      {request(1) + encode_frame(FrameType::rst_stream, 0, 1, "\0"s), "6"},
      {encode_frame(FrameType::settings, 0, 1), "1"},
      {encode_frame(FrameType::settings, kFlagAck, 0, zero4 + "\0\0"s), "6"},
      {encode_frame(FrameType::settings, 0, 0, "\0"s), "6"},
      {encode_frame(FrameType::settings, 0, 0, "\0\2\0\0\0\2"s), "1"},
      {encode_frame(FrameType::settings, 0, 0, "\0\4\x80\0\0\0"s), "3"},
      {encode_frame(FrameType::settings, 0, 0, "\0\5\0\0\0\1"s), "1"},
      {encode_frame(FrameType::push_promise, 0, 1, zero4), "1"},
      {encode_frame(FrameType::ping, 0, 1, "12345678"), "1"},
      {encode_frame(FrameType::ping, 0, 0, "1234567"), "6"},
      {encode_frame(FrameType::goaway, 0, 1, zero4 + zero4), "1"},
      {encode_frame(FrameType::window_update, 0, 0, zero4), "1"},
      {encode_frame(FrameType::window_update, 0, 1, "\0\0\0\1"s), "1"},
      {encode_frame(FrameType::window_update, 0, 0, "\0\0\1"s), "6"},
      {encode_frame(FrameType::window_update, 0, 0, "\x7f\xff\xff\xff"), "3"},
      {encode_frame(FrameType::data, 0, 1, std::string(16'385, 'x')), "6"},
  };
  for (const auto& [frames, error] : cases)
    EXPECT_EQ(error_after(frames), error) << testing::PrintToString(frames.substr(0, 60));
}

TEST_F(Http2Test, ReportsStreamErrors) {
  const auto with = [&](const Headers& more) {
    return encode_frame(FrameType::headers, kFlagEndHeaders, 1, header(more));
  };
  const std::pair<std::string, std::string> cases[] = {
      {with({{"connection", "close"}}), "stream 1"},
      {with({{"te", "gzip"}}), "stream 1"},
      {with({{"Upper", "x"}}), "stream 1"},
      {with({{"a", "b"}, {":authority", "late"}}), "stream 1"},
      {with({{":path", "/twice"}}), "stream 1"},
      {with({{":unknown", "x"}}), "stream 1"},
      {encode_frame(FrameType::headers, kFlagEndHeaders, 1, encode_header_block({{":method", "POST"}})), "stream 1"},
      {request(1) + request(1), "stream 1"},  // trailers must end the stream
      {request(1) + encode_frame(FrameType::window_update, 0, 1, "\x7f\xff\xff\xff"), "stream 3"},
  };
  for (const auto& [frames, error] : cases)
    EXPECT_EQ(error_after(frames), error) << testing::PrintToString(frames.substr(0, 60));
}

TEST_F(Http2Test, DoesNotServeAStreamWithALowerId) {
  error_after(request(3) + request(1));
  EXPECT_EQ(events_seen, "3 POST /a\n");
}

TEST_F(Http2Test, TellsTheHandlerOfAStreamError) {
  EXPECT_EQ(error_after(request(1) + request(1) + request(3)), "stream 1");
  EXPECT_EQ(events_seen, "1 POST /a\nreset\n3 POST /a\n");
}

TEST_F(Http2Test, LimitsTheRateOfResets) {
  std::string frames;
  for (std::uint32_t id = 1; id < 4'000; id += 2)
    frames += request(id, kFlagEndHeaders | kFlagEndStream) + encode_frame(FrameType::rst_stream, 0, id, "\0\0\0\10"s);
  EXPECT_EQ(error_after(frames), "2");
}

TEST_F(Http2Test, ServesAClientThatIgnoresTheHeaderTableAndPadsValues) {
  EXPECT_EQ(error_after(encode_frame(FrameType::settings, kFlagAck, 0) +
                        encode_frame(FrameType::headers, kFlagEndHeaders, 1, header({{"a", " b "}}))),
            "");
  EXPECT_EQ(events_seen, "1 POST /a\n");
}

TEST_F(Http2Test, BeginsWithTheSettingsThatIdentifyTheServer) {
  Http2Session http2(*this, options);
  http2.receive(kClientPreface);
  std::string out;
  http2.take_output(out);
  EXPECT_EQ(encode_frame(FrameType::settings, 0, 0, parse_frames(out).at(0).payload),
            encode_server_settings(options.max_streams));
}

TEST_F(Http2Test, ServesNoNewStreamAfterGoingAway) {
  Http2Session http2(*this, options);
  http2.receive(kClientPreface + request(1) + request(3, 0));
  http2.send_goaway();
  http2.receive(encode_frame(FrameType::continuation, kFlagEndHeaders, 3) + request(5) +
                encode_frame(FrameType::data, kFlagEndStream, 1));
  EXPECT_EQ(events_seen, "1 POST /a\nend\n");
}

TEST_F(Http2Test, RespectsTheWindowsOfTheClient) {
  Http2Session http2(*this, options);
  http2.receive("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + encode_frame(FrameType::settings, 0, 0, "\0\4\0\0\0\5"s) +
                request(1) + request(3));
  for (const auto& stream : http2.streams())
    http2.send_headers(*stream, {{":status", "200"}});
  std::string out;
  http2.take_output(out);
  const auto next = [&] {
    out.clear();
    http2.take_output(out);
    return out;
  };
  http2.send_data(*http2.find_stream(1), "1234567");
  http2.send_data(*http2.find_stream(3), "abc");
  EXPECT_EQ(next().size(), 2 * Frame::kHeaderSize + 5 + 3);
  EXPECT_EQ(next(), "");
  EXPECT_TRUE(http2.has_unsent_output());
  http2.receive(encode_frame(FrameType::window_update, 0, 1, "\0\0\0\1"s));
  EXPECT_EQ(next(), encode_frame(FrameType::data, 0, 1, "6"));
  http2.receive(encode_frame(FrameType::settings, 0, 0, "\0\4\0\0\0\1"s));  // reduces both windows by four bytes
  EXPECT_EQ(next(), encode_frame(FrameType::settings, kFlagAck, 0));
  http2.receive(encode_frame(FrameType::window_update, 0, 1, "\0\0\0\4"s));
  EXPECT_EQ(next(), "");
  http2.receive(encode_frame(FrameType::window_update, 0, 1, "\0\0\0\1"s));
  EXPECT_EQ(next(), encode_frame(FrameType::data, 0, 1, "7"));
  EXPECT_FALSE(http2.has_unsent_output());
  http2.finish_stream(*http2.find_stream(1), {{"a", "b"}});  // Trailers need no window.
  EXPECT_EQ(parse_frames(next()).at(0).type, FrameType::headers);
  EXPECT_EQ(http2.find_stream(1), nullptr);
}

}  // namespace
}  // namespace cc::grpc
