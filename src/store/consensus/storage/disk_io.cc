#include "store/consensus/storage/disk_io.h"

#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <memory>
#include <utility>

namespace cc::consensus {
namespace {

struct DiskJob {
  uv_work_t request{};
  std::move_only_function<void()> work, done;
};

// Returns 0, or an errno.
int write_durably(BlockWrite rest) {
  while (!rest.bytes.empty()) {
    const iovec part{const_cast<char*>(rest.bytes.data()), rest.bytes.size()};
    const ssize_t put = ::pwritev2(rest.fd, &part, 1, static_cast<off_t>(rest.offset), RWF_DSYNC);
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return errno;
    rest.bytes.remove_prefix(static_cast<std::size_t>(put));
    rest.offset += static_cast<std::size_t>(put);
  }
  return 0;
}

}  // namespace

DiskIo::DiskIo(uv_loop_t& loop) : loop_(loop), completions_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  polling_ = completions_.get() >= 0 && ::syscall(SYS_io_setup, 1, &context_) == 0 &&
             uv_poll_init(&loop_, &poll_, completions_.get()) == 0;
  if (!polling_) return;
  poll_.data = this;
  uv_poll_start(&poll_, UV_READABLE,
                [](uv_poll_t* poll, int, int) { static_cast<DiskIo*>(poll->data)->take_completion(); });
}

DiskIo::~DiskIo() {
  if (context_ != 0) ::syscall(SYS_io_destroy, context_);
}

void DiskIo::run(std::move_only_function<void()> work, std::move_only_function<void()> done) {
  auto* const job = new DiskJob{.work = std::move(work), .done = [this, done = std::move(done)]() mutable {
                                  --running_;
                                  done();
                                }};
  job->request.data = job;
  ++running_;
  uv_queue_work(
      &loop_, &job->request, [](uv_work_t* request) { static_cast<DiskJob*>(request->data)->work(); },
      [](uv_work_t* request, int) { std::unique_ptr<DiskJob>(static_cast<DiskJob*>(request->data))->done(); });
}

void DiskIo::write(const BlockWrite& write, std::move_only_function<void(int error)> done) {
  write_ = write;
  write_done_ = std::move(done);
  iocb request{};
  request.aio_lio_opcode = IOCB_CMD_PWRITE;
  request.aio_fildes = static_cast<std::uint32_t>(write.fd);
  request.aio_buf = reinterpret_cast<std::uintptr_t>(write.bytes.data());
  request.aio_nbytes = write.bytes.size();
  request.aio_offset = static_cast<std::int64_t>(write.offset);
  request.aio_rw_flags = RWF_DSYNC | RWF_NOWAIT;
  request.aio_flags = IOCB_FLAG_RESFD;
  request.aio_resfd = static_cast<std::uint32_t>(completions_.get());
  iocb* requests[] = {&request};
  if (!polling_ || ::syscall(SYS_io_submit, context_, 1, requests) != 1) write_on_thread();
}

void DiskIo::take_completion() {
  eventfd_t count = 0;
  if (::eventfd_read(completions_.get(), &count) != 0) return;
  io_event event{};
  while (::syscall(SYS_io_getevents, context_, 1, 1, &event, nullptr) < 0 && errno == EINTR) {
  }
  if (std::cmp_not_equal(event.res, write_.bytes.size())) return write_on_thread();
  std::exchange(write_done_, nullptr)(0);
}

void DiskIo::write_on_thread() {
  run([this] { write_error_ = write_durably(write_); }, [this] { std::exchange(write_done_, nullptr)(write_error_); });
}

void DiskIo::close() {
  auto* const handle = reinterpret_cast<uv_handle_t*>(&poll_);
  if (!polling_ || uv_is_closing(handle) != 0) return;
  uv_close(handle, [](uv_handle_t* poll) { static_cast<DiskIo*>(poll->data)->polling_ = false; });
}

}  // namespace cc::consensus
