package io.github.configcenter.spring;

import java.util.function.Predicate;

/** A server whose client does not tell whether a content comes from it or from a cache. */
interface CachedReads {
  /**
   * Reads a config from the node that takes reports at the URL. The result tells whether the node
   * has a value that the client has got with the version. Throws UncheckedIOException.
   */
  Predicate<String> findServedValues(String url, RemoteConfig config, String version);
}
