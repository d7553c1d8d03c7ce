// bin/config-center of the package for any Linux. A program can name its loader only by an absolute path, but the
// package may be unpacked anywhere. So this static program replaces itself with the loader beside it.
#include <errno.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int cannot_start(const char* file) {
  fprintf(stderr, "config-center: cannot start %s: %s. Unpack the whole package, and link to its bin/config-center\n",
          file, strerror(errno));
  return 127;
}

int main(int argc, char** argv) {
  // Unlike /proc/self/exe, this needs no /proc.
  const char* const called = (const char*)getauxval(AT_EXECFN);
  char top[PATH_MAX];
  if (realpath(called, top) == NULL) return cannot_start(called);
  for (int up = 0; up < 2; ++up) {
    char* const slash = strrchr(top, '/');
    if (slash != NULL) *slash = '\0';
  }

  char loader[PATH_MAX + 32], program[PATH_MAX + 32];
  snprintf(loader, sizeof loader, "%s/lib/config-center/ld.so", top);
  snprintf(program, sizeof program, "%s/libexec/config-center", top);
  char** const arguments = calloc((size_t)argc + 3, sizeof *arguments);
  if (arguments == NULL) return cannot_start(program);
  arguments[0] = "config-center";
  arguments[1] = program;
  for (int i = 1; i < argc; ++i)
    arguments[i + 1] = argv[i];
  execv(loader, arguments);
  return cannot_start(loader);
}
