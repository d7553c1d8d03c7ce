#include "server/service/configs/base_release.h"

#include <chrono>
#include <string>

#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::chrono::seconds kLongestBaseSearch{1};  // then the whole content is the faster answer

bool is_base(const WantedBase& wanted, const ReleasePtr& release) {
  return release && !release->deleted && !release->secret && wanted.matches(*release);
}

}  // namespace

bool allows_difference(const Context& context, const Release& release) {
  return !release.secret && !release.shows_values && !is_secret(context, release.key);
}

ReleasePtr find_base_in_view(const Context& context, const InstanceIdentity& who, const WantedBase& wanted) {
  const std::string key = wanted.key.to_string();
  for (const ReleasePtr& release :
       {context.view.find(key), context.view.find(key, who), context.view.find_replaced(key, who)}) {
    if (is_base(wanted, release)) return release;
  }
  return nullptr;
}

// Not in the archive: no read waits for PostgreSQL.
ReleasePtr find_base_in_history(const SharedParts& node, const WantedBase& wanted) {
  const state::Queries queries = node.queries.until(Deadline(node.clock, node.clock.now() + kLongestBaseSearch));
  const ReleasePtr release = queries.release(wanted.key, wanted.version).value_or(nullptr);
  return is_base(wanted, release) ? release : nullptr;
}

}  // namespace cc::service
