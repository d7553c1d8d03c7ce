import com.ctrip.framework.apollo.openapi.client.ApolloOpenApiClient;
import com.ctrip.framework.apollo.openapi.dto.NamespaceReleaseDTO;
import com.ctrip.framework.apollo.openapi.dto.OpenItemDTO;
import com.ctrip.framework.apollo.openapi.dto.OpenReleaseDTO;
import java.util.Map;
import java.util.Objects;

/** Changes, publishes and rolls back items with Apollo's client of the Open API. Arguments: URL TOKEN APPLICATION. */
public class Pipeline {
    static final String ENV = "DEV", CLUSTER = "default", NAMESPACE = "application";

    static void assertEqual(Object actual, Object expected) {
        if (!Objects.equals(actual, expected)) throw new AssertionError(actual + " is not " + expected);
    }

    static OpenItemDTO item(String key, String value) {
        OpenItemDTO item = new OpenItemDTO();
        item.setKey(key);
        item.setValue(value);
        item.setDataChangeCreatedBy("apollo");
        item.setDataChangeLastModifiedBy("apollo");
        return item;
    }

    public static void main(String[] args) {
        ApolloOpenApiClient client =
                ApolloOpenApiClient.newBuilder().withPortalUrl(args[0]).withToken(args[1]).build();
        String app = args[2];
        NamespaceReleaseDTO request = new NamespaceReleaseDTO();
        request.setReleaseTitle("A title");
        request.setReleasedBy("apollo");

        assertEqual(client.getLatestActiveRelease(app, ENV, CLUSTER, NAMESPACE), null);
        assertEqual(client.createItem(app, ENV, CLUSTER, NAMESPACE, item("greeting", "你好")).getValue(), "你好");
        client.createOrUpdateItem(app, ENV, CLUSTER, NAMESPACE, item("/a/b?", "x=1\ny"));
        Map<String, String> first = Map.of("greeting", "你好", "/a/b?", "x=1\ny");
        assertEqual(client.publishNamespace(app, ENV, CLUSTER, NAMESPACE, request).getConfigurations(), first);

        client.updateItem(app, ENV, CLUSTER, NAMESPACE, item("greeting", "bye"));
        client.removeItem(app, ENV, CLUSTER, NAMESPACE, "/a/b?", "apollo");
        assertEqual(client.getItem(app, ENV, CLUSTER, NAMESPACE, "/a/b?"), null);
        assertEqual(client.getItem(app, ENV, CLUSTER, NAMESPACE, "greeting").getValue(), "bye");
        assertEqual(client.findItemsByNamespace(app, ENV, CLUSTER, NAMESPACE, 0, 10).getTotal(), 1L);
        assertEqual(client.getNamespace(app, ENV, CLUSTER, NAMESPACE).getItems().get(0).getKey(), "greeting");
        assertEqual(client.getNamespaces(app, ENV, CLUSTER).get(0).getNamespaceName(), NAMESPACE);
        OpenReleaseDTO second = client.publishNamespace(app, ENV, CLUSTER, NAMESPACE, request);
        assertEqual(second.getConfigurations(), Map.of("greeting", "bye"));
        assertEqual(Math.abs(second.getDataChangeCreatedTime().getTime() - System.currentTimeMillis()) < 1_800_000, true);

        client.rollbackRelease(ENV, second.getId(), "apollo");
        assertEqual(client.getLatestActiveRelease(app, ENV, CLUSTER, NAMESPACE).getConfigurations(), first);
    }
}
