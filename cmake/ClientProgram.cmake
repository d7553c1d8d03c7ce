# config-center-client: the command line without the commands for servers, linked statically, for any Linux.
#
# It is linked from the libraries of config-center, and only script/package builds it. Of the libraries in `partly_used`,
# each function gets a section of its own, so that the linker drops the rest with the libraries that it would need.

# What replaces shared libraries. Every preset has this target, so that clang-tidy finds its files.
add_library(cc_static_substitutes OBJECT EXCLUDE_FROM_ALL cmake/static_curl_and_ldap.cc cmake/static_fmt_and_spdlog.cc)
target_include_directories(cc_static_substitutes PRIVATE src)
target_compile_options(cc_static_substitutes PRIVATE -ffunction-sections -fdata-sections)
if(NOT CC_OPTIMIZE_ALL)
  return()
endif()

block()
  set(used base model documents lint schema http contract api_client agent access)
  set(partly_used identity ldap notifications importers cli)

  pkg_check_modules(CC_re2 QUIET re2)  # that of Debian 13 needs more of Abseil
  # libarchive needs bz2, lzma and nettle to read zip files.
  set(names boost_json boost_container boost_locale yaml expat sodium ssl crypto archive bz2 lzma nettle z zstd re2
    lber ${CC_re2_LIBRARIES} ${absl_time_LIBRARIES} ${absl_throw_delegate_LIBRARIES})
  list(FILTER names EXCLUDE REGEX "^(atomic|rt|pthread)$")
  list(REMOVE_DUPLICATES names)
  set(archives "")
  foreach(name IN LISTS names)
    find_library(CC_STATIC_${name} lib${name}.a)
    if(NOT CC_STATIC_${name})
      message(STATUS "config-center-client is not built: lib${name}.a is missing")
      return()
    endif()
    list(APPEND archives ${CC_STATIC_${name}})
  endforeach()

  # Of libldap.a it takes only the parser of names. The whole archive would add constructors that need GnuTLS and SASL.
  find_library(CC_STATIC_ldap libldap.a)
  if(NOT CC_STATIC_ldap)
    message(STATUS "config-center-client is not built: libldap.a is missing")
    return()
  endif()
  set(members getdn.o free.o utf-8.o schema.o)
  list(TRANSFORM members PREPEND ${PROJECT_BINARY_DIR}/ldap/ OUTPUT_VARIABLE ldap_objects)
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/ldap)
  add_custom_command(OUTPUT ${ldap_objects} COMMAND ${CMAKE_AR} x ${CC_STATIC_ldap} ${members}
    DEPENDS ${CC_STATIC_ldap} WORKING_DIRECTORY ${PROJECT_BINARY_DIR}/ldap VERBATIM)

  add_executable(config-center-client EXCLUDE_FROM_ALL src/client_main.cc ${ldap_objects})
  target_include_directories(config-center-client PRIVATE src)
  # Linking the targets instead of their files would also link all the shared libraries that they name.
  foreach(name IN LISTS used partly_used)
    target_link_libraries(config-center-client PRIVATE $<TARGET_FILE:cc_${name}>)
    add_dependencies(config-center-client cc_${name})
  endforeach()
  foreach(name IN LISTS partly_used)
    target_compile_options(cc_${name} PRIVATE -ffunction-sections -fdata-sections)
  endforeach()
  target_link_libraries(config-center-client PRIVATE cc_static_substitutes cc_warnings cc_icu ${archives})
  target_link_options(config-center-client PRIVATE -static-pie -Wl,-z,pack-relative-relocs -Wl,--gc-sections,--icf=safe
    -Wl,--strip-all)
  set_target_properties(config-center-client PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endblock()
