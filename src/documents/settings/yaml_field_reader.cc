#include "documents/settings/yaml_field_reader.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include "base/errors.h"
#include "base/text/text.h"
#include "documents/formats/document.h"
#include "documents/formats/format_check.h"
#include "documents/settings/errors.h"

namespace cc {
namespace {

int node_line(const YAML::Node& node) {
  return std::max(node.Mark().line, 0) + 1;
}

// A single value, the values of a list with commas, or a list of mappings in flow style; nothing for other nodes.
std::optional<std::string> format_inline(const YAML::Node& node) {
  if (node.IsScalar()) return node.Scalar();
  if (!node.IsSequence()) return std::nullopt;
  std::string text;
  for (const YAML::Node& entry : node) {
    if (entry.IsMap()) {
      YAML::Node list = YAML::Clone(node);
      list.SetStyle(YAML::EmitterStyle::Flow);
      return YAML::Dump(list);
    }
    if (!entry.IsScalar()) return std::nullopt;
    text += (text.empty() ? "" : ",") + entry.Scalar();
  }
  return text;
}

}  // namespace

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
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  // Checked first, because yaml-cpp does not terminate for some invalid input.
  const Result<Document> checked = parse_document(ConfigFormat::yaml, text);
  if (!checked && errors.file_name_.empty()) return fail(checked.error());
  if (!checked) return fail(errors::YamlFileMalformed{.file = errors.file_name_, .cause = checked.error()});
  if (checked->yaml_document_offsets.size() > 1)
    return fail(
        errors.make_line_error(static_cast<int>(offset_to_position(text, checked->yaml_document_offsets[1]).line),
                               errors::YamlFileSecondDocument{}));
  try {
    const YAML::Node top = YAML::Load(std::string(text));
    YAML::Node mapping = top.IsMap() ? top : YAML::Node(YAML::NodeType::Map);
    if (top.IsSequence() && !options.list_key.empty()) {
      mapping[std::string(options.list_key)] = top;
    } else if (!top.IsMap() && !(top.IsNull() && options.allow_empty)) {
      return fail(errors.make_line_error(1, options.wrong_type_message.value_or(errors::YamlFileNotMapping{})));
    }
    read_mapping(errors, mapping, "", read_root);
  } catch (const YAML::Exception& e) {
    return fail(errors.make_line_error(e.mark.line + 1, e.msg));
  }
  return {};
}

void YamlFieldReader::read_mapping(YamlErrorCollector& errors, const YAML::Node& mapping, std::string path,
                                   const ReadCallback& callback) {
  YamlFieldReader fields(errors, mapping, std::move(path));
  callback(fields);
}

YamlFieldReader::YamlFieldReader(YamlErrorCollector& errors, const YAML::Node& mapping, std::string path)
    : errors_(errors), mapping_(mapping), path_(std::move(path)) {}

YamlFieldReader::~YamlFieldReader() {
  for (const auto& entry : mapping_) {
    const std::string name = entry.first.IsScalar() ? entry.first.Scalar() : std::string("?");
    if (known_keys_.contains(name)) continue;
    const std::vector<std::string_view> known(known_keys_.begin(), known_keys_.end());
    const std::string_view near = find_closest_match(name, known);
    if (near.empty()) {
      errors_.add_at_line(node_line(entry.first), errors::FieldUnknownKey{.key = field_path(name), .known = known});
    } else {
      errors_.add_at_line(node_line(entry.first), errors::FieldMisspelledKey{.key = field_path(name), .near = near});
    }
  }
}

std::string YamlFieldReader::field_path(std::string_view name) const {
  return path_.empty() ? std::string(name) : fmt::format("{}.{}", path_, name);
}

YAML::Node YamlFieldReader::find_member(std::string_view name) {
  known_keys_.emplace(name);
  for (const auto& entry : mapping_) {
    if (!entry.first.IsScalar() || entry.first.Scalar() != name || entry.second.IsNull()) continue;
    errors_.record_line(field_path(name), node_line(entry.first));
    return entry.second;
  }
  return YAML::Node(YAML::NodeType::Undefined);
}

std::vector<YamlFieldReader::Key> YamlFieldReader::keys() const {
  std::vector<Key> result;
  for (const auto& entry : mapping_)
    if (entry.first.IsScalar()) result.push_back({.name = entry.first.Scalar(), .line = node_line(entry.first)});
  return result;
}

bool YamlFieldReader::is_list(std::string_view name) {
  return find_member(name).IsSequence();
}

bool YamlFieldReader::is_mapping(std::string_view name) {
  return find_member(name).IsMap();
}

bool YamlFieldReader::has(std::string_view name) {
  return find_member(name).IsDefined();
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
  const YAML::Node node = find_member(name);
  if (!node.IsDefined()) return false;
  if (!node.IsScalar()) {
    add_error(name, errors::FieldNotSingle{});
    return false;
  }
  text = node.Scalar();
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
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_valid = error == std::errc() && end == text.data() + text.size() && std::isfinite(number);
  is_valid ? void(out = number) : add_error(name, errors::FieldNotNumber{.text = text});
}

void YamlFieldReader::read(std::string_view name, std::chrono::milliseconds& out) {
  std::string text;
  if (!read_scalar(name, text)) return;
  const auto duration = parse_duration(text);
  duration ? void(out = *duration) : add_error(name, duration.error());
}

void YamlFieldReader::read(std::string_view name, std::vector<std::string>& out) {
  const YAML::Node node = find_member(name);
  if (!node.IsDefined()) return;
  out.clear();
  if (node.IsScalar()) {
    out.push_back(node.Scalar());
  } else if (node.IsSequence()) {
    for (const YAML::Node& entry : node)
      entry.IsScalar() ? out.push_back(entry.Scalar()) : add_error(name, errors::FieldItemsNotSingle{});
  } else {
    add_error(name, errors::FieldNotListOfValues{});
  }
}

void YamlFieldReader::read(std::string_view name, std::map<std::string, std::string>& out) {
  const YAML::Node node = find_member(name);
  if (!node.IsDefined()) return;
  node.IsMap() ? flatten(node, "", out) : add_error(name, errors::FieldNotMapping{});
}

void YamlFieldReader::read_as_command_line_value(std::string_view name, std::string& out) {
  const YAML::Node node = find_member(name);
  if (!node.IsDefined()) return;
  const auto text = format_inline(node);
  text ? void(out = *text) : add_error(name, errors::FieldItemsNotSingle{});
}

void YamlFieldReader::read_flattened(std::string_view name, const std::string& key_prefix,
                                     std::map<std::string, std::string>& out) {
  const YAML::Node node = find_member(name);
  if (!node.IsDefined()) return;
  if (node.IsMap()) return flatten(node, key_prefix, out, true);
  read_as_command_line_value(name, out[key_prefix]);
}

void YamlFieldReader::flatten(const YAML::Node& mapping, const std::string& prefix,
                              std::map<std::string, std::string>& out, bool allow_lists) {
  for (const auto& entry : mapping) {
    const std::string name = prefix.empty() ? entry.first.Scalar() : prefix + "." + entry.first.Scalar();
    if (entry.second.IsMap()) {
      flatten(entry.second, name, out, allow_lists);
    } else if (const auto text = format_inline(entry.second); text && (allow_lists || entry.second.IsScalar())) {
      if (!out.emplace(name, *text).second)
        errors_.add_at_line(node_line(entry.first), errors::FieldKeyTwice{.key = name});
    } else {
      errors_.add_at_line(node_line(entry.first), errors::FieldKeyNotSingle{.key = name});
    }
  }
}

bool YamlFieldReader::read_section(std::string_view name, const ReadCallback& callback) {
  const YAML::Node node = find_member(name);
  if (!node.IsDefined()) return false;
  if (!node.IsMap()) {
    add_error(name, errors::FieldNotSection{});
    return false;
  }
  read_mapping(errors_, node, field_path(name), callback);
  return true;
}

void YamlFieldReader::read_map(std::string_view name,
                               const std::function<void(const std::string& key, YamlFieldReader&)>& on_item) {
  const YAML::Node node = find_member(name);
  if (!node.IsDefined()) return;
  if (!node.IsMap()) return add_error(name, errors::FieldNotNamed{});
  for (const auto& entry : node) {
    const std::string key = entry.first.IsScalar() ? entry.first.Scalar() : "";
    const std::string path = fmt::format("{}.{}", field_path(name), key);
    errors_.record_line(path, node_line(entry.first));
    if (!entry.second.IsMap() && !entry.second.IsNull()) {
      errors_.add_at_line(node_line(entry.first), errors::FieldKeyNotSection{.key = path});
      continue;
    }
    read_mapping(errors_, entry.second.IsMap() ? entry.second : YAML::Node(YAML::NodeType::Map), path,
                 [&](YamlFieldReader& fields) { on_item(key, fields); });
  }
}

void YamlFieldReader::read_list(std::string_view name, const ReadCallback& on_item,
                                const std::function<Result<>(const std::string&)>& on_scalar) {
  const YAML::Node node = find_member(name);
  if (!node.IsDefined()) return;
  if (!node.IsSequence()) return add_error(name, errors::FieldNotList{});
  for (std::size_t i = 0; i < node.size(); ++i) {
    const std::string path = fmt::format("{}.{}", field_path(name), i + 1);
    errors_.record_line(path, node_line(node[i]));
    if (node[i].IsMap()) {
      read_mapping(errors_, node[i], path, on_item);
    } else if (node[i].IsScalar() && on_scalar) {
      if (const auto done = on_scalar(node[i].Scalar()); !done) errors_.add_field_error(path, done.error());
    } else {
      errors_.add_at_line(node_line(node[i]), errors::FieldItemNotMapping{.key = path});
    }
  }
}

}  // namespace cc
