import { Group, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";

import { formatAddress, qualifiedConfigName, configRouteParams, type ConfigAddress } from "../../api/address";
import { environmentsQuery, useCan } from "../../api/authorization";
import { environmentColor } from "../../components/environmentColor";
import { FreezeIndicator } from "../../components/FreezeIndicator";
import { useMessages } from "../../i18n";
import { siblingsQuery } from "./queries";
import classes from "./EnvironmentTabs.module.css";
import { messages } from "./messages";

// The same config in the other environments. "≠": its text differs from this one's; "–": it is not there.
export function EnvironmentTabs({ address }: { address: ConfigAddress }) {
  const t = useMessages(messages);
  const can = useCan();
  const environments = useQuery(environmentsQuery).data ?? [];
  const siblings = useQuery(siblingsQuery(address)).data;
  const local = siblings?.find((sibling) => sibling.environment === address.env);
  const visible = environments.filter(
    ({ name }) => name === address.env || can("read", { environment: name, application: address.app }),
  );

  const compare = (environment: string) => {
    const existing = siblings?.find((sibling) => sibling.environment === environment);
    if (!siblings || environment === address.env || (!existing && !local)) return null;
    if (!existing) return { mark: "–", hint: t("missing_in", { environment }) };
    if (local && existing.md5 !== local.md5) return { mark: "≠", hint: t("differs_in", { environment }) };
    return null;
  };

  return (
    <Group component="nav" gap={4} aria-label={t("environments")} className={classes.tabs}>
      {visible.map(({ name, color, production }) => {
        const difference = compare(name);
        const key = { ...address, env: name };
        return (
          <Tooltip key={name} label={difference?.hint} disabled={!difference}>
            <Link
              to="/apps/$app/$env/$cluster/$"
              params={configRouteParams(key)}
              search={({ tab }) => ({ tab: tab as "text" | undefined })}
              className={classes.tab}
              data-production={production || undefined}
              aria-current={formatAddress(key) === formatAddress(address) ? "page" : undefined}
              style={
                {
                  "--environment": `var(--mantine-color-${environmentColor(color)}-5)`,
                  "--environment-text": `var(--mantine-color-${environmentColor(color)}-light-color)`,
                } as object
              }
            >
              {name}
              <FreezeIndicator environment={name} subject={qualifiedConfigName(address)} />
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
