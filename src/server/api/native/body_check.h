// Checks that the body of a request is the intended file, and was not changed by the client.
#pragma once

#include "base/result.h"
#include "net/http/message/request_response.h"

namespace cc::api::native {

// Fails with invalid_argument if the headers indicate a form, a patch, compressed data, or a charset other than UTF-8.
// `curl -d` and `curl -F` send forms: the first joins the lines of a file, the second wraps it. Also calls
// reject_json_string_body(). Returns the body as UTF-8, by its byte order mark or its charset.
Result<std::string> take_document_body(http::Request& request);
// Fails with invalid_argument if the body is a single JSON string sent as JSON, which is how generated clients send
// text by default.
Result<> reject_json_string_body(const http::Request& request);
// Rejects only multipart forms and content encodings, because a zip file has its own integrity checks.
Result<> validate_zip_body(const http::Request& request);

}  // namespace cc::api::native
