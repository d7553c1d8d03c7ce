#include "consensus/storage/log_folder.h"

#include <sys/stat.h>
#include <system_error>

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/text/text.h"
#include "consensus/storage/segment_repair.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kFolderFormat = "config-center log 3";

std::string content_of(const NodeId& node, MemberId member) {
  return fmt::format("{}\nnode {}\nmember {}\n", kFolderFormat, node, member);
}

// Greater than every placeholder().
MemberId new_member() {
  return get_little_endian<std::uint64_t>(random_bytes(sizeof(MemberId))) | MemberId{1} << 62;
}

struct Owner {
  std::string node;
  MemberId member = 0;
};
// nullopt if `content` has another format.
std::optional<Owner> owner_in(std::string_view content) {
  const auto lines = split(content, '\n');
  const auto after = [&](std::size_t line, std::string_view name) {
    const bool there = line < lines.size() && lines[line].starts_with(name);
    return there ? std::string(lines[line].substr(name.size())) : std::string();
  };
  if (lines.empty() || lines[0] != kFolderFormat) return std::nullopt;
  Owner owner{.node = after(1, "node ")};
  const auto member = parse_uint(after(2, "member "), "a member");
  if (owner.node.empty() || !member || *member == 0) return std::nullopt;
  owner.member = *member;
  return owner;
}

struct Files {
  std::map<unsigned long long, Path> open_segments;         // by their numbers
  std::map<unsigned long long, unsigned long long> closed;  // last entry of each closed segment, by its first
  std::optional<Index> snapshot;                            // the newest
};

// The names that libraft gives its files.
Result<Files> look(const Path& folder) {
  Files found;
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    names.insert(at->path().filename().string());
  }
  if (error) return fail(Code::unavailable, fmt::format("cannot read {}: {}", folder.string(), error.message()));
  for (const std::string& name : names) {
    unsigned long long first = 0;
    unsigned long long second = 0;
    unsigned long long third = 0;
    int used = 0;
    const int length = static_cast<int>(name.size());
    if (std::sscanf(name.c_str(), "%016llu-%016llu%n", &first, &second, &used) == 2 && used == length) {
      found.closed.emplace(first, second);
    } else if (std::sscanf(name.c_str(), "open-%llu%n", &first, &used) == 1 && used == length) {
      found.open_segments.emplace(first, folder / name);
    } else if (std::sscanf(name.c_str(), "snapshot-%llu-%llu-%llu%n", &first, &second, &third, &used) == 3 &&
               used == length && names.contains(name + ".meta")) {
      found.snapshot = std::max<Index>(found.snapshot.value_or(0), second);
    }
  }
  return found;
}

// A crash during the creation of the first log leaves a first term and no entry. Nothing was acknowledged yet, and
// libraft would neither create the log again nor start. The file of a node that has voted is kept.
Result<> remove_incomplete_log(const Path& folder) {
  std::error_code error;
  if (std::filesystem::exists(folder / "metadata2", error)) return {};
  const auto metadata = read_file(folder / "metadata1");
  if (!metadata || metadata->size() < 16 ||
      get_little_endian<std::uint64_t>(std::string_view(*metadata).substr(8)) != 1) {
    return {};
  }
  constexpr std::size_t kVoteAt = 24;
  if (metadata->size() >= kVoteAt + 8 &&
      get_little_endian<std::uint64_t>(std::string_view(*metadata).substr(kVoteAt)) != 0)
    return {};
  std::filesystem::remove(folder / "metadata1", error);
  if (error)
    return fail(Code::unavailable,
                fmt::format("cannot remove {}: {}", (folder / "metadata1").string(), error.message()));
  return {};
}

}  // namespace

Result<LogFolder> LogFolder::open(const Path& path, const NodeId& node, MemberId member) {
  if (auto made = make_directories(path, 0700); !made) {
    return fail(Code::unavailable, std::move(made).error().message + ": correct the path or its permissions");
  }
  const auto content = read_file(path / "node");
  if (!content && content.error().code == Code::not_found) {
    if (member == 0) member = new_member();
    TRYV(write_file(path / "node", content_of(node, member)));
    return LogFolder(path, member);
  }
  if (!content) return fail(content.error());
  const auto owner = owner_in(*content);
  if (!owner) {
    return fail(Code::conflict,
                fmt::format("{} is not a log that this version can read (see the file \"node\" in it): use the version "
                            "that wrote it, or another folder",
                            path.string()));
  }
  if (owner->node != node.text()) {
    return fail(Code::conflict, fmt::format("{} belongs to node {}, and this is node {}: correct raft.node_id, or use "
                                            "another folder",
                                            path.string(), owner->node, node));
  }
  return LogFolder(path, owner->member);
}

Result<bool> LogFolder::prepare() const {
  TRY(Files found, look(path_));
  if (!found.open_segments.empty()) {
    std::vector<Path> segments;
    segments.reserve(found.open_segments.size());
    for (const auto& [number, path] : found.open_segments)
      segments.push_back(path);
    TRYV(repair_open_segments(segments));
    TRY(found, look(path_));
    segments.clear();
    for (const auto& [number, path] : found.open_segments)
      segments.push_back(path);
    TRYV(close_overtaken_segments(segments, found.closed, found.snapshot.value_or(0)));
    TRY(found, look(path_));
  }
  if (!found.snapshot && found.closed.empty() && found.open_segments.empty()) {
    TRYV(remove_incomplete_log(path_));
    return false;
  }
  // Without a snapshot there is a segment: otherwise the function has returned above.
  const auto begins = [&] {
    return found.closed.empty() ? begins_a_log(found.open_segments.begin()->second) : found.closed.begin()->first == 1;
  };
  if (!found.snapshot && !begins()) {
    return fail(
        Code::corruption,
        fmt::format("the log in {} lacks its beginning and has no snapshot: files were removed from it. Put them "
                    "back, or move the folder and the state away and restore a backup",
                    path_.string()));
  }
  return true;
}

Result<Index> LogFolder::committed() const {
  const auto content = read_file(path_ / "committed");
  if (!content && content.error().code == Code::not_found) return 0;
  if (!content) return fail(content.error());
  return parse_uint(trim(*content), (path_ / "committed").string());
}

Result<> LogFolder::set_committed(Index index) const {
  return write_file(path_ / "committed", fmt::format("{}\n", index));
}

std::uint64_t LogFolder::log_bytes() const noexcept {
  std::uint64_t total = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path_, error), end; !error && at != end; at.increment(error)) {
    struct stat info{};
    if (::stat(at->path().c_str(), &info) == 0 && S_ISREG(info.st_mode))
      total += static_cast<std::uint64_t>(info.st_blocks) * 512;
  }
  return total;
}

}  // namespace cc::consensus
