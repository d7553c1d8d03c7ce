// Compression of responses. The ETag does not depend on the encoding, so that a client can use it in If-Match; `Vary:
// Accept-Encoding` keeps caches correct.
#pragma once

#include <string>
#include <string_view>

#include "net/http/message/request_response.h"

namespace cc::http {

std::string_view to_string(ContentEncoding encoding);  // Returns the name used in Content-Encoding.

// The preferences from a request's Accept-Encoding headers.
class AcceptedEncodings {
 public:
  void add(std::string_view field_value);
  // Returns the encoding with the highest weight. zstd wins a tie with gzip.
  ContentEncoding preferred() const;
  // Returns true if gzip is acceptable even if not preferred, which matters for precompressed bodies.
  bool accepts_gzip() const { return (gzip_weight_ >= 0 ? gzip_weight_ : wildcard_weight_) > 0; }
  // Returns true only if the client lists dcz (dictionary.h) explicitly. The wildcard does not count.
  bool accepts_dictionary_zstd() const { return dcz_weight_ > 0; }

 private:
  // These are q-values in thousandths, or -1 if the encoding is not listed.
  short gzip_weight_ = -1, zstd_weight_ = -1, dcz_weight_ = -1, identity_weight_ = -1, wildcard_weight_ = -1;
};

// Returns true if the body has a compressible type and a size of 1 KiB to 1 MiB, and no header forbids compression.
bool is_compressible(const Response& response);
// Compresses the body and sets Content-Encoding, unless compress_if_smaller() declines.
void compress_body(Response& response, ContentEncoding encoding);
// Returns the compressed bytes, or "" if `text` is under 1 KiB, does not shrink, or `encoding` is identity.
std::string compress_if_smaller(std::string_view text, ContentEncoding encoding);

// Encodes `bytes` regardless of size. Returns "" on failure.
std::string encode_content(std::string_view bytes, ContentEncoding encoding);
// Returns "" for invalid input. The output size is unbounded, so use it only on data from this program or its build.
std::string decode_gzip(std::string_view bytes);

}  // namespace cc::http
