package io.github.configcenter.spring;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import org.springframework.core.env.ConfigurableEnvironment;

/** What a check has found. Its texts name keys, types and constraints, but never values. */
final class Verdict {
  /** The reasons to hold the change back. */
  final Set<String> problems = new LinkedHashSet<>();

  /** What only looks like a mistake. It becomes a problem unless the change is a rollback. */
  final Set<String> misspellings = new LinkedHashSet<>();

  /** What the check could not decide, and therefore lets pass. */
  final Set<String> unchecked = new LinkedHashSet<>();

  void problem(Object key, String constraint) {
    problems.add(key + " " + constraint);
  }

  void misspelling(Object key, String description) {
    misspellings.add(key + " " + description);
  }

  void unchecked(Object subject, String reason) {
    unchecked.add(subject + " (" + reason + ")");
  }

  /** Runs a part of the check. If the part itself fails, its subject passes unchecked. */
  void attempt(Object subject, Runnable part) {
    try {
      part.run();
    } catch (RuntimeException | LinkageError | StackOverflowError e) {
      unchecked(subject, "the check failed with " + e.getClass().getName());
    }
  }

  /**
   * Adds what a test finds after the change. The application runs with the config from before, so a
   * problem that the test also finds there only shows that the test is unlike a real start.
   */
  void addNew(ConfigChange change, BiConsumer<ConfigurableEnvironment, Verdict> test) {
    Verdict candidate = new Verdict();
    test.accept(change.after, candidate);
    unchecked.addAll(candidate.unchecked);
    misspellings.addAll(candidate.misspellings);
    if (candidate.problems.isEmpty()) {
      return;
    }
    Verdict running = new Verdict();
    test.accept(change.before, running);
    for (String problem : candidate.problems) {
      if (running.problems.contains(problem)) {
        unchecked(problem, "the running config has this problem too");
      } else {
        problems.add(problem);
      }
    }
  }
}
