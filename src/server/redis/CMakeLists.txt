cc_library(redis OPTIMIZE package EXTERNAL PkgConfig::hiredis OpenSSL::SSL)
