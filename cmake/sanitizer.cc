// Suppresses reports about libraries that are built without sanitizers, and are not caused by our code. Linked into the
// program and all tests and fuzz targets of the presets asan and tsan.
//
// -fsanitize=vptr is disabled (CMakePresets.json): it uses a pipe to check whether memory is readable, and without a
// free file descriptor it reports every object as invalid.
extern "C" const char* __asan_default_options();
extern "C" const char* __tsan_default_suppressions();
extern "C" const char* __lsan_default_suppressions();

// The most frequent checks for undefined behaviour end with an illegal instruction (-fsanitize-trap in
// CMakePresets.json). Their messages would be 20 MB of data that each process searches for leaks. This option reports
// such an instruction with its stack, as "AddressSanitizer: ILL".
extern "C" const char* __asan_default_options() {
  return "handle_sigill=1";
}

// libarchive reads file times with mktime(), whose lock in libc the sanitizer does not see. Nor does it see the
// atomic reference counts of OpenSSL, by which the last connection frees a certificate that was read before its
// renewal.
extern "C" const char* __tsan_default_suppressions() {
  return "race:tzset_internal\nrace:cc::certificate_info\n";
}

// libpqxx 6 leaks the result of a statement whose
// connection has failed.
extern "C" const char* __lsan_default_suppressions() {
  return "leak:libpqxx\n";
}
