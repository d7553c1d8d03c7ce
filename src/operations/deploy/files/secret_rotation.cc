#include "operations/deploy/files/secret_rotation.h"

#include <filesystem>

#include "base/text/text.h"
#include "operations/deploy/files/secrets.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kNextSuffix = ".next", kPreviousSuffix = ".previous", kUntilSuffix = ".until";

}  // namespace

bool SecretRotation::has_file(std::string_view suffix) const {
  std::error_code error;
  return std::filesystem::exists(path_with_suffix(suffix), error);
}

SecretRotation::Phase SecretRotation::phase() const {
  if (has_file(kNextSuffix)) return Phase::staged;
  if (!has_file(kPreviousSuffix)) return Phase::none;
  return has_file(kUntilSuffix) ? Phase::overlapping : Phase::switched;
}

Result<std::string> SecretRotation::read_secondary_secret() const {
  const Phase current = phase();
  if (current == Phase::none) return std::string();
  TRY(const std::string text, read_file(path_with_suffix(current == Phase::staged ? kNextSuffix : kPreviousSuffix)));
  return std::string(trim(text));
}

Result<Timestamp> SecretRotation::read_overlap_deadline() const {
  TRY(const std::string text, read_file(path_with_suffix(kUntilSuffix)));
  auto deadline = parse_timestamp(trim(text));
  if (!deadline) return fail(std::move(deadline).error().with_context(path_with_suffix(kUntilSuffix).string()));
  return deadline;
}

Result<> SecretRotation::start() const {
  if (phase() != Phase::none) return {};
  return write_file(path_with_suffix(kNextSuffix), generate_secret() + "\n", 0600);
}

Result<bool> SecretRotation::advance(Timestamp now, std::chrono::milliseconds overlap_duration) const {
  const Phase current = phase();
  if (current == Phase::none) return false;
  if (current == Phase::staged) {
    TRY(const std::string old, read_file(file_));
    TRYV(remove_tree(path_with_suffix(kUntilSuffix)));
    TRYV(write_file(path_with_suffix(kPreviousSuffix), old, 0600));
    TRYV(move_file(path_with_suffix(kNextSuffix), file_));  // this ends the phase
    return true;
  }
  if (overlap_duration > std::chrono::milliseconds::zero()) {
    if (current == Phase::switched)
      TRYV(write_file(path_with_suffix(kUntilSuffix), format_timestamp(now + overlap_duration) + "\n", 0600));
    TRY(const Timestamp deadline, read_overlap_deadline());
    if (now < deadline) return false;
  }
  TRYV(remove_tree(path_with_suffix(kPreviousSuffix)));
  TRYV(remove_tree(path_with_suffix(kUntilSuffix)));
  return true;
}

}  // namespace cc::deploy
