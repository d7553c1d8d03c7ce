# A node parses HTTP/2, YAML and Raft messages from the network. In a release, an error in that code must stop the
# program instead of giving control to an attacker. All options exist on x86-64 and on Arm.
# script/check_hardening.py reads the result. Sanitizers check more, and fortified calls would bypass them.
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND NOT CC_SANITIZE)
  set(CC_HARDENED ON)
  add_compile_options(-fstack-protector-strong -fstack-clash-protection "SHELL:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2")
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  # Clang makes position-independent executables by default. CMake's property would give libraries the slower -fPIC.
  add_link_options(-Wl,-z,relro,-z,now,-z,noexecstack)
endif()
