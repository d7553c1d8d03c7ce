#include "cli/releases/transfer/import_betas.h"

#include <map>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/address.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/gray/gray.h"

namespace cc::cli {
namespace {

constexpr auto kBetaName = "beta", kBetaComment = "beta release imported from Nacos";

// The keys that have a gray release with the name beta, and whether an import has started it.
Result<std::map<std::string, bool>> running_betas(Session& session, const std::string& environment) {
  TRY(const auto all, session.call(contract::kListGrayReleases, {.prefix = environment + "/"}));
  std::map<std::string, bool> keys;
  for (const GrayRelease& each : all.items)
    if (each.name == kBetaName) keys.emplace(each.key, each.comment == kBetaComment);
  return keys;
}

Result<> start_beta(Session& session, const std::string& key, const importers::Beta& beta) {
  const std::string addresses = visible(fmt::format("{}", fmt::join(beta.addresses, ", ")));
  if (session.dry_run) {
    fmt::print(stderr, "{}\n", translated("{}: would start the gray release beta for {}", key, addresses));
    return {};
  }
  TRY(const ConfigKey config, parse_key(key));
  TRYV(session.call(contract::kPutGrayRelease,
                    {.gray = {config, kBetaName},
                     .content = beta.content,
                     .comment = kBetaComment,
                     .targeting = {.percent = contract::Percent{kSlots}, .addresses = beta.addresses}}));
  fmt::print(stderr, "{}\n", translated("{}: the gray release beta runs for {}", key, addresses));
  return {};
}

Result<> end_beta(Session& session, const std::string& key) {
  if (session.dry_run) {
    fmt::print(stderr, "{}\n", translated("{}: would abandon the gray release beta, which has ended in Nacos", key));
    return {};
  }
  TRY(const ConfigKey config, parse_key(key));
  TRYV(session.call(contract::kAbandonGrayRelease, {.gray = {config, kBetaName}}));
  fmt::print(stderr, "{}\n", translated("{}: abandoned the gray release beta, which has ended in Nacos", key));
  return {};
}

}  // namespace

Result<> import_betas(Session& session, const std::string& environment, const Betas& betas,
                      const contract::Imported& outcome) {
  TRY(const auto running, running_betas(session, environment));
  Result<> result;
  for (const contract::ImportedConfig& each : outcome.published) {
    const std::string& key = each.key;
    const auto beta = betas.find(key.substr(environment.size() + 1));
    const auto here = running.find(key);
    const bool was_started_here = here != running.end() && !here->second;
    if (beta == betas.end() && (here == running.end() || was_started_here)) continue;
    Result<> done;
    if (was_started_here) {
      done = fail(Code::conflict, translated("a gray release beta was started here: promote or abandon it first"));
    } else {
      done = beta == betas.end() ? end_beta(session, key) : start_beta(session, key, beta->second);
    }
    if (!done && result) {
      result = fail(std::move(done).error().with_context(
          translated("the configs were imported, but not the beta release of {}", key)));
    }
  }
  return result;
}

}  // namespace cc::cli
