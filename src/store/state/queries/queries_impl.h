// Shared by the queries.
#pragma once

#include <utility>

#include "store/state/index/index_reader.h"
#include "store/state/queries/queries.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {

struct Queries::Impl {
  Impl(const Path& file, std::size_t limit, Flush settle_)
      : connections(file, limit), index_connections(index_file_of(file), limit), flush(std::move(settle_)) {}

  Result<> flushed(const Deadline& until) const;

  mutable ReaderPool connections, index_connections;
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

// Like query(), for `question(database, index)`. It is called once more if the index fails.
template <class Question>
std::invoke_result_t<const Question&, Database&, const IndexReader&> Queries::query_indexed(
    const Question& question) const {
  TRYV(impl_->flushed(until_));
  return guarded(impl_->connections.file(), [&] {
    const auto state = impl_->connections.take(until_);
    bool has_index = false;
    try {
      const auto index = impl_->index_connections.take(until_);
      has_index = true;
      return question(*state, IndexReader(*index, *state));
    } catch (const SQLite::Exception&) {
      if (has_index) throw;
    } catch (const IndexFailure&) {  // NOLINT(bugprone-empty-catch): its writer replaces a damaged index
    }
    return question(*state, IndexReader());
  });
}

}  // namespace cc::state
