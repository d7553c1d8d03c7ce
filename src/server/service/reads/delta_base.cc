#include "server/service/reads/delta_base.h"

#include <chrono>
#include <string>

#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::chrono::seconds kBaseSearchTimeout{1};  // beyond this, sending the full content is faster

bool is_base(const DeltaBaseQuery& query, const ReleasePtr& release) {
  return release && !release->deleted && !release->is_secret && query.matches_client_content(*release);
}

}  // namespace

bool can_send_as_delta(const ServiceContext& services, const Release& release) {
  return !release.is_secret && !release.is_revealed && !is_secret(services, release.address);
}

ReleasePtr find_delta_base_in_view(const ServiceContext& services, const InstanceIdentity& instance,
                                   const DeltaBaseQuery& query) {
  const std::string address = query.address.to_string();
  for (const ReleasePtr& release : {services.view.find(address), services.view.find(address, instance),
                                    services.view.find_previous(address, instance)}) {
    if (is_base(query, release)) return release;
  }
  return nullptr;
}

// Not in the archive: no read waits for PostgreSQL.
ReleasePtr find_delta_base_in_history(const SharedDependencies& dependencies, const DeltaBaseQuery& query) {
  const state::Queries queries =
      dependencies.queries.with_deadline(Deadline(dependencies.clock, dependencies.clock.now() + kBaseSearchTimeout));
  const ReleasePtr release = queries.get_release(query.address, query.release_number).value_or(nullptr);
  return is_base(query, release) ? release : nullptr;
}

}  // namespace cc::service
