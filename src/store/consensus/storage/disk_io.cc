#include "store/consensus/storage/disk_io.h"

#include <signal.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <utility>

#include <boost/asio/post.hpp>

#include "base/check.h"
#include "base/system/thread_name.h"
#include "base/system/unique_fd.h"

namespace cc::consensus {
namespace {

constexpr std::size_t kDiskThreads = 4;  // a write does not wait for a new segment or for snapshots

// Returns 0, or an errno.
int write_durably(BlockWrite rest) {
  while (!rest.bytes.empty()) {
    const iovec part{const_cast<char*>(rest.bytes.data()), rest.bytes.size()};
    ssize_t written = ::pwritev2(rest.fd, &part, 1, static_cast<off_t>(rest.offset), RWF_DSYNC);
    if (written < 0 && errno == EOPNOTSUPP) {  // qemu has no pwritev2, and runs the images on other architectures
      written = ::pwrite(rest.fd, part.iov_base, part.iov_len, static_cast<off_t>(rest.offset));
      if (written >= 0 && ::fdatasync(rest.fd) != 0) return errno;
    }
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    rest.bytes.remove_prefix(static_cast<std::size_t>(written));
    rest.offset += static_cast<std::size_t>(written);
  }
  return 0;
}

}  // namespace

DiskIo::DiskIo(boost::asio::io_context& io) : io_(io), completion_event_(io) {
  UniqueFd events(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  if (events.get() < 0 || ::syscall(SYS_io_setup, 1, &aio_context_) != 0) return;
  boost::system::error_code error;
  completion_event_.assign(events.get(), error);
  if (!error) events.release();
}

DiskIo::~DiskIo() {
  CHECK(is_idle(), running_job_count_);
  if (aio_context_ != 0) ::syscall(SYS_io_destroy, aio_context_);
}

boost::asio::thread_pool& DiskIo::workers() {
  if (workers_) return *workers_;
  sigset_t all_signals, before;
  sigfillset(&all_signals);
  pthread_sigmask(SIG_BLOCK, &all_signals, &before);  // signals are for the main thread; the new threads inherit this
  workers_.emplace(kDiskThreads);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  set_pool_thread_names(*workers_, kDiskThreads, "cc-disk");
  return *workers_;
}

void DiskIo::run_in_background(std::move_only_function<void()> work, std::move_only_function<void()> on_done) {
  ++running_job_count_;
  boost::asio::post(workers(), [this, work = std::move(work), on_done = std::move(on_done)]() mutable {
    work();
    boost::asio::post(io_, [this, finished = std::move(work), callback = std::move(on_done)]() mutable {
      --running_job_count_;
      callback();
    });
  });
}

void DiskIo::write(const BlockWrite& write, std::move_only_function<void(int error)> on_done) {
  CHECK(!on_write_done_);
  pending_write_ = write;
  on_write_done_ = std::move(on_done);
  iocb request{};
  request.aio_lio_opcode = IOCB_CMD_PWRITE;
  request.aio_fildes = static_cast<std::uint32_t>(write.fd);
  request.aio_buf = reinterpret_cast<std::uintptr_t>(write.bytes.data());
  request.aio_nbytes = write.bytes.size();
  request.aio_offset = static_cast<std::int64_t>(write.offset);
  request.aio_rw_flags = RWF_DSYNC | RWF_NOWAIT;
  request.aio_flags = IOCB_FLAG_RESFD;
  request.aio_resfd = static_cast<std::uint32_t>(completion_event_.native_handle());
  iocb* requests[] = {&request};
  if (!completion_event_.is_open() || ::syscall(SYS_io_submit, aio_context_, 1, requests) != 1)
    return write_on_thread();
  completion_event_.async_read_some(boost::asio::buffer(&completion_count_, sizeof completion_count_),
                                    [this](const boost::system::error_code&, std::size_t) { reap_completion(); });
}

void DiskIo::reap_completion() {
  io_event event{};
  while (::syscall(SYS_io_getevents, aio_context_, 1, 1, &event, nullptr) < 0 && errno == EINTR) {
  }
  if (std::cmp_not_equal(event.res, pending_write_.bytes.size())) return write_on_thread();
  std::exchange(on_write_done_, nullptr)(0);
}

void DiskIo::write_on_thread() {
  run_in_background([this] { write_error_ = write_durably(pending_write_); },
                    [this] { std::exchange(on_write_done_, nullptr)(write_error_); });
}

}  // namespace cc::consensus
