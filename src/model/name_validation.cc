#include "model/name_validation.h"

#include "base/text/unicode.h"
#include "model/errors.h"
#include "model/noun.h"

namespace cc {

Result<> validate_nfc(std::string_view name, std::string_view field_name) {
  if (is_nfc(name)) return {};
  return fail(errors::NameNotComposed{.what = localize_noun(field_name), .name = name, .composed = to_nfc(name)});
}

Result<> validate_new_name(std::string_view name, std::string_view field_name, std::size_t max_bytes) {
  TRYV(validate_name(name, field_name, max_bytes));
  return validate_nfc(name, field_name);
}

}  // namespace cc
