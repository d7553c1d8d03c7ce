// Names of threads, which top, perf and debuggers show. A new thread inherits the name of its creator, so each thread
// must set its own.
#pragma once

#include <cstddef>
#include <string_view>

namespace boost::asio {
class thread_pool;
}

namespace cc {

// Names the calling thread.
// requires: `name` starts with "cc-" and has at most 15 bytes, which is the limit of Linux
void set_thread_name(std::string_view name);

// Likewise for all threads of `pool`. Blocks until they have the name.
// requires: the pool has exactly `thread_count` threads, and no work yet
void set_pool_thread_names(boost::asio::thread_pool& pool, std::size_t thread_count, std::string_view name);

}  // namespace cc
