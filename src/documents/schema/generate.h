// Generates a schema from existing configs, as a starting point for users. It contains the types, the keys that all
// configs have, and values only if no others are possible.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/lint/parser.h"
#include "model/types.h"

namespace cc::schema {

struct ConfigSample {
  ConfigFormat format = ConfigFormat::yaml;
  std::string_view content;     // passes validate_syntax()
  lint::ParserSpecs parsers{};  // as for Schema::validate()
};

// Returns the schema as JSON. It contains keys and types, but no values of the samples. Returns exhausted if
// Schema::parse() would reject it, and invalid_argument if no sample is an object. Fails with timeout once `deadline`
// has passed.
Result<std::string> infer_schema(std::span<const ConfigSample> samples, const Deadline& deadline = {});

}  // namespace cc::schema
