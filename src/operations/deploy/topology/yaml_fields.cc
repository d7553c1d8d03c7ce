#include "operations/deploy/topology/yaml_fields.h"

#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "base/errors.h"
#include "base/text/text.h"
#include "operations/deploy/topology/errors.h"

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

void YamlErrors::add(int line, const ErrorValue& problem) {
  found_.emplace(line, problem);
}

void YamlErrors::add_at(std::string_view place, const ErrorValue& problem) {
  reported_.emplace(place);
  for (std::string_view at = place;; at = at.substr(0, at.rfind('.'))) {
    if (const auto known = lines_.find(at); known != lines_.end()) return add(known->second, problem);
    if (!at.contains('.')) break;
  }
  add(1, problem);
}

Result<> YamlErrors::verdict() const {
  Result<> all;
  for (const auto& [line, problem] : found_) {
    Error one = errors::InvalidTopology{.file = file_, .line = line, .problem = problem};
    all = fail(all ? std::move(one) : std::move(all).error().with_advice(errors::OnNextLine{.text = one}));
  }
  return all;
}

YamlFields::YamlFields(YamlErrors& errors, const YAML::Node& mapping, std::string place)
    : errors_(errors), mapping_(mapping), place_(std::move(place)) {}

YamlFields::~YamlFields() {
  for (const auto& each : mapping_) {
    const std::string name = each.first.IsScalar() ? each.first.Scalar() : std::string("?");
    if (asked_.contains(name)) continue;
    const std::vector<std::string_view> known(asked_.begin(), asked_.end());
    const std::string_view near = closest_match(name, known);
    if (near.empty()) {
      errors_.add(line_of(each.first), errors::TopologyUnknownKey{.key = place_of(name), .known = known});
    } else {
      errors_.add(line_of(each.first), errors::TopologyMisspelledKey{.key = place_of(name), .near = near});
    }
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

void YamlFields::wrong(std::string_view name, const ErrorValue& problem) {
  errors_.add_at(place_of(name), errors::TopologyPlace{.place = place_of(name), .problem = problem});
}

void YamlFields::require(std::string_view name, std::string_view example) {
  if (has(name)) return;
  errors_.add_at(place_of(name), errors::TopologyKeyMissing{.key = place_of(name), .example = example});
}

bool YamlFields::scalar(std::string_view name, std::string& text) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return false;
  if (!node.IsScalar()) {
    wrong(name, errors::TopologyNotSingle{});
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
    wrong(name, errors::TopologyNotBoolean{.text = text});
  }
}

void YamlFields::read(std::string_view name, std::uint16_t& port) {
  std::string text;
  if (!scalar(name, text)) return;
  const auto number = parse_uint(text, "port");
  if (number && *number >= 1 && *number <= 65535) {
    port = static_cast<std::uint16_t>(*number);
  } else {
    wrong(name, errors::TopologyNotPort{.text = text});
  }
}

void YamlFields::read(std::string_view name, std::uint64_t& into) {
  std::string text;
  if (!scalar(name, text)) return;
  const auto number = parse_uint(text, name);
  number ? void(into = *number) : wrong(name, errors::TopologyNotInteger{.text = text});
}

void YamlFields::read(std::string_view name, double& into) {
  std::string text;
  if (!scalar(name, text)) return;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool good = error == std::errc() && end == text.data() + text.size() && number >= 0;
  good ? void(into = number) : wrong(name, errors::TopologyNotNumber{.text = text});
}

void YamlFields::read(std::string_view name, std::chrono::milliseconds& into) {
  std::string text;
  if (!scalar(name, text)) return;
  const auto duration = parse_duration(text);
  duration ? void(into = *duration) : wrong(name, duration.error());
}

void YamlFields::read(std::string_view name, std::vector<std::string>& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  into.clear();
  if (node.IsScalar()) {
    into.push_back(node.Scalar());
  } else if (node.IsSequence()) {
    for (const YAML::Node& each : node)
      each.IsScalar() ? into.push_back(each.Scalar()) : wrong(name, errors::TopologyItemsNotSingle{});
  } else {
    wrong(name, errors::TopologyNotListOfValues{});
  }
}

void YamlFields::read(std::string_view name, std::map<std::string, std::string>& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  node.IsMap() ? flatten(node, "", into) : wrong(name, errors::TopologyNotMapping{});
}

void YamlFields::read_settings(std::string_view name, const std::string& as, std::map<std::string, std::string>& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (node.IsMap()) return flatten(node, as, into, true);
  const auto text = comma_separated(node);
  text ? void(into[as] = *text) : wrong(name, errors::TopologyItemsNotSingle{});
}

void YamlFields::flatten(const YAML::Node& mapping, const std::string& above, std::map<std::string, std::string>& into,
                         bool with_lists) {
  for (const auto& each : mapping) {
    const std::string name = above.empty() ? each.first.Scalar() : above + "." + each.first.Scalar();
    if (each.second.IsMap()) {
      flatten(each.second, name, into, with_lists);
    } else if ((name == "monitoring.alert_rules" || name == "workloads.issuers") && each.second.IsSequence()) {
      YAML::Node rules = YAML::Clone(each.second);  // the node reads them from one line
      rules.SetStyle(YAML::EmitterStyle::Flow);
      into.emplace(name, YAML::Dump(rules));
    } else if (const auto text = comma_separated(each.second); text && (with_lists || each.second.IsScalar())) {
      if (!into.emplace(name, *text).second) errors_.add(line_of(each.first), errors::TopologyKeyTwice{.key = name});
    } else {
      errors_.add(line_of(each.first), errors::TopologyKeyNotSingle{.key = name});
    }
  }
}

bool YamlFields::section(std::string_view name, const std::function<void(YamlFields&)>& read_it) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return false;
  if (!node.IsMap()) {
    wrong(name, errors::TopologyNotSection{});
    return false;
  }
  YamlFields fields(errors_, node, place_of(name));
  read_it(fields);
  return true;
}

void YamlFields::each(std::string_view name, const std::function<void(const std::string& key, YamlFields&)>& read_one) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (!node.IsMap()) return wrong(name, errors::TopologyNotNamed{});
  for (const auto& one : node) {
    const std::string key = one.first.IsScalar() ? one.first.Scalar() : "";
    const std::string place = fmt::format("{}.{}", place_of(name), key);
    errors_.note(place, line_of(one.first));
    if (!one.second.IsMap() && !one.second.IsNull()) {
      errors_.add(line_of(one.first), errors::TopologyKeyNotSection{.key = place});
      continue;
    }
    YamlFields fields(errors_, one.second.IsMap() ? one.second : YAML::Node(YAML::NodeType::Map), place);
    read_one(key, fields);
  }
}

void YamlFields::list(std::string_view name, const std::function<void(YamlFields&)>& read_one) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (!node.IsSequence()) return wrong(name, errors::TopologyNotList{});
  for (std::size_t i = 0; i < node.size(); ++i) {
    const std::string place = fmt::format("{}.{}", place_of(name), i + 1);
    errors_.note(place, line_of(node[i]));
    if (!node[i].IsMap()) {
      errors_.add(line_of(node[i]), errors::TopologyItemNotMapping{.key = place});
      continue;
    }
    YamlFields fields(errors_, node[i], place);
    read_one(fields);
  }
}

}  // namespace cc::deploy
