// Verifies a migration: lists the requests of applications, and compares the responses of the old server with ours.
// No result contains a value of a config, because any value may be a secret.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "base/result.h"
#include "client/importers/server.h"
#include "client/importers/source.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace cc::importers {

// What an application reads from a response.
struct Content {
  bool exists = false;
  std::map<std::string, boost::json::value> keys{};
  std::string text{};
};

enum class ResponseForm : std::uint8_t { text, spring_environment, apollo_namespace, consul_entry };

// A request that applications send.
struct ClientRead {
  std::string name;  // for users: "shop/dev", "shop+default+application", "ORDERS/shop.yml"
  ResponseForm form = ResponseForm::text;
  std::string old_target, new_target;  // path and query
  std::optional<Content> known{};      // what the source contains, if the old server need not be asked
  std::string application{};           // Apollo: the application that signs the request
};

struct Difference {
  enum class Kind : std::uint8_t {
    missing,  // only the old server has it
    extra,    // only we have it
    value,
    type,
    text,
    // The following ones mean that it could not be compared.
    old_server_failed,
    new_server_failed,
    old_gray_release,
    new_gray_release,
    unknown_gray_releases,
  };
  std::string read;  // ClientRead::name, or the key of a config
  Kind kind = Kind::value;
  std::string key{};     // inside the config; empty: the whole config
  std::string detail{};  // type: "boolean -> string"; text: the first line that differs; failed: status

  bool is_unchecked() const { return kind >= Kind::old_server_failed; }
};

struct VerificationPlan {
  std::vector<ClientRead> reads;
  std::vector<Difference> differences;  // known without a request
};

// `source`: the result of read_source(). `here`: the configs of the target environment.
VerificationPlan plan_verification(Kind kind, const Options& options, const ImportedConfigs& source,
                                   const std::vector<ConfigKey>& here);

// nullopt if the response is neither the content nor "not found".
std::optional<Content> content_of(ResponseForm form, const http::ClientResponse& response);
std::vector<Difference> compare_contents(const std::string& read, const Content& before, const Content& now);

using SendRead = std::function<Result<http::ClientResponse>(const ClientRead&)>;

struct ReadOutcome {
  std::vector<Difference> differences;
  bool existed = false;  // the old server has content for it
  std::size_t keys = 0;  // number of keys in that content
};
// Fails only if a server cannot be reached.
Result<ReadOutcome> verify_read(const ClientRead& read, const SendRead& to_old_server, const SendRead& to_new_server);

// Sends the request of a Nacos client over HTTP, in the form that this version of the server has.
Result<http::ClientResponse> read_from_nacos(Server& server, const ClientRead& read);

}  // namespace cc::importers
