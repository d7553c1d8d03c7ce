#include "contract/configs/commit_history.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<CommittedFile> tag) {
  using T = CommittedFile;
  return make_descriptor(tag, {}, member<&T::address>("address"), member<&T::before>("before"),
                         member<&T::after>("after"));
}

RecordDescriptor describe(TypeTag<CommitAuthor> tag) {
  return make_descriptor(tag, {}, member<&CommitAuthor::name>("name"), member<&CommitAuthor::email>("email"));
}

RecordDescriptor describe(TypeTag<GitCommit> tag) {
  using T = GitCommit;
  return make_descriptor(tag, {}, member<&T::hash>("hash"), member<&T::parents>("parents").omit_empty(),
                         member<&T::subject>("subject").omit_empty(), member<&T::authors>("authors").omit_empty(),
                         member<&T::files>("files").omit_empty());
}

RecordDescriptor describe(TypeTag<CommitHistory> tag) {
  using T = CommitHistory;
  return make_descriptor(tag, {}, member<&T::commits>("commits"), member<&T::time_seconds>("time"),
                         member<&T::lists_files>("lists_files").omit_empty(),
                         member<&T::keeps_comment>("keeps_comment").omit_empty());
}

}  // namespace cc::contract
