# Keeps shared libraries out of the start of config-center: loading all of them takes several times as long as a usual
# command. See docs/decisions/0106-libraries-load-on-first-use.md.
#
# CC_FAST_START_LIBRARIES comes first on the command line of the linker. It defines what the program uses of these
# libraries, so that --as-needed drops them.
block(PROPAGATE CC_FAST_START_LIBRARIES)
  # These are linked statically if the system has them so. They are C++, whose data cannot be loaded late, and the
  # packages would bring their own copies anyway. A new one needs a header in packaging/components.py.
  set(static pqxx yaml-cpp pugixml boost_json boost_container ${absl_time_LIBRARIES} ${absl_throw_delegate_LIBRARIES})
  list(FILTER static EXCLUDE REGEX "^(atomic|rt|pthread)$")
  list(REMOVE_DUPLICATES static)
  # These are loaded by the first call of one of their functions.
  set(deferred curl pq ldap archive sqlite3 nghttp2 hiredis cjose zxcvbn crypt z zstd yaml expat)

  set(archives "")
  foreach(name IN LISTS static)
    find_library(CC_STATIC_${name} lib${name}.a)
    if(CC_STATIC_${name})
      list(APPEND archives ${CC_STATIC_${name}})
    endif()
  endforeach()
  set(libraries "")
  foreach(name IN LISTS deferred)
    find_library(CC_SHARED_${name} lib${name}.so REQUIRED)
    list(APPEND libraries ${CC_SHARED_${name}})
  endforeach()
  list(TRANSFORM CC_LIBRARY_DIRS REPLACE "(.*/)?(.+)" "$<TARGET_FILE:cc_\\2>" OUTPUT_VARIABLE callers)
  list(APPEND callers $<TARGET_FILE:SQLiteCpp> ${archives})

  set(generator ${CMAKE_CURRENT_LIST_DIR}/deferred_libraries.py)
  set(object ${PROJECT_BINARY_DIR}/deferred_libraries.o)
  list(TRANSFORM CMAKE_C_COMPILER_TARGET PREPEND --target= OUTPUT_VARIABLE target)
  add_custom_command(OUTPUT ${object} BYPRODUCTS deferred_libraries.ll
    COMMAND ${Python3_EXECUTABLE} ${generator} --nm ${CMAKE_NM} --readelf ${CMAKE_READELF} --output deferred_libraries.ll
      --libraries ${libraries} --callers ${callers}
    COMMAND ${CMAKE_C_COMPILER} ${target} -O1 -fPIE -Wno-override-module -c deferred_libraries.ll -o ${object}
    DEPENDS ${generator} ${libraries} ${callers} COMMENT "Deferring shared libraries" VERBATIM)
  add_custom_target(cc_deferred_libraries DEPENDS ${object})
  set(CC_FAST_START_LIBRARIES ${object} ${archives})
endblock()
