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

// All calls and all `on_done` functions are on the thread of the io_context; `on_done` never runs within a call. While
// it is idle, the io_context has no handler of it. The caller keeps the io_context from running out of work.
class DiskIo {
 public:
  explicit DiskIo(boost::asio::io_context& io);
  DiskIo(const DiskIo&) = delete;
  ~DiskIo();  // requires: is_idle()

  // Runs `work` on another thread. Both functions are destroyed on the thread of the io_context.
  void run_in_background(std::move_only_function<void()> work, std::move_only_function<void()> on_done);

  // `on_done` gets 0 when the bytes are on disk, or an errno. requires: no other write is running
  //
  // It uses the kernel's asynchronous I/O: then the disk starts at once, also if all cores are busy. If the kernel does
  // not complete the write that way, a thread repeats it.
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
  std::uint64_t completion_count_ = 0;                      // what is read from it
  BlockWrite pending_write_;
  int write_error_ = 0;
  std::move_only_function<void(int error)> on_write_done_;
};

}  // namespace cc::consensus
