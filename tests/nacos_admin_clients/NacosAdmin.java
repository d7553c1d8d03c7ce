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
  static void same(Object got, Object wanted) {
    if (!Objects.equals(got, wanted)) throw new AssertionError(got + ", not " + wanted);
  }

  static void fails(int status, Callable<?> call) throws Exception {
    try {
      throw new AssertionError(call.call() + ", not the status " + status);
    } catch (NacosException refused) {
      same(refused.getErrCode(), status);
    }
  }

  static void run(String[] arguments) throws Exception {
    Properties settings = new Properties();
    settings.putAll(Map.of("serverAddr", arguments[0], "namespace", "dev", "username", arguments[2], "password", arguments[3]));
    settings.put("clientWorkerThreadCount", "8");  // with the default for two processors, the client never sends a fuzzy watch
    String group = arguments[1];
    ConfigMaintainerService admin = NacosMaintainerFactory.createConfigMaintainerService(settings);
    ConfigService client = NacosFactory.createConfigService(settings);

    same(admin.getConfig("app.yaml", group, "dev").getContent(), "greeting: 你好\r\n");
    fails(404, () -> admin.getConfig("route-a", group, "dev"));
    same(admin.publishConfig("route-a", group, "dev", "1"), true);
    same(admin.listConfigs("", group, "dev").getPageItems().stream().map(one -> one.getDataId()).toList(), List.of("app.yaml", "route-a"));
    same(admin.searchConfigs("oute", group, "dev").getTotalCount(), 1);
    same(admin.getConfigListByNamespace("dev").stream().filter(one -> one.getGroupName().equals(group)).count(), 2L);
    fails(501, () -> admin.getListeners("route-a", group, "dev", true));

    same(admin.publishBetaConfig("route-a", group, "dev", "2", null, null, null, null, null, NetUtils.localIp()), true);
    same(client.getConfig("route-a", group, 30000), "2");
    same(admin.getConfig("route-a", group, "dev").getContent(), "1");
    same(admin.queryBeta("route-a", group, "dev").getContent(), "2");
    same(admin.stopBeta("route-a", group, "dev"), true);
    same(client.getConfig("route-a", group, 30000), "1");

    BlockingQueue<String> heard = new LinkedBlockingQueue<>();
    Future<Set<String>> first = client.fuzzyWatchWithGroupKeys("route-*", group, new AbstractFuzzyWatchEventWatcher() {
      public void onEvent(ConfigFuzzyWatchChangeEvent event) { heard.add(event.getChangedType() + " " + event.getDataId()); }
    });
    same(first.get(60, TimeUnit.SECONDS), Set.of("route-a+" + group + "+dev"));
    same(heard.poll(60, TimeUnit.SECONDS), "ADD_CONFIG route-a");
    System.out.println("ready");
    System.in.read();  // app.yaml has changed, which does not match
    same(admin.publishConfig("route-b", group, "dev", "1"), true);
    same(heard.poll(60, TimeUnit.SECONDS), "ADD_CONFIG route-b");
    same(admin.deleteConfig("route-a", group, "dev"), true);
    same(heard.poll(60, TimeUnit.SECONDS), "DELETE_CONFIG route-a");
    System.out.println("done");
  }

  public static void main(String[] arguments) {
    try {
      run(arguments);
    } catch (Throwable failure) {
      failure.printStackTrace();
      System.exit(1);  // the threads of the clients would keep the program running
    }
    System.exit(0);
  }
}
