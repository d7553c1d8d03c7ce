// Subscriptions to notifications, and their deliveries.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "model/subscription.h"

namespace cc::contract {

const Type& type_of(Of<MessageForm>);
const Type& type_of(Of<Language>);
const Type& type_of(Of<Delivery::State>);
Record describe(Of<Subscription::Failure>);
Record describe(Of<Delivery>);

// A subscription as callers see it: without its secret, and without the parts of its address that can be secret.
struct ShownSubscription {
  std::string name{}, environment{}, application{};
  std::vector<std::string> events{};
  std::string form{}, language{};  // words, since a newer server may have more
  bool shows_values = true;
  std::string address{};
  bool is_signed = false;
  std::string created_by{};
  Wall created{};
  bool paused = false;
  std::optional<Subscription::Failure> failing{};
};
Record describe(Of<ShownSubscription>);

struct SubscriptionName {
  std::string name;
};
Record describe(Of<SubscriptionName>);

// Absent members stay unchanged; a new subscription gets the defaults.
struct SubscriptionChange {
  std::string name{};
  std::optional<std::string> environment{}, application{};  // "": all
  std::optional<std::vector<std::string>> events{};
  std::optional<MessageForm> form{};
  std::optional<Language> language{};
  std::optional<bool> shows_values{};
  std::optional<std::string> address{}, secret{};
};
Record describe(Of<SubscriptionChange>);

struct ChangedSubscription : ShownSubscription {
  std::string secret{};  // only of a new subscription
};
Record describe(Of<ChangedSubscription>);

struct TestedSubscription {
  bool accepted = false;
  unsigned status = 0;  // 0: no response
  std::chrono::milliseconds took{0};
  std::string answer{};
};
Record describe(Of<TestedSubscription>);

struct DeliveryFilter {
  SubscriptionName subscription;
  std::optional<Delivery::State> state{};
  PageRequest page{};
};
Record describe(Of<DeliveryFilter>);

struct RetriedDeliveries {
  SubscriptionName subscription;
  std::vector<std::uint64_t> deliveries;  // none: all failed ones, and the one that is failing now
};
Record describe(Of<RetriedDeliveries>);

inline constexpr Operation<PageRequest, Page<ShownSubscription>> kListSubscriptions{
    {.path = "/v1/notifications/subscriptions",
     .id = "listSubscriptions",
     .tag = "Notifications",
     .summary = "List subscriptions",
     .accepts = kConsistency,
     .successes = {{{200, "The subscriptions that the caller may manage, by name"}}}}};

inline constexpr Operation<SubscriptionName, ShownSubscription> kReadSubscription{
    {.path = "/v1/notifications/subscriptions/{subscription}",
     .id = "readSubscription",
     .tag = "Notifications",
     .summary = "Read a subscription",
     .accepts = kConsistency,
     .successes = {{{200, "The subscription"}}},
     .further_errors = {404}}};

inline constexpr Operation<SubscriptionChange, ChangedSubscription> kPutSubscription{
    {.method = Method::put,
     .path = "/v1/notifications/subscriptions/{subscription}",
     .id = "putSubscription",
     .tag = "Notifications",
     .summary = "Create or change a subscription",
     .accepts = kChange,
     .successes = {{{200, "The subscription was changed"},
                    {201,
                     "The subscription was created",
                     {},
                     R"({"name": "shop-team", "environment": "prod", "application": "order-service",
          "events": ["publish", "delete", "rollback"], "form": "webhook", "language": "en", "values": true,
          "address": "https://example.com/…", "signed": true, "created_by": "admin",
          "created": "2026-01-02T03:04:05.678Z", "secret": "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"})"}}},
     .further_errors = {404}}};

inline constexpr Operation<SubscriptionName, Removed> kDeleteSubscription{
    {.method = Method::delete_,
     .path = "/v1/notifications/subscriptions/{subscription}",
     .id = "deleteSubscription",
     .tag = "Notifications",
     .summary = "Delete a subscription",
     .accepts = kChange,
     .successes =
         {{{200, "The subscription and its deliveries were deleted", {}, R"({"name": "shop-team", "revision": 50})"}}},
     .further_errors = {404}}};

inline constexpr Operation<SubscriptionName, TestedSubscription> kTestSubscription{
    {.method = Method::post,
     .path = "/v1/notifications/subscriptions/{subscription}/test",
     .id = "testSubscription",
     .tag = "Notifications",
     .summary = "Send a test message",
     .successes = {{{200, "The result"}}},
     .further_errors = {404}}};

inline constexpr Operation<DeliveryFilter, Page<Delivery>> kListDeliveries{
    {.path = "/v1/notifications/subscriptions/{subscription}/deliveries",
     .id = "listDeliveries",
     .tag = "Notifications",
     .summary = "List the messages of a subscription",
     .accepts = kConsistency,
     .successes = {{{200, "Latest first: several hundred delivered and several hundred failed messages"}}},
     .further_errors = {404}}};

inline constexpr Operation<RetriedDeliveries, Removed> kRetryDeliveries{
    {.method = Method::post,
     .path = "/v1/notifications/subscriptions/{subscription}/retry",
     .id = "retryDeliveries",
     .tag = "Notifications",
     .summary = "Send messages again",
     .accepts = kIdempotencyKey,
     .successes = {{{200, "The messages will be sent soon", {}, R"({"name": "shop-team", "revision": 51})"}}},
     .further_errors = {404}}};

}  // namespace cc::contract
