import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractFuzzyWatchEventWatcher;
import com.alibaba.nacos.api.config.listener.ConfigFuzzyWatchChangeEvent;
import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.api.utils.NetUtils;
import com.alibaba.nacos.maintainer.client.NacosMaintainerFactory;
import com.alibaba.nacos.maintainer.client.config.ConfigMaintainerService;
import java.util.*;
import java.util.concurrent.*;

/** nacos-maintainer-client changes configs, and nacos-client follows them with a fuzzy watch: SERVER GROUP USER PASSWORD. */
public class NacosAdmin {
  static void assertEqual(Object actual, Object expected) {
    if (!Objects.equals(actual, expected)) throw new AssertionError(actual + ", not " + expected);
  }

  static void assertFails(int status, Callable<?> call) throws Exception {
    try {
      throw new AssertionError(call.call() + ", not the status " + status);
    } catch (NacosException error) {
      assertEqual(error.getErrCode(), status);
    }
  }

  static void run(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.putAll(Map.of("serverAddr", args[0], "namespace", "dev", "username", args[2], "password", args[3]));
    settings.put("clientWorkerThreadCount", "8");  // with the default for two processors, the client never sends a fuzzy watch
    String group = args[1];
    ConfigMaintainerService admin = NacosMaintainerFactory.createConfigMaintainerService(settings);
    ConfigService client = NacosFactory.createConfigService(settings);

    assertEqual(admin.getConfig("app.yaml", group, "dev").getContent(), "greeting: 你好\r\n");
    assertFails(404, () -> admin.getConfig("route-a", group, "dev"));
    assertEqual(admin.publishConfig("route-a", group, "dev", "1"), true);
    assertEqual(admin.listConfigs("", group, "dev").getPageItems().stream().map(item -> item.getDataId()).toList(), List.of("app.yaml", "route-a"));
    assertEqual(admin.searchConfigs("oute", group, "dev").getTotalCount(), 1);
    assertEqual(admin.getConfigListByNamespace("dev").stream().filter(item -> item.getGroupName().equals(group)).count(), 2L);
    assertFails(501, () -> admin.getListeners("route-a", group, "dev", true));

    assertEqual(admin.publishBetaConfig("route-a", group, "dev", "2", null, null, null, null, null, NetUtils.localIp()), true);
    assertEqual(client.getConfig("route-a", group, 30000), "2");
    assertEqual(admin.getConfig("route-a", group, "dev").getContent(), "1");
    assertEqual(admin.queryBeta("route-a", group, "dev").getContent(), "2");
    assertEqual(admin.stopBeta("route-a", group, "dev"), true);
    assertEqual(client.getConfig("route-a", group, 30000), "1");

    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    Future<Set<String>> first = client.fuzzyWatchWithGroupKeys("route-*", group, new AbstractFuzzyWatchEventWatcher() {
      public void onEvent(ConfigFuzzyWatchChangeEvent event) { events.add(event.getChangedType() + " " + event.getDataId()); }
    });
    assertEqual(first.get(60, TimeUnit.SECONDS), Set.of("route-a+" + group + "+dev"));
    assertEqual(events.poll(60, TimeUnit.SECONDS), "ADD_CONFIG route-a");
    System.out.println("ready");
    System.in.read();  // app.yaml has changed, which does not match
    assertEqual(admin.publishConfig("route-b", group, "dev", "1"), true);
    assertEqual(events.poll(60, TimeUnit.SECONDS), "ADD_CONFIG route-b");
    assertEqual(admin.deleteConfig("route-a", group, "dev"), true);
    assertEqual(events.poll(60, TimeUnit.SECONDS), "DELETE_CONFIG route-a");
    System.out.println("done");
  }

  public static void main(String[] args) {
    try {
      run(args);
    } catch (Throwable failure) {
      failure.printStackTrace();
      System.exit(1);  // the threads of the clients would keep the program running
    }
    System.exit(0);
  }
}
