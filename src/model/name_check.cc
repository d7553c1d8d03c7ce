#include "model/name_check.h"

#include "base/text/unicode.h"
#include "model/errors.h"
#include "model/noun.h"

namespace cc {

Result<> check_nfc(std::string_view name, std::string_view what) {
  if (is_nfc(name)) return {};
  return fail(errors::NameNotComposed{.what = noun(what), .name = name, .composed = to_nfc(name)});
}

Result<> check_new_name(std::string_view name, std::string_view what, std::size_t limit) {
  TRYV(check_name(name, what, limit));
  return check_nfc(name, what);
}

}  // namespace cc
