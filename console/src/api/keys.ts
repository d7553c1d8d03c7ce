// Where a config belongs: environment / application / cluster / name.
export interface ConfigKey {
  env: string;
  app: string;
  cluster: string;
  name: string;
}

export function parseKey(key: string): ConfigKey {
  const [env = "", app = "", cluster = "", ...name] = key.split("/");
  return { env, app, cluster, name: name.join("/") };
}

export const formatKey = ({ env, app, cluster, name }: ConfigKey) => [env, app, cluster, name].join("/");

// For may(): a team can have permissions for a single config.
export const placeOfConfig = ({ env, app, name }: ConfigKey) => ({ environment: env, application: app, config: name });

// For useRules(): a single config can have the rules of a team.
export const inApplication = ({ app, name }: ConfigKey) => `${app}/${name}`;

// What the page of a config is linked by: <Link to="/apps/$app/$env/$cluster/$" params={linkTo(key)}>
export const linkTo = ({ env, app, cluster, name }: ConfigKey) => ({ env, app, cluster, _splat: name });
