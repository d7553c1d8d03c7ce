# Keeps the path of the build directory out of releases, so that the same commit gives the same bytes everywhere: paths are
# relative to the build directory. ccache does this itself; with these options it would not find results of other directories.
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  add_compile_options(-ffile-compilation-dir=.)
  if(NOT CC_CCACHE)
    file(RELATIVE_PATH relative_source ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR}/)
    add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=${relative_source} -ffile-prefix-map=${PROJECT_BINARY_DIR}/=)
  endif()
endif()
