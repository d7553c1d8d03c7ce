// Internals shared by the files that implement Queries.
#pragma once

#include <utility>

#include "store/state/index/search_index_reader.h"
#include "store/state/queries/queries.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {

struct Queries::Impl {
  Impl(const Path& file, std::size_t max_connections, FlushCallback flush_callback)
      : connections(file, max_connections),
        index_connections(search_index_path(file), max_connections),
        flush(std::move(flush_callback)) {}

  Result<> wait_for_flush(const Deadline& deadline) const;

  mutable ReaderPool connections, index_connections;
  FlushCallback flush;
};

// Runs `query_fn(database)` in one read transaction that sees everything that was acknowledged before.
template <class QueryFn>
std::invoke_result_t<const QueryFn&, Database&> Queries::query(const QueryFn& query_fn) const {
  TRYV(impl_->wait_for_flush(deadline_));
  return query_committed(query_fn);
}

// Like query(), but does not flush first.
template <class QueryFn>
std::invoke_result_t<const QueryFn&, Database&> Queries::query_committed(const QueryFn& query_fn) const {
  return impl_->connections.query(deadline_, query_fn);
}

// Like query(), but calls `query_fn(database, index)`. If reading the index fails, calls it again without an index, so
// it must be safe to repeat.
template <class QueryFn>
std::invoke_result_t<const QueryFn&, Database&, const SearchIndexReader&> Queries::query_indexed(
    const QueryFn& query_fn) const {
  return query([&](Database& state) {
    bool has_index = false;
    try {
      const auto index = impl_->index_connections.acquire(deadline_);
      has_index = true;
      return query_fn(state, SearchIndexReader(*index, state));
    } catch (const SQLite::Exception&) {
      if (has_index) throw;
    } catch (const SearchIndexReadError&) {  // NOLINT(bugprone-empty-catch): its writer replaces a corrupt index
    }
    return query_fn(state, SearchIndexReader());
  });
}

}  // namespace cc::state
