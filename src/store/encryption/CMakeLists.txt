cc_library(encryption EXTERNAL PkgConfig::sodium)
