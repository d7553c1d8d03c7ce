#include "documents/keys/document_tree.h"

#include "base/text/text.h"
#include "documents/formats/toml.h"

namespace cc {
namespace {

std::size_t size_of_mark(std::string_view content) {
  return content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
}

}  // namespace

DocumentTree read_tree(Format format, std::string_view content, const PlainReader& read_plain) {
  content.remove_prefix(size_of_mark(content));
  DocumentTree tree{.documents = {}, .only_texts = has_only_texts(format)};
  const auto add = [&](TreePtr root) {
    if (root) tree.documents.push_back(std::move(root));
  };
  if (format == Format::yaml) tree.documents = yaml_trees(content, read_plain);
  if (format == Format::json) add(json_tree(content, true));
  if (format == Format::toml) add(toml_tree(content));
  if (tree.only_texts) {
    std::vector<std::size_t> offsets;
    std::span<const std::size_t> rest;
    const std::vector<FlatKeys> documents = flat_texts(format, content, &offsets);
    rest = offsets;
    for (const FlatKeys& keys : documents) {
      add(nested_tree(keys, rest.first(keys.size())));
      rest = rest.subspan(keys.size());
    }
  }
  return tree;
}

std::size_t offset_of(Format format, std::string_view content, std::uint64_t place) {
  const std::size_t mark = size_of_mark(content);
  if (format != Format::toml) return mark + place;
  const toml::source_position position{.line = static_cast<toml::source_index>(place >> 32),
                                       .column = static_cast<toml::source_index>(place)};
  return mark + offset_of(content.substr(mark), position);
}

}  // namespace cc
