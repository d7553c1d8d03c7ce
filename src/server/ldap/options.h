// The settings ldap.*, as docs/reference/settings.md describes them.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "server/ldap/syntax.h"

namespace cc::ldap {

struct Options {
  std::vector<Server> servers{};
  bool active_directory = false;
  std::string base_dn{}, bind_dn{}, bind_password{}, ca_file{};
  bool allow_plaintext = false;
  // apply_defaults() fills in those that are empty. For Active Directory, `group_filter` stays empty, which selects
  // tokenGroups.
  std::string user_filter{}, name_attribute{}, id_attribute{}, display_name_attribute{}, group_base{}, group_filter{};
  std::chrono::milliseconds timeout{10'000};
};

Options apply_defaults(Options options);

}  // namespace cc::ldap
