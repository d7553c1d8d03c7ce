#include "documents/schema/interpretations.h"

#include <algorithm>

#include "documents/keys/nested_keys.h"
#include "documents/lint/yaml_plain_scalar.h"

namespace cc::schema {

void for_each_parse_tree(ConfigFormat format, std::string_view content, const lint::ParserSpecs& parsers,
                         const ScalarResolver& fallback, const std::function<bool(const Document&)>& visit) {
  const lint::ParserSpecs yaml_parsers = lint::filter_parsers(format, parsers);
  if (format != ConfigFormat::yaml || yaml_parsers.empty()) {
    if (Result<Document> document = parse_document(format, content, fallback)) {
      nest_keys(*document);
      visit(*document);
    }
    return;
  }
  for (auto parser = yaml_parsers.begin(); parser != yaml_parsers.end(); ++parser) {
    if (std::any_of(yaml_parsers.begin(), parser, std::bind_front(lint::have_same_scalar_rules, *parser))) continue;
    bool is_ambiguous = false;
    const auto read = [&](std::string_view text) {
      is_ambiguous = is_ambiguous || lint::might_parsers_disagree(text);
      return lint::resolve_scalar_as(*parser, text);
    };
    const Result<Document> document = parse_document(format, content, read);
    if (!document || !visit(*document) || !is_ambiguous) return;
  }
}

}  // namespace cc::schema
