#include "cli/releases/transfer/move/move_mappings.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "client/importers/nacos_server.h"
#include "contract/configs/mappings.h"

namespace cc::cli {
namespace {

// The value of the mark is the target.
std::string mapping_mark(const Mapping& mapping) {
  return fmt::format("mapping/{}/{}", to_string(mapping.kind), mapping.name);
}

}  // namespace

MappingMove::MappingMove(MoveRun& run, NameMappings before) : run_(run), before_(std::move(before)) {
  std::map<std::string, Mapping> result;  // by mark
  for (const Mapping& each : before_.all()) {
    const std::string mark = mapping_mark(each);
    const bool was_dropped = each.kind == MappingKind::nacos_group && !run.plan.mappings.contains(each.name) &&
                             run.marks.value_of(mark) == each.target;
    if (was_dropped && run.options.prune) {
      changes_.push_back({{each.kind, each.name, ""}, each.target});
      continue;
    }
    if (was_dropped)
      run.report.notes[translated("these mappings are no longer in the plan; to delete them: --prune")].insert(
          each.name);
    result.emplace(mark, each);
  }
  for (const Mapping& each : importers::mappings_of(run.plan)) {
    const std::string mark = mapping_mark(each), last = run.marks.value_of(mark);
    const std::string here = result.contains(mark) ? result[mark].target : each.name;
    if (here != each.target && !last.empty() && last != here && !run.options.force) {
      run.report.add_kept(mark);
      continue;
    }
    changes_.push_back({each, here});
    result[mark] = each;
  }
  std::vector<Mapping> all;
  all.reserve(result.size());
  for (const auto& [mark, each] : result)
    all.push_back(each);
  after_ = NameMappings(all);
}

Result<> MappingMove::check(const MovedEnvironment& environment) const {
  if (run_.plan.kind != importers::Kind::nacos || run_.options.force) return {};
  for (const importers::Config& each : environment.old.configs) {
    ConfigKey key = environment.key_of(each);
    key.application = before_.application_of_nacos(importers::group_of(each), importers::data_id_of(each));
    if (key.application == each.application) continue;
    const std::string address = key.to_string();
    const auto imported = environment.imported.find(address);
    if (imported == environment.imported.end() ? environment.md5s.contains(address) : imported->second.changed_here) {
      return fail(Code::conflict, translated("{} was changed here, and the plan would give its clients the old "
                                             "server's content in {}. Map it to {} in the plan, or add --force",
                                             visible(address), visible(each.application), visible(key.application)));
    }
  }
  return {};
}

Result<> MappingMove::apply() {
  Progress progress(translated("mappings"), changes_.size());
  for (const auto& [wanted, here] : changes_) {
    if (wanted.target != here) {
      if (Result<> sent = send(wanted); !sent) return fail(std::move(sent).error().with_context(visible(wanted.name)));
      ++run_.report.other_changes;
    }
    TRYV(run_.marks.set(mapping_mark(wanted), wanted.target));
    if (wanted.target != here) TRYV(run_.marks.store());
    progress.advance();
  }
  return {};
}

Result<> MappingMove::send(const Mapping& mapping) {
  Session& session = run_.session;
  if (mapping.target.empty()) {
    TRYV(session.confirm(translated("delete the mapping {} {}", to_string(mapping.kind), visible(mapping.name))));
    return run_.by(contract::kDeleteMapping, {mapping.kind, mapping.name})();
  }
  http::ClientRequest dry_run = client::request_of(contract::kPutMapping, mapping);
  dry_run.target += "?dry_run=true";
  TRY(const http::ClientResponse response, session.call(std::move(dry_run)));
  TRY(const auto checked, client::response_of(contract::kPutMapping, response));
  if (!checked.preview.losses.empty()) {
    TRYV(session.confirm(translated("map {} to {}, although instances read {}", visible(mapping.name),
                                    visible(mapping.target), visible(checked.preview.losses.front().key))));
  }
  return run_.by(contract::kPutMapping, mapping)();
}

}  // namespace cc::cli
