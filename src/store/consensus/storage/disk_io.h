// Disk work that does not block the thread of an io_context.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/thread_pool.hpp>
#include <linux/aio_abi.h>

#include "store/consensus/storage/segment_files.h"

namespace cc::consensus {

// Use only on the io_context's thread. `on_done` callbacks run there too, never from within a call. An idle DiskIo has
// no pending handlers, and the caller must keep the io_context from running out of work.
class DiskIo {
 public:
  explicit DiskIo(boost::asio::io_context& io);
  DiskIo(const DiskIo&) = delete;
  ~DiskIo();  // requires: is_idle()

  // Runs `work` on another thread. Both functions are destroyed on the thread of the io_context.
  void run_in_background(std::move_only_function<void()> work, std::move_only_function<void()> on_done);

  // Writes and syncs the bytes, then calls `on_done` with 0 or an errno. The bytes must stay valid until then. Only one
  // write may be in progress.
  //
  // Uses Linux AIO, so that the disk starts immediately even if all cores are busy. If that does not complete the
  // write, a worker thread repeats it, which is safe because it writes the same bytes at the same offset.
  void write(const BlockWrite& write, std::move_only_function<void(int error)> on_done);

  bool is_idle() const { return running_job_count_ == 0 && !on_write_done_; }

 private:
  boost::asio::thread_pool& workers();
  void reap_completion();
  void write_on_thread();

  boost::asio::io_context& io_;
  std::optional<boost::asio::thread_pool> workers_;
  int running_job_count_ = 0;
  aio_context_t aio_context_ = 0;
  boost::asio::posix::stream_descriptor completion_event_;  // an eventfd; not open if there is no asynchronous I/O
  std::uint64_t completion_count_ = 0;                      // The read buffer for completion_event_.
  BlockWrite pending_write_;
  int write_error_ = 0;
  std::move_only_function<void(int error)> on_write_done_;
};

}  // namespace cc::consensus
