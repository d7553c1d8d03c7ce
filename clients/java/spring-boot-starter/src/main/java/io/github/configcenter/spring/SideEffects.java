package io.github.configcenter.spring;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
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
              + "|kotlin\\.jvm\\.internal\\.Intrinsics|\\[.*");

  private final Map<Class<?>, Boolean> known = new HashMap<>();

  static boolean isImmutable(Class<?> type) {
    return type.isPrimitive()
        || Enum.class.isAssignableFrom(type)
        || IMMUTABLE.matcher(type.getName()).matches();
  }

  /** Tells whether binding a new value of this type, with all that it contains, is harmless. */
  boolean areAbsent(ResolvableType type) {
    return areAbsent(type, new HashSet<>());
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
      if (!known.computeIfAbsent(raw, key -> new Scan(key).findsNothing())) {
        return false;
      }
      BeanProperty.of(raw).forEach(property -> parts.add(property.type));
    }
    return parts.stream().allMatch(part -> areAbsent(part, seen));
  }

  /** Follows the calls from all that the binder, a converter or a validator may call in a class. */
  private static final class Scan extends MethodVisitor {
    private final Class<?> root;
    private final Set<Executable> seen = new HashSet<>();
    private final Deque<Executable> pending = new ArrayDeque<>();
    private final Map<Class<?>, ClassReader> readers = new HashMap<>();
    private boolean suspect;

    Scan(Class<?> root) {
      super(SpringAsmInfo.ASM_VERSION);
      this.root = root;
    }

    boolean findsNothing() {
      Arrays.stream(root.getDeclaredConstructors()).forEach(this::follow);
      for (Method method : BeanProperty.accessors(root)) {
        // The binder cannot create an object of an abstract class.
        if (!Modifier.isAbstract(method.getModifiers())) {
          follow(method);
        }
      }
      for (Method method : root.getMethods()) {
        if (method.getName().matches("valueOf|of|from|validate|supports|hashCode|equals")
            && !Modifier.isAbstract(method.getModifiers())) {
          follow(method);
        }
      }
      try {
        while (!suspect && !pending.isEmpty()) {
          read(pending.remove());
        }
      } catch (IOException | RuntimeException | LinkageError unreadable) {
        return false;
      }
      return !suspect;
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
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
      if (isHarmless(type)) {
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

    private void read(Executable code) throws IOException {
      Class<?> owner = code.getDeclaringClass();
      if (!readers.containsKey(owner)) {
        try (InputStream bytes = owner.getResourceAsStream(ClassUtils.getClassFileName(owner))) {
          readers.put(owner, new ClassReader(bytes));
        }
      }
      String wanted = signature(code);
      ClassVisitor visitor =
          new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public MethodVisitor visitMethod(
                int access, String name, String descriptor, String generic, String[] exceptions) {
              return wanted.equals(name + descriptor) ? Scan.this : null;
            }
          };
      readers.get(owner).accept(visitor, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
    }

    private Class<?> load(Type type) {
      return ClassUtils.resolveClassName(type.getClassName(), root.getClassLoader());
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
