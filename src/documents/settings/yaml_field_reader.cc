#include "documents/settings/yaml_field_reader.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/errors.h"
#include "base/text/parse_exactly.h"
#include "base/text/text.h"
#include "documents/formats/document.h"
#include "documents/keys/nested_keys.h"
#include "documents/settings/errors.h"

namespace cc {
namespace {

std::string format_flow(const DocumentNode& node) {
  if (!node.is_collection()) return node.has_scalar_value() ? format_yaml_string(node.text) : "null";
  std::vector<std::string> items;
  for (const auto [key, value] : node.children)
    items.push_back((key != nullptr ? format_flow(*key) + ": " : "") + format_flow(*value));
  return node.kind == NodeKind::map ? fmt::format("{{{}}}", fmt::join(items, ", "))
                                    : fmt::format("[{}]", fmt::join(items, ", "));
}

// A single value, the values of a list with commas, or a list of mappings in flow style; nothing for other nodes.
std::optional<std::string> format_inline(const DocumentNode& node) {
  if (node.has_scalar_value()) return std::string(node.text);
  if (node.kind != NodeKind::list) return std::nullopt;
  std::string text;
  for (const ChildNode& item : node.children) {
    if (item.value->kind == NodeKind::map) return format_flow(node);
    if (!item.value->has_scalar_value()) return std::nullopt;
    text.append(text.empty() ? "" : ",") += item.value->text;
  }
  return text;
}

}  // namespace

std::string format_field_value(std::string_view text) {
  const std::string line = fmt::format("key: {}", text);
  const Result<Document> document = parse_document(ConfigFormat::yaml, line);
  const bool reads_back =
      document && document->root()["key"].has_scalar_value() && document->root()["key"].text == text;
  return reads_back ? std::string(text) : format_yaml_string(text);
}

int YamlErrorCollector::line_of(const DocumentNode& node) const {
  return static_cast<int>(lines_.line_at(node.offset));
}

void YamlErrorCollector::add_at_line(int line, const MessageArg& message) {
  errors_by_line_.emplace(line, message);
}

void YamlErrorCollector::add_field_error(std::string_view path, const MessageArg& message) {
  add_at_path(path, errors::FieldLocation{.location = path, .problem = message});
}

Error YamlErrorCollector::make_line_error(int line, const MessageArg& problem) const {
  if (file_name_.empty()) return errors::YamlTextInvalid{.problem = problem};
  return errors::YamlFileInvalid{.file = file_name_, .line = line, .problem = problem};
}

void YamlErrorCollector::add_at_path(std::string_view path, const MessageArg& problem) {
  failed_paths_.emplace(path);
  for (std::string_view at = path;; at = at.substr(0, at.rfind('.'))) {
    if (const auto known = line_by_path_.find(at); known != line_by_path_.end())
      return add_at_line(known->second, problem);
    if (!at.contains('.')) break;
  }
  add_at_line(1, problem);
}

Result<> YamlErrorCollector::to_result() const {
  Result<> result;
  for (const auto& [line, problem] : errors_by_line_) {
    Error error = make_line_error(line, problem);
    result = fail(result ? std::move(error) : std::move(result).error().with_advice(errors::OnNextLine{.text = error}));
  }
  return result;
}

Result<> YamlFieldReader::read_document(std::string_view text, YamlErrorCollector& errors,
                                        const YamlRootOptions& options, const ReadCallback& read_root) {
  const Result<Document> document = parse_document(ConfigFormat::yaml, text);
  if (!document && errors.file_name_.empty()) return fail(document.error());
  if (!document) return fail(errors::YamlFileMalformed{.file = errors.file_name_, .cause = document.error()});
  errors.lines_ = LineIndex(text);
  if (const auto& offsets = document->yaml_document_offsets; offsets.size() > 1)
    return fail(
        errors.make_line_error(static_cast<int>(errors.lines_.line_at(offsets[1])), errors::YamlFileSecondDocument{}));
  const DocumentNode& root = document->root();
  if (root.kind == NodeKind::list && !options.list_key.empty()) {
    const DocumentNode key{.kind = NodeKind::string, .text = options.list_key};
    const ChildNode member{.key = &key, .value = &root};
    read_mapping(errors, {.kind = NodeKind::map, .children = {&member, 1}}, "", read_root);
  } else if (root.kind == NodeKind::map || (root.kind == NodeKind::null && options.allow_empty)) {
    read_mapping(errors, root, "", read_root);
  } else {
    return fail(errors.make_line_error(1, options.wrong_type_message.value_or(errors::YamlFileNotMapping{})));
  }
  return {};
}

void YamlFieldReader::read_mapping(YamlErrorCollector& errors, const DocumentNode& mapping, std::string path,
                                   const ReadCallback& callback) {
  YamlFieldReader fields(errors, mapping, std::move(path));
  callback(fields);
}

YamlFieldReader::YamlFieldReader(YamlErrorCollector& errors, const DocumentNode& mapping, std::string path)
    : errors_(errors), mapping_(mapping), path_(std::move(path)) {}

YamlFieldReader::~YamlFieldReader() {
  for (const ChildNode& entry : mapping_.children) {
    const std::string name(entry.key->text);
    if (known_keys_.contains(name)) continue;
    const std::vector<std::string_view> known(known_keys_.begin(), known_keys_.end());
    const std::string_view near = find_closest_match(name, known);
    if (near.empty()) {
      errors_.add_at_line(errors_.line_of(*entry.key),
                          errors::FieldUnknownKey{.key = field_path(name), .known = known});
    } else {
      errors_.add_at_line(errors_.line_of(*entry.key),
                          errors::FieldMisspelledKey{.key = field_path(name), .near = near});
    }
  }
}

std::string YamlFieldReader::field_path(std::string_view name) const {
  return path_.empty() ? std::string(name) : fmt::format("{}.{}", path_, name);
}

const DocumentNode& YamlFieldReader::find_member(std::string_view name) {
  known_keys_.emplace(name);
  for (const ChildNode& entry : mapping_.children)
    if (entry.key->text == name && entry.value->kind != NodeKind::null)
      errors_.record_line(field_path(name), *entry.key);
  return mapping_[name];
}

std::vector<YamlFieldReader::Key> YamlFieldReader::keys() const {
  std::vector<Key> result;
  for (const ChildNode& entry : mapping_.children)
    result.push_back({.name = std::string(entry.key->text), .line = errors_.line_of(*entry.key)});
  return result;
}

bool YamlFieldReader::is_list(std::string_view name) {
  return find_member(name).kind == NodeKind::list;
}

bool YamlFieldReader::is_mapping(std::string_view name) {
  return find_member(name).kind == NodeKind::map;
}

bool YamlFieldReader::has(std::string_view name) {
  return find_member(name).kind != NodeKind::null;
}

void YamlFieldReader::add_error(std::string_view name, const MessageArg& message) {
  errors_.add_field_error(field_path(name), message);
}

void YamlFieldReader::add_error(const MessageArg& message) {
  errors_.add_at_path(path_, message);
}

void YamlFieldReader::require(std::string_view name, std::string_view example) {
  if (has(name)) return;
  errors_.add_at_path(field_path(name), errors::FieldKeyMissing{.key = field_path(name), .example = example});
}

bool YamlFieldReader::read_scalar(std::string_view name, std::string& text) {
  const DocumentNode& node = find_member(name);
  if (node.kind == NodeKind::null) return false;
  if (!node.has_scalar_value()) {
    add_error(name, errors::FieldNotSingle{});
    return false;
  }
  text = node.text;
  return true;
}

void YamlFieldReader::read(std::string_view name, std::string& out) {
  read_scalar(name, out);
}

void YamlFieldReader::read(std::string_view name, std::filesystem::path& out) {
  if (std::string text; read_scalar(name, text)) out = text;
}

void YamlFieldReader::read_required(std::string_view name, std::string& out, std::string_view example) {
  require(name, example);
  if (read_scalar(name, out) && out.empty()) add_error(name, errors::FieldEmpty{});
}

void YamlFieldReader::read(std::string_view name, bool& out) {
  std::string text;
  if (!read_scalar(name, text)) return;
  if (text == "true" || text == "false") {
    out = text == "true";
  } else {
    add_error(name, errors::FieldNotBoolean{.text = text});
  }
}

void YamlFieldReader::read(std::string_view name, std::uint16_t& port) {
  std::string text;
  if (!read_scalar(name, text)) return;
  const auto number = parse_uint(text, "port");
  if (number && *number >= 1 && *number <= 65535) {
    port = static_cast<std::uint16_t>(*number);
  } else {
    add_error(name, errors::FieldNotPort{.text = text});
  }
}

void YamlFieldReader::read(std::string_view name, std::uint64_t& out) {
  std::string text;
  if (!read_scalar(name, text)) return;
  const auto number = parse_uint(text, name);
  number ? void(out = *number) : add_error(name, errors::FieldNotInteger{.text = text});
}

void YamlFieldReader::read(std::string_view name, double& out) {
  std::optional<double> number;
  read(name, number);
  if (!number) return;
  *number >= 0 ? void(out = *number) : add_error(name, errors::FieldNegative{});
}

void YamlFieldReader::read(std::string_view name, std::optional<double>& out) {
  std::string text;
  if (!read_scalar(name, text)) return;
  const std::optional<double> number = parse_exactly<double>(text);
  if (!number || !std::isfinite(*number)) return add_error(name, errors::FieldNotNumber{.text = text});
  out = number;
}

void YamlFieldReader::read(std::string_view name, std::chrono::milliseconds& out) {
  read_with_parser<std::chrono::milliseconds>(name, out, parse_duration);
}

void YamlFieldReader::read(std::string_view name, std::vector<std::string>& out) {
  const DocumentNode& node = find_member(name);
  if (node.kind == NodeKind::null) return;
  out.clear();
  if (node.has_scalar_value()) {
    out.emplace_back(node.text);
  } else if (node.kind == NodeKind::list) {
    for (const ChildNode& item : node.children)
      item.value->has_scalar_value() ? out.push_back(std::string(item.value->text))
                                     : add_error(name, errors::FieldItemsNotSingle{});
  } else {
    add_error(name, errors::FieldNotListOfValues{});
  }
}

void YamlFieldReader::read(std::string_view name, std::map<std::string, std::string>& out) {
  const DocumentNode& node = find_member(name);
  if (node.kind == NodeKind::null) return;
  node.kind == NodeKind::map ? flatten(node, "", out) : add_error(name, errors::FieldNotMapping{});
}

void YamlFieldReader::read_as_command_line_value(std::string_view name, std::string& out) {
  const DocumentNode& node = find_member(name);
  if (node.kind == NodeKind::null) return;
  const auto text = format_inline(node);
  text ? void(out = *text) : add_error(name, errors::FieldItemsNotSingle{});
}

void YamlFieldReader::read_flattened(std::string_view name, const std::string& key_prefix,
                                     std::map<std::string, std::string>& out) {
  const DocumentNode& node = find_member(name);
  if (node.kind == NodeKind::null) return;
  if (node.kind == NodeKind::map) return flatten(node, key_prefix, out, true);
  read_as_command_line_value(name, out[key_prefix]);
}

void YamlFieldReader::flatten(const DocumentNode& mapping, const std::string& prefix,
                              std::map<std::string, std::string>& out, bool allow_lists) {
  for (const ChildNode& entry : mapping.children) {
    const std::string name = fmt::format("{}{}{}", prefix, prefix.empty() ? "" : ".", entry.key->text);
    if (entry.value->kind == NodeKind::map) {
      flatten(*entry.value, name, out, allow_lists);
    } else if (const auto text = format_inline(*entry.value);
               text && (allow_lists || entry.value->has_scalar_value())) {
      if (!out.emplace(name, *text).second)
        errors_.add_at_line(errors_.line_of(*entry.key), errors::FieldKeyTwice{.key = name});
    } else {
      errors_.add_at_line(errors_.line_of(*entry.key), errors::FieldKeyNotSingle{.key = name});
    }
  }
}

bool YamlFieldReader::read_section(std::string_view name, const ReadCallback& callback) {
  const DocumentNode& node = find_member(name);
  if (node.kind == NodeKind::null) return false;
  if (node.kind != NodeKind::map) {
    add_error(name, errors::FieldNotSection{});
    return false;
  }
  read_mapping(errors_, node, field_path(name), callback);
  return true;
}

void YamlFieldReader::read_map(std::string_view name,
                               const std::function<void(const std::string& key, YamlFieldReader&)>& on_item) {
  const DocumentNode& node = find_member(name);
  if (node.kind == NodeKind::null) return;
  if (node.kind != NodeKind::map) return add_error(name, errors::FieldNotNamed{});
  for (const ChildNode& entry : node.children) {
    const std::string key(entry.key->text);
    const std::string path = fmt::format("{}.{}", field_path(name), key);
    errors_.record_line(path, *entry.key);
    if (entry.value->kind != NodeKind::map && entry.value->kind != NodeKind::null) {
      errors_.add_at_line(errors_.line_of(*entry.key), errors::FieldKeyNotSection{.key = path});
      continue;
    }
    read_mapping(errors_, *entry.value, path, [&](YamlFieldReader& fields) { on_item(key, fields); });
  }
}

void YamlFieldReader::read_list(std::string_view name, const ReadCallback& on_item,
                                const std::function<Result<>(const std::string&)>& on_scalar) {
  const DocumentNode& node = find_member(name);
  if (node.kind == NodeKind::null) return;
  if (node.kind != NodeKind::list) return add_error(name, errors::FieldNotList{});
  for (std::size_t i = 0; i < node.children.size(); ++i) {
    const DocumentNode& item = *node.children[i].value;
    const std::string path = fmt::format("{}.{}", field_path(name), i + 1);
    errors_.record_line(path, item);
    if (item.kind == NodeKind::map) {
      read_mapping(errors_, item, path, on_item);
    } else if (item.has_scalar_value() && on_scalar) {
      if (const auto done = on_scalar(std::string(item.text)); !done) errors_.add_field_error(path, done.error());
    } else {
      errors_.add_at_line(errors_.line_of(item), errors::FieldItemNotMapping{.key = path});
    }
  }
}

}  // namespace cc
