// Server side of an HTTP/2 connection, without the socket: takes received bytes, calls a Handler, and produces bytes to
// send. An nghttp2 session implements the protocol, and this class adds the limits that nghttp2 lacks.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

struct nghttp2_session;

namespace cc::grpc {

using Headers = std::vector<std::pair<std::string, std::string>>;

// A request and its response.
class Stream {
 public:
  explicit Stream(std::int32_t id) : id_(id) {}
  virtual ~Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  std::int32_t id() const { return id_; }
  bool is_finished() const { return finishing_ || closed_; }  // the end of the response was requested
  std::size_t unsent_bytes() const { return send_buffer_.size() - send_offset_; }
  std::size_t memory_usage() const { return send_buffer_.capacity(); }

 private:
  friend class Http2Session;

  const std::int32_t id_;
  bool finishing_ = false, closed_ = false;
  std::size_t send_offset_ = 0;
  std::string send_buffer_;  // unsent data, from send_offset_ on
  Headers trailers_;         // wait for the unsent data, which they would otherwise overtake
};

struct RequestHead {
  std::string method, path, content_type;
  bool is_proxied = false;  // it has a field that proxies add
};

// The first frame of this server, by which a client can tell it from a proxy.
std::string encode_server_settings(std::uint32_t max_streams);

class Http2Session {
 public:
  static constexpr std::size_t kMaxOutputBytes = 64u << 10;
  static constexpr std::int32_t kMaxFrameCredit = 10'000;  // see add_frame_credit()

  // Called only within receive(), and never from inside nghttp2. A handler may throw, and may call everything except
  // receive(), take_output() and close(). A stream is destroyed soon after on_reset().
  class Handler {
   public:
    virtual ~Handler() = default;
    virtual std::unique_ptr<Stream> make_stream(std::int32_t id) = 0;  // null: refuse the stream; the client may retry
    virtual void on_request(Stream& stream, const RequestHead& head) = 0;
    virtual void on_data(Stream& stream, std::string_view data) = 0;
    virtual void on_end_stream(Stream& stream) = 0;  // the client has sent everything
    virtual void on_reset(Stream& stream) = 0;       // by the client or because of its error, before finish_stream()
  };

  struct Options {
    std::uint32_t max_streams = 100;
    std::string http1_response;  // response to a client that uses HTTP/1.1
  };

  // Both arguments must outlive this object.
  Http2Session(Handler& handler, const Options& options) : handler_(handler), options_(options) {}
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  // Processes complete frames and returns their size. Pass the rest again with the next bytes.
  std::size_t receive(std::string_view bytes);
  bool has_started() const { return started_ || terminated_; }
  bool has_partial_headers() const { return header_block_size_ > 0; }
  bool is_settings_acked() const { return settings_acked_; }  // whether the client has acknowledged the settings

  // The connection has ended: take_output() returns the last bytes, including GOAWAY with the reason.
  bool is_terminated() const { return terminated_; }
  void terminate(std::uint32_t error_code, std::string_view reason);  // `error_code`: an nghttp2_error_code
  void send_goaway();                                                 // refuses new streams; existing ones continue
  void send_ping();
  void close();  // frees the session and the streams, without sending their data

  // Responses. Ignored when the stream has already ended.
  void send_headers(Stream& stream, const Headers& headers);
  void send_data(Stream& stream, std::string data);  // requires: send_headers()
  // Ends the stream after its unsent data. Without a send_headers() before, `trailers` include the headers.
  void finish_stream(Stream& stream, Headers trailers);

  Stream* find_stream(std::int32_t id);  // null: it has ended
  const std::vector<std::unique_ptr<Stream>>& streams() const { return streams_; }

  // Appends data that may be sent now, about `max_bytes` bytes.
  void take_output(std::string& out, std::size_t max_bytes = kMaxOutputBytes);
  bool has_unsent_output() const;  // includes data blocked by flow control

  // Protects against floods of control frames: useless frames cost credit, requests and responses earn it. Without
  // credit the connection is closed.
  void add_frame_credit(std::int32_t amount);

 private:
  struct Callbacks;
  struct SessionDeleter {
    void operator()(nghttp2_session* session) const noexcept;
  };
  // What nghttp2 has reported about one frame.
  struct FrameEvents {
    std::int32_t stream_id = 0;
    bool is_request = false, end_stream = false;
    std::string data;
  };

  void open_session();
  std::size_t receive_preface(std::string_view bytes);
  void receive_frame(std::string_view frame);
  bool dispatch(const FrameEvents& events);
  void serialize_frames(std::string& out, std::size_t max_bytes);
  void remove_closed_streams();

  Handler& handler_;
  const Options& options_;
  std::unique_ptr<nghttp2_session, SessionDeleter> session_;  // null until the preface, so a silent client is cheap
  std::vector<std::unique_ptr<Stream>> streams_;
  FrameEvents events_;
  RequestHead head_;
  std::size_t header_block_size_ = 0, header_list_size_ = 0;  // of the current headers: compressed, and decoded
  std::string control_frames_;                                // frames other than DATA that wait for take_output()
  std::string* output_ = nullptr;  // this and max_output_bytes_ are the arguments of the running serialize_frames()
  std::size_t max_output_bytes_ = 0;
  std::int32_t last_stream_id_ = 0;  // the latest one that the handler has seen
  std::int32_t frame_credit_ = kMaxFrameCredit;
  bool started_ = false, settings_acked_ = false, going_away_ = false, terminated_ = false;
};

}  // namespace cc::grpc
