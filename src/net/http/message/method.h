#pragma once

#include <string_view>

namespace cc::http {

enum class Method { get, head, put, post, delete_, options, other };
std::string_view to_string(Method method) noexcept;  // Returns the uppercase name, such as "GET".

}  // namespace cc::http
