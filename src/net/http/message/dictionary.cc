#include "net/http/message/dictionary.h"

#include "base/compression.h"
#include "base/crypto/crypto.h"

namespace cc::http {
namespace {

constexpr std::size_t kSha256Size = 32;

// A frame that decoders of zstd skip. It contains the hash of the dictionary.
std::string dcz_header(std::string_view dictionary) {
  using namespace std::string_literals;
  return "\x5e\x2a\x4d\x18\x20\x00\x00\x00"s + sha256(dictionary);
}

}  // namespace

std::string format_available_dictionary_header(std::string_view dictionary) {
  return ':' + to_base64(sha256(dictionary)) + ':';
}

std::optional<std::string> parse_available_dictionary_header(std::string_view value) {
  if (value.size() < 2 || value.front() != ':' || value.back() != ':') return std::nullopt;
  auto hash = from_base64(value.substr(1, value.size() - 2));
  return hash && hash->size() == kSha256Size ? hash : std::nullopt;
}

std::string compress_with_dictionary(std::string_view bytes, std::string_view dictionary) {
  return dcz_header(dictionary) + zstd_compress(bytes, dictionary);
}

std::optional<std::string> decompress_with_dictionary(std::string_view body, std::string_view dictionary,
                                                      std::size_t max_bytes) {
  const std::string header = dcz_header(dictionary);
  if (!body.starts_with(header)) return std::nullopt;
  return zstd_decompress(body.substr(header.size()), max_bytes, dictionary);
}

}  // namespace cc::http
