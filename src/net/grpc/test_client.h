// A blocking gRPC client for tests, built on nghttp2's client session. It fails the test if a read times out.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>

#include "net/grpc/message.h"
#include "net/http/server_test_base.h"

namespace cc::grpc {

class TestClient {
 public:
  struct Call {
    std::map<std::string, std::string> headers;  // Includes the trailers.
    std::string received, unsent;
    bool end_stream = true, closed = false, deferred = false;
    std::uint32_t error_code = 0;

    std::string status() const { return header("grpc-status"); }
    std::string status_message() const { return header("grpc-message"); }
    std::string header(const std::string& name) const { return headers.contains(name) ? headers.at(name) : ""; }
    // Returns the messages received so far, each followed by a space.
    std::string format_messages() const {
      std::string joined;
      MessageReader reader;
      for (std::string_view rest = received; !rest.empty();) {
        if (reader.consume(rest, 100u << 20) != MessageReader::ReadStatus::complete) return joined + "...";
        joined += reader.take_message() + " ";
      }
      return joined;
    }
  };

  // `preamble` is sent before anything else, to imitate a proxy.
  explicit TestClient(std::uint16_t port, std::uint32_t window_bytes = 65'535, std::string_view preamble = "")
      : raw_client_(port) {
    raw_client_.send(preamble);
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry settings{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window_bytes};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &settings, 1);
    flush();
  }
  ~TestClient() { nghttp2_session_del(session_); }
  TestClient(const TestClient&) = delete;
  TestClient& operator=(const TestClient&) = delete;

  // Starts a call whose body begins with `bytes`, and returns its stream ID.
  std::int32_t start_call(std::string path, std::string bytes, bool end_stream = true,
                          std::map<std::string, std::string> extra_headers = {}) {
    std::map<std::string, std::string> fields{
        {":method", "POST"}, {":path", std::move(path)},           {":scheme", "http"},
        {":authority", "a"}, {"content-type", "application/grpc"}, {"te", "trailers"}};
    for (auto& [name, value] : extra_headers)
      fields[name] = value;
    std::vector<nghttp2_nv> name_values;
    const auto text = [](const std::string& str) {
      return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(str.data()));
    };
    for (const auto& [name, value] : fields)
      name_values.push_back({text(name), text(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
    auto call = std::make_unique<Call>();
    call->unsent = std::move(bytes);
    call->end_stream = end_stream;
    nghttp2_data_provider data{.source = {.ptr = call.get()}, .read_callback = read_data};
    const std::int32_t stream_id =
        nghttp2_submit_request(session_, nullptr, name_values.data(), name_values.size(), &data, nullptr);
    calls_[stream_id] = std::move(call);
    flush();
    return stream_id;
  }
  void send(std::int32_t stream_id, std::string_view bytes, bool end_stream = false) {
    Call& call = *calls_.at(stream_id);
    call.unsent += bytes;
    call.end_stream = end_stream;
    nghttp2_session_resume_data(session_, stream_id);
    flush();
  }
  void reset_stream(std::int32_t stream_id) {
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream_id, NGHTTP2_CANCEL);
    flush();
  }
  void ping() {
    nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
    flush();
  }

  // Receives until `condition` holds for the call. Returns false if the connection closes first.
  template <class Condition>
  bool receive_until(std::int32_t stream_id, Condition condition) {
    while (!condition(*calls_.at(stream_id))) {
      if (!receive()) return false;
    }
    return true;
  }
  const Call& wait_for_result(std::int32_t stream_id) {
    receive_until(stream_id, [](const Call& call) { return call.closed; });
    return *calls_.at(stream_id);
  }
  const Call& unary_call(std::string path, std::string message) {
    return wait_for_result(start_call(std::move(path), frame_message(std::move(message))));
  }
  // Receives messages of a stream until they end with `expected_suffix`.
  std::string receive_messages_until(std::int32_t stream_id, std::string_view expected_suffix) {
    receive_until(stream_id, [&](const Call& call) { return call.format_messages().ends_with(expected_suffix); });
    return calls_.at(stream_id)->format_messages();
  }
  // Receives until the server closes the connection. Returns the text of GOAWAY.
  std::string receive_until_closed() {
    while (receive()) {
    }
    return goaway_reason_;
  }
  bool receive() {
    char buffer[65536];
    const ssize_t bytes_read = ::recv(raw_client_.socket(), buffer, sizeof buffer, 0);
    if (bytes_read < 0 && (errno == EAGAIN || errno == EWOULDBLOCK))
      ADD_FAILURE() << "the server neither answered nor closed";
    if (bytes_read <= 0) return false;
    const auto used = nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(buffer),
                                               static_cast<std::size_t>(bytes_read));
    EXPECT_EQ(used, bytes_read) << nghttp2_strerror(static_cast<int>(used));
    flush();
    return used == bytes_read;
  }
  const std::string& goaway_reason() const { return goaway_reason_; }
  unsigned ping_ack_count() const { return ping_ack_count_; }
  http::RawClient& raw_client() { return raw_client_; }

 private:
  void flush() {
    for (const std::uint8_t* bytes = nullptr;;) {
      const auto size = nghttp2_session_mem_send(session_, &bytes);
      if (size <= 0) return;
      raw_client_.send({reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)});
    }
  }
  static TestClient& from_user_data(void* client) { return *static_cast<TestClient*>(client); }
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name, std::size_t name_size,
                       const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* client) {
    from_user_data(client).calls_.at(frame->hd.stream_id)->headers[{reinterpret_cast<const char*>(name), name_size}] = {
        reinterpret_cast<const char*>(value), value_size};
    return 0;
  }
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t stream_id, const std::uint8_t* data, std::size_t size,
                     void* client) {
    from_user_data(client).calls_.at(stream_id)->received.append(reinterpret_cast<const char*>(data), size);
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t stream_id, std::uint32_t error_code, void* client) {
    Call& call = *from_user_data(client).calls_.at(stream_id);
    call.closed = true;
    call.error_code = error_code;
    return 0;
  }
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* client) {
    if (frame->hd.type == NGHTTP2_GOAWAY) {
      const auto& data = frame->goaway;
      from_user_data(client).goaway_reason_ =
          std::to_string(data.error_code) + " " +
          std::string(reinterpret_cast<const char*>(data.opaque_data), data.opaque_data_len);
    }
    if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0)
      ++from_user_data(client).ping_ack_count_;
    return 0;
  }
  static ssize_t read_data(nghttp2_session*, std::int32_t, std::uint8_t* buffer, std::size_t size, std::uint32_t* flags,
                           nghttp2_data_source* source, void*) {
    Call& call = *static_cast<Call*>(source->ptr);
    if (call.unsent.empty() && !call.end_stream) return NGHTTP2_ERR_DEFERRED;
    const std::size_t count = std::min(size, call.unsent.size());
    std::ranges::copy(call.unsent.substr(0, count), buffer);
    call.unsent.erase(0, count);
    if (call.unsent.empty() && call.end_stream) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(count);
  }

  http::RawClient raw_client_;
  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, std::unique_ptr<Call>> calls_;
  std::string goaway_reason_;
  unsigned ping_ack_count_ = 0;
};

}  // namespace cc::grpc
