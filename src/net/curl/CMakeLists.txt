cc_library(curl EXTERNAL CURL::libcurl OpenSSL::SSL)
target_compile_definitions(cc_curl PRIVATE CC_VERSION="${PROJECT_VERSION}")
