#include "server/service/cluster/settled.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "server/service/context.h"

namespace cc::service {
namespace {

// The log ends each wait itself, unless its thread hangs.
constexpr std::chrono::seconds kLongestSettling{5};

// Null if `revision` is settled. Otherwise its timer ends when it is.
std::shared_ptr<Pending> pending_until_settled(Context& context, Revision revision) {
  if (revision <= settled_revision(context)) return nullptr;
  const auto later = std::ranges::lower_bound(context.unsettled, revision, {}, &UnsettledChange::before);
  UnsettledChange& change = *std::prev(later);
  if (change.waiting) return change.waiting;
  change.waiting = std::make_shared<Pending>(context.io, kLongestSettling);
  context.log.when_settled(change.index, [&inbox = *context.answers, to = change.waiting]() mutable {
    inbox.put({.to = std::move(to), .answer = std::string()});
  });
  return change.waiting;
}

}  // namespace

void note_unsettled_change(Context& context) {
  settled_revision(context);  // drops those that are settled
  const consensus::Index index = context.log.delivered();
  if (index > context.log.settled())
    context.unsettled.push_back({.before = context.view.revision(), .index = index, .waiting = nullptr});
}

Revision settled_revision(Context& context) {
  UnsettledChanges& changes = context.unsettled;
  if (changes.empty()) return context.view.revision();
  // A wait that has ended counts, too: the log's index goes back when a node returns that is a little behind.
  const auto is_over = [settled = context.log.settled()](const UnsettledChange& change) {
    const auto& wait = change.waiting;
    return change.index <= settled || (wait && (wait->answer || wait->timer.expiry() <= Mono::clock::now()));
  };
  changes.erase(changes.begin(), std::find_if(changes.rbegin(), changes.rend(), is_over).base());
  return changes.empty() ? context.view.revision() : changes.front().before;
}

bool is_all_settled(Context& context) {
  return settled_revision(context) == context.view.revision();
}

Task<> await_settled(Context& context, Revision revision) {
  if (const auto pending = pending_until_settled(context, revision))
    co_await pending->timer.async_wait(asio::as_tuple(asio::deferred));
}

void when_settled(Context& context, Revision revision, std::function<void()> then) {
  const auto pending = pending_until_settled(context, revision);
  if (!pending) return asio::post(context.io, std::move(then));
  pending->timer.async_wait([then = std::move(then)](const boost::system::error_code&) { then(); });
}

Task<> await_settled_configs(Context& context, std::vector<view::Interest> read) {
  static const InstanceIdentity kAnyInstance{.sees = InstanceIdentity::Sees::any};
  const Revision settled = settled_revision(context), newest = context.view.revision();
  for (view::Interest& interest : read)
    interest.after = settled;
  const auto oldest = context.view.oldest_change(read, {}, kAnyInstance);
  return await_settled(context, oldest.found || oldest.revision < newest ? newest : settled);
}

Task<> await_settled_config(Context& context, const ConfigKey& key) {
  return await_settled_configs(context, {{.text = key.to_string()}});
}

Task<> await_settled_applications(Context& context, std::string_view environment,
                                  std::span<const std::string> applications) {
  const auto all_of = [&](std::string_view application) {
    return view::Interest{.text = fmt::format("{}/{}/", environment, application), .prefix = true};
  };
  std::vector<view::Interest> read{all_of(context.directory->policy().shared_application)};
  std::ranges::transform(applications, std::back_inserter(read), all_of);
  return await_settled_configs(context, std::move(read));
}

}  // namespace cc::service
