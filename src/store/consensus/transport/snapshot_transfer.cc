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

Result<OpenFile> open_offered(const Path& folder, std::string_view name) {
  const Path path = folder / name;
  std::error_code error;
  if (!is_offered_name(name) || !std::filesystem::is_regular_file(std::filesystem::symlink_status(path, error)))
    return fail(errors::PeerLacksFile{});
  return OpenFile::open(path);
}

class Sending {
 public:
  explicit Sending(OpenFile file) : file_(std::move(file)) {}

  // The next bytes for the connection; at the end of the file, its total size.
  Result<std::string> next() {
    std::string record(kRecordHeader + kLargestChunk, '\0');
    std::size_t size = 0;
    for (std::size_t got = 1; got > 0 && size < kLargestChunk; size += got) {
      TRY(got, file_.read(record.data() + kRecordHeader + size, kLargestChunk - size));
    }
    total_ += size;
    at_end_ = size == 0;
    if (at_end_) {
      std::string total(sizeof total_, '\0');
      put_little_endian(total.data(), total_);
      record.clear();
      append_record(RecordType::end, total, record);
    } else {
      std::string header;
      append_record_header(RecordType::chunk, size, header);
      record.replace(0, kRecordHeader, header);
      record.resize(kRecordHeader + size);
    }
    return record;
  }
  bool at_end() const { return at_end_; }

 private:
  OpenFile file_;
  std::uint64_t total_ = 0;
  bool at_end_ = false;
};

class Receiving {
 public:
  Receiving(NewFile file, SecureChannel& channel) : file_(std::move(file)), channel_(channel) {}

  // Writes the received data. True at the end: then the file is synced.
  Result<bool> take() {
    for (;;) {
      TRY(const auto record, channel_.received());
      if (!record) return false;
      if (record->type == RecordType::chunk) {
        TRYV(file_.write(record->content));
        total_ += record->content.size();
      } else if (record->type == RecordType::refusal) {
        TRY(Error why, decode_error(record->content));
        return fail(std::move(why));
      } else if (record->type == RecordType::end && record->content.size() == sizeof total_) {
        if (get_little_endian<std::uint64_t>(record->content) != total_) return fail(errors::PeerFileSizeWrong{});
        TRYV(file_.finish());
        return true;
      } else if (!is_of_later_release(record->type)) {
        return fail(errors::PeerSentNoFile{});
      }
    }
  }

 private:
  NewFile file_;
  SecureChannel& channel_;
  std::uint64_t total_ = 0;
};

}  // namespace

bool is_offered_name(std::string_view name) {
  return !name.empty() && name.size() <= 20 && std::ranges::all_of(name, [](char c) { return c >= '0' && c <= '9'; });
}

Task<Result<>> offer_file(SecureChannel& channel, const Path& folder, asio::thread_pool& workers) {
  CO_TRY(const Record wanted, co_await channel.next());
  if (wanted.type != RecordType::name) co_return fail(errors::PeerSentNoFileName{});
  auto file = co_await offload(workers, [&] { return open_offered(folder, wanted.content); });
  std::optional<Error> error;
  if (file) {
    Sending sending(*std::move(file));
    while (!sending.at_end() && !error) {
      const auto record = co_await offload(workers, [&] { return sending.next(); });
      if (record) CO_TRYV(co_await channel.node_socket().write(*record));
      if (!record) error = record.error();
      while (channel.node_socket().has_input()) {
        CO_TRY(const Record sign_of_life, co_await channel.next());
      }
    }
  } else {
    error = std::move(file).error();
  }
  if (error) CO_TRYV(co_await channel.say(RecordType::refusal, encode(*error)));
  // A sign of life that arrives at a closed socket would reset the connection, and the end of the file would be lost.
  while (co_await channel.next()) {
  }
  co_return Result<>{};
}

Task<Result<>> fetch_file(SecureChannel& channel, std::string_view name, const Path& into,
                          std::chrono::milliseconds interval, asio::thread_pool& workers) {
  CHECK(is_offered_name(name), name);
  CO_TRYV(co_await channel.say(RecordType::name, name));
  CO_TRY(auto file, co_await offload(workers, [&] { return NewFile::create(into, 0600); }));
  Receiving receiving(std::move(file), channel);
  Mono said = mono_now();
  for (bool all = false; !all;) {
    CO_TRYV(co_await channel.receive());
    if (channel.heard() - said >= interval) {
      said = channel.heard();
      CO_TRYV(co_await channel.say(RecordType::pong, {}));
    }
    CO_TRY(all, co_await offload(workers, [&] { return receiving.take(); }));
  }
  co_return Result<>{};
}

}  // namespace cc::consensus
