#include "store/state/queries/queries.h"

#include <algorithm>

#include "store/state/apply/apply.h"
#include "store/state/queries/errors.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

// flush() cannot be cancelled: it is called repeatedly with this limit.
constexpr std::chrono::milliseconds kSearchTimeout = std::chrono::seconds(1);

}  // namespace

Queries::Queries(Path file, std::size_t connections, Flush flush)
    : impl_(std::make_shared<const Impl>(std::move(file), connections, std::move(flush))) {}
Queries::Queries(std::shared_ptr<const Impl> impl, Deadline until) : impl_(std::move(impl)), until_(std::move(until)) {}
Queries::~Queries() = default;

Result<> Queries::Impl::flushed(const Deadline& until) const {
  for (;;) {
    auto done = flush(std::min(until.left(), kSearchTimeout));
    if (done || done.error().code != Code::timeout) return done;
    if (until.passed()) {
      return fail(errors::StateNotWrittenInTime{});
    }
  }
}

Queries Queries::until(Deadline deadline) const {
  return {impl_, std::move(deadline)};
}

Result<std::string> Queries::check_command(std::string_view command) const {
  return query([&](Database& db) { return state::check_command(db, command); });
}

}  // namespace cc::state
