cc_library(grpc OPTIMIZE full EXTERNAL OpenSSL::SSL PkgConfig::nghttp2)
