# Of Boost.Locale only what reads gettext's catalogs, and no more: as a shared library it would bring all of ICU to each node.
find_library(CC_BOOST_LOCALE libboost_locale.a REQUIRED)
cc_library(cli OPTIMIZE package EXTERNAL CLI11::CLI11 ${CC_BOOST_LOCALE} cc_icu PRECOMPILED <CLI/CLI.hpp>)
target_compile_definitions(cc_cli PRIVATE CC_VERSION="${PROJECT_VERSION}")

# po/zh_CN.po: what src/cli/i18n.h finds.
find_program(CC_MSGFMT msgfmt REQUIRED)
file(GLOB translations CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/po/*.po)
set(catalogs "")
foreach(file IN LISTS translations)
  get_filename_component(language ${file} NAME_WE)
  set(catalog ${CMAKE_CURRENT_BINARY_DIR}/${language}.mo)
  add_custom_command(OUTPUT ${catalog} COMMAND ${CC_MSGFMT} --check -o ${catalog} ${file} DEPENDS ${file} VERBATIM)
  list(APPEND catalogs ${catalog})
endforeach()
cc_embed(cc_cli translations ${catalogs})

# The example of `config-center demo`.
file(GLOB petclinic CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/examples/petclinic/*.json ${PROJECT_SOURCE_DIR}/examples/petclinic/*.yml)
cc_embed(cc_cli petclinic ${petclinic})
