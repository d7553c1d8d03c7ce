#include "documents/keys/copy_keys.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/formats/env.h"
#include "documents/formats/format.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/flat_tree.h"
#include "documents/keys/key_text.h"
#include "documents/keys/properties_text.h"
#include "documents/keys/property_pattern.h"
#include "documents/keys/set_value.h"

namespace cc {
namespace {

using KeysOfDocuments = std::vector<std::map<std::string, std::string>>;

Result<KeysOfDocuments> keys_of_documents(Format format, std::string_view content) {
  TRY(const FlatDocuments documents, flatten(format, content));
  KeysOfDocuments out;
  for (const FlatDocument& document : documents) {
    auto& keys = out.emplace_back();
    for (const FlatKey& one : document.keys)
      keys.emplace(one.key, one.value);
  }
  return out;
}

// Visits the key itself or, for a list, its items.
template <class Visit>
void each_part(const std::map<std::string, std::string>& keys, const std::string& key, const Visit& visit) {
  if (const auto itself = keys.find(key); itself != keys.end()) visit(*itself);
  const std::string items = key + "[";
  for (auto at = keys.lower_bound(items); at != keys.end() && at->first.starts_with(items); ++at) {
    if (find_list_index(at->first, key.size()) == key.size()) visit(*at);
  }
}

Result<KeysOfDocuments> wanted_keys(Format format, std::string_view into, std::string_view from,
                                    std::span<const CopiedKey> copied) {
  TRY(KeysOfDocuments wanted, keys_of_documents(format, into));
  TRY(const KeysOfDocuments given, keys_of_documents(format, from));
  for (const CopiedKey& one : copied) {
    if (one.document >= wanted.size()) wanted.resize(one.document + 1);
    auto& keys = wanted[one.document];
    std::vector<std::string> old;
    each_part(keys, one.key, [&](const auto& part) { old.push_back(part.first); });
    for (const std::string& each : old)
      keys.erase(each);
    if (!one.from || one.from_document >= given.size()) continue;
    each_part(given[one.from_document], *one.from, [&](const auto& part) {
      keys.insert_or_assign(one.key + part.first.substr(one.from->size()), part.second);
    });
  }
  return wanted;
}

std::unexpected<Error> cannot_be_changed(std::string_view key) {
  return fail(errors::KeyNotCopyable{.key = key});
}

// Refuses changes that would also change another key, because of an anchor or a merge key.
Result<> check_keys(Format format, const std::string& text, KeysOfDocuments wanted) {
  if (auto valid = check_format(format, text); !valid)
    return fail(std::move(valid).error().with_context(errors::InvalidWithCopiedKeys{}));
  TRY(KeysOfDocuments now, keys_of_documents(format, text));
  std::erase_if(now, [](const auto& keys) { return keys.empty(); });
  std::erase_if(wanted, [](const auto& keys) { return keys.empty(); });
  if (now == wanted) return {};
  std::string first;
  for (std::size_t i = 0; first.empty() && i < std::min(now.size(), wanted.size()); ++i) {
    for (const auto& [key, value] : now[i])
      if (const auto same = wanted[i].find(key); first.empty() && (same == wanted[i].end() || same->second != value))
        first = key;
    for (const auto& [key, value] : wanted[i])
      if (first.empty() && !now[i].contains(key)) first = key;
  }
  return cannot_be_changed(first);
}

std::string with_edits(std::string_view content, const std::vector<TextEdit>& edits) {
  // Sorted by position; at the same position, insertions come first.
  std::multimap<std::pair<std::size_t, bool>, const TextEdit*> sorted;
  for (const TextEdit& edit : edits)
    sorted.emplace(std::pair(edit.offset, edit.size != 0), &edit);
  const bool ends_lines_with_cr = content.contains("\r\n");
  std::string out;
  std::size_t from = 0;
  for (const auto& [unused, edit] : sorted) {
    if (edit->offset < from) continue;  // the caller parses and checks the result
    out += content.substr(from, edit->offset - from);
    from = edit->offset + edit->size;
    if (!edit->text.contains('\n')) {
      out += edit->text;
      continue;
    }
    for (const char c : edit->text) {
      if (c == '\r') continue;
      if (c == '\n' && ends_lines_with_cr) out += '\r';
      out += c;
    }
  }
  return out.append(content.substr(from));
}

// Numbers and booleans are written without quotes, everything else with quotes.
std::string written_out(std::string_view value) {
  const TreePtr plain = plain_node(value);
  return plain->kind == TreeKind::value && plain->text == value ? std::string(value)
                                                                : boost::json::serialize(boost::json::string(value));
}

// Replaces aliases by their values, because the target text does not have their anchors.
OutlinedText without_aliases(const KeyEditor& editor, Format format, std::string_view content,
                             std::span<const CopiedKey> copied) {
  OutlinedText text{std::string(content), editor.outline(content)};
  if (format != Format::yaml) return text;
  std::vector<TextEdit> edits;
  const auto values = keys_of_documents(format, content);
  for (const CopiedKey& one : copied) {
    const std::size_t at = one.from ? text.find(one.from_document, *one.from) : KeyText::kNone;
    if (at == KeyText::kNone || !text.keys[at].value || !text.raw(*text.keys[at].value).starts_with('*')) continue;
    const TextSpan span = *text.keys[at].value;
    const auto value = (*values)[one.from_document].find(*one.from);
    if (value != (*values)[one.from_document].end())
      edits.push_back({span.offset, span.size, written_out(value->second)});
  }
  if (edits.empty()) return text;
  std::string changed = with_edits(content, edits);
  std::vector<KeyText> keys = editor.outline(changed);
  return {std::move(changed), std::move(keys)};
}

Result<std::string> copy_in_tree(const KeyEditor& editor, Format format, std::string_view into, std::string_view from,
                                 std::span<const CopiedKey> copied, const Deadline& until) {
  const OutlinedText source = without_aliases(editor, format, from, copied);
  const auto find_source = [&](const CopiedKey& one) -> const KeyText* {
    const std::size_t at = source.find(one.from_document, *one.from);
    return at == KeyText::kNone ? nullptr : &source.keys[at];
  };

  // First replaces all values at once. Then adds and removes keys one by one, because each such change moves the
  // other keys.
  std::vector<TextEdit> edits;
  std::vector<const CopiedKey*> others;
  const OutlinedText text{std::string(into), editor.outline(into)};
  for (const CopiedKey& one : copied) {
    const std::size_t at = text.find(one.document, one.key);
    if (at == KeyText::kNone || !one.from) {
      others.push_back(&one);
      continue;
    }
    const KeyText* const with = find_source(one);
    auto edit = with == nullptr ? std::nullopt : editor.replace(text, text.keys[at], source, *with);
    if (!edit) return cannot_be_changed(one.key);
    edits.push_back(*std::move(edit));
  }
  std::string content = with_edits(into, edits);
  for (const CopiedKey* one : others) {
    if (until.passed()) return fail(errors::CopyingKeysTimedOut{});
    const OutlinedText now{content, editor.outline(content)};
    const std::size_t at = now.find(one->document, one->key);
    std::optional<TextEdit> edit;
    if (!one->from) {
      if (at == KeyText::kNone) continue;
      edit = editor.remove(now, now.keys[at]);
    } else if (const KeyText* const with = find_source(*one)) {
      edit = editor.add(now, one->document, one->key, source, *with);
    } else {
      continue;  // an alias repeats it; the caller checks that it does so in the result too
    }
    if (!edit) return cannot_be_changed(one->key);
    content = with_edits(content, {*std::move(edit)});
  }
  return content;
}

// A document in which the key "v" has this value.
std::string document_with(Format format, const std::string& notation) {
  if (format == Format::json) return fmt::format("{{\"v\": {}}}", notation);
  return fmt::format("v{} {}\n", format == Format::toml ? " =" : ":", notation);
}

// The notation of a new value for a key that had the value `old`.
Result<std::string> notation_of(Format format, const std::string& key, std::string_view old, std::string_view value) {
  const TreePtr wanted = plain_node(value);
  const bool is_number = plain_node(old)->kind == TreeKind::value && wanted->kind == TreeKind::value;
  for (std::string& notation : value_notations(format, old, value)) {
    const std::string document = document_with(format, notation);
    if (!check_format(format, document)) continue;
    const auto read = keys_of_documents(format, document);
    if (!read || read->size() != 1 || read->front().size() != 1 || read->front().begin()->first != "v") continue;
    const std::string& is = read->front().begin()->second;
    if (is == value || (is_number && is == wanted->text)) return std::move(notation);
  }
  return cannot_be_changed(key);
}

Result<std::string> notation_of_list(const OutlinedText& text, std::size_t list, std::string_view value) {
  bool has_numbers = true;
  for (const KeyText& item : text.keys) {
    if (item.parent != list) continue;
    if (item.kind != KeyText::Kind::scalar) {
      return fail(errors::KeyIsListOfMaps{.key = text.keys[list].key});
    }
    has_numbers = has_numbers && item.value && plain_node(text.raw(*item.value))->kind == TreeKind::value;
  }
  std::vector<std::string> items;
  for (const std::string_view item : split(value, ','))
    items.push_back(has_numbers ? written_out(trim(item)) : boost::json::serialize(boost::json::string(trim(item))));
  return fmt::format("[{}]", fmt::join(items, ", "));
}

std::string properties_with(const KeysOfDocuments& documents, std::size_t document, const std::string& key,
                            std::string_view value) {
  const bool is_list = document < documents.size() && !documents[document].contains(key);
  if (!is_list) return property_line(key, value);
  std::string lines;
  std::size_t index = 0;
  for (const std::string_view item : split(value, ','))
    lines += property_line(fmt::format("{}[{}]", key, index++), trim(item));
  return lines;
}

}  // namespace

Result<std::string> copy_keys(Format format, std::string_view into, std::string_view from,
                              std::span<const CopiedKey> keys, const Deadline& until) {
  if (keys.empty()) return std::string(into);
  const std::string_view mark = into.starts_with(kByteOrderMark) ? kByteOrderMark : "";
  into.remove_prefix(mark.size());
  if (from.starts_with(kByteOrderMark)) from.remove_prefix(kByteOrderMark.size());
  TRY(KeysOfDocuments wanted, wanted_keys(format, into, from, keys));
  std::string changed;
  if (format == Format::properties) {
    changed = with_edits(into, copy_property_lines(into, from, keys));
  } else if (format == Format::env) {
    changed = with_edits(into, copy_env_lines(into, from, keys));
  } else {
    TRY(changed, copy_in_tree(editor_of(format), format, into, from, keys, until));
  }
  TRYV(check_keys(format, changed, std::move(wanted)));
  return std::string(mark) + changed;
}

Result<std::string> remove_key(Format format, std::string_view content, const std::string& key) {
  if (!has_flat_keys(format)) return fail(errors::FormatHasNoKeysToSet{.format = to_string(format)});
  TRY(const KeysOfDocuments documents, keys_of_documents(format, content));
  std::vector<CopiedKey> removed;
  for (std::size_t document = 0; document < documents.size(); ++document) {
    bool has_key = false;
    each_part(documents[document], key, [&](const auto&) { has_key = true; });
    if (has_key) removed.push_back({.document = document, .key = key, .from_document = 0, .from = std::nullopt});
  }
  if (removed.empty()) return fail(errors::KeyNotInDocument{.key = key});
  auto changed = removed.size() == 1 ? copy_keys(format, content, content, removed) : cannot_be_changed(key);
  if (!changed) return fail(errors::KeyNotChangeableAlone{.key = key});
  return changed;
}

RepeatedKeys repeated_keys(Format format, std::string_view content) {
  if (format != Format::yaml || !content.contains('&') || !content.contains('*')) return {};
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  const FlatDocuments documents = flatten_with_lines(format, content).value_or(FlatDocuments());
  const OutlinedText text{std::string(content), editor_of(format).outline(content)};
  RepeatedKeys repeated;
  for (std::size_t document = 0; document < documents.size(); ++document) {
    std::map<std::pair<std::size_t, std::string_view>, std::string_view> written;  // keys, by line and value
    for (std::size_t i = 0; i < documents[document].keys.size(); ++i) {
      const FlatKey& one = documents[document].keys[i];
      const auto [first, is_new] = written.try_emplace({documents[document].lines[i], one.value}, one.key);
      if (is_new) continue;
      const std::size_t at = text.find(document, one.key);
      if (at == KeyText::kNone || (text.keys[at].value && text.raw(*text.keys[at].value).starts_with('*')))
        repeated.emplace(std::pair(document, one.key), first->second);
    }
  }
  return repeated;
}

Result<std::string> set_key(Format format, std::string_view content, std::size_t document, const std::string& key,
                            std::string_view value) {
  const std::string_view text = content.starts_with(kByteOrderMark) ? content.substr(kByteOrderMark.size()) : content;
  if (format == Format::properties) {
    TRY(const KeysOfDocuments documents, keys_of_documents(format, text));
    const CopiedKey copied{.document = document, .key = key, .from = key};
    return copy_keys(format, content, properties_with(documents, document, key, value), {&copied, 1});
  }
  if (format == Format::env) {
    if (!is_env_name(key)) return cannot_be_changed(key);
    const CopiedKey copied{.document = document, .key = key, .from = key};
    return copy_keys(format, content, key + "=" + env_notation(value), {&copied, 1});
  }
  const OutlinedText outlined{std::string(text), editor_of(format).outline(text)};
  const std::size_t at = outlined.find(document, key);
  if (at == KeyText::kNone) return cannot_be_changed(key);
  const KeyText& old = outlined.keys[at];
  std::string notation;
  if (old.kind == KeyText::Kind::list) {
    TRY(notation, notation_of_list(outlined, at, value));
  } else {
    TRY(notation, notation_of(format, key, old.value ? outlined.raw(*old.value) : "", value));
  }
  const std::string from = document_with(format, old.tag + notation);
  std::vector<CopiedKey> copied{{.document = document, .key = key, .from = "v"}};
  TRY(const std::string changed, copy_in_tree(editor_of(format), format, text, from, copied, {}));
  for (const auto& [repeat, original] : repeated_keys(format, text))
    if (repeat.first == document && original == key)
      copied.push_back({.document = document, .key = repeat.second, .from = "v"});
  TRY(KeysOfDocuments wanted, wanted_keys(format, text, from, copied));
  TRYV(check_keys(format, changed, std::move(wanted)));
  return std::string(content.substr(0, content.size() - text.size())) + changed;
}

Result<std::string> set_text_of_key(Format format, std::string_view content, std::size_t document,
                                    const std::string& key, const std::string& value) {
  if (std::string_view lines = value; format == Format::yaml && lines.ends_with('\n')) {
    lines.remove_suffix(1);
    std::string block = "v: |\n";
    for (const std::string_view line : split(lines, '\n'))
      block.append("  ").append(line).push_back('\n');
    // A block cannot have each text, such as one that begins with a blank.
    const auto read = check_format(format, block) ? flatten(format, block) : Result<FlatDocuments>();
    const CopiedKey copied{.document = document, .key = key, .from = "v"};
    if (read && !read->empty() && read->front().keys == FlatKeys{{"v", value}}) {
      if (auto changed = copy_keys(format, content, block, {&copied, 1})) return changed;
    }
  }
  return set_key(format, content, document, key, value);
}

}  // namespace cc
