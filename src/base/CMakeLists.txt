cc_library(base EXTERNAL OpenSSL::SSL PkgConfig::sodium PkgConfig::archive PkgConfig::zlib PkgConfig::zstd cc_icu spdlog::spdlog)
target_link_libraries(cc_base PUBLIC Boost::headers Boost::json fmt::fmt Threads::Threads)
