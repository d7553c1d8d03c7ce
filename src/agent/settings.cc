#include "agent/settings.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "agent/config_set.h"
#include "agent/errors.h"
#include "documents/settings/yaml_field_reader.h"

namespace cc::agent {
namespace {

constexpr std::chrono::milliseconds kMinResyncInterval{10}, kMaxResyncInterval = std::chrono::hours(24);

// "nginx -s reload" runs in a shell, [nginx, -s, reload] without a shell.
void read_command(YamlFieldReader& fields, std::string_view name, Hook& action) {
  if (!fields.has(name)) return;
  std::vector<std::string> args;
  fields.read(name, args);
  if (args.empty() || args.front().empty()) return fields.add_error(name, errors::AgentSettingNotCommand{});
  action.command = fields.is_list(name) ? args : make_shell_argv(args.front());
}

Result<RenderMode> parse_render_mode(std::string_view text) {
  constexpr std::pair<std::string_view, RenderMode> kModes[] = {{"env", RenderMode::env},
                                                                {"properties", RenderMode::properties},
                                                                {"json", RenderMode::json},
                                                                {"yaml", RenderMode::yaml}};
  for (const auto& [name, render_mode] : kModes)
    if (text == name) return render_mode;
  return fail(errors::AgentSettingNotFormat{.text = text});
}

void read_key_options(YamlFieldReader& fields, KeyRenderOptions& key_options) {
  fields.read_with_parser<EnvNameStyle>("variable_style", key_options.variable_style, parse_env_name_style);
  fields.read("keep_placeholders", key_options.keep_placeholders);
  fields.read("allow_variables", key_options.allowed_variables);
}

void read_content_settings(YamlFieldReader& fields, ContentSettings& content) {
  fields.read("config", content.selectors);
  fields.read("configs", content.selectors);
  fields.read_with_parser<RenderMode>("format", content.render_mode, parse_render_mode);
  fields.read("template", content.template_file);
  read_key_options(fields, content.key_options);
  if (fields.has("template")) content.render_mode = RenderMode::from_template;
}

Result<> validate_content_settings(const ContentSettings& content) {
  if (content.selectors.empty()) return fail(errors::AgentConfigMissing{});
  for (const std::string& name : content.selectors)
    TRYV(validate_selector(name));
  if (content.render_mode == RenderMode::raw &&
      (content.selectors.size() != 1 || is_prefix_selector(content.selectors.front())))
    return fail(errors::AgentSeveralConfigs{});
  return {};
}

// Attributes an error from `read_item` to the item's mapping.
YamlFieldReader::ReadCallback make_item_reader(std::function<Result<>(YamlFieldReader&)> read_item) {
  return [read_item = std::move(read_item)](YamlFieldReader& fields) {
    if (const auto done = read_item(fields); !done) fields.add_error(done.error());
  };
}

Result<> add_file_settings(YamlFieldReader& fields, std::vector<FileSettings>& files) {
  FileSettings& file = files.emplace_back();
  fields.read("path", file.path);
  read_content_settings(fields, file);
  fields.read_with_parser<decltype(FilePermissions::mode)>("mode", file.permissions.mode, parse_file_mode);
  fields.read_with_parser<FilePermissions>("owner", file.permissions,
                                           [&](std::string_view text) -> Result<FilePermissions> {
                                             TRYV(parse_file_owner(text, file.permissions));
                                             return file.permissions;
                                           });
  read_command(fields, "check", file.check_hook);
  read_command(fields, "command", file.on_change);
  read_command(fields, "confirm", file.confirm_hook);
  fields.read_with_parser<int>("signal", file.on_change.signal, parse_signal);
  fields.read("pid_file", file.on_change.pid_file);
  fields.read("process", file.on_change.process_name);
  fields.read("url", file.on_change.url);
  fields.read("method", file.on_change.method);
  TRYV(validate_file_settings(file));
  return validate_last_file_path(files);
}

// Each item is a config address or prefix, or a mapping with a key and its content.
void read_object_files(YamlFieldReader& object, std::vector<KubeObjectFileSettings>& files) {
  const auto mapping = [&](YamlFieldReader& fields) -> Result<> {
    KubeObjectFileSettings& file = files.emplace_back();
    fields.read("key", file.data_key);
    read_content_settings(fields, file);
    if (file.data_key.empty()) return fail(errors::AgentObjectKeyMissing{});
    TRYV(validate_kube_data_key(file.data_key));
    return validate_content_settings(file);
  };
  object.read_list("files", make_item_reader(mapping), [&](const std::string& name) {
    files.emplace_back().selectors = {name};
    return validate_selector(name);
  });
}

Result<> add_object_settings(YamlFieldReader& fields, std::vector<KubeObjectSettings>& objects) {
  KubeObjectSettings& object = objects.emplace_back();
  std::string config_map, secret;
  std::vector<std::string> workloads;
  fields.read("config_map", config_map);
  fields.read("secret", secret);
  fields.read("type", object.secret_type);
  fields.read("labels", object.labels);
  fields.read("variables", object.variable_selectors);
  fields.read("variable_prefix", object.variable_prefix);
  read_key_options(fields, object.key_options);
  read_object_files(fields, object.files);
  fields.read("restart", workloads);
  if (config_map.empty() == secret.empty()) return fail(errors::AgentObjectName{});
  if (secret.empty() && !object.secret_type.empty()) return fail(errors::AgentObjectType{});
  object.resource =
      secret.empty() ? ResourceRef{ResourceKind::config_map, config_map} : ResourceRef{ResourceKind::secret, secret};
  TRYV(validate_resource_name(object.resource.name));
  if (std::ranges::count(objects, object.resource, &KubeObjectSettings::resource) > 1)
    return fail(errors::AgentObjectTwice{.object = object.resource.to_string()});
  if (object.variable_selectors.empty() && object.files.empty()) return fail(errors::AgentObjectEmpty{});
  for (const std::string& name : object.variable_selectors)
    TRYV(validate_selector(name));
  for (const std::string& text : workloads) {
    TRY(ResourceRef workload, parse_workload_ref(text));
    object.workloads_to_restart.push_back(std::move(workload));
  }
  return {};
}

void read_agent_settings(YamlFieldReader& root, AgentSettings& settings) {
  root.read("servers", settings.servers);
  root.read("ca_file", settings.ca_file);
  root.read("cert_file", settings.cert_file);
  root.read("cert_key_file", settings.key_file);
  root.read("token_file", settings.token_file);
  root.read("copies", settings.cache_dir);
  root.read("ready_file", settings.ready_file);
  root.read("start_timeout", settings.start_timeout);
  root.read("command_timeout", settings.command_timeout);
  root.read("confirm_timeout", settings.confirm_timeout);
  root.read("health_url", settings.probe_urls.health);
  root.read("metrics_url", settings.probe_urls.metrics);
  root.read("resync_interval", settings.resync_interval);
  if (settings.resync_interval < kMinResyncInterval || settings.resync_interval > kMaxResyncInterval)
    root.add_error("resync_interval", errors::AgentIntervalInvalid{});
  root.read("profiles", settings.profiles);
  root.read_list("files",
                 make_item_reader([&](YamlFieldReader& item) { return add_file_settings(item, settings.files); }));
  root.read_list("objects",
                 make_item_reader([&](YamlFieldReader& item) { return add_object_settings(item, settings.objects); }));
  if (settings.files.empty() && settings.objects.empty()) root.add_error(errors::AgentFilesMissing{});
}

}  // namespace

std::vector<std::string> KubeObjectSettings::all_config_selectors() const {
  std::vector<std::string> result = variable_selectors;
  for (const KubeObjectFileSettings& file : files)
    result.insert(result.end(), file.selectors.begin(), file.selectors.end());
  return result;
}

std::vector<std::string> AgentSettings::all_config_selectors() const {
  std::set<std::string> result;
  for (const FileSettings& file : files)
    result.insert(file.selectors.begin(), file.selectors.end());
  for (const KubeObjectSettings& object : objects)
    for (std::string& name : object.all_config_selectors())
      result.insert(std::move(name));
  return {result.begin(), result.end()};
}

Result<> validate_file_settings(const FileSettings& file) {
  if (file.path.empty()) return fail(errors::AgentPathMissing{});
  if (!file.path.is_absolute()) return fail(errors::AgentPathRelative{.path = file.path.string()});
  TRYV(validate_content_settings(file));
  return validate_hook(file.on_change);
}

Result<> validate_last_file_path(const std::vector<FileSettings>& files) {
  const FileSettings& last = files.back();
  // The same configs may be listed twice, for two commands.
  const bool is_replaced = std::ranges::any_of(
      files, [&](const FileSettings& other) { return other.path == last.path && other.selectors != last.selectors; });
  if (last.path.empty() || !is_replaced) return {};
  return fail(errors::AgentPathTwice{.path = last.path.string()});
}

Result<AgentSettings> parse_agent_settings(const std::string& text, const std::string& file_name) {
  AgentSettings settings;
  YamlErrorCollector yaml_errors(file_name);
  TRYV(YamlFieldReader::read_document(text, yaml_errors, {.allow_empty = true},
                                      [&](YamlFieldReader& root) { read_agent_settings(root, settings); }));
  TRYV(yaml_errors.to_result());
  return settings;
}

}  // namespace cc::agent
