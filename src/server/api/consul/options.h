// The settings of Consul's KV API.
#pragma once

namespace cc::api::consul {

struct Options {
  bool allow_empty_values = false;  // an empty value may replace another, also without ?empty=true
};

}  // namespace cc::api::consul
