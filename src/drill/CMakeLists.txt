cc_library(drill)
