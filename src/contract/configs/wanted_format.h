// The member "format" in the body of a request.
#pragma once

#include "contract/common.h"

namespace cc::contract {

// For a std::optional<Format>. "" is read as absent, since many clients send that for a text that they have not set.
inline const Type& wanted_format_type() {
  static const Type kType = [] {
    Type type = type_of(Of<std::optional<Format>>());
    type.read = [](const json::value& from, void* into, std::string_view name, Reading reading) -> Result<> {
      if (from.get_string().empty()) return {};
      return type_of(Of<std::optional<Format>>()).read(from, into, name, reading);
    };
    return type;
  }();
  return kType;
}

}  // namespace cc::contract
