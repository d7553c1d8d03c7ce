// A release of config-center loads the shared libraries that few commands need on the first call of one of their
// functions. cmake/FastStart.cmake lists them.
#pragma once

namespace cc {

// Loads all of them now. If a library or one of its functions is missing, the process ends with a message and status
// 127, as it does when the dynamic loader finds that. Does nothing in a program without deferred libraries.
void load_deferred_libraries();

}  // namespace cc
