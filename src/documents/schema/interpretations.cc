#include "documents/schema/interpretations.h"

#include <algorithm>

#include "documents/lint/yaml_plain_scalar.h"

namespace cc::schema {

void for_each_parse_tree(ConfigFormat format, std::string_view content, const lint::ParserSpecs& parsers,
                         const std::function<bool(const DocumentTree&)>& visit) {
  const lint::ParserSpecs yaml_parsers = lint::filter_parsers(format, parsers);
  if (format != ConfigFormat::yaml || yaml_parsers.empty()) {
    visit(parse_document_tree(format, content));
    return;
  }
  for (auto parser = yaml_parsers.begin(); parser != yaml_parsers.end(); ++parser) {
    if (std::any_of(yaml_parsers.begin(), parser, std::bind_front(lint::have_same_scalar_rules, *parser))) continue;
    bool is_ambiguous = false;
    const auto read = [&](std::string_view text, std::uint64_t position) {
      is_ambiguous = is_ambiguous || lint::might_parsers_disagree(text);
      return lint::make_scalar_node(*parser, text, position);
    };
    if (!visit(parse_document_tree(format, content, read)) || !is_ambiguous) return;
  }
}

}  // namespace cc::schema
