#include "server/service/configs/listing.h"

#include <algorithm>
#include <utility>

#include "server/service/configs/readable_configs.h"
#include "server/service/response_work.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxListedQuickly = 16'384;  // a few milliseconds, once after each change

// Equal for callers who may read the same configs below the prefix.
AnswerKey name_of_listing(const Context& context, const identity::Caller& caller, std::string_view prefix) {
  AnswerKey name(prefix);
  if (may_read_all_below(caller, prefix)) return name;
  name.add("only");
  for (const std::string& readable : readable_prefixes(context.view, caller, prefix))
    name.add(readable);
  return name;
}

AnswerKey variant_of_listing(const Context& context, const Call& call, const Listing& listing) {
  AnswerKey variant;
  for (const ConfigKey& key : listing.with_secrets)
    variant.add(may_reveal(*call.caller, key) ? "revealed" : "");
  for (const std::string& key : listing.gray)
    variant.add(context.view.find(key, call.instance)->etag);
  return variant;
}

// Replaces published releases and tombstones by what the caller gets.
std::vector<view::PackedPtr> listed_for_caller(const Context& context, const Call& call,
                                               std::vector<view::PackedPtr> releases) {
  std::erase_if(releases, [&](const view::PackedPtr& release) {
    return release->deleted() ||
           (release->secret() && !may_reveal(*call.caller, ConfigKey::of(parts_of(release->key()))));
  });
  for (view::PackedPtr& release : releases) {
    if (release->gray() != nullptr)
      release = view::PackedRelease::pack(context.view.find(release->key(), call.instance));
    if (release->has_values()) release = view::PackedRelease::pack(with_values_for(*call.caller, release->unpack()));
  }
  return releases;
}

bool is_in_same_application(const ConfigKey& key, std::string_view other) {
  const KeyParts place = parts_of(other);
  return key.environment == place.environment && key.application == place.application;
}

// `all`: the readable releases and tombstones below the prefix.
ListingPtr make_listing(const Context& context, const Call& call, std::string_view prefix,
                        std::vector<view::PackedPtr> all) {
  auto listing = std::make_shared<Listing>();
  Revision newest = 0;
  std::size_t published = 0;
  for (const view::PackedPtr& release : all) {
    newest = std::max(newest, release->changed());
    if (release->deleted()) continue;
    ++published;
    if (release->gray() != nullptr) listing->gray.emplace_back(release->key());
    const bool may_have_secrets = release->secret() || release->has_values() || release->gray() != nullptr;
    if (may_have_secrets &&
        (listing->with_secrets.empty() || !is_in_same_application(listing->with_secrets.back(), release->key())))
      listing->with_secrets.push_back(ConfigKey::of(parts_of(release->key())));
  }
  const AnswerKey variant = variant_of_listing(context, call, *listing);
  listing->variant = variant.name();
  // Each change gives a release or a tombstone a revision that is higher than all before.
  listing->key = name_of_listing(context, *call.caller, prefix);
  listing->key.add_sources(variant).add_version(context.view.loads()).add_version(newest).add_version(all.size());

  for (const view::PackedPtr& release : listed_for_caller(context, call, std::move(all))) {
    ++listing->count;
    listing->content_bytes += release->content_size();
    listing->largest = std::max(listing->largest, release->content_size());
    const std::string_view environment = parts_of(release->key()).environment;
    auto counted = listing->by_environment.find(environment);
    if (counted == listing->by_environment.end()) counted = listing->by_environment.emplace(environment, 0).first;
    ++counted->second;
    if (release->secret() || release->shows_values())
      listing->secrets.push_back({.target = std::string(release->key()), .version = release->version()});
  }
  if (!listing->secrets.empty()) listing->key.mark_secret();
  // Also if there are no other configs: it must not tell whether they exist.
  listing->filtered = listing->count != published || !may_read_all_below(*call.caller, prefix);
  return listing;
}

std::size_t bytes_of_listing(const Listing& listing) {
  std::size_t bytes = sizeof(Listing) + 2 * listing.key.bytes() + listing.by_environment.size() * kResponseBytesPerItem;
  for (const std::string& key : listing.gray)
    bytes += sizeof(std::string) + key.size();
  for (const Reveal& secret : listing.secrets)
    bytes += sizeof(Reveal) + secret.target.size();
  return bytes + listing.with_secrets.size() * (sizeof(ConfigKey) + Limits{}.key());
}

}  // namespace

bool is_slow_to_list(Context& context, const Call& call, std::string_view prefix) {
  const std::uint64_t changes = context.view.changes_below(prefix);
  const AnswerKey name = name_of_listing(context, *call.caller, prefix);
  ListingPtr listing = context.listings.find(name.name(), changes);
  if (!listing) {
    auto all = list_readable(context.view, *call.caller, prefix, "", kMaxListedQuickly, view::Tombstones::include);
    if (all.size() < kMaxListedQuickly) {
      listing = make_listing(context, call, prefix, std::move(all));
    } else {
      auto unfinished = std::make_shared<Listing>();
      unfinished->too_many = true;
      listing = std::move(unfinished);
    }
    context.listings.put(name.name(), changes, listing, bytes_of_listing(*listing), call.owner());
  }
  return listing->too_many || listing->count >= kMaxListedQuickly;
}

ListingPtr find_listing(Context& context, const Call& call, std::string_view prefix) {
  const std::uint64_t changes = context.view.changes_below(prefix);
  AnswerKey name = name_of_listing(context, *call.caller, prefix);
  ListingPtr listing = context.listings.find(name.name(), changes);
  if (listing && !listing->too_many) {
    const AnswerKey variant = variant_of_listing(context, call, *listing);
    if (variant.name() == listing->variant) return listing;
    // Callers who get other releases than the first one have a listing of their own.
    if (ListingPtr own = context.listings.find(name.add_sources(variant).name(), changes)) return own;
  }
  listing =
      make_listing(context, call, prefix, list_readable(context.view, *call.caller, prefix, view::Tombstones::include));
  context.listings.put(name.name(), changes, listing, bytes_of_listing(*listing), call.owner());
  return listing;
}

ListedReleases releases_of(const Context& context, const Call& call, std::string_view prefix, const Listing& listing) {
  ListedReleases releases = listing.releases.lock();
  if (!releases) {
    listing.releases = releases = std::make_shared<const std::vector<view::PackedPtr>>(
        listed_for_caller(context, call, list_readable(context.view, *call.caller, prefix)));
  }
  return releases;
}

void record_listing_read(Context& context, const Call& call, const Listing& listing) {
  for (const auto& [environment, count] : listing.by_environment)
    context.reads->add(environment, count);
  if (!listing.secrets.empty()) note_private(call);
  if (context.keyring && !context.keyring->is_complete()) {
    for (const Reveal& secret : listing.secrets) {
      if (!context.keyring->serves(parts_of(secret.target).environment))
        return note_not_decrypted(call, sealing::not_served(secret.target));
    }
  }
  if (call.caller->kind != identity::Caller::Kind::user) return;  // no record is written for the others
  for (const Reveal& secret : listing.secrets)
    try_open(call, secret.target, secret.version);
}

}  // namespace cc::service
