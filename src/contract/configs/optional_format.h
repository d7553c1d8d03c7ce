// The member "format" in the body of a request.
#pragma once

#include "contract/common.h"

namespace cc::contract {

// For a std::optional<Format>. "" is read as absent, since many clients send that for a text that they have not set.
inline const Codec& optional_format_codec() {
  static const Codec kCodec = [] {
    Codec codec = get_codec(TypeTag<std::optional<ConfigFormat>>());
    codec.decode = [](const json::value& input, void* out, std::string_view name, DecodeMode mode) -> Result<> {
      if (input.get_string().empty()) return {};
      return get_codec(TypeTag<std::optional<ConfigFormat>>()).decode(input, out, name, mode);
    };
    return codec;
  }();
  return kCodec;
}

}  // namespace cc::contract
