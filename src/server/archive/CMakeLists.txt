cc_library(archive EXTERNAL PkgConfig::pqxx PkgConfig::zlib)
file(GLOB migrations CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/sql/archive/*.sql)
cc_embed(cc_archive archive_migrations ${migrations})
