// Changes the clocks of a node into which it is preloaded. The file SHIFTED_CLOCK contains a Shift, and can change at
// any time. (libfaketime causes a deadlock with jemalloc.)
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <ctime>

namespace {

struct Shift {
  std::int64_t seconds;  // by which the wall clock is ahead
  // Between these nanoseconds of the monotonic clock, that clock drifts: it is `percent` too fast for the first half of
  // the time, and as much too slow for the second. It is never behind, and ends without an offset, because the kernel
  // compares the deadlines of waiting threads with its own clock.
  std::int64_t percent, from, until;
};
const volatile Shift* shift = nullptr;

[[gnu::constructor]] void open_shift() {
  const char* file = std::getenv("SHIFTED_CLOCK");
  const int descriptor = file == nullptr ? -1 : open(file, O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return;
  void* mapped = mmap(nullptr, sizeof *shift, PROT_READ, MAP_SHARED, descriptor, 0);
  if (mapped != MAP_FAILED) shift = static_cast<const Shift*>(mapped);
  close(descriptor);
}

timespec now(clockid_t clock) {
  timespec time{};
  syscall(SYS_clock_gettime, clock, &time);
  if (shift == nullptr) return time;
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) time.tv_sec += shift->seconds;
  if (clock != CLOCK_MONOTONIC) return time;
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::int64_t real = time.tv_sec * kSecond + time.tv_nsec;
  const std::int64_t drifting = std::max<std::int64_t>(0, std::min(real - shift->from, shift->until - real));
  const std::int64_t shifted = real + drifting * shift->percent / 100;
  return {shifted / kSecond, shifted % kSecond};
}

}  // namespace

// Allocators read the time before initialization: nothing here may allocate or look up a symbol.
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  *time = now(clock);
  return 0;
}

extern "C" int gettimeofday(timeval* time, void*) noexcept {
  const timespec real = now(CLOCK_REALTIME);
  *time = {real.tv_sec, real.tv_nsec / 1000};
  return 0;
}

extern "C" std::time_t time(std::time_t* out) noexcept {
  const std::time_t seconds = now(CLOCK_REALTIME).tv_sec;
  if (out != nullptr) *out = seconds;
  return seconds;
}
