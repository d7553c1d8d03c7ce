#include "cli/releases/transfer/move/move_run.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "cli/table_output.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

std::string mark_of(const std::string& value) {
  return value.empty() ? "" : sha256_hex(value);
}

std::string reasons_text(const MoveReport::NamesByReason& all, bool are_problems) {
  constexpr std::size_t kMaxReasons = 10, kMaxNames = 5;
  std::string out;
  std::size_t count = 0;
  for (const auto& [reason, names] : all) {
    if (count++ == kMaxReasons) return out + translated("and {} more; -o json lists all\n", all.size() - kMaxReasons);
    std::vector<std::string> some;
    std::copy_n(names.begin(), std::min(names.size(), kMaxNames), std::back_inserter(some));
    out += fmt::format("{}\n  {}{}\n", visible(are_problems ? translated("not moved: {}", reason) : reason),
                       visible(list_text(some)),
                       names.size() > kMaxNames ? translated(" and {} more", names.size() - kMaxNames) : "");
  }
  return out;
}

boost::json::array reasons_json(const MoveReport::NamesByReason& all) {
  boost::json::array out;
  for (const auto& [reason, names] : all)
    out.push_back({{"message", reason}, {"names", boost::json::array(names.begin(), names.end())}});
  return out;
}

}  // namespace

void MoveReport::add_kept(const std::string& name) {
  notes[translated("changed or deleted here, and left as is")].insert(name);
}

std::string MoveReport::text() const {
  const std::string reasons = reasons_text(problems, true) + reasons_text(notes, false);
  Table table(
      columns({"ENVIRONMENT", "PUBLISHED", "UNCHANGED", "DELETED", "EARLIER RELEASES", "DRAFTS", "GRAY RELEASES"}));
  for (const auto& [name, each] : environments)
    table.add(cells(name, each.published, each.unchanged, each.deleted, each.earlier_releases, each.drafts,
                    each.gray_releases));
  return reasons + (environments.empty()
                        ? ""
                        : table.to_text() + translated("other changes, such as to users, teams and access keys: {}\n",
                                                       other_changes));
}

boost::json::object MoveReport::json() const {
  boost::json::object counts;
  for (const auto& [name, each] : environments) {
    counts[name] = {{"published", each.published}, {"unchanged", each.unchanged},
                    {"deleted", each.deleted},     {"earlier_releases", each.earlier_releases},
                    {"drafts", each.drafts},       {"gray_releases", each.gray_releases}};
  }
  return {{"problems", reasons_json(problems)},
          {"notes", reasons_json(notes)},
          {"environments", std::move(counts)},
          {"other_changes", other_changes}};
}

bool MoveRun::stays_open(const MovedEnvironment& environment, const std::string& application) const {
  return !environment.old.access.at(application).needs_credential && plan.applications.at(application).anonymous_read;
}

Result<bool> MoveRun::bring(const std::string& name, const std::string& wanted, const std::string& here,
                            const std::function<Result<>()>& change) {
  if (here != wanted) {
    if (wanted.empty() && marks.value_of(name).empty()) return false;  // no move has brought it
    if (!options.force && marks.value_of(name) != mark_of(here)) {
      report.add_kept(name);
      return false;
    }
    TRY(const bool is_done, succeeded(name, change()));
    if (!is_done) return false;
    ++report.other_changes;
  }
  TRYV(marks.set(name, mark_of(wanted)));
  // At once: after an interruption, a change without its mark would be made again, although it was undone here.
  if (here != wanted) TRYV(marks.store());
  return true;
}

Result<bool> MoveRun::succeeded(const std::string& name, const Result<>& outcome) {
  if (outcome) return true;
  const Code code = outcome.error().code;
  if (code == Code::unavailable || code == Code::timeout || code == Code::unauthenticated)
    return fail(Error(outcome.error()).with_context(visible(name)));
  report.problems[translated_error(outcome.error())].insert(name);
  return false;
}

std::function<Result<>()> MoveRun::by(http::ClientRequest request) {
  return [this, sent = std::move(request)]() -> Result<> {
    TRYV(session.call(sent));
    return {};
  };
}

bool is_excluded(const importers::MovePlan& plan, const importers::Config& config) {
  return matches_any_pattern(config.source, plan.exclude) || matches_any_pattern(config.name, plan.exclude);
}

}  // namespace cc::cli
