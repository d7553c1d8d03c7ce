#include "server/service/transfer/import_file.h"

#include <utility>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/text/text.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

void ImportErrors::add(std::string_view file, const Error& error) {
  constexpr std::size_t kMaxListedErrors = 100;
  if (++count_ > kMaxListedErrors) return;
  boost::json::object entry{{"name", escape_unprintable(file)}};
  for (const auto& member : error_to_problem_json(error))
    entry[member.key()] = member.value();
  if (errors_.empty()) first_ = Error(error).with_context(escape_unprintable(file));
  errors_.push_back(std::move(entry));
}

std::string ImportErrors::to_details() const {
  return boost::json::serialize(boost::json::object{{"count", count_}, {"errors", errors_}});
}

Error newer_change_error(const ImportFile& file) {
  constexpr std::size_t kMaxQuotedCommentBytes = 80;
  if (!file.published || file.published->revision == 0) return errors::ImportConfigGone{};
  const Release& latest = *file.published;
  const std::string time = format_timestamp(latest.published_at);
  Error error = errors::ImportConfigPublished{.author = latest.author, .version = latest.number, .time = time};
  if (latest.deleted) error = errors::ImportConfigDeleted{.author = latest.author, .time = time};
  if (!latest.comment.empty())
    error = std::move(error).with_advice(
        errors::ImportReleaseComment{.comment = escape_unprintable(latest.comment, kMaxQuotedCommentBytes)});
  error.details_json = boost::json::serialize(boost::json::object{{"address", latest.address_text},
                                                                  {"revision", latest.revision},
                                                                  {"release", latest.number},
                                                                  {"deleted", latest.deleted},
                                                                  {"author", latest.author},
                                                                  {"comment", latest.comment},
                                                                  {"time", time}});
  return error;
}

bool is_hidden_from(const identity::Caller& caller, const ImportFile& file) {
  return file.is_secret() && !can_reveal_secret(caller, file.edit.address);
}

bool leaves_unchanged(const identity::Caller& caller, const ImportFile& file) {
  return file.is_unchanged() && (file.is_removal() || !is_hidden_from(caller, file));
}

}  // namespace cc::service
