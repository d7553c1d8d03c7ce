// Validates documents against JSON Schemas. The first byte selects the format as in fuzz_format. A schema, a line break
// and U+0000 follow, and the rest is the document. Every input must terminate, and problems must have a position.
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text/text.h"
#include "cost_limit.h"
#include "documents/formats/format.h"
#include "documents/schema/generate.h"
#include "documents/schema/schema.h"
#include "require.h"

using cc::fuzz::require;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit(std::chrono::seconds(3));  // two checks, each with its budget
  if (size == 0) return 0;
  const auto format = static_cast<cc::ConfigFormat>(data[0] % 6);
  const std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::size_t end = rest.find('\0');
  if (end == std::string_view::npos) return 0;
  const std::string_view content = rest.substr(end + 1);
  const bool is_document = cc::validate_syntax(format, content).has_value();
  if (const auto schema = cc::schema::Schema::parse(rest.substr(0, end)); schema && is_document) {
    for (const cc::lint::Problem& problem : schema->validate(format, content)) {
      require(problem.offset <= content.size() && problem.line >= 1 && problem.column >= 1, "a problem has a place");
      require(!problem.message.empty(), "a problem has a message");
      require(cc::find_invalid_utf8(problem.message) == std::string_view::npos, "a message is valid UTF-8");
    }
  }
  if (!is_document || !cc::schema::supports_schema(format)) return 0;
  const cc::schema::ConfigSample sample{.format = format, .content = content};
  if (const auto proposed = cc::schema::infer_schema({&sample, 1})) {
    const auto schema = cc::schema::Schema::parse(*proposed);
    require(schema.has_value(), "a proposed schema is one: " + *proposed);
    const auto problems = schema->validate(format, content);
    require(problems.empty(), "its sample satisfies it: " + (problems.empty() ? "" : problems[0].message) + *proposed);
  }
  return 0;
}
