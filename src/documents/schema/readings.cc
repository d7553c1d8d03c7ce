#include "documents/schema/readings.h"

#include <algorithm>

#include "documents/lint/yaml_plain_scalar.h"

namespace cc::schema {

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
      may_differ = may_differ || lint::may_differ(text);
      return lint::node_as_read_by(*reader, text, place);
    };
    if (!use(read_tree(format, content, read)) || !may_differ) return;
  }
}

}  // namespace cc::schema
