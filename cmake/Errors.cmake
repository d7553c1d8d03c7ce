# Generates an errors.h for each errors.toml below src/, at configure time, so that editors and clang-tidy find them.
file(GLOB_RECURSE catalogs CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/errors.toml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${catalogs} ${CMAKE_CURRENT_LIST_DIR}/error_catalog.py)
execute_process(COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/error_catalog.py c++ ${PROJECT_BINARY_DIR}/generated
  COMMAND_ERROR_IS_FATAL ANY)
include_directories(${PROJECT_BINARY_DIR}/generated)
