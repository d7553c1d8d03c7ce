// Maps the names that clients of Nacos use to configs.
#pragma once

#include <string>

#include "base/result.h"
#include "model/types.h"
#include "server/service/cluster/instance_record.h"
#include "server/service/context.h"

namespace cc::api::nacos {

// The address as sent by a client. Responses repeat each part unchanged: "" and "public" are the same namespace, but
// clients compare texts.
struct Address {
  std::string tenant;  // the namespace
  std::string group, data_id;
  auto operator<=>(const Address&) const = default;

  service::SentNames names() const { return {.tenant = tenant, .group = group, .data_id = data_id}; }
};

// Applies the current mappings of an I/O thread (model/name_mappings.h), which may change while a request waits.
class NameMapping {
 public:
  // `context` must outlive it.
  explicit NameMapping(const service::Context& context) : context_(context) {}

  // invalid_argument for a missing name, or one with characters that Nacos forbids.
  Result<ConfigKey> key_of(const Address& address) const;

 private:
  const service::Context& context_;
};

}  // namespace cc::api::nacos
