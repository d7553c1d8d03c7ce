# Our own warnings, as errors. Linked privately, so that they do not reach generated code.
# A deprecation is only a warning: updates of a stable distribution bring new ones, and must not break a user's build.
# __COUNTER__ counts as an extension until C2y, and Debian's Abseil includes a header that has a #warning.
add_library(cc_warnings INTERFACE)
target_compile_options(cc_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Wold-style-cast
  -Wunused -Woverloaded-virtual -Wcast-align -Wimplicit-fallthrough -Wextra-semi -Wthread-safety
  -Wno-missing-designated-field-initializers -Wno-c2y-extensions "-Wno-#warnings" -Werror -Wno-error=deprecated-declarations)
