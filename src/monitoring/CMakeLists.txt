cc_library(monitoring EXTERNAL prometheus-cpp::core)
file(GLOB runbooks CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/docs/runbooks/*.md)
cc_embed(cc_monitoring runbooks ${runbooks})
