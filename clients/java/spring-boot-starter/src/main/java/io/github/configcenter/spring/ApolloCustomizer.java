package io.github.configcenter.spring;

import com.ctrip.framework.apollo.core.dto.ApolloConfig;
import com.ctrip.framework.apollo.spi.ApolloInjectorCustomizer;
import com.ctrip.framework.apollo.util.http.DefaultHttpClient;
import com.ctrip.framework.apollo.util.http.HttpClient;
import com.ctrip.framework.apollo.util.http.HttpRequest;
import com.ctrip.framework.apollo.util.http.HttpResponse;

/**
 * Passes apollo-client's reads through {@link ApolloGuard}, because its listeners only run when the
 * Environment already has the new values. apollo-client creates it.
 */
public final class ApolloCustomizer implements ApolloInjectorCustomizer {
  private static volatile boolean isInUse;

  /** Returns false if the application has its own HttpClient, or Apollo only reads local files. */
  static boolean isInUse() {
    return isInUse;
  }

  @Override
  public <T> T getInstance(Class<T> type) {
    return type == HttpClient.class
        ? Guard.attempt("Changes are not checked", () -> type.cast(new GuardedHttpClient()))
        : null;
  }

  @Override
  public <T> T getInstance(Class<T> type, String name) {
    return null;
  }

  /** Leaves an application its own HttpClient. */
  @Override
  public int getOrder() {
    return Integer.MAX_VALUE;
  }

  private static final class GuardedHttpClient extends DefaultHttpClient {
    GuardedHttpClient() {
      isInUse = true;
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> HttpResponse<T> doGet(HttpRequest request, Class<T> type) {
      return type == ApolloConfig.class
          ? (HttpResponse<T>)
              ApolloGuard.read(request, each -> super.doGet(each, ApolloConfig.class))
          : super.doGet(request, type);
    }
  }
}
