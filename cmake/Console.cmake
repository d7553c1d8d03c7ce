# cc_add_console(<program>): npm builds the web console, console/, and its files become part of the program. Without
# Node.js: -DCC_CONSOLE=OFF.
#
# npm writes to the build directory, except node_modules, which all build directories of a clone share.
option(CC_CONSOLE "Put the web console and the documentation into config-center; needs Node.js 26 or later with npm, and pip" ON)

function(cc_add_console program)
  set(console ${PROJECT_SOURCE_DIR}/console)
  find_program(node node NO_CACHE)
  find_program(npm npm NO_CACHE)
  set(version "none")
  if(node)
    execute_process(COMMAND ${node} --version OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE)
  endif()
  string(REGEX REPLACE "^v" "" version "${version}")
  if(NOT npm OR version VERSION_LESS 26)
    message(FATAL_ERROR "The web console needs Node.js 26 or later (found: ${version}) with npm. script/bootstrap build "
      "installs them; -DCC_CONSOLE=OFF builds without the console.")
  endif()

  set(packages ${console}/node_modules/.for-build)
  add_custom_command(OUTPUT ${packages} COMMAND ${console}/install DEPENDS ${console}/package-lock.json
    COMMENT "Installing the packages of the web console" VERBATIM)

  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${console}/src/* ${console}/public/*)
  list(FILTER sources EXCLUDE REGEX "/src/api/schema\\.d\\.ts$")  # generated from openapi.json by script/lint
  file(GLOB settings CONFIGURE_DEPENDS ${console}/*.html ${console}/*.json ${console}/*.mjs ${console}/*.ts)
  file(GLOB_RECURSE errors CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/errors.toml)
  set(out ${PROJECT_BINARY_DIR}/console)
  add_custom_command(OUTPUT ${out}/console.cc ${out}/console.bin
    COMMAND ${CMAKE_COMMAND} -E env PYTHON=${Python3_EXECUTABLE}
      ${npm} run build --silent -- --outDir ${out}/dist --emptyOutDir --logLevel warn
    COMMAND ${node} ${PROJECT_SOURCE_DIR}/cmake/pack_files.mjs console ${out}/dist ${out}
    DEPENDS ${packages} ${sources} ${settings} ${PROJECT_SOURCE_DIR}/src/contract/openapi.json
      ${PROJECT_SOURCE_DIR}/docs/users/connect.md ${PROJECT_SOURCE_DIR}/docs/zh/users/connect.md
      ${PROJECT_SOURCE_DIR}/cmake/pack_files.mjs ${PROJECT_SOURCE_DIR}/cmake/error_catalog.py ${errors}
    WORKING_DIRECTORY ${console} COMMENT "Building the web console" VERBATIM)
  # Without a target of its own, this would wait for all libraries of the program.
  add_custom_target(console_files DEPENDS ${out}/console.cc)
  add_dependencies(${program} console_files)
  target_sources(${program} PRIVATE ${out}/console.cc)
  set_source_files_properties(${out}/console.cc PROPERTIES OBJECT_DEPENDS ${out}/console.bin)
endfunction()
