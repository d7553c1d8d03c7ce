cc_library(view EXTERNAL PkgConfig::absl_throw_delegate)
