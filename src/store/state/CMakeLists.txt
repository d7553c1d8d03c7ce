cc_library(state EXTERNAL SQLiteCpp PkgConfig::sqlite3)
file(GLOB migrations CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/sql/state/*.sql)
cc_embed(cc_state state_migrations ${migrations})
