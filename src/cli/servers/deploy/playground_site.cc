#include "cli/servers/deploy/playground_site.h"

#include <filesystem>

#include "base/system/portable.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

namespace pg = playground;

// The layout of an existing playground cannot change, because its servers have stored it.
Result<pg::Layout> load_or_create_layout(const PlaygroundOptions& options, const pg::Workspace& directory) {
  TRY(const auto existing, pg::read_layout(directory.path()));
  if (existing) {
    const bool other_ports =
        options.port_base &&
        existing->ports.at(pg::port_names(existing->node_count, existing->full_stack).front()) != *options.port_base;
    if ((options.node_count && *options.node_count != existing->node_count) ||
        (options.full_stack && !existing->full_stack) || other_ports) {
      return usage_error(tr_plural(
          existing->node_count,
          "{} already contains a playground of {} node with other options: omit --nodes, --full and --port-base, or "
          "choose another directory",
          "{} already contains a playground of {} nodes with other options: omit --nodes, --full and --port-base, or "
          "choose another directory",
          directory.path().string(), existing->node_count));
    }
    TRYV(pg::check_ports_free(existing->ports));
    return *existing;
  }
  pg::Layout layout{.node_count = options.node_count.value_or(3), .full_stack = options.full_stack};
  TRY(layout.ports, pg::allocate_ports(pg::port_names(layout.node_count, layout.full_stack), options.port_base));
  TRYV(pg::write_layout(directory.path(), layout));
  return layout;
}

Result<pg::ProgramInventory> find_or_install_programs(const PlaygroundOptions& options) {
  pg::ProgramInventory programs = pg::find_programs();
  if (options.install_missing_programs) {
    const WaitIndicator waiting(tr("installing packages"));
    TRYV(pg::install_missing_programs(programs));
    programs = pg::find_programs();
  }
  return programs;
}

}  // namespace

Result<pg::PlaygroundSpec> prepare_playground_site(const PlaygroundOptions& options, const pg::Workspace& workspace) {
  TRY(pg::ProgramInventory programs, find_or_install_programs(options));
  TRY(pg::Layout layout, load_or_create_layout(options, workspace));
  std::optional<pg::SystemUser> database_user;
  if (layout.full_stack) {
    TRYV(pg::check_programs_installed(programs));
    TRY(database_user, pg::find_database_user(workspace.path()));
  }
  TRY(deploy::Secrets secrets, deploy::load_or_create_secrets(workspace.path() / "secrets"));
  deploy::StandaloneCertificate certificate;
  if (layout.full_stack) {
    TRY(certificate,
        deploy::ensure_standalone_certificate(workspace.path() / "secrets/tls", "playground",
                                              {"localhost", "127.0.0.1", "::1"}, SystemClock().wall_time()));
  }
  std::error_code error;
  const Path binary = executable_path(error);
  if (error) return fail(Code::internal, tr("cannot find the path of this program: {}", error.message()));
  return pg::PlaygroundSpec{.directory = workspace.path(),
                            .layout = std::move(layout),
                            .secrets = std::move(secrets),
                            .programs = std::move(programs),
                            .binary_path = binary.string(),
                            .database_user = database_user,
                            .certificate = std::move(certificate)};
}

}  // namespace cc::cli
