cc_library(view OPTIMIZE full EXTERNAL PkgConfig::absl_throw_delegate)
