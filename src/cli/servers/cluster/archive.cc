#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/cluster/projection_output.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/cluster/projections.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

Result<> show_archive_status(Session& session) {
  TRY(const auto found, session.call(contract::kReadArchiveStatus));
  return session.print(found.json, [&] { return format_projection_status(found); });
}

// Verifies the partitions one after the other.
Result<> run_archive_verify(Session& session) {
  contract::ArchivePosition position;
  std::uint64_t releases = 0, audits = 0;
  json::array differences;
  std::optional<ProgressBar> progress;
  for (;;) {
    TRY(const auto part, session.call(contract::kVerifyArchive, {position}));
    releases += part.compared.releases;
    audits += part.compared.audit_records;
    for (const std::string& difference : part.mismatches)
      differences.emplace_back(difference);
    if (!progress) progress.emplace(tr("comparing"), part.archive_position.release_id + part.archive_position.audit_id);
    progress->advance(part.verified_until.release_id + part.verified_until.audit_id - position.release_id -
                      position.audit_id);
    position = part.verified_until;
    if (part.complete) break;
  }
  progress.reset();
  const bool equal = differences.empty();
  TRYV(session.print(
      {{"equal", equal}, {"releases", releases}, {"audit_records", audits}, {"differences", differences}}, [&] {
        std::string out;
        for (const json::value& difference : differences)
          out += fmt::format("{}\n", std::string_view(difference.as_string()));
        const std::string release_count = tr_plural(releases, "{} release", "{} releases", releases);
        const std::string audit_count = tr_plural(audits, "{} audit record", "{} audit records", audits);
        if (equal) return out + tr("compared {} and {}: no differences from the archive\n", release_count, audit_count);
        return out + tr_plural(differences.size(), "compared {} and {}: {} difference\n",
                               "compared {} and {}: {} differences\n", release_count, audit_count, differences.size());
      }));
  if (equal) return {};
  return fail(Code::corruption,
              tr("the archive differs from this node's data; to rewrite it: config-center cluster archive rebuild"));
}

Result<> run_archive_rebuild(Session& session) {
  if (session.dry_run) return session.print_dry_run(tr("would rewrite the nodes' data to the archive"));
  TRYV(session.confirm(tr("Really rewrite the nodes' data to the archive?")));
  TRYV(session.call(contract::kRebuildArchive));
  return session.print(
      {{"rebuilding", true}},
      tr("the leader is rewriting the data; older data in the archive stays unchanged. To follow its progress: "
         "config-center cluster archive status\n"));
}

}  // namespace

void add_archive_command(CLI::App& parent, Session& session) {
  CLI::App* group = add_command_group(parent, "archive", "Show, verify and rebuild the archive in PostgreSQL");
  group->footer(format_examples({"config-center cluster archive status", "config-center cluster archive verify"}));

  CLI::App* show = add_command(*group, "status", "Show the archive's progress and servers");
  show->footer(
      format_examples({"config-center cluster archive status", "config-center cluster archive status -o json"}));
  set_handler(*show, session, [&session] { return show_archive_status(session); });

  CLI::App* check = add_command(*group, "verify", "Compare the node's data with the archive");
  check->footer(
      format_examples({"config-center cluster archive verify", "config-center cluster archive verify -o json"}));
  set_handler(*check, session, [&session] { return run_archive_verify(session); });

  CLI::App* rebuild =
      add_command(*group, "rebuild", "Rewrite the nodes' data to the archive; older archived data is kept");
  add_yes_flag(*rebuild, session);
  add_dry_run_flag(*rebuild, session);
  rebuild->footer(
      format_examples({"config-center cluster archive rebuild", "config-center cluster archive rebuild --yes"}));
  set_handler(*rebuild, session, [&session] { return run_archive_rebuild(session); });
}

}  // namespace cc::cli
