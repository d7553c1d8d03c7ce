#include "documents/settings/yaml_fields.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include "base/errors.h"
#include "base/text/text.h"
#include "documents/formats/format_check.h"
#include "documents/formats/yaml_visitor.h"
#include "documents/settings/errors.h"

namespace cc {
namespace {

int line_of_node(const YAML::Node& node) {
  return std::max(node.Mark().line, 0) + 1;
}

class SecondDocument final : public YamlVisitor {
 public:
  void document(std::size_t) override { ++documents_; }
  void anchor(std::string_view, std::size_t) override {}
  void node(const YamlNode& found) override {
    if (documents_ > 1 && !start_) start_ = found.offset;
  }
  void end() override {}

  std::optional<std::size_t> start() const { return start_; }  // the offset of its first node

 private:
  int documents_ = 0;
  std::optional<std::size_t> start_;
};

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

void YamlErrors::wrong(std::string_view place, const ErrorValue& problem) {
  add_at(place, errors::FieldPlace{.place = place, .problem = problem});
}

Error YamlErrors::error_in_line(int line, const ErrorValue& problem) const {
  if (file_.empty()) return errors::YamlTextInvalid{.problem = problem};
  return errors::YamlFileInvalid{.file = file_, .line = line, .problem = problem};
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
    Error one = error_in_line(line, problem);
    all = fail(all ? std::move(one) : std::move(all).error().with_advice(errors::OnNextLine{.text = one}));
  }
  return all;
}

Result<> YamlFields::read_file(std::string_view text, YamlErrors& errors, const YamlRoot& root, const Read& read_root) {
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  // Checked first, because yaml-cpp does not terminate for some invalid input.
  SecondDocument second;
  if (const auto checked = visit_yaml(text, second); !checked) {
    return errors.file_.empty() ? checked
                                : fail(errors::YamlFileMalformed{.file = errors.file_, .cause = checked.error()});
  }
  if (const auto start = second.start())
    return fail(
        errors.error_in_line(static_cast<int>(position_of(text, *start).line), errors::YamlFileSecondDocument{}));
  try {
    const YAML::Node top = YAML::Load(std::string(text));
    YAML::Node mapping = top.IsMap() ? top : YAML::Node(YAML::NodeType::Map);
    if (top.IsSequence() && !root.key_of_list.empty()) {
      mapping[std::string(root.key_of_list)] = top;
    } else if (!top.IsMap() && !(top.IsNull() && root.may_be_empty)) {
      return fail(errors.error_in_line(1, root.expected.value_or(errors::YamlFileNotMapping{})));
    }
    read_mapping(errors, mapping, "", read_root);
  } catch (const YAML::Exception& e) {
    return fail(errors.error_in_line(e.mark.line + 1, e.msg));
  }
  return {};
}

void YamlFields::read_mapping(YamlErrors& errors, const YAML::Node& mapping, std::string place, const Read& read_it) {
  YamlFields fields(errors, mapping, std::move(place));
  read_it(fields);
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
      errors_.add(line_of_node(each.first), errors::FieldUnknownKey{.key = place_of(name), .known = known});
    } else {
      errors_.add(line_of_node(each.first), errors::FieldMisspelledKey{.key = place_of(name), .near = near});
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
    errors_.note(place_of(name), line_of_node(each.first));
    return each.second;
  }
  return YAML::Node(YAML::NodeType::Undefined);
}

std::vector<YamlFields::Key> YamlFields::keys() const {
  std::vector<Key> all;
  for (const auto& each : mapping_)
    if (each.first.IsScalar()) all.push_back({.name = each.first.Scalar(), .line = line_of_node(each.first)});
  return all;
}

bool YamlFields::is_list(std::string_view name) {
  return member(name).IsSequence();
}

bool YamlFields::is_mapping(std::string_view name) {
  return member(name).IsMap();
}

bool YamlFields::has(std::string_view name) {
  return member(name).IsDefined();
}

void YamlFields::wrong(std::string_view name, const ErrorValue& problem) {
  errors_.wrong(place_of(name), problem);
}

void YamlFields::wrong(const ErrorValue& problem) {
  errors_.add_at(place_, problem);
}

void YamlFields::require(std::string_view name, std::string_view example) {
  if (has(name)) return;
  errors_.add_at(place_of(name), errors::FieldKeyMissing{.key = place_of(name), .example = example});
}

bool YamlFields::scalar(std::string_view name, std::string& text) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return false;
  if (!node.IsScalar()) {
    wrong(name, errors::FieldNotSingle{});
    return false;
  }
  text = node.Scalar();
  return true;
}

void YamlFields::read(std::string_view name, std::string& into) {
  scalar(name, into);
}

void YamlFields::read(std::string_view name, std::filesystem::path& into) {
  if (std::string text; scalar(name, text)) into = text;
}

void YamlFields::read_required(std::string_view name, std::string& into, std::string_view example) {
  require(name, example);
  if (scalar(name, into) && into.empty()) wrong(name, errors::FieldEmpty{});
}

void YamlFields::read(std::string_view name, bool& into) {
  std::string text;
  if (!scalar(name, text)) return;
  if (text == "true" || text == "false") {
    into = text == "true";
  } else {
    wrong(name, errors::FieldNotBoolean{.text = text});
  }
}

void YamlFields::read(std::string_view name, std::uint16_t& port) {
  std::string text;
  if (!scalar(name, text)) return;
  const auto number = parse_uint(text, "port");
  if (number && *number >= 1 && *number <= 65535) {
    port = static_cast<std::uint16_t>(*number);
  } else {
    wrong(name, errors::FieldNotPort{.text = text});
  }
}

void YamlFields::read(std::string_view name, std::uint64_t& into) {
  std::string text;
  if (!scalar(name, text)) return;
  const auto number = parse_uint(text, name);
  number ? void(into = *number) : wrong(name, errors::FieldNotInteger{.text = text});
}

void YamlFields::read(std::string_view name, double& into) {
  std::optional<double> number;
  read(name, number);
  if (!number) return;
  *number >= 0 ? void(into = *number) : wrong(name, errors::FieldNegative{});
}

void YamlFields::read(std::string_view name, std::optional<double>& into) {
  std::string text;
  if (!scalar(name, text)) return;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool good = error == std::errc() && end == text.data() + text.size() && std::isfinite(number);
  good ? void(into = number) : wrong(name, errors::FieldNotNumber{.text = text});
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
      each.IsScalar() ? into.push_back(each.Scalar()) : wrong(name, errors::FieldItemsNotSingle{});
  } else {
    wrong(name, errors::FieldNotListOfValues{});
  }
}

void YamlFields::read(std::string_view name, std::map<std::string, std::string>& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  node.IsMap() ? flatten(node, "", into) : wrong(name, errors::FieldNotMapping{});
}

void YamlFields::read_as_line(std::string_view name, std::string& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  const auto text = comma_separated(node);
  text ? void(into = *text) : wrong(name, errors::FieldItemsNotSingle{});
}

void YamlFields::read_settings(std::string_view name, const std::string& as, std::map<std::string, std::string>& into) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (node.IsMap()) return flatten(node, as, into, true);
  read_as_line(name, into[as]);
}

void YamlFields::flatten(const YAML::Node& mapping, const std::string& above, std::map<std::string, std::string>& into,
                         bool with_lists) {
  for (const auto& each : mapping) {
    const std::string name = above.empty() ? each.first.Scalar() : above + "." + each.first.Scalar();
    if (each.second.IsMap()) {
      flatten(each.second, name, into, with_lists);
    } else if (const auto text = comma_separated(each.second); text && (with_lists || each.second.IsScalar())) {
      if (!into.emplace(name, *text).second) errors_.add(line_of_node(each.first), errors::FieldKeyTwice{.key = name});
    } else {
      errors_.add(line_of_node(each.first), errors::FieldKeyNotSingle{.key = name});
    }
  }
}

bool YamlFields::section(std::string_view name, const Read& read_it) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return false;
  if (!node.IsMap()) {
    wrong(name, errors::FieldNotSection{});
    return false;
  }
  read_mapping(errors_, node, place_of(name), read_it);
  return true;
}

void YamlFields::each(std::string_view name, const std::function<void(const std::string& key, YamlFields&)>& read_one) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (!node.IsMap()) return wrong(name, errors::FieldNotNamed{});
  for (const auto& one : node) {
    const std::string key = one.first.IsScalar() ? one.first.Scalar() : "";
    const std::string place = fmt::format("{}.{}", place_of(name), key);
    errors_.note(place, line_of_node(one.first));
    if (!one.second.IsMap() && !one.second.IsNull()) {
      errors_.add(line_of_node(one.first), errors::FieldKeyNotSection{.key = place});
      continue;
    }
    read_mapping(errors_, one.second.IsMap() ? one.second : YAML::Node(YAML::NodeType::Map), place,
                 [&](YamlFields& fields) { read_one(key, fields); });
  }
}

void YamlFields::list(std::string_view name, const Read& read_one,
                      const std::function<Result<>(const std::string&)>& read_single) {
  const YAML::Node node = member(name);
  if (!node.IsDefined()) return;
  if (!node.IsSequence()) return wrong(name, errors::FieldNotList{});
  for (std::size_t i = 0; i < node.size(); ++i) {
    const std::string place = fmt::format("{}.{}", place_of(name), i + 1);
    errors_.note(place, line_of_node(node[i]));
    if (node[i].IsMap()) {
      read_mapping(errors_, node[i], place, read_one);
    } else if (node[i].IsScalar() && read_single) {
      if (const auto done = read_single(node[i].Scalar()); !done) errors_.wrong(place, done.error());
    } else {
      errors_.add(line_of_node(node[i]), errors::FieldItemNotMapping{.key = place});
    }
  }
}

}  // namespace cc
