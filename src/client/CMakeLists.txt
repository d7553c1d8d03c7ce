cc_library(client)
