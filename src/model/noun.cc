#include "model/noun.h"

#include <algorithm>
#include <string>

namespace cc {

ErrorValue noun(std::string_view english) {
  std::string reason = "noun_" + std::string(english);
  std::ranges::replace(reason, ' ', '_');
  const Error phrase = restore_error(Code::internal, reason, {});
  return phrase.reason.empty() ? ErrorValue(english) : ErrorValue(phrase);
}

}  // namespace cc
