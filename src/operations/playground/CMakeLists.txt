cc_library(playground OPTIMIZE package)
