// The one model of a config's content. Validation, merging, diffs, edits, search, lint and schemas all read it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <span>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "documents/formats/scalars.h"
#include "model/types.h"

namespace cc {

inline constexpr std::size_t kMaxNestingDepth = 100;

// Byte offsets in the content, including its byte order mark. `end` is exclusive.
struct TextRange {
  std::size_t begin = 0, end = 0;
  std::size_t size() const { return end - begin; }
};

enum class NodeStyle : std::uint8_t {
  plain,   // a scalar without quotes
  quoted,  // a scalar in single or double quotes
  block,   // a scalar after YAML's | or >, or a collection without brackets
  flow,    // a collection in brackets
};

struct DocumentNode;
struct ChildNode {
  const DocumentNode* key = nullptr;  // null in a list
  const DocumentNode* value = nullptr;
};

// The anchor and the tag of a YAML node.
struct YamlProperties {
  std::string_view anchor;
  std::string_view tag;  // "!!str", "!Ref" or a URI
};

// A scalar, a collection or a key. Its views are valid as long as its Document and the content.
struct DocumentNode {
  NodeKind kind = NodeKind::null;
  NodeStyle style = NodeStyle::plain;
  std::uint32_t offset = 0;  // where it starts: before `range` if it has an anchor, a tag or env's `export`
  TextRange range{};         // with quotes and brackets, without a final line end; empty for an omitted value
  std::string_view text{};   // of a scalar: as written, without quotes and escapes
  std::string_view value{};  // what `text` means: see Scalar::value
  // What a program gets: YAML's merge keys are applied, and a !!set is a list. In properties and env, all keys are
  // children of the root, including repeated ones.
  std::span<const ChildNode> children{};
  std::span<const ChildNode> written_children{};  // those in the text; none for an alias
  const DocumentNode* alias_target = nullptr;     // an alias is a copy of this node with a position of its own
  const YamlProperties* properties = nullptr;

  bool is_collection() const { return kind == NodeKind::list || kind == NodeKind::map; }
  bool has_scalar_value() const { return !is_collection() && kind != NodeKind::null; }
  bool is_number_or_boolean() const { return kind == NodeKind::number || kind == NodeKind::boolean; }
  std::string_view tag() const { return properties != nullptr ? properties->tag : std::string_view(); }
  // The node where the value is written.
  const DocumentNode& definition() const { return alias_target != nullptr ? *alias_target : *this; }
  // Returns the value of a map's key, or a null node if there is none. Takes linear time.
  const DocumentNode& operator[](std::string_view key) const;
};

// Owns nodes and strings, which keep their addresses when it is moved. Not thread-safe.
class NodeArena {
 public:
  template <class T>
  T* make(const T& value) {
    static_assert(std::is_trivially_destructible_v<T>);
    return new (memory_->allocate(sizeof(T), alignof(T))) T(value);
  }
  std::string_view copy(std::string_view text);
  std::span<const ChildNode> copy(std::span<const ChildNode> children);

 private:
  std::unique_ptr<std::pmr::monotonic_buffer_resource> memory_ =
      std::make_unique<std::pmr::monotonic_buffer_resource>();
};

struct Document {
  ConfigFormat format = ConfigFormat::text;
  std::string_view content{};
  // One for each document in the content. Documents of YAML, properties and env without values are left out.
  std::vector<const DocumentNode*> roots{};
  std::vector<std::size_t> yaml_document_offsets{};  // including empty documents
  // The number of nodes with aliases expanded, and the approximate memory that they need as flat keys. A short text can
  // have a huge flat size: aliases repeat nodes, and each item of a collection repeats the key of the collection.
  std::uint64_t flat_key_count = 0, flat_bytes = 0;
  NodeArena arena{};

  // Returns the first root, or a null node if there is none.
  const DocumentNode& root() const;
  std::string_view slice(TextRange range) const { return content.substr(range.begin, range.size()); }
};

// Parses `content`, which must outlive the result. Text and XML have no roots, and are only checked to be UTF-8. Fails
// like validate_syntax(). `resolve_scalar` types the unquoted scalars of YAML. Takes O(n log n) time.
Result<Document> parse_document(ConfigFormat format, std::string_view content,
                                const ScalarResolver& resolve_scalar = resolve_yaml_scalar);

}  // namespace cc
