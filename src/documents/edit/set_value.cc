#include "documents/edit/set_value.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "documents/edit/copy_keys.h"
#include "documents/edit/key_editor.h"
#include "documents/formats/env.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/key_positions.h"
#include "documents/keys/nested_keys.h"
#include "documents/keys/parsed_config.h"
#include "documents/keys/properties_text.h"

namespace cc {
namespace {

// The scalars and empty collections that a program gets, by document and key.
class Leaves {
 public:
  explicit Leaves(const Document& document) : nodes(document.flat_key_count) {
    for_each_key(document, KeyWalk::expanded, [&](const KeyPosition& position) {
      if (position.value->children.empty() && !position.path.empty())
        nodes[{position.document_index, names_.copy(position.path)}] = position.value;
    });
  }

  const DocumentNode* find(const DocumentKey& key) const {
    const auto found = nodes.find(key);
    return found == nodes.end() ? nullptr : found->second;
  }

  boost::unordered_flat_map<DocumentKey, const DocumentNode*> nodes;

 private:
  NodeArena names_;
};

// Returns true if `test` is true for the key or for a collection around it: "", "a", "a.b" and "a.b[0]" for the last.
template <class Test>
bool any_enclosing_key(std::string_view key, const Test& test) {
  for (std::size_t end = 0; end < key.size(); ++end)
    if ((end == 0 || key[end] == '.' || key[end] == '[') && test(key.substr(0, end))) return true;
  return test(key);
}

// A way to write a value, with what it must be read as.
struct Candidate {
  Literal literal;
  std::string text;
  bool is_string = true;
};

// Returns the literal of a number or a boolean, or nullopt if the value is to be a string.
std::optional<std::string> choose_typed_literal(const Document& document, const DocumentNode* old,
                                                std::string_view value) {
  const bool is_plain = old != nullptr && old->style == NodeStyle::plain && old->tag().empty();
  if (is_plain && resolve_spring_scalar(old->text).kind == NodeKind::boolean) {
    // A file that says `on` keeps its words; one that says `true` may be for a parser that has no others.
    if (const Scalar word = resolve_spring_scalar(value); word.kind == NodeKind::boolean)
      return old->kind == NodeKind::boolean ? word.value : std::string(value);
  }
  if (old != nullptr && old->kind == NodeKind::number) {
    const bool has_notation = !is_json_number(old->text) && resolve_yaml_scalar(value).kind == NodeKind::number;
    if (is_json_number(value) || has_notation) return std::string(value);
  }
  const bool has_type = old != nullptr && old->kind == NodeKind::string &&
                        !(is_plain && (document.format == ConfigFormat::toml || old->text.contains("${")));
  if (!has_type && resolve_untyped_scalar(value).kind != NodeKind::string) return std::string(value);
  return std::nullopt;
}

void add_yaml_string_literals(std::vector<Literal>& literals, char quote, bool was_block, std::string_view value) {
  const bool is_printable = std::ranges::none_of(value, [](char c) { return c == '\t' || c == '\r'; }) &&
                            quote_string(value).find("\\u") == std::string::npos;
  if (!is_printable || quote == '"') return;
  if (value.ends_with('\n') || (was_block && value.contains('\n'))) {
    std::string block = value.ends_with('\n') ? " |" : " |-";
    for (const std::string_view line : split(value.substr(0, value.size() - (value.ends_with('\n') ? 1 : 0)), '\n'))
      block.append(line.empty() ? "\n" : "\n  ").append(line);
    literals.push_back({quote_string(value), std::move(block)});
  } else if (quote == '\'') {
    literals.push_back({"'" + replace_all(value, "'", "''") + "'"});
  } else if (is_safe_unquoted_string(value) && value != "=" && value != "<<" && !value.starts_with('&')) {
    literals.push_back({std::string(value)});
  }
}

// Adds literals in which the references of `old` stay references, if `value` has any of them.
void add_env_reference_literals(std::vector<Literal>& literals, std::string_view old, std::string_view value) {
  std::vector<EnvValuePart> references = split_env_value(old);
  std::erase_if(references, [](const EnvValuePart& part) { return !part.is_reference; });
  std::string escaped;
  std::size_t copied = 0;
  for (std::size_t at = value.find('$'); at != std::string_view::npos; at = value.find('$', std::max(at + 1, copied))) {
    const auto reference = std::ranges::find_if(
        references, [&](const EnvValuePart& part) { return value.substr(at).starts_with(part.text); });
    if (reference == references.end()) continue;
    escaped += escape_env_value(value.substr(copied, at - copied)) + reference->text;
    copied = at + reference->text.size();
  }
  if (copied == 0) return;
  escaped += escape_env_value(value.substr(copied));
  if (!old.starts_with('"') && escaped == value && !value.contains(' ')) literals.push_back({escaped});
  literals.push_back({'"' + escaped + '"'});
}

// Returns the ways to write the value in place of `old`, which may be null, best first.
std::vector<Candidate> make_candidates(const Document& document, const DocumentNode* old, const KeyEdit& edit) {
  const std::string& value = *edit.value;
  const char quote =
      old != nullptr && old->style == NodeStyle::quoted ? document.content[old->definition().range.begin] : '\0';
  std::vector<Candidate> candidates;
  std::vector<Literal> strings;
  if (document.format == ConfigFormat::properties) {
    const std::string line = format_property_line("k", value);
    // For a key without "=", or an item of `list[]=a,b`.
    std::string escaped = replace_all(escape_string_value(document.format, value), ",", "\\,");
    strings = {{line.substr(2, line.size() - 3)}, {std::move(escaped)}};
  } else if (document.format == ConfigFormat::env) {
    const bool needs_quotes = edit.is_string && resolve_untyped_scalar(value).kind != NodeKind::string;
    if (old != nullptr) add_env_reference_literals(strings, document.slice(old->range), value);
    if (quote == '\'' && !value.contains('\\')) strings.push_back({"'" + value + "'"});
    if (quote == '\0' && !needs_quotes) strings.push_back({format_env_value(value)});
    strings.push_back({'"' + escape_env_value(value) + '"'});
  } else {
    const bool is_old_string = old != nullptr && old->kind == NodeKind::string;
    if (auto typed = edit.is_string
                         ? std::nullopt
                         : choose_typed_literal(document, edit.infers_type && is_old_string ? nullptr : old, value))
      candidates.push_back({{typed}, *typed, false});
    if (document.format == ConfigFormat::yaml)
      add_yaml_string_literals(strings, quote, old != nullptr && old->style == NodeStyle::block, value);
    // A date has no quotes.
    if (document.format == ConfigFormat::toml && old != nullptr && old->kind == NodeKind::string && quote == '\0')
      strings.push_back({value});
    strings.push_back({quote_string(value)});
  }
  for (Literal& literal : strings)
    candidates.push_back({std::move(literal), value});
  return candidates;
}

std::string format_key_name(ConfigFormat format, std::string_view name) {
  constexpr std::string_view kBare = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  if (format == ConfigFormat::yaml) {
    const std::string_view inside = name.substr(1, name.size() - 2);
    if (name.starts_with('[') && resolve_yaml_scalar(inside).kind == NodeKind::number) return std::string(inside);
    if (format_yaml_string(name) == name) return std::string(name);
  }
  const bool is_bare = format == ConfigFormat::toml && name.find_first_not_of(kBare) == std::string_view::npos;
  return is_bare ? std::string(name) : quote_string(name);
}

// Knows which maps write several names as one, as in `server.port: 80`.
class DottedNames {
 public:
  // `prefix` is a name with its dot.
  bool has(const KeyLocation& map, std::string_view prefix) {
    const auto [prefixes, is_new] = by_map_.try_emplace(&map);
    for (const KeyLocation& key : is_new ? map.children() : std::span<const KeyLocation>())
      if (key.name != nullptr) prefixes->second.insert(key.name->text.substr(0, key.name->text.find('.') + 1));
    return prefixes->second.contains(prefix);
  }

 private:
  boost::unordered_flat_map<const KeyLocation*, boost::unordered_flat_set<std::string_view>> by_map_;
};

// Puts the key at the end of the innermost collection that exists.
std::optional<InsertionPoint> find_insertion_point(const IndexedDocument& indexed, std::size_t document,
                                                   std::string_view key, DottedNames& dotted) {
  InsertionPoint point;
  std::string_view rest = key;
  for (std::size_t end = key.size(); point.parent == nullptr && end != 0;) {
    end = key.find_last_of(".[", end - 1);
    if (end == std::string_view::npos) end = 0;
    point.parent = indexed.find(document, key.substr(0, end));
    rest = key.substr(end + (end != 0 && key[end] == '.' ? 1 : 0));
  }
  if (point.parent == nullptr && !indexed.document.roots.empty()) return std::nullopt;
  if (point.parent != nullptr && !point.parent->children().empty()) point.previous = &point.parent->children().back();
  const bool is_map = point.parent != nullptr && point.parent->value->kind == NodeKind::map;
  if (find_list_index_offset(rest) == 0 && point.parent != nullptr && !is_map) return point;
  // A file that writes `server.port: 80` gets `server.host` in the same way.
  const std::string_view first = rest.substr(0, rest.find('.') + 1);
  if (!first.empty() && is_map && dotted.has(*point.parent, first)) {
    point.names = {format_key_name(indexed.document.format, rest)};
    return point;
  }
  for (const std::string_view name : split(rest, '.')) {
    if (name.empty() || point.names.size() == kMaxNestingDepth) return std::nullopt;
    point.names.push_back(format_key_name(indexed.document.format, name));
  }
  return point;
}

std::string indent_lines(std::string_view text) {
  return replace_all(text, "\n", "\n  ");
}

struct NestedLiteral {
  std::string flow, block;  // `block` is for YAML
};
// Returns the collections that have only `scalar`, at a `path` such as "[0].id".
std::optional<NestedLiteral> nest_literal(ConfigFormat format, std::string_view path, const std::string& scalar,
                                          std::size_t depth) {
  if (path.empty()) return NestedLiteral{scalar, scalar};
  const bool is_item = path.starts_with("[0]");
  const std::size_t end = is_item ? 3 : std::min(path.find_first_of(".[", 1), path.size());
  if (depth == kMaxNestingDepth || (!is_item && (path[0] != '.' || end == 1))) return std::nullopt;
  const auto inner = nest_literal(format, path.substr(end), scalar, depth + 1);
  if (!inner) return std::nullopt;
  if (is_item) return NestedLiteral{"[" + inner->flow + "]", "- " + indent_lines(inner->block)};
  const std::string name = format_key_name(format, path.substr(1, end - 1));
  return NestedLiteral{fmt::format("{{{}{}{}}}", name, format == ConfigFormat::toml ? " = " : ": ", inner->flow),
                       name + ":" + (end == path.size() ? " " + scalar : indent_lines("\n" + inner->block))};
}

struct ValueEdit {
  TextEdit text;
  // The outermost key that it writes. Further edits in there need the parsed result.
  std::string_view scope;
};

// The result points into `key`.
std::optional<ValueEdit> make_insertion(const IndexedDocument& indexed, std::size_t index, const std::string& key,
                                        Literal literal, DottedNames& dotted) {
  const Document& document = indexed.document;
  if (is_key_value_format(document.format)) {
    std::string line = document.format == ConfigFormat::env ? key + "=\n" : format_property_line(key, "");
    line.insert(line.size() - 1, *literal.text);
    const bool is_last = index + 1 >= document.roots.size();
    const std::size_t position = is_last ? document.content.size() : document.roots[index]->range.end;
    return ValueEdit{insert_lines_after(document, position, std::move(line)), key};
  }
  // What follows the first list or item that does not exist yet becomes part of the value.
  std::size_t end = key.size();
  for (const std::size_t bracket : find_list_index_offsets(key) | std::views::reverse) {
    if (indexed.find(index, key.substr(0, key.find(']', bracket) + 1)) != nullptr) break;
    end = indexed.find(index, key.substr(0, bracket)) != nullptr ? key.find(']', bracket) + 1 : bracket;
  }
  const auto point = find_insertion_point(indexed, index, key.substr(0, end), dotted);
  if (!point) return std::nullopt;
  if (const std::string_view rest = std::string_view(key).substr(end); !rest.empty()) {
    const auto nested = nest_literal(document.format, rest, *literal.text, 0);
    if (!nested) return std::nullopt;
    literal = {nested->flow};
    if (document.format == ConfigFormat::yaml && rest.contains('.'))
      literal.yaml_lines =
          point->names.empty() ? " " + indent_lines(nested->block) : indent_lines("\n" + nested->block);
  }
  auto edit = insert_key(document, *point, literal);
  if (!edit) return std::nullopt;
  const std::size_t parent_end = point->parent == nullptr ? 0 : point->parent->key.size();
  if (point->names.size() > 1) end = key.find('.', parent_end + 1);
  if (!can_repeat_insertion(*point, *edit)) end = parent_end;
  return ValueEdit{*std::move(edit), std::string_view(key).substr(0, end)};
}

bool is_read_as(const DocumentNode& node, const Candidate& candidate) {
  return !node.is_collection() && node.text == candidate.text &&
         (!candidate.is_string || node.kind == NodeKind::string);
}

// Returns false if the format reads the literal as something else wherever it stands, as YAML does with `a: b`.
bool is_readable(ConfigFormat format, const Candidate& candidate) {
  if (format == ConfigFormat::json || !candidate.literal.yaml_lines.empty()) return true;
  const std::string line = (format == ConfigFormat::yaml ? "k: " : "k=") + *candidate.literal.text + "\n";
  const Result<Document> document = parse_document(format, line);
  return document && is_read_as(document->root()["k"], candidate);
}

using WrittenValues = boost::unordered_flat_map<DocumentKey, Candidate>;
using NodeSet = boost::unordered_flat_set<const DocumentNode*>;

// Whether `changed` differs from `before` only in the `written` keys, and in the aliases of the `replaced` values.
bool changes_only(const Leaves& before, const Document& changed, const WrittenValues& written,
                  const NodeSet& replaced) {
  const Leaves after(changed);
  NodeSet definitions;
  boost::unordered_flat_set<DocumentKey> parents;
  for (const auto& [key, candidate] : written) {
    const DocumentNode* const node = after.find(key);
    if (node == nullptr || !is_read_as(*node, candidate)) return false;
    definitions.insert(&node->definition());
    any_enclosing_key(key.second, [&](std::string_view parent) {
      parents.emplace(key.first, parent);
      return false;
    });
  }
  for (const auto& [key, node] : before.nodes) {
    const DocumentNode* const same = after.find(key);
    if (same == nullptr) {
      // An empty value or collection can become the parent of a key.
      if (!parents.contains(key) || !node->text.empty()) return false;
    } else if ((same->text != node->text || same->kind != node->kind) && !written.contains(key) &&
               !replaced.contains(&node->definition())) {
      return false;
    }
  }
  return std::ranges::all_of(after.nodes, [&](const auto& leaf) {
    return definitions.contains(&leaf.second->definition()) || before.find(leaf.first) != nullptr;
  });
}

// Removes maps and items of lists. The keys of later items change, so it is the sequence of values that must stay.
// REQUIRES: If a list loses its last item, that is the only key.
std::optional<std::string> remove_subtrees(ParseCache& cache, const Document& document,
                                           std::span<const KeyLocation* const> keys) {
  const auto list_values = [](const Document& from, const NodeSet& without) {
    std::vector<std::string_view> values;
    std::optional<std::size_t> skipped_depth;
    for_each_key(from, KeyWalk::expanded, [&](const KeyPosition& position) {
      if (position.depth <= skipped_depth) skipped_depth.reset();
      if (!skipped_depth && without.contains(position.value)) skipped_depth = position.depth;
      if (!skipped_depth && position.value->has_scalar_value()) values.push_back(position.value->text);
    });
    return values;
  };
  std::optional<std::vector<TextEdit>> edits;
  if (const KeyLocation& first = *keys.front(); first.name != nullptr || first.parent->children().size() != 1) {
    edits = erase_keys(document, keys);
  } else if (auto edit = replace_value(document, *first.parent, {"[]"})) {
    edits.emplace().push_back(*std::move(edit));
  }
  if (!edits) return std::nullopt;
  const ParsedConfigPtr changed = cache.get(document.format, apply_edits(document.content, *std::move(edits)));
  NodeSet removed;
  for (const KeyLocation* const key : keys)
    removed.insert(key->value);
  if (!changed->document() || list_values(*changed->document(), {}) != list_values(document, removed))
    return std::nullopt;
  return changed->content();
}

bool has_value_already(const Document& document, const DocumentNode& old, const KeyEdit& edit) {
  return old.text == *edit.value && old.kind != NodeKind::null && (!edit.is_string || old.kind == NodeKind::string) &&
         !(document.format == ConfigFormat::env && old.text.contains('$'));
}

// Returns nullopt if the candidate cannot stand at `location`, whose leaf is `old`.
std::optional<TextEdit> make_replacement(const Document& document, const KeyLocation& location, const DocumentNode* old,
                                         Literal literal) {
  if (old != nullptr && old->range.size() != 0) {
    literal.text->insert(0, tag_before(document, *old));
    if (old->properties != nullptr) literal.yaml_lines.clear();
  }
  auto edit = replace_value(document, location, literal);
  // A block scalar would take the place of the comment.
  if (edit && !literal.yaml_lines.empty() && old != nullptr && old->style != NodeStyle::block &&
      edit->range.end != old->range.end)
    return std::nullopt;
  return edit;
}

using PendingEdits = std::vector<const KeyEdit*>;

// Makes edits to one parsed text, as many at once as do not depend on each other. A round always makes the first of
// the pending edits, or fails with its error.
class EditRound {
 public:
  // `config` is valid and has no byte order mark.
  EditRound(ParseCache& cache, const ParsedConfig& config, const PendingEdits& pending)
      : cache_(cache), config_(config), indexed_(config.indexed()), document_(indexed_.document), leaves_(document_) {
    for (const KeyEdit* const edit : pending)
      owners_.try_emplace(edit->key);
    const auto note = [&](std::size_t document, std::string_view key) {
      const auto found = key.empty() ? owners_.end() : owners_.find(key);
      if (found != owners_.end()) found->second.push_back(document);
    };
    for_each_key(document_, KeyWalk::written, [&](const KeyPosition& at) { note(at.document_index, at.path); });
    for (const auto& [key, node] : leaves_.nodes)
      if (indexed_.find(key.first, key.second) == nullptr) note(key.first, key.second);
    for (auto& [key, documents] : owners_)
      documents.erase(std::unique(documents.begin(), documents.end()), documents.end());
  }

  // Returns the new text, and takes the edits that it has out of `pending`.
  Result<std::string> run(PendingEdits& pending) {
    const KeyEdit& first = *pending.front();
    TRY(const std::size_t index, select_document(first));
    // If edits fail together, one of them fails alone or needs another notation.
    for (std::size_t count = pending.size(); count > 1; count /= 2) {
      Batch batch = first.value ? write_values(std::span(pending).first(count))
                                : remove_keys(std::span(pending).first(count), is_subtree(index, first));
      count = batch.examined;
      if (!batch.text) continue;
      batch.deferred.insert(batch.deferred.end(), pending.begin() + static_cast<std::ptrdiff_t>(count), pending.end());
      pending = std::move(batch.deferred);
      return *std::move(batch.text);
    }
    TRY(std::string text, first.value ? write_value(index, first) : remove_key(index, first));
    pending.erase(pending.begin());
    return text;
  }

 private:
  struct Batch {
    std::size_t examined = 0;           // the number of edits that it has made or deferred
    PendingEdits deferred{};            // They are inside a collection that another one creates.
    std::optional<std::string> text{};  // It is unset if the result is not as expected, or for a single edit.
  };

  // Returns the document to edit.
  Result<std::size_t> select_document(const KeyEdit& edit) {
    const auto is_chosen = [&](std::size_t document) { return edit.document_index.value_or(document) == document; };
    std::vector<std::size_t> matches;
    std::ranges::copy_if(owners_.at(edit.key), std::back_inserter(matches), is_chosen);
    // A list has no key of its own in properties, or if an alias repeats it.
    for (std::size_t i = 0; !edit.value && i < config_.documents().size(); ++i)
      if (is_chosen(i) && std::ranges::count(matches, i) == 0 && !config_.index(i).find_items(edit.key).empty())
        matches.push_back(i);
    if (matches.size() > 1) return fail(errors::KeyInSeveralDocuments{.key = edit.key});
    if (!matches.empty()) return matches.front();
    if (!edit.value || !edit.add_if_missing) return fail(errors::KeyNotInDocument{.key = edit.key});
    if (edit.key.empty()) return fail(errors::KeyNotAddable{.key = edit.key});
    if (edit.document_index) return *edit.document_index;
    if (document_.roots.size() < 2) return 0;
    const FlatDocuments& documents = config_.documents();
    const auto main = std::ranges::find_if(
        documents, [](const FlatDocument& document) { return document.profile_expressions.empty(); });
    return main == documents.end() ? 0 : static_cast<std::size_t>(main - documents.begin());
  }

  bool is_collection(const DocumentKey& key) const {
    const KeyLocation* const location = indexed_.find(key.first, key.second);
    const DocumentNode* const value = location != nullptr ? location->value : leaves_.find(key);
    return value != nullptr && value->is_collection();
  }

  std::optional<ValueEdit> make_edit(std::size_t index, const KeyEdit& edit, const Literal& literal) {
    const KeyLocation* const location = indexed_.find(index, edit.key);
    // A key that a merge key brings is overridden by a new one.
    if (location == nullptr) return make_insertion(indexed_, index, edit.key, literal, dotted_names_);
    auto text = make_replacement(document_, *location, leaves_.find({index, edit.key}), literal);
    return text ? std::optional(ValueEdit{*std::move(text), edit.key}) : std::nullopt;
  }

  std::optional<std::string> apply_and_verify(std::vector<TextEdit> edits, const WrittenValues& written) {
    NodeSet replaced;
    for (const auto& [key, candidate] : written)
      if (indexed_.find(key.first, key.second) != nullptr) replaced.insert(leaves_.find(key));
    const ParsedConfigPtr changed = cache_.get(document_.format, apply_edits(document_.content, std::move(edits)));
    if (!changed->document() || !changes_only(leaves_, *changed->document(), written, replaced)) return std::nullopt;
    return changed->content();
  }

  Result<std::string> write_value(std::size_t index, const KeyEdit& edit) {
    const DocumentKey key{index, edit.key};
    const DocumentNode* const old = leaves_.find(key);
    if (is_collection(key)) return fail(errors::KeyNotChangeableAlone{.key = edit.key});
    if (old != nullptr && has_value_already(document_, *old, edit)) return config_.content();
    for (const Candidate& candidate : make_candidates(document_, old, edit)) {
      const auto made = make_edit(index, edit, candidate.literal);
      if (auto text = made ? apply_and_verify({made->text}, {{key, candidate}}) : std::nullopt) return *std::move(text);
    }
    if (old == nullptr) return fail(errors::KeyNotAddable{.key = edit.key});
    return fail(errors::KeyNotChangeableAlone{.key = edit.key});
  }

  // Gives each value its best notation.
  Batch write_values(std::span<const KeyEdit* const> edits) {
    Batch batch;
    std::vector<TextEdit> text_edits;
    WrittenValues written;
    NodeSet replaced;
    boost::unordered_flat_set<DocumentKey> scopes;
    for (; batch.examined < edits.size() && edits[batch.examined]->value; ++batch.examined) {
      const KeyEdit& edit = *edits[batch.examined];
      const auto index = select_document(edit);
      if (!index) break;
      const DocumentKey key{*index, edit.key};
      if (written.contains(key)) break;
      // In properties and env, a dot is only a part of the name.
      if (!is_key_value_format(document_.format) &&
          any_enclosing_key(edit.key, [&](std::string_view outer) { return scopes.contains({*index, outer}); })) {
        batch.deferred.push_back(&edit);
        continue;
      }
      const DocumentNode* const old = leaves_.find(key);
      if (is_collection(key) || (old != nullptr && replaced.contains(&old->definition()))) break;
      if (old != nullptr && has_value_already(document_, *old, edit)) continue;
      std::vector<Candidate> candidates = make_candidates(document_, old, edit);
      const auto best = std::find_if(candidates.begin(), candidates.end() - 1,
                                     [&](const Candidate& each) { return is_readable(document_.format, each); });
      auto made = make_edit(*index, edit, best->literal);
      if (!made) break;
      text_edits.push_back(std::move(made->text));
      scopes.emplace(*index, made->scope);
      written.emplace(key, std::move(*best));
      if (indexed_.find(*index, edit.key) != nullptr) replaced.insert(old);
    }
    if (batch.examined > batch.deferred.size() + 1) {
      batch.text = apply_and_verify(std::move(text_edits), written);
    } else {
      batch.examined = 1;
    }
    return batch;
  }

  // Whether the key is a map or an item of a list.
  bool is_subtree(std::size_t index, const KeyEdit& edit) const {
    const KeyLocation* const key = indexed_.find(index, edit.key);
    return key != nullptr && key->parent != nullptr && !is_key_value_format(document_.format) &&
           (key->name == nullptr || key->value->kind == NodeKind::map);
  }

  std::optional<std::string> remove_values(std::span<const KeyCopySpec> keys) {
    Result<std::string> text = copy_keys(cache_, config_, config_, keys);
    return text ? std::optional(*std::move(text)) : std::nullopt;
  }

  Result<std::string> remove_key(std::size_t index, const KeyEdit& edit) {
    const KeyLocation* const key = indexed_.find(index, edit.key);
    const KeyCopySpec removed{.target_document_index = index, .target_key = edit.key, .source_key = std::nullopt};
    auto text = is_subtree(index, edit) ? remove_subtrees(cache_, document_, {&key, 1}) : remove_values({&removed, 1});
    if (!text) return fail(errors::KeyNotChangeableAlone{.key = edit.key});
    return *std::move(text);
  }

  // Removes either subtrees or other keys, because their results are checked in different ways.
  Batch remove_keys(std::span<const KeyEdit* const> edits, bool are_subtrees) {
    std::vector<const KeyLocation*> subtrees;
    std::vector<KeyCopySpec> values;
    boost::unordered_flat_set<DocumentKey> removed;
    boost::unordered_flat_map<DocumentKey, std::vector<const KeyLocation*>> remaining_items;  // of the shortened lists
    Batch batch;
    for (; batch.examined < edits.size() && !edits[batch.examined]->value; ++batch.examined) {
      const KeyEdit& edit = *edits[batch.examined];
      const auto index = select_document(edit);
      if (!index || is_subtree(*index, edit) != are_subtrees) break;
      const KeyLocation* key = indexed_.find(*index, edit.key);
      const bool is_item = are_subtrees && key->name == nullptr;
      const auto has_changed = [&](std::string_view outer) {
        return removed.contains({*index, outer}) ||
               (remaining_items.contains({*index, outer}) && !(is_item && outer == key->parent->key));
      };
      if (any_enclosing_key(edit.key, has_changed)) break;
      if (is_item) {
        // The later items have moved up.
        const auto [list, is_new] = remaining_items.try_emplace({*index, key->parent->key});
        std::vector<const KeyLocation*>& items = list->second;
        for (const KeyLocation& item : is_new ? key->parent->children() : std::span<const KeyLocation>())
          items.push_back(&item);
        const std::ptrdiff_t position = key - key->parent->first_child;
        if (items.size() == 1 || position >= std::ssize(items)) break;
        key = items[static_cast<std::size_t>(position)];
        items.erase(items.begin() + position);
      } else {
        removed.emplace(*index, edit.key);
      }
      // Whether an anchor can be removed depends on the order.
      if (key != nullptr && key->value->properties != nullptr && key->value->alias_target == nullptr) break;
      subtrees.push_back(key);
      values.push_back({.target_document_index = *index, .target_key = edit.key, .source_key = std::nullopt});
    }
    if (batch.examined > 1)
      batch.text = are_subtrees ? remove_subtrees(cache_, document_, subtrees) : remove_values(values);
    return batch;
  }

  ParseCache& cache_;
  const ParsedConfig& config_;
  const IndexedDocument& indexed_;
  const Document& document_;
  const Leaves leaves_;
  // For the keys of the edits, the documents that have them.
  boost::unordered_flat_map<std::string_view, boost::container::small_vector<std::size_t, 1>> owners_;
  DottedNames dotted_names_;
};

// Returns the notation of a list like `old`.
Result<std::string> format_list(const KeyLocation& old, std::string_view value) {
  bool has_numbers = true;
  for (const ChildNode& item : old.value->children) {
    if (item.value->is_collection()) return fail(errors::KeyIsListOfMaps{.key = old.key});
    has_numbers = has_numbers && item.value->is_number_or_boolean();
  }
  std::vector<std::string> items;
  for (const std::string_view item : split(value, ','))
    items.push_back(has_numbers && is_number_or_boolean(trim(item)) ? std::string(trim(item))
                                                                    : quote_string(trim(item)));
  return fmt::format("[{}]", fmt::join(items, ", "));
}

// Returns nullopt if no part changes.
std::optional<std::string> transform_env_value(std::string_view literal, const StringTransform& transform) {
  std::vector<EnvValuePart> parts = split_env_value(literal);
  bool is_changed = false;
  std::string quoted = "\"";
  for (EnvValuePart& part : parts) {
    if (auto replacement = part.is_reference ? std::nullopt : transform(part.text)) {
      part.text = *std::move(replacement);
      is_changed = true;
    }
    quoted += part.is_reference ? part.text : escape_env_value(part.text);
  }
  if (!is_changed) return std::nullopt;
  return parts.size() == 1 ? format_env_value(parts.front().text) : quoted + '"';
}

}  // namespace

Result<std::string> edit_keys(ConfigFormat format, std::string_view content, std::span<const KeyEdit> edits,
                              std::size_t& failed) {
  failed = 0;
  if (edits.empty()) return std::string(content);
  if (!can_flatten(format)) return fail(errors::FormatHasNoKeysToSet{.format = to_string(format)});
  const std::string bom(content.starts_with(kByteOrderMark) ? kByteOrderMark : "");
  std::string text(content.substr(bom.size()));
  PendingEdits pending;
  for (const KeyEdit& edit : edits)
    pending.push_back(&edit);
  // A round has parsed its result to check it. Only that text is needed again.
  for (ParsedConfigPtr config; !pending.empty();) {
    failed = static_cast<std::size_t>(pending.front() - edits.data());
    if (format == ConfigFormat::json && text.empty()) text = "{}\n";
    if (!config) config = std::make_shared<const ParsedConfig>(format, text);
    TRYV(config->validate());
    ParseCache cache;
    TRY(text, EditRound(cache, *config, pending).run(pending));
    if (text != config->content()) config = cache.get(format, text);
  }
  return bom + text;
}

Result<std::string> edit_key(ConfigFormat format, std::string_view content, const KeyEdit& edit) {
  std::size_t failed = 0;
  return edit_keys(format, content, {&edit, 1}, failed);
}

Result<std::string> set_document_value(ConfigFormat format, std::string_view content, std::size_t document_index,
                                       const std::string& key, std::string_view value) {
  TRY(const Document document, parse_document(format, content));
  const IndexedDocument indexed(document);
  const KeyLocation* const old = indexed.find(document_index, key);
  std::string source;
  if (old != nullptr && old->value->kind == NodeKind::list) {
    TRY(const std::string list, format_list(*old, value));
    source = format == ConfigFormat::toml ? "v = " + list : "{\"v\": " + list + "}";
  } else if (old == nullptr && format == ConfigFormat::properties) {
    std::size_t index = 0;
    for (const std::string_view item : split(value, ','))
      source += format_property_line(fmt::format("v[{}]", index++), trim(item));
  } else {
    return edit_key(format, content, {.key = key, .value = std::string(value), .document_index = document_index});
  }
  const KeyCopySpec copy{.target_document_index = document_index, .target_key = key, .source_key = "v"};
  return copy_keys(format, content, source, {&copy, 1});
}

Result<std::string> transform_string_values(ConfigFormat format, std::string_view content,
                                            const StringTransform& transform) {
  TRY(const Document document, parse_document(format, content));
  std::vector<TextEdit> edits;
  std::optional<Error> error;
  for_each_key(document, KeyWalk::written, [&](const KeyPosition& position) {
    const DocumentNode& node = *position.value;
    if (node.kind != NodeKind::string || node.alias_target != nullptr) return;
    const std::string_view literal = document.slice(node.range);
    if (format == ConfigFormat::env) {
      if (auto changed = transform_env_value(literal, transform))
        edits.push_back({node.range, *changed + (content.substr(node.range.end).starts_with('#') ? " " : "")});
    } else if (const auto changed = transform(node.text)) {
      if (format == ConfigFormat::yaml && node.style != NodeStyle::quoted && literal != node.text && !error)
        error = errors::TextOnSeparateLines{.start = node.text.substr(0, node.text.find_first_of("\r\n"))};
      std::string written =
          format == ConfigFormat::properties ? escape_string_value(format, *changed) : quote_string(*changed);
      // A comma would end an item of `list[]=a,b`.
      if (format == ConfigFormat::properties && position.path.ends_with(']'))
        written = replace_all(written, ",", "\\,");
      edits.push_back({node.range, std::move(written)});
    }
  });
  if (error) return fail(*std::move(error));
  return apply_edits(content, std::move(edits));
}

std::string escape_string_value(ConfigFormat format, std::string_view text) {
  if (format == ConfigFormat::env) return escape_env_value(text);
  if (format != ConfigFormat::properties) {
    const std::string quoted = quote_string(text);
    return quoted.substr(1, quoted.size() - 2);
  }
  const std::string line = format_properties({{.key = "k", .value = std::string(text)}});
  return line.substr(2, line.size() - 3);
}

}  // namespace cc
