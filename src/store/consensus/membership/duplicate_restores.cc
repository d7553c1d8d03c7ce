#include "store/consensus/membership/duplicate_restores.h"

#include <string>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/text/text.h"
#include "store/consensus/membership/errors.h"

namespace cc::consensus {

Result<> DuplicateRestores::begin(MemberId self) {
  TRYV(load());
  return add(self, get_little_endian<std::uint64_t>(random_bytes(sizeof(std::uint64_t))) | 1);
}

std::uint64_t DuplicateRestores::number_of(MemberId member) {
  if (!load()) return 0;
  const auto found = numbers_.find(member);
  return found == numbers_.end() ? 0 : found->second;
}

Result<> DuplicateRestores::meet(const NodeInfo& member) {
  if (member.restored == 0) return {};
  TRYV(load());
  const auto found = numbers_.find(member.member);
  if (found == numbers_.end()) return add(member.member, member.restored);
  if (found->second == member.restored) return {};
  return fail(errors::NodeRestoredAlone{.node = member.node.text()});
}

// Lines of "MEMBER NUMBER".
Result<> DuplicateRestores::load() {
  if (loaded_) return {};
  const auto content = read_file(file_);
  if (!content && content.error().code != Code::not_found) return fail(content.error());
  std::map<MemberId, std::uint64_t> numbers;
  for (const auto& line : split(content ? std::string_view(*content) : "", '\n')) {
    if (line.empty()) continue;
    const auto parts = split(line, ' ');
    if (parts.size() != 2)
      return fail(errors::RecordOfRestoresDamaged{.file = file_.string(), .line = printable(line, 80)});
    TRY(const MemberId member, parse_uint(parts[0], file_.string()));
    TRY(numbers[member], parse_uint(parts[1], file_.string()));
  }
  numbers_ = std::move(numbers);
  loaded_ = true;
  return {};
}

Result<> DuplicateRestores::add(MemberId member, std::uint64_t number) {
  auto numbers = numbers_;
  numbers[member] = number;
  std::string content;
  for (const auto& [each, its] : numbers)
    content += fmt::format("{} {}\n", each, its);
  TRYV(write_file(file_, content));
  numbers_ = std::move(numbers);
  return {};
}

}  // namespace cc::consensus
