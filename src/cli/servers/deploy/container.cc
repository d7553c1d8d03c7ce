#include "operations/deploy/container/container.h"

#include <filesystem>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/system/file.h"
#include "cli/commands.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

// Without a topology file: one node on this machine.
Result<deploy::Topology> topology_of(const std::string& file) {
  if (file.empty()) {
    deploy::Topology alone;
    alone.name = "config-center";
    alone.hosts = {{.name = "local", .address = "127.0.0.1", .local = true}};
    alone.app.hosts = {"local"};
    return alone;
  }
  TRY(deploy::Topology topology, read_topology_file(file));
  if (topology.sites.empty()) return topology;
  return wrong_usage(translated(
      "{}: a compose file is for one machine, and cannot have sites: remove them, or use config-center deploy apply",
      file));
}

struct Written {
  std::vector<std::string> written, kept;
};

// Files that users edit are created only once.
Result<Written> write_all(const std::filesystem::path& folder, const deploy::RenderedFiles& files, bool dry_run) {
  Written out;
  for (const deploy::RenderedFile& file : files) {
    const std::filesystem::path path = folder / file.path;
    std::error_code error;
    if (file.once && std::filesystem::exists(path, error)) {
      out.kept.push_back(path.string());
      continue;
    }
    out.written.push_back(path.string());
    if (dry_run) continue;
    TRYV(make_directories(path.parent_path()));
    if (file.secret) {
      std::filesystem::permissions(path.parent_path(), std::filesystem::perms::owner_all, error);
      if (error)
        return fail(Code::internal, translated("cannot write {}: {}", path.parent_path().string(), error.message()));
    }
    TRYV(write_file(path, file.content, file.mode));
  }
  return out;
}

Result<> write(Session& session, const std::string& topology_file, const std::string& folder) {
  TRY(const deploy::Topology topology, topology_of(topology_file));
  TRY(const deploy::LocalFiles local, local_files_of(Path(topology_file).parent_path(), topology));
  TRY(const Written done, write_all(folder, deploy::container_files(topology, CC_VERSION, local), session.dry_run));
  const boost::json::value output{{"dry_run", session.dry_run},
                                  {"written", boost::json::array(done.written.begin(), done.written.end())},
                                  {"kept", boost::json::array(done.kept.begin(), done.kept.end())}};
  return session.print(output, [&] {
    std::string out;
    for (const std::string& each : done.written)
      out += session.dry_run ? translated("would write {}\n", each) : translated("wrote {}\n", each);
    for (const std::string& each : done.kept)
      out += translated("kept  {}, because it may contain your edits\n", each);
    return out;
  });
}

using Make = std::function<std::string(const deploy::Topology&)>;

}  // namespace

void add_container(CLI::App& parent, Session& session) {
  CLI::App* group = add_command(parent, "container", "Run the installation in containers: image, compose file")
                        ->require_subcommand(1);
  group->footer(examples(
      {"config-center deploy container write shop", "config-center deploy container compose -t topology.yaml"}));
  auto topology_file = std::make_shared<std::string>();
  const auto add = [&](const std::string& name, const std::string& meaning,
                       std::initializer_list<std::string_view> how) {
    CLI::App* command = add_command(*group, name, meaning);
    command->add_option("-t,--topology", *topology_file, "Topology of the installation; default: one node")
        ->type_name("FILE");
    command->footer(examples(how));
    return command;
  };
  const auto add_printing = [&](CLI::App* command, Make make) {
    on_run(*command, session, [topology_file, make = std::move(make)]() -> Result<> {
      TRY(const deploy::Topology topology, topology_of(*topology_file));
      return write_output(make(topology));
    });
  };
  add_printing(add("dockerfile", "Print the Dockerfile, which needs a copy of the source to build the image",
                   {"config-center deploy container dockerfile > Dockerfile",
                    "config-center deploy container dockerfile -t topology.yaml"}),
               deploy::dockerfile);
  add_printing(add("compose", "Print the compose file with all components of the topology",
                   {"config-center deploy container compose > compose.yaml",
                    "config-center deploy container compose -t topology.yaml"}),
               deploy::compose_file);
  add_printing(
      add("env", "Print the .env for the compose file: versions, limits, and commands to create the secrets",
          {"config-center deploy container env > .env", "config-center deploy container env -t topology.yaml"}),
      [](const deploy::Topology& topology) { return deploy::environment_file(topology, CC_VERSION); });

  auto folder = std::make_shared<std::string>();
  CLI::App* all = add("write", "Write all these files, and the settings of the components, to a folder",
                      {"config-center deploy container write shop",
                       "config-center deploy container write shop -t topology.yaml --dry-run"});
  all->add_option("folder", *folder, "Target folder; files that you edit are kept")->required()->type_name("FOLDER");
  add_dry_run(*all, session);
  on_run(*all, session,
         [&session, topology_file, folder]() -> Result<> { return write(session, *topology_file, *folder); });
}

}  // namespace cc::cli
