#include "documents/keys/document_tree.h"

#include "base/text/text.h"
#include "documents/formats/toml.h"

namespace cc {
namespace {

std::size_t bom_length(std::string_view content) {
  return content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
}

}  // namespace

DocumentTree parse_document_tree(Format format, std::string_view content, const ScalarResolver& resolve_scalar) {
  content.remove_prefix(bom_length(content));
  DocumentTree tree{.documents = {}, .is_untyped = is_untyped_format(format)};
  const auto add = [&](TreeNodePtr root) {
    if (root) tree.documents.push_back(std::move(root));
  };
  if (format == Format::yaml) tree.documents = parse_yaml_trees(content, resolve_scalar);
  if (format == Format::json) add(parse_json_tree(content, true));
  if (format == Format::toml) add(parse_toml_tree(content));
  if (tree.is_untyped) {
    std::vector<std::size_t> offsets;
    std::span<const std::size_t> rest;
    const std::vector<FlatKeyValues> documents = parse_untyped_documents(format, content, &offsets);
    rest = offsets;
    for (const FlatKeyValues& keys : documents) {
      add(build_nested_tree(keys, rest.first(keys.size())));
      rest = rest.subspan(keys.size());
    }
  }
  return tree;
}

std::size_t node_offset(Format format, std::string_view content, std::uint64_t node_position) {
  const std::size_t bom_size = bom_length(content);
  if (format != Format::toml) return bom_size + node_position;
  const toml::source_position position{.line = static_cast<toml::source_index>(node_position >> 32),
                                       .column = static_cast<toml::source_index>(node_position)};
  return bom_size + toml_position_to_offset(content.substr(bom_size), position);
}

}  // namespace cc
