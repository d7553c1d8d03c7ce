#include "documents/merge/decrypted_values.h"

#include <cstddef>
#include <utility>

#include "model/encrypted_content.h"

namespace cc {

std::optional<std::string> insert_decrypted_values(std::string_view text, const DecryptedValues& values,
                                                   DecryptedRanges* ranges) {
  if (values.empty()) return std::nullopt;
  std::string out;
  std::size_t copied = 0;
  for (std::string_view token = find_encrypted_value(text); !token.empty();) {
    const auto begin = static_cast<std::size_t>(token.data() - text.data());
    if (const auto found = values.find(token); found != values.end()) {
      out.append(text.substr(copied, begin - copied)).append(found->second);
      if (ranges != nullptr) ranges->push_back({out.size() - found->second.size(), out.size()});
      copied = begin + token.size();
    }
    token = find_encrypted_value(text, begin + token.size());
  }
  if (copied == 0) return std::nullopt;
  return out.append(text.substr(copied));
}

void insert_decrypted_values(FlatKeyValues& keys, const DecryptedValues& values) {
  for (FlatKeyValue& entry : keys) {
    if (auto plaintext = insert_decrypted_values(entry.value, values)) entry.value = *std::move(plaintext);
  }
}

}  // namespace cc
