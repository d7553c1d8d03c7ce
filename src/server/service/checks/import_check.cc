#include "server/service/checks/import_check.h"

#include "documents/merge/source_selection.h"
#include "server/service/checks/compared_merge.h"
#include "server/service/checks/errors.h"

namespace cc::service {

std::optional<MergeObjection> find_missing_import(std::span<const ComparedConfig> configs,
                                                  const std::string& shared_application,
                                                  const std::function<bool(const ConfigAddress&)>& exists) {
  for (const ComparedConfig& config : configs) {
    const ConfigAddress& address = config.address;
    const auto can_import = [&](const std::string& name) {
      for (const std::string& application : {address.application, shared_application}) {
        for (const std::string& cluster : {address.cluster, std::string("default")})
          if (exists({address.environment, application, cluster, name})) return true;
      }
      return false;
    };
    for (const EditedKey& key : config.changed_keys) {
      // What is for another profile may import a config that only another environment has.
      if (!key.document->profile_expressions.empty()) continue;
      for (const std::string& name : list_required_imports(*key.entry, address.name)) {
        if (can_import(name) ||
            !ComparedMerge(configs, &ComparedConfig::after, address, address.cluster).order().contains(address.name))
          continue;
        return MergeObjection{.error = config.is_outline
                                           ? Error(errors::MergeSecretImportMissing{.name = address.name})
                                           : Error(errors::MergeImportMissing{.name = address.name, .missing = name}),
                              .address = address.to_string(),
                              .warning_code = "edit-missing-import"};
      }
    }
  }
  return std::nullopt;
}

}  // namespace cc::service
