package shop;

import com.ctrip.framework.apollo.spi.ApolloInjectorCustomizer;
import com.ctrip.framework.apollo.util.http.DefaultHttpClient;
import com.ctrip.framework.apollo.util.http.HttpClient;
import com.ctrip.framework.apollo.util.http.HttpRequest;
import com.ctrip.framework.apollo.util.http.HttpResponse;

/** With the property shop.own-http-client, gives apollo-client an HttpClient that logs. */
public class OwnHttpClient implements ApolloInjectorCustomizer {
  @Override
  public <T> T getInstance(Class<T> type) {
    return type == HttpClient.class && Boolean.getBoolean("shop.own-http-client")
        ? type.cast(new LoggingClient())
        : null;
  }

  @Override
  public <T> T getInstance(Class<T> type, String name) {
    return null;
  }

  private static class LoggingClient extends DefaultHttpClient {
    @Override
    public <T> HttpResponse<T> doGet(HttpRequest request, Class<T> type) {
      System.out.println("The application's own client reads");
      return super.doGet(request, type);
    }
  }
}
