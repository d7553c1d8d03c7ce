#include "server/api/native/configs/difference.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "net/http/message/compression.h"
#include "net/http/message/dictionary.h"
#include "server/api/shared_response.h"
#include "server/service/configs/base_release.h"
#include "server/service/secrets/open_secrets.h"

namespace cc::api::native {
namespace {

// Null if there is no base, or the difference does not pay.
Task<service::AnswerPtr> difference_for(service::Context& context, const identity::Owner& owner,
                                        const InstanceIdentity& who, const Dictionary& dictionary,
                                        const Release& release) {
  const service::WantedBase wanted{.key = release.key,
                                   .version = dictionary.version.value_or(release.version - 1),
                                   .matches = [&](const Release& base) { return base.sha256 == dictionary.sha256; }};
  const ReleasePtr in_view = service::find_base_in_view(context, who, wanted);
  // A base in the view can be a gray release, so its difference must not be found by other instances.
  service::AnswerKey key("dcz");
  key.add(dictionary.sha256).add(in_view ? "" : std::to_string(wanted.version)).add_source(&release);
  const service::MakeAnswer make = [&]() -> Result<service::MadeAnswer> {
    const ReleasePtr base = in_view ? in_view : service::find_base_in_history(context, wanted);
    if (!base) return service::MadeAnswer{};
    std::string bytes = http::encode_dcz(service::public_content(release), service::public_content(*base));
    if (!service::difference_pays(bytes.size(), release.content.size())) return service::MadeAnswer{};
    return service::MadeAnswer{.bytes = std::move(bytes)};
  };
  const std::uint64_t work = in_view ? release.content.size() + in_view->content.size() : service::kLargeResponse;
  const auto answer = co_await service::shared_answer(context, owner, key, work, make);
  co_return answer && !(*answer)->bytes.empty() ? *answer : nullptr;
}

}  // namespace

std::optional<Dictionary> dictionary_of(const http::Request& request) {
  const std::string_view available = request.header(http::kAvailableDictionary);
  if (available.empty() || request.method != http::Method::get) return std::nullopt;
  http::AcceptedEncodings accepted;
  for (const std::string_view each : request.headers("Accept-Encoding"))
    accepted.add(each);
  const auto hash = http::parse_available_dictionary(available);
  if (!hash || !accepted.takes_dcz()) return std::nullopt;
  Dictionary dictionary{.sha256 = to_hex(*hash), .version = std::nullopt};
  const std::string_view id = request.header(http::kDictionaryId);
  if (id.size() > 2 && id.front() == '"' && id.back() == '"') {
    if (const auto version = parse_uint(id.substr(1, id.size() - 2), "version")) dictionary.version = *version;
  }
  return dictionary;
}

Task<http::Response> as_difference(service::Context& context, identity::Owner owner, InstanceIdentity who,
                                   Dictionary dictionary, Task<http::Response> whole) {
  http::Response response = co_await std::move(whole);
  const Release* const release = response.release();
  if (release == nullptr || release->content.size() < service::kSmallestForDifference ||
      !service::allows_difference(context, *release))
    co_return response;
  service::AnswerPtr difference = co_await difference_for(context, owner, who, dictionary, *release);
  if (!difference) co_return response;
  response.header("Content-Encoding", http::kDcz).header("Vary", "Accept-Encoding, Available-Dictionary");
  set_shared_body(context, response, std::move(difference));
  co_return response;
}

}  // namespace cc::api::native
