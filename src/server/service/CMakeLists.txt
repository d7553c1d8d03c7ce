cc_library(service)
