#include "client/agent/settings.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include <yaml-cpp/yaml.h>

#include "base/errors.h"
#include "base/text/text.h"
#include "client/agent/configs.h"
#include "client/agent/errors.h"

namespace cc::agent {
namespace {

constexpr std::chrono::milliseconds kShortestResync{10}, kLongestResync = std::chrono::hours(24);

Result<std::vector<std::string>> texts_of(const YAML::Node& node) {
  if (node.IsScalar()) return std::vector<std::string>{node.Scalar()};
  std::vector<std::string> all;
  for (const YAML::Node& each : node) {
    if (!node.IsSequence() || !each.IsScalar()) return fail(errors::AgentSettingNotTexts{});
    all.push_back(each.Scalar());
  }
  return all;
}

Result<std::string> text_in(const YAML::Node& node) {
  if (!node.IsScalar()) return fail(errors::AgentSettingNotSingle{});
  return node.Scalar();
}

template <class T>
Result<> put(T& into, Result<T> value) {
  if (!value) return fail(std::move(value).error());
  into = *std::move(value);
  return {};
}

// "nginx -s reload" runs in a shell, [nginx, -s, reload] without a shell.
Result<std::vector<std::string>> command_in(const YAML::Node& node) {
  TRY(std::vector<std::string> words, texts_of(node));
  if (words.empty() || words.front().empty()) return fail(errors::AgentSettingNotCommand{});
  return node.IsScalar() ? shell_command(words.front()) : words;
}

Result<std::chrono::milliseconds> duration_in(const YAML::Node& node) {
  TRY(const std::string text, text_in(node));
  return parse_duration(text);
}

Result<Make> make_in(const YAML::Node& node) {
  TRY(const std::string text, text_in(node));
  constexpr std::pair<std::string_view, Make> kKnown[] = {
      {"env", Make::variables}, {"properties", Make::properties}, {"json", Make::json}, {"yaml", Make::yaml}};
  for (const auto& [name, make] : kKnown)
    if (text == name) return make;
  return fail(errors::AgentSettingNotFormat{.text = text});
}

// Reads the members of a mapping by name, and collects all errors.
class SettingsReader {
 public:
  using Read = std::function<Result<>(const YAML::Node&)>;
  using Members = std::map<std::string, Read, std::less<>>;

  explicit SettingsReader(std::string file) : file_(std::move(file)) {}

  void read(const YAML::Node& mapping, const Members& members) {
    if (!mapping.IsMap()) return add(mapping, errors::AgentSettingNotMapping{});
    for (const auto& each : mapping) {
      const std::string name = each.first.IsScalar() ? each.first.Scalar() : "";
      const auto known = members.find(name);
      if (known == members.end()) {
        std::vector<std::string_view> names;
        for (const auto& [member, read] : members)
          names.push_back(member);
        const std::string_view near = closest_match(name, names);
        if (near.empty()) {
          add(each.first, errors::AgentSettingUnknown{.key = name, .known = names});
        } else {
          add(each.first, errors::AgentSettingMisspelled{.key = name, .near = near});
        }
      } else if (!each.second.IsNull()) {
        if (auto done = known->second(each.second); !done) add(each.second, std::move(done).error().with_context(name));
      }
    }
  }

  void add(const YAML::Node& at, const ErrorValue& problem) { add_line(at.Mark().line, problem); }
  void add_line(int line, const ErrorValue& problem) {
    Error one = errors::InvalidAgentSettings{.file = file_, .line = std::max(line, 0) + 1, .problem = problem};
    verdict_ =
        fail(verdict_ ? std::move(one) : std::move(verdict_).error().with_advice(errors::OnNextLine{.text = one}));
  }

  Result<> verdict() const { return verdict_; }

 private:
  std::string file_;
  Result<> verdict_;
};

template <class Text>
SettingsReader::Read text_to(Text& into) {
  return [&into](const YAML::Node& value) -> Result<> {
    TRY(into, text_in(value));
    return {};
  };
}

SettingsReader::Read texts_to(std::vector<std::string>& into) {
  return [&into](const YAML::Node& value) { return put(into, texts_of(value)); };
}

SettingsReader::Read duration_to(std::chrono::milliseconds& into) {
  return [&into](const YAML::Node& value) { return put(into, duration_in(value)); };
}

// Reads a list. An error of an item is reported with the line of that item.
SettingsReader::Read each_item(SettingsReader& reader, SettingsReader::Read read_item) {
  return [&reader, read_item = std::move(read_item)](const YAML::Node& list) -> Result<> {
    if (!list.IsSequence()) return fail(errors::AgentSettingNotList{});
    for (const YAML::Node& item : list)
      if (const auto right = read_item(item); !right) reader.add(item, right.error());
    return {};
  };
}

// Adds the members that say what a file contains.
SettingsReader::Members with_content(ContentSettings& content, SettingsReader::Members members) {
  members["config"] = members["configs"] = texts_to(content.configs);
  members["format"] = [&content](const YAML::Node& value) { return put(content.make, make_in(value)); };
  members["template"] = [&content](const YAML::Node& value) {
    content.make = Make::from_template;
    return text_to(content.template_file)(value);
  };
  return members;
}

Result<> check_content_settings(const ContentSettings& content) {
  if (content.configs.empty()) return fail(errors::AgentConfigMissing{});
  for (const std::string& name : content.configs)
    TRYV(check_name_of_configs(name));
  if (content.make == Make::copy && (content.configs.size() != 1 || is_prefix(content.configs.front())))
    return fail(errors::AgentSeveralConfigs{});
  return {};
}

Result<> add_file_settings(SettingsReader& reader, const YAML::Node& node, std::vector<FileSettings>& files) {
  FileSettings& file = files.emplace_back();
  const auto mode = [&](const YAML::Node& value) -> Result<> {
    TRY(const std::string text, text_in(value));
    TRY(file.access.mode, parse_mode(text));
    return {};
  };
  const auto owner = [&](const YAML::Node& value) -> Result<> {
    TRY(const std::string text, text_in(value));
    return parse_owner(text, file.access);
  };
  const auto signal = [&](const YAML::Node& value) -> Result<> {
    TRY(const std::string text, text_in(value));
    return put(file.on_change.signal, parse_signal(text));
  };
  const auto command_to = [](Action& action) {
    return [&action](const YAML::Node& value) { return put(action.command, command_in(value)); };
  };
  reader.read(node, with_content(file, {{"path", text_to(file.path)},
                                        {"mode", mode},
                                        {"owner", owner},
                                        {"check", command_to(file.check)},
                                        {"command", command_to(file.on_change)},
                                        {"signal", signal},
                                        {"pid_file", text_to(file.on_change.pid_file)},
                                        {"process", text_to(file.on_change.process)},
                                        {"url", text_to(file.on_change.url)},
                                        {"method", text_to(file.on_change.method)}}));
  TRYV(check_file(file));
  return check_last_path(files);
}

// A config key or prefix, or a mapping with a key and its content.
Result<> read_object_file(SettingsReader& reader, const YAML::Node& node, ObjectFile& file) {
  if (node.IsScalar()) {
    file.configs = {node.Scalar()};
    return check_name_of_configs(node.Scalar());
  }
  reader.read(node, with_content(file, {{"key", text_to(file.key)}}));
  if (file.key.empty()) return fail(errors::AgentObjectKeyMissing{});
  TRYV(check_data_key(file.key));
  return check_content_settings(file);
}

Result<> add_object_settings(SettingsReader& reader, const YAML::Node& node, std::vector<ObjectSettings>& objects) {
  ObjectSettings& object = objects.emplace_back();
  std::string config_map, secret;
  std::vector<std::string> workloads;
  const auto file = [&](const YAML::Node& item) { return read_object_file(reader, item, object.files.emplace_back()); };
  reader.read(node, {{"config_map", text_to(config_map)},
                     {"secret", text_to(secret)},
                     {"variables", texts_to(object.variables)},
                     {"variable_prefix", text_to(object.variable_prefix)},
                     {"files", each_item(reader, file)},
                     {"restart", texts_to(workloads)}});
  if (config_map.empty() == secret.empty()) return fail(errors::AgentObjectName{});
  object.resource =
      secret.empty() ? Resource{ResourceKind::config_map, config_map} : Resource{ResourceKind::secret, secret};
  TRYV(check_resource_name(object.resource.name));
  if (std::ranges::count(objects, object.resource, &ObjectSettings::resource) > 1)
    return fail(errors::AgentObjectTwice{.object = object.resource.text()});
  if (object.variables.empty() && object.files.empty()) return fail(errors::AgentObjectEmpty{});
  for (const std::string& name : object.variables)
    TRYV(check_name_of_configs(name));
  for (const std::string& text : workloads) {
    TRY(Resource workload, parse_workload(text));
    object.restart.push_back(std::move(workload));
  }
  return {};
}

}  // namespace

std::vector<std::string> ObjectSettings::all_configs() const {
  std::vector<std::string> all = variables;
  for (const ObjectFile& file : files)
    all.insert(all.end(), file.configs.begin(), file.configs.end());
  return all;
}

std::vector<std::string> AgentSettings::all_configs() const {
  std::set<std::string> all;
  for (const FileSettings& file : files)
    all.insert(file.configs.begin(), file.configs.end());
  for (const ObjectSettings& object : objects)
    for (std::string& name : object.all_configs())
      all.insert(std::move(name));
  return {all.begin(), all.end()};
}

Result<> check_file(const FileSettings& file) {
  if (file.path.empty()) return fail(errors::AgentPathMissing{});
  if (!file.path.is_absolute()) return fail(errors::AgentPathRelative{.path = file.path.string()});
  TRYV(check_content_settings(file));
  return check_action(file.on_change);
}

Result<> check_last_path(const std::vector<FileSettings>& files) {
  const FileSettings& last = files.back();
  // The same configs may be there twice, for two commands.
  const bool is_replaced = std::ranges::any_of(
      files, [&](const FileSettings& other) { return other.path == last.path && other.configs != last.configs; });
  if (last.path.empty() || !is_replaced) return {};
  return fail(errors::AgentPathTwice{.path = last.path.string()});
}

Result<AgentSettings> parse_agent_settings(const std::string& text, const std::string& file_name) {
  AgentSettings settings;
  SettingsReader reader(file_name);
  const auto resync_interval = [&](const YAML::Node& value) -> Result<> {
    TRY(settings.resync_interval, duration_in(value));
    if (settings.resync_interval >= kShortestResync && settings.resync_interval <= kLongestResync) return {};
    return fail(errors::AgentIntervalInvalid{});
  };
  const auto file = [&](const YAML::Node& item) { return add_file_settings(reader, item, settings.files); };
  const auto object = [&](const YAML::Node& item) { return add_object_settings(reader, item, settings.objects); };
  try {
    const YAML::Node root = YAML::Load(text);
    reader.read(root, {{"servers", texts_to(settings.servers)},
                       {"ca_file", text_to(settings.ca_file)},
                       {"cert_file", text_to(settings.cert_file)},
                       {"key_file", text_to(settings.key_file)},
                       {"token_file", text_to(settings.token_file)},
                       {"copies", text_to(settings.copies)},
                       {"ready_file", text_to(settings.ready_file)},
                       {"start_timeout", duration_to(settings.start_timeout)},
                       {"command_timeout", duration_to(settings.command_timeout)},
                       {"resync_interval", resync_interval},
                       {"profiles", texts_to(settings.profiles)},
                       {"files", each_item(reader, file)},
                       {"objects", each_item(reader, object)}});
    if (settings.files.empty() && settings.objects.empty()) reader.add(root, errors::AgentFilesMissing{});
  } catch (const YAML::Exception& e) {
    reader.add_line(e.mark.line, e.msg);
  }
  TRYV(reader.verdict());
  return settings;
}

}  // namespace cc::agent
