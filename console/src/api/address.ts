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

// For may(): a team can have permissions for a single config.
export const configScope = ({ env, app, name }: ConfigAddress) => ({
  environment: env,
  application: app,
  config: name,
});

// For usePublishRules(): a single config can have the rules of a team.
export const qualifiedConfigName = ({ app, name }: ConfigAddress) => `${app}/${name}`;

// What the page of a config is linked by: <Link to="/apps/$app/$env/$cluster/$" params={configRouteParams(key)}>
export const configRouteParams = ({ env, app, cluster, name }: ConfigAddress) => ({ env, app, cluster, _splat: name });
