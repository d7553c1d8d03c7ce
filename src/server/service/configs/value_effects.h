// What a content would do to the values of a release, in a form that shows whether it repeats another content.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

enum class EffectKind : unsigned char { added, replaced, removed };

// One effect of a change on a value. Its path omits item, document and line numbers, which other changes can shift.
struct ValueEffect {
  EffectKind kind;
  std::string path, item;
  std::optional<std::string> value;  // nullopt stands for any value
  std::string key;                   // for messages
  bool operator<(const ValueEffect& other) const {
    return std::tie(kind, path, item, value) < std::tie(other.kind, other.path, other.item, other.value);
  }
};
using ValueEffects = std::set<ValueEffect>;

// `content`: nullopt for a deletion. `is_exact`: values that only resemble each other have different effects. Reads
// `current` with read_content_for_validation().
Result<ValueEffects> compute_effects(const RequestContext& ctx, const Release& current, ConfigFormat format,
                                     std::optional<std::string_view> content, bool is_exact, const Deadline& deadline);

// Returns a key that `proposed` takes back, or "" for the config as a whole. `reverting`: the effects of going back to
// a replaced content. `keeps_newer`: a value that has replaced it must stay, too.
std::optional<std::string> find_undone_key(const ValueEffects& proposed, const ValueEffects& reverting,
                                           bool keeps_newer);

// Leaves only the effects on the key and on what is below it. Returns false, and changes nothing, if there are none.
bool narrow_to_key(ValueEffects& effects, const std::string& key);

}  // namespace cc::service
