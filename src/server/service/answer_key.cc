#include "server/service/answer_key.h"

#include <array>
#include <bit>

#include "model/gray.h"

namespace cc::service {
namespace {

constexpr std::size_t kUsualKeyPart = 256;  // bytes

template <class Number>
void append_key_number(std::string& to, Number number) {
  const auto bytes = std::bit_cast<std::array<char, sizeof(Number)>>(number);
  to.append(bytes.data(), bytes.size());
}

void append_key_text(std::string& to, std::string_view text) {
  append_key_number(to, static_cast<std::uint32_t>(text.size()));
  to += text;
}

}  // namespace

AnswerKey::AnswerKey(std::string_view form) {
  name_.reserve(kUsualKeyPart);
  version_.reserve(kUsualKeyPart);
  add(form);
}

AnswerKey& AnswerKey::add(std::string_view parameter) {
  append_key_text(name_, parameter);
  return *this;
}

AnswerKey& AnswerKey::add_source(const Release* release) {
  if (release == nullptr) return add("");
  has_secrets_ = has_secrets_ || release->secret || release->shows_values;
  // The variants of a config that different callers get at the same time.
  add(release->key_text).add(release->gray_name).add(is_given(*release) ? std::string_view(release->etag) : "");
  name_ += static_cast<char>(int{release->secret} | int{release->shows_values} << 1);
  // The entity tag alone identifies a release. The checksum also tells it from one of the time before a restore.
  add_version(release->etag).add_version(release->md5);
  append_key_number(version_,
                    std::array<std::uint64_t, 5>{release->version, release->created, release->flags,
                                                 static_cast<std::uint64_t>(release->format),
                                                 static_cast<std::uint64_t>(release->time.time_since_epoch().count())});
  return *this;
}

AnswerKey& AnswerKey::add_sources(const AnswerKey& sources) {
  has_secrets_ = has_secrets_ || sources.has_secrets_;
  return add(sources.name_).add_version(sources.version_);
}

AnswerKey& AnswerKey::add_version(std::string_view text) {
  append_key_text(version_, text);
  return *this;
}

AnswerKey& AnswerKey::add_version(std::uint64_t number) {
  append_key_number(version_, number);
  return *this;
}

AnswerKey& AnswerKey::mark_secret() {
  has_secrets_ = true;
  return add("secret");
}

}  // namespace cc::service
