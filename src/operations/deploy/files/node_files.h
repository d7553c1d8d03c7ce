// The files that settings of nodes name. A relative path is a local file beside the topology, which is copied to the
// nodes. An absolute path is a file that the operator keeps where the node runs.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

using NodeSettings = std::map<std::string, std::string>;
using LocalFileContents = std::map<std::string, std::string>;  // contents, by their path in the topology

// Whether the value is a secret. Such a setting can also be given as NAME_file.
bool is_secret_setting(std::string_view name);

// Reads the local files of all nodes, relative to the topology's `directory`. Fails with invalid_argument, naming the
// setting, if a file is missing, empty or not text.
Result<LocalFileContents> read_local_files(const AppSpec& app, const Path& directory);

// The settings that name a file with an absolute path.
NodeSettings filter_absolute_path_settings(const NodeSettings& settings);

struct NodeSettingFile {
  std::string name, content;
};
// Moves each secret and each local file of the settings into a file of its own, which only the node may read. The
// settings then name it as `path_prefix` + NodeSettingFile::name. A file that is not in `local_files` is empty.
std::vector<NodeSettingFile> extract_setting_files(NodeSettings& settings, const LocalFileContents& local_files,
                                                   std::string_view path_prefix);

// Sets a setting. For a secret, setting NAME removes NAME_file and vice versa.
void override_setting(NodeSettings& settings, const std::string& name, const std::string& value);

}  // namespace cc::deploy
