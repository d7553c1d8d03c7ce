// Finds the status and the end of each response in received bytes, with little CPU time. For benchmarks; supports only
// responses with Content-Length, and 204 and 304.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace cc::bench {

class ReplyReader {
 public:
  // Calls on_reply(status) for each complete response. Returns false if the bytes are not HTTP or have no length; then
  // the connection cannot be used any more.
  template <class OnReply>
  bool feed(std::string_view bytes, const OnReply& on_reply) {
    while (!bytes.empty()) {
      if (!in_body_ && !consume_head(bytes)) return !failed_;
      const std::uint64_t taken = bytes.size() < body_remaining_ ? bytes.size() : body_remaining_;
      bytes.remove_prefix(taken);
      body_remaining_ -= taken;
      if (body_remaining_ > 0) return true;
      in_body_ = false;
      on_reply(status_);
    }
    return true;
  }

 private:
  // Removes the head from `bytes`; false if it is incomplete or invalid.
  bool consume_head(std::string_view& bytes);
  bool parse(std::string_view head);

  std::string partial_;  // the beginning of an incomplete head
  std::uint64_t body_remaining_ = 0;
  unsigned status_ = 0;
  bool in_body_ = false, failed_ = false;
};

}  // namespace cc::bench
