#include "net/http/message/compression.h"

#include <algorithm>

#include <zlib.h>

#include "base/compression.h"
#include "base/text/text.h"
#include "net/http/message/dictionary.h"
#include "net/http/message/header_fields.h"

namespace cc::http {
namespace {

constexpr std::size_t kMinCompressBytes = 1024;
constexpr std::size_t kMaxCompressBytes = 1u << 20;  // compressing more would block the I/O thread for too long
constexpr int kGzipLevel = 1;

// "0.5" → 500; 1000 when there is no weight.
short parse_quality(std::string_view parameters) {
  while (!parameters.empty()) {
    const auto end = std::min(parameters.find(';'), parameters.size());
    const std::string_view parameter = trim_whitespace(parameters.substr(0, end));
    parameters.remove_prefix(std::min(end + 1, parameters.size()));
    if (parameter.size() < 3 || to_ascii_lower(parameter[0]) != 'q' || parameter[1] != '=') continue;
    const std::string_view number = parameter.substr(2);
    if (number[0] != '0') return 1000;
    short weight = 0;
    short unit = 100;
    for (std::size_t i = 2; i < number.size() && i < 5 && number[i] >= '0' && number[i] <= '9'; ++i) {
      weight = static_cast<short>(weight + (number[i] - '0') * unit);
      unit = static_cast<short>(unit / 10);
    }
    return weight;
  }
  return 1000;
}

bool is_compressible_type(std::string_view type) {
  type = trim_whitespace(type.substr(0, type.find(';')));
  if (type == "text/event-stream") return false;
  return type.starts_with("text/") || type.starts_with("application/json") || type.ends_with("+json") ||
         type.ends_with("+xml") || type == "application/xml" || type == "application/yaml" ||
         type == "application/x-yaml" || type == "application/toml" || type == "application/javascript" ||
         type == "application/x-ndjson";
}

std::string encode_gzip(std::string_view bytes) {
  constexpr int kGzipWindow = 15 + 16;
  z_stream stream{};
  if (deflateInit2(&stream, kGzipLevel, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY) != Z_OK) return {};
  std::string out(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  const int result = deflate(&stream, Z_FINISH);
  out.resize(out.size() - stream.avail_out);
  deflateEnd(&stream);
  return result == Z_STREAM_END ? out : std::string{};
}

}  // namespace

void AcceptedEncodings::add(std::string_view field_value) {
  while (!field_value.empty()) {
    const std::string_view element = pop_list_element(field_value);
    const auto semicolon = std::min(element.find(';'), element.size());
    const std::string_view name = trim_whitespace(element.substr(0, semicolon));
    const short weight = parse_quality(element.substr(std::min(semicolon + 1, element.size())));
    if (equals_ignore_case(name, "gzip") || equals_ignore_case(name, "x-gzip")) gzip_weight_ = weight;
    if (equals_ignore_case(name, "zstd")) zstd_weight_ = weight;
    if (equals_ignore_case(name, kDictionaryZstdEncoding)) dcz_weight_ = weight;
    if (equals_ignore_case(name, "identity")) identity_weight_ = weight;
    if (name == "*") wildcard_weight_ = weight;
  }
}

ContentEncoding AcceptedEncodings::preferred() const {
  const short zstd = zstd_weight_ >= 0 ? zstd_weight_ : wildcard_weight_;
  const short gzip = gzip_weight_ >= 0 ? gzip_weight_ : wildcard_weight_;
  const short best = std::max(zstd, gzip);
  if (best <= 0 || identity_weight_ > best) return ContentEncoding::identity;
  return zstd >= gzip ? ContentEncoding::zstd : ContentEncoding::gzip;
}

std::string encode_content(std::string_view bytes, ContentEncoding encoding) {
  switch (encoding) {
    case ContentEncoding::gzip:
      return encode_gzip(bytes);
    case ContentEncoding::zstd:
      return zstd_compress(bytes);
    case ContentEncoding::identity:
      return std::string(bytes);
  }
  return {};
}

std::string decode_gzip(std::string_view bytes) {
  constexpr int kGzipWindow = 15 + 16;
  z_stream stream{};
  if (inflateInit2(&stream, kGzipWindow) != Z_OK) return {};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  std::string out;
  int result = Z_OK;
  while (result == Z_OK) {
    const std::size_t before = out.size();
    const std::size_t extra = std::max<std::size_t>(bytes.size() * 2, 1024);
    out.resize(before + extra);
    stream.next_out = reinterpret_cast<Bytef*>(out.data() + before);
    stream.avail_out = static_cast<uInt>(extra);
    result = inflate(&stream, Z_NO_FLUSH);
    out.resize(out.size() - stream.avail_out);
  }
  inflateEnd(&stream);
  return result == Z_STREAM_END ? out : std::string{};
}

std::string_view to_string(ContentEncoding encoding) {
  return encoding == ContentEncoding::gzip ? "gzip" : encoding == ContentEncoding::zstd ? "zstd" : "identity";
}

bool is_compressible(const Response& response) {
  const std::size_t size = response.body().size();
  return size >= kMinCompressBytes && size <= kMaxCompressBytes && !response.body_producer() &&
         response.header("Content-Encoding").empty() && is_compressible_type(response.header("Content-Type")) &&
         !response.header("Cache-Control").contains("no-transform");
}

void compress_body(Response& response, ContentEncoding encoding) {
  std::string compressed = compress_if_smaller(response.body(), encoding);
  if (!compressed.empty()) response.add_header("Content-Encoding", to_string(encoding)).set_body(std::move(compressed));
}

std::string compress_if_smaller(std::string_view text, ContentEncoding encoding) {
  if (encoding == ContentEncoding::identity || text.size() < kMinCompressBytes) return {};
  std::string compressed = encode_content(text, encoding);
  if (compressed.size() >= text.size()) return {};
  compressed.shrink_to_fit();
  return compressed;
}

}  // namespace cc::http
