#include "store/consensus/membership/member_list.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/little_endian.h"
#include "store/consensus/membership/errors.h"

namespace cc::consensus {
namespace {

constexpr char kFormat = 1;
constexpr MemberId kPlaceholder = MemberId{1} << 61;  // below the ids of directories
constexpr char kVoter = 1, kObserver = 0, kJoining = 2;

char encode_membership(MemberType membership) {
  return membership == MemberType::voter ? kVoter : membership == MemberType::observer ? kObserver : kJoining;
}

}  // namespace

MemberId make_placeholder_member_id(std::uint64_t seed) {
  return seed % kPlaceholder | kPlaceholder;
}
bool is_placeholder_member_id(MemberId id) {
  return id / kPlaceholder == 1;
}

const Member* MemberList::find(MemberId id) const {
  const auto found = std::ranges::find(items, id, &Member::member_id);
  return found == items.end() ? nullptr : &*found;
}

const Member* MemberList::find_by_node_id(const NodeId& node) const {
  const auto found = std::ranges::find(items, node, &Member::node_id);
  return found == items.end() ? nullptr : &*found;
}

bool MemberList::is_voter(MemberId id) const {
  const Member* member = find(id);
  return member != nullptr && member->type == MemberType::voter;
}

std::size_t MemberList::voter_count() const {
  return static_cast<std::size_t>(std::ranges::count(items, MemberType::voter, &Member::type));
}

Result<MemberList> MemberList::with_change(const MembershipChange& change, MemberId new_member_id) const {
  MemberList next = *this;
  const auto found = std::ranges::find(next.items, change.node_id, &Member::node_id);
  const auto same_address = std::ranges::find(items, change.address, &Member::address);
  switch (change.kind) {
    case MembershipChange::Kind::add_voter:
    case MembershipChange::Kind::add_observer:
      if (found != next.items.end()) {
        return fail(errors::NodeAlreadyInCluster{
            .node = found->node_id.text(), .address = found->address, .membership = to_string(found->type)});
      }
      break;
    case MembershipChange::Kind::transfer_leadership:
    case MembershipChange::Kind::step_down:
      return fail(Code::internal, "a leadership transfer is not a membership change");
    default:
      if (found == next.items.end()) return fail(errors::NodeNotInCluster{.node = change.node_id.text()});
  }
  if (!change.address.empty() && same_address != items.end()) {
    return fail(errors::NodeAddressTaken{.address = change.address, .node = same_address->node_id.text()});
  }
  switch (change.kind) {
    case MembershipChange::Kind::add_voter:
    case MembershipChange::Kind::add_observer:
      next.items.push_back(
          {.member_id = new_member_id,
           .address = change.address,
           .type = change.kind == MembershipChange::Kind::add_voter ? MemberType::joining : MemberType::observer,
           .node_id = change.node_id});
      break;
    case MembershipChange::Kind::promote:
      if (found->type != MemberType::observer) {
        return found->type == MemberType::voter ? fail(errors::NodeAlreadyVoter{.node = found->node_id.text()})
                                                : fail(errors::NodeAlreadyJoining{.node = found->node_id.text()});
      }
      found->type = MemberType::joining;
      break;
    case MembershipChange::Kind::demote:
      if (found->type == MemberType::observer) {
        return fail(errors::NodeAlreadyObserver{.node = found->node_id.text()});
      }
      found->type = MemberType::observer;
      break;
    case MembershipChange::Kind::remove:
      next.items.erase(found);
      break;
    case MembershipChange::Kind::update_address:
      found->address = change.address;
      break;
    case MembershipChange::Kind::transfer_leadership:
    case MembershipChange::Kind::step_down:
      break;
  }
  if (next.voter_count() == 0) return fail(errors::ClusterNeedsVoter{});
  return next;
}

Result<MemberList> MemberList::with_new_member_id(const NodeId& node, MemberId id) const {
  MemberList next = *this;
  const auto found = std::ranges::find(next.items, node, &Member::node_id);
  if (found == next.items.end()) return fail(errors::NodeNotInCluster{.node = node.text()});
  if (id == 0 || find(id) != nullptr) return fail(errors::MemberIdOfAnotherNode{.node = node.text()});
  found->member_id = id;
  if (found->type == MemberType::voter) found->type = MemberType::joining;
  if (next.voter_count() == 0) return fail(errors::OnlyVoterLostData{.node = node.text()});
  return next;
}

std::string MemberList::encode() const {
  const auto put_number = [](std::string& destination, std::uint64_t number) {
    char bytes[sizeof number];
    put_little_endian(bytes, number);
    destination.append(bytes, sizeof bytes);
  };
  std::string out(1, kFormat);
  put_number(out, items.size());
  for (const Member& member : items) {
    put_number(out, member.member_id);
    out += fmt::format("{}@{}", member.node_id, member.address);
    out += '\0';
    out += encode_membership(member.type);
  }
  if (std::ranges::any_of(items, [](const Member& member) { return !member.site.empty(); })) {
    for (const Member& member : items)
      out += member.site + '\0';
  }
  out.resize((out.size() + 7) / 8 * 8);
  return out;
}

Result<MemberList> MemberList::decode(std::string_view bytes) {
  const auto format_error = [] { return fail(errors::MemberListFormatUnknown{}); };
  constexpr std::size_t kNumberBytes = sizeof(std::uint64_t);
  if (bytes.size() < 1 + kNumberBytes || bytes[0] != kFormat) return format_error();
  const auto count = get_little_endian<std::uint64_t>(bytes.substr(1));
  bytes.remove_prefix(1 + kNumberBytes);
  MemberList members;
  for (std::uint64_t i = 0; i < count; ++i) {
    if (bytes.size() < kNumberBytes) return format_error();
    Member member{.member_id = get_little_endian<std::uint64_t>(bytes)};
    bytes.remove_prefix(kNumberBytes);
    const std::size_t end = bytes.find('\0');
    if (end == std::string_view::npos || end + 1 >= bytes.size()) return format_error();
    const std::size_t at = bytes.find('@');
    if (at >= end) return format_error();
    member.node_id = NodeId::from_unchecked(std::string(bytes.substr(0, at)));
    member.address = bytes.substr(at + 1, end - at - 1);
    const char code = bytes[end + 1];
    if (code != kVoter && code != kObserver && code != kJoining) return format_error();
    member.type = code == kVoter ? MemberType::voter : code == kObserver ? MemberType::observer : MemberType::joining;
    bytes.remove_prefix(end + 2);
    if (member.member_id == 0 || member.node_id.empty() || members.find(member.member_id) != nullptr)
      return format_error();
    members.items.push_back(std::move(member));
  }
  for (Member& member : members.items) {
    member.site = bytes.substr(0, bytes.find('\0'));
    bytes.remove_prefix(std::min(bytes.size(), member.site.size() + 1));
  }
  return members;
}

}  // namespace cc::consensus
