// Config keys and names: accepted ones must round-trip, rejected ones must have an explanation.
#include <cstdint>
#include <string>

#include "base/text/text.h"
#include "cost_limit.h"
#include "model/types.h"
#include "require.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  using cc::fuzz::require;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const cc::Result<cc::ConfigAddress> address = cc::ConfigAddress::parse(text);
  if (!address) {
    require(address.error().code == cc::Code::invalid_argument, "a refusal is an invalid argument");
    require(!address.error().message.empty(), "a refusal has a message");
    require(cc::find_invalid_utf8(address.error().message) == std::string::npos, "a message is valid UTF-8");
    require(address.error().message.find_first_of("\r\n\t\x1B") == std::string::npos,
            "a message has no control characters");
    require(address.error().message.size() < 1000, "a message is short, however long the key");
    return 0;
  }
  require(address->to_string() == text, "an accepted key comes back as it was");
  require(cc::validate(*address).has_value(), "the parts of an accepted key are accepted");
  const cc::Result<cc::ConfigAddress> reparsed = cc::ConfigAddress::parse(address->to_string());
  require(reparsed && *reparsed == *address, "an accepted key is read the same again");
  require(cc::find_invalid_utf8(text) == std::string::npos, "an accepted key is valid UTF-8");
  for (const char c : text)
    require(static_cast<unsigned char>(c) >= 0x20 && c != 0x7F, "it has no control characters");
  for (const std::string_view segment : cc::split(text, '/')) {
    require(!segment.empty() && segment != "." && segment != "..", "none of its segments is empty or dots");
  }
  const cc::Result<std::string> decoded = cc::percent_decode(cc::percent_encode(text, true));
  require(decoded && *decoded == text, "it survives being part of an address");
  return 0;
}
