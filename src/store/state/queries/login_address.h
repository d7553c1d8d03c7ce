// An address from which a user has logged in.
#pragma once

#include <string>

namespace cc::state {

struct LoginAddress {
  std::string user, address;
};

}  // namespace cc::state
