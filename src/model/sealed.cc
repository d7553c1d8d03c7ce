#include "model/sealed.h"

#include <fmt/format.h>

namespace cc {

std::string_view find_sealed_value(std::string_view text, std::size_t from) {
  constexpr std::size_t kShortest = 80;  // characters between the brackets; shorter texts are ordinary text
  for (std::size_t at = text.find(kSealedValueBegin, from); at != std::string_view::npos;
       at = text.find(kSealedValueBegin, at + 1)) {
    const std::size_t end = text.find_first_not_of(kSealedValueCharacters, at + kSealedValueBegin.size());
    if (end != std::string_view::npos && text[end] == ')' && end - at - kSealedValueBegin.size() >= kShortest)
      return text.substr(at, end + 1 - at);
  }
  return {};
}

std::string_view key_ids_in(std::string_view wrapped) {
  if (!wrapped.starts_with(kKeyringMagic) || wrapped.size() == kKeyringMagic.size()) return {};
  const std::size_t size = static_cast<unsigned char>(wrapped[kKeyringMagic.size()]) * kKeyIdSize;
  const std::string_view ids = wrapped.substr(kKeyringMagic.size() + 1, size);
  return ids.size() == size ? ids : std::string_view();
}

bool has_key_id(std::string_view ids, std::string_view id) {
  for (std::size_t at = 0; at < ids.size(); at += kKeyIdSize) {
    if (ids.substr(at, kKeyIdSize) == id) return true;
  }
  return false;
}

std::string place_of_password(std::string_view user) {
  return fmt::format("{}/password/{}", kVotersOnly, user);
}

std::string place_of_receiver(std::string_view subscription, std::string_view part) {
  return fmt::format("{}/subscription/{}/{}", kVotersOnly, subscription, part);
}

// The key of a config has more slashes.
std::string place_of_access_key(std::string_view id, std::string_view environment, bool only_reads) {
  return fmt::format("{}/{}", only_reads ? environment : kVotersOnly, id);
}

}  // namespace cc
