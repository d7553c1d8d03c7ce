import com.ctrip.framework.apollo.Config;
import com.ctrip.framework.apollo.ConfigService;

/** Prints the greeting, and its new value after each change that Apollo's client for Java reports. Settings are system properties. */
class Follower {
  public static void main(String[] args) throws Exception {
    Config config = ConfigService.getAppConfig();
    config.addChangeListener(event -> System.out.println("greeting=" + event.getChange("greeting").getNewValue()));
    System.out.println("greeting=" + config.getProperty("greeting", "none"));
    Thread.currentThread().join();
  }
}
