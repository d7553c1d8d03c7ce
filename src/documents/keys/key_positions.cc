#include "documents/keys/key_positions.h"

#include <fmt/format.h>

namespace cc {
namespace {

class KeyWalker {
 public:
  KeyWalker(ConfigFormat format, KeyWalk walk, const std::function<void(const KeyPosition&)>& visit)
      : format_(format), walk_(walk), visit_(visit) {}

  void walk_root(std::size_t document_index, const DocumentNode& root) {
    path_ = root.kind == NodeKind::map ? "" : "document";
    walk({.document_index = document_index, .path = path_, .value = &root});
  }

 private:
  void walk(const KeyPosition& position) {
    visit_(position);
    if (!position.value->is_collection()) return;
    // Spring Boot ignores a path of spaces.
    const std::size_t length = path_.find_first_not_of(' ') == std::string::npos ? 0 : path_.size();
    std::size_t index = 0;
    for (const auto& [key, value] :
         walk_ == KeyWalk::written ? position.value->written_children : position.value->children) {
      path_.resize(length);
      if (key == nullptr) {
        const fmt::format_int digits(index++);
        path_ += '[';
        path_.append(digits.data(), digits.size()) += ']';
      } else if (is_string(*key)) {
        if (length != 0 && !key->text.starts_with('[')) path_ += '.';
        path_ += key->text;
      } else {
        path_.append("[").append(key->kind == NodeKind::null ? "null" : to_text(*key)).append("]");
      }
      walk({position.document_index, path_, length, position.depth + 1, key, value});
    }
  }

  bool is_string(const DocumentNode& key) const {
    return (walk_ == KeyWalk::spring ? to_spring_scalar(format_, key).kind : key.kind) == NodeKind::string;
  }

  // A list or a map is written as by Java's toString().
  std::string to_text(const DocumentNode& node) const {
    if (!node.is_collection())
      return walk_ == KeyWalk::spring ? to_spring_scalar(format_, node).value : std::string(node.text);
    std::string items;
    for (const auto& [key, value] : node.children)
      items += (items.empty() ? "" : ", ") + (key != nullptr ? to_text(*key) + "=" : "") + to_text(*value);
    return node.kind == NodeKind::map ? "{" + items + "}" : "[" + items + "]";
  }

  const ConfigFormat format_;
  const KeyWalk walk_;
  const std::function<void(const KeyPosition&)>& visit_;
  std::string path_;
};

}  // namespace

void for_each_key(const Document& document, KeyWalk walk, const std::function<void(const KeyPosition&)>& visit) {
  KeyWalker walker(document.format, walk, visit);
  for (std::size_t i = 0; i < document.roots.size(); ++i)
    walker.walk_root(i, *document.roots[i]);
}

Scalar to_spring_scalar(ConfigFormat format, const DocumentNode& node) {
  if (format == ConfigFormat::yaml && !node.is_collection()) {
    if (!node.tag().empty()) return resolve_tagged_scalar(node.tag(), node.text, resolve_spring_scalar);
    if (node.style == NodeStyle::plain) return resolve_spring_scalar(node.text);
  } else if (node.kind == NodeKind::number && node.value.find_first_of("IN") == std::string_view::npos) {
    return resolve_spring_scalar(node.value);
  }
  return {node.kind, std::string(node.value)};
}

}  // namespace cc
