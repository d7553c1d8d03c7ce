#include "base/compression.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <new>

#include <zstd.h>

namespace cc {
namespace {

constexpr int kZstdFastLevel = 1;
// This level builds no Huffman table, which takes most of the time for a small input: 1 kB is compressed in half the
// time, and decompressed in a quarter, for 130 more bytes.
constexpr int kZstdSmallInputLevel = -1;
constexpr std::size_t kMaxSmallInputBytes = 2048;
// With a longer dictionary, the fast level's hash table no longer finds matches near its start.
constexpr std::size_t kLongPrefixBytes = 16u << 10;
constexpr int kMinWindowLog = 10;
constexpr int kMaxWindowLog = 27;  // The largest window that every decoder accepts.
constexpr std::size_t kMaxCachedContextBytes = 256u << 10;

using ZstdCompressor = std::unique_ptr<ZSTD_CCtx, decltype([](ZSTD_CCtx* context) { ZSTD_freeCCtx(context); })>;
using ZstdDecompressor = std::unique_ptr<ZSTD_DCtx, decltype([](ZSTD_DCtx* context) { ZSTD_freeDCtx(context); })>;

}  // namespace

std::string zstd_compress(std::string_view bytes, std::string_view dictionary) {
  // The context is reused because creating one takes longer than compressing a small input.
  thread_local ZstdCompressor context;
  if (!context) context.reset(ZSTD_createCCtx());
  if (!context) throw std::bad_alloc();
  ZSTD_CCtx_reset(context.get(), ZSTD_reset_session_and_parameters);
  ZSTD_CCtx_setParameter(
      context.get(), ZSTD_c_compressionLevel,
      bytes.size() + dictionary.size() <= kMaxSmallInputBytes ? kZstdSmallInputLevel : kZstdFastLevel);
  if (dictionary.size() > kLongPrefixBytes) {
    const int window_log = static_cast<int>(std::bit_width(dictionary.size() + bytes.size()));
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_windowLog, std::clamp(window_log, kMinWindowLog, kMaxWindowLog));
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_enableLongDistanceMatching, 1);
  }
  if (!dictionary.empty()) ZSTD_CCtx_refPrefix(context.get(), dictionary.data(), dictionary.size());

  std::string frame;
  std::size_t size = 0;
  frame.resize_and_overwrite(ZSTD_compressBound(bytes.size()), [&](char* buffer, std::size_t capacity) {
    size = ZSTD_compress2(context.get(), buffer, capacity, bytes.data(), bytes.size());
    return ZSTD_isError(size) != 0 ? 0 : size;
  });
  if (ZSTD_sizeof_CCtx(context.get()) > kMaxCachedContextBytes) context.reset();
  if (ZSTD_isError(size) != 0) throw std::bad_alloc();  // The buffer fits any output, so only allocation can fail.
  frame.shrink_to_fit();
  return frame;
}

std::optional<std::string> zstd_decompress(std::string_view frame, std::size_t max_bytes, std::string_view dictionary) {
  const unsigned long long size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size == ZSTD_CONTENTSIZE_UNKNOWN || size == ZSTD_CONTENTSIZE_ERROR || size > max_bytes) return std::nullopt;
  if (ZSTD_findFrameCompressedSize(frame.data(), frame.size()) != frame.size()) return std::nullopt;

  thread_local ZstdDecompressor context;
  if (!context) context.reset(ZSTD_createDCtx());
  if (!context) throw std::bad_alloc();
  ZSTD_DCtx_reset(context.get(), ZSTD_reset_session_and_parameters);
  if (!dictionary.empty() &&
      ZSTD_isError(ZSTD_DCtx_refPrefix(context.get(), dictionary.data(), dictionary.size())) != 0)
    throw std::bad_alloc();

  std::string bytes(size, '\0');
  if (ZSTD_decompressDCtx(context.get(), bytes.data(), bytes.size(), frame.data(), frame.size()) != size)
    return std::nullopt;
  return bytes;
}

}  // namespace cc
