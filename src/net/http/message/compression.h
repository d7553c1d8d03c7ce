// Compression of responses. The ETag does not depend on the encoding, so that a client can use it in If-Match; `Vary:
// Accept-Encoding` keeps caches correct.
#pragma once

#include <string>
#include <string_view>

#include "net/http/message/request_response.h"

namespace cc::http {

std::string_view to_string(ContentEncoding encoding);  // as in Content-Encoding

// The client's Accept-Encoding.
class AcceptedEncodings {
 public:
  void add(std::string_view field_value);
  // The encoding to use. At the same weight zstd is preferred to gzip.
  ContentEncoding preferred() const;
  // For bodies that are stored as gzip.
  bool accepts_gzip() const { return (gzip_weight_ >= 0 ? gzip_weight_ : wildcard_weight_) > 0; }
  // See dictionary.h. `*` does not include it.
  bool accepts_dcz() const { return dcz_weight_ > 0; }

 private:
  // Weights in thousandths, -1: not named.
  short gzip_weight_ = -1, zstd_weight_ = -1, dcz_weight_ = -1, identity_weight_ = -1, wildcard_weight_ = -1;
};

// Whether the server may compress the body: its type is compressible, it has 1 KiB to 1 MiB, and no header forbids it.
bool is_compressible(const Response& response);
// Compresses the body and sets Content-Encoding, if that is useful.
void compress_body(Response& response, ContentEncoding encoding);
// "" if the text has less than 1 KiB or does not become smaller, and for ContentEncoding::identity.
std::string compress_if_smaller(std::string_view text, ContentEncoding encoding);

// "" when compression fails.
std::string encode_content(std::string_view bytes, ContentEncoding encoding);
// Only for gzip that this program or its build has made; "" for anything else.
std::string decode_gzip(std::string_view bytes);

}  // namespace cc::http
