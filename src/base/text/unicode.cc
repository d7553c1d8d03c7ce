#include "base/text/unicode.h"

#include <algorithm>

#include <unicode/bytestream.h>
#include <unicode/normalizer2.h>
#include <unicode/stringpiece.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>
#include <unicode/uspoof.h>

#include "base/text/append_utf8.h"
#include "base/text/text.h"
#include "base/text/utf8.h"

namespace cc {
namespace {

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

icu::StringPiece to_icu_view(std::string_view text) {
  return {text.data(), static_cast<int32_t>(text.size())};
}

// Null if ICU's built-in data is missing.
const icu::Normalizer2* nfc_normalizer() {
  UErrorCode error = U_ZERO_ERROR;
  return icu::Normalizer2::getNFCInstance(error);
}

// Also folds compatibility forms and removes invisible characters (NFKC_Casefold).
icu::UnicodeString fold_case(const icu::UnicodeString& text) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const normalizer = icu::Normalizer2::getNFKCCasefoldInstance(error);
  return normalizer == nullptr ? text : normalizer->normalize(text, error);
}

// Confusable strings have the same skeleton (UTS #39).
icu::UnicodeString confusable_skeleton(const icu::UnicodeString& text) {
  static const USpoofChecker* const checker = [] {
    UErrorCode error = U_ZERO_ERROR;
    return uspoof_open(&error);
  }();
  UErrorCode error = U_ZERO_ERROR;
  icu::UnicodeString skeleton;
  uspoof_getSkeletonUnicodeString(checker, 0, text, skeleton, &error);
  return U_SUCCESS(error) ? skeleton : text;
}

}  // namespace

std::optional<std::uint32_t> find_invisible_character(std::string_view text) {
  if (is_ascii(text)) return std::nullopt;
  const icu::UnicodeString characters = icu::UnicodeString::fromUTF8(to_icu_view(text));
  for (int32_t at = 0; at < characters.length(); at = characters.moveIndex32(at, 1)) {
    const UChar32 c = characters.char32At(at);
    if (c >= 0x80 && (u_isUWhiteSpace(c) != 0 || u_hasBinaryProperty(c, UCHAR_DEFAULT_IGNORABLE_CODE_POINT) != 0))
      return static_cast<std::uint32_t>(c);
  }
  return std::nullopt;
}

std::string to_nfc(std::string_view text) {
  const icu::Normalizer2* const normalizer = is_ascii(text) ? nullptr : nfc_normalizer();
  if (normalizer == nullptr) return std::string(text);
  std::string out;
  icu::StringByteSink<std::string> sink(&out);
  UErrorCode error = U_ZERO_ERROR;
  normalizer->normalizeUTF8(0, to_icu_view(text), sink, nullptr, error);
  return U_SUCCESS(error) ? out : std::string(text);
}

bool is_nfc(std::string_view text) {
  return is_ascii(text) || to_nfc(text) == text;
}

std::string to_unicode_lower(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const Utf8Char next = decode_first_utf8_char(text);
    if (next.byte_length > 1) {
      append_utf8(out, static_cast<char32_t>(u_tolower(static_cast<UChar32>(next.code_point))));
    } else {
      out.push_back(to_ascii_lower(text[0]));
    }
    text.remove_prefix(next.bytes_to_advance());
  }
  return out;
}

bool are_confusable(std::string_view a, std::string_view b) {
  if (is_ascii(a) && is_ascii(b)) return equals_ignore_case(a, b);
  const icu::UnicodeString first = icu::UnicodeString::fromUTF8(to_icu_view(a));
  const icu::UnicodeString second = icu::UnicodeString::fromUTF8(to_icu_view(b));
  if (confusable_skeleton(fold_case(first)) == confusable_skeleton(fold_case(second))) return true;
  // Some letters are confusable only in upper case, such as the Latin and the Cyrillic "B".
  return confusable_skeleton(fold_case(confusable_skeleton(first))) ==
         confusable_skeleton(fold_case(confusable_skeleton(second)));
}

}  // namespace cc
