package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BeanPropertyTest {
  /** What Kotlin makes of "var isEnabled". */
  static class Feature {
    private boolean isEnabled;

    public boolean isEnabled() {
      return isEnabled;
    }

    public void setEnabled(boolean enabled) {
      isEnabled = enabled;
    }
  }

  /** Without the field, a rollback could not restore the default. */
  @Test
  void findsAFieldThatIsNamedLikeItsGetter() {
    assertThat(BeanProperty.of(Feature.class))
        .extracting(property -> property.name + " in " + property.field.getName())
        .containsExactly("enabled in isEnabled");
  }
}
