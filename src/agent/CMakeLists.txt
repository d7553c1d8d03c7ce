cc_library(agent OPTIMIZE package)
