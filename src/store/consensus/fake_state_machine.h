// A state machine for tests: a list of the applied commands, in memory or in a file.
#pragma once

#include <atomic>
#include <cstdint>
#include <fstream>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/mutex.h"
#include "base/system/file.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// Tests may read it while the log thread applies. With a file, committed batches survive kill -9.
class FakeStateMachine final : public StateMachine {
 public:
  using IndexedCommand = std::pair<Index, std::string>;

  explicit FakeStateMachine(Path file = {}) : file_(std::move(file)) {
    if (const auto content = read_file(file_); content && !file_.empty()) load(*content);
  }

  std::vector<IndexedCommand> committed_commands() const {
    const MutexLock lock(mutex_);
    return committed_;
  }
  std::vector<std::size_t> batch_sizes() const {  // number of commands in each deliver_to_readers()
    const MutexLock lock(mutex_);
    return batch_sizes_;
  }
  std::vector<std::size_t> transaction_sizes() const {  // number of commands in each commit()
    const MutexLock lock(mutex_);
    return transaction_sizes_;
  }

  std::function<Result<>(std::string_view command)> on_apply = [](auto) { return Result<>{}; };
  std::function<Result<>()> on_deliver = [] { return Result<>{}; };
  // Runs the callback of deliver_to_readers() when the readers have what was delivered.
  std::function<void(std::move_only_function<void()> callback)> on_delivered = [](auto callback) { callback(); };
  std::function<Result<>()> on_commit = [] { return Result<>{}; };
  std::function<Result<>()> on_write_snapshot = [] { return Result<>{}; };
  std::atomic<int> restore_count = 0;
  std::atomic<int> rollback_count = 0;

  AppliedPosition last_applied() const override {
    const MutexLock lock(mutex_);
    return last_position(committed_);
  }
  std::string cluster_id() const override { return last_applied().index == 0 ? "" : "a list"; }

  bool is_allowed_on_full_disk(std::string_view command) const override { return command.starts_with("essential"); }

  std::optional<std::string> restamp_command(std::string_view command, Timestamp) const override {
    return command == "late" ? std::optional<std::string>("on time") : std::nullopt;
  }

  Result<std::string> apply(Index index, std::string_view command) override {
    TRYV(record_if_failed(on_apply(command)));
    pending_.emplace_back(index, command);
    return "did " + std::string(command.substr(0, 64));
  }

  Result<> deliver_to_readers(std::move_only_function<void()> on_visible) override {
    TRYV(record_if_failed(on_deliver()));
    {
      const MutexLock lock(mutex_);
      batch_sizes_.push_back(pending_.size() - delivered_count_);
    }
    delivered_count_ = pending_.size();
    on_delivered(std::move(on_visible));
    return {};
  }

  Result<> commit() override {
    TRYV(record_if_failed(on_commit()));
    if (!file_.empty()) {
      std::ofstream out(file_, std::ios::binary | std::ios::app);
      const std::string record = encode(pending_);
      out.write(record.data(), static_cast<std::streamsize>(record.size()));
      out.flush();
      if (!out) return fail(Code::unavailable, "cannot write " + file_.string());
    }
    {
      const MutexLock lock(mutex_);
      transaction_sizes_.push_back(pending_.size());
      committed_.insert(committed_.end(), pending_.begin(), pending_.end());
    }
    pending_.clear();
    delivered_count_ = 0;
    return {};
  }

  void roll_back() override {
    failed_ = false;
    delivered_count_ = 0;
    pending_.clear();
    ++rollback_count;
  }

  Result<std::unique_ptr<Snapshot>> begin_snapshot() override {
    class FakeSnapshot final : public Snapshot {
     public:
      FakeSnapshot(std::vector<IndexedCommand> commands, std::function<Result<>()> before_write, Path state_file)
          : commands_(std::move(commands)),
            before_write_(std::move(before_write)),
            state_file_(std::move(state_file)) {}
      AppliedPosition last_applied() const override { return last_position(commands_); }
      std::uint64_t size_bytes() const override { return encode(commands_).size(); }
      Result<> write(const Path& file) override {
        TRYV(before_write_());
        return write_file(file, encode(commands_));
      }
      Result<> sync_live_state_file() override {
        TRYV(before_write_());
        return state_file_.empty() ? fail(Code::internal, "the machine has no file") : sync_file(state_file_);
      }

     private:
      std::vector<IndexedCommand> commands_;
      std::function<Result<>()> before_write_;
      Path state_file_;
    };
    return std::make_unique<FakeSnapshot>(committed_commands(), on_write_snapshot, file_);
  }

  Result<> restore(const Path& file) override {
    ++restore_count;
    TRY(const std::string snapshot, read_file(file));
    if (!file_.empty()) TRYV(write_file(file_, snapshot));
    const MutexLock lock(mutex_);
    committed_.clear();
    decode(snapshot, committed_);
    return {};
  }

 private:
  // After a failure only roll_back() is allowed.
  Result<> record_if_failed(Result<> outcome) {
    if (failed_) return fail(Code::internal, "the machine has failed and was not rolled back");
    failed_ = !outcome;
    return outcome;
  }

  static AppliedPosition last_position(const std::vector<IndexedCommand>& commands) {
    if (commands.empty()) return {};
    return {commands.back().first, crc32(commands.back().second)};
  }

  // A record: length and checksum of what follows; then index, length and bytes of each command.
  static std::string encode(const std::vector<IndexedCommand>& commands) {
    std::string body;
    char number[8];
    for (const auto& [index, command] : commands) {
      put_little_endian(number, index);
      body.append(number, 8);
      put_little_endian(number, static_cast<std::uint32_t>(command.size()));
      body.append(number, 4) += command;
    }
    std::string record(8, '\0');
    put_little_endian(record.data(), static_cast<std::uint32_t>(body.size()));
    put_little_endian(record.data() + 4, crc32(body));
    return record += body;
  }

  // Appends the commands of all complete records, and returns the size of these records in bytes.
  static std::size_t decode(std::string_view bytes, std::vector<IndexedCommand>& out) {
    std::size_t offset = 0;
    while (bytes.size() - offset >= 8) {
      const std::size_t length = get_little_endian<std::uint32_t>(bytes.substr(offset));
      if (bytes.size() - offset - 8 < length) break;
      std::string_view body = bytes.substr(offset + 8, length);
      if (crc32(body) != get_little_endian<std::uint32_t>(bytes.substr(offset + 4))) break;
      while (!body.empty()) {
        const std::size_t size = get_little_endian<std::uint32_t>(body.substr(8));
        out.emplace_back(get_little_endian<std::uint64_t>(body), body.substr(12, size));
        body.remove_prefix(12 + size);
      }
      offset += 8 + length;
    }
    return offset;
  }

  void load(std::string_view content) REQUIRES(mutex_) {
    const std::size_t valid_bytes = decode(content, committed_);
    if (valid_bytes != content.size())
      std::filesystem::resize_file(file_, valid_bytes);  // killed in the middle of a batch
  }

  const Path file_;
  std::vector<IndexedCommand> pending_;  // The commands in the open transaction.
  std::size_t delivered_count_ = 0;      // number of delivered commands among them
  bool failed_ = false;
  mutable Mutex mutex_;
  std::vector<IndexedCommand> committed_ GUARDED_BY(mutex_);
  std::vector<std::size_t> batch_sizes_ GUARDED_BY(mutex_);
  std::vector<std::size_t> transaction_sizes_ GUARDED_BY(mutex_);
};

}  // namespace cc::consensus
