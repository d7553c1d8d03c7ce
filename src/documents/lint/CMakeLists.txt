cc_library(lint OPTIMIZE full)
