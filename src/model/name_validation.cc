#include "model/name_validation.h"

#include "base/text/unicode.h"
#include "model/errors.h"
#include "model/noun.h"

namespace cc {

Result<> validate_nfc(std::string_view name, std::string_view subject) {
  if (is_nfc(name)) return {};
  return fail(errors::NameNotComposed{.what = localize_noun(subject), .name = name, .composed = to_nfc(name)});
}

Result<> validate_new_name(std::string_view name, std::string_view subject, std::size_t max_bytes) {
  TRYV(validate_name(name, subject, max_bytes));
  return validate_nfc(name, subject);
}

}  // namespace cc
