cc_library(ldap EXTERNAL PkgConfig::ldap OpenSSL::Crypto)
