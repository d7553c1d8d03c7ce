// bin/config-center of the package for any Linux. A program can name its loader only by an absolute path, but the
// package may be unpacked anywhere. So this static program replaces itself with the loader beside it.
#include <errno.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int report_start_failure(const char* file) {
  fprintf(stderr, "config-center: cannot start %s: %s. Unpack the whole package, and link to its bin/config-center\n",
          file, strerror(errno));
  return 127;
}

int main(int argc, char** argv) {
  // Unlike /proc/self/exe, this needs no /proc.
  const char* const exec_path = (const char*)getauxval(AT_EXECFN);
  char root[PATH_MAX];
  if (realpath(exec_path, root) == NULL) return report_start_failure(exec_path);
  for (int level = 0; level < 2; ++level) {
    char* const slash = strrchr(root, '/');
    if (slash != NULL) *slash = '\0';
  }

  char loader[PATH_MAX + 32], program[PATH_MAX + 32];
  snprintf(loader, sizeof loader, "%s/lib/config-center/ld.so", root);
  snprintf(program, sizeof program, "%s/libexec/config-center", root);
  char** const arguments = calloc((size_t)argc + 3, sizeof *arguments);
  if (arguments == NULL) return report_start_failure(program);
  arguments[0] = "config-center";
  arguments[1] = program;
  for (int i = 1; i < argc; ++i)
    arguments[i + 1] = argv[i];
  execv(loader, arguments);
  return report_start_failure(loader);
}
