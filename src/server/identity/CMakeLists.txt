cc_library(identity EXTERNAL OpenSSL::Crypto PkgConfig::sodium PkgConfig::cjose ${CC_ZXCVBN} crypt)
