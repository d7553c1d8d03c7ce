#include "model/subscription.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "model/errors.h"
#include "model/noun.h"

namespace cc {
namespace {

template <class T>
struct EnumName {
  std::string_view name;
  T value;
};

constexpr auto kReceiverTypes =
    std::to_array<EnumName<ReceiverType>>({{"webhook", ReceiverType::webhook},
                                           {"slack", ReceiverType::slack},
                                           {"teams", ReceiverType::teams},
                                           {"dingtalk", ReceiverType::dingtalk},
                                           {"wecom", ReceiverType::wecom},
                                           {"feishu", ReceiverType::feishu},
                                           {"email", ReceiverType::email},
                                           {"spring-refresh", ReceiverType::spring_refresh},
                                           {"spring-bus-refresh", ReceiverType::spring_bus_refresh}});
constexpr auto kLanguages = std::to_array<EnumName<NotificationLanguage>>(
    {{"en", NotificationLanguage::english}, {"zh", NotificationLanguage::chinese}});
constexpr auto kDeliveryStates =
    std::to_array<EnumName<NotificationDelivery::State>>({{"delivered", NotificationDelivery::State::delivered},
                                                          {"failed", NotificationDelivery::State::failed},
                                                          {"waiting", NotificationDelivery::State::waiting}});

template <class T, std::size_t N>
std::string_view find_enum_name(const std::array<EnumName<T>, N>& table, T value) noexcept {
  const auto found = std::ranges::find(table, value, &EnumName<T>::value);
  return found == table.end() ? std::string_view() : found->name;
}

template <class T, std::size_t N>
Result<T> parse_enum(const std::array<EnumName<T>, N>& table, std::string_view text, std::string_view subject) {
  const auto found = std::ranges::find(table, text, &EnumName<T>::name);
  if (found != table.end()) return found->value;
  const auto names = table | std::views::transform(&EnumName<T>::name);
  return fail(errors::UnknownSubscriptionOption{.what = localize_noun(subject), .text = text, .names = names});
}

}  // namespace

std::string_view to_string(ReceiverType receiver_type) noexcept {
  return find_enum_name(kReceiverTypes, receiver_type);
}
Result<ReceiverType> parse_receiver_type(std::string_view text) {
  return parse_enum(kReceiverTypes, text, "form");
}

std::string_view to_string(NotificationLanguage language) noexcept {
  return find_enum_name(kLanguages, language);
}
Result<NotificationLanguage> parse_language(std::string_view text) {
  return parse_enum(kLanguages, text, "language");
}

std::string_view to_string(NotificationDelivery::State state) noexcept {
  return state == NotificationDelivery::State::unknown ? "unknown" : find_enum_name(kDeliveryStates, state);
}
Result<NotificationDelivery::State> parse_delivery_state(std::string_view text) {
  return parse_enum(kDeliveryStates, text, "state of a delivery");
}

}  // namespace cc
