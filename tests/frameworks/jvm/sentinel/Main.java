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
  protected void start(String[] w) {
    Converter<String, List<FlowRule>> rules =
        text -> text == null || text.isBlank() ? null : List.of(new Gson().fromJson(text, FlowRule[].class));
    ReadableDataSource<String, List<FlowRule>> source;
    if (w[0].equals("nacos")) {
      Properties p = new Properties();
      p.putAll(Map.of("serverAddr", w[1], "namespace", "prod", "username", w[2], "password", w[3]));
      source = new NacosDataSource<>(p, w[4], w[5], rules);
    } else if (w[0].equals("apollo")) {
      source = new ApolloDataSource<>(w[1], w[2], "[]", rules);
    } else {
      source = new ConsulDataSource<>("127.0.0.1", Integer.parseInt(w[1]), w[2], w[3], 5, rules);
    }
    FlowRuleManager.register2Property(source.getProperty());
  }

  protected Object answer(String[] question) {
    return FlowRuleManager.getRules().stream().map(rule -> (int) rule.getCount()).toList();
  }

  public static void main(String[] words) throws Exception {
    new Main().serve(words);
  }
}
