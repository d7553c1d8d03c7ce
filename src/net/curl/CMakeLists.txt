cc_library(curl OPTIMIZE package EXTERNAL CURL::libcurl OpenSSL::SSL)
target_compile_definitions(cc_curl PRIVATE CC_VERSION="${PROJECT_VERSION}")
