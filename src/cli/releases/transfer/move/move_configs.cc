#include "cli/releases/transfer/move/move_configs.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "cli/address.h"
#include "cli/releases/transfer/import_grays.h"
#include "cli/releases/transfer/import_request.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/configs/drafts.h"
#include "contract/places/applications.h"
#include "net/http/errors.h"

namespace cc::cli {
namespace {

// Of one revision.
constexpr std::size_t kReleasesInBatch = 2000, kBytesInBatch = 4u << 20;

bool fits_one_revision(std::span<const importers::Config> configs) {
  std::size_t releases = 0, bytes = 0;
  for (const importers::Config& config : configs) {
    releases += config.earlier.size();
    bytes += config.content.size();
    for (const SourceRelease& each : config.earlier)
      bytes += each.content.size();
  }
  return releases <= kReleasesInBatch && bytes <= kBytesInBatch;
}

class ConfigMove {
 public:
  ConfigMove(MoveRun& run, const MovedEnvironment& environment, GrayImport grays)
      : run_(run),
        environment_(environment),
        counts_(run.report.environments[environment.name]),
        grays_(std::move(grays)),
        options_(run.options),
        in_source_(environment.listed) {
    options_.migration_source = environment.old.source;
    options_.is_part_of_move = true;
  }

  Result<> move_all() {
    TRYV(move_clusters());
    TRY(const auto drafts, run_.session.list(contract::kListDrafts, {{environment_.name}}));
    for (const Draft& each : drafts)
      drafts_.emplace(each.key, each);
    TRYV(move_batches());
    TRYV(prune());
    counts_.gray_releases = grays_.changes();
    return {};
  }

 private:
  // Also the empty ones, which pipelines expect.
  Result<> move_clusters() {
    TRY(const auto listed, run_.session.list(contract::kListClusters, {.environment = environment_.name}));
    std::set<std::pair<std::string, std::string>> here;
    for (const Cluster& each : listed)
      here.emplace(each.application, each.name);
    for (const importers::ApolloApplication& application : environment_.old.apollo_applications) {
      for (const auto& [name, description] : application.clusters) {
        if (name == importers::kDefaultCluster || !run_.applications.contains(application.id)) continue;
        TRY(const bool exists,
            run_.create(fmt::format("cluster/{}/{}/{}", environment_.name, application.id, name),
                        here.contains({application.id, name}),
                        run_.by(contract::kPutCluster, {{environment_.name, application.id, name}, description})));
        if (!exists) missing_clusters_.emplace(application.id, name);
      }
    }
    return {};
  }

  Result<> move_batches() {
    const std::span<const importers::Config> all = environment_.old.configs;
    Progress progress(translated("{}: configs", environment_.name), all.size());
    for (std::size_t first = 0; first < all.size(); first += kConfigsInBatch) {
      const auto part = all.subspan(first, std::min(kConfigsInBatch, all.size() - first));
      TRYV(move_batch({part.begin(), part.end()}));
      progress.advance(part.size());
    }
    return {};
  }

  Result<> move_batch(std::vector<importers::Config> batch) {
    std::erase_if(batch, [&](const importers::Config& each) {
      return !run_.applications.contains(each.application) ||
             missing_clusters_.contains({each.application, each.cluster});
    });
    TRYV(environment_.old.read(batch, [&](const importers::Config& each) {
      const auto here = environment_.md5s.find(address_of(each));
      return here == environment_.md5s.end() || here->second != md5_hex(each.content);
    }));
    const auto unreleased = std::ranges::partition(batch, &importers::Config::is_released);
    const std::span released(batch.begin(), unreleased.begin());
    for (importers::Config& each : released) {
      // Clients without a credential get no secret config, and only they can decrypt this one.
      if (!each.encrypted_data_key.empty() && run_.stays_open(environment_, each.application)) each.secret = false;
      std::vector<ErrorValue> why;
      importers::use_text_if_invalid(each, why);
      if (!why.empty())
        run_.report.notes[translated("treated as text because they are invalid in their format")].insert(
            address_of(each));
    }
    for (const importers::Config& each : unreleased)
      in_source_.erase(address_of(each));
    TRYV(publish(released));
    for (const importers::Config& each : batch)
      TRYV(move_unpublished(each));
    return run_.marks.store();
  }

  // Halves what is too large or is refused, until the config that causes it is alone.
  Result<> publish(std::span<importers::Config> configs) {
    if (configs.empty()) return {};
    if (configs.size() == 1 || fits_one_revision(configs)) {
      Tree tree;
      for (const importers::Config& each : configs)
        add_to_tree(each, tree);
      Result<> sent = send(std::move(tree));
      if (sent || (sent.error().code != Code::invalid_argument && !is_too_large(sent.error()))) return sent;
      if (configs.size() == 1) return publish_less(configs.front(), sent.error());
    }
    TRYV(publish(configs.first(configs.size() / 2)));
    return publish(configs.subspan(configs.size() / 2));
  }

  Result<> publish_less(importers::Config& config, const Error& refusal) {
    // The limit of a proxy can be raised, and a history cannot be added later.
    if (config.earlier.empty() || !is_too_large(refusal) || refusal.is<errors::ProxyRefusesSize>()) {
      run_.report.problems[translated_error(refusal)].insert(address_of(config));
      return {};
    }
    config.earlier.erase(config.earlier.begin(), config.earlier.end() - (std::ssize(config.earlier) / 2));
    note_shorter_history(address_of(config));
    return publish({&config, 1});
  }

  void note_shorter_history(const std::string& where) {
    run_.report.notes[translated("some earlier releases are not migrated, such as those that are too large")].insert(
        where);
  }

  Result<> send(Tree tree) {
    TRY(const ImportOutcome outcome, send_tree(run_.session, options_, environment_.name, "", std::move(tree)));
    MoveReport& report = run_.report;
    for (const contract::ImportedConfig& each : outcome.published) {
      ++(each.unchanged ? counts_.unchanged : counts_.published);
      arrived_.insert(each.key);
      if (!each.unchanged && !each.plain_secrets.empty())
        report.notes[translated("these have passwords in clear text; to list them: config-center secret find")].insert(
            each.key);
    }
    counts_.deleted += outcome.deleted.size();
    counts_.earlier_releases += outcome.earlier_releases;
    if (outcome.history_left_out > 0) note_shorter_history(environment_.name);
    for (const std::string& key : outcome.kept.value_or(std::vector<std::string>()))
      report.add_kept(key);
    for (const contract::ImportConflict& each : outcome.conflicts) {
      report
          .problems[translated("these have changed on both sides, or have a different origin here. Make them match, "
                               "add them to `exclude`, or overwrite all changes with --force")]
          .insert(each.key);
    }
    for (const std::string& source : outcome.other_sources)
      report
          .notes[translated("this environment also has configs from {}: clients get the configs from all sources",
                            source)]
          .insert(environment_.name);
    return {};
  }

  // A draft or a gray release is based on the old server's content. Beside another content, it can only end.
  Result<> move_unpublished(const importers::Config& config) {
    const ConfigKey key = environment_.key_of(config);
    const std::string address = key.to_string();
    for (const Error& why : config.left_behind)
      run_.report.problems[translated_error(why)].insert(address);
    const bool is_equal = config.is_released ? arrived_.contains(address) : !environment_.md5s.contains(address);
    if (config.grays && (is_equal || config.grays->empty()))
      TRYV(run_.succeeded(address, grays_.follow(key, *config.grays, config.secret)));
    return is_equal || !config.draft ? move_draft(key, config) : Result<>();
  }

  Result<> move_draft(const ConfigKey& key, const importers::Config& config) {
    const auto found = drafts_.find(key.to_string());
    const Draft here = found == drafts_.end() ? Draft() : found->second;
    const contract::Precondition unchanged = contract::expecting(here.revision);
    TRYV(
        run_.bring("draft/" + key.to_string(), config.draft ? md5_hex(*config.draft) : "", here.md5, [&]() -> Result<> {
          if (!config.draft)
            return run_.by(contract::kDiscardDraft, {.key = key, .force = true, .if_match = unchanged.if_match})();
          TRYV(run_.session.call(
              contract::kSaveDraft,
              {.key = key, .content = *config.draft, .may_be_empty = true, .force = true, .precondition = unchanged}));
          ++counts_.drafts;
          return {};
        }));
    return {};
  }

  // Only with --prune, because a wrong address of the old server looks the same.
  Result<> prune() {
    std::vector<std::string> gone;
    for (const auto& [address, each] : environment_.imported) {
      if (!each.deleted && !each.changed_here && !in_source_.contains(address) &&
          is_same_source(each.source, environment_.old.source))
        gone.push_back(address);
    }
    if (gone.empty()) return {};
    if (!options_.prune) {
      run_.report
          .problems[translated(
              "these were deleted on the old server, or have a different address now; to delete them here: --prune")]
          .insert(gone.begin(), gone.end());
      return {};
    }
    for (const std::string& address : gone)
      fmt::print(stderr, "{}", translated("to be deleted: {}\n", visible(address)));
    TRYV(run_.session.confirm(translated_plural(gone.size(), "delete {} config that is not in {}",
                                                "delete {} configs that are not in {}", gone.size(),
                                                visible(environment_.old.source))));
    Tree tree;
    for (const std::string& address : gone) {
      TRY(const ConfigKey key, parse_key(address));
      TRYV(grays_.follow(key, {}, false));
      tree.listing.configs[address.substr(environment_.name.size() + 1)].removed = true;
      if (tree.listing.configs.size() == kConfigsInBatch || address == gone.back()) TRYV(send(std::exchange(tree, {})));
    }
    return {};
  }

  std::string address_of(const importers::Config& config) const { return environment_.key_of(config).to_string(); }

  MoveRun& run_;
  const MovedEnvironment& environment_;
  MoveReport::Counts& counts_;
  GrayImport grays_;
  ImportOptions options_;
  std::set<std::string> in_source_;                                 // addresses
  std::set<std::string> arrived_;                                   // the addresses that have the old server's content
  std::set<std::pair<std::string, std::string>> missing_clusters_;  // with their applications
  std::map<std::string, Draft> drafts_;
};

}  // namespace

Result<> move_configs(MoveRun& run, const MovedEnvironment& environment) {
  TRY(GrayImport grays, GrayImport::begin(run.session, run.marks, environment.name, run.options.force));
  return ConfigMove(run, environment, std::move(grays)).move_all();
}

}  // namespace cc::cli
