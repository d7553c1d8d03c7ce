#include "client/agent/settings.h"

#include <algorithm>
#include <charconv>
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

constexpr unsigned kLargestMode = 07777;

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

Result<unsigned> mode_in(const YAML::Node& node) {
  TRY(const std::string text, text_in(node));
  unsigned mode = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), mode, 8);
  if (error != std::errc() || end != text.data() + text.size() || mode > kLargestMode)
    return fail(errors::AgentSettingNotMode{.text = text});
  return mode;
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

void read_file_settings(SettingsReader& reader, const YAML::Node& node, FileSettings& file) {
  const auto text_to = [](auto& into) {
    return [&into](const YAML::Node& value) -> Result<> {
      TRY(into, text_in(value));
      return {};
    };
  };
  const auto configs = [&](const YAML::Node& value) { return put(file.configs, texts_of(value)); };
  reader.read(node,
              {{"path", text_to(file.path)},
               {"config", configs},
               {"configs", configs},
               {"format", [&](const YAML::Node& value) { return put(file.make, make_in(value)); }},
               {"template",
                [&](const YAML::Node& value) {
                  file.make = Make::from_template;
                  return text_to(file.template_file)(value);
                }},
               {"mode",
                [&](const YAML::Node& value) -> Result<> {
                  TRY(file.access.mode, mode_in(value));
                  return {};
                }},
               {"owner",
                [&](const YAML::Node& value) -> Result<> {
                  TRY(const std::string text, text_in(value));
                  return parse_owner(text, file.access);
                }},
               {"check", [&](const YAML::Node& value) { return put(file.check.command, command_in(value)); }},
               {"command", [&](const YAML::Node& value) { return put(file.on_change.command, command_in(value)); }},
               {"signal",
                [&](const YAML::Node& value) -> Result<> {
                  TRY(const std::string text, text_in(value));
                  return put(file.on_change.signal, parse_signal(text));
                }},
               {"pid_file", text_to(file.on_change.pid_file)}});
  if (const auto right = check_file(file); !right) reader.add(node, right.error());
}

}  // namespace

std::vector<std::string> AgentSettings::all_configs() const {
  std::set<std::string> all;
  for (const FileSettings& file : files)
    all.insert(file.configs.begin(), file.configs.end());
  return {all.begin(), all.end()};
}

Result<> check_file(const FileSettings& file) {
  if (file.path.empty()) return fail(errors::AgentPathMissing{});
  if (!file.path.is_absolute()) return fail(errors::AgentPathRelative{.path = file.path.string()});
  if (file.configs.empty()) return fail(errors::AgentConfigMissing{});
  for (const std::string& name : file.configs)
    TRYV(check_name_of_configs(name));
  if (file.make == Make::copy && (file.configs.size() != 1 || is_prefix(file.configs.front())))
    return fail(errors::AgentSeveralConfigs{});
  if (file.on_change.signal != 0 && file.on_change.pid_file.empty()) return fail(errors::AgentSignalWithoutPidFile{});
  if (file.on_change.signal != 0 && !file.on_change.command.empty()) return fail(errors::AgentCommandAndSignal{});
  return {};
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
  const auto duration_to = [](std::chrono::milliseconds& into) {
    return [&into](const YAML::Node& value) -> Result<> {
      TRY(const std::string duration, text_in(value));
      return put(into, parse_duration(duration));
    };
  };
  const auto text_to = [](auto& into) {
    return [&into](const YAML::Node& value) -> Result<> {
      TRY(into, text_in(value));
      return {};
    };
  };
  try {
    const YAML::Node root = YAML::Load(text);
    reader.read(root, {{"servers", [&](const YAML::Node& value) { return put(settings.servers, texts_of(value)); }},
                       {"ca_file", text_to(settings.ca_file)},
                       {"cert_file", text_to(settings.cert_file)},
                       {"key_file", text_to(settings.key_file)},
                       {"token_file", text_to(settings.token_file)},
                       {"copies", text_to(settings.copies)},
                       {"start_timeout", duration_to(settings.start_timeout)},
                       {"command_timeout", duration_to(settings.command_timeout)},
                       {"profiles", [&](const YAML::Node& value) { return put(settings.profiles, texts_of(value)); }},
                       {"files", [&](const YAML::Node& value) -> Result<> {
                          if (!value.IsSequence()) return fail(errors::AgentSettingNotList{});
                          for (const YAML::Node& each : value) {
                            read_file_settings(reader, each, settings.files.emplace_back());
                            if (const auto right = check_last_path(settings.files); !right)
                              reader.add(each, right.error());
                          }
                          return {};
                        }}});
    if (settings.files.empty()) reader.add(root, errors::AgentFilesMissing{});
  } catch (const YAML::Exception& e) {
    reader.add_line(e.mark.line, e.msg);
  }
  TRYV(reader.verdict());
  return settings;
}

}  // namespace cc::agent
