// Settings of the agent, from a YAML file or from options of the command line.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "agent/atomic_file.h"
#include "agent/environment_variables.h"
#include "agent/hook.h"
#include "agent/kubernetes/resource.h"
#include "base/result.h"
#include "base/system/file.h"

namespace cc::agent {

enum class RenderMode { raw, from_template, env, properties, json, yaml };

// Controls how the keys of merged configs are rendered.
struct KeyRenderOptions {
  EnvNameStyle variable_style = EnvNameStyle::spring;
  bool keep_placeholders = false;
  std::vector<std::string> allowed_variables{};  // Those that configs may set although they can load code.
  bool operator==(const KeyRenderOptions&) const = default;
};

struct ContentSettings {
  std::vector<std::string> selectors;        // Config addresses or prefixes; later ones win.
  RenderMode render_mode = RenderMode::raw;  // `raw` copies a single config unchanged.
  Path template_file;
  KeyRenderOptions key_options{};
};

struct FileSettings : ContentSettings {
  Path path;
  FilePermissions permissions;
  Hook check_hook;    // must succeed before the file is replaced
  Hook on_change;     // after the file was replaced
  Hook confirm_hook;  // after `on_change`; succeeds once the program uses the file

  bool has_hooks_after_change() const { return !on_change.empty() || !confirm_hook.empty(); }
};

struct KubeObjectFileSettings : ContentSettings {
  std::string data_key;  // If empty, each config is stored unchanged under the last segment of its name.
};

// A ConfigMap or Secret in the namespace of the pod.
struct KubeObjectSettings {
  ResourceRef resource;
  std::string secret_type;  // If empty, any type is accepted and new Secrets are Opaque.
  // Not applied to snapshots, which consumers would mistake for additional objects.
  std::map<std::string, std::string> labels;
  std::vector<std::string> variable_selectors;  // These configs are merged, and each variable becomes a key.
  std::string variable_prefix;
  KeyRenderOptions key_options{};  // Applies to `variable_selectors`.
  std::vector<KubeObjectFileSettings> files;
  std::vector<ResourceRef> workloads_to_restart;

  std::vector<std::string> all_config_selectors() const;
};

// Where a program shows how well it works. Each can be empty.
struct ProbeUrls {
  std::string health, metrics;
};

struct AgentSettings {
  // Servers, TLS files and the token file default to the command line if empty.
  std::vector<std::string> servers;
  std::string ca_file, cert_file, key_file;
  Path token_file;                                  // Contains the access key.
  Path cache_dir;                                   // Directory of the DiskCache; empty for the default.
  std::chrono::milliseconds start_timeout{10'000};  // How long to wait for a server at startup.
  std::chrono::milliseconds command_timeout{60'000};
  std::chrono::milliseconds confirm_timeout{10'000};  // How long a `confirm_hook` is repeated.
  ProbeUrls probe_urls;
  std::vector<std::string> profiles;  // Spring profiles, which select documents and configs under a prefix.
  std::vector<FileSettings> files;
  std::vector<KubeObjectSettings> objects;
  std::chrono::milliseconds resync_interval{30'000};  // How often to check for edited or deleted objects.
  // If set, this file is created once all files and objects are up to date, and is never deleted. Until it exists,
  // `on_change` is skipped.
  Path ready_file;

  std::vector<std::string> all_config_selectors() const;  // configs of all files and objects, without duplicates
};

// Returns invalid_argument with the line of each error.
Result<AgentSettings> parse_agent_settings(const std::string& text, const std::string& file_name);
// Applies the same rules to a file from command line options.
Result<> validate_file_settings(const FileSettings& file);
// Fails with invalid_argument if the last file shares its path with an earlier one that has different configs, since
// they would overwrite each other.
Result<> validate_last_file_path(const std::vector<FileSettings>& files);

}  // namespace cc::agent
