#include "operations/deploy/container/container.h"

#include <filesystem>
#include <map>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/system/file.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "server/node/settings/network_protection.h"
#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

// Without a topology file: one node on this machine.
Result<deploy::Topology> load_container_topology(const std::string& file) {
  if (file.empty()) {
    deploy::Topology single_node;
    single_node.name = "config-center";
    single_node.hosts = {{.name = "local", .address = "127.0.0.1", .local = true}};
    single_node.app.hosts = {"local"};
    return single_node;
  }
  TRY(deploy::Topology topology, read_topology_file(file));
  if (topology.sites.empty()) return topology;
  return usage_error(
      tr("{}: a compose file is for one machine, and cannot have sites: remove them, or use config-center deploy apply",
         file));
}

// Compose stops a container before it starts the new one, so settings that a node would refuse must not be written.
// Files and secrets are not checked, because they exist only in the containers.
Result<> check_container_settings(const deploy::Topology& topology) {
  for (const std::string& host : topology.app.hosts) {
    std::map<std::string, std::string> environment = deploy::container_node_environment(topology, host);
    if (environment.contains("CONFIG_PATH")) continue;  // that file has further settings
    environment.erase("CONFIG_CENTER_ADMIN_PASSWORD_FILE");
    for (const node::SettingDescriptor& setting : node::all_settings()) {
      if (!setting.is_secret) continue;
      for (const std::string& variable : setting.environment_variables())
        environment.erase(variable + "_FILE");
    }
    node::SettingSources sources;
    sources.environment_variable_names.clear();
    sources.get_env = [&environment](const char* name) -> const char* {
      const auto found = environment.find(name);
      return found == environment.end() ? nullptr : found->second.c_str();
    };
    TRY(const node::Settings settings, node::load_settings(sources));
    TRYV(node::check_network_protection(settings));
  }
  return {};
}

struct WrittenFiles {
  std::vector<std::string> written, preserved;
};

// Files that users edit are created only once.
Result<WrittenFiles> write_rendered_files(const std::filesystem::path& directory, const deploy::RenderedFiles& files,
                                          bool dry_run) {
  WrittenFiles out;
  for (const deploy::RenderedFile& file : files) {
    const std::filesystem::path path = directory / file.path;
    std::error_code error;
    if (file.create_only && std::filesystem::exists(path, error)) {
      out.preserved.push_back(path.string());
      continue;
    }
    out.written.push_back(path.string());
    if (dry_run) continue;
    TRYV(make_directories(path.parent_path()));
    if (file.is_secret) {
      std::filesystem::permissions(path.parent_path(), std::filesystem::perms::owner_all, error);
      if (error) return fail(Code::internal, tr("cannot write {}: {}", path.parent_path().string(), error.message()));
    }
    TRYV(write_file(path, file.content, file.mode));
  }
  return out;
}

// The containers run as another user, so all may write to the directory. Only the operator can open its parent.
Result<> create_compose_backup_directory(const Path& directory) {
  std::error_code error;
  if (std::filesystem::exists(directory, error)) return {};
  TRYV(make_directories(directory, 0700));
  std::filesystem::permissions(directory, std::filesystem::perms::all, error);
  if (error) return fail(Code::internal, tr("cannot write {}: {}", directory.string(), error.message()));
  return {};
}

Result<> run_container_write(Session& session, const std::string& topology_file, const std::string& directory) {
  TRY(const deploy::Topology topology, load_container_topology(topology_file));
  if (auto checked = check_container_settings(topology); !checked)
    return usage_error(std::move(checked).error().with_context(topology_file + ": components.app.settings"));
  TRY(const deploy::LocalFileContents local, load_local_files(Path(topology_file).parent_path(), topology));
  TRY(const WrittenFiles result,
      write_rendered_files(directory, deploy::render_container_files(topology, CC_VERSION, local), session.dry_run));
  if (!session.dry_run && deploy::uses_compose_backup_directory(topology))
    TRYV(create_compose_backup_directory(Path(directory) / deploy::kComposeBackupDirectory));
  const boost::json::value output{{"dry_run", session.dry_run},
                                  {"written", boost::json::array(result.written.begin(), result.written.end())},
                                  {"kept", boost::json::array(result.preserved.begin(), result.preserved.end())}};
  return session.print(output, [&] {
    std::string out;
    for (const std::string& path : result.written)
      out += session.dry_run ? tr("would write {}\n", path) : tr("wrote {}\n", path);
    for (const std::string& path : result.preserved)
      out += tr("kept  {}, because it may contain your edits\n", path);
    return out;
  });
}

}  // namespace

void add_deploy_container_command(CLI::App& parent, Session& session) {
  CLI::App* group = add_command_group(parent, "container", "Run the installation in containers: image, compose file");
  group->footer(
      format_examples({"config-center deploy container write shop", "config-center deploy container dockerfile"}));
  auto topology_file = std::make_shared<std::string>();
  const auto add = [&](const std::string& name, const std::string& description,
                       std::initializer_list<std::string_view> example_lines) {
    CLI::App* command = add_command(*group, name, description);
    command->add_option("-t,--topology", *topology_file, "Topology of the installation; default: one node")
        ->type_name("FILE");
    command->footer(format_examples(example_lines));
    return command;
  };
  CLI::App* dockerfile = add("dockerfile", "Print the Dockerfile, which needs a copy of the source to build the image",
                             {"config-center deploy container dockerfile > Dockerfile",
                              "config-center deploy container dockerfile -t topology.yaml"});
  set_handler(*dockerfile, session, [topology_file]() -> Result<> {
    TRY(const deploy::Topology topology, load_container_topology(*topology_file));
    return write_stdout(deploy::render_dockerfile(topology));
  });

  auto directory = std::make_shared<std::string>();
  CLI::App* write_command =
      add("write", "Write the Dockerfile, compose.yaml, .env and the components' settings to a directory",
          {"config-center deploy container write shop",
           "config-center deploy container write shop -t topology.yaml --dry-run"});
  write_command->add_option("directory", *directory, "Target directory; files that you edit are kept")
      ->required()
      ->type_name("DIR");
  add_dry_run_flag(*write_command, session);
  set_handler(*write_command, session, [&session, topology_file, directory]() -> Result<> {
    return run_container_write(session, *topology_file, *directory);
  });
}

}  // namespace cc::cli
