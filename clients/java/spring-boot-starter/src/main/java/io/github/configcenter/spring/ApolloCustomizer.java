package io.github.configcenter.spring;

import com.ctrip.framework.apollo.core.dto.ApolloConfig;
import com.ctrip.framework.apollo.spi.ApolloInjectorCustomizer;
import com.ctrip.framework.apollo.util.http.DefaultHttpClient;
import com.ctrip.framework.apollo.util.http.HttpClient;
import com.ctrip.framework.apollo.util.http.HttpRequest;
import com.ctrip.framework.apollo.util.http.HttpResponse;
import com.ctrip.framework.foundation.internals.ServiceBootstrap;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * Passes apollo-client's reads through {@link ApolloGuard}, because its listeners only run when the
 * Environment already has the new values. apollo-client creates it.
 */
public final class ApolloCustomizer implements ApolloInjectorCustomizer {
  private static volatile boolean isInUse;

  /** Returns false if Apollo only reads local files, or the application replaces its injector. */
  static boolean isInUse() {
    return isInUse;
  }

  @Override
  public <T> T getInstance(Class<T> type) {
    return type == HttpClient.class
        ? Guard.attempt(
            "Changes are not checked", () -> type.cast(new GuardedHttpClient(findHttpClient())))
        : null;
  }

  @Override
  public <T> T getInstance(Class<T> type, String name) {
    return null;
  }

  /** Comes first, so that an application's own HttpClient is guarded too. */
  @Override
  public int getOrder() {
    return Integer.MIN_VALUE;
  }

  /** Returns the HttpClient that apollo-client would use without the starter. */
  private static HttpClient findHttpClient() {
    return ServiceBootstrap.loadAllOrdered(ApolloInjectorCustomizer.class).stream()
        .filter(customizer -> !(customizer instanceof ApolloCustomizer))
        .map(customizer -> customizer.getInstance(HttpClient.class))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseGet(DefaultHttpClient::new);
  }

  private static final class GuardedHttpClient implements HttpClient {
    private final HttpClient http;

    GuardedHttpClient(HttpClient http) {
      this.http = http;
      isInUse = true;
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> HttpResponse<T> doGet(HttpRequest request, Class<T> type) {
      return type == ApolloConfig.class
          ? (HttpResponse<T>)
              ApolloGuard.read(request, each -> http.doGet(each, ApolloConfig.class))
          : http.doGet(request, type);
    }

    @Override
    public <T> HttpResponse<T> doGet(HttpRequest request, Type type) {
      return http.doGet(request, type);
    }
  }
}
