# Our own warnings, as errors. Linked privately, so that they do not reach generated code.
# A deprecation is only a warning: updates of a stable distribution bring new ones, and must not break a user's build.
add_library(cc_warnings INTERFACE)
target_compile_options(cc_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Wold-style-cast
  -Wunused -Woverloaded-virtual -Wcast-align -Wimplicit-fallthrough -Wextra-semi -Wthread-safety
  -Wno-missing-designated-field-initializers -Werror -Wno-error=deprecated-declarations)
