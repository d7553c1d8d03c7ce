#include "server/service/instances/unused_keys.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "documents/keys/flat_keys.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/run_on_worker.h"

namespace cc::service {

Task<Result<contract::UnusedKeysResponse>> list_unused_keys(ServiceContext& services, const RequestContext& ctx,
                                                            std::string prefix) {
  constexpr std::size_t kMaxItems = 10'000;
  CO_TRY(const UnusedKeyReports reports, co_await collect_unused_key_reports(services, ctx, std::move(prefix)));
  contract::UnusedKeysResponse response{.is_incomplete = reports.is_incomplete()};
  std::vector<ReleasePtr> releases;
  for (const auto& [address, counts] : reports.by_address) {
    ReleasePtr release = services.view.find(address);
    if (!release || release->deleted || release->is_secret || release->load_error || !can_flatten(release->format))
      continue;
    if (counts.contains(std::nullopt)) {
      response.unknown_configs.push_back(address);
    } else if (!counts.begin()->first->empty()) {
      releases.push_back(std::move(release));
    }
  }
  const auto add_keys = [&](const Deadline& deadline) -> Result<> {
    for (const ReleasePtr& release : releases) {
      TRYV(check_deadline(deadline));
      const auto& counts = reports.by_address.at(release->address_text);
      std::uint64_t instances = 0;
      for (const std::uint64_t count : counts | std::views::values)
        instances += count;
      std::set<std::string> keys;
      for (const auto& document :
           flatten_config(release->format, content_unless_secret(*release)).value_or(FlatDocuments())) {
        for (const FlatKeyValue& entry : document.keys) {
          if (std::ranges::all_of(counts | std::views::keys,
                                  [&](const auto& hashes) { return covers_key(*hashes, entry.key); }))
            keys.insert(entry.key);
        }
      }
      const std::size_t room = kMaxItems - response.items.size();
      if (keys.size() > room) response.is_incomplete = true;
      for (const std::string& key : keys | std::views::take(room))
        response.items.push_back({release->address_text, key, instances});
    }
    return {};
  };
  CO_TRYV(co_await run_on_worker(services, ctx, WorkKind::parse, add_keys));
  co_return response;
}

}  // namespace cc::service
