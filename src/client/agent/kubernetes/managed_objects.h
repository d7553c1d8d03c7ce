// ConfigMaps and Secrets that are kept up to date with configs, and the workloads that are restarted after a change.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/agent/configs.h"
#include "client/agent/kubernetes/api.h"
#include "client/agent/kubernetes/resource.h"
#include "client/agent/problem_log.h"
#include "client/agent/settings.h"

namespace cc::agent {

class ManagedObjects {
 public:
  explicit ManagedObjects(const AgentSettings& settings);  // the settings must outlive this

  // Writes the objects that are missing or differ. Then puts their checksums into the pod template of each workload
  // whose objects are all up to date, which restarts it if one differs. `changed`: the configs differ from those of the
  // last call. Failures are logged. Returns false if something failed; then call it again later.
  bool update(const Configs& configs, bool changed);

 private:
  struct Object {
    const ObjectSettings* settings = nullptr;
    std::optional<ObjectData> data;  // the last good content
    Revision revision = 0;           // of `data`, like the next two: see Configs
    std::string timeline;
    bool is_timeline_confirmed = false;
    std::optional<Error> invalid;  // why the current configs give no content
    // Of a Secret's checksum: who may read only pods must not be able to test guesses of a password. It is stored in
    // the Secret, and kept here for the case that the Secret is deleted.
    std::string salt;
    bool up_to_date = false;
  };

  void render(Object& object, const Configs& configs) const;
  static Result<> write(KubernetesApi& api, Object& object);
  Result<> restart_if_changed(KubernetesApi& api, const Resource& workload) const;
  bool report(std::string_view sentence, const std::string& about, const Result<>& result);

  const AgentSettings& settings_;
  std::vector<Object> objects_;
  ProblemLog problems_;
};

}  // namespace cc::agent
