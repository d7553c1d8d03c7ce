#include "operations/deploy/topology/yaml_fields.h"

#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "base/text/text.h"

namespace cc::deploy {
namespace {

int line_of(const YAML::Node& node) {
  return node.Mark().line + 1;
}

// A single value, the values of a list with commas, or a list of mappings in flow style; nothing for other nodes.
std::optional<std::string> comma_separated(const YAML::Node& node) {
  if (node.IsScalar()) return node.Scalar();
  if (!node.IsSequence()) return std::nullopt;
  std::string text;
  for (const YAML::Node& each : node) {
    if (each.IsMap()) {
      YAML::Node list = YAML::Clone(node);
      list.SetStyle(YAML::EmitterStyle::Flow);
      return YAML::Dump(list);
    }
    if (!each.IsScalar()) return std::nullopt;
    text += (text.empty() ? "" : ",") + each.Scalar();
  }
  return text;
}

}  // namespace

void YamlErrors::add(int line, std::string message) {
  found_.emplace(line, std::move(message));
}

void YamlErrors::add_at(std::string_view place, std::string message) {
  told_.emplace(place);
  for (std::string_view at = place;; at = at.substr(0, at.rfind('.'))) {
    if (const auto known = lines_.find(at); known != lines_.end()) return add(known->second, std::move(message));
    if (!at.contains('.')) break;
  }
  add(1, std::move(message));
}

Result<> YamlErrors::verdict() const {
  if (found_.empty()) return {};
  std::string text;
  for (const auto& [line, message] : found_)
    text += fmt::format("{}{} line {}: {}", text.empty() ? "" : "\n", file_, line, message);
  return fail(Code::invalid_argument, std::move(text));
}

YamlFields::YamlFields(YamlErrors& errors, const YAML::Node& mapping, std::string place)
    : errors_(errors), mapping_(mapping), place_(std::move(place)) {}

YamlFields::~YamlFields() {
  for (const auto& each : mapping_) {
    const std::string name = each.first.IsScalar() ? each.first.Scalar() : std::string("?");
    if (asked_.contains(name)) continue;
    const std::vector<std::string_view> known(asked_.begin(), asked_.end());
    const std::string_view near = closest_match(name, known);
    errors_.add(line_of(each.first),
                near.empty() ? fmt::format("unknown key \"{}\"; known: {}", place_of(name), fmt::join(known, ", "))
                             : fmt::format("unknown key \"{}\"; did you mean \"{}\"?", place_of(name), near));
  }
}

std::string YamlFields::place_of(std::string_view name) const {
  return place_.empty() ? std::string(name) : fmt::format("{}.{}", place_, name);
}

YAML::Node YamlFields::member(std::string_view name) {
  asked_.emplace(name);
  for (const auto& each : mapping_) {
    if (!each.first.IsScalar() || each.first.Scalar() != name || each.second.IsNull()) continue;
    errors_.note(place_of(name), line_of(each.first));
    return each.second;
  }
  return YAML::Node(YAML::NodeType::Undefined);
}

std::string YamlFields::yaml(std::string_view name) {
  const YAML::Node node = member(name);
  return node.IsDefined() ? YAML::Dump(node) : "";
}

bool YamlFields::has(std::string_view name) {
  return member(name).IsDefined();
}

void YamlFields::wrong(std::string_view name, std::string_view message) {
  errors_.add_at(place_of(name), fmt::format("{}: {}", place_of(name), message));
}

void YamlFields::require(std::string_view name, std::string_view example) {
  if (has(name)) return;
  errors_.add_at(place_of(name), fmt::format("{} is missing; example: {}", place_of(name), example));
}

bool YamlFields::scalar(std::string_view name, std::string& text) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return false;
  if (!node.IsScalar()) {
    wrong(name, "must be a single value");
    return false;
  }
  text = node.Scalar();
  return true;
}

void YamlFields::read(std::string_view name, std::string& into) {
  scalar(name, into);
}

void YamlFields::read(std::string_view name, bool& into) {
  std::string text;
  if (!scalar(name, text)) return;
  if (text == "true" || text == "false") {
    into = text == "true";
  } else {
    wrong(name, fmt::format("\"{}\" is not true or false", text));
  }
}

void YamlFields::read(std::string_view name, std::uint16_t& port) {
  std::string text;
  if (!scalar(name, text)) return;
  const auto number = parse_uint(text, "port");
  if (number && *number >= 1 && *number <= 65535) {
    port = static_cast<std::uint16_t>(*number);
  } else {
    wrong(name, fmt::format("\"{}\" is not a port: use a number from 1 to 65535", text));
  }
}

void YamlFields::read(std::string_view name, std::uint64_t& into) {
  std::string text;
  if (!scalar(name, text)) return;
  const auto number = parse_uint(text, name);
  number ? void(into = *number) : wrong(name, fmt::format("\"{}\" is not a whole number", text));
}

void YamlFields::read(std::string_view name, double& into) {
  std::string text;
  if (!scalar(name, text)) return;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool good = error == std::errc() && end == text.data() + text.size() && number >= 0;
  good ? void(into = number) : wrong(name, fmt::format("\"{}\" is not a number of at least 0", text));
}

void YamlFields::read(std::string_view name, std::chrono::milliseconds& into) {
  std::string text;
  if (!scalar(name, text)) return;
  const auto duration = parse_duration(text);
  duration ? void(into = *duration) : wrong(name, duration.error().message);
}

void YamlFields::read(std::string_view name, std::vector<std::string>& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  into.clear();
  if (node.IsScalar()) {
    into.push_back(node.Scalar());
  } else if (node.IsSequence()) {
    for (const YAML::Node& each : node)
      each.IsScalar() ? into.push_back(each.Scalar()) : wrong(name, "the items of the list must be single values");
  } else {
    wrong(name, "must be a list, such as [a, b]");
  }
}

void YamlFields::read(std::string_view name, std::map<std::string, std::string>& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  node.IsMap() ? flatten(node, "", into) : wrong(name, "must be a mapping of names to values");
}

void YamlFields::read_settings(std::string_view name, const std::string& as, std::map<std::string, std::string>& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (node.IsMap()) return flatten(node, as, into, true);
  const auto text = comma_separated(node);
  text ? void(into[as] = *text) : wrong(name, "the items of the list must be single values");
}

void YamlFields::flatten(const YAML::Node& mapping, const std::string& above, std::map<std::string, std::string>& into,
                         bool with_lists) {
  for (const auto& each : mapping) {
    const std::string name = above.empty() ? each.first.Scalar() : above + "." + each.first.Scalar();
    if (each.second.IsMap()) {
      flatten(each.second, name, into, with_lists);
    } else if (name == "monitoring.alert_rules" && each.second.IsSequence()) {
      YAML::Node rules = YAML::Clone(each.second);  // the node reads them from one line
      rules.SetStyle(YAML::EmitterStyle::Flow);
      into.emplace(name, YAML::Dump(rules));
    } else if (const auto text = comma_separated(each.second); text && (with_lists || each.second.IsScalar())) {
      if (!into.emplace(name, *text).second) errors_.add(line_of(each.first), name + " is set twice");
    } else {
      errors_.add(line_of(each.first), fmt::format("{} must be a single value", name));
    }
  }
}

bool YamlFields::section(std::string_view name, const std::function<void(YamlFields&)>& read_it) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return false;
  if (!node.IsMap()) {
    wrong(name, "must be a section with members");
    return false;
  }
  YamlFields fields(errors_, node, place_of(name));
  read_it(fields);
  return true;
}

void YamlFields::each(std::string_view name, const std::function<void(const std::string& key, YamlFields&)>& read_one) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (!node.IsMap()) return wrong(name, "must be a mapping with names");
  for (const auto& one : node) {
    const std::string key = one.first.IsScalar() ? one.first.Scalar() : "";
    const std::string place = fmt::format("{}.{}", place_of(name), key);
    errors_.note(place, line_of(one.first));
    if (!one.second.IsMap() && !one.second.IsNull()) {
      errors_.add(line_of(one.first), fmt::format("{} must be a section with members", place));
      continue;
    }
    YamlFields fields(errors_, one.second.IsMap() ? one.second : YAML::Node(YAML::NodeType::Map), place);
    read_one(key, fields);
  }
}

void YamlFields::list(std::string_view name, const std::function<void(YamlFields&)>& read_one) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (!node.IsSequence()) return wrong(name, "must be a list");
  for (std::size_t i = 0; i < node.size(); ++i) {
    const std::string place = fmt::format("{}.{}", place_of(name), i + 1);
    errors_.note(place, line_of(node[i]));
    if (!node[i].IsMap()) {
      errors_.add(line_of(node[i]), fmt::format("{} must have members, such as {{name: …}}", place));
      continue;
    }
    YamlFields fields(errors_, node[i], place);
    read_one(fields);
  }
}

}  // namespace cc::deploy
