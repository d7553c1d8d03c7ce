cc_library(api_client OPTIMIZE package)
