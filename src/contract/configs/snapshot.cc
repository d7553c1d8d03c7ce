#include "contract/configs/snapshot.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<ConfigSnapshotRequest> tag) {
  using T = ConfigSnapshotRequest;
  return make_descriptor(
      tag, {.name = "SnapshotRequest", .example = R"({"profiles": ["eu"]})"}, environment_path_param<&T::environment>(),
      application_path_param<&T::application>(), cluster_path_param<&T::cluster>(),
      member<&T::configs>("configs", "Full names; the last one has priority. Default: all configs with keys")
          .omit_empty(),
      member<&T::profiles>("profiles", "The last one has priority").omit_empty(),
      member<&T::resolve_placeholders>("resolve", "Replaces placeholders such as ${server.port}").omit_empty(),
      member<&T::after_cursor>("after",
                               "The cursor of the latest snapshot that the program has received. No response is older")
          .omit_empty(),
      member<&T::wait_timeout>(
          "wait", "How long to wait for a snapshot other than `after`: 10s, at most 5m. Default: do not wait")
          .omit_empty(),
      member<&T::applied_cursor>("applied", "The cursor of the snapshot that the program uses").omit_empty(),
      member<&T::refusal_reason>("refusal",
                                 "Why the program refused the snapshot named in `after`. The server keeps 300 bytes")
          .omit_empty(),
      member<&T::is_redacted>("redacted", "The program has removed every secret that it holds from `refusal`")
          .omit_empty(),
      member<&T::is_applying>("applying", "The program's listeners are still busy with the snapshot named in `after`")
          .omit_empty(),
      member<&T::restart_keys>(
          "restart_keys", "The keys of `applied` that the program will only use after a restart. The server keeps 20")
          .omit_empty(),
      member<&T::unused_keys>(
          "unused_keys", "The keys of `applied` that no field takes, if the program can know. The server keeps 200"),
      member<&T::process>("process").omit_empty());
}

RecordDescriptor describe(TypeTag<ConfigSnapshotResponse> tag) {
  using T = ConfigSnapshotResponse;
  return make_descriptor(
      tag, {.name = "Snapshot", .example = R"({"cursor": "42.9c1f5e0b7d2a4c66.01jb5rmaxnwxmzvtg22f4m300m",
                   "revision": 42, "secret": false, "sources": ["prod/shop/default/order.yaml"],
                   "values": {"greeting": "hello", "pool": {"size": 8}, "version": 1.10},
                   "literals": {"/version": "1.10"}, "formats": {"": "yaml"}})"},
      member<&T::cursor>("cursor", "Identifies the snapshot. Do not parse it"),
      member<&T::revision>("revision", "The revision of the last change of the application's configs"),
      member<&T::secret>("secret", "Whether the values contain secrets"),
      member<&T::is_in_progress>("in_progress", "Some of it is from a rollout, a gray release or an experiment")
          .omit_empty(),
      member<&T::is_rollback>("rollback", "A rollback, a stop or an experiment came after the applied snapshot")
          .omit_empty(),
      member<&T::sources>("sources", "The configs and their documents, the one with the highest priority first"),
      member<&T::secret_pointers>("secrets", "JSON Pointers into `values`, of the values that are or contain a secret")
          .omit_empty(),
      member<&T::decrypted>("decrypted",
                            "By JSON Pointer into `values`, the decrypted parts of each string that contains ${ or #{, "
                            "as pairs of UTF-8 byte offsets. Resolve nothing inside them")
          .omit_empty(),
      member<&T::values>("values", "The merged configs, with the types of their values"),
      member<&T::literals>("literals",
                           "By JSON Pointer into `values`, the text as written of each number and boolean, "
                           "unless it is true, false or a decimal integer of up to 15 digits"),
      member<&T::formats>("formats",
                          "By JSON Pointer into `values`, the format of the config that a value comes from. "
                          "A value without an entry has that of its parent"));
}

}  // namespace cc::contract
