import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractListener;
import com.alibaba.nacos.api.exception.NacosException;
import java.util.Properties;

/** nacos-client: SERVER GROUP USER PASSWORD. Publishes each content of "counter" as "echo", until its input ends. */
public class NacosFollower {
  public static void main(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.put("serverAddr", args[0]);
    settings.put("namespace", "dev");
    settings.put("username", args[2]);
    settings.put("password", args[3]);
    ConfigService service = NacosFactory.createConfigService(settings);
    String group = args[1];
    service.addListener("counter", group, new AbstractListener() {
      public void receiveConfigInfo(String content) {
        try {
          boolean published = service.publishConfig("echo", group, content);
          // When the client changes servers, it closes the old connection before it uses the new one. On a busy machine
          // all of its immediate retries can fall into that gap.
          if (!published) {
            Thread.sleep(1000);
            published = service.publishConfig("echo", group, content);
          }
          System.out.println("heard " + content + " " + published);
        } catch (NacosException | InterruptedException error) {
          System.out.println("heard " + content + " " + error);
        }
      }
    });
    System.in.read();
    System.exit(0);
  }
}
