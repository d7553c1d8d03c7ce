#include "store/consensus/storage/log_directory.h"

#include <sys/stat.h>
#include <system_error>

#include <optional>
#include <string>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/text/text.h"
#include "store/consensus/storage/errors.h"
#include "store/consensus/storage/metadata_files.h"
#include "store/consensus/storage/segment_files.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kDirectoryFormat = "config-center log 4";

std::string format_owner_file(const NodeId& node, MemberId member) {
  return fmt::format("{}\nnode {}\nmember {}\n", kDirectoryFormat, node, member);
}

struct DirectoryOwner {
  std::string node;
  MemberId member = 0;
};
// nullopt if `content` has another format.
std::optional<DirectoryOwner> parse_owner_file(std::string_view content) {
  const auto lines = split(content, '\n');
  const auto field = [&](std::size_t line, std::string_view name) {
    const bool present = line < lines.size() && lines[line].starts_with(name);
    return present ? std::string(lines[line].substr(name.size())) : std::string();
  };
  if (lines.empty() || lines[0] != kDirectoryFormat) return std::nullopt;
  DirectoryOwner owner{.node = field(1, "node ")};
  const auto member = parse_uint(field(2, "member "), "a member");
  if (owner.node.empty() || !member || *member == 0) return std::nullopt;
  owner.member = *member;
  return owner;
}

}  // namespace

MemberId generate_member_id() {
  return get_little_endian<std::uint64_t>(random_bytes(sizeof(MemberId))) | MemberId{1} << 62;
}

Result<LogDirectory> LogDirectory::open(const Path& path, const NodeId& node, MemberId member) {
  if (auto created = make_directories(path, 0700); !created) {
    return fail(errors::RaftDirectoryUnusable{.cause = created.error()});
  }
  const auto content = read_file(path / "node");
  if (!content && content.error().code == Code::not_found) {
    if (member == 0) member = generate_member_id();
    TRYV(write_file(path / "node", format_owner_file(node, member)));
    return LogDirectory(path, member);
  }
  if (!content) return fail(content.error());
  const auto owner = parse_owner_file(*content);
  if (!owner) {
    return fail(errors::RaftLogFormatUnknown{.directory = path.string()});
  }
  if (owner->node != node.text()) {
    return fail(
        errors::RaftDirectoryOfOtherNode{.directory = path.string(), .owner = owner->node, .node = node.text()});
  }
  return LogDirectory(path, owner->member);
}

Result<bool> LogDirectory::recover_if_exists() const {
  TRY(const bool has_entries, close_open_segments(path_));
  TRY(const auto snapshot, read_snapshot_record(path_));
  return has_entries || snapshot.has_value();
}

Result<Index> LogDirectory::read_commit_index() const {
  const auto content = read_file(path_ / "committed");
  if (!content && content.error().code == Code::not_found) return 0;
  if (!content) return fail(content.error());
  return parse_uint(trim(*content), (path_ / "committed").string());
}

Result<> LogDirectory::save_commit_index(Index index) const {
  return write_file(path_ / "committed", fmt::format("{}\n", index));
}

std::uint64_t LogDirectory::log_bytes() const noexcept {
  std::uint64_t total = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path_, error), end; !error && it != end; it.increment(error)) {
    struct stat info{};
    if (::stat(it->path().c_str(), &info) == 0 && S_ISREG(info.st_mode))
      total += static_cast<std::uint64_t>(info.st_blocks) * 512;
  }
  return total;
}

}  // namespace cc::consensus
