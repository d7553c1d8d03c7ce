// The Git history of the files of an import. It is the member "git" of the zip's .config-center.json.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

inline constexpr std::string_view kCommitHistoryMember = "git";

struct CommittedFile {
  std::string address{};
  std::string before{}, after{};  // The IDs of its blobs, which are only compared with each other.
};
RecordDescriptor describe(TypeTag<CommittedFile>);

struct CommitAuthor {
  std::string name{}, email{};
};
RecordDescriptor describe(TypeTag<CommitAuthor>);

struct GitCommit {
  std::string hash{};
  std::vector<std::string> parents{};
  std::string subject{};
  std::vector<CommitAuthor> authors{};  // The first is its author. The others are co-authors and aliases.
  std::vector<CommittedFile> files{};
};
RecordDescriptor describe(TypeTag<GitCommit>);

struct CommitHistory {
  std::vector<GitCommit> commits{};  // The applied one, and then its ancestors, each before its parents.
  std::int64_t time_seconds = 0;     // The Unix commit time of the first.
  bool lists_files = false;          // False if Git does not track the files, as when the job has generated them.
  bool keeps_comment = false;        // The user has chosen the import's comment, so the commits do not replace it.
};
RecordDescriptor describe(TypeTag<CommitHistory>);

}  // namespace cc::contract
