package io.github.configcenter.spring;

import com.ctrip.framework.apollo.build.ApolloInjector;
import com.ctrip.framework.apollo.core.dto.ApolloConfig;
import com.ctrip.framework.apollo.core.signature.Signature;
import com.ctrip.framework.apollo.internals.ConfigServiceLocator;
import com.ctrip.framework.apollo.util.ConfigUtil;
import com.ctrip.framework.apollo.util.http.HttpRequest;
import com.ctrip.framework.apollo.util.yaml.YamlParser;
import io.github.configcenter.Reporter;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.util.StringUtils;

/** What the URL of one of apollo-client's reads says about a namespace and its server. */
final class ApolloNamespace implements Reporter.Server {
  private static final Pattern URL =
      Pattern.compile("(.*/configs/(([^/?]+)/[^/?]+)/([^/?]+))(?:\\?(.*))?");

  final RemoteConfig config;

  /** The release that the client has, or an empty text. */
  final String releaseKey;

  private final String appId;
  private final String reportPath;
  private final String readUrl;

  ApolloNamespace(String url) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      throw new IllegalArgumentException("unknown URL");
    }
    StringJoiner identity = new StringJoiner("&", "?", "").setEmptyValue("");
    String key = "";
    for (String parameter : StringUtils.tokenizeToStringArray(parts.group(5), "&")) {
      if (parameter.startsWith("releaseKey=")) {
        key = Http.decode(parameter.substring("releaseKey=".length()));
      } else if (!parameter.startsWith("messages=")) {
        identity.add(parameter);
      }
    }
    releaseKey = key;
    appId = Http.decode(parts.group(3));
    reportPath = "/reports/" + parts.group(2) + identity;
    readUrl = parts.group(1) + identity;
    String name = Http.decode(parts.group(4));
    config =
        new RemoteConfig(
            parts.group(2),
            this,
            name,
            null,
            source -> source.equalsIgnoreCase(name) || source.equalsIgnoreCase(appId + "+" + name));
  }

  /** Returns a request for the whole current release. */
  HttpRequest newRead() {
    HttpRequest request = new HttpRequest(readUrl);
    request.setHeaders(headers(readUrl));
    return request;
  }

  /** Returns the properties as the client's Config will have them. */
  Map<String, Object> properties(ApolloConfig release) {
    Map<?, ?> values = release.getConfigurations();
    if (values == null) {
      throw new UnsupportedOperationException("an incremental release");
    }
    if (config.name.matches("(?i).*\\.ya?ml")) {
      String text = (String) values.get("content");
      values =
          text == null
              ? Collections.emptyMap()
              : ApolloInjector.getInstance(YamlParser.class).yamlToProperties(text);
    }
    Map<String, Object> properties = new LinkedHashMap<>();
    values.forEach((key, value) ->
        properties.put(key.toString(), System.getProperty(key.toString(), value.toString())));
    return properties;
  }

  @Override
  public List<String> urls() {
    return ApolloInjector.getInstance(ConfigServiceLocator.class).getConfigServices().stream()
        .map(service -> service.getHomepageUrl().replaceFirst("/$", "") + reportPath)
        .collect(Collectors.toList());
  }

  @Override
  public Map<String, String> headers(String url) {
    String secret = secretOf(appId);
    return StringUtils.hasText(secret)
        ? Signature.buildHttpHeaders(url, appId, secret)
        : Collections.emptyMap();
  }

  /** Returns null if the client has no access key for the application. */
  static String secretOf(String appId) {
    ConfigUtil settings = ApolloInjector.getInstance(ConfigUtil.class);
    try {
      return settings.getAccessKeySecret(appId);
    } catch (NoSuchMethodError beforeVersion24) {
      return settings.getAccessKeySecret();
    }
  }
}
