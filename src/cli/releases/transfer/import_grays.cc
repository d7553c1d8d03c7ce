#include "cli/releases/transfer/import_grays.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "cli/translated.h"
#include "contract/gray/gray.h"

namespace cc::cli {
namespace {

constexpr auto kImportedGrayComment = "imported gray release";

// The name of the gray release follows. The value is "DIGEST@REVISION".
std::string gray_marks_of(const ConfigKey& key) {
  return fmt::format("gray/{}//", key.to_string());
}

void tell_of_gray(const std::string& line) {
  fmt::print(stderr, "{}\n", visible(line));
}

}  // namespace

Result<GrayImport> GrayImport::begin(Session& session, ImportMarks& marks, const std::string& environment, bool force) {
  TRY(const auto all, session.call(contract::kListGrayReleases, {.prefix = environment + "/"}));
  GrayImport grays(session, marks, force);
  for (const GrayRelease& each : all.items)
    grays.running_[each.key].emplace(each.name, each);
  return grays;
}

Result<> GrayImport::follow(const ConfigKey& key, const std::vector<importers::Gray>& wanted, bool is_secret) {
  const auto has_ended = [&](const std::string& name) {
    return std::ranges::find(wanted, name, &importers::Gray::name) == wanted.end();
  };
  auto& running = running_[key.to_string()];
  for (const auto& [name, gray] : std::map(running)) {
    if (has_ended(name) && gray.comment == kImportedGrayComment &&
        !has_changed_here(gray_marks_of(key) + name, gray.revision)) {
      TRYV(abandon(key, gray));
      running.erase(name);
    }
  }
  for (const auto& [name, value] : marks_.below(gray_marks_of(key))) {
    if (has_ended(name) && !running.contains(name)) TRYV(marks_.set(gray_marks_of(key) + name, ""));
  }
  for (const importers::Gray& each : wanted)
    TRYV(put(key, each, is_secret));
  return {};
}

bool GrayImport::has_changed_here(const std::string& mark, Revision now) const {
  const std::string last = marks_.value_of(mark);
  return !force_ && !last.empty() && !last.ends_with(fmt::format("@{}", now));
}

Result<> GrayImport::put(const ConfigKey& key, const importers::Gray& gray, bool is_secret) {
  const std::string config = key.to_string(), mark = gray_marks_of(key) + gray.name;
  const auto& running = running_[config];
  const auto here = running.find(gray.name);
  const Revision now = here == running.end() ? 0 : here->second.revision;
  if (has_changed_here(mark, now)) {
    tell_of_gray(translated("{}: the gray release {} was changed or ended here, and is left as is", config, gray.name));
    return {};
  }
  if (now != 0 && here->second.comment != kImportedGrayComment)
    return fail(Code::conflict,
                translated("a gray release {} was started here: promote or abandon it first", gray.name));
  // The digest of a secret would confirm a guess, so a secret is sent each time.
  const std::string digest =
      is_secret ? "" : sha256_hex(fmt::format("{}{}{}", gray.addresses, gray.labels, gray.content));
  if (!is_secret && marks_.value_of(mark) == fmt::format("{}@{}", digest, now)) return {};
  if (session_.dry_run) {
    tell_of_gray(translated("{}: would start the gray release {}", config, gray.name));
    return {};
  }
  TRY(const auto saved,
      session_.call(
          contract::kPutGrayRelease,
          {.gray = {key, gray.name},
           .precondition = contract::expecting(now),
           .content = gray.content,
           .comment = kImportedGrayComment,
           .targeting = {.percent = contract::Percent{kSlots}, .labels = gray.labels, .addresses = gray.addresses},
           .may_be_empty = true}));
  ++changes_;
  tell_of_gray(translated("{}: the gray release {} is running", config, gray.name));
  TRYV(marks_.set(mark, fmt::format("{}@{}", digest, saved.revision)));
  return marks_.store();
}

Result<> GrayImport::abandon(const ConfigKey& key, const GrayRelease& gray) {
  if (session_.dry_run) {
    tell_of_gray(
        translated("{}: would abandon the gray release {}, which has ended on the old server", gray.key, gray.name));
    return {};
  }
  TRYV(session_.call(contract::kAbandonGrayRelease,
                     {.gray = {key, gray.name}, .if_match = contract::expecting(gray.revision).if_match}));
  ++changes_;
  tell_of_gray(translated("{}: abandoned the gray release {}, which has ended on the old server", gray.key, gray.name));
  return {};
}

Result<> import_grays(Session& session, const std::string& product, const std::string& environment,
                      const std::vector<importers::Config>& configs, const contract::Imported& outcome, bool force) {
  if (std::ranges::none_of(configs, [](const importers::Config& each) { return each.grays.has_value(); })) return {};
  ImportMarks marks(session, product);
  if (Result<> loaded = marks.load(); !loaded && loaded.error().code != Code::permission_denied) return loaded;
  TRY(GrayImport grays, GrayImport::begin(session, marks, environment, force));
  std::set<std::string> imported;
  for (const contract::ImportedConfig& each : outcome.published)
    imported.insert(each.key);
  Result<> result;
  for (const importers::Config& each : configs) {
    const ConfigKey key{environment, each.application, each.cluster, each.name};
    if (!each.grays || !imported.contains(key.to_string())) continue;
    if (Result<> done = grays.follow(key, *each.grays, each.secret); !done && result) {
      result = fail(std::move(done).error().with_context(
          translated("the configs were imported, but not the gray release of {}", key.to_string())));
    }
  }
  TRYV(marks.store());
  return result;
}

}  // namespace cc::cli
