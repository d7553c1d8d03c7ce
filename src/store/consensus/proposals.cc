#include "store/consensus/proposals.h"

#include "base/check.h"
#include "base/error_json.h"
#include "base/text/text.h"
#include "store/consensus/errors.h"
#include "store/consensus/extract_if.h"
#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {
namespace {

// Large enough that one disk write serves many commands, small enough that the first command does not wait long.
constexpr std::size_t kMaxInABatch = 2048;
constexpr std::size_t kMaxBytesInABatch = 1u << 20;

}  // namespace

bool nothing_was_done(const Error& error) {
  return details_of(error)["changed"] == false;
}

Error unavailable_because(const Error& why) {
  return restore_error(Code::unavailable, why.reason, why.values, why.message);
}

Error with_outcome(Error why, bool in_doubt) {
  why.details = in_doubt ? "" : kNothingChanged;
  return why;
}

bool Proposals::add(std::string_view command, Mono now, Mono until, bool from_peer, Proposal::Answer answer) {
  std::optional<Error> refusal;
  if (command.size() > kLargestCommand) {
    refusal =
        Error(errors::CommandTooLarge{.size = format_size(command.size()), .limit = format_size(kLargestCommand)});
  } else {
    Entry entry = entry_of(command);  // not under the lock
    const bool essential = takes_essential_ && is_essential_(command);
    const std::lock_guard lock(mutex_);
    if (closed_ && !(takes_essential_ && essential)) {
      refusal = *closed_;
    } else if (bytes_ + command.size() > max_bytes_) {
      refusal = Error(errors::TooManyUncommittedChanges{
          .waiting = format_size(bytes_), .size = format_size(command.size()), .limit = format_size(max_bytes_)});
    } else {
      const bool first = waiting_.empty();
      bytes_ += command.size();
      ++counts_.proposals;
      ++counts_.pending;
      waiting_.push_back({.bytes = command.size(),
                          .entry = std::move(entry),
                          .answer = std::move(answer),
                          .since = now,
                          .until = until,
                          .from_peer = from_peer,
                          .essential = essential});
      return first;
    }
  }
  failed(1);
  answer(std::unexpected(with_outcome(*std::move(refusal), false)), 0);
  return false;
}

std::vector<Proposal> Proposals::take() {
  std::vector<Proposal> batch;
  std::size_t bytes = 0;
  const std::lock_guard lock(mutex_);
  while (!waiting_.empty() && batch.size() < kMaxInABatch) {
    Proposal& proposal = waiting_.front();
    if (!batch.empty() && bytes + proposal.entry.bytes.size() > kMaxBytesInABatch) break;
    bytes += proposal.entry.bytes.size();
    batch.push_back(std::move(proposal));
    waiting_.pop_front();
  }
  return batch;
}

void Proposals::put_back(std::vector<Proposal> taken) {
  const std::lock_guard lock(mutex_);
  waiting_.insert(waiting_.begin(), std::move_iterator(taken.begin()), std::move_iterator(taken.end()));
}

bool Proposals::empty() const {
  const std::lock_guard lock(mutex_);
  return waiting_.empty();
}

void Proposals::close(const Error& why) {
  const std::lock_guard lock(mutex_);
  closed_ = why;
  takes_essential_ = false;
}

void Proposals::close_except_essential(const Error& why) {
  {
    const std::lock_guard lock(mutex_);
    closed_ = why;
    takes_essential_ = true;
  }
  reject_waiting(why, [](const Proposal& each) { return !each.essential; });
}

void Proposals::open() {
  const std::lock_guard lock(mutex_);
  closed_.reset();
  takes_essential_ = false;
}

void Proposals::done(std::size_t count, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  CHECK(count <= counts_.pending && bytes <= bytes_, count, counts_.pending, bytes, bytes_);
  counts_.pending -= count;
  bytes_ -= bytes;
}

void Proposals::failed(std::uint64_t count) {
  const std::lock_guard lock(mutex_);
  counts_.failed += count;
}

void Proposals::reject(std::vector<Proposal> taken, const Error& why) {
  std::uint64_t bytes = 0;
  for (const Proposal& proposal : taken)
    bytes += proposal.bytes;
  done(taken.size(), bytes);
  failed(taken.size());
  for (Proposal& proposal : taken)
    proposal.answer(std::unexpected(with_outcome(why, proposal.in_doubt)), 0);
}

std::size_t Proposals::reject_waiting(const Error& why, const std::function<bool(const Proposal&)>& which) {
  std::vector<Proposal> taken;
  {
    const std::lock_guard lock(mutex_);
    taken = extract_if(waiting_, which);
  }
  const std::size_t count = taken.size();
  reject(std::move(taken), why);
  return count;
}

Proposals::Counts Proposals::counts() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

}  // namespace cc::consensus
