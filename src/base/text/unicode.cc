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

icu::StringPiece piece(std::string_view text) {
  return {text.data(), static_cast<int32_t>(text.size())};
}

// Null if ICU's built-in data is missing.
const icu::Normalizer2* form_c() {
  UErrorCode error = U_ZERO_ERROR;
  return icu::Normalizer2::getNFCInstance(error);
}

// Without case, compatibility forms and invisible characters.
icu::UnicodeString case_folded(const icu::UnicodeString& text) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const form = icu::Normalizer2::getNFKCCasefoldInstance(error);
  return form == nullptr ? text : form->normalize(text, error);
}

// Equal for confusable texts.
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

std::string to_nfc(std::string_view text) {
  const icu::Normalizer2* const form = is_ascii(text) ? nullptr : form_c();
  if (form == nullptr) return std::string(text);
  std::string out;
  icu::StringByteSink<std::string> sink(&out);
  UErrorCode error = U_ZERO_ERROR;
  form->normalizeUTF8(0, piece(text), sink, nullptr, error);
  return U_SUCCESS(error) ? out : std::string(text);
}

bool is_nfc(std::string_view text) {
  return is_ascii(text) || to_nfc(text) == text;
}

std::string to_lower_case(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const Character next = first_character(text);
    if (next.bytes > 1) {
      append_utf8(out, static_cast<char32_t>(u_tolower(static_cast<UChar32>(next.code))));
    } else {
      out.push_back(lower(text[0]));
    }
    text.remove_prefix(next.step());
  }
  return out;
}

bool look_alike(std::string_view one, std::string_view other) {
  if (is_ascii(one) && is_ascii(other)) return equal_ignoring_case(one, other);
  const icu::UnicodeString first = icu::UnicodeString::fromUTF8(piece(one));
  const icu::UnicodeString second = icu::UnicodeString::fromUTF8(piece(other));
  if (confusable_skeleton(case_folded(first)) == confusable_skeleton(case_folded(second))) return true;
  // Some letters are confusable only in upper case, such as the Latin and the Cyrillic "B".
  return confusable_skeleton(case_folded(confusable_skeleton(first))) ==
         confusable_skeleton(case_folded(confusable_skeleton(second)));
}

}  // namespace cc
