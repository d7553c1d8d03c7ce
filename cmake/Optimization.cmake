# How much a library is optimized: cc_library(<name> OPTIMIZE <level>). Optimizing takes half of the compile time.
#
#   level      script/server       script/package       for
#   full       -O2                 -O2                  libraries whose loops run for each request
#   (default)  -O2, less inlining  -O2
#   package    -O0                 -O2, less inlining   libraries that no read, watch or publish runs
option(CC_OPTIMIZE_ALL "Optimize all libraries, as in the packages" OFF)

# Inlining only small functions saves a third of the compile time.
set(CC_LESS_INLINING -mllvm=-inline-threshold=25 -mllvm=-inlinehint-threshold=50)
set(CC_UNOPTIMIZED "")
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  # Clang would refuse a header that was precompiled with -O2, because of the macro __OPTIMIZE__. Ninja and
  # script/bootstrap keep that header current. Without it, glibc would warn that _FORTIFY_SOURCE needs optimization.
  set(CC_UNOPTIMIZED -O0 -Xclang=-fno-validate-pch -U_FORTIFY_SOURCE)
endif()

# cc_optimize(<name> <level> <source>...). The options are not the target's, which would also change its precompiled header.
function(cc_optimize name level)
  if(NOT level MATCHES "^(full|package|)$")
    message(FATAL_ERROR "${name}: OPTIMIZE is `full` or `package`, not `${level}`")
  elseif(CC_UNOPTIMIZED AND (level STREQUAL "full" OR (CC_OPTIMIZE_ALL AND NOT level)))
    set_property(GLOBAL APPEND PROPERTY CC_FULLY_OPTIMIZED ${name})
  elseif(CC_UNOPTIMIZED AND level STREQUAL "package" AND NOT CC_OPTIMIZE_ALL)
    set_source_files_properties(${ARGN} PROPERTIES COMPILE_OPTIONS "${CC_UNOPTIMIZED}")
  else()
    set_source_files_properties(${ARGN} PROPERTIES COMPILE_OPTIONS "${CC_LESS_INLINING}")
    set_property(GLOBAL APPEND PROPERTY CC_OPTIMIZED ${name})
  endif()
endfunction()

# cc_link_optimized_first(<program> <library>...): of a template or inline function that several files have, the linker
# keeps the first copy. This makes it the fastest one.
function(cc_link_optimized_first program)
  get_property(fully_optimized GLOBAL PROPERTY CC_FULLY_OPTIMIZED)
  get_property(optimized GLOBAL PROPERTY CC_OPTIMIZED)
  foreach(library IN LISTS fully_optimized optimized)
    if(CC_UNOPTIMIZED AND library IN_LIST ARGN)
      target_sources(${program} PRIVATE "$<FILTER:$<TARGET_OBJECTS:cc_${library}>,INCLUDE,/unity/>")
    endif()
  endforeach()
endfunction()
