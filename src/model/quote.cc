#include "model/quote.h"

#include "base/text/text.h"

namespace cc {

std::string quote_for_message(std::string_view text) {
  constexpr std::size_t kMaxBytes = 80;
  return '"' + escape_unprintable(text, kMaxBytes, "\"\\") + '"';
}

}  // namespace cc
