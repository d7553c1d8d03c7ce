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
struct Named {
  std::string_view name;
  T value;
};

constexpr auto kForms = std::to_array<Named<MessageForm>>({{"webhook", MessageForm::webhook},
                                                           {"slack", MessageForm::slack},
                                                           {"teams", MessageForm::teams},
                                                           {"dingtalk", MessageForm::dingtalk},
                                                           {"wecom", MessageForm::wecom},
                                                           {"feishu", MessageForm::feishu},
                                                           {"email", MessageForm::email},
                                                           {"spring-refresh", MessageForm::spring_refresh},
                                                           {"spring-bus-refresh", MessageForm::spring_bus_refresh}});
constexpr auto kLanguages = std::to_array<Named<Language>>({{"en", Language::english}, {"zh", Language::chinese}});
constexpr auto kDeliveryStates = std::to_array<Named<Delivery::State>>({{"delivered", Delivery::State::delivered},
                                                                        {"failed", Delivery::State::failed},
                                                                        {"waiting", Delivery::State::waiting}});

template <class T, std::size_t N>
std::string_view name_in(const std::array<Named<T>, N>& all, T value) noexcept {
  const auto found = std::ranges::find(all, value, &Named<T>::value);
  return found == all.end() ? std::string_view() : found->name;
}

template <class T, std::size_t N>
Result<T> value_in(const std::array<Named<T>, N>& all, std::string_view text, std::string_view what) {
  const auto found = std::ranges::find(all, text, &Named<T>::name);
  if (found != all.end()) return found->value;
  const auto names = all | std::views::transform(&Named<T>::name);
  return fail(errors::UnknownSubscriptionOption{.what = noun(what), .text = text, .names = names});
}

}  // namespace

std::string_view to_string(MessageForm form) noexcept {
  return name_in(kForms, form);
}
Result<MessageForm> parse_message_form(std::string_view text) {
  return value_in(kForms, text, "form");
}

std::string_view to_string(Language language) noexcept {
  return name_in(kLanguages, language);
}
Result<Language> parse_language(std::string_view text) {
  return value_in(kLanguages, text, "language");
}

std::string_view to_string(Delivery::State state) noexcept {
  return state == Delivery::State::unknown ? "unknown" : name_in(kDeliveryStates, state);
}
Result<Delivery::State> parse_delivery_state(std::string_view text) {
  return value_in(kDeliveryStates, text, "state of a delivery");
}

}  // namespace cc
