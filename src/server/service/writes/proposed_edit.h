// What an author wants to do to one config, through whichever protocol.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "model/changes/change.h"
#include "model/types.h"
#include "server/service/configs/expected_revision.h"
#include "store/view/packed_release.h"

namespace cc::service {

// The sources of an edit.
struct NewContent {
  std::string text{};
  std::optional<ConfigFormat> format{};  // Defaults to default_config_format().
  bool allow_empty = false;              // Accepts blank text for a config that has content.
};
// The draft of the config, with the base that it was saved with.
struct FromDraft {
  std::optional<ExpectedRevision> revision{};
};
// An edit of an open change, with its content and its base. Both objects must outlive the submission.
struct FromChange {
  const Change* change = nullptr;
  const Edit* edit = nullptr;
};
// An earlier release of the same config, for a rollback. Only the schemas apply to it, and it may be hidden from the
// caller. Set ProposedEdit::rolled_back_from too, unless it has been merged with later releases.
struct RestoredRelease {
  ReleasePtr release{};
  bool keeps_passwords = true;  // Those of the published release stay. A planner that has decided this clears it.
};
// The release of a config in another environment. Its secrets need the permission `reveal`.
struct CopiedRelease {
  view::PackedReleasePtr release{};
};
struct Removal {};
// In an update of a change, the edit that it already has.
struct KeptEdit {};

struct ProposedEdit {
  ConfigAddress address;
  std::variant<NewContent, FromDraft, FromChange, RestoredRelease, CopiedRelease, Removal, KeptEdit> source{};
  // The release from which the author of a NewContent or a Removal started, or 0 if there was none. The edit is merged
  // with what was published since. Without a base, it replaces whatever is published.
  std::optional<ReleaseNumber> base_release{};
  std::optional<ExpectedRevision> expected_revision{};  // Of the config.
  std::optional<bool> secret{};                         // Absent keeps the flag, even that of a deleted config.
  ReleaseNumber rolled_back_from = 0;                   // As in Edit.
  // As in log::PublishConfigs::Item.
  std::optional<std::uint64_t> consul_flags{};
  std::string declared_type{}, encrypted_data_key{};

  template <class Source>
  bool is() const {
    return std::holds_alternative<Source>(source);
  }
  bool removes_config() const {
    const auto* const stored = std::get_if<FromChange>(&source);
    return stored != nullptr ? stored->edit->remove : is<Removal>();
  }
};

}  // namespace cc::service
