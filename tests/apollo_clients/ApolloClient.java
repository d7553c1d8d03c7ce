import com.ctrip.framework.apollo.Config;
import com.ctrip.framework.apollo.ConfigService;
import com.ctrip.framework.apollo.core.enums.ConfigFileFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Apollo's own client for Java. Settings are system properties; each line on standard input says that something was published. */
class ApolloClient {
  static void assertEqual(Object actual, Object expected) {
    if (!expected.equals(actual)) throw new AssertionError(actual + ", not " + expected);
  }

  public static void main(String[] args) throws Exception {
    Config config = ConfigService.getAppConfig();
    assertEqual(config.getProperty("greeting", "?"), "你好, world");
    assertEqual(config.getProperty("lines", "?"), "one\ntwo");
    assertEqual(config.getProperty("nothing", "fallback"), "fallback");
    assertEqual(ConfigService.getConfig("TEST.common").getProperty("from", "?"), "all");
    Config rules = ConfigService.getConfig("rules.yaml");
    assertEqual(rules.getProperty("server.hosts[1]", "?") + rules.getIntProperty("server.port", 0), "b8080");
    assertEqual(ConfigService.getConfigFile("limits", ConfigFileFormat.JSON).getContent(), "{\n  \"limit\": 10\r\n}\n");

    BlockingQueue<Map<String, String>> events = new LinkedBlockingQueue<>();
    config.addChangeListener(event -> {
      Map<String, String> changes = new TreeMap<>();
      for (String key : event.changedKeys()) changes.put(key, event.getChange(key).getChangeType() + " " + event.getChange(key).getNewValue());
      events.add(changes);
    });
    System.out.println("ready");
    System.in.read();
    Map<String, String> changes = events.poll(60, TimeUnit.SECONDS);
    assertEqual(String.valueOf(changes), "{greeting=MODIFIED bye, lines=DELETED null, new=ADDED 1}");
    System.out.println("done");
    System.exit(0);
  }
}
