#include "contract/configs/snapshot.h"

namespace cc::contract {

Record describe(Of<SnapshotRequest> of) {
  using T = SnapshotRequest;
  return record(
      of, {.name = "SnapshotRequest", .example = R"({"profiles": ["eu"]})"}, environment_in_path<&T::environment>(),
      application_in_path<&T::application>(), cluster_in_path<&T::cluster>(),
      member<&T::configs>("configs", "Full names; the last one has priority. Default: all configs with keys").if_set(),
      member<&T::profiles>("profiles", "The last one has priority").if_set(),
      member<&T::resolve>("resolve", "Replaces placeholders such as ${server.port}").if_set(),
      member<&T::after>("after",
                        "The cursor of the newest snapshot that the program has received. No response is older")
          .if_set(),
      member<&T::wait>("wait",
                       "How long to wait for a snapshot other than `after`: 10s, at most 5m. Default: do not wait")
          .if_set(),
      member<&T::applied>("applied", "The cursor of the snapshot that the program uses").if_set(),
      member<&T::refusal>("refusal",
                          "Why the program refused the snapshot named in `after`. The server keeps 300 bytes")
          .if_set());
}

Record describe(Of<Snapshot> of) {
  using T = Snapshot;
  return record(
      of, {.name = "Snapshot", .example = R"({"cursor": "42.9c1f5e0b7d2a4c66.01jb5rmaxnwxmzvtg22f4m300m",
                   "revision": 42, "secret": false, "sources": ["prod/shop/default/order.yaml"],
                   "values": {"greeting": "hello", "pool": {"size": 8}}})"},
      member<&T::cursor>("cursor", "Identifies the snapshot. Do not parse it"),
      member<&T::revision>("revision", "The revision of the last change of the application's configs"),
      member<&T::secret>("secret", "Whether the values contain secrets"),
      member<&T::sources>("sources", "The configs and their documents, the one with the highest priority first"),
      member<&T::values>("values", "The merged configs, with the types of their values"));
}

}  // namespace cc::contract
