#include "documents/keys/document_tree.h"

#include "base/text/text.h"
#include "documents/formats/toml.h"

namespace cc {
namespace {

std::size_t bom_length(std::string_view content) {
  return content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
}

}  // namespace

DocumentTree parse_document_tree(ConfigFormat format, std::string_view content, const ScalarResolver& resolve_scalar) {
  content.remove_prefix(bom_length(content));
  DocumentTree tree{.documents = {}, .has_only_string_values = is_key_value_format(format)};
  const auto add = [&](TreeNodePtr root) {
    if (root) tree.documents.push_back(std::move(root));
  };
  if (format == ConfigFormat::yaml) tree.documents = parse_yaml_trees(content, resolve_scalar);
  if (format == ConfigFormat::json) add(parse_json_tree(content, true));
  if (format == ConfigFormat::toml) add(parse_toml_tree(content));
  if (tree.has_only_string_values) {
    std::vector<std::size_t> offsets;
    std::span<const std::size_t> rest;
    const std::vector<FlatKeyValues> documents = parse_key_value_documents(format, content, &offsets);
    rest = offsets;
    for (const FlatKeyValues& keys : documents) {
      add(build_nested_tree(keys, rest.first(keys.size())));
      rest = rest.subspan(keys.size());
    }
  }
  return tree;
}

std::size_t source_position_to_offset(ConfigFormat format, std::string_view content, std::uint64_t node_position) {
  const std::size_t bom_size = bom_length(content);
  if (format != ConfigFormat::toml) return bom_size + node_position;
  const toml::source_position position{.line = static_cast<toml::source_index>(node_position >> 32),
                                       .column = static_cast<toml::source_index>(node_position)};
  return bom_size + toml_position_to_offset(content.substr(bom_size), position);
}

}  // namespace cc
