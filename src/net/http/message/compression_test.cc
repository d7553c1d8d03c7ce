#include "net/http/message/compression.h"

#include <gtest/gtest.h>
#include <zlib.h>

#include "base/compression.h"
#include "net/http/server_test_base.h"

namespace cc::http {
namespace {

ContentEncoding best(std::initializer_list<std::string_view> fields) {
  AcceptedEncodings accepted;
  for (const auto field : fields)
    accepted.add(field);
  return accepted.preferred();
}

std::string gunzip(const std::string& bytes, std::size_t size) {
  std::string out(size, '\0');
  z_stream stream{};
  EXPECT_EQ(inflateInit2(&stream, 15 + 16), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  EXPECT_EQ(inflate(&stream, Z_FINISH), Z_STREAM_END);
  inflateEnd(&stream);
  return out;
}

std::string properties() {
  std::string out;
  for (int i = 0; out.size() < 5000; ++i)
    out += "spring.datasource.hikari.pool-" + std::to_string(i) + ".size=10\n";
  return out;
}

TEST(AcceptEncoding, SelectsThePreferredEncodingOfTheClient) {
  EXPECT_EQ(best({}), ContentEncoding::identity);
  EXPECT_EQ(best({""}), ContentEncoding::identity);
  EXPECT_EQ(best({"br"}), ContentEncoding::identity);
  EXPECT_EQ(best({"gzip"}), ContentEncoding::gzip);
  EXPECT_EQ(best({"GZip"}), ContentEncoding::gzip);
  EXPECT_EQ(best({"gzip, deflate, br, zstd"}), ContentEncoding::zstd);
  EXPECT_EQ(best({"gzip", "zstd"}), ContentEncoding::zstd);
  EXPECT_EQ(best({"zstd;q=0.5, gzip;q=0.8"}), ContentEncoding::gzip);
  EXPECT_EQ(best({"zstd ; Q=0.801, gzip;q=0.8"}), ContentEncoding::zstd);
  EXPECT_EQ(best({"gzip;q=0"}), ContentEncoding::identity);
  EXPECT_EQ(best({"gzip;q=0.000"}), ContentEncoding::identity);
  EXPECT_EQ(best({"*"}), ContentEncoding::zstd);
  EXPECT_EQ(best({"*, zstd;q=0"}), ContentEncoding::gzip);
  EXPECT_EQ(best({"*;q=0"}), ContentEncoding::identity);
  EXPECT_EQ(best({"identity, gzip;q=0.5"}), ContentEncoding::identity);
  EXPECT_EQ(best({"identity;q=0, gzip;q=0.5"}), ContentEncoding::gzip);
}

TEST(AcceptEncoding, ReportsWhetherGzipIsAccepted) {
  const auto takes_gzip = [](std::string_view value) {
    AcceptedEncodings accepted;
    accepted.add(value);
    return accepted.accepts_gzip();
  };
  for (const char* value : {"gzip", "gzip, deflate, br, zstd", "*", "identity, gzip;q=0.1"})
    EXPECT_TRUE(takes_gzip(value)) << value;
  for (const char* value : {"", "br", "zstd", "gzip;q=0", "*, gzip;q=0"})
    EXPECT_FALSE(takes_gzip(value)) << value;
}

TEST(Compress, DecompressesOnlyItsOwnFormats) {
  for (const std::string& text : {std::string(), std::string("short"), properties(), std::string(1u << 20, 'x')})
    EXPECT_EQ(decode_gzip(encode_content(text, ContentEncoding::gzip)), text);
  EXPECT_EQ(decode_gzip("no gzip"), "");
  EXPECT_EQ(decode_gzip(encode_content(properties(), ContentEncoding::gzip).substr(0, 50)), "");
}

TEST(Compress, CompressesTextAndSetsTheHeader) {
  const std::string text = properties();
  for (const ContentEncoding coding : {ContentEncoding::gzip, ContentEncoding::zstd}) {
    Response response = Response::text(200, text).add_header("ETag", "\"7\"");
    ASSERT_TRUE(is_compressible(response));
    compress_body(response, coding);
    EXPECT_LT(response.body().size(), text.size() / 2);
    EXPECT_EQ(response.header("Content-Encoding"), coding == ContentEncoding::gzip ? "gzip" : "zstd");
    EXPECT_EQ(response.header("ETag"), "\"7\"");
    const std::string bytes(response.body());
    EXPECT_EQ(coding == ContentEncoding::gzip ? gunzip(bytes, text.size()) : zstd_decompress(bytes, text.size()), text);
  }
}

TEST(Compress, SkipsBodiesThatWouldNotBecomeSmaller) {
  EXPECT_FALSE(is_compressible(Response::text(200, std::string(1000, 'x'))));
  EXPECT_FALSE(is_compressible(Response(200).add_header("Content-Type", "image/png").set_body(properties())));
  EXPECT_FALSE(
      is_compressible(Response::text(200, properties()).add_header("Cache-Control", "no-cache, no-transform")));

  std::string noise;
  for (unsigned i = 0, value = 1; i < 4096; ++i, value = value * 1664525U + 1013904223U)
    noise += static_cast<char>(value >> 24);
  Response random = Response::text(200, noise);
  compress_body(random, ContentEncoding::zstd);
  EXPECT_EQ(random.header("Content-Encoding"), "");
  EXPECT_EQ(random.body(), noise);
}

using HttpCompression = ServerTest;

TEST_F(HttpCompression, IsNegotiated) {
  const auto content = std::make_shared<std::string>(properties());
  add_route(Method::get, "/text", [&](Request&) {
    return Response(200).add_header("Content-Type", "application/yaml").set_shared_body(content, *content);
  });
  start();
  RawClient client(port());
  const RawResponse plain = client.round_trip("GET /text HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_EQ(plain.body, *content);
  EXPECT_EQ(plain.header("Vary"), "Accept-Encoding");
  const RawResponse encoded = client.round_trip("GET /text HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n\r\n");
  EXPECT_EQ(encoded.header("Content-Encoding"), "gzip");
  EXPECT_EQ(gunzip(encoded.body, content->size()), *content);
}

}  // namespace
}  // namespace cc::http
