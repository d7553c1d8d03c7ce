// Answers that are merged, encoded or compressed: each is made once, and shared by all clients and I/O threads.
//
//   CO_TRY(const ReleasePtr release, reveal(context, call, found));  // opens it: for each request
//   AnswerKey key("my form");
//   key.add(parameter).add_source(release.get());
//   CO_TRY(const AnswerPtr answer, co_await shared_answer(context, call.owner(), key, release->content.size(),
//                                                         [&]() -> Result<MadeAnswer> { return
//                                                         MadeAnswer{encode(*release)};
//                                                         }));
//
// Nothing is ever invalidated. A request first finds the releases that its caller may get now, and these are the key.
// So the only rule is: **the function that makes an answer uses nothing but what is in the key.** For responses of HTTP
// use api::shared_response(). See docs/decisions/0042-answers-are-made-once.md.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "server/identity/owner.h"
#include "server/service/answer_key.h"

namespace cc::service {

struct Context;

struct MadeAnswer {
  std::string bytes;
  bool compressed = false;
};
using AnswerPtr = std::shared_ptr<const MadeAnswer>;
// May run on a worker: it may refer to variables of the caller, but not to the view. Its errors are kept like answers.
using MakeAnswer = std::function<Result<MadeAnswer>()>;

// The answer with this key. If there is none, one request calls `make`, and the others with this key wait for it, on
// all threads. `work`: the estimated size of the answer; from kLargeResponse on, a worker makes it. `maker`: whose
// share of the workers and of the memory is used. timeout if the maker's other large answers take longer than a request
// may.
Task<Result<AnswerPtr>> shared_answer(Context& context, const identity::Owner& maker, const AnswerKey& key,
                                      std::uint64_t work, const MakeAnswer& make);
// A smaller content is encoded in less time than its answer is found. In bytes.
inline constexpr std::size_t kLargestUnshared = 512;
// Null unless shared_answer() would return an answer at once.
AnswerPtr find_answer(Context& context, const AnswerKey& key);

// One for a node. Thread-safe.
//
// When it is full, the maker with the most bytes loses an answer that was not used recently. So a caller who sends
// endless different requests replaces only its own answers.
class AnswerCache {
 public:
  struct Entry;

  // What one I/O thread has used, so that it finds an answer again without a lock.
  struct Reader {
    std::array<std::weak_ptr<Entry>, 4096> recent;  // by the hash of the name
    std::atomic<std::uint64_t> hits = 0;
  };

  struct Statistics {
    std::uint64_t hits = 0, misses = 0, evictions = 0;
    std::uint64_t bytes = 0, max_bytes = 0;
  };

  // 1/16 of the memory, and at most 256 MiB.
  static std::size_t default_size();
  // `max_bytes`: for all answers with their keys.
  explicit AnswerCache(std::size_t max_bytes = default_size());
  ~AnswerCache();

  Reader& add_reader();  // valid as long as the cache
  // A larger answer is shared only by the requests that wait while it is made.
  std::size_t largest() const;
  // Whether clients are still receiving more than `max_bytes` of answers that the cache no longer has. Further
  // responses must then be counted one by one.
  bool has_too_many_dropped() const;
  Statistics statistics() const;

 private:
  friend Task<Result<AnswerPtr>> shared_answer(Context&, const identity::Owner&, const AnswerKey&, std::uint64_t,
                                               const MakeAnswer&);
  friend AnswerPtr find_answer(Context&, const AnswerKey&);
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::service
