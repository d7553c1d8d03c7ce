cc_library(http OPTIMIZE full EXTERNAL OpenSSL::SSL PkgConfig::zlib)
