#include <CLI/CLI.hpp>

#include "cli/address.h"
#include "cli/changes/change_option.h"
#include "cli/changes/change_wait.h"
#include "cli/commands.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

struct DeleteOptions {
  std::string address, message;
  std::optional<std::uint64_t> if_match;
  ReviewOptions review;
};

Result<> delete_config(Session& session, const DeleteOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.address));
  if (options.review.is_set()) {
    return propose_edits(session, options.review, options.message,
                         {{.address = address, .remove = true, .expected_revision = options.if_match}});
  }
  const contract::DeleteConfigRequest config{
      .address = address, .comment = options.message, .if_match = format_etag(options.if_match)};
  if (session.dry_run)
    return session.validate_and_print_dry_run(contract::kDeleteConfig, config, tr("would delete {}", options.address));
  TRYV(session.confirm(tr("Really delete {}?", options.address)));
  TRY(auto deleted, session.call(contract::kDeleteConfig, config));
  report_warnings(session, deleted.address, deleted.warnings);
  TRYV(wait_for_config(session, deleted));
  return session.print(deleted.json, [&] {
    if (std::string pending = format_unpublished_changes(deleted.changes); !pending.empty()) return pending;
    return tr("deleted {}: release {}, revision {}\n", deleted.address, to_cell(deleted.release_number),
              deleted.revision);
  });
}

}  // namespace

void add_delete_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<DeleteOptions>();
  CLI::App* command =
      add_command(root, "delete", "Delete a config; watching clients are notified, and the history is kept");
  command->add_option("config", options->address, "environment/application[/cluster]/name")
      ->required()
      ->type_name("CONFIG");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_if_match_option(*command, options->if_match, "Only if the config is still at this revision");
  add_publishing_options(*command, session, options->review);
  command->footer(format_examples({
      "config-center delete dev/shop/old.yaml",
      "config-center delete dev/shop/old.yaml --yes -m \"moved to application.yaml\"",
      "config-center delete prod/shop/old.yaml --change-request \"Remove old.yaml\"",
  }));
  set_handler(*command, session, [&session, options] { return delete_config(session, *options); });
}

}  // namespace cc::cli
