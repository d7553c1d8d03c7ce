#include "base/text/decode_text.h"

#include <algorithm>

#include <unicode/ucnv.h>
#include <unicode/unistr.h>

#include "base/errors.h"
#include "base/text/text.h"

namespace cc {

Result<std::string> decode_text(std::string bytes, std::string_view encoding) {
  UErrorCode status = U_ZERO_ERROR;
  const auto size = static_cast<int32_t>(bytes.size());
  int32_t mark_size = 0;
  const char* marked = ucnv_detectUnicodeSignature(bytes.data(), size, &mark_size, &status);
  // The marks of other encodings, such as UTF-7, can be the beginning of a text.
  if (marked != nullptr && !std::string_view(marked).ends_with('E') && marked != std::string_view("UTF-8"))
    marked = nullptr;
  const std::string name(marked != nullptr ? marked : encoding);
  if (name.empty() || ucnv_compareNames(name.c_str(), "UTF-8") == 0) return bytes;
  const bool is_ascii = std::ranges::all_of(bytes, [](unsigned char c) { return c < 0x80; });
  if (marked == nullptr && !is_ascii && !bytes.contains('\0') && find_invalid_utf8(bytes) == std::string_view::npos)
    return fail(errors::TextIsUtf8{.name = name});
  // ICU takes a slash for the path of a file.
  const icu::LocalUConverterPointer converter(name.contains('/') ? nullptr : ucnv_open(name.c_str(), &status));
  if (converter.isNull()) return fail(errors::EncodingUnknown{.name = name});
  ucnv_setToUCallBack(converter.getAlias(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &status);
  const int32_t start = marked != nullptr ? mark_size : 0;
  const icu::UnicodeString text(bytes.data() + start, size - start, converter.getAlias(), status);
  if (U_FAILURE(status) != 0) return fail(errors::TextNotInEncoding{.name = name});
  std::string decoded;
  return text.toUTF8String(decoded);
}

}  // namespace cc
