// Checks that the body of a request is the intended file, and was not changed by the client.
#pragma once

#include "base/result.h"
#include "net/http/message/request_response.h"

namespace cc::api::native {

// invalid_argument when the headers show a form, a patch, compressed data, or an encoding other than UTF-8. `curl -d`
// and `curl -F` send forms: the first joins the lines of a file, the second wraps it. Includes
// reject_json_string_body().
Result<> validate_document_body(const http::Request& request);
// invalid_argument for a body that is one JSON string and is sent as JSON. Generated clients send a text this way by
// default.
Result<> reject_json_string_body(const http::Request& request);
// The same for a zip file, which has its own checks for completeness.
Result<> validate_zip_body(const http::Request& request);

}  // namespace cc::api::native
