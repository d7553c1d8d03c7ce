cc_library(access OPTIMIZE package)
