package frameworks;

import io.micronaut.context.ApplicationContext;
import io.micronaut.core.type.Argument;

/**
 * A Micronaut application context, set up by system properties. "list KEY" asks for a list of texts, "int KEY" for a
 * number.
 */
public class Main extends Probe {
  private ApplicationContext context;

  protected void start(String[] environments) {
    context = ApplicationContext.builder()
                  .deduceEnvironment(false)
                  .bootstrapEnvironment(true)
                  .environments(environments)
                  .start();
  }

  protected Object handle(String[] request) {
    Argument<?> type = request.length == 1 ? Argument.STRING
        : request[0].equals("int")         ? Argument.INT
                                            : Argument.listOf(String.class);
    return context.getEnvironment().getProperty(request[request.length - 1], type).orElse(null);
  }

  public static void main(String[] args) throws Exception {
    new Main().serve(args);
  }
}
