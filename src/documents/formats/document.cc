#include "documents/formats/document.h"

#include <algorithm>
#include <limits>
#include <map>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"
#include "base/text/text.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

constexpr std::uint64_t kMinTextBytes = 1u << 20;  // shorter texts have the limit of the flat size of this one
constexpr std::uint64_t kFlatKeyBytes = 72;        // per flat key, in addition to its strings
constexpr std::uint64_t kListIndexSize = 5;        // the usual length of "[123]"

bool is_merge_key(const DocumentNode* key) {
  return key != nullptr && key->text == "<<" &&
         (key->tag() == "!!merge" || (key->tag().empty() && key->style == NodeStyle::plain));
}

// Keys with the same identity are duplicates: 1 and "1", or ~ and null.
std::pair<bool, std::string_view> key_identity(const DocumentNode& key) {
  return key.kind == NodeKind::null ? std::pair(true, std::string_view("null")) : std::pair(false, key.text);
}

}  // namespace

constexpr DocumentNode kAbsentNode{};

const DocumentNode& DocumentNode::operator[](std::string_view key) const {
  for (const ChildNode& child : children)
    if (child.key != nullptr && child.key->text == key) return *child.value;
  return kAbsentNode;
}

const DocumentNode& Document::root() const {
  return roots.empty() ? kAbsentNode : *roots.front();
}

std::string_view NodeArena::copy(std::string_view text) {
  char* const copied = static_cast<char*>(memory_->allocate(text.size(), 1));
  return {copied, std::ranges::copy(text, copied).out};
}

std::span<const ChildNode> NodeArena::copy(std::span<const ChildNode> children) {
  auto* const copied = static_cast<ChildNode*>(memory_->allocate(children.size_bytes(), alignof(ChildNode)));
  return {copied, std::uninitialized_copy(children.begin(), children.end(), copied)};
}

DocumentBuilder::DocumentBuilder(Document& document)
    : document_(document), max_flat_bytes_(kMaxFlatGrowth * std::max<std::uint64_t>(content().size(), kMinTextBytes)) {}

std::size_t DocumentBuilder::start() const {
  return content().starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
}

void DocumentBuilder::fail(std::size_t offset, LocalizedMessage message) {
  if (!error_) error_ = SyntaxError{offset, std::move(message)};
}

DocumentNode DocumentBuilder::make_scalar(TextRange range, NodeStyle style, std::string_view text) {
  std::string_view source = document_.slice(range);
  if (style == NodeStyle::quoted && source.size() >= 2) source = source.substr(1, source.size() - 2);
  text = source == text ? source : document_.arena.copy(text);
  return {.kind = NodeKind::string,
          .style = style,
          .offset = static_cast<std::uint32_t>(range.begin),
          .range = range,
          .text = text,
          .value = text};
}

void DocumentBuilder::resolve(DocumentNode& node, const Scalar& scalar) {
  node.kind = scalar.kind;
  if (scalar.value != node.text) node.value = document_.arena.copy(scalar.value);
}

DocumentBuilder::Subtree DocumentBuilder::add_scalar(const DocumentNode& node) {
  return attach(node, {.nodes = 1, .flat_bytes = kFlatKeyBytes + node.text.size()}, true);
}

void DocumentBuilder::add_alias(const Subtree& target, TextRange range) {
  if (open_.size() + target.extent.depth > kMaxNestingDepth)
    return fail(range.begin, errors::YamlAliasesTooDeep{.limit = kMaxNestingDepth});
  DocumentNode alias = *target.node;
  alias.offset = static_cast<std::uint32_t>(range.begin);
  alias.range = range;
  alias.written_children = {};
  alias.alias_target = target.node;
  attach(alias, target.extent, true);
}

void DocumentBuilder::open(const DocumentNode& collection) {
  // The root table of TOML is not written.
  if (open_.size() == kMaxNestingDepth + (document_.format == ConfigFormat::toml ? 1 : 0))
    fail(collection.offset, nesting_too_deep_error());
  if (error_) return;
  const std::uint64_t path_size = next_path_size();
  document_.flat_key_count += 1;
  document_.flat_bytes += kFlatKeyBytes + path_size;
  open_.push_back({.node = collection,
                   .first_child = children_.size(),
                   .path_size = path_size,
                   .extent = {.nodes = 1, .flat_bytes = kFlatKeyBytes, .depth = 1}});
}

DocumentBuilder::Subtree DocumentBuilder::close(std::optional<std::size_t> end) {
  if (error_) return {};
  OpenCollection closed = open_.back();
  open_.pop_back();
  DocumentNode& node = closed.node;
  node.children = node.written_children = document_.arena.copy(std::span(children_).subspan(closed.first_child));
  children_.resize(closed.first_child);
  node.range.end = end.value_or(node.children.empty() ? node.range.end : node.children.back().value->range.end);
  node.range.end = std::max(node.range.begin, node.range.end);
  const bool is_yaml = document_.format == ConfigFormat::yaml;
  if (node.kind == NodeKind::map && (is_yaml || document_.format == ConfigFormat::json))
    check_duplicate_keys(node.children);
  if (is_yaml && std::ranges::any_of(node.children, is_merge_key, &ChildNode::key))
    node.children = apply_merge_keys(node.children);
  if (node.kind == NodeKind::map && node.tag() == "!!set") {
    std::vector<ChildNode> items;
    for (const ChildNode& child : node.children)
      items.push_back({.value = child.key});
    node.kind = NodeKind::list;
    node.children = document_.arena.copy(items);
  }
  return attach(node, closed.extent, false);
}

bool DocumentBuilder::expects_value() const {
  return children_.size() > open_.back().first_child && children_.back().value == nullptr;
}

std::uint64_t DocumentBuilder::next_path_size() const {
  if (open_.empty()) return 0;
  return open_.back().path_size + 1 + (expects_value() ? open_.back().key_size : kListIndexSize);
}

// `is_new`: the flat size of the document does not include the node yet.
DocumentBuilder::Subtree DocumentBuilder::attach(const DocumentNode& node, const Extent& extent, bool is_new) {
  if (error_) return {};
  const DocumentNode* const stored = document_.arena.make(node);
  const bool is_key = !open_.empty() && open_.back().node.kind == NodeKind::map && !expects_value();
  if (!is_key || node.is_collection()) {
    const std::uint64_t path_size = next_path_size();
    if (is_new) {
      document_.flat_key_count += extent.nodes;
      // The text is in the content anyway, unless an alias repeats it.
      document_.flat_bytes += extent.flat_bytes + extent.nodes * path_size - (node.alias_target ? 0 : node.text.size());
    }
    if (!open_.empty()) {
      Extent& parent = open_.back().extent;
      parent.nodes += extent.nodes;
      parent.flat_bytes += extent.flat_bytes + extent.nodes * (path_size - open_.back().path_size);
      parent.depth = std::max(parent.depth, extent.depth + 1);
    }
  }
  if (open_.empty()) {
    document_.flat_bytes += 2 * kFlatKeyBytes;  // a document has its own lists
    if (node.kind != NodeKind::null || document_.format == ConfigFormat::json) document_.roots.push_back(stored);
  } else if (expects_value()) {
    children_.back().value = stored;
  } else {
    open_.back().key_size = node.is_collection() ? extent.flat_bytes : node.text.size();
    children_.push_back(is_key ? ChildNode{.key = stored} : ChildNode{.value = stored});
  }
  if (document_.flat_bytes > max_flat_bytes_)
    fail(node.offset, errors::FlatSizeTooLarge{.limit = format_byte_size(max_flat_bytes_)});
  return {stored, extent};
}

void DocumentBuilder::check_duplicate_keys(std::span<const ChildNode> children) {
  keys_.clear();
  for (const ChildNode& child : children) {
    if (!child.key->is_collection()) keys_.push_back(child.key);
  }
  std::ranges::sort(keys_, {}, [](const DocumentNode* key) { return std::pair(key_identity(*key), key->offset); });
  std::size_t second = 0;
  for (std::size_t i = 1; i < keys_.size(); ++i) {
    if (key_identity(*keys_[i]) == key_identity(*keys_[i - 1]) &&
        (second == 0 || keys_[i]->offset < keys_[second]->offset))
      second = i;
  }
  if (second == 0) return;
  fail(keys_[second]->offset,
       errors::SyntaxDuplicateKey{.key = key_identity(*keys_[second]).second,
                                  .first_line = offset_to_position(content(), keys_[second - 1]->offset).line});
}

// A map's own keys override merged keys, and earlier merged keys override later ones.
std::span<const ChildNode> DocumentBuilder::apply_merge_keys(std::span<const ChildNode> children) {
  std::vector<ChildNode> merged;
  std::map<std::pair<bool, std::string_view>, std::size_t> indexes;
  const auto put = [&](const ChildNode& child, bool is_own) {
    const auto [at, is_new] = indexes.try_emplace(key_identity(*child.key), merged.size());
    if (is_new || child.key->is_collection()) {
      merged.push_back(child);
    } else if (is_own) {
      merged[at->second] = child;
    }
  };
  const auto merge = [&](const DocumentNode& map) {
    if (map.kind != NodeKind::map) return;
    for (const ChildNode& child : map.children)
      put(child, false);
  };
  for (const ChildNode& child : children) {
    if (!is_merge_key(child.key)) {
      put(child, true);
    } else if (child.value->kind == NodeKind::list) {
      for (const ChildNode& item : child.value->children)
        merge(*item.value);
    } else {
      merge(*child.value);
    }
  }
  return document_.arena.copy(merged);
}

Result<Document> parse_document(ConfigFormat format, std::string_view content, const ScalarResolver& resolve_scalar) {
  CHECK(content.size() <= std::numeric_limits<std::uint32_t>::max());
  Document document{.format = format, .content = content};
  DocumentBuilder builder(document);
  if (const std::size_t pos = find_invalid_utf8(content); pos != std::string_view::npos) {
    if (content.contains('\0')) return fail(make_syntax_error(content, {0, errors::SyntaxBinary{}}));
    const std::string byte = fmt::format("{:02X}", static_cast<unsigned char>(content[pos]));
    return fail(make_syntax_error(content, {pos, errors::SyntaxNotUtf8{.byte = byte, .offset = pos}}));
  }
  if (format == ConfigFormat::yaml) parse_yaml(builder, resolve_scalar);
  if (format == ConfigFormat::json) parse_json(builder);
  if (format == ConfigFormat::toml) parse_toml(builder);
  if (format == ConfigFormat::properties) parse_properties(builder);
  if (format == ConfigFormat::env) parse_env(builder);
  if (builder.error()) return fail(make_syntax_error(content, *builder.error()));
  return document;
}

}  // namespace cc
