cc_library(documents OPTIMIZE full EXTERNAL PkgConfig::yaml EXPAT::EXPAT)
