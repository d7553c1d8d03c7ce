package io.github.configcenter.spring;

import org.springframework.util.MethodInvoker;

/** Calls the methods of classes that differ between the versions of a library. */
final class Reflection {
  private Reflection() {}

  /** Throws IllegalStateException if there is no such method, or if it throws. */
  static Object call(Object target, String method, Object... arguments) {
    MethodInvoker invoker = new MethodInvoker();
    invoker.setTargetObject(target);
    invoker.setTargetMethod(method);
    invoker.setArguments(arguments);
    try {
      invoker.prepare();
      return invoker.invoke();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot call " + method, e);
    }
  }
}
