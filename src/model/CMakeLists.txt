cc_library(model OPTIMIZE full EXTERNAL PkgConfig::absl_time)
