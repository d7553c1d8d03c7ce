cc_library(model EXTERNAL PkgConfig::absl_time)
