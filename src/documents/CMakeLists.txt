cc_library(documents EXTERNAL PkgConfig::yaml EXPAT::EXPAT)
