import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractListener;
import java.lang.reflect.Method;
import java.math.BigInteger;
import java.security.MessageDigest;
import java.util.*;
import java.util.concurrent.*;

/** nacos-client: SERVER GROUP USER PASSWORD VERSION. After "ready" it waits for a change of app.yaml, then for its removal. */
public class NacosClient {
  static void assertEqual(Object actual, Object expected) {
    if (!Objects.equals(actual, expected)) throw new AssertionError(actual + ", not " + expected);
  }

  static String md5(String text) throws Exception {
    return String.format("%032x", new BigInteger(1, MessageDigest.getInstance("MD5").digest(text.getBytes("UTF-8"))));
  }

  public static void main(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.put("serverAddr", args[0]);
    settings.put("namespace", "dev");
    settings.put("username", args[2]);
    settings.put("password", args[3]);
    ConfigService service = NacosFactory.createConfigService(settings);
    String group = args[1];
    assertEqual(service.getConfig("app.yaml", group, 5000), "greeting: 你好\r\n");
    assertEqual(service.getConfig("none", group, 5000), null);
    assertEqual(service.publishConfig("written", group, "1"), true);
    assertEqual(service.getConfig("written", group, 5000), "1");
    if (!args[4].startsWith("1.")) {  // which has no method for it
      Method publish = ConfigService.class.getMethod("publishConfigCas", String.class, String.class, String.class, String.class);
      assertEqual(publish.invoke(service, "written", group, "2", md5("0")), false);
      assertEqual(publish.invoke(service, "written", group, "2", md5("1")), true);
      assertEqual(service.getConfig("written", group, 5000), "2");
    }
    assertEqual(service.removeConfig("written", group), true);
    BlockingQueue<Optional<String>> events = new LinkedBlockingQueue<>();
    service.addListener("app.yaml", group, new AbstractListener() {
      public void receiveConfigInfo(String content) { events.add(Optional.ofNullable(content)); }
    });
    System.out.println("ready");
    System.in.read();
    assertEqual(events.poll(60, TimeUnit.SECONDS), Optional.of("greeting: bye\n"));
    assertEqual(service.removeConfig("app.yaml", group), true);
    assertEqual(events.poll(60, TimeUnit.SECONDS), Optional.empty());
    System.out.println("done");
    System.exit(0);
  }
}
