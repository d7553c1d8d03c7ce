#include "documents/schema/readings.h"

#include <algorithm>
#include <string>
#include <utility>

#include "documents/lint/yaml_plain_scalar.h"

namespace cc::schema {
namespace {

// JSON Schema has no dates, so they are texts.
TreePtr node_as_read_by(const lint::Reader& reader, std::string_view text, std::uint64_t place) {
  static const lint::Reader boot = *lint::parse_reader("spring-boot");
  std::string value = lint::read_plain(reader, text);
  if (value == lint::read_plain(boot, text)) return plain_node(text, place);
  const bool is_number = value.find_first_not_of("0123456789+-.e") == std::string::npos;
  if (is_number || value == "true" || value == "false") return value_node(std::move(value), place);
  return text_node(std::string(text), place);
}

}  // namespace

void for_each_reading(Format format, std::string_view content, const lint::Readers& readers,
                      const std::function<bool(const DocumentTree&)>& use) {
  const lint::Readers parsers = lint::readers_of(format, readers);
  if (format != Format::yaml || parsers.empty()) {
    use(read_tree(format, content));
    return;
  }
  for (auto reader = parsers.begin(); reader != parsers.end(); ++reader) {
    if (std::any_of(parsers.begin(), reader, std::bind_front(lint::read_plain_alike, *reader))) continue;
    bool may_differ = false;
    const auto read = [&](std::string_view text, std::uint64_t place) {
      if (!lint::may_differ(text)) return plain_node(text, place);
      may_differ = true;
      return node_as_read_by(*reader, text, place);
    };
    if (!use(read_tree(format, content, read)) || !may_differ) return;
  }
}

}  // namespace cc::schema
