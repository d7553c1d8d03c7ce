#include "documents/keys/compatibility.h"

#include "documents/formats/env.h"
#include "documents/keys/key_positions.h"

namespace cc {

std::vector<std::string> keys_read_differently_since_1_1(ConfigFormat format, std::string_view content) {
  std::vector<std::string> keys;
  const Result<Document> document = parse_document(format, content);
  if (!document) return keys;
  EnvExpander expander;
  for_each_key(*document, KeyWalk::expanded, [&](const KeyPosition& position) {
    const DocumentNode& node = *position.value;
    if (node.is_collection()) return;
    const std::string_view literal = document->slice(node.range);
    const bool differs = format == ConfigFormat::env ? expander.define(position.path, literal) != node.text ||
                                                           (node.style == NodeStyle::plain && literal != node.text) ||
                                                           (node.style == NodeStyle::quoted &&
                                                            resolve_untyped_scalar(node.text).kind != NodeKind::string)
                                                     : to_spring_scalar(format, node).kind != node.kind;
    if (differs) keys.emplace_back(position.path);
  });
  return keys;
}

}  // namespace cc
