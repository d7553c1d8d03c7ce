#include "server/service/changes/edited_keys.h"

#include <string_view>

#include "model/encrypted_content.h"

namespace cc::service {
namespace {

struct EditSide {
  ConfigFormat format = ConfigFormat::properties;
  std::string_view content{};
  bool is_secret = false;

  bool is_readable() const { return !is_secret && !is_encrypted(content) && can_flatten(format); }
};

EditSide to_edit_side(const ReleasePtr& release) {
  if (!release || release->deleted) return {};
  return {release->format, release->content.unchecked_bytes(), release->is_secret};
}

}  // namespace

std::optional<std::vector<ChangedKey>> find_edited_keys(const state::Queries& queries, ChangeNumber number,
                                                        const Edit& edit, const Deadline& deadline) {
  const Result<ReleasePtr> none = ReleasePtr();
  const bool has_stored_content = !edit.remove && number != 0;
  const ReleaseNumber base = edit.release_number != 0 ? edit.release_number - 1 : edit.base_release;
  const Result<ReleasePtr> before = base != 0 ? queries.get_release(edit.address, base) : none;
  const Result<ReleasePtr> after = !has_stored_content        ? none
                                   : edit.release_number != 0 ? queries.get_release(edit.address, edit.release_number)
                                                              : queries.get_edit_content(edit.address, number);
  if (!before || !after || edit.masked || (has_stored_content && !*after)) return std::nullopt;
  const EditSide from = to_edit_side(*before);
  const EditSide to = edit.remove || has_stored_content ? to_edit_side(*after) : EditSide{edit.format, edit.content};
  if (!from.is_readable() || !to.is_readable()) return std::nullopt;
  return diff_keys(from.format, from.content, to.format, to.content, deadline);
}

}  // namespace cc::service
