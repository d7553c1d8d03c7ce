#include "net/grpc/http2_session.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <stdexcept>

#include <nghttp2/nghttp2.h>

namespace cc::grpc {
namespace {

constexpr std::string_view kPreface = NGHTTP2_CLIENT_MAGIC;
constexpr std::size_t kFrameHeaderSize = 9, kMaxFrameSize = 16u << 10;
constexpr std::uint32_t kMaxHeaderListSize = 16u << 10, kMaxHeaderBlockSize = 32u << 10;
constexpr std::size_t kFieldOverhead = 32;  // RFC 9113, section 6.5.2
// Flow control windows. No memory is reserved for them.
constexpr std::uint32_t kWindow = 4u << 20, kStreamWindow = 1u << 20;
constexpr std::uint64_t kResetBurst = 500, kResetsPerSecond = 100;

constexpr std::int32_t kFrameCost = 1, kSettingsCost = 10, kHeadersCost = 20;
constexpr std::int32_t kRequestCredit = 10, kDataCredit = 2;

// nghttp2_nv has pointers to non-const, but nghttp2 only reads through them.
std::uint8_t* as_uint8(std::string_view text) {
  return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
}

std::string_view as_string_view(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// For calls that fail only when memory is exhausted, whatever the client does.
std::size_t throw_if_error(ssize_t result) {
  if (result < 0) throw std::runtime_error(nghttp2_strerror(static_cast<int>(result)));
  return static_cast<std::size_t>(result);
}

template <class T>
std::unique_ptr<T, void (*)(T*)> make_owned(int (*create)(T**), void (*destroy)(T*)) {
  T* object = nullptr;
  throw_if_error(create(&object));
  return {object, destroy};
}

// The frame buffer is most of a session, and only its first bytes are used (see read_data). It would still be resident
// if malloc recycled the pages of a large response for it, so those pages go back to the kernel.
void* reallocate(void* old, std::size_t size, void*) noexcept {
  static const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  if (old != nullptr || size < kMaxFrameSize || page >= kMaxFrameSize) return std::realloc(old, size);
  size = (size + page - 1) / page * page;
  void* buffer = std::aligned_alloc(page, size);
  if (buffer != nullptr) ::madvise(buffer, size, MADV_DONTNEED);
  return buffer;
}

// A smaller header table would save memory, but nghttp2 then disconnects every client that does not confirm the new
// size, even one that never uses the table.
void submit_settings(nghttp2_session* session, std::uint32_t max_streams) {
  const std::array<nghttp2_settings_entry, 3> settings{{{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, max_streams},
                                                        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindow},
                                                        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, kMaxHeaderListSize}}};
  throw_if_error(nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size()));
}

int submit_headers(nghttp2_session* session, std::int32_t stream, std::uint8_t flags, const Headers& headers) {
  std::vector<nghttp2_nv> fields;
  fields.reserve(headers.size());
  for (const auto& [name, value] : headers)
    fields.push_back({as_uint8(name), as_uint8(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  return nghttp2_submit_headers(session, flags, stream, nullptr, fields.data(), fields.size(), nullptr);
}

// Empty when there is nothing to send. Valid until the next call.
std::string_view next_output(nghttp2_session* session) {
  const std::uint8_t* bytes = nullptr;
  const std::size_t size = throw_if_error(nghttp2_session_mem_send(session, &bytes));
  return as_string_view(bytes, size);
}

}  // namespace

// These run inside nghttp2, so they neither call the handler nor destroy a stream. They find streams by ID, so nghttp2
// holds no pointer that could dangle.
struct Http2Session::Callbacks {
  static Http2Session& from_user_data(void* user) { return *static_cast<Http2Session*>(user); }

  static int on_header(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name_bytes, std::size_t name_size,
                       const std::uint8_t* value_bytes, std::size_t value_size, std::uint8_t, void* user) noexcept {
    Http2Session& self = from_user_data(user);
    self.header_list_size_ += name_size + value_size + kFieldOverhead;
    if (self.header_list_size_ > kMaxHeaderListSize) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const std::string_view name = as_string_view(name_bytes, name_size),
                           value = as_string_view(value_bytes, value_size);
    if (name == ":method") self.head_.method = value;
    if (name == ":path") self.head_.path = value;
    if (name == "content-type") self.head_.content_type = value;
    if (name.starts_with("x-forwarded-") || name == "forwarded" || name == "via") self.head_.is_proxied = true;
    return 0;
  }

  static int on_data_chunk(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data, std::size_t size,
                           void* user) noexcept {
    from_user_data(user).events_.data += as_string_view(data, size);
    return 0;
  }

  static int on_frame_recv(nghttp2_session*, const nghttp2_frame* frame, void* user) noexcept {
    Http2Session& self = from_user_data(user);
    const nghttp2_frame_hd& header = frame->hd;
    self.started_ = true;
    if (header.type == NGHTTP2_SETTINGS && (header.flags & NGHTTP2_FLAG_ACK) != 0) self.settings_acked_ = true;
    if (header.type != NGHTTP2_HEADERS && header.type != NGHTTP2_DATA) return 0;
    self.events_.stream_id = header.stream_id;
    self.events_.is_request = header.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
    self.events_.end_stream = (header.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    return 0;
  }

  static int on_frame_send(nghttp2_session* session, const nghttp2_frame* frame, void* user) noexcept {
    const nghttp2_frame_hd& header = frame->hd;
    if (header.type == NGHTTP2_GOAWAY && frame->goaway.error_code != NGHTTP2_NO_ERROR)
      from_user_data(user).terminated_ = true;
    // After a complete response, the client need not send the rest of its request (RFC 9113, section 8.1).
    if (header.type == NGHTTP2_HEADERS && (header.flags & NGHTTP2_FLAG_END_STREAM) != 0 &&
        nghttp2_session_get_stream_remote_close(session, header.stream_id) == 0)
      return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, header.stream_id, NGHTTP2_NO_ERROR);
    return 0;
  }

  static int on_stream_close(nghttp2_session*, std::int32_t id, std::uint32_t, void* user) noexcept {
    if (Stream* stream = from_user_data(user).find_stream(id)) stream->closed_ = true;
    return 0;
  }

  // With NO_COPY, data bypasses the session's 16 KiB frame buffer, so most of that buffer never becomes resident.
  static ssize_t read_data(nghttp2_session*, std::int32_t id, std::uint8_t*, std::size_t max_bytes,
                           std::uint32_t* flags, nghttp2_data_source*, void* user) noexcept {
    Http2Session& self = from_user_data(user);
    if (self.output_->size() >= self.max_output_bytes_) return NGHTTP2_ERR_PAUSE;
    const Stream* stream = self.find_stream(id);
    if (stream == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (stream->unsent_bytes() <= max_bytes) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(std::min(stream->unsent_bytes(), max_bytes));
  }

  static int send_data(nghttp2_session* session, nghttp2_frame* frame, const std::uint8_t* header, std::size_t size,
                       nghttp2_data_source*, void* user) noexcept {
    Http2Session& self = from_user_data(user);
    Stream* stream = self.find_stream(frame->hd.stream_id);
    if (stream == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    self.output_->append(as_string_view(header, kFrameHeaderSize))
        .append(stream->send_buffer_, stream->send_offset_, size);
    stream->send_offset_ += size;
    self.refill_frame_budget(kDataCredit);
    if (stream->unsent_bytes() > 0) return 0;
    std::string().swap(stream->send_buffer_);
    stream->send_offset_ = 0;
    return stream->finishing_ ? submit_headers(session, stream->id_, NGHTTP2_FLAG_END_STREAM, stream->trailers_) : 0;
  }
};

void Http2Session::SessionDeleter::operator()(nghttp2_session* session) const noexcept {
  nghttp2_session_del(session);
}

std::string encode_server_settings(std::uint32_t max_streams) {
  const auto callbacks = make_owned(nghttp2_session_callbacks_new, nghttp2_session_callbacks_del);
  nghttp2_session* session = nullptr;
  throw_if_error(nghttp2_session_server_new(&session, callbacks.get(), nullptr));
  const std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> owner(session, nghttp2_session_del);
  submit_settings(session, max_streams);
  return std::string(next_output(session));
}

void Http2Session::open_session() {
  const auto callbacks = make_owned(nghttp2_session_callbacks_new, nghttp2_session_callbacks_del);
  nghttp2_session_callbacks_set_on_header_callback(callbacks.get(), Callbacks::on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks.get(), Callbacks::on_data_chunk);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks.get(), Callbacks::on_frame_recv);
  nghttp2_session_callbacks_set_on_frame_send_callback(callbacks.get(), Callbacks::on_frame_send);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks.get(), Callbacks::on_stream_close);
  nghttp2_session_callbacks_set_send_data_callback(callbacks.get(), Callbacks::send_data);

  const auto option = make_owned(nghttp2_option_new, nghttp2_option_del);
  nghttp2_option_set_no_recv_client_magic(option.get(), 1);
  nghttp2_option_set_stream_reset_rate_limit(option.get(), kResetBurst, kResetsPerSecond);
  // gRPC libraries send metadata as the application gave it.
  nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(option.get(), 1);
  // An idle connection should keep nothing of its past responses.
  nghttp2_option_set_no_closed_streams(option.get(), 1);
  nghttp2_option_set_max_deflate_dynamic_table_size(option.get(), 0);

  nghttp2_mem allocator{.malloc = [](std::size_t size, void*) { return std::malloc(size); },
                        .free = [](void* memory, void*) { std::free(memory); },
                        .calloc = [](std::size_t count, std::size_t size, void*) { return std::calloc(count, size); },
                        .realloc = reallocate};
  nghttp2_session* session = nullptr;
  throw_if_error(nghttp2_session_server_new3(&session, callbacks.get(), this, option.get(), &allocator));
  session_.reset(session);
}

// nghttp2 gets one whole frame at a time, because it reports neither the frames that it ignores nor that one is
// incomplete. The limits on floods and on time need to know both.
std::size_t Http2Session::receive(std::string_view bytes) {
  std::size_t used = session_ || terminated_ ? 0 : receive_preface(bytes);
  while (session_ && !terminated_ && bytes.size() - used >= kFrameHeaderSize) {
    const std::uint8_t* header = as_uint8(bytes.substr(used));
    const std::size_t length = std::size_t{header[0]} << 16u | std::size_t{header[1]} << 8u | header[2];
    if (length > kMaxFrameSize) terminate(NGHTTP2_FRAME_SIZE_ERROR, "a frame is too large");
    if (terminated_ || bytes.size() - used < kFrameHeaderSize + length) break;
    receive_frame(bytes.substr(used, kFrameHeaderSize + length));
    used += kFrameHeaderSize + length;
    for (const auto& stream : streams_) {
      if (stream->closed_ && !stream->finishing_) handler_.on_reset(*stream);
    }
    remove_closed_streams();
  }
  return terminated_ ? bytes.size() : used;
}

std::size_t Http2Session::receive_preface(std::string_view bytes) {
  if (bytes.starts_with(kPreface)) {
    open_session();
    submit_settings(session_.get(), options_.max_streams);
    throw_if_error(nghttp2_session_set_local_window_size(session_.get(), NGHTTP2_FLAG_NONE, 0, kWindow));
    serialize_frames(control_frames_, 0);
    return kPreface.size();
  }
  if (kPreface.starts_with(bytes)) return 0;
  if (bytes.front() < 'A' || bytes.front() > 'Z') {
    terminate(NGHTTP2_PROTOCOL_ERROR, "this is not HTTP/2");
  } else {
    control_frames_ = options_.http1_rejection_response;
    terminated_ = true;
  }
  return 0;
}

void Http2Session::receive_frame(std::string_view frame) {
  if (const ssize_t result = nghttp2_session_mem_recv(session_.get(), as_uint8(frame), frame.size()); result < 0) {
    session_.reset();  // It must not be used after an error, so a new one writes the GOAWAY.
    return terminate(NGHTTP2_ENHANCE_YOUR_CALM, nghttp2_strerror(static_cast<int>(result)));
  }
  // nghttp2 ends a stream or the connection only when it sends the error.
  serialize_frames(control_frames_, 0);

  const std::uint8_t type = as_uint8(frame)[3], flags = as_uint8(frame)[4];
  const bool has_headers = type == NGHTTP2_HEADERS || type == NGHTTP2_CONTINUATION;
  if (has_headers) header_block_size_ += frame.size();
  if (header_block_size_ > kMaxHeaderBlockSize || header_list_size_ > kMaxHeaderListSize)
    terminate(NGHTTP2_ENHANCE_YOUR_CALM, "a header is too large");
  if (terminated_ || (has_headers && (flags & NGHTTP2_FLAG_END_HEADERS) == 0)) return;
  header_block_size_ = header_list_size_ = 0;

  if (dispatch(std::exchange(events_, {}))) return;
  frame_budget_ -= has_headers ? kHeadersCost : type == NGHTTP2_SETTINGS ? kSettingsCost : kFrameCost;
  if (frame_budget_ < 0) terminate(NGHTTP2_ENHANCE_YOUR_CALM, "too many useless frames");
}

// Returns whether the frame has advanced a request.
bool Http2Session::dispatch(const FrameEvents& events) {
  const RequestHead head = std::exchange(head_, {});
  if (events.is_request) {
    if (auto stream = handler_.make_stream(events.stream_id)) {
      last_stream_id_ = events.stream_id;
      handler_.on_request(*streams_.emplace_back(std::move(stream)), head);
    } else {
      throw_if_error(
          nghttp2_submit_rst_stream(session_.get(), NGHTTP2_FLAG_NONE, events.stream_id, NGHTTP2_REFUSED_STREAM));
    }
  }
  Stream* stream = find_stream(events.stream_id);
  if (stream == nullptr) return false;
  if (!events.data.empty()) handler_.on_data(*stream, events.data);
  if (events.end_stream) {
    refill_frame_budget(kRequestCredit);
    handler_.on_end_stream(*stream);
  }
  return events.is_request || events.end_stream || !events.data.empty();
}

void Http2Session::refill_frame_budget(std::int32_t frame_count) {
  frame_budget_ = std::min(frame_budget_ + frame_count, kMaxFrameBudget);
}

void Http2Session::terminate(std::uint32_t error_code, std::string_view reason) {
  if (terminated_) return;
  if (!session_) open_session();
  throw_if_error(nghttp2_submit_goaway(session_.get(), NGHTTP2_FLAG_NONE, last_stream_id_, error_code, as_uint8(reason),
                                       reason.size()));
  serialize_frames(control_frames_, 0);
  terminated_ = true;
}

void Http2Session::send_goaway() {
  if (terminated_ || std::exchange(going_away_, true)) return;
  if (!session_) return terminate(NGHTTP2_NO_ERROR, "");
  throw_if_error(
      nghttp2_submit_goaway(session_.get(), NGHTTP2_FLAG_NONE, last_stream_id_, NGHTTP2_NO_ERROR, nullptr, 0));
  serialize_frames(control_frames_, 0);  // Until it is sent, nghttp2 accepts new streams.
}

void Http2Session::send_ping() {
  if (started_ && !terminated_)
    throw_if_error(nghttp2_submit_ping(session_.get(), NGHTTP2_FLAG_NONE, as_uint8("alive???")));
}

void Http2Session::close() {
  terminated_ = true;
  session_.reset();
  streams_.clear();
}

void Http2Session::send_headers(Stream& stream, const Headers& headers) {
  if (!terminated_ && !stream.is_finished())
    throw_if_error(submit_headers(session_.get(), stream.id_, NGHTTP2_FLAG_NONE, headers));
}

void Http2Session::send_data(Stream& stream, std::string data) {
  if (terminated_ || stream.is_finished() || data.empty()) return;
  if (stream.unsent_bytes() > 0) {
    stream.send_buffer_.erase(0, std::exchange(stream.send_offset_, 0)).append(data);
    return;
  }
  stream.send_buffer_ = std::move(data);
  const nghttp2_data_provider provider{.source = {}, .read_callback = Callbacks::read_data};
  throw_if_error(nghttp2_submit_data(session_.get(), NGHTTP2_FLAG_NONE, stream.id_, &provider));
}

void Http2Session::finish_stream(Stream& stream, Headers trailers) {
  if (stream.is_finished()) return;
  stream.finishing_ = true;
  stream.trailers_ = std::move(trailers);
  if (!terminated_ && stream.unsent_bytes() == 0)
    throw_if_error(submit_headers(session_.get(), stream.id_, NGHTTP2_FLAG_END_STREAM, stream.trailers_));
}

Stream* Http2Session::find_stream(std::int32_t id) {
  const auto found = std::ranges::find(streams_, id, &Stream::id_);
  return found == streams_.end() || (*found)->closed_ ? nullptr : found->get();
}

void Http2Session::remove_closed_streams() {
  std::erase_if(streams_, [](const auto& stream) { return stream->closed_; });
}

bool Http2Session::has_unsent_output() const {
  if (!control_frames_.empty()) return true;
  if (!session_ || terminated_) return false;
  return nghttp2_session_want_write(session_.get()) != 0 ||
         std::ranges::any_of(streams_, [](const auto& stream) { return stream->unsent_bytes() > 0; });
}

// Appends the frames that nghttp2 has queued, but DATA only while `out` is smaller than `max_bytes`.
void Http2Session::serialize_frames(std::string& out, std::size_t max_bytes) {
  output_ = &out;
  max_output_bytes_ = max_bytes;
  for (auto bytes = next_output(session_.get()); !bytes.empty(); bytes = next_output(session_.get()))
    out += bytes;
  output_ = nullptr;
  if (nghttp2_session_want_read(session_.get()) == 0) terminated_ = true;
}

void Http2Session::take_output(std::string& out, std::size_t max_bytes) {
  out += std::exchange(control_frames_, {});
  if (session_ && !terminated_) serialize_frames(out, max_bytes);
  remove_closed_streams();
}

}  // namespace cc::grpc
