#include "store/consensus/proposal_queue.h"

#include "base/check.h"
#include "base/error_json.h"
#include "base/mutex.h"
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
  return parse_error_details(error)["changed"] == false;
}

Error to_unavailable_error(const Error& error) {
  return error_from_fields(Code::unavailable, error.reason, error.values, error.message);
}

Error annotate_proposal_error(Error error, bool outcome_unknown) {
  error.details_json = outcome_unknown ? "" : kNotAppliedErrorDetails;
  return error;
}

bool ProposalQueue::enqueue(std::string_view command, SteadyTime now, SteadyTime deadline, bool from_peer,
                            Proposal::ResponseCallback on_response) {
  std::optional<Error> rejection;
  if (command.size() > kMaxCommandBytes) {
    rejection = Error(
        errors::CommandTooLarge{.size = format_byte_size(command.size()), .limit = format_byte_size(kMaxCommandBytes)});
  } else {
    Entry entry = make_framed_entry(command);  // not under the lock
    const bool essential = full_disk_mode_ && is_allowed_on_full_disk_(command);
    const MutexLock lock(mutex_);
    if (close_error_ && !(full_disk_mode_ && essential)) {
      rejection = *close_error_;
    } else if (pending_bytes_ + command.size() > max_bytes_) {
      rejection = Error(errors::TooManyUncommittedChanges{.waiting = format_byte_size(pending_bytes_),
                                                          .size = format_byte_size(command.size()),
                                                          .limit = format_byte_size(max_bytes_)});
    } else {
      const bool first = waiting_.empty();
      pending_bytes_ += command.size();
      ++stats_.total_count;
      ++stats_.pending_count;
      waiting_.push_back({.size_bytes = command.size(),
                          .entry = std::move(entry),
                          .on_response = std::move(on_response),
                          .proposed_at = now,
                          .deadline = deadline,
                          .from_peer = from_peer,
                          .allowed_on_full_disk = essential});
      return first;
    }
  }
  record_failures(1);
  on_response(std::unexpected(annotate_proposal_error(*std::move(rejection), false)), 0);
  return false;
}

std::vector<Proposal> ProposalQueue::take_batch() {
  std::vector<Proposal> batch;
  std::size_t bytes = 0;
  const MutexLock lock(mutex_);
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
  const MutexLock lock(mutex_);
  waiting_.insert(waiting_.begin(), std::move_iterator(batch.begin()), std::move_iterator(batch.end()));
}

bool ProposalQueue::empty() const {
  const MutexLock lock(mutex_);
  return waiting_.empty();
}

void ProposalQueue::close(const Error& error) {
  const MutexLock lock(mutex_);
  close_error_ = error;
  full_disk_mode_ = false;
}

void ProposalQueue::enter_full_disk_mode(const Error& error) {
  {
    const MutexLock lock(mutex_);
    close_error_ = error;
    full_disk_mode_ = true;
  }
  reject_waiting(error, [](const Proposal& proposal) { return !proposal.allowed_on_full_disk; });
}

void ProposalQueue::open() {
  const MutexLock lock(mutex_);
  close_error_.reset();
  full_disk_mode_ = false;
}

void ProposalQueue::release_capacity(std::size_t proposal_count, std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  CHECK(proposal_count <= stats_.pending_count && bytes <= pending_bytes_, proposal_count, stats_.pending_count, bytes,
        pending_bytes_);
  stats_.pending_count -= proposal_count;
  pending_bytes_ -= bytes;
}

void ProposalQueue::record_failures(std::uint64_t count) {
  const MutexLock lock(mutex_);
  stats_.failed_count += count;
}

void ProposalQueue::reject(std::vector<Proposal> batch, const Error& error) {
  std::uint64_t bytes = 0;
  for (const Proposal& proposal : batch)
    bytes += proposal.size_bytes;
  release_capacity(batch.size(), bytes);
  record_failures(batch.size());
  for (Proposal& proposal : batch)
    proposal.on_response(std::unexpected(annotate_proposal_error(error, proposal.outcome_unknown)), 0);
}

std::size_t ProposalQueue::reject_waiting(const Error& error, const std::function<bool(const Proposal&)>& predicate) {
  std::vector<Proposal> batch;
  {
    const MutexLock lock(mutex_);
    batch = extract_if(waiting_, predicate);
  }
  const std::size_t count = batch.size();
  reject(std::move(batch), error);
  return count;
}

ProposalQueue::Stats ProposalQueue::stats() const {
  const MutexLock lock(mutex_);
  return stats_;
}

}  // namespace cc::consensus
