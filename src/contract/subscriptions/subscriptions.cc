#include "contract/subscriptions/subscriptions.h"

#include <algorithm>
#include <utility>

#include "contract/subscriptions/errors.h"

namespace cc::contract {

namespace {

constexpr std::string_view kEventGroups = R"({"items": {"type": "string", "enum": ["publish", "delete", "rollback",
    "gray-release", "change-request", "emergency", "key-expiry", "draft", "schema", "environment", "application",
    "access", "subscription", "operation", "all"]}})";

json::object message_form_schema(json::object& named) {
  return words_schema(named, {}, {}, words_until(MessageForm::spring_bus_refresh));
}

json::object message_language_schema(json::object& named) {
  return words_schema(named, {}, {}, words_until(Language::chinese));
}

template <auto pointer>
auto subscription_in_path() {
  return in_path<pointer>("subscription", "The name of the subscription", R"("shop-team")");
}

Result<> check_delivery_ids(const RetriedDeliveries& request) {
  const auto is_id = [](std::uint64_t id) { return id != 0 && std::in_range<std::int64_t>(id); };
  if (!std::ranges::all_of(request.deliveries, is_id)) return fail(errors::DeliveryIdsInvalid{});
  return {};
}

}  // namespace

const Type& type_of(Of<MessageForm>) {
  return converted<MessageForm, std::string, [](MessageForm form) { return to_string(form); }, parse_message_form>(
      message_form_schema);
}

const Type& type_of(Of<Language>) {
  return converted<Language, std::string, [](Language language) { return to_string(language); }, parse_language>(
      message_language_schema);
}

const Type& type_of(Of<Delivery::State>) {
  return extensible_word<parse_delivery_state, Delivery::State::unknown>(
      [](json::object& named) { return words_schema(named, {}, {}, words_until(Delivery::State::waiting)); });
}

Record describe(Of<Subscription::Failure> of) {
  using T = Subscription::Failure;
  return record(of, {}, member<&T::since>("since"), member<&T::attempts>("attempts"), member<&T::reason>("reason"));
}

Record describe(Of<Delivery> of) {
  using T = Delivery;
  return record(of,
                {.name = "Delivery",
                 .description = "A message that was delivered, has failed or is waiting",
                 .example = R"({"id": 4711, "time": "2026-01-02T03:04:05.678Z",
                   "action": "config.publish", "target": "prod/order-service/default/application.yaml",
                   "changes": 1, "state": "failed", "attempts": 412, "status": 503, "duration_ms": 12,
                   "answer": "no healthy upstream"})"},
                member<&T::first>("id", "The ID of the first audit record in the message"), hidden<&T::last>(),
                member<&T::time>("time"), member<&T::action>("action"), member<&T::target>("target"),
                member<&T::changes>("changes", "The number of changes in the message"),
                member<&T::state>("state", "failed: it will not be sent again; waiting: it will be sent again"),
                member<&T::attempts>("attempts"),
                member<&T::status>("status", "The status of HTTP or SMTP; 0: no response"),
                member<&T::took>("duration_ms"),
                member<&T::answer>("answer", "The beginning of the response, or why there was none"));
}

Record describe(Of<ShownSubscription> of) {
  using T = ShownSubscription;
  return record(
      of,
      {.name = "Subscription",
       .description = "The receiver of messages about selected changes",
       .example = R"({"name": "shop-team", "environment": "prod",
                   "application": "order-service", "events": ["publish", "delete", "rollback"], "form": "slack",
                   "language": "en", "values": true, "address": "https://hooks.slack.com/…", "signed": false,
                   "created_by": "admin", "created": "2026-01-02T03:04:05.678Z"})"},
      member<&T::name>("name"),
      member<&T::environment>("environment", "Only changes in this environment; empty: in all"),
      member<&T::application>("application", "Only changes of this application; empty: of all"),
      member<&T::events>("events", "Groups of changes; see docs/users/notifications.md").schema(kEventGroups),
      member<&T::form>("form", "The kind of receiver, which defines the form of messages")
          .as(with_schema<std::string, message_form_schema>()),
      member<&T::language>("language").as(with_schema<std::string, message_language_schema>()),
      member<&T::shows_values>(
          "values",
          "Whether messages contain the values of changed keys, except secret ones; otherwise only their names"),
      member<&T::address>("address", "The address, without parts that can be secret"),
      member<&T::is_signed>("signed", "Whether messages are signed"), member<&T::created_by>("created_by"),
      member<&T::created>("created"),
      member<&T::paused>("paused",
                         "Present while no messages are sent because the user who set the address is disabled, deleted "
                         "or no longer an administrator of its scope. A PUT resumes the subscription.")
          .if_set(),
      member<&T::failing>("failing", "Present while the receiver does not accept messages"));
}

Record describe(Of<SubscriptionName> of) {
  using T = SubscriptionName;
  return record(of, {}, subscription_in_path<&T::name>());
}

Record describe(Of<SubscriptionChange> of) {
  using T = SubscriptionChange;
  return record(
      of,
      {.name = "SubscriptionChange",
       .description = "Absent members stay unchanged. A new subscription needs an address.",
       .example = R"({"environment": "prod", "application": "order-service",
                   "events": ["publish", "delete", "rollback"], "form": "slack",
                   "address": "https://hooks.slack.com/services/T0/B0/x"})"},
      subscription_in_path<&T::name>(),
      member<&T::environment>("environment", "Only changes in this environment; empty: in all"),
      member<&T::application>("application", "Only changes of this application; empty: of all"),
      member<&T::events>("events", "Groups of changes; see docs/users/notifications.md").schema(kEventGroups),
      member<&T::form>("form", "The kind of receiver, which defines the form of messages"),
      member<&T::language>("language"),
      member<&T::shows_values>(
          "values",
          "Whether messages contain the values of changed keys, except secret ones; otherwise only their names"),
      member<&T::address>("address",
                          "The URL of the receiver, https:// or http://; for email: addresses, separated by commas"),
      member<&T::secret>("secret",
                         "For webhook: whsec_ and Base64; by default, the server generates one. For dingtalk and "
                         "feishu: the secret in the robot's security settings. Other forms have no secret."));
}

Record describe(Of<ChangedSubscription> of) {
  using T = ChangedSubscription;
  return record(of,
                {.name = "ChangedSubscription",
                 .description = "A subscription; with its secret if it was just created",
                 .example = record_of<ShownSubscription>().about.example},
                base<ShownSubscription>(of),
                member<&T::secret>("secret", "The secret with which messages are signed; shown only once").if_set());
}

Record describe(Of<TestedSubscription> of) {
  using T = TestedSubscription;
  return record(of,
                {.name = "TestedSubscription",
                 .description = "The response of the receiver",
                 .example = R"({"accepted": true, "status": 200, "duration_ms": 180, "answer": "ok"})"},
                member<&T::accepted>("accepted"), member<&T::status>("status", "0: no response"),
                member<&T::took>("duration_ms"), member<&T::answer>("answer"));
}

Record describe(Of<DeliveryFilter> of) {
  using T = DeliveryFilter;
  return record(of, {}, flat<&T::subscription>(),
                in_query<&T::state>("state", "Only messages in this state", R"("failed")"), flat<&T::page>());
}

Record describe(Of<RetriedDeliveries> of) {
  using T = RetriedDeliveries;
  return checked_by<T, check_delivery_ids>(
      record(of, {.name = "RetriedDeliveries", .example = R"({"deliveries": [4711]})"}, flat<&T::subscription>(),
             member<&T::deliveries>("deliveries", "The IDs of the messages; absent: all failed messages").if_set()));
}

}  // namespace cc::contract
