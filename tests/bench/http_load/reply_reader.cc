#include "http_load/reply_reader.h"

#include <charconv>

#include <strings.h>

namespace cc::bench {
namespace {

constexpr std::size_t kMaxHeadBytes = 64 * 1024;
constexpr std::string_view kEnd = "\r\n\r\n";
constexpr std::string_view kLength = "\r\ncontent-length:";

std::size_t find_length(std::string_view head) {
  for (std::size_t offset = head.find("\r\n"); offset != std::string_view::npos;
       offset = head.find("\r\n", offset + 2)) {
    if (head.size() - offset >= kLength.size() &&
        ::strncasecmp(head.data() + offset, kLength.data(), kLength.size()) == 0) {
      return offset + kLength.size();
    }
  }
  return std::string_view::npos;
}

}  // namespace

bool ReplyReader::consume_head(std::string_view& bytes) {
  if (partial_.empty()) {
    const std::size_t end = bytes.find(kEnd);
    if (end != std::string_view::npos) {
      const std::string_view head = bytes.substr(0, end + kEnd.size());
      bytes.remove_prefix(head.size());
      return parse(head);
    }
  }
  const std::size_t before = partial_.size();
  partial_ += bytes;
  const std::size_t end = partial_.find(kEnd, before < kEnd.size() ? 0 : before - kEnd.size());
  if (end == std::string::npos) {
    failed_ = partial_.size() > kMaxHeadBytes;
    return false;
  }
  bytes.remove_prefix(end + kEnd.size() - before);
  const bool parsed = parse(std::string_view(partial_).substr(0, end + kEnd.size()));
  partial_.clear();
  return parsed;
}

bool ReplyReader::parse(std::string_view head) {
  failed_ = true;
  if (!head.starts_with("HTTP/1.") || head.size() < 12) return false;
  if (std::from_chars(head.data() + 9, head.data() + 12, status_).ec != std::errc{}) return false;
  body_remaining_ = 0;
  if (const std::size_t offset = find_length(head); offset != std::string_view::npos) {
    std::string_view text = head.substr(offset);
    text.remove_prefix(text.find_first_not_of(' '));
    if (std::from_chars(text.data(), text.data() + text.size(), body_remaining_).ec != std::errc{}) return false;
  } else if (status_ != 204 && status_ != 304) {
    return false;
  }
  if (status_ == 204 || status_ == 304) body_remaining_ = 0;
  in_body_ = true;
  failed_ = false;
  return true;
}

}  // namespace cc::bench
