// An IP address from which a user has logged in.
#pragma once

#include <string>

namespace cc::state {

struct LoginRecord {
  std::string user, client_ip;
};

}  // namespace cc::state
