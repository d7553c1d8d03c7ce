#include "net/grpc/hpack.h"

#include <array>
#include <new>
#include <vector>

#include <nghttp2/nghttp2.h>

namespace cc::grpc {
namespace {

constexpr std::size_t kFieldOverhead = 32;

std::unique_ptr<nghttp2_hd_inflater, FreeHeaderCoder> make_decoder() {
  nghttp2_hd_inflater* made = nullptr;
  if (nghttp2_hd_inflate_new(&made) != 0) throw std::bad_alloc();
  return std::unique_ptr<nghttp2_hd_inflater, FreeHeaderCoder>(made);
}

std::uint8_t* bytes_of(std::string_view text) {
  return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
}

HeaderDecoder::Status decode_with(nghttp2_hd_inflater* decoder, std::string_view block, std::size_t max,
                                  const HeaderDecoder::OnField& on_field) {
  using Status = HeaderDecoder::Status;
  std::size_t size = 0;
  for (;;) {
    nghttp2_nv field;
    int flags = 0;
    const auto used = nghttp2_hd_inflate_hd2(decoder, &field, &flags, bytes_of(block), block.size(), 1);
    if (used < 0) return Status::malformed;
    block.remove_prefix(static_cast<std::size_t>(used));
    if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0) {
      size += field.namelen + field.valuelen + kFieldOverhead;
      if (size > max) return Status::too_large;
      on_field({reinterpret_cast<const char*>(field.name), field.namelen},
               {reinterpret_cast<const char*>(field.value), field.valuelen});
    }
    if ((flags & NGHTTP2_HD_INFLATE_FINAL) != 0) {
      nghttp2_hd_inflate_end_headers(decoder);
      return Status::whole;
    }
    if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0 && block.empty()) return Status::malformed;
  }
}

}  // namespace

void FreeHeaderCoder::operator()(nghttp2_hd_deflater* encoder) const noexcept {
  nghttp2_hd_deflate_del(encoder);
}

void FreeHeaderCoder::operator()(nghttp2_hd_inflater* decoder) const noexcept {
  nghttp2_hd_inflate_del(decoder);
}

HeaderEncoder::HeaderEncoder() {
  nghttp2_hd_deflater* made = nullptr;
  if (nghttp2_hd_deflate_new(&made, 0) != 0) throw std::bad_alloc();
  encoder_.reset(made);
  encode({{":status", "200"}});  // its result begins with kNoTable, which nghttp2 writes only once
}

std::string HeaderEncoder::encode(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  std::vector<nghttp2_nv> all;
  for (const auto& [name, value] : fields)
    all.push_back({.name = bytes_of(name),
                   .value = bytes_of(value),
                   .namelen = name.size(),
                   .valuelen = value.size(),
                   .flags = NGHTTP2_NV_FLAG_NONE});
  std::string block(nghttp2_hd_deflate_bound(encoder_.get(), all.data(), all.size()), '\0');
  const auto size = nghttp2_hd_deflate_hd(encoder_.get(), bytes_of(block), block.size(), all.data(), all.size());
  if (size < 0) throw std::bad_alloc();
  block.resize(static_cast<std::size_t>(size));
  return block;
}

nghttp2_hd_inflater* EmptyHeaderTable::decoder() {
  if (!decoder_) {
    decoder_ = make_decoder();
    nghttp2_hd_inflate_change_table_size(decoder_.get(), 0);
    constexpr std::string_view kBegin{&HeaderEncoder::kNoTable, 1};
    decode_with(decoder_.get(), kBegin, 0, {});
  }
  return decoder_.get();
}

HeaderDecoder::Status HeaderDecoder::decode(std::string_view block, std::size_t max, EmptyHeaderTable& shared,
                                            const OnField& on_field) {
  if (empty_) {
    const Status status = decode_with(shared.decoder(), block, max, on_field);
    if (status != Status::whole) shared.reset();
    return status;
  }
  if (!own_) own_ = make_decoder();
  return decode_with(own_.get(), block, max, on_field);
}

void HeaderDecoder::table_is_empty() {
  empty_ = true;
  own_.reset();
}

}  // namespace cc::grpc
