package frameworks;

import java.util.*;
import org.apache.dubbo.common.URL;
import org.apache.dubbo.common.config.ConfigurationUtils;
import org.apache.dubbo.config.*;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;
import org.apache.dubbo.registry.client.*;
import org.apache.dubbo.rpc.model.ApplicationModel;

/** A provider of one service, set up by the system properties dubbo.*. Its first argument is the version of the service. */
public class Main extends Probe {
  public interface Greeter {
    String greet(String name);
  }

  /**
   * A registry that keeps nothing, in the place of ZooKeeper or another Nacos. Dubbo reports metadata only when it
   * has one.
   */
  public static class Memory extends AbstractServiceDiscoveryFactory {
    protected ServiceDiscovery createDiscovery(URL url) {
      return new AbstractServiceDiscovery(applicationModel, url) {
        protected void doRegister(ServiceInstance instance) {}
        protected void doUnregister(ServiceInstance instance) {}
        protected void doDestroy() {}
        public Set<String> getServices() {
          return Set.of();
        }
        public List<ServiceInstance> getInstances(String name) {
          return List.of();
        }
      };
    }
  }

  private final ServiceConfig<Greeter> service = new ServiceConfig<>();
  private volatile String rule;

  protected void start(String[] args) {
    service.setInterface(Greeter.class);
    service.setRef(name -> "hello " + name);
    if (args.length > 0)
      service.setVersion(args[0]);
    DubboBootstrap.getInstance().service(service).start();
  }

  protected Object handle(String[] request) {
    ApplicationModel model = DubboBootstrap.getInstance().getApplicationModel();
    switch (request[0]) {
      case "exported":
        return service.getExportedUrls().get(0).getParameter(request[1]);
      case "follow": // as Dubbo's routers follow their rules
        model.modelEnvironment().getDynamicConfiguration().get().addListener(
            request[1], "dubbo", event -> rule = event.getChangeType() + " " + event.getContent());
        return "following";
      case "rule":
        return rule;
      default:
        return ConfigurationUtils.getProperty(model, request[0]);
    }
  }

  public static void main(String[] args) throws Exception {
    new Main().serve(args);
  }
}
