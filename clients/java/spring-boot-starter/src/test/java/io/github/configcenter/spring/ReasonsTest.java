package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

class ReasonsTest {
  @ParameterizedTest
  @CsvSource({"weak.Correct4Horse, true", "ends.with.orse, true", "too.short, false"})
  void aCodeOfAValidatorQuotesAValueIfItHasAFragmentOfOne(String code, boolean quotes) {
    Map<String, Object> values = new HashMap<>();
    values.put("db.password", "${password}");
    values.put("password", "Correct4Horse");
    values.put("mail.subject", "too short");
    ConfigurableEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addFirst(new MapPropertySource("config", values));
    ConfigurationPropertySources.attach(environment);
    assertThat(Reasons.quotesValue(code, environment, ConfigChange.name("db"))).isEqualTo(quotes);
  }
}
