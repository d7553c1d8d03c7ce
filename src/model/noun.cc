#include "model/noun.h"

#include <algorithm>
#include <string>

namespace cc {

ErrorValue localize_noun(std::string_view english_noun) {
  std::string reason = "noun_" + std::string(english_noun);
  std::ranges::replace(reason, ' ', '_');
  const Error localized = restore_error(Code::internal, reason, {});
  return localized.reason.empty() ? ErrorValue(english_noun) : ErrorValue(localized);
}

}  // namespace cc
