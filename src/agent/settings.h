// Settings of the agent, from a YAML file or from options of the command line.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "agent/action.h"
#include "agent/atomic_file.h"
#include "agent/environment_variables.h"
#include "agent/kubernetes/resource.h"
#include "base/result.h"
#include "base/system/file.h"

namespace cc::agent {

enum class RenderMode { raw, from_template, env, properties, json, yaml };

// What the keys of merged configs become.
struct KeyOptions {
  VariableStyle variable_style = VariableStyle::spring;
  bool keep_placeholders = false;
  bool operator==(const KeyOptions&) const = default;
};

struct ContentSettings {
  std::vector<std::string> selectors;        // config keys or prefixes; a later one wins
  RenderMode render_mode = RenderMode::raw;  // copy: the unchanged content of a single config
  Path template_file;
  KeyOptions key_options{};
};

struct FileSettings : ContentSettings {
  Path path;
  FilePermissions permissions;
  Action check_action;  // must succeed before the file is replaced
  Action on_change;     // after the file was replaced
};

struct ObjectFileSettings : ContentSettings {
  std::string key;  // empty: one key for each config, the last part of its name, with its unchanged content
};

// A ConfigMap or Secret in the namespace of the pod.
struct ObjectSettings {
  ResourceRef resource;
  std::string secret_type;  // of a Secret; empty: any, and Opaque for a new one
  std::map<std::string, std::string>
      labels;  // not of its snapshots, which their readers would take for further objects
  std::vector<std::string> variable_selectors;  // config keys or prefixes, which are merged: one key for each variable
  std::string variable_prefix;
  KeyOptions key_options{};  // of `variables`
  std::vector<ObjectFileSettings> files;
  std::vector<ResourceRef> restart_workloads;  // workloads

  std::vector<std::string> all_selectors() const;
};

struct AgentSettings {
  std::vector<std::string> servers;                 // empty: from the command line
  std::string ca_file, cert_file, key_file;         // empty: from the command line
  Path token_file;                                  // contains the access key; empty: from the command line
  Path cache_dir;                                   // directory for the last copy; empty: the default one
  std::chrono::milliseconds start_timeout{10'000};  // if no server answers at the start
  std::chrono::milliseconds command_timeout{60'000};
  std::vector<std::string> profiles;  // of Spring: they select configs below a prefix, and documents
  std::vector<FileSettings> files;
  std::vector<ObjectSettings> objects;
  std::chrono::milliseconds resync_interval{30'000};  // for finding objects that were edited or deleted
  // Created when all files and objects are up to date, and never deleted. Until it exists, `on_change` is skipped.
  // Empty: none.
  Path ready_file;

  std::vector<std::string> all_selectors() const;  // configs of all files and objects, without duplicates
};

// Returns invalid_argument with the line of each error.
Result<AgentSettings> parse_agent_settings(const std::string& text, const std::string& file_name);
// Applies the same rules to a file from command line options.
Result<> validate_file_settings(const FileSettings& file);
// Returns invalid_argument if the last file has the same path as another one with other configs: they would replace
// each other.
Result<> validate_last_path_unique(const std::vector<FileSettings>& files);

}  // namespace cc::agent
