#include "server/service/configs/compare.h"

#include "server/api/native/routes.h"

namespace cc::api::native {

void add_compare_routes(Routes& routes) {
  routes.serve(contract::kCompare, service::compare);
}

}  // namespace cc::api::native
