#include "documents/merge/merged_document.h"

#include <algorithm>
#include <cctype>
#include <deque>
#include <list>
#include <map>
#include <ranges>
#include <span>
#include <unordered_set>
#include <utility>

#include <boost/container/small_vector.hpp>
#include <boost/json.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <fmt/format.h>

#include "base/text/lower_case.h"
#include "base/text/replace_all.h"
#include "documents/formats/document.h"
#include "documents/keys/errors.h"
#include "documents/keys/nested_keys.h"

namespace cc {
namespace {

struct DataNode {
  DocumentNode name{};
  std::string flat_key{};  // The names of it and its parents, with dots. Empty in lists.
  DataNode* parent = nullptr;
  std::size_t document = 0;  // the last one that has set it
  ConfigFormat format = ConfigFormat::json;
  DocumentNode value{.kind = NodeKind::map};  // its children are not used
  std::list<DataNode> items{};
  bool is_secret = false;       // It is a scalar that is or contains a secret.
  DecryptedRanges decrypted{};  // The parts of the scalar that were encrypted.
  // The rest is set only for merge_keys().
  std::string key{}, written_key{};  // As flatten_config() names it, and the value that it has got last.
  std::size_t position = 0;          // Among the values of its document.
  FlatValueType type = FlatValueType::text;
  bool is_variable = false;
};

// Finds the nodes that have a name, in the order in which they were added.
class DataNodeIndex {
 public:
  // The result is valid until the next change.
  std::span<DataNode* const> find(std::string_view name) const {
    const auto found = nodes_.find(name);
    if (found == nodes_.end()) return {};
    return {found->second.data(), found->second.size()};
  }
  bool contains(std::string_view name) const { return !find(name).empty(); }

  void add(std::string_view name, DataNode& node) { nodes_[names_.copy(name)].push_back(&node); }
  // REQUIRES: The node was added with this name.
  void remove(std::string_view name, const DataNode& node) {
    auto& nodes = nodes_.at(name);
    nodes.erase(std::ranges::find(nodes, &node));
  }

 private:
  NodeArena names_;
  boost::unordered_flat_map<std::string_view, boost::container::small_vector<DataNode*, 1>> nodes_;
};

// Returns the flat key of a member or an item, as for_each_key() does.
std::string append_key_segment(std::string_view path, const DocumentNode* name, std::size_t index) {
  if (name == nullptr) return fmt::format("{}[{}]", path, index);
  if (name->kind != NodeKind::string)
    return fmt::format("{}[{}]", path, name->kind == NodeKind::null ? "null" : name->text);
  return fmt::format("{}{}{}", path, path.empty() || name->text.starts_with('[') ? "" : ".", name->text);
}

// Returns true if a reference in the value of a variable, or in its default, has one of `names`.
bool refers_to_any(std::string_view literal, const KeyNames& names) {
  return !names.empty() && std::ranges::any_of(split_env_value(literal), [&](const EnvValuePart& part) {
    if (!part.is_reference) return false;
    const std::string_view reference = part.text;
    for (std::size_t at = reference.find('$'); at != std::string_view::npos; at = reference.find('$', at + 1)) {
      const bool has_braces = reference.substr(at).starts_with("${");
      const std::string_view rest = reference.substr(at + (has_braces ? 2 : 1));
      const auto is_in_name = [&](unsigned char c) {
        return std::isalnum(c) != 0 || c == '_' || (c == '.' && has_braces);
      };
      if (names.contains(std::string_view(rest.begin(), std::ranges::find_if_not(rest, is_in_name)))) return true;
    }
    return false;
  });
}

class DataMerger {
 public:
  // The first three arguments must outlive it.
  DataMerger(const FlatKeyValues& keys, const FlatKeyValues& resolved_keys, const DecryptedValues& decrypted,
             KeyNames secret_placeholders = {})
      : decrypted_(&decrypted), secret_placeholders_(std::move(secret_placeholders)) {
    for (std::size_t i = 0; i < keys.size(); ++i)
      if (keys[i].value != resolved_keys[i].value) replacements_.emplace(keys[i].value, resolved_keys[i].value);
  }
  // For merge_keys().
  explicit DataMerger(EnvExpander::Lookup lookup) : expander_(std::move(lookup)), names_keys_(true) {}

  // `as_map`: even a single document that is not a map becomes a member.
  Result<> merge(std::span<const MergeInput> inputs, bool as_map) {
    inputs_ = inputs;
    matches_spellings_ = inputs.size() > 1 && std::ranges::any_of(inputs, [&](const MergeInput& input) {
                           return input.peer_group == 0 || input.peer_group != inputs.front().peer_group;
                         });
    for (const MergeInput& input : std::views::reverse(inputs)) {
      // The documents of a config usually follow each other.
      if (documents_.empty() || input.content.data() != documents_.back().content.data()) TRYV(parse(input));
      ++document_;
      is_secret_ = input.is_secret;
      const DocumentNode& root = *documents_.back().roots.at(input.document_index);
      if (root.kind == NodeKind::map || (inputs.size() == 1 && !as_map)) {
        set(root_, root, false, "");
      } else if (root.kind != NodeKind::null) {
        set_member(root_, {.kind = NodeKind::string, .text = "document"}, root, {.siblings = &root});
      }
      set_other_spellings();
    }
    // Values that others replace count, too.
    if (is_too_large() || expander_.is_exhausted()) return fail(errors::MergedValuesTooLarge{});
    return {};
  }

  const DataNode& root() const { return root_; }

 private:
  // Where the current document has a member.
  struct Place {
    const DocumentNode* siblings = nullptr;  // The map that it is in.
    std::string_view path{};                 // The flat key of that map, if `names_keys_`.
    bool in_list = false;
  };
  struct SetScalar {
    std::string spelling, written_key;
    const DocumentNode* value = nullptr;
  };

  Result<> parse(const MergeInput& input) {
    TRY(Document parsed, parse_document(input.format, input.content));
    Document& document = documents_.emplace_back(std::move(parsed));
    format_ = document.format;
    if (format_ == ConfigFormat::env && !document.roots.empty()) {
      DocumentNode root = *document.roots.front();
      std::vector<ChildNode> variables;
      for (const auto& [name, written] : root.children) {
        DocumentNode value = *written;
        value.text = value.value = arena_.copy(expander_.define(name->text, document.slice(value.range)));
        variables.push_back({name, arena_.make(value)});
        if (input.is_secret || refers_to_any(document.slice(value.range), secret_variable_names_)) {
          secret_variable_names_.emplace(name->text);
          secret_variables_.insert(variables.back().value);
        }
      }
      root.children = arena_.copy(variables);
      document.roots = {arena_.make(root)};
    }
    written_keys_.clear();
    for (const DocumentNode* const root : document.roots) {
      if (!names_keys_ || !is_key_value_format(format_)) break;
      for (const auto& [name, value] : root->children)
        written_keys_[value] = name->text;
    }
    nest_keys(document);
    return {};
  }

  bool is_too_large() const { return replaced_bytes_ > 2 * kMaxFlattenedBytes; }

  // Returns "" unless `names_keys_`. The key of a property is taken whole, because nesting loses its exact spelling.
  std::string name_key(std::string_view path, const DocumentNode* name, std::size_t index,
                       const DocumentNode& value) const {
    if (!names_keys_) return {};
    const auto written = written_keys_.find(&value);
    return written != written_keys_.end() ? std::string(written->second) : append_key_segment(path, name, index);
  }

  bool can_respell(const DataNode& node) const {
    const auto group_of = [&](std::size_t document) { return inputs_[inputs_.size() - document].peer_group; };
    return node.document != document_ && (group_of(document_) == 0 || group_of(document_) != group_of(node.document));
  }

  void set(DataNode& node, const DocumentNode& from, bool in_list, const std::string& written_key) {
    const bool was_string = node.value.kind == NodeKind::string;
    const bool was_map = node.value.kind == NodeKind::map && node.document != 0;
    if (was_map && from.kind == NodeKind::null && from.text.empty() && from.tag().empty()) return;
    const bool is_merged = was_map && from.kind == NodeKind::map;
    if (!is_merged) clear(node);
    // A few variables do not make a YAML file an env file.
    if (!is_merged || is_key_value_format(node.format)) node.format = format_;
    node.document = document_;
    node.value = from;
    node.is_secret = from.has_scalar_value() && (is_secret_ || secret_variables_.contains(&from));
    node.decrypted.clear();
    node.written_key = written_key;
    node.position = is_key_value_format(format_) ? from.offset : ++value_count_;
    node.type = is_key_value_format(format_) && !from.is_collection() ? FlatValueType::text : to_flat_type(from.kind);
    for (const auto& [name, item] : from.children) {
      if (name != nullptr) {
        set_member(node, *name, *item, {&from, written_key, in_list});
        continue;
      }
      const std::size_t index = node.items.size();
      set(node.items.emplace_back(DataNode{.key = name_key(node.key, nullptr, index, *item)}), *item, true,
          name_key(written_key, nullptr, index, *item));
    }
    if (from.kind != NodeKind::string) return;
    DocumentNode& value = node.value;
    const auto replaced = format_ != ConfigFormat::env ? replacements_.find(value.text) : replacements_.end();
    const bool is_replaced = replaced != replacements_.end() && !is_too_large();
    if (is_replaced) {
      replaced_bytes_ += replaced->second.size();
      node.is_secret = node.is_secret || secret_placeholders_.contains(value.text);
      value.text = value.value = replaced->second;
    }
    if (const auto plaintext =
            decrypted_ != nullptr ? insert_decrypted_values(value.text, *decrypted_, &node.decrypted) : std::nullopt) {
      node.is_secret = true;
      value.text = value.value = arena_.copy(*plaintext);
      if (!is_key_value_format(format_)) value.style = NodeStyle::quoted;
    }
    if (value.style != NodeStyle::plain || !(is_replaced || is_key_value_format(format_))) return;
    if (!was_string) {
      const bool is_number = format_ == ConfigFormat::yaml && is_json_number(value.text);
      value.kind = is_number ? NodeKind::number : resolve_untyped_scalar(value.text).kind;
    }
    if (value.kind == NodeKind::string) value.style = NodeStyle::quoted;
  }

  // In one document, "a.b" and "a": {"b"} are different members. A later one replaces the one that is written alike.
  DataNode* find_member(const DataNode& map, const std::string& key) const {
    DataNode* found = nullptr;
    for (DataNode* const node : by_key_.find(key)) {
      if (node->parent == &map) return node;
      if (found == nullptr && node->document != document_) found = node;
    }
    return found;
  }

  // Returns the one member of an earlier document that `key` is another spelling of, or null.
  DataNode* find_other_spelling(const std::string& key, const Place& place) const {
    if (!matches_spellings_ || is_key_value_format(format_)) return nullptr;
    DataNode* found = nullptr;
    for (DataNode* const candidate : by_spelling_.find(normalize_key_spelling(key, "-_."))) {
      DataNode& node = *candidate;
      if (is_key_value_format(node.format) || !can_respell(node) ||
          normalize_key_spelling(node.flat_key, "-_") != normalize_key_spelling(key, "-_"))
        continue;
      // A map that has both spellings tells them apart.
      const auto is_same = [&](const ChildNode& other) {
        return other.key != nullptr && other.key->text == node.name.text;
      };
      if (found != nullptr || std::ranges::any_of(place.siblings->children, is_same)) return nullptr;
      found = &node;
    }
    return found;
  }

  // Gives the scalars of the current document to the variables and properties with other spellings, and the reverse.
  void set_other_spellings() {
    for (const SetScalar& scalar : std::exchange(set_scalars_, {})) {
      // Replacing a value that is not a map by a scalar leaves the index as it is.
      for (DataNode* const candidate : by_spelling_.find(scalar.spelling)) {
        DataNode& node = *candidate;
        if (node.value.kind != NodeKind::map && can_respell(node) &&
            (is_key_value_format(format_) || is_key_value_format(node.format)))
          set(node, *scalar.value, false, scalar.written_key);
      }
    }
  }

  void set_member(DataNode& map, DocumentNode name, const DocumentNode& from, const Place& place) {
    if (name.is_collection()) name.text = documents_.back().slice(name.range);
    if (format_ != ConfigFormat::yaml) name.style = NodeStyle::quoted;
    const std::string written_key = name_key(place.path, &name, 0, from);
    DataNode member{
        .name = name, .key = name_key(map.key, &name, 0, from), .is_variable = format_ == ConfigFormat::env};
    if (place.in_list) return set(map.items.emplace_back(std::move(member)), from, true, written_key);
    std::string key = &map == &root_ ? std::string(name.text) : fmt::format("{}.{}", map.flat_key, name.text);
    if (from.kind != NodeKind::map && is_legacy_spring_profile_key(key)) return;
    std::string spelling = matches_spellings_ ? normalize_key_spelling(key, "-_.") : "";
    if (matches_spellings_ && from.has_scalar_value() && by_spelling_.contains(spelling))
      set_scalars_.push_back({spelling, written_key, &from});
    DataNode* const known = by_key_.contains(key) ? find_member(map, key) : find_other_spelling(key, place);
    if (known != nullptr) {
      // In flat files, `cache` and `cache.ttl` are two keys, and neither replaces the other.
      if (is_key_value_format(format_) && is_key_value_format(known->format)) {
        if (from.kind == NodeKind::map && !known->value.is_collection())
          return set_flat_members(map, name, from, place);
        if (known->value.kind == NodeKind::map && !from.is_collection()) move_members_up(*known);
      }
      known->is_variable = known->is_variable || member.is_variable;
      return set(*known, from, false, written_key);
    }
    member.flat_key = std::move(key);
    member.parent = &map;
    DataNode& added = map.items.emplace_back(std::move(member));
    by_key_.add(added.flat_key, added);
    if (matches_spellings_) by_spelling_.add(spelling, added);
    const auto position = std::prev(map.items.end());
    set(added, from, false, written_key);
    // All its members have replaced values that are written in another way.
    if (added.items.empty() && !from.children.empty()) {
      unindex(added);
      map.items.erase(position);
    }
  }

  DocumentNode join_names(const DocumentNode& first, DocumentNode second) {
    second.text = arena_.copy(fmt::format("{}.{}", first.text, second.text));
    return second;
  }

  void set_flat_members(DataNode& map, const DocumentNode& prefix, const DocumentNode& from, const Place& place) {
    for (const auto& [name, item] : from.children) {
      if (item->kind == NodeKind::map) {
        set_flat_members(map, join_names(prefix, *name), *item, place);
      } else {
        set_member(map, join_names(prefix, *name), *item, place);
      }
    }
  }

  void move_members_up(DataNode& node) {
    for (DataNode& item : node.items) {
      item.name = join_names(node.name, item.name);
      item.parent = node.parent;
    }
    node.parent->items.splice(node.parent->items.end(), node.items);
  }

  void unindex(const DataNode& node) {
    if (node.parent == nullptr) return;
    by_key_.remove(node.flat_key, node);
    if (matches_spellings_) by_spelling_.remove(normalize_key_spelling(node.flat_key, "-_."), node);
  }

  void clear(DataNode& node) {
    for (DataNode& item : node.items) {
      unindex(item);
      clear(item);
    }
    node.items.clear();
  }

  std::map<std::string_view, std::string_view> replacements_;
  std::size_t replaced_bytes_ = 0;
  const DecryptedValues* const decrypted_ = nullptr;
  const KeyNames secret_placeholders_;
  KeyNames secret_variable_names_;
  std::unordered_set<const DocumentNode*> secret_variables_;  // Their values.
  std::deque<Document> documents_;
  NodeArena arena_;
  EnvExpander expander_;
  DataNode root_;
  DataNodeIndex by_key_;
  DataNodeIndex by_spelling_;           // The members that are in no list, if `matches_spellings_`.
  std::vector<SetScalar> set_scalars_;  // Those of the current document that have other spellings.
  boost::unordered_flat_map<const DocumentNode*, std::string_view>
      written_keys_;  // By value, of the current flat file.
  std::span<const MergeInput> inputs_;
  const bool names_keys_ = false;
  bool matches_spellings_ = false;
  std::size_t document_ = 0, value_count_ = 0;
  ConfigFormat format_ = ConfigFormat::json;  // of the current document
  bool is_secret_ = false;                    // likewise
};

std::string quote_data_string(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text));
}

// JSON has no infinity.
bool is_json_literal(const DocumentNode& value) {
  return value.kind == NodeKind::boolean || (value.kind == NodeKind::number && is_json_number(value.value));
}

// A scalar, or an empty list or map.
std::string data_json_value(const DocumentNode& value) {
  if (value.kind == NodeKind::null) return "null";
  if (value.is_collection()) return value.kind == NodeKind::list ? "[]" : "{}";
  if (is_json_literal(value)) return std::string(value.value);
  return quote_data_string(value.kind == NodeKind::string ? value.value : value.text);
}

void append_data_json(std::string& out, const DataNode& node) {
  if (node.items.empty()) {
    out += data_json_value(node.value);
    return;
  }
  const bool is_list = node.value.kind == NodeKind::list;
  for (const DataNode& item : node.items) {
    out += &item != &node.items.front() ? ',' : is_list ? '[' : '{';
    if (!is_list) out += quote_data_string(item.name.text) + ":";
    append_data_json(out, item);
  }
  out += is_list ? ']' : '}';
}

// Appends the members of SnapshotValues::literals and ::formats, each after a comma, and collects the rest.
void append_annotations(SnapshotValues& out, const DataNode& node, std::string& pointer) {
  constexpr std::size_t kExactDigits = 15;  // of a double
  const DocumentNode& value = node.value;
  const bool is_own_text =
      value.text == value.value && (value.kind == NodeKind::boolean ||
                                    (value.text.size() <= kExactDigits &&
                                     value.text.find_first_of(".eE") == std::string_view::npos && value.text != "-0"));
  if (!is_own_text && is_json_literal(value))
    out.literals += fmt::format(",{}:{}", quote_data_string(pointer), quote_data_string(value.text));
  if (node.is_secret) out.secrets.push_back(pointer);
  if (!node.decrypted.empty() && has_placeholder_or_expression(value.text))
    out.decrypted.emplace(pointer, node.decrypted);
  const std::size_t length = pointer.size();
  std::size_t index = 0;
  for (const DataNode& item : node.items) {
    pointer += value.kind == NodeKind::list ? fmt::format("/{}", index++) : "/";
    for (const char c : item.name.text)
      pointer += c == '~' ? "~0" : c == '/' ? "~1" : std::string_view(&c, 1);
    const ConfigFormat format =
        !item.decrypted.empty() && !is_key_value_format(item.format) ? ConfigFormat::properties : item.format;
    if (format != node.format) out.formats += fmt::format(R"(,{}:"{}")", quote_data_string(pointer), to_string(format));
    append_annotations(out, item, pointer);
    pointer.resize(length);
  }
}

// Parsers differ in what `off`, 0o17 or 2026-01-31 is. With the same spelling, each reads what it reads in the config.
bool keeps_spelling(const DocumentNode& scalar) {
  constexpr std::string_view kSafe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+.:";
  const std::string_view text = scalar.text;
  return scalar.style == NodeStyle::plain && scalar.tag().empty() && !text.empty() && text != "-" &&
         !text.ends_with(':') && !text.starts_with("---") && !text.starts_with("...") &&
         text.find_first_not_of(kSafe) == std::string::npos;
}

std::string data_yaml_value(const DataNode& node) {
  const DocumentNode& value = node.value;
  if (node.format == ConfigFormat::yaml && keeps_spelling(value)) return std::string(value.text);
  if (value.kind == NodeKind::string) return format_yaml_string(value.value);
  std::string text = data_json_value(value);
  // YAML 1.1 requires a point before an exponent, and its sign.
  if (const std::size_t at = text.find_first_of("eE");
      value.kind == NodeKind::number && is_json_literal(value) && at != std::string::npos) {
    if (text[at + 1] != '-' && text[at + 1] != '+') text.insert(at + 1, "+");
    if (!text.contains('.')) text.insert(at, ".0");
  }
  return text;
}

void append_data_yaml(std::string& out, const DataNode& node, std::size_t depth) {
  for (const DataNode& item : node.items) {
    out.append(2 * depth, ' ');
    if (node.value.kind == NodeKind::list) {
      out += '-';
    } else {
      out += (keeps_spelling(item.name) ? std::string(item.name.text) : format_yaml_string(item.name.text)) + ":";
    }
    out += item.items.empty() ? " " + data_yaml_value(item) + "\n" : "\n";
    append_data_yaml(out, item, depth + 1);
  }
}

// An empty map has a flat key only in a list.
void collect_leaves(const DataNode& node, std::vector<const DataNode*>& leaves) {
  for (const DataNode& item : node.items) {
    if (item.items.empty() && (item.value.kind != NodeKind::map || node.value.kind == NodeKind::list))
      leaves.push_back(&item);
    collect_leaves(item, leaves);
  }
}

}  // namespace

std::string normalize_key_spelling(std::string_view key, std::string_view separators) {
  const auto is_digit = [&](std::size_t at) {
    return at < key.size() && std::isdigit(static_cast<unsigned char>(key[at])) != 0;
  };
  std::string spelling;
  for (std::size_t i = 0; i < key.size(); ++i)
    if (!separators.contains(key[i]) || (is_digit(i - 1) && is_digit(i + 1))) spelling += to_ascii_lower(key[i]);
  return spelling;
}

Result<MergedKeys> merge_keys(std::span<const MergeInput> documents, EnvExpander::Lookup lookup) {
  DataMerger merger(std::move(lookup));
  TRYV(merger.merge(documents, true));
  std::vector<const DataNode*> leaves;
  collect_leaves(merger.root(), leaves);
  std::ranges::stable_sort(leaves, {}, [](const DataNode* leaf) { return std::pair(leaf->document, leaf->position); });
  // "a.b" and "a": {"b"} have one flat key.
  boost::unordered_flat_map<std::string_view, const DataNode*> last(leaves.size());
  for (const DataNode* const leaf : leaves)
    last[leaf->key] = leaf;
  MergedKeys merged;
  merged.keys.reserve(last.size());
  merged.origins.reserve(last.size());
  for (const DataNode* const leaf : leaves) {
    if (last.at(leaf->key) != leaf) continue;
    merged.keys.push_back({leaf->key, std::string(leaf->value.has_scalar_value() ? leaf->value.text : ""), leaf->type});
    merged.origins.push_back({documents.size() - leaf->document, leaf->written_key});
    if (leaf->is_variable) merged.variable_names.insert(leaf->key);
    if (leaf->format == ConfigFormat::env) merged.literal_keys.insert(leaf->key);
    if (leaf->is_secret) merged.secret_keys.insert(leaf->key);
  }
  return merged;
}

FlatKeyValues MergedKeys::with_literals_escaped() const {
  FlatKeyValues escaped = keys;
  for (FlatKeyValue& entry : escaped)
    if (literal_keys.contains(entry.key)) entry.value = replace_all(entry.value, "${", "\\${");
  return escaped;
}

KeyNames find_values_with_secret_placeholders(const MergedKeys& merged) {
  KeyNames values;
  if (merged.secret_keys.empty()) return values;
  const FlatKeyValues keys = merged.with_literals_escaped();
  boost::unordered_flat_map<std::string_view, const FlatKeyValue*> by_name;
  for (const FlatKeyValue& entry : keys)
    by_name.emplace(entry.key, &entry);
  bool uses_secret = false;
  const KeyLookup lookup = [&](std::string_view name) {
    uses_secret = uses_secret || merged.secret_keys.contains(name);
    const auto found = by_name.find(name);
    return found == by_name.end() ? nullptr : found->second;
  };
  for (const FlatKeyValue& entry : keys) {
    if (!entry.value.contains("${")) continue;
    uses_secret = false;
    if (!resolve_placeholders({entry}, lookup) || uses_secret) values.insert(entry.value);
  }
  return values;
}

Result<std::string> render_merged_document(std::span<const MergeInput> documents, ConfigFormat output_format,
                                           const FlatKeyValues& unresolved_values, const FlatKeyValues& resolved_values,
                                           const DecryptedValues& decrypted) {
  DataMerger merger(unresolved_values, resolved_values, decrypted);
  TRYV(merger.merge(documents, false));
  std::string out;
  if (output_format == ConfigFormat::json) {
    append_data_json(out, merger.root());
    return out + "\n";
  }
  if (merger.root().items.empty()) return data_yaml_value(merger.root()) + "\n";
  append_data_yaml(out, merger.root(), 0);
  return out;
}

Result<SnapshotValues> render_snapshot_values(std::span<const MergeInput> documents,
                                              const FlatKeyValues& unresolved_values,
                                              const FlatKeyValues& resolved_values, const DecryptedValues& decrypted,
                                              KeyNames secret_placeholders) {
  DataMerger merger(unresolved_values, resolved_values, decrypted, std::move(secret_placeholders));
  TRYV(merger.merge(documents, true));
  SnapshotValues out;
  append_data_json(out.values, merger.root());
  std::string pointer;
  append_annotations(out, merger.root(), pointer);
  out.literals = "{" + out.literals.erase(0, 1) + "}";
  out.formats = fmt::format(R"({{"":"{}"{}}})", to_string(merger.root().format), out.formats);
  return out;
}

}  // namespace cc
