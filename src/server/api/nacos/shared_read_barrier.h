// Checks whether this node has everything that was acknowledged when a client connected. Only then is its view at least
// as new as the data that the client has seen at other nodes, and it stays so. One query to the leader serves all
// clients that connected before it.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "server/service/context.h"

namespace cc::api::nacos {

class SharedReadBarrier {
 public:
  explicit SharedReadBarrier(service::Context& context) : context_(context), ended_(context.io, Mono::max()) {}

  bool has_all(Mono since) const { return since <= reached_ || context_.group->alone(); }
  // False when no leader has answered in time. `session` is the caller's.
  Task<bool> await_all(service::SessionPtr session, Mono since);

 private:
  service::Context& context_;
  Mono reached_{}, failed_{};  // start of the last successful query, and of the last failed one
  bool is_asking_ = false;
  asio::steady_timer ended_;  // cancelled when a query ends
};

}  // namespace cc::api::nacos
