cc_library(notifications OPTIMIZE package)
