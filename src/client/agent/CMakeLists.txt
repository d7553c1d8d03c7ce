cc_library(agent)
