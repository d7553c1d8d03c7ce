cc_library(agent OPTIMIZE package EXTERNAL PkgConfig::sodium)
