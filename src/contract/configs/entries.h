// Reads and edits the keys of contents that the caller sends, so that an editor needs no parsers of its own.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "contract/configs/publish_response.h"
#include "documents/edit/entries.h"
#include "documents/edit/set_value.h"

namespace cc::contract {

// The limits of one request, for all of its contents together.
inline constexpr std::size_t kMaxEntriesContents = 100, kMaxEntriesEdits = 20;

const Codec& get_codec(TypeTag<FlatValueType>);
RecordDescriptor describe(TypeTag<Entry>);
RecordDescriptor describe(TypeTag<KeyEdit>);

struct ContentWithEdits {
  ConfigFormat format = ConfigFormat::text;
  std::string content;
  std::vector<KeyEdit> edits{};
};
RecordDescriptor describe(TypeTag<ContentWithEdits>);

struct ListEntriesRequest {
  std::vector<ContentWithEdits> items;
};
RecordDescriptor describe(TypeTag<ListEntriesRequest>);

struct ContentEntries {
  std::optional<std::string> edited_content{};
  std::vector<Entry> entries{};
  std::optional<Error> error{};
  std::optional<std::size_t> failed_edit_index{};
};
RecordDescriptor describe(TypeTag<ContentEntries>);

struct ListEntriesResponse {
  std::vector<ContentEntries> items;
};
RecordDescriptor describe(TypeTag<ListEntriesResponse>);

inline constexpr Operation<ListEntriesRequest, ListEntriesResponse> kListEntries{
    {.method = Method::post,
     .path = "/v1/entries",
     .id = "listEntries",
     .tag = "Configs",
     .summary = "List and edit the keys of contents without saving them",
     .description = "Uses only what the request contains. An edit changes no other byte of its content. Requires the "
                    "permission read in any scope.",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "One result for each item, in the same order. An item can fail alone."}}}}};

}  // namespace cc::contract
