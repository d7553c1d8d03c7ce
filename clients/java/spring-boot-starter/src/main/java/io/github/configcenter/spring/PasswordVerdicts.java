package io.github.configcenter.spring;

import io.github.configcenter.Fingerprints;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.springframework.core.env.PropertySource;

/**
 * Knows what the servers have said about the values of other products' clients: which placeholders
 * and expressions are part of a password. It is thread-safe.
 *
 * <p>For a client that can start from its cache, the values without such a password are also
 * remembered on disk. Nothing is stored about the others.
 */
final class PasswordVerdicts {
  private static final Predicate<String> NO_VALUE = value -> false;
  private static final Fingerprints NO_DISK = new Fingerprints("none", "");

  private final Reports reports;
  private final String copies;
  private final UnaryOperator<String> cacheCredentials;
  private final Map<String, Fingerprints> disks = new ConcurrentHashMap<>();

  /** Earlier passwords stay, because they can come back with a rollback. */
  private final Set<String> passwords = new CopyOnWriteArraySet<>();

  /** Has the {@link #entry} of each value that has a verdict. */
  private final Set<String> answered = ConcurrentHashMap.newKeySet();

  /**
   * @param copies the setting for the directory of copies
   * @param cacheCredentials gives the credential of the client that has read the source of a name,
   *     or null unless that client has a cache. The empty one is anonymous, and gets no secrets.
   */
  PasswordVerdicts(Reports reports, String copies, UnaryOperator<String> cacheCredentials) {
    this.reports = reports;
    this.copies = copies;
    this.cacheCredentials = cacheCredentials;
    // An invalid path must throw now. During a check, it would let the change pass.
    disks.put("", new Fingerprints(copies, ""));
  }

  /** Returns the passwords with a placeholder or an expression that the servers have named. */
  Set<String> passwords() {
    return Collections.unmodifiableSet(passwords);
  }

  /** Returns the values of a client's source that need a verdict and have none, by their keys. */
  Map<String, String> findUnknown(PropertySource<?> source) {
    Map<String, String> unknown = findSuspects(source);
    unknown
        .entrySet()
        .removeIf(each -> answered.contains(entry(source, each.getKey(), each.getValue())));
    return unknown;
  }

  /** Asks the servers about sources that were just read. Where none answers, the disk does. */
  void ask(List<PropertySource<?>> sources) {
    Map<RemoteConfig, Predicate<String>> answers = new HashMap<>();
    for (PropertySource<?> source : sources) {
      Map<String, String> suspects = findSuspects(source);
      if (suspects.isEmpty()) {
        continue;
      }
      String credential = cacheCredentials.apply(source.getName());
      Fingerprints disk =
          credential == null
              ? NO_DISK
              : disks.computeIfAbsent(credential, key -> new Fingerprints(copies, key));
      Map<RemoteConfig, String> versions = reports.versionsOf(source.getName());
      if (credential != null) {
        // If the server has no such config, the values are from the cache.
        versions.values().removeIf(String::isEmpty);
      }
      Predicate<String> isAnswered =
          versions.keySet().stream()
              .map(config ->
                  answers.computeIfAbsent(
                      config, unused -> tryToAsk(config, versions.get(config), disk)))
              .reduce(Predicate::and)
              .orElse(NO_VALUE);
      suspects.forEach(
          (key, value) -> note(entry(source, key, value), value, isAnswered.test(value), disk));
    }
  }

  private void note(String entry, String value, boolean isAnswered, Fingerprints disk) {
    if (passwords.stream().anyMatch(value::contains)) {
      // The same text may have been an ordinary value before someone encrypted it.
      disk.remove(entry);
    } else if (isAnswered) {
      disk.add(entry);
    }
    if (isAnswered || disk.contains(entry)) {
      answered.add(entry);
    }
  }

  private Predicate<String> tryToAsk(RemoteConfig config, String version, Fingerprints disk) {
    Predicate<String> isAnswered =
        Guard.attempt(
            "No node says which passwords " + config.name + " has",
            () -> ask(config, version, disk));
    return isAnswered != null ? isAnswered : NO_VALUE;
  }

  /**
   * Learns the passwords of a config, and returns which values the answer is about. A server that
   * does not know the question marks no passwords, so all of its values are ordinary.
   */
  private Predicate<String> ask(RemoteConfig config, String version, Fingerprints disk) {
    if (config.server.urls().isEmpty()) {
      Guard.log.warn(
          "The starter cannot ask about " + config.name + ". Set the client's server-addr");
      return NO_VALUE;
    }
    ServerQuery query = new ServerQuery(config.server);
    query.add(config, version, null);
    List<String> named = query.findPasswords();
    if (named != null) {
      passwords.addAll(named);
    }
    if (!(config.server instanceof CachedReads)) {
      return value -> true;
    }
    String knowsQuestion = "names passwords\0" + config.address;
    if (named == null) {
      // A proxy without a node behind it can respond like another product.
      return disk.contains(knowsQuestion) ? NO_VALUE : value -> true;
    }
    disk.add(knowsQuestion);
    // A node answers for its own release, but the cache can have one that was refused and undone.
    return ((CachedReads) config.server).findServedValues(query.lastUrl(), config, version);
  }

  /** Returns the values with a placeholder or an expression, if the source is a client's. */
  private Map<String, String> findSuspects(PropertySource<?> source) {
    boolean isOfClient =
        !reports.versionsOf(source.getName()).isEmpty()
            || cacheCredentials.apply(source.getName()) != null;
    Map<String, String> values = Sources.content(isOfClient ? source : null);
    values.values().removeIf(value -> !value.contains("${") && !value.contains("#{"));
    return values;
  }

  private static String entry(PropertySource<?> source, String key, String value) {
    return source.getName() + '\0' + key + '\0' + value;
  }
}
