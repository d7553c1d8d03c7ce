package frameworks;

import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.plugin.encryption.spi.EncryptionPluginService;
import java.util.*;

/** nacos-client 3 in the namespace prod and the group shop: ADDRESS USER PASSWORD. */
public class Main extends Probe {
  /**
   * A plugin for the dataIds cipher-test-*, which writes backwards. Like Nacos' own plugin, it leaves a text without
   * a key as it is.
   */
  public static class Cipher implements EncryptionPluginService {
    public String algorithmName() {
      return "test";
    }
    public String generateSecretKey() {
      return "k1";
    }
    public String encryptSecretKey(String key) {
      return key;
    }
    public String decryptSecretKey(String key) {
      return key;
    }
    public String encrypt(String key, String text) {
      return key == null || key.isBlank() ? text : new StringBuilder(text).reverse().toString();
    }
    public String decrypt(String key, String text) {
      return encrypt(key, text);
    }
  }

  private ConfigService configs;

  protected void start(String[] args) throws Exception {
    Properties p = new Properties();
    p.putAll(Map.of("serverAddr", args[0], "namespace", "prod", "username", args[1], "password", args[2]));
    configs = NacosFactory.createConfigService(p);
  }

  protected Object handle(String[] request) throws Exception {
    return configs.getConfig(request[1], "shop", 5000);
  }

  public static void main(String[] args) throws Exception {
    new Main().serve(args);
  }
}
