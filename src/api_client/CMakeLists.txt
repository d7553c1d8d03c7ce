cc_library(api_client)
