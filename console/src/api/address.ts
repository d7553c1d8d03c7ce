// Where a config belongs: environment / application / cluster / name.
export interface ConfigAddress {
  env: string;
  app: string;
  cluster: string;
  name: string;
}

export function parseAddress(address: string): ConfigAddress {
  const [env = "", app = "", cluster = "", ...name] = address.split("/");
  return { env, app, cluster, name: name.join("/") };
}

export const formatAddress = ({ env, app, cluster, name }: ConfigAddress) => [env, app, cluster, name].join("/");

// Returns the scope for a permission check on one config, which can have its own owning team.
export const configScope = ({ env, app, name }: ConfigAddress) => ({
  environment: env,
  application: app,
  config: name,
});

// Returns "application/name", the form in which usePublishRules() identifies a config.
export const qualifiedConfigName = ({ app, name }: ConfigAddress) => `${app}/${name}`;

// Returns the `params` for a link to the route "/apps/$app/$env/$cluster/$".
export const configRouteParams = ({ env, app, cluster, name }: ConfigAddress) => ({ env, app, cluster, _splat: name });
