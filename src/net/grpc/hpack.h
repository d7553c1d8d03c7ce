// Header compression (RFC 7541) by nghttp2. Without dynamic tables, so that connections keep no state between requests.
#pragma once

#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

struct nghttp2_hd_deflater;
struct nghttp2_hd_inflater;

namespace cc::grpc {

struct FreeHeaderCoder {
  void operator()(nghttp2_hd_deflater* encoder) const noexcept;
  void operator()(nghttp2_hd_inflater* decoder) const noexcept;
};

// Shared by all connections of a thread. The first header block of a connection must begin with kNoTable.
class HeaderEncoder {
 public:
  static constexpr char kNoTable = 0x20;  // dynamic table size update to 0

  HeaderEncoder();
  std::string encode(std::initializer_list<std::pair<std::string_view, std::string_view>> fields);

 private:
  std::unique_ptr<nghttp2_hd_deflater, FreeHeaderCoder> encoder_;
};

// A decoder with an empty table. Shared by the connections of a thread whose clients have stopped using a table.
class EmptyHeaderTable {
 public:
  nghttp2_hd_inflater* decoder();     // ready for a new block
  void reset() { decoder_.reset(); }  // after an incomplete block

 private:
  std::unique_ptr<nghttp2_hd_inflater, FreeHeaderCoder> decoder_;
};

// Decoder of one connection. Until the client has acknowledged the table size 0, it may use a table of 4 KiB; then the
// memory is freed.
class HeaderDecoder {
 public:
  enum class Status { whole, too_large, malformed };  // after too_large and malformed no further block can be decoded
  using OnField = std::function<void(std::string_view name, std::string_view value)>;

  // `max`: total size of names and values, with 32 bytes for each field, as defined by RFC 9113.
  Status decode(std::string_view block, std::size_t max, EmptyHeaderTable& shared, const OnField& on_field);
  void table_is_empty();

 private:
  std::unique_ptr<nghttp2_hd_inflater, FreeHeaderCoder> own_;  // while the client may use a table
  bool empty_ = false;
};

}  // namespace cc::grpc
