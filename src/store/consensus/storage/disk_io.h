// Disk work that does not block the thread of a uv loop.
#pragma once

#include <functional>

#include <linux/aio_abi.h>
#include <uv.h>

#include "base/result.h"
#include "base/system/descriptor.h"
#include "store/consensus/storage/segment_files.h"

namespace cc::consensus {

// All calls and all `done` functions are on the thread of the loop; `done` never runs within a call.
class DiskIo {
 public:
  explicit DiskIo(uv_loop_t& loop);
  DiskIo(const DiskIo&) = delete;
  ~DiskIo();  // requires: closed()

  // Runs `work` on a thread of libuv.
  void run(std::move_only_function<void()> work, std::move_only_function<void()> done);

  // `done` gets 0 when the bytes are on disk, or an errno. One write at a time.
  //
  // It uses the kernel's asynchronous I/O: then the disk starts at once, also if all cores are busy. If the kernel does
  // not complete the write that way, a thread repeats it.
  void write(const BlockWrite& write, std::move_only_function<void(int error)> done);

  bool idle() const { return running_ == 0 && !write_done_; }
  void close();  // requires: idle(). closed() follows in this iteration of the loop or the next
  bool closed() const { return !polling_; }

 private:
  void take_completion();
  void write_on_thread();

  uv_loop_t& loop_;
  int running_ = 0;
  aio_context_t context_ = 0;
  Descriptor completions_;  // an eventfd
  uv_poll_t poll_{};
  bool polling_ = false;  // otherwise there is no asynchronous I/O
  BlockWrite write_;
  int write_error_ = 0;
  std::move_only_function<void(int error)> write_done_;
};

}  // namespace cc::consensus
