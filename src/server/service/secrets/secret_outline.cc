#include "server/service/secrets/secret_outline.h"

#include "documents/merge/ambiguity.h"
#include "server/service/context.h"

namespace cc::service {

Result<FlatDocuments> outline_secret(const RequestContext& ctx, const ConfigAddress& address, ConfigFormat format,
                                     std::string_view content) {
  TRY(FlatDocuments documents, flatten_config(format, content));
  if (ctx.caller->has_permission(Permission::reveal, address.environment, address.application)) return documents;
  const std::string mask = address.to_string();
  for (FlatDocument& document : documents) {
    document.spring_keys.reset();
    for (FlatKeyValues* const entries : {&document.keys, &document.env_literals}) {
      for (FlatKeyValue& entry : *entries)
        if (!is_merge_directive(entry.key)) entry.value = mask;
    }
  }
  return documents;
}

Result<FlatDocuments> outline_secret(const RequestContext& ctx, const Release& release) {
  if (release.load_error) return fail(Error(*release.load_error));
  return outline_secret(ctx, release.address, release.format, release.content.unchecked_bytes());
}

}  // namespace cc::service
