#include "server/service/cluster/audit_journal.h"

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
#include "base/text/text.h"
#include "server/service/cluster/errors.h"
#include "store/proto/command.pb.h"
#include "store/state/refusal.h"

namespace cc::service {
namespace {

const Logger kJournalLog{"audit"};

// A file is a sequence of frames: the size and the CRC-32 of an encoded log::RecordAudit, then its bytes.
constexpr std::size_t kFrameHeader = 8;
constexpr std::size_t kRecordsAtOnce = 1000;  // in a frame, and in a command: at most 3 MB
constexpr std::uint64_t kJournalFileBytes = 1u << 20;
constexpr std::size_t kFileNumberDigits = 12;
constexpr std::chrono::seconds kProposalTimeout{5};
constexpr std::chrono::milliseconds kProposalRetry{500};

void put_journal_record(const JournalRecord& from, std::uint64_t number, log::RecordAudit& into) {
  const AuditRecord& record = from.record;
  auto& one = *into.add_records();
  one.set_number(number);
  one.set_time_ms(record.time.time_since_epoch().count());
  one.set_actor(record.actor);
  one.set_address(record.address);
  one.set_request_id(record.request_id);
  one.set_action(record.action);
  one.set_target(record.target);
  one.set_outcome(record.outcome);
  one.set_message(record.message);
  one.set_count(record.count);
  if (from.owner != record.actor) one.set_owner(from.owner);
  one.set_through(from.through);
  one.set_version(from.version);
}

std::string with_frame_header(std::string_view bytes) {
  std::string frame(kFrameHeader, '\0');
  put_little_endian(frame.data(), static_cast<std::uint32_t>(bytes.size()));
  put_little_endian(frame.data() + 4, crc32(bytes));
  frame += bytes;
  return frame;
}

std::string command_of_records(const std::string& file, const std::string& records, Wall now) {
  log::Command command;
  // By its id, a delayed copy has no effect even when the state is at the next file.
  command.set_request_id(random_id());
  command.set_time_ms(now.time_since_epoch().count());
  command.set_actor("system");
  command.mutable_record_audit()->ParseFromString(records);
  command.mutable_record_audit()->set_journal(file);
  return command.SerializeAsString();
}

}  // namespace

AuditJournal::AuditJournal(Path folder, consensus::Log& log, const Clock& clock)
    : folder_(std::move(folder)), log_(log), clock_(clock) {
  std::vector<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator each(folder_, error), end; !error && each != end; each.increment(error)) {
    const std::string name = each->path().filename().string();
    const auto number = parse_uint(std::string_view(name).substr(0, kFileNumberDigits), "file");
    if (!number) continue;
    last_file_ = std::max(last_file_, *number);
    files.push_back(name);
  }
  if (error && error != std::errc::no_such_file_or_directory)
    kJournalLog.error("cannot list the audit journal", {{"folder", folder_.string()}, {"reason", error.message()}});
  std::ranges::sort(files);
  for (const std::string& file : files)
    load(file);
  thread_ = std::thread([this] { send_all(); });
}

AuditJournal::~AuditJournal() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    open_file_.clear();
  }
  changed_.notify_all();
  thread_.join();
}

void AuditJournal::load(const std::string& file) {
  const auto content = read_file(folder_ / file);
  if (!content) {
    kJournalLog.error("cannot read the audit journal; the next start tries again", {{"reason", content.error()}});
    return;
  }
  files_.push_back(file);
  std::string_view rest = *content;
  while (rest.size() >= kFrameHeader) {
    const std::size_t size = get_little_endian<std::uint32_t>(rest);
    const std::string bytes(rest.substr(kFrameHeader, size));
    log::RecordAudit records;
    if (bytes.size() != size || crc32(bytes) != get_little_endian<std::uint32_t>(rest.substr(4)) ||
        !records.ParseFromString(bytes))
      break;
    enqueue({.file = file, .bytes = bytes, .records = static_cast<std::uint64_t>(records.records_size())});
    rest.remove_prefix(kFrameHeader + size);
  }
  if (rest.empty()) return;
  kJournalLog.warn("the end of the audit journal is incomplete or damaged, and is skipped",
                   {{"file", (folder_ / file).string()}, {"bytes", rest.size()}});
}

// requires: the lock, or no thread yet
void AuditJournal::enqueue(Frame frame) {
  if (frame.records == 0) return;
  frame.since = clock_.now();
  records_ += frame.records;
  frames_.push_back(std::move(frame));
}

Result<> AuditJournal::append(std::span<const JournalRecord> records, OnFailure on_failure) {
  std::unique_lock lock(mutex_);
  const bool is_new = needs_new_file_;
  if (is_new) {
    // The random part keeps the state from mistaking it for a file of an earlier data folder.
    open_file_ = fmt::format("{:0{}}-{}", ++last_file_, kFileNumberDigits, random_id());
    files_.push_back(open_file_);
    last_record_ = bytes_ = 0;
  }
  const std::string file = open_file_;
  lock.unlock();

  std::vector<Frame> frames;
  std::string bytes;
  do {
    const std::size_t count = std::min(records.size(), kRecordsAtOnce);
    log::RecordAudit part;
    for (const JournalRecord& record : records.first(count))
      put_journal_record(record, ++last_record_, part);
    records = records.subspan(count);
    frames.push_back({.file = file, .bytes = part.SerializeAsString(), .records = count});
    bytes += with_frame_header(frames.back().bytes);
  } while (!records.empty());
  Result<> written = is_new ? make_directories(folder_, 0700) : Result<>();
  if (written) written = append_to_file(folder_ / file, bytes, 0600);
  bytes_ += bytes.size();
  // After a failure the file may end in a part of a frame, which would hide the later ones.
  needs_new_file_ = !written || bytes_ >= kJournalFileBytes;

  lock.lock();
  if (written || on_failure == OnFailure::propose_from_memory) {
    for (Frame& frame : frames)
      enqueue(std::move(frame));
  }
  changed_.notify_all();
  return written;
}

AuditJournal::Backlog AuditJournal::backlog() const {
  const std::lock_guard lock(mutex_);
  if (frames_.empty()) return {};
  return {.records = records_, .age = clock_.now() - frames_.front().since};
}

void AuditJournal::await_sent(std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, timeout, [this] { return frames_.empty() || refused_; });
}

// Whether the log has all that the oldest file will ever have. requires: the lock
bool AuditJournal::has_finished_file() const {
  return !files_.empty() && files_.front() != open_file_ && (frames_.empty() || frames_.front().file != files_.front());
}

void AuditJournal::send_all() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stopping_ || !frames_.empty() || has_finished_file(); });
    if (has_finished_file()) {
      const Path file = folder_ / files_.front();
      files_.pop_front();
      lock.unlock();
      // If this fails, the next start proposes its records again. That is better than proposing no more.
      if (remove_tree(file)) static_cast<void>(sync_directory(folder_));
      lock.lock();
      continue;
    }
    if (frames_.empty()) return;
    const std::string file = frames_.front().file;
    std::string bytes;  // encoded messages are merged when they follow each other
    std::size_t frames = 0;
    std::uint64_t records = 0;
    for (const Frame& frame : frames_) {
      if (frames > 0 && (frame.file != file || records + frame.records > kRecordsAtOnce)) break;
      bytes += frame.bytes;
      records += frame.records;
      ++frames;
    }
    lock.unlock();
    const std::string command = command_of_records(file, bytes, clock_.wall());
    lock.lock();
    for (;;) {
      lock.unlock();
      const Result<> taken = propose(command);
      lock.lock();
      const bool refused_before = std::exchange(refused_, !taken);
      if (taken) break;
      if (!refused_before) kJournalLog.warn("audit records wait in the journal; retrying", {{"reason", taken.error()}});
      changed_.notify_all();
      if (changed_.wait_for(lock, kProposalRetry, [this] { return stopping_; })) return;
    }
    frames_.erase(frames_.begin(), frames_.begin() + static_cast<std::ptrdiff_t>(frames));
    records_ -= records;
    changed_.notify_all();
  }
}

Result<> AuditJournal::propose(const std::string& command) {
  const auto answer = std::make_shared<std::promise<Result<std::string>>>();
  auto answered = answer->get_future();
  log_.propose(command, kProposalTimeout,
               [answer](Result<std::string> result) { answer->set_value(std::move(result)); });
  if (answered.wait_for(kProposalTimeout) != std::future_status::ready) return fail(errors::AuditLogTimeout{});
  TRY(const std::string bytes, answered.get());
  log::Outcome outcome;
  if (!outcome.ParseFromString(bytes) || outcome.code() != 0) return fail(state::refusal_of(outcome));
  return {};
}

}  // namespace cc::service
