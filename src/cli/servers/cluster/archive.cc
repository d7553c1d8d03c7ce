#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/servers/cluster/projection_output.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/cluster/projections.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

Result<> archive_status(Session& session) {
  TRY(const auto found, session.call(contract::kReadArchive));
  return session.print(found.json, [&] { return projection_text(found); });
}

// Verifies the partitions one after the other.
Result<> verify(Session& session) {
  contract::ArchivePosition done;
  std::uint64_t releases = 0, audits = 0;
  json::array differences;
  std::optional<Progress> progress;
  for (;;) {
    TRY(const auto part, session.call(contract::kVerifyArchive, {done}));
    releases += part.compared.releases;
    audits += part.compared.audit_records;
    for (const std::string& difference : part.differences)
      differences.emplace_back(difference);
    if (!progress) progress.emplace(translated("comparing"), part.archive.release + part.archive.audit);
    progress->advance(part.until.release + part.until.audit - done.release - done.audit);
    done = part.until;
    if (part.all) break;
  }
  progress.reset();
  const bool equal = differences.empty();
  TRYV(session.print(
      {{"equal", equal}, {"releases", releases}, {"audit_records", audits}, {"differences", differences}}, [&] {
        std::string out;
        for (const json::value& difference : differences)
          out += fmt::format("{}\n", std::string_view(difference.as_string()));
        return out +
               translated("compared {} and {}: ", translated_plural(releases, "{} release", "{} releases", releases),
                          translated_plural(audits, "{} audit record", "{} audit records", audits)) +
               (equal
                    ? translated("no differences from the archive\n")
                    : translated_plural(differences.size(), "{} difference\n", "{} differences\n", differences.size()));
      }));
  if (equal) return {};
  return fail(
      Code::corruption,
      translated("the archive differs from this node's data; to rewrite it: config-center cluster archive rebuild"));
}

Result<> rebuild(Session& session) {
  const std::string what = translated("rewrite the nodes' data to the archive");
  if (session.dry_run) return session.print_dry_run(what);
  TRYV(session.confirm(what));
  TRYV(session.call(contract::kRebuildArchive));
  return session.print({{"rebuilding", true}}, [] {
    return translated(
        "the leader is rewriting the data; older data in the archive stays unchanged. To follow its progress: "
        "config-center cluster archive status\n");
  });
}

}  // namespace

void add_archive(CLI::App& parent, Session& session) {
  CLI::App* group = add_command(parent, "archive", "Show, verify and rebuild the archive in PostgreSQL");
  group->require_subcommand(1);
  group->footer(examples({"config-center cluster archive status", "config-center cluster archive verify"}));

  CLI::App* show = add_command(*group, "status", "Show the archive's progress and servers");
  show->footer(examples({"config-center cluster archive status", "config-center cluster archive status -o json"}));
  on_run(*show, session, [&session] { return archive_status(session); });

  CLI::App* check = add_command(*group, "verify", "Compare the node's data with the archive");
  check->footer(examples({"config-center cluster archive verify", "config-center cluster archive verify -o json"}));
  on_run(*check, session, [&session] { return verify(session); });

  CLI::App* again =
      add_command(*group, "rebuild", "Rewrite the nodes' data to the archive; older archived data is kept");
  add_yes(*again, session);
  add_dry_run(*again, session);
  again->footer(examples({"config-center cluster archive rebuild", "config-center cluster archive rebuild --yes"}));
  on_run(*again, session, [&session] { return rebuild(session); });
}

}  // namespace cc::cli
