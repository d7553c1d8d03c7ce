cc_library(rollout)
