import com.ctrip.framework.apollo.Config;
import com.ctrip.framework.apollo.ConfigService;

/** Prints each value that it gets, and ends if it begins with "bad". Settings are system properties. */
class Instance {
  static void onValue(String value) {
    System.out.println("value=" + value);
    if (value.startsWith("bad")) Runtime.getRuntime().halt(1);
  }

  public static void main(String[] args) throws Exception {
    Config config = ConfigService.getAppConfig();
    config.addChangeListener(event -> onValue(event.getChange("value").getNewValue()));
    onValue(config.getProperty("value", "none"));
    Thread.currentThread().join();
  }
}
