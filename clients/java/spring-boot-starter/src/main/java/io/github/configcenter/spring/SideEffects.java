package io.github.configcenter.spring;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Reads bytecode to decide whether a fresh object of a class can be bound without changing anything
 * else. It accepts only what it knows to be harmless: a class that writes a static field, reads a
 * mutable one, or calls unknown code is not bound.
 */
final class SideEffects {
  private static final int MAX_METHODS = 2000;

  private static final Pattern IMMUTABLE =
      Pattern.compile(
          "java\\.lang\\.(String|Boolean|Character|Byte|Short|Integer|Long|Float|Double|Class)"
              + "|java\\.(math|time)\\..*|java\\.net\\.URI|java\\.nio\\.charset\\..*"
              + "|java\\.util\\.(Locale|UUID|Currency|regex\\.Pattern)"
              + "|org\\.springframework\\.util\\.unit\\..*");

  private static final Pattern HARMLESS_CALLS =
      Pattern.compile(
          "java\\.lang\\.(Object|Record|Enum|Number|Math|CharSequence|Iterable|StringBuilder"
              + "|\\w+Exception)"
              + "|java\\.util\\.(\\w*(List|Set|Map|Collection|Iterator|Deque)(\\$Entry)?"
              + "|Arrays|Collections|Comparator|Objects|Optional|Properties|StringJoiner"
              + "|concurrent\\.(Concurrent\\w+|CopyOnWrite\\w+|TimeUnit|atomic\\..*)"
              + "|(function|regex|stream)\\..*)"
              + "|org\\.springframework\\.util\\.(Assert|(String|Object|Collection)Utils)"
              + "|org\\.springframework\\.validation\\.(Errors|ValidationUtils)"
              + "|kotlin\\.jvm\\.internal\\.Intrinsics"
              + "|kotlin\\.(Pair|TuplesKt|(collections|ranges|text)\\.\\w+Kt)|\\[.*");

  /** The usual sources of defaults, in classes that also have harmful methods. */
  private static final Pattern HARMLESS_METHODS =
      Pattern.compile(
          "java/(io/File\\.<init>|nio/file/Paths?\\.(get|of)"
              + "|lang/(System\\.(getProperty|getenv)|Runtime\\.(getRuntime|availableProcessors)))");

  private final Map<Class<?>, Scan> scans = new HashMap<>();

  static boolean isImmutable(Class<?> type) {
    return type.isPrimitive()
        || Enum.class.isAssignableFrom(type)
        || IMMUTABLE.matcher(type.getName()).matches();
  }

  /** Tells whether binding a new value of this type, with all that it contains, is harmless. */
  boolean areAbsent(ResolvableType type) {
    return unlessUnreadable(() -> areAbsent(type, new HashSet<>()));
  }

  /** Tells whether a method is harmless and reads no state, so that any object can run it. */
  static boolean dependsOnlyOnArguments(Class<?> type, Method method) {
    return !Modifier.isAbstract(type.getModifiers())
        && unlessUnreadable(() -> {
          Scan scan = new Scan(type, Collections.singleton(method));
          return !scan.suspect && !scan.readsState;
        });
  }

  private static boolean unlessUnreadable(BooleanSupplier question) {
    try {
      return question.getAsBoolean();
    } catch (RuntimeException | LinkageError unreadable) {
      return false;
    }
  }

  private boolean areAbsent(ResolvableType type, Set<String> seen) {
    if (!seen.add(type.toString())) {
      return true;
    }
    if (type.isArray()) {
      return areAbsent(type.getComponentType(), seen);
    }
    Class<?> raw = type.toClass();
    if (isImmutable(raw)) {
      return true;
    }
    // Spring converts a text to a stream or a reader by opening it.
    if (AutoCloseable.class.isAssignableFrom(raw)) {
      return false;
    }
    List<ResolvableType> parts = new ArrayList<>(Arrays.asList(type.getGenerics()));
    Collections.addAll(parts, type.asMap().getGenerics());
    Collections.addAll(parts, type.asCollection().getGenerics());
    boolean container = Map.class.isAssignableFrom(raw) || Collection.class.isAssignableFrom(raw);
    if (BeanProperty.isNested(raw) || (container && !raw.getName().startsWith("java."))) {
      Scan scan = scans.computeIfAbsent(raw, key -> new Scan(key, entryPoints(key)));
      if (scan.suspect) {
        return false;
      }
      // The binder fills the object that a property holds, which can be of a subclass.
      scan.created.forEach(created -> parts.add(ResolvableType.forClass(created)));
      BeanProperty.of(raw).forEach(property -> parts.add(property.type));
    }
    return parts.stream().allMatch(part -> areAbsent(part, seen));
  }

  /** Returns all that the binder, a converter or a validator may call in a class. */
  private static List<Executable> entryPoints(Class<?> type) {
    List<Executable> code = new ArrayList<>(BeanProperty.accessors(type));
    Collections.addAll(code, type.getDeclaredConstructors());
    for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
      // A getter with a constraint can be private.
      if (method.getName().matches("valueOf|of|from|validate|supports|hashCode|equals")
          || method.getName().matches("(get|is|has).+") && method.getAnnotations().length > 0) {
        code.add(method);
      }
    }
    // The binder cannot create an object of an abstract class.
    code.removeIf(each -> Modifier.isAbstract(each.getModifiers()));
    return code;
  }

  /** What some code does, with all that it calls. */
  private static final class Scan extends MethodVisitor {
    boolean suspect;
    boolean readsState;
    final Set<Class<?>> created = new HashSet<>();

    private final Class<?> root;
    private final Set<Executable> seen = new HashSet<>();
    private final Deque<Executable> pending = new ArrayDeque<>();

    Scan(Class<?> root, Collection<? extends Executable> entryPoints) {
      super(SpringAsmInfo.ASM_VERSION);
      this.root = root;
      entryPoints.forEach(this::follow);
      Method finalizer = ReflectionUtils.findMethod(root, "finalize");
      if (finalizer != null) {
        follow(finalizer);
      }
      Map<Class<?>, ClassReader> readers = new HashMap<>();
      while (!suspect && !pending.isEmpty()) {
        Executable code = pending.remove();
        read(readers.computeIfAbsent(code.getDeclaringClass(), Scan::readerOf), code);
      }
    }

    @Override
    public void visitTypeInsn(int opcode, String name) {
      if (opcode != Opcodes.NEW) {
        return;
      }
      Class<?> type = load(Type.getObjectType(name));
      if (name.startsWith("java/")
          || Throwable.class.isAssignableFrom(type)
          || !created.add(type)) {
        return;
      }
      // A call through a supertype, such as Map.put, can end in this class.
      for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
        if (overrides(method) && !ReflectionUtils.isToStringMethod(method)) {
          follow(method);
        }
      }
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
      readsState |=
          opcode == Opcodes.GETFIELD || opcode == Opcodes.GETSTATIC && !isFinal(owner, name);
      if (opcode == Opcodes.PUTSTATIC) {
        suspect = true;
      } else if (opcode == Opcodes.GETSTATIC && !name.startsWith("$SwitchMap$")) {
        suspect |= !isImmutable(load(Type.getType(descriptor)));
      } else if (Enum.class.isAssignableFrom(load(Type.getObjectType(owner)))) {
        // The constant of an enum can be a mutable singleton.
        suspect |= opcode == Opcodes.PUTFIELD || !isImmutable(load(Type.getType(descriptor)));
      }
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      Class<?> type = load(Type.getObjectType(owner));
      if (isHarmless(type) || HARMLESS_METHODS.matcher(owner + "." + name).matches()) {
        // Locale.setDefault and Class.forName are among the exceptions in these classes.
        suspect |= opcode == Opcodes.INVOKESTATIC && name.startsWith("set");
        suspect |= type == Class.class && name.matches("forName|newInstance");
        return;
      }
      boolean virtual = opcode == Opcodes.INVOKEVIRTUAL || opcode == Opcodes.INVOKEINTERFACE;
      Class<?> receiver = virtual && type.isAssignableFrom(root) ? root : type;
      Executable[] candidates =
          name.equals("<init>")
              ? type.getDeclaredConstructors()
              : ReflectionUtils.getAllDeclaredMethods(receiver);
      for (Executable candidate : candidates) {
        if (signature(candidate).equals(name + descriptor)) {
          follow(candidate);
          return;
        }
      }
      suspect = true;
    }

    @Override
    public void visitInvokeDynamicInsn(
        String name, String descriptor, Handle bootstrap, Object... arguments) {
      for (Object argument : arguments) {
        if (argument instanceof Handle && ((Handle) argument).getTag() > Opcodes.H_PUTSTATIC) {
          Handle lambda = (Handle) argument;
          int opcode =
              lambda.getTag() == Opcodes.H_INVOKESTATIC
                  ? Opcodes.INVOKESTATIC
                  : Opcodes.INVOKEVIRTUAL;
          visitMethodInsn(opcode, lambda.getOwner(), lambda.getName(), lambda.getDesc(), false);
        }
      }
    }

    private void follow(Executable code) {
      Class<?> owner = code.getDeclaringClass();
      if (isHarmless(owner) || !seen.add(code)) {
        return;
      }
      suspect |=
          (code.getModifiers() & (Modifier.ABSTRACT | Modifier.NATIVE)) != 0
              || owner.getName().startsWith("java.")
              || seen.size() > MAX_METHODS;
      pending.add(code);
    }

    private static ClassReader readerOf(Class<?> type) {
      try (InputStream bytes = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
        return new ClassReader(bytes);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void read(ClassReader reader, Executable code) {
      String wanted = signature(code);
      ClassVisitor visitor =
          new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public MethodVisitor visitMethod(
                int access, String name, String descriptor, String generic, String[] exceptions) {
              return wanted.equals(name + descriptor) ? Scan.this : null;
            }
          };
      reader.accept(visitor, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
    }

    private Class<?> load(Type type) {
      return ClassUtils.resolveClassName(type.getClassName(), root.getClassLoader());
    }

    private boolean isFinal(String owner, String name) {
      Field field = ReflectionUtils.findField(load(Type.getObjectType(owner)), name);
      return field != null && Modifier.isFinal(field.getModifiers());
    }

    private static boolean overrides(Method method) {
      Class<?> owner = method.getDeclaringClass();
      List<Class<?>> supertypes = new ArrayList<>(ClassUtils.getAllInterfacesForClassAsSet(owner));
      supertypes.add(owner.getSuperclass() == null ? Object.class : owner.getSuperclass());
      return supertypes.stream()
          .anyMatch(each ->
              ReflectionUtils.findMethod(each, method.getName(), method.getParameterTypes())
                  != null);
    }

    private static boolean isHarmless(Class<?> type) {
      return IMMUTABLE.matcher(type.getName()).matches()
          || HARMLESS_CALLS.matcher(type.getName()).matches();
    }

    private static String signature(Executable code) {
      return code instanceof Method
          ? code.getName() + Type.getMethodDescriptor((Method) code)
          : "<init>" + Type.getConstructorDescriptor((Constructor<?>) code);
    }
  }
}
