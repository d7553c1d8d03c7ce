package io.github.configcenter.spring;

import io.github.configcenter.RefusedException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanInitializationException;
import org.springframework.boot.context.properties.bind.BindException;

/** Classifies exceptions by their causes. Many classes are optional, so they are only named. */
final class Failures {
  private static final List<String> UNREADABLE =
      Arrays.asList(
          "YAMLException",
          "DecryptionException",
          "InvalidConfigDataPropertyException",
          "InactiveConfigDataAccessException");

  private static final List<String> OF_MACHINE_OR_CODE =
      Arrays.asList(
          "PortInUseException",
          "SocketException",
          "SocketTimeoutException",
          "NoVerdictException",
          "InterruptedException",
          "VirtualMachineError",
          "NoClassDefFoundError",
          "IncompatibleClassChangeError",
          "UnsupportedClassVersionError",
          "UnsatisfiedLinkError",
          "BeanCurrentlyInCreationException",
          "BeanDefinitionOverrideException");

  private Failures() {}

  /** Describes a failure by its key or bean and its type. Spring's messages quote values. */
  static String describe(Throwable failure) {
    String subject = "";
    Throwable last = failure;
    for (Throwable cause : causes(failure)) {
      if (cause instanceof BindException) {
        BindException failed = (BindException) cause;
        subject =
            " at "
                + (failed.getProperty() != null
                    ? failed.getProperty().getName()
                    : failed.getName());
      } else if (cause instanceof BeanCreationException) {
        subject = " in the bean " + ((BeanCreationException) cause).getBeanName();
      }
      last = cause;
    }
    return last.getClass().getSimpleName() + subject;
  }

  /** Returns a refusal if the content of a config cannot be parsed or decrypted, or else null. */
  static String asUnreadable(Throwable failure) {
    Throwable cause = find(failure, UNREADABLE);
    return cause == null ? null : "it cannot be read: " + cause.getClass().getSimpleName();
  }

  /**
   * Wraps a refusal that a processor of the bean factory throws. After any other type of exception,
   * Spring 5 tells no listener that the start has failed.
   */
  static BeanInitializationException ofStart(RefusedException refusal) {
    return new BeanInitializationException(refusal.getMessage(), refusal);
  }

  /** Returns false for a busy port, a service that is down, a lack of memory or a broken build. */
  static boolean canComeFromConfig(Throwable failure) {
    return find(failure, OF_MACHINE_OR_CODE) == null;
  }

  private static Throwable find(Throwable failure, List<String> simpleNames) {
    for (Throwable cause : causes(failure)) {
      for (Class<?> type = cause.getClass(); type != null; type = type.getSuperclass()) {
        if (simpleNames.contains(type.getSimpleName())) {
          return cause;
        }
      }
    }
    return null;
  }

  private static List<Throwable> causes(Throwable failure) {
    List<Throwable> causes = new ArrayList<>();
    for (Throwable each = failure; each != null && !causes.contains(each); each = each.getCause()) {
      causes.add(each);
    }
    return causes;
  }
}
