#include "operations/drill/traffic.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "client/call.h"
#include "contract/configs/configs.h"
#include "operations/drill/errors.h"
#include "operations/drill/json_answer.h"
#include "server/identity/probe_signature.h"

namespace cc::drill {
namespace {

constexpr std::chrono::milliseconds kLongPoll{500};

// The content is the ID of the run, followed by the number.
class ConfigTraffic final : public Traffic {
 public:
  Result<Written> write(EntryPoints& through, std::uint64_t number) override {
    TRY(const http::ClientResponse response,
        through.send(client::request_of(contract::kPublishConfig, {key_, fmt::format("{}{}", run_, number)})));
    TRY(const auto published, client::response_of(contract::kPublishConfig, response));
    // A version is only used again if the release that had it is gone.
    const std::uint64_t before = std::exchange(version_, published.version);
    return Written{.revision = published.revision, .lost = version_ > before ? 0 : before - version_ + 1};
  }

  Result<> read(EntryPoints& through) override {
    TRY(const http::ClientResponse response, through.send(client::request_of(contract::kReadConfig, {key_})));
    TRYV(number_in(response));
    return {};
  }

  Result<std::uint64_t> watch(EntryPoints& through, std::uint64_t) override {
    http::ClientRequest request =
        client::request_of(contract::kReadConfig, {.key = key_, .after = watched_, .wait = format_duration(kLongPoll)});
    request.wait = kLongPoll;
    TRY(const http::ClientResponse response, through.send(request));
    if (response.status == 304) return 0;
    TRY(watched_, parse_uint(response.header("X-Config-Revision"), "X-Config-Revision"));
    return number_in(response);
  }

 private:
  Result<std::uint64_t> number_in(const http::ClientResponse& response) const {
    if (!response.body.starts_with(run_)) return fail(errors::DrillForeignContent{});
    return parse_uint(std::string_view(response.body).substr(run_.size()), "content");
  }

  const ConfigKey key_{"dev", "drill", "default", "drill.txt"};
  const std::string run_ = random_id();
  std::uint64_t version_ = 0;  // of the latest acknowledged publish
  std::uint64_t watched_ = 0;  // a revision
};

class ProbeTraffic final : public Traffic {
 public:
  explicit ProbeTraffic(std::string jwt_secret) : jwt_secret_(std::move(jwt_secret)) {}

  Result<Written> write(EntryPoints& through, std::uint64_t number) override {
    http::ClientRequest request = request_for(number);
    request.method = "PUT";
    TRYV(through.send(request));
    return Written{};
  }

  // A node keeps probes only in its memory, so it need not know one.
  Result<> read(EntryPoints& through) override {
    TRYV(is_found(through.send(request_for(1))));
    return {};
  }

  Result<std::uint64_t> watch(EntryPoints& through, std::uint64_t number) override {
    http::ClientRequest request = request_for(number);
    request.target += fmt::format("?wait={}ms", kLongPoll.count());
    request.wait = kLongPoll;
    TRY(const bool found, is_found(through.send(request)));
    return found ? number : 0;
  }

 private:
  static Result<bool> is_found(const Result<http::ClientResponse>& response) {
    return read_json(response, [](const boost::json::value& body) { return body.at("found").as_bool(); });
  }

  http::ClientRequest request_for(std::uint64_t number) const {
    return probe_request(jwt_secret_, fmt::format("{}{}", run_, number));
  }

  const std::string jwt_secret_, run_ = random_id();
};

}  // namespace

std::unique_ptr<Traffic> config_traffic() {
  return std::make_unique<ConfigTraffic>();
}

std::unique_ptr<Traffic> probe_traffic(std::string jwt_secret) {
  return std::make_unique<ProbeTraffic>(std::move(jwt_secret));
}

http::ClientRequest probe_request(const std::string& jwt_secret, const std::string& id) {
  return {.target = "/probes/" + id,
          .headers = {{std::string(identity::kProbeSignatureHeader), identity::probe_signature(jwt_secret, id)}}};
}

}  // namespace cc::drill
