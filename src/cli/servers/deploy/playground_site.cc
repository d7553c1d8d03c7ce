#include "cli/servers/deploy/playground_site.h"

#include <filesystem>

#include "base/system/portable.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

namespace pg = playground;

// The layout of an existing playground cannot change, because its servers have stored it.
Result<pg::Layout> layout_of(const PlaygroundOptions& options, const pg::Folder& folder) {
  TRY(const auto kept, pg::read_layout(folder.path()));
  if (kept) {
    const bool other_ports =
        options.port_base && kept->ports.at(pg::port_names(kept->nodes, kept->full).front()) != *options.port_base;
    if ((options.nodes && *options.nodes != kept->nodes) || (options.full && !kept->full) || other_ports) {
      return wrong_usage(translated_plural(
          kept->nodes,
          "{} already contains a playground of {} node with other options: omit --nodes, --full and --port-base, or "
          "choose another folder",
          "{} already contains a playground of {} nodes with other options: omit --nodes, --full and --port-base, or "
          "choose another folder",
          folder.path().string(), kept->nodes));
    }
    TRYV(pg::must_be_free(kept->ports));
    return *kept;
  }
  pg::Layout layout{.nodes = options.nodes.value_or(3), .full = options.full};
  TRY(layout.ports, pg::choose_ports(pg::port_names(layout.nodes, layout.full), options.port_base));
  TRYV(pg::keep_layout(folder.path(), layout));
  return layout;
}

Result<pg::Programs> programs_for(const PlaygroundOptions& options) {
  pg::Programs programs = pg::find_programs();
  if (options.install) {
    const Waiting waiting(translated("installing packages"));
    TRYV(pg::install(programs));
    programs = pg::find_programs();
  }
  return programs;
}

}  // namespace

Result<pg::Site> playground_site(const PlaygroundOptions& options, const pg::Folder& folder) {
  TRY(pg::Programs programs, programs_for(options));
  TRY(pg::Layout layout, layout_of(options, folder));
  std::optional<pg::User> database_user;
  if (layout.full) {
    TRYV(pg::check_installed(programs));
    TRY(database_user, pg::database_user(folder.path()));
  }
  TRY(deploy::Secrets secrets, deploy::keep_secrets(folder.path() / "secrets"));
  deploy::OneCertificate certificate;
  if (layout.full) {
    TRY(certificate, deploy::keep_one_certificate(folder.path() / "secrets/tls", "playground",
                                                  {"localhost", "127.0.0.1", "::1"}, SystemClock().wall()));
  }
  std::error_code error;
  const Path binary = own_program(error);
  if (error) return fail(Code::internal, translated("cannot find the path of this program: {}", error.message()));
  return pg::Site{.folder = folder.path(),
                  .layout = std::move(layout),
                  .secrets = std::move(secrets),
                  .programs = std::move(programs),
                  .binary = binary.string(),
                  .database_user = database_user,
                  .certificate = std::move(certificate)};
}

}  // namespace cc::cli
