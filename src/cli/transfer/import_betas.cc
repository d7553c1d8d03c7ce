#include "cli/transfer/import_betas.h"

#include <map>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/address.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

constexpr auto kBetaName = "beta", kBetaComment = "beta release imported from Nacos";

Result<std::string> beta_path(const std::string& key) {
  TRY(const ConfigKey parsed, parse_key(key));
  return with_query(path_of("/v1/gray", parsed), {{"gray", kBetaName}});
}

// The keys that have a gray release with the name beta, and whether an import has started it.
Result<std::map<std::string, bool>> running_betas(Session& session, const std::string& environment) {
  TRY(const boost::json::value all, session.get_json(with_query("/v1/gray", {{"prefix", environment + "/"}})));
  std::map<std::string, bool> keys;
  for (const boost::json::value& each : all.at("items").as_array()) {
    if (member_text(each, "name") == kBetaName)
      keys.emplace(member_text(each, "key"), member_text(each, "comment") == kBetaComment);
  }
  return keys;
}

Result<> start_beta(Session& session, const std::string& key, const importers::Beta& beta) {
  const std::string addresses = visible(fmt::format("{}", fmt::join(beta.addresses, ", ")));
  if (session.dry_run) {
    fmt::print(stderr, "{}\n", translated("{}: would start the gray release beta for {}", key, addresses));
    return {};
  }
  TRY(const std::string path, beta_path(key));
  TRYV(session.send_json("PUT", path,
                         {{"content", beta.content},
                          {"addresses", boost::json::value_from(beta.addresses)},
                          {"percent", 100},
                          {"comment", kBetaComment}}));
  fmt::print(stderr, "{}\n", translated("{}: the gray release beta runs for {}", key, addresses));
  return {};
}

Result<> end_beta(Session& session, const std::string& key) {
  if (session.dry_run) {
    fmt::print(stderr, "{}\n", translated("{}: would abandon the gray release beta, which has ended in Nacos", key));
    return {};
  }
  TRY(std::string path, beta_path(key));
  TRYV(session.call({.method = "DELETE", .target = std::move(path)}));
  fmt::print(stderr, "{}\n", translated("{}: abandoned the gray release beta, which has ended in Nacos", key));
  return {};
}

}  // namespace

Result<> import_betas(Session& session, const std::string& environment, const Betas& betas,
                      const boost::json::value& outcome) {
  TRY(const auto running, running_betas(session, environment));
  Result<> result;
  for (const boost::json::value& each : outcome.at("published").as_array()) {
    const std::string key = member_text(each, "key");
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
