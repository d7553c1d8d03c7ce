#include "store/consensus/membership/restore_registry.h"

#include <string>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/text/text.h"
#include "store/consensus/membership/errors.h"

namespace cc::consensus {

Result<> RestoreRegistry::assign_restore_id(MemberId self) {
  TRYV(load());
  return add(self, get_little_endian<std::uint64_t>(random_bytes(sizeof(std::uint64_t))) | 1);
}

std::uint64_t RestoreRegistry::find_restore_id(MemberId member) {
  if (!load()) return 0;
  const auto found = restore_ids_.find(member);
  return found == restore_ids_.end() ? 0 : found->second;
}

Result<> RestoreRegistry::register_peer(const NodeInfo& peer) {
  if (peer.restore_id == 0) return {};
  TRYV(load());
  const auto found = restore_ids_.find(peer.member_id);
  if (found == restore_ids_.end()) return add(peer.member_id, peer.restore_id);
  if (found->second == peer.restore_id) return {};
  return fail(errors::NodeRestoredAlone{.node = peer.node_id.text()});
}

// Lines of "MEMBER NUMBER".
Result<> RestoreRegistry::load() {
  if (loaded_) return {};
  const auto content = read_file(file_);
  if (!content && content.error().code != Code::not_found) return fail(content.error());
  std::map<MemberId, std::uint64_t> restore_ids;
  for (const auto& line : split(content ? std::string_view(*content) : "", '\n')) {
    if (line.empty()) continue;
    const auto parts = split(line, ' ');
    if (parts.size() != 2)
      return fail(errors::RestoreRecordCorrupt{.file = file_.string(), .line = escape_unprintable(line, 80)});
    TRY(const MemberId member, parse_uint(parts[0], file_.string()));
    TRY(restore_ids[member], parse_uint(parts[1], file_.string()));
  }
  restore_ids_ = std::move(restore_ids);
  loaded_ = true;
  return {};
}

Result<> RestoreRegistry::add(MemberId member, std::uint64_t restore_id) {
  auto restore_ids = restore_ids_;
  restore_ids[member] = restore_id;
  std::string content;
  for (const auto& [member_id, id] : restore_ids)
    content += fmt::format("{} {}\n", member_id, id);
  TRYV(write_file(file_, content));
  restore_ids_ = std::move(restore_ids);
  return {};
}

}  // namespace cc::consensus
