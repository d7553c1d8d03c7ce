#include "server/service/secrets/secret_outline.h"

#include "documents/merge/ambiguity.h"

namespace cc::service {

Result<FlatDocuments> outline_secret(std::string_view address, ConfigFormat format, std::string_view content) {
  TRY(FlatDocuments documents, flatten_config(format, content));
  for (FlatDocument& document : documents) {
    document.spring_keys.reset();
    for (FlatKeyValues* const entries : {&document.keys, &document.env_literals}) {
      for (FlatKeyValue& entry : *entries)
        if (!is_merge_directive(entry.key)) entry.value = address;
    }
  }
  return documents;
}

Result<FlatDocuments> outline_secret(const Release& release) {
  if (release.load_error) return fail(Error(*release.load_error));
  return outline_secret(release.address_text, release.format, release.content.unchecked_bytes());
}

}  // namespace cc::service
