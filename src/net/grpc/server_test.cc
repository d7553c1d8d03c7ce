#include <gmock/gmock.h>

#include "net/grpc/server_test_base.h"

namespace cc::grpc {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

struct GrpcServer : ServerTest {};

TEST_F(GrpcServer, AnswersCalls) {
  start();
  TestClient client(port());
  for (const std::string message : {"a", "b", ""}) {
    const auto& call = client.unary_call(kUnaryPath, message);
    EXPECT_EQ(call.format_messages(), "answer to " + message + " ");
    EXPECT_EQ(call.header(":status"), "200");
    EXPECT_EQ(call.header("content-type"), "application/grpc");
    EXPECT_EQ(call.status(), "0");
    EXPECT_EQ(call.error_code, 0u);
  }
  EXPECT_EQ(service_count, 1);
}

TEST_F(GrpcServer, ReturnsErrorsWithStatusAndMessage) {
  start();
  TestClient client(port());
  const auto& error = client.unary_call(kUnaryPath, "error");
  EXPECT_EQ(error.status(), "5");
  EXPECT_EQ(error.status_message(), "no config \"%C3%A4\", 100%25 sure");
  EXPECT_EQ(client.unary_call(kUnaryPath, "throw").status(), "13");
  EXPECT_EQ(client.unary_call("/test.Test/other", "x").status(), "12");
  EXPECT_EQ(client.unary_call(kUnaryPath, "a").status(), "0");
}

TEST_F(GrpcServer, StreamsInBothDirectionsBesideCalls) {
  start();
  TestClient client(port());
  const auto stream = client.start_call(kStreamPath, frame_message("1"), false);
  EXPECT_EQ(client.receive_messages_until(stream, "of 1 "), "echo of 1 ");
  client.send(stream, frame_message("2") + frame_message("3"));
  EXPECT_EQ(client.unary_call(kUnaryPath, "a").status(), "0");
  EXPECT_EQ(client.receive_messages_until(stream, "of 3 "), "echo of 1 echo of 2 echo of 3 ");
  client.send(stream, "", true);
  EXPECT_EQ(client.wait_for_result(stream).status(), "0");
  EXPECT_EQ(closed_stream_count, 1);
  EXPECT_EQ(client.receive_messages_until(client.start_call(kStreamPath, frame_message("4"), false), "of 4 "),
            "echo of 4 ");
}

TEST_F(GrpcServer, EndsAConnectionOnWhichASecondClientOpensAStream) {
  start();
  TestClient client(port());
  const auto first = client.start_call(kStreamPath, frame_message("1"), false);
  EXPECT_EQ(client.receive_messages_until(first, "of 1 "), "echo of 1 ");
  EXPECT_EQ(client.unary_call(kStreamPath, "again").status(), "9");
  EXPECT_EQ(client.wait_for_result(first).status(), "14");
}

TEST_F(GrpcServer, TransfersLargeMessagesInBothDirections) {
  start();
  TestClient client(port(), 1'000);
  const auto& call = client.unary_call(kUnaryPath, std::string(9'000'000, 'm'));
  EXPECT_EQ(call.format_messages(), "9000000 bytes ");
  EXPECT_EQ(client.unary_call(kUnaryPath, "3000000").format_messages().size(), 3'000'001u);
  const auto& refused = client.unary_call(kUnaryPath, std::string((10u << 20) + 1, 'm'));
  EXPECT_EQ(refused.status(), "8");
  EXPECT_THAT(refused.status_message(), HasSubstr("10485761 bytes"));
  const auto& stranger = client.unary_call(kUnaryPath, "stranger" + std::string(1'000'000, 'm'));
  EXPECT_EQ(stranger.status(), "16");
  EXPECT_EQ(stranger.status_message(), "Login required");
  EXPECT_EQ(client.unary_call(kUnaryPath, "a").status(), "0");
}

TEST_F(GrpcServer, InvalidMessageEndsOnlyItsCall) {
  start();
  TestClient client(port());
  // compressed.
  EXPECT_EQ(client.wait_for_result(client.start_call(kUnaryPath, std::string("\1\0\0\0\1a", 6))).status(), "12");
  EXPECT_EQ(client.wait_for_result(client.start_call(kUnaryPath, std::string("\7\0\0\0\1a", 6))).status(), "13");
  // Incomplete message.
  EXPECT_EQ(client.wait_for_result(client.start_call(kUnaryPath, std::string("\0\0\0\0\2a", 6))).status(), "13");
  EXPECT_EQ(client.wait_for_result(client.start_call(kUnaryPath, "")).status(), "13");
  EXPECT_EQ(client.wait_for_result(client.start_call(kUnaryPath, frame_message("a") + frame_message("b"))).status(),
            "12");
  EXPECT_EQ(client.wait_for_result(client.start_call(kUnaryPath, "", true, {{":method", "GET"}})).header(":status"),
            "405");
  EXPECT_EQ(client.wait_for_result(client.start_call(kUnaryPath, "", true, {{"content-type", "text/html"}}))
                .header(":status"),
            "415");
  EXPECT_EQ(client.unary_call(kUnaryPath, "a").status(), "0");
}

TEST_F(GrpcServer, CancelsACallWhenItsClientDoes) {
  start();
  TestClient client(port());
  const auto call = client.start_call(kUnaryPath, frame_message("wait"));
  wait_until([&] { return waiting_call_count == 1; });
  client.reset_stream(call);
  wait_until([&] { return waiting_call_count == 0; });
  EXPECT_EQ(client.unary_call(kUnaryPath, "a").status(), "0");
}

TEST_F(GrpcServer, ForgetsADisconnectedClient) {
  start();
  {
    TestClient client(port());
    client.receive_messages_until(client.start_call(kStreamPath, frame_message("1"), false), "of 1 ");
    client.start_call(kUnaryPath, frame_message("wait"));
    wait_until([&] { return waiting_call_count == 1; });
  }
  wait_until([&] { return connection_count() == 0; });
  EXPECT_EQ(service_count, 0);
  EXPECT_EQ(waiting_call_count, 0);
}

TEST_F(GrpcServer, LetsAServiceCloseItsConnection) {
  start();
  TestClient streams(port()), calls(port());
  const auto stream = streams.start_call(kStreamPath, frame_message("1") + frame_message("close"), false);
  EXPECT_EQ(streams.receive_until_closed(), "0 ");
  EXPECT_EQ(streams.wait_for_result(stream).format_messages(), "echo of 1 ");
  EXPECT_EQ(streams.wait_for_result(stream).status(), "14");
  const auto call = calls.start_call(kUnaryPath, frame_message("close"));
  EXPECT_EQ(calls.receive_until_closed(), "0 ");
  EXPECT_EQ(calls.wait_for_result(call).format_messages(), "answer to close ");
  streams.raw_client().close();
  calls.raw_client().close();
  wait_until([&] { return connection_count() == 0; });
}

TEST_F(GrpcServer, ExplainsItselfToHttp1Clients) {
  start();
  http::RawClient client(port());
  client.send("POST /nacos/v1/cs/configs HTTP/1.1\r\nHost: a\r\n\r\n");
  const http::RawResponse response = client.read_response();
  EXPECT_EQ(response.status, 400u);
  EXPECT_THAT(response.body, HasSubstr("This port speaks gRPC"));
  EXPECT_TRUE(client.is_at_eof());
}

TEST_F(GrpcServer, StopsAfterAnsweringItsCalls) {
  start();
  TestClient client(port());
  const auto stream = client.start_call(kStreamPath, frame_message("1"), false);
  const auto call = client.start_call(kUnaryPath, frame_message("wait"));
  wait_until([&] { return waiting_call_count == 1; });
  auto stopping = stop_async(std::chrono::seconds(1000));
  while (client.goaway_reason().empty())
    ASSERT_TRUE(client.receive());
  EXPECT_FALSE(http::RawClient(port()).is_connected());
  wake_waiting_calls();
  EXPECT_EQ(client.wait_for_result(call).format_messages(), "answer to wait ");
  EXPECT_EQ(client.wait_for_result(stream).status(), "14");
  EXPECT_EQ(client.receive_until_closed(), "0 ");
  client.raw_client().close();
  stopping.get();
}

TEST_F(GrpcServer, EndsUnfinishedCallsAtTheDeadline) {
  start();
  TestClient client(port()), silent(port());
  http::RawClient half(port());
  half.send("PRI * HT");
  client.start_call(kUnaryPath, frame_message("wait"));
  wait_until([&] { return waiting_call_count == 1 && connection_count() == 3; });
  auto stopping = stop_async(std::chrono::milliseconds(20));
  clock.advance(std::chrono::milliseconds(20));
  stopping.get();
  EXPECT_EQ(waiting_call_count, 0);
}

TEST_F(GrpcServer, GetsTheAddressOfTheClientFromATrustedProxy) {
  options.is_trusted_proxy = [](std::string_view address) { return address == "127.0.0.1"; };
  start();
  TestClient proxied(port(), 65'535, "PROXY TCP4 192.0.2.7 10.0.0.1 51234 9848\r\n"), direct(port());
  EXPECT_EQ(proxied.unary_call(kUnaryPath, "address").format_messages(), "192.0.2.7 ");
  EXPECT_EQ(direct.unary_call(kUnaryPath, "address").format_messages(), "127.0.0.1 ");
}

}  // namespace
}  // namespace cc::grpc
