cc_library(backup OPTIMIZE package EXTERNAL PkgConfig::archive PkgConfig::sodium PkgConfig::absl_time OpenSSL::Crypto pugixml::pugixml)
target_compile_definitions(cc_backup PRIVATE CC_VERSION="${PROJECT_VERSION}")
