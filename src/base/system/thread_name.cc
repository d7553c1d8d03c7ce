#include "base/system/thread_name.h"

#include <pthread.h>

#include <latch>
#include <memory>
#include <string>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "base/check.h"

namespace cc {

void set_thread_name(std::string_view name) {
  constexpr std::size_t kMaxThreadNameBytes = 15;
  CHECK(name.starts_with("cc-") && name.size() <= kMaxThreadNameBytes, name);
  ::pthread_setname_np(::pthread_self(), std::string(name).c_str());
}

void set_pool_thread_names(boost::asio::thread_pool& pool, std::size_t thread_count, std::string_view name) {
  // Each job waits for the others, so that no thread takes two. They share the latch, because they can wake after this
  // function has returned.
  const auto all_named = std::make_shared<std::latch>(static_cast<std::ptrdiff_t>(thread_count));
  for (std::size_t i = 0; i < thread_count; ++i) {
    boost::asio::post(pool, [all_named, name] {
      set_thread_name(name);
      all_named->arrive_and_wait();
    });
  }
  all_named->wait();
}

}  // namespace cc
