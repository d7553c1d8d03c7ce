cc_library(documents EXTERNAL PkgConfig::yaml yaml-cpp EXPAT::EXPAT)
