// Shared by the queries.
#pragma once

#include <utility>

#include "store/state/queries/queries.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {

struct Queries::Impl {
  Impl(Path file, std::size_t limit, Flush settle_) : connections(std::move(file), limit), flush(std::move(settle_)) {}

  Result<> flushed(const Deadline& until) const;

  mutable ReaderPool connections;
  Flush flush;
};

// Runs `question(database)` in one read transaction that sees everything that was acknowledged before.
template <class Question>
std::invoke_result_t<const Question&, Database&> Queries::query(const Question& question) const {
  TRYV(impl_->flushed(until_));
  return query_committed(question);
}

template <class Question>
std::invoke_result_t<const Question&, Database&> Queries::query_committed(const Question& question) const {
  return guarded(impl_->connections.file(), [&] {
    const auto lease = impl_->connections.take(until_);
    return question(*lease);
  });
}

}  // namespace cc::state
