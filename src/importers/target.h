// config-center as the target of a migration, and the person who runs it. The command line provides both.
#pragma once

#include <cstdint>
#include <functional>
#include <iterator>
#include <type_traits>
#include <utility>
#include <vector>

#include "api_client/call.h"
#include "base/result.h"
#include "contract/configs/import_export.h"
#include "model/name_mappings.h"
#include "model/page.h"

namespace cc::importers {

// All functions block. Not thread-safe.
struct Target {
  // Takes the number of finished steps. The display ends when the last copy is destroyed.
  using Progress = std::function<void(std::uint64_t count)>;

  std::function<Result<http::ClientResponse>(http::ClientRequest)> send;  // fails for a status of 400 or more
  // Waits for the changes of an import that take steps, and updates the response.
  std::function<Result<>(api_client::ParsedResponse<contract::ImportResponse>&)> wait_for_changes;
  std::function<Result<>(const MessageArg& question)> confirm;  // fails if the person declines
  std::function<void(const MessageArg& line)> print;
  std::function<Progress(const MessageArg& label, std::uint64_t total)> show_progress;  // the total is 0 if unknown
  bool is_dry_run = false;                                                              // nothing may be changed
  bool is_emergency = false;  // its requests bypass approvals and freeze times

  template <class Request, class Response>
  Result<api_client::ParsedResponse<Response>> call(const contract::Operation<Request, Response>& operation,
                                                    const std::type_identity_t<Request>& request) const {
    TRY(const http::ClientResponse response, send(api_client::make_request(operation, request)));
    return api_client::parse_response(operation, response);
  }

  // Returns the items of all pages, including what another node has just acknowledged.
  template <class Request, class Item>
  Result<std::vector<Item>> list_all(const contract::Operation<Request, Page<Item>>& operation,
                                     std::type_identity_t<Request> request = {}) const {
    std::vector<Item> items;
    PageRequest& page = page_of(request);
    page.limit = PageRequest::kMaxLimit;
    do {
      TRY(const http::ClientResponse response, read_consistently(operation, &request));
      TRY(auto parsed, api_client::parse_response(operation, response));
      std::ranges::move(parsed.items, std::back_inserter(items));
      page.cursor = std::move(parsed.next_cursor);
    } while (!page.cursor.empty());
    return items;
  }

  Result<NameMappings> fetch_mappings() const;

  // `request` points to the request type of `operation`.
  Result<http::ClientResponse> read_consistently(const contract::OperationInfo& operation, const void* request) const;
  static PageRequest& page_of(PageRequest& request) { return request; }
  static PageRequest& page_of(auto& request) { return request.page; }
};

}  // namespace cc::importers
