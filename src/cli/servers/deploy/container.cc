#include "operations/deploy/container/container.h"

#include <filesystem>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/system/file.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/terminal.h"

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

Result<> run_container_write(Session& session, const std::string& topology_file, const std::string& directory) {
  TRY(const deploy::Topology topology, load_container_topology(topology_file));
  TRY(const deploy::LocalFileContents local, load_local_files(Path(topology_file).parent_path(), topology));
  TRY(const WrittenFiles result,
      write_rendered_files(directory, deploy::render_container_files(topology, CC_VERSION, local), session.dry_run));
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
