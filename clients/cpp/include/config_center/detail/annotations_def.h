// Defines the annotations that clang checks with -Wthread-safety. Under other compilers they expand to nothing.
//
// This file has no include guard on purpose. A header includes it after all its other includes, and ends by including
// annotations_undef.h, so that the macros never reach user code.
#ifdef __clang__
#define CONFIG_CENTER_ANNOTATION(x) __attribute__((x))
#else
#define CONFIG_CENTER_ANNOTATION(x)
#endif

#define CONFIG_CENTER_CAPABILITY(name) CONFIG_CENTER_ANNOTATION(capability(name))
#define CONFIG_CENTER_SCOPED_CAPABILITY CONFIG_CENTER_ANNOTATION(scoped_lockable)
#define CONFIG_CENTER_GUARDED_BY(mutex) CONFIG_CENTER_ANNOTATION(guarded_by(mutex))
#define CONFIG_CENTER_ACQUIRE(...) CONFIG_CENTER_ANNOTATION(acquire_capability(__VA_ARGS__))
#define CONFIG_CENTER_RELEASE(...) CONFIG_CENTER_ANNOTATION(release_capability(__VA_ARGS__))
#define CONFIG_CENTER_NO_THREAD_SAFETY_ANALYSIS CONFIG_CENTER_ANNOTATION(no_thread_safety_analysis)
