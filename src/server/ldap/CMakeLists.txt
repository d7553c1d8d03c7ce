cc_library(ldap OPTIMIZE package EXTERNAL PkgConfig::ldap OpenSSL::Crypto)
