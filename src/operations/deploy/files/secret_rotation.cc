#include "operations/deploy/files/secret_rotation.h"

#include <filesystem>

#include "base/text/text.h"
#include "operations/deploy/files/secrets.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kNextSuffix = ".next", kPreviousSuffix = ".previous", kUntilSuffix = ".until";

}  // namespace

bool SecretRotation::has(std::string_view suffix) const {
  std::error_code error;
  return std::filesystem::exists(with(suffix), error);
}

SecretRotation::Phase SecretRotation::phase() const {
  if (has(kNextSuffix)) return Phase::announced;
  if (!has(kPreviousSuffix)) return Phase::none;
  return has(kUntilSuffix) ? Phase::waiting : Phase::switched;
}

Result<std::string> SecretRotation::also_accepted() const {
  const Phase now = phase();
  if (now == Phase::none) return std::string();
  TRY(const std::string text, read_file(with(now == Phase::announced ? kNextSuffix : kPreviousSuffix)));
  return std::string(trim(text));
}

Result<Wall> SecretRotation::waits_until() const {
  TRY(const std::string text, read_file(with(kUntilSuffix)));
  auto until = parse_time(trim(text));
  if (!until) return fail(std::move(until).error().with_context(with(kUntilSuffix).string()));
  return until;
}

Result<> SecretRotation::begin() const {
  if (phase() != Phase::none) return {};
  return write_file(with(kNextSuffix), new_secret() + "\n", 0600);
}

Result<bool> SecretRotation::advance(Wall now, std::chrono::milliseconds overlap) const {
  const Phase current = phase();
  if (current == Phase::none) return false;
  if (current == Phase::announced) {
    TRY(const std::string old, read_file(file_));
    TRYV(remove_tree(with(kUntilSuffix)));
    TRYV(write_file(with(kPreviousSuffix), old, 0600));
    TRYV(move_file(with(kNextSuffix), file_));  // this ends the phase
    return true;
  }
  if (overlap > std::chrono::milliseconds::zero()) {
    if (current == Phase::switched) TRYV(write_file(with(kUntilSuffix), format_time(now + overlap) + "\n", 0600));
    TRY(const Wall until, waits_until());
    if (now < until) return false;
  }
  TRYV(remove_tree(with(kPreviousSuffix)));
  TRYV(remove_tree(with(kUntilSuffix)));
  return true;
}

}  // namespace cc::deploy
