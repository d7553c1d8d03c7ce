import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.listener.AbstractListener;
import java.util.Properties;

/** nacos-client: SERVER GROUP ACCESS_KEY. Prints each content that it gets, and ends if its value begins with "bad". */
public class NacosInstance {
  static void onValue(String content) {
    System.out.println(content.strip());
    if (content.startsWith("value=bad")) Runtime.getRuntime().halt(1);
  }

  public static void main(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.put("serverAddr", args[0]);
    settings.put("contextPath", System.getProperty("contextPath", "nacos"));
    settings.put("namespace", "prod");
    settings.put("username", "key");
    settings.put("password", args[2]);
    AbstractListener listener = new AbstractListener() {
      public void receiveConfigInfo(String content) {
        onValue(content);
      }
    };
    onValue(NacosFactory.createConfigService(settings)
        .getConfigAndSignListener("application.properties", args[1], 60_000, listener));
    Thread.currentThread().join();
  }
}
