#include "store/consensus/transport/snapshot_transfer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/clock.h"
#include "base/little_endian.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

Result<FileReader> open_snapshot_file(const Path& directory, std::string_view name) {
  const Path path = directory / name;
  std::error_code error;
  if (!is_snapshot_file_name(name) || !std::filesystem::is_regular_file(std::filesystem::symlink_status(path, error)))
    return fail(errors::PeerMissingFile{});
  return FileReader::open(path);
}

class FileSender {
 public:
  explicit FileSender(FileReader file) : file_(std::move(file)) {}

  // The next bytes for the connection; at the end of the file, its total size.
  Result<std::string> next() {
    std::string record(kRecordHeaderBytes + kMaxFileChunkBytes, '\0');
    std::size_t size = 0;
    for (std::size_t bytes_read = 1; bytes_read > 0 && size < kMaxFileChunkBytes; size += bytes_read) {
      TRY(bytes_read, file_.read(record.data() + kRecordHeaderBytes + size, kMaxFileChunkBytes - size));
    }
    total_ += size;
    at_end_ = size == 0;
    if (at_end_) {
      std::string total(sizeof total_, '\0');
      put_little_endian(total.data(), total_);
      record.clear();
      append_record(RecordType::file_end, total, record);
    } else {
      std::string header;
      append_record_header(RecordType::file_chunk, size, header);
      record.replace(0, kRecordHeaderBytes, header);
      record.resize(kRecordHeaderBytes + size);
    }
    return record;
  }
  bool at_end() const { return at_end_; }

 private:
  FileReader file_;
  std::uint64_t total_ = 0;
  bool at_end_ = false;
};

class FileReceiver {
 public:
  FileReceiver(FileWriter file, SecureChannel& channel) : file_(std::move(file)), channel_(channel) {}

  // Writes the received data. True at the end: then the file is synced.
  Result<bool> write_received() {
    for (;;) {
      TRY(const auto record, channel_.pop_record());
      if (!record) return false;
      if (record->type == RecordType::file_chunk) {
        TRYV(file_.write(record->content));
        total_ += record->content.size();
      } else if (record->type == RecordType::rejection) {
        TRY(Error error, decode_error(record->content));
        return fail(std::move(error));
      } else if (record->type == RecordType::file_end && record->content.size() == sizeof total_) {
        if (get_little_endian<std::uint64_t>(record->content) != total_) return fail(errors::PeerFileSizeWrong{});
        TRYV(file_.finish());
        return true;
      } else if (!is_unknown_record_type(record->type)) {
        return fail(errors::PeerSentNoFile{});
      }
    }
  }

 private:
  FileWriter file_;
  SecureChannel& channel_;
  std::uint64_t total_ = 0;
};

}  // namespace

bool is_snapshot_file_name(std::string_view name) {
  return !name.empty() && name.size() <= 20 && std::ranges::all_of(name, [](char c) { return c >= '0' && c <= '9'; });
}

Task<Result<>> send_snapshot_file(SecureChannel& channel, const Path& directory, asio::thread_pool& workers) {
  CO_TRY(const Record request, co_await channel.read_record());
  if (request.type != RecordType::file_request) co_return fail(errors::PeerSentNoFileName{});
  auto file = co_await offload(workers, [&] { return open_snapshot_file(directory, request.content); });
  std::optional<Error> error;
  if (file) {
    FileSender sender(*std::move(file));
    while (!sender.at_end() && !error) {
      const auto record = co_await offload(workers, [&] { return sender.next(); });
      if (record) CO_TRYV(co_await channel.node_socket().write(*record));
      if (!record) error = record.error();
      while (channel.node_socket().has_unread_data()) {
        CO_TRY(const Record keepalive, co_await channel.read_record());
      }
    }
  } else {
    error = std::move(file).error();
  }
  if (error) CO_TRYV(co_await channel.write_record(RecordType::rejection, encode(*error)));
  // A sign of life that arrives at a closed socket would reset the connection, and the end of the file would be lost.
  while (co_await channel.read_record()) {
  }
  co_return Result<>{};
}

Task<Result<>> receive_snapshot_file(SecureChannel& channel, std::string_view name, const Path& destination,
                                     std::chrono::milliseconds keepalive_interval, asio::thread_pool& workers) {
  CHECK(is_snapshot_file_name(name), name);
  CO_TRYV(co_await channel.write_record(RecordType::file_request, name));
  CO_TRY(auto file, co_await offload(workers, [&] { return FileWriter::create(destination, 0600); }));
  FileReceiver receiver(std::move(file), channel);
  SteadyTime last_keepalive_at = steady_now();
  for (bool finished = false; !finished;) {
    CO_TRYV(co_await channel.fill_read_buffer());
    if (channel.last_contact() - last_keepalive_at >= keepalive_interval) {
      last_keepalive_at = channel.last_contact();
      CO_TRYV(co_await channel.write_record(RecordType::pong, {}));
    }
    CO_TRY(finished, co_await offload(workers, [&] { return receiver.write_received(); }));
  }
  co_return Result<>{};
}

}  // namespace cc::consensus
