// Attacks that use small amounts of data: their cost is limited, the connection is closed with a reason, and other
// clients are not affected.
#include <gmock/gmock.h>

#include "net/grpc/server_test_base.h"

namespace cc::grpc {
namespace {

using namespace std::string_literals;
using std::chrono::seconds;
using testing::StartsWith;

std::string times(int count, const std::string& text) {
  std::string all;
  for (int i = 0; i < count; ++i)
    all += text;
  return all;
}

const std::string kPing = encode_frame(FrameType::ping, 0, 0, "12345678");

struct GrpcAttacks : ServerTest {
  GrpcAttacks() { options.limits.receive_timeout = seconds(30); }
  ~GrpcAttacks() override {
    if (other) EXPECT_EQ(other->unary_call(kUnaryPath, "a").format_messages(), "answer to a ");
    other.reset();
  }
  void begin() {
    start();
    other.emplace(port());
    EXPECT_EQ(other->unary_call(kUnaryPath, "a").format_messages(), "answer to a ");
  }
  std::string headers(std::uint32_t stream, std::uint8_t flags = kFlagEndHeaders) {
    return encode_frame(FrameType::headers, flags, stream, make_unary_header_block());
  }
  // The GOAWAY text after these bytes.
  std::string last_words(const std::string& bytes) {
    http::RawClient client(port());
    client.send(kClientPreface + bytes);
    return last_words(client);
  }
  static std::string last_words(http::RawClient& client) {
    for (const auto& [type, payload] : parse_frames(client.read_to_end())) {
      if (type == FrameType::goaway) return std::to_string(read_uint32_be(payload.substr(4))) + " " + payload.substr(8);
    }
    return "closed";
  }

  std::optional<TestClient> other;
};

TEST_F(GrpcAttacks, InvalidInput) {
  begin();
  EXPECT_EQ(last_words("nonsense, and more of it"), "6 a frame is too large");
  EXPECT_THAT(last_words(encode_frame(FrameType::headers, kFlagEndHeaders, 1, "\xff\xff\xff\xff\xff\xff")),
              StartsWith("9 "));
  EXPECT_THAT(last_words(encode_frame(FrameType::data, 0, 7, "x")), StartsWith("1 "));
  http::RawClient client(port());
  client.send("\x16\x03\x01 TLS where there is none");
  EXPECT_EQ(last_words(client), "1 this is not HTTP/2");
}

TEST_F(GrpcAttacks, IncompleteFramesAndMessages) {
  begin();
  http::RawClient preface(port()), header(port()), payload(port());
  TestClient message(port());
  preface.send("PRI * HT");
  header.send(kClientPreface + kPing.substr(0, 5));
  payload.send(kClientPreface + kPing.substr(0, 12));
  const auto call = message.start_call(kUnaryPath, frame_message("abc").substr(0, 6), false);
  message.ping();
  while (message.ping_ack_count() == 0)
    ASSERT_TRUE(message.receive());
  wait_until([&] { return connection_count() == 5; });
  header.read_bytes(1);  // its bytes have come
  payload.read_bytes(1);
  EXPECT_EQ(other->unary_call(kUnaryPath, "a").status(), "0");
  clock.advance(seconds(30));
  EXPECT_EQ(preface.read_to_end(), "");
  EXPECT_EQ(last_words(header), "closed");
  EXPECT_EQ(last_words(payload), "closed");
  EXPECT_EQ(message.wait_for_result(call).status(), "4");
}

TEST_F(GrpcAttacks, TooManyConcurrentCalls) {
  options.limits.max_streams = 5;
  begin();
  TestClient client(port());
  while (!client.receive()) {
  }
  std::vector<std::int32_t> calls;
  for (int i = 0; i < 5; ++i)
    calls.push_back(client.start_call(kUnaryPath, frame_message("wait")));
  wait_until([&] { return waiting_call_count == 5; });
  http::RawClient careless(port());
  std::string bytes = kClientPreface;
  for (std::uint32_t id = 1; id <= 13; id += 2)
    bytes += headers(id);
  careless.send(bytes);
  const std::string refused = encode_frame(FrameType::rst_stream, 0, 11, "\0\0\0\7"s);
  EXPECT_THAT(careless.read_until(refused), testing::HasSubstr(refused));
  wake_waiting_calls();
  for (const auto call : calls)
    EXPECT_EQ(client.wait_for_result(call).status(), "0");
}

TEST_F(GrpcAttacks, RapidlyCancelledCalls) {
  begin();
  std::string bytes;
  for (std::uint32_t id = 1; id < 3'000; id += 2)
    bytes += headers(id) + encode_frame(FrameType::data, kFlagEndStream, id, frame_message("wait")) +
             encode_frame(FrameType::rst_stream, 0, id, "\0\0\0\10"s);
  // nghttp2 limits resets. Calls that are refused while cancelled ones still run can use up the credit before that.
  EXPECT_THAT(last_words(bytes), testing::AnyOf(StartsWith("2 "), StartsWith("11 ")));
  wait_until([&] { return waiting_call_count == 0; });
}

TEST_F(GrpcAttacks, UselessFrames) {
  begin();
  const std::string words = "11 too many useless frames";
  EXPECT_EQ(last_words(times(10'100, kPing)), words);
  EXPECT_THAT(last_words(times(10'100, encode_frame(static_cast<FrameType>(77), 0, 0))), StartsWith("11 "));
  EXPECT_EQ(last_words(times(1'100, encode_frame(FrameType::settings, 0, 0))), words);
  EXPECT_EQ(last_words(headers(1) + times(10'100, encode_frame(FrameType::data, 0, 1))), words);
  EXPECT_EQ(last_words(times(10'100, encode_frame(FrameType::priority, 0, 3, "\0\0\0\0\1"s))), words);
  EXPECT_EQ(last_words(times(10'100, encode_frame(FrameType::window_update, 0, 0, "\0\0\0\1"s))), words);
}

TEST_F(GrpcAttacks, AllowsAPingWithEachCall) {
  begin();
  TestClient client(port());
  for (int i = 0; i < 2'000; ++i) {
    for (int ping = 0; ping < 10; ++ping)
      client.ping();
    ASSERT_EQ(client.unary_call(kUnaryPath, "a").status(), "0");
  }
}

TEST_F(GrpcAttacks, EndlessHeaders) {
  begin();
  constexpr char kIndexedField = '\x90';  // accept-encoding: gzip, deflate
  const std::string start = headers(1, 0);
  EXPECT_THAT(last_words(start + times(17, encode_frame(FrameType::continuation, 0, 1))), StartsWith("11 "));
  EXPECT_EQ(
      last_words(start + times(2, encode_frame(FrameType::continuation, 0, 1, std::string(16'384, kIndexedField)))),
      "11 a header is too large");
  EXPECT_EQ(last_words(encode_frame(FrameType::headers, kFlagEndHeaders, 1, std::string(1'000, kIndexedField))),
            "11 a header is too large");
  EXPECT_THAT(last_words(start + kPing), StartsWith("1 "));
}

TEST_F(GrpcAttacks, ClientThatDoesNotReceive) {
  options.limits.write_timeout = seconds(30);
  begin();
  TestClient no_window(port(), 0), never_reads(port(), 1u << 30);
  const auto call = no_window.start_call(kUnaryPath, frame_message("10000"));
  ASSERT_TRUE(no_window.receive_until(call, [](const auto& state) { return state.header(":status") == "200"; }));
  never_reads.start_call(kUnaryPath, frame_message("50000000"));
  wait_until([&] { return usage.response_memory.used_bytes > 40'000'000; });
  EXPECT_EQ(connection_count(), 3u);  // the response has started
  clock.advance(seconds(30));
  EXPECT_EQ(no_window.receive_until_closed(), "11 the client is reading too slowly");
  wait_until([&] { return usage.response_memory.used_bytes == 0; });
}

TEST_F(GrpcAttacks, StreamThatIsNotRead) {
  options.limits.max_unsent_bytes = 100'000;
  begin();
  TestClient client(port(), 0);
  client.start_call(kStreamPath, frame_message("times 10000"), false);
  wait_until([&] { return sent_message_count > 0; });
  EXPECT_EQ(other->unary_call(kUnaryPath, "a").status(), "0");
  EXPECT_EQ(sent_message_count, 10);
}

TEST_F(GrpcAttacks, MemoryLimit) {
  options.limits.receive_timeout = seconds(1000);
  begin();
  usage.request_memory.max_bytes = 8'000'000;
  TestClient holder(port()), requester(port());
  holder.start_call(kUnaryPath, frame_message(std::string(5'000'000, 'm')).substr(0, 700'000), false);
  while (usage.request_memory.used_bytes < 5'000'000)
    ASSERT_TRUE(holder.receive());
  EXPECT_EQ(requester.unary_call(kUnaryPath, std::string(2'000'000, 'm')).status(), "14");
  EXPECT_EQ(requester.unary_call(kUnaryPath, "small").status(), "0");
}

TEST_F(GrpcAttacks, ClosesSilentConnectionsAfterAPing) {
  options.limits.idle_timeout = seconds(300);
  begin();
  http::RawClient client(port());
  client.send(kClientPreface + encode_frame(FrameType::settings, kFlagAck, 0));
  client.read_until(encode_frame(FrameType::settings, kFlagAck, 0));
  clock.advance(seconds(150));
  EXPECT_NE(client.read_until(encode_frame(FrameType::ping, 0, 0, "alive???")), "");
  clock.advance(seconds(150));
  EXPECT_EQ(last_words(client), "0 idle timeout");
  other.reset();
}

TEST_F(GrpcAttacks, ConnectionLimit) {
  usage.max_connections = 16;  // two of them are reserved for other clients
  begin();
  std::vector<std::unique_ptr<TestClient>> listeners;
  for (int i = 0; i < 10; ++i) {
    auto& client = *listeners.emplace_back(std::make_unique<TestClient>(port()));
    client.receive_messages_until(client.start_call(kStreamPath, frame_message("1"), false), "of 1 ");
  }
  for (int i = 0; i < 50; ++i)
    http::RawClient(port()).send(kClientPreface);
  std::vector<std::unique_ptr<http::RawClient>> silent;
  for (int i = 0; i < 20; ++i)
    silent.push_back(std::make_unique<http::RawClient>(port()));
  TestClient late(port());
  EXPECT_EQ(late.unary_call(kUnaryPath, "a").status(), "0");
  for (auto& client : listeners)
    EXPECT_EQ(client->unary_call(kUnaryPath, "a").status(), "0");
  other.reset();
}

}  // namespace
}  // namespace cc::grpc
