package shop;

import com.ctrip.framework.apollo.spring.events.ApolloConfigChangeEvent;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** The usual listener with which an application lets its properties beans follow Apollo. */
@Component
public class ApolloListener {
  private final ApplicationContext context;

  ApolloListener(ApplicationContext context) {
    this.context = context;
  }

  @EventListener
  void changed(ApolloConfigChangeEvent event) {
    context.publishEvent(new EnvironmentChangeEvent(event.getConfigChangeEvent().changedKeys()));
  }
}
