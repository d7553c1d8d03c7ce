// Gives many keys of a config new values.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"

namespace cc {

struct DocumentValue {
  std::size_t document_index = 0;
  std::string key, value;
};

// Like set_document_value() for each of the values. Those that are no lists are written together, with one parse.
// Fails with timeout after `deadline`.
Result<std::string> set_document_values(ConfigFormat format, std::string_view content,
                                        std::span<const DocumentValue> values, const Deadline& deadline);

}  // namespace cc
