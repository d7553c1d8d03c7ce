// The server side of an HTTP/2 connection, without any I/O: it consumes received bytes, calls a Handler, and produces
// bytes to send. nghttp2 implements the protocol, and this class adds the limits missing there. Not thread-safe.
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

// One request and its response. Owned by the Http2Session.
class Stream {
 public:
  explicit Stream(std::int32_t id) : id_(id) {}
  virtual ~Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  std::int32_t id() const { return id_; }
  bool is_finished() const { return finishing_ || closed_; }  // True after finish_stream() or a reset.
  std::size_t unsent_bytes() const { return send_buffer_.size() - send_offset_; }
  std::size_t memory_usage() const { return send_buffer_.capacity(); }

 private:
  friend class Http2Session;

  const std::int32_t id_;
  bool finishing_ = false, closed_ = false;
  std::size_t send_offset_ = 0;
  std::string send_buffer_;  // The bytes from send_offset_ onward are unsent.
  Headers trailers_;         // Held back until the data is sent, which they would otherwise overtake.
};

struct RequestHead {
  std::string method, path, content_type;
  bool is_proxied = false;  // The request has a Forwarded, X-Forwarded-* or Via header.
};

// Returns the SETTINGS frame that this server sends first, by which a client can distinguish it from a proxy.
std::string encode_server_settings(std::uint32_t max_streams);

class Http2Session {
 public:
  static constexpr std::size_t kMaxOutputBytes = 64u << 10;
  static constexpr std::int32_t kMaxFrameBudget = 10'000;  // see refill_frame_budget()

  // Called only within receive(), and never from inside nghttp2. A handler may throw, and may call everything except
  // receive(), take_output() and close(). A stream is destroyed soon after on_reset().
  class Handler {
   public:
    virtual ~Handler() = default;
    // Returning null resets the stream with REFUSED_STREAM, which lets the client retry.
    virtual std::unique_ptr<Stream> make_stream(std::int32_t id) = 0;
    virtual void on_request(Stream& stream, const RequestHead& head) = 0;
    virtual void on_data(Stream& stream, std::string_view data) = 0;
    virtual void on_end_stream(Stream& stream) = 0;  // The client has finished sending.
    // Called if the client resets the stream, or causes a stream error, before finish_stream().
    virtual void on_reset(Stream& stream) = 0;
  };

  struct Options {
    std::uint32_t max_streams = 100;
    std::string http1_rejection_response;  // Sent verbatim to a client that speaks HTTP/1.1.
  };

  // Both arguments must outlive this object.
  Http2Session(Handler& handler, const Options& options) : handler_(handler), options_(options) {}
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  // Processes all complete frames and returns the number of bytes consumed. Pass the remainder again with more input.
  std::size_t receive(std::string_view bytes);
  bool has_started() const { return started_ || terminated_; }
  bool has_partial_headers() const { return header_block_size_ > 0; }
  bool is_settings_acked() const { return settings_acked_; }

  // Returns true once the session has ended. take_output() then yields the final bytes, including GOAWAY.
  bool is_terminated() const { return terminated_; }
  void terminate(std::uint32_t error_code, std::string_view reason);  // Takes an nghttp2_error_code.
  void send_goaway();  // Rejects new streams, but lets existing ones continue.
  void send_ping();
  void close();  // Frees the session and its streams, discarding their unsent data.

  // These three queue parts of a response. They do nothing if the stream has already finished.
  void send_headers(Stream& stream, const Headers& headers);
  void send_data(Stream& stream, std::string data);  // REQUIRES: send_headers() has been called.
  // Ends the stream once its queued data is sent. If send_headers() was not called, `trailers` must include the
  // headers.
  void finish_stream(Stream& stream, Headers trailers);

  Stream* find_stream(std::int32_t id);  // Returns null if the stream is closed.
  const std::vector<std::unique_ptr<Stream>>& streams() const { return streams_; }

  // Appends the bytes that can be sent now, stopping when `out` reaches roughly `max_bytes`.
  void take_output(std::string& out, std::size_t max_bytes = kMaxOutputBytes);
  bool has_unsent_output() const;  // Includes data that flow control is holding back.

  // Replenishes the credit that limits frame floods. Frames that advance no request spend credit, while requests and
  // responses earn it. The session is terminated when it runs out.
  void refill_frame_budget(std::int32_t frame_count);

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
  std::unique_ptr<nghttp2_session, SessionDeleter> session_;  // Created on the preface, so silent clients are cheap.
  std::vector<std::unique_ptr<Stream>> streams_;
  FrameEvents events_;
  RequestHead head_;
  std::size_t header_block_size_ = 0, header_list_size_ = 0;  // The current headers' compressed and decoded sizes.
  std::string control_frames_;                                // Non-DATA frames waiting for take_output().
  std::string* output_ = nullptr;  // This and max_output_bytes_ pass serialize_frames()'s arguments to callbacks.
  std::size_t max_output_bytes_ = 0;
  std::int32_t last_stream_id_ = 0;  // The latest stream that the handler accepted.
  std::int32_t frame_budget_ = kMaxFrameBudget;
  bool started_ = false, settings_acked_ = false, going_away_ = false, terminated_ = false;
};

}  // namespace cc::grpc
