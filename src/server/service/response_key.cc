#include "server/service/response_key.h"

#include <array>
#include <bit>

#include "model/changes/overlay.h"

namespace cc::service {
namespace {

constexpr std::size_t kKeyReserveBytes = 256;

template <class Number>
void append_key_number(std::string& out, Number number) {
  const auto bytes = std::bit_cast<std::array<char, sizeof(Number)>>(number);
  out.append(bytes.data(), bytes.size());
}

void append_key_text(std::string& out, std::string_view text) {
  append_key_number(out, static_cast<std::uint32_t>(text.size()));
  out += text;
}

}  // namespace

ResponseCacheKey::ResponseCacheKey(std::string_view kind) {
  request_key_.reserve(kKeyReserveBytes);
  version_.reserve(kKeyReserveBytes);
  add_parameter(kind);
}

ResponseCacheKey& ResponseCacheKey::add_parameter(std::string_view parameter) {
  append_key_text(request_key_, parameter);
  return *this;
}

ResponseCacheKey& ResponseCacheKey::add_release(const Release* release) {
  if (release == nullptr) return add_parameter("");
  has_secrets_ = has_secrets_ || release->is_secret || release->is_revealed;
  // The variants of a config that different callers get at the same time.
  add_parameter(release->address_text).add_parameter(has_overlay_etag(*release) ? std::string_view(release->etag) : "");
  request_key_ +=
      static_cast<char>(int{release->is_secret} | int{release->is_revealed} << 1 | int{release->is_candidate} << 2);
  // The entity tag alone identifies a release. The checksum also tells it from one of the time before a restore.
  add_version(release->etag).add_version(release->md5);
  append_key_number(version_, std::array<std::uint64_t, 6>{
                                  release->change_number, release->number, release->create_revision,
                                  release->consul_flags, static_cast<std::uint64_t>(release->format),
                                  static_cast<std::uint64_t>(release->published_at.time_since_epoch().count())});
  return *this;
}

ResponseCacheKey& ResponseCacheKey::append_key(const ResponseCacheKey& other) {
  has_secrets_ = has_secrets_ || other.has_secrets_;
  return add_parameter(other.request_key_).add_version(other.version_);
}

ResponseCacheKey& ResponseCacheKey::add_version(std::string_view text) {
  append_key_text(version_, text);
  return *this;
}

ResponseCacheKey& ResponseCacheKey::add_version(std::uint64_t number) {
  append_key_number(version_, number);
  return *this;
}

ResponseCacheKey& ResponseCacheKey::mark_secret() {
  has_secrets_ = true;
  return add_parameter("secret");
}

}  // namespace cc::service
