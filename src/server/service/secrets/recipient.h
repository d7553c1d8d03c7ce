#pragma once

namespace cc::service {

// What a response with the content of a release is for. See release_for_recipient() in secret_visibility.h.
enum class Recipient : unsigned char {
  // It runs with the content, and would take a mask or "SEALED(…)" for a password. It gets plaintext or an error.
  program,
  // A person who looks at the content. Secrets that are not revealed to them stay masked or encrypted.
  person,
  // It may publish the content again, so encrypted values stay encrypted for every caller. Otherwise like `person`.
  editor,
};

}  // namespace cc::service
