package io.github.configcenter.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.alibaba.nacos.api.config.filter.AbstractConfigFilter;
import com.alibaba.nacos.api.config.filter.IConfigFilterChain;
import com.alibaba.nacos.api.config.filter.IConfigRequest;
import com.alibaba.nacos.api.config.filter.IConfigResponse;
import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.api.utils.NetUtils;
import com.alibaba.nacos.client.utils.AppNameUtils;
import com.alibaba.nacos.common.labels.impl.DefaultLabelsCollectorManager;
import io.github.configcenter.Reporter;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.springframework.util.DigestUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/** Notes the MD5 of each content, and changes nothing. nacos-client creates one for each client. */
public final class NacosFilter extends AbstractConfigFilter {
  private Server server;

  @Override
  public void init(Properties settings) {
    server = new Server(settings);
  }

  @Override
  public void doFilter(IConfigRequest request, IConfigResponse response, IConfigFilterChain chain)
      throws NacosException {
    if (response != null && server != null) {
      Guard.attempt("A version is unknown", () -> note(response));
    }
    chain.doFilter(request, response);
  }

  /** Comes before a filter that decrypts, because the MD5 is that of the stored text. */
  @Override
  public int getOrder() {
    return Integer.MIN_VALUE;
  }

  @Override
  public String getFilterName() {
    return NacosFilter.class.getName();
  }

  private void note(IConfigResponse response) {
    String dataId = (String) response.getParameter("dataId");
    String group = (String) response.getParameter("group");
    String content = (String) response.getParameter("content");
    String imported = group + "@" + dataId;
    RemoteConfig config =
        new RemoteConfig(
            String.join(",", server.urls()),
            server,
            dataId,
            group,
            source ->
                source.equals(imported)
                    || source.startsWith(imported + " (document")
                    || source.equals(Sources.BOOTSTRAP_PREFIX + dataId + "," + group));
    String md5 = md5(content);
    // Only the result of a read has a tenant.
    if (response.getParameter("tenant") != null) {
      NacosClient.onRead(config, md5);
    } else {
      NacosClient.onNotification(config, md5);
    }
  }

  private static String md5(String content) {
    return content == null ? "" : DigestUtils.md5DigestAsHex(content.getBytes(UTF_8));
  }

  private static final class Server implements Reporter.Server, CachedReads {
    private final Properties settings;
    private final Supplier<Map<String, String>> headers = SingletonSupplier.of(this::findHeaders);

    Server(Properties settings) {
      this.settings = settings;
    }

    @Override
    public List<String> urls() {
      String contextPath = settings.getProperty("contextPath", "").replaceAll("^/|/$", "");
      String path =
          (contextPath.isEmpty() ? "/nacos" : "/" + contextPath)
              + "/v1/cs/reports?tenant="
              + Http.encode(settings.getProperty("namespace", ""));
      String scheme = Boolean.getBoolean("tls.enable") ? "https://" : "http://";
      List<String> urls = new ArrayList<>();
      for (String address :
          StringUtils.tokenizeToStringArray(settings.getProperty("serverAddr", ""), ",;")) {
        String url = address.contains("://") ? address : scheme + address;
        url = url.replaceFirst("(://[^/]*)/.*", "$1");
        urls.add((url.matches(".*:\\d+") ? url : url + ":8848") + path);
      }
      return urls;
    }

    @Override
    public Map<String, String> headers(String url) {
      return headers.get();
    }

    @Override
    public Predicate<String> findServedValues(String url, RemoteConfig config, String version) {
      String read =
          url.replace("/cs/reports?", "/cs/configs?")
              + "&dataId="
              + Http.encode(config.name)
              + "&group="
              + Http.encode(config.group);
      String content = new Http(read, headers(url)).body;
      boolean isSame = md5(content).equals(version);
      // A publish since the client's read leaves most values as they were.
      return value -> content != null && (isSame || content.contains(value));
    }

    private Map<String, String> findHeaders() {
      Map<String, String> found = new LinkedHashMap<>();
      put(found, "username", () -> settings.getProperty("username"));
      put(found, "password", () -> settings.getProperty("password"));
      put(found, "X-Config-Instance", Server::localIp);
      put(found, "Client-AppName", () -> AppNameUtils.getAppName());
      put(
          found,
          "X-Config-Labels",
          () ->
              new DefaultLabelsCollectorManager()
                  .getLabels(settings).entrySet().stream()
                      .map(label -> label.getKey() + "=" + label.getValue())
                      .collect(Collectors.joining(",")));
      return found;
    }

    /** The name of the method has changed its case in version 3. */
    private static String localIp() {
      Method old = ReflectionUtils.findMethod(NetUtils.class, "localIP");
      return old != null ? (String) ReflectionUtils.invokeMethod(old, null) : NetUtils.localIp();
    }

    private static void put(Map<String, String> headers, String name, Supplier<String> source) {
      try {
        String value = source.get();
        if (StringUtils.hasText(value)) {
          headers.put(name, value);
        }
      } catch (LinkageError ofOtherVersion) {
        Guard.log.debug("This nacos-client has nothing for the header " + name);
      }
    }
  }
}
