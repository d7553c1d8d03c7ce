import { Group, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";

import { formatKey, inApplication, linkTo, type ConfigKey } from "../../api/keys";
import { environmentsQuery, useMay } from "../../api/rights";
import { environmentColor } from "../../components/environmentColor";
import { FreezeMark } from "../../components/FreezeMark";
import { useTexts } from "../../i18n";
import { siblingsQuery } from "./data";
import classes from "./EnvironmentTabs.module.css";
import { texts } from "./texts";

// The same config in the other environments. "≠": its text differs from this one's; "–": it is not there.
export function EnvironmentTabs({ configKey }: { configKey: ConfigKey }) {
  const t = useTexts(texts);
  const may = useMay();
  const environments = useQuery(environmentsQuery).data ?? [];
  const siblings = useQuery(siblingsQuery(configKey)).data;
  const here = siblings?.find((one) => one.environment === configKey.env);
  const shown = environments.filter(
    ({ name }) => name === configKey.env || may("read", { environment: name, application: configKey.app }),
  );

  const compare = (environment: string) => {
    const there = siblings?.find((one) => one.environment === environment);
    if (!siblings || environment === configKey.env || (!there && !here)) return null;
    if (!there) return { mark: "–", hint: t("missing_there", { environment }) };
    if (here && there.md5 !== here.md5) return { mark: "≠", hint: t("differs_there", { environment }) };
    return null;
  };

  return (
    <Group component="nav" gap={4} aria-label={t("environments")} className={classes.tabs}>
      {shown.map(({ name, color, production }) => {
        const difference = compare(name);
        const key = { ...configKey, env: name };
        return (
          <Tooltip key={name} label={difference?.hint} disabled={!difference}>
            <Link
              to="/apps/$app/$env/$cluster/$"
              params={linkTo(key)}
              search={({ tab }) => ({ tab: tab as "text" | undefined })}
              className={classes.tab}
              data-production={production || undefined}
              aria-current={formatKey(key) === formatKey(configKey) ? "page" : undefined}
              style={
                {
                  "--environment": `var(--mantine-color-${environmentColor(color)}-5)`,
                  "--environment-text": `var(--mantine-color-${environmentColor(color)}-light-color)`,
                } as object
              }
            >
              {name}
              <FreezeMark environment={name} of={inApplication(configKey)} />
              {difference && (
                <span aria-label={difference.hint} role="img">
                  {difference.mark}
                </span>
              )}
            </Link>
          </Tooltip>
        );
      })}
    </Group>
  );
}
