#include "store/consensus/proposal_queue.h"

#include "base/check.h"
#include "base/error_json.h"
#include "base/text/text.h"
#include "store/consensus/errors.h"
#include "store/consensus/extract_if.h"
#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {
namespace {

// Large enough that one disk write serves many commands, small enough that the first command does not wait long.
constexpr std::size_t kMaxBatchProposals = 2048;
constexpr std::size_t kMaxBatchBytes = 1u << 20;

}  // namespace

bool is_definitely_not_applied(const Error& error) {
  return error_details(error)["changed"] == false;
}

Error to_unavailable_error(const Error& error) {
  return restore_error(Code::unavailable, error.reason, error.values, error.message);
}

Error with_outcome_details(Error error, bool in_doubt) {
  error.details = in_doubt ? "" : kNotAppliedDetails;
  return error;
}

bool ProposalQueue::enqueue(std::string_view command, SteadyTime now, SteadyTime deadline, bool from_peer, Proposal::ResponseCallback on_response) {
  std::optional<Error> rejection;
  if (command.size() > kMaxCommandBytes) {
    rejection =
        Error(errors::CommandTooLarge{.size = format_size(command.size()), .limit = format_size(kMaxCommandBytes)});
  } else {
    Entry entry = make_framed_entry(command);  // not under the lock
    const bool essential = accepts_essential_ && is_essential_(command);
    const std::lock_guard lock(mutex_);
    if (close_error_ && !(accepts_essential_ && essential)) {
      rejection = *close_error_;
    } else if (bytes_ + command.size() > max_bytes_) {
      rejection = Error(errors::TooManyUncommittedChanges{
          .waiting = format_size(bytes_), .size = format_size(command.size()), .limit = format_size(max_bytes_)});
    } else {
      const bool first = waiting_.empty();
      bytes_ += command.size();
      ++stats_.proposals;
      ++stats_.pending;
      waiting_.push_back({.bytes = command.size(),
                          .entry = std::move(entry),
                          .on_response = std::move(on_response),
                          .proposed_at = now,
                          .deadline = deadline,
                          .from_peer = from_peer,
                          .essential = essential});
      return first;
    }
  }
  record_failures(1);
  on_response(std::unexpected(with_outcome_details(*std::move(rejection), false)), 0);
  return false;
}

std::vector<Proposal> ProposalQueue::take_batch() {
  std::vector<Proposal> batch;
  std::size_t bytes = 0;
  const std::lock_guard lock(mutex_);
  while (!waiting_.empty() && batch.size() < kMaxBatchProposals) {
    Proposal& proposal = waiting_.front();
    if (!batch.empty() && bytes + proposal.entry.bytes.size() > kMaxBatchBytes) break;
    bytes += proposal.entry.bytes.size();
    batch.push_back(std::move(proposal));
    waiting_.pop_front();
  }
  return batch;
}

void ProposalQueue::requeue(std::vector<Proposal> batch) {
  const std::lock_guard lock(mutex_);
  waiting_.insert(waiting_.begin(), std::move_iterator(batch.begin()), std::move_iterator(batch.end()));
}

bool ProposalQueue::empty() const {
  const std::lock_guard lock(mutex_);
  return waiting_.empty();
}

void ProposalQueue::close(const Error& error) {
  const std::lock_guard lock(mutex_);
  close_error_ = error;
  accepts_essential_ = false;
}

void ProposalQueue::close_except_essential(const Error& error) {
  {
    const std::lock_guard lock(mutex_);
    close_error_ = error;
    accepts_essential_ = true;
  }
  reject_waiting(error, [](const Proposal& proposal) { return !proposal.essential; });
}

void ProposalQueue::open() {
  const std::lock_guard lock(mutex_);
  close_error_.reset();
  accepts_essential_ = false;
}

void ProposalQueue::release(std::size_t count, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  CHECK(count <= stats_.pending && bytes <= bytes_, count, stats_.pending, bytes, bytes_);
  stats_.pending -= count;
  bytes_ -= bytes;
}

void ProposalQueue::record_failures(std::uint64_t count) {
  const std::lock_guard lock(mutex_);
  stats_.failed += count;
}

void ProposalQueue::reject(std::vector<Proposal> batch, const Error& error) {
  std::uint64_t bytes = 0;
  for (const Proposal& proposal : batch)
    bytes += proposal.bytes;
  release(batch.size(), bytes);
  record_failures(batch.size());
  for (Proposal& proposal : batch)
    proposal.on_response(std::unexpected(with_outcome_details(error, proposal.in_doubt)), 0);
}

std::size_t ProposalQueue::reject_waiting(const Error& error, const std::function<bool(const Proposal&)>& predicate) {
  std::vector<Proposal> batch;
  {
    const std::lock_guard lock(mutex_);
    batch = extract_if(waiting_, predicate);
  }
  const std::size_t count = batch.size();
  reject(std::move(batch), error);
  return count;
}

ProposalQueue::Stats ProposalQueue::stats() const {
  const std::lock_guard lock(mutex_);
  return stats_;
}

}  // namespace cc::consensus
