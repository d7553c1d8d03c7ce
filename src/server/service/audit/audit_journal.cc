#include "server/service/audit/audit_journal.h"

#include <algorithm>
#include <filesystem>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/log.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "server/service/cluster/errors.h"
#include "store/proto/command.pb.h"
#include "store/state/outcome_error.h"

namespace cc::service {
namespace {

const Logger kJournalLog{"audit"};

// A file is a sequence of frames: the size and the CRC-32 of an encoded log::RecordAudit, then its bytes.
constexpr std::size_t kFrameHeaderBytes = 8;
constexpr std::size_t kMaxRecordsPerBatch = 1000;  // in a frame, and in a command: at most 3 MB
constexpr std::uint64_t kJournalFileBytes = 1u << 20;
constexpr std::size_t kFileNumberDigits = 12;
constexpr std::chrono::seconds kProposalTimeout{5};
constexpr std::chrono::milliseconds kProposalRetryDelay{500};

void encode_journal_record(const JournalRecord& entry, std::uint64_t number, log::RecordAudit& out) {
  const AuditRecord& record = entry.record;
  auto& item = *out.add_records();
  item.set_number(number);
  item.set_time_ms(record.time.time_since_epoch().count());
  item.set_actor(record.actor);
  item.set_client_ip(record.client_ip);
  item.set_request_id(record.request_id);
  item.set_action(record.action);
  item.set_target(record.target);
  item.set_outcome(record.outcome);
  item.set_message(record.message);
  item.set_count(record.attempt_count);
  if (entry.quota_owner_id != record.actor) item.set_owner(entry.quota_owner_id);
  item.set_forwarded_by(entry.forwarded_by);
  item.set_release_number(entry.release_number);
}

std::string encode_frame(std::string_view bytes) {
  std::string frame(kFrameHeaderBytes, '\0');
  put_little_endian(frame.data(), static_cast<std::uint32_t>(bytes.size()));
  put_little_endian(frame.data() + 4, crc32(bytes));
  frame += bytes;
  return frame;
}

std::string make_audit_command(const std::string& file, const std::string& records, Timestamp now) {
  log::Command command;
  // The ID makes a delayed duplicate harmless, even after the state has moved on to the next file.
  command.set_request_id(random_id());
  command.set_time_ms(now.time_since_epoch().count());
  command.set_actor("system");
  command.mutable_record_audit()->ParseFromString(records);
  command.mutable_record_audit()->set_journal(file);
  return command.SerializeAsString();
}

}  // namespace

AuditJournal::AuditJournal(Path directory, consensus::Log& log, const Clock& clock)
    : directory_(std::move(directory)), log_(log), clock_(clock) {
  std::vector<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory_, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    const auto number = parse_uint(std::string_view(name).substr(0, kFileNumberDigits), "file");
    if (!number) continue;
    last_file_number_ = std::max(last_file_number_, *number);
    files.push_back(name);
  }
  if (error && error != std::errc::no_such_file_or_directory)
    kJournalLog.error("cannot list the audit journal",
                      {{"directory", directory_.string()}, {"reason", error.message()}});
  std::ranges::sort(files);
  for (const std::string& file : files)
    load_file(file);
  thread_ = std::thread([this] { run_proposer(); });
}

AuditJournal::~AuditJournal() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
    open_file_.clear();
  }
  changed_.notify_all();
  thread_.join();
}

void AuditJournal::load_file(const std::string& file) {
  const auto content = read_file(directory_ / file);
  if (!content) {
    kJournalLog.error("cannot read the audit journal; the next start tries again", {{"reason", content.error()}});
    return;
  }
  files_.push_back(file);
  std::string_view rest = *content;
  while (rest.size() >= kFrameHeaderBytes) {
    const std::size_t size = get_little_endian<std::uint32_t>(rest);
    const std::string bytes(rest.substr(kFrameHeaderBytes, size));
    log::RecordAudit records;
    if (bytes.size() != size || crc32(bytes) != get_little_endian<std::uint32_t>(rest.substr(4)) ||
        !records.ParseFromString(bytes))
      break;
    enqueue({.file_name = file, .bytes = bytes, .record_count = static_cast<std::uint64_t>(records.records_size())});
    rest.remove_prefix(kFrameHeaderBytes + size);
  }
  if (rest.empty()) return;
  kJournalLog.warn("the end of the audit journal is incomplete or corrupt, and is skipped",
                   {{"file", (directory_ / file).string()}, {"bytes", rest.size()}});
}

void AuditJournal::enqueue(Frame frame) {
  if (frame.record_count == 0) return;
  frame.enqueued_at = clock_.now();
  record_count_ += frame.record_count;
  frames_.push_back(std::move(frame));
}

Result<> AuditJournal::append(std::span<const JournalRecord> records, FailurePolicy failure_policy) {
  MutexLock lock(mutex_);
  const bool is_new = needs_new_file_;
  if (is_new) {
    // The random part keeps the state from mistaking it for a file of an earlier data directory.
    open_file_ = fmt::format("{:0{}}-{}", ++last_file_number_, kFileNumberDigits, random_id());
    files_.push_back(open_file_);
    last_record_number_ = bytes_ = 0;
  }
  const std::string file = open_file_;
  lock.unlock();

  std::vector<Frame> frames;
  std::string bytes;
  do {
    const std::size_t count = std::min(records.size(), kMaxRecordsPerBatch);
    log::RecordAudit part;
    for (const JournalRecord& record : records.first(count))
      encode_journal_record(record, ++last_record_number_, part);
    records = records.subspan(count);
    frames.push_back({.file_name = file, .bytes = part.SerializeAsString(), .record_count = count});
    bytes += encode_frame(frames.back().bytes);
  } while (!records.empty());
  Result<> written = is_new ? make_directories(directory_, 0700) : Result<>();
  if (written) written = append_to_file(directory_ / file, bytes, 0600);
  bytes_ += bytes.size();
  // After a failure the file may end in a part of a frame, which would hide the later ones.
  needs_new_file_ = !written || bytes_ >= kJournalFileBytes;

  lock.lock();
  if (written || failure_policy == FailurePolicy::propose_from_memory) {
    for (Frame& frame : frames)
      enqueue(std::move(frame));
  }
  changed_.notify_all();
  return written;
}

AuditJournal::Backlog AuditJournal::backlog() const {
  const MutexLock lock(mutex_);
  if (frames_.empty()) return {};
  return {.record_count = record_count_, .age = clock_.now() - frames_.front().enqueued_at};
}

void AuditJournal::wait_until_drained(std::chrono::milliseconds timeout) {
  MutexLock lock(mutex_);
  changed_.wait_for(lock, timeout, [this]() REQUIRES(mutex_) { return frames_.empty() || proposal_failed_; });
}

// Returns true if the oldest file is closed and all its records are committed.
bool AuditJournal::has_finished_file() const {
  return !files_.empty() && files_.front() != open_file_ &&
         (frames_.empty() || frames_.front().file_name != files_.front());
}

void AuditJournal::run_proposer() {
  set_thread_name("cc-audit-commit");
  MutexLock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return stopping_ || !frames_.empty() || has_finished_file(); });
    if (has_finished_file()) {
      const Path file = directory_ / files_.front();
      files_.pop_front();
      lock.unlock();
      // If this fails, the next start proposes its records again. That is better than proposing no more.
      if (remove_tree(file)) static_cast<void>(sync_directory(directory_));
      lock.lock();
      continue;
    }
    if (frames_.empty()) return;
    const std::string file = frames_.front().file_name;
    std::string bytes;  // concatenating protobuf messages merges them
    std::size_t frames = 0;
    std::uint64_t records = 0;
    for (const Frame& frame : frames_) {
      if (frames > 0 && (frame.file_name != file || records + frame.record_count > kMaxRecordsPerBatch)) break;
      bytes += frame.bytes;
      records += frame.record_count;
      ++frames;
    }
    lock.unlock();
    const std::string command = make_audit_command(file, bytes, clock_.wall_time());
    lock.lock();
    for (;;) {
      lock.unlock();
      const Result<> proposed = propose(command);
      lock.lock();
      const bool failed_before = std::exchange(proposal_failed_, !proposed);
      if (proposed) break;
      if (!failed_before)
        kJournalLog.warn("audit records wait in the journal; retrying", {{"reason", proposed.error()}});
      changed_.notify_all();
      if (changed_.wait_for(lock, kProposalRetryDelay, [this]() REQUIRES(mutex_) { return stopping_; })) return;
    }
    // These are still the frames that were proposed: other threads only append.
    frames_.erase(frames_.begin(), frames_.begin() + static_cast<std::ptrdiff_t>(frames));
    record_count_ -= records;
    changed_.notify_all();
  }
}

Result<> AuditJournal::propose(const std::string& command) {
  const auto promise = std::make_shared<std::promise<Result<std::string>>>();
  auto future = promise->get_future();
  log_.propose(command, kProposalTimeout,
               [promise](Result<std::string> result) { promise->set_value(std::move(result)); });
  if (future.wait_for(kProposalTimeout) != std::future_status::ready) return fail(errors::AuditLogTimeout{});
  TRY(const std::string bytes, future.get());
  log::Outcome outcome;
  if (!outcome.ParseFromString(bytes) || outcome.code() != 0) return fail(state::outcome_to_error(outcome));
  return {};
}

}  // namespace cc::service
