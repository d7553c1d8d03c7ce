#include "model/noun.h"

#include <algorithm>
#include <string>

namespace cc {

MessageArg localize_noun(std::string_view english_noun) {
  std::string reason = "noun_" + std::string(english_noun);
  std::ranges::replace(reason, ' ', '_');
  const Error localized = error_from_fields(Code::internal, reason, {});
  return localized.reason.empty() ? MessageArg(english_noun) : MessageArg(localized);
}

}  // namespace cc
