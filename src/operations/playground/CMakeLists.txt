cc_library(playground)
