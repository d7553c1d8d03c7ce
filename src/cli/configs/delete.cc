#include <CLI/CLI.hpp>

#include "cli/address.h"
#include "cli/commands.h"
#include "cli/releases/change_request_option.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

struct DeleteOptions {
  std::string key, message;
  std::optional<std::uint64_t> if_match;
  ChangeRequestOption change_request;
};

Result<> delete_config(Session& session, const DeleteOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  if (options.change_request.is_given()) {
    return propose(session, options.change_request, options.message,
                   {{.key = key, .remove = true, .expected = options.if_match}});
  }
  const std::string what = translated("delete {}", options.key);
  const contract::ConfigToDelete config{.key = key, .comment = options.message, .if_match = etag_of(options.if_match)};
  if (session.dry_run) return session.print_checked(client::request_of(contract::kDeleteConfig, config), what);
  TRYV(session.confirm(what));
  TRY(const auto deleted, session.call(contract::kDeleteConfig, config));
  return session.print(deleted.json, [&] {
    return translated("deleted {}: release {}, revision {}\n", deleted.key, cell(deleted.version), deleted.revision);
  });
}

}  // namespace

void add_delete(CLI::App& root, Session& session) {
  auto options = std::make_shared<DeleteOptions>();
  CLI::App* command =
      add_command(root, "delete", "Delete a config; watching clients are notified, and the history is kept");
  command->add_option("config", options->key, "environment/application/cluster/name")->required()->type_name("CONFIG");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the config is still at this revision");
  add_emergency(*command, session);
  add_change_request(*command, options->change_request);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center delete dev/shop/default/old.yaml",
      "config-center delete dev/shop/default/old.yaml --yes -m \"moved to application.yaml\"",
      "config-center delete prod/shop/default/old.yaml --change-request \"Remove old.yaml\"",
  }));
  on_run(*command, session, [&session, options] { return delete_config(session, *options); });
}

}  // namespace cc::cli
