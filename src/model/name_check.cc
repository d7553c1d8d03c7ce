#include "model/name_check.h"

#include <fmt/format.h>

#include "base/text/unicode.h"
#include "model/quote.h"

namespace cc {

Result<> check_nfc(std::string_view name, std::string_view what) {
  if (is_nfc(name)) return {};
  return fail(Code::invalid_argument,
              fmt::format("{} {} has letters with separate marks, as macOS writes them; write it in Unicode's composed "
                          "form (NFC), which looks the same: {}",
                          what, quote(name), quote(to_nfc(name))));
}

Result<> check_new_name(std::string_view name, std::string_view what, std::size_t limit) {
  TRYV(check_name(name, what, limit));
  return check_nfc(name, what);
}

}  // namespace cc
