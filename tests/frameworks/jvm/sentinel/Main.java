package frameworks;

import com.alibaba.csp.sentinel.datasource.*;
import com.alibaba.csp.sentinel.datasource.apollo.ApolloDataSource;
import com.alibaba.csp.sentinel.datasource.consul.ConsulDataSource;
import com.alibaba.csp.sentinel.datasource.nacos.NacosDataSource;
import com.alibaba.csp.sentinel.slots.block.flow.*;
import com.google.gson.Gson;
import java.util.*;

/**
 * Flow rules from a data source: nacos ADDRESS USER PASSWORD GROUP DATA_ID, apollo NAMESPACE KEY, or consul PORT TOKEN
 * KEY. Answers with the limits in force.
 */
public class Main extends Probe {
  protected void start(String[] args) {
    Converter<String, List<FlowRule>> rules =
        text -> text == null || text.isBlank() ? null : List.of(new Gson().fromJson(text, FlowRule[].class));
    ReadableDataSource<String, List<FlowRule>> source;
    if (args[0].equals("nacos")) {
      Properties p = new Properties();
      p.putAll(Map.of("serverAddr", args[1], "namespace", "prod", "username", args[2], "password", args[3]));
      source = new NacosDataSource<>(p, args[4], args[5], rules);
    } else if (args[0].equals("apollo")) {
      source = new ApolloDataSource<>(args[1], args[2], "[]", rules);
    } else {
      source = new ConsulDataSource<>("127.0.0.1", Integer.parseInt(args[1]), args[2], args[3], 5, rules);
    }
    FlowRuleManager.register2Property(source.getProperty());
  }

  protected Object handle(String[] request) {
    return FlowRuleManager.getRules().stream().map(rule -> (int) rule.getCount()).toList();
  }

  public static void main(String[] args) throws Exception {
    new Main().serve(args);
  }
}
