// What the palette offers for a text: each entry has a name by which it is found, and what it does.
import type { ReactNode } from "react";
import { Box, Text, useComputedColorScheme, useMantineColorScheme } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import {
  IconApps,
  IconBell,
  IconClock,
  IconFileText,
  IconKey,
  IconKeyboard,
  IconLanguage,
  IconLockOpen,
  IconLogout,
  IconPlus,
  IconSnowflake,
  IconSunMoon,
  IconUsers,
  type Icon,
} from "@tabler/icons-react";

import { formatAddress, configRouteParams, type ConfigAddress } from "../api/address";
import { useRecentConfigs } from "../api/recentConfigs";
import { applicationsQuery, useCan, useCanEverywhere } from "../api/authorization";
import { tokenizeQuery, type SearchHit } from "../api/search";
import { ApplicationName } from "../components/ApplicationName";
import { EnvironmentBadge } from "../components/EnvironmentBadge";
import { SearchHitLine } from "../components/SearchHitLine";
import { requestLogout } from "../pages/login/logout";
import { useNavigation } from "../components/navigation";
import { getLanguage, setLanguage, useMessages } from "../i18n";
import classes from "./CommandDialog.module.css";
import { messages } from "./messages";

export type Dialog = "commands" | "shortcuts" | "application";

export interface PaletteEntry {
  id: string;
  icon: Icon;
  content: ReactNode;
  run: () => void;
  isHit?: boolean; // of the node: it takes a moment until they are those of the latest text
}

export interface PaletteGroup {
  title: string;
  entries: PaletteEntry[];
}

// English names find a command in Chinese too.
const matches = (words: readonly string[], ...texts: string[]) => {
  const text = texts.join(" ").toLowerCase();
  return words.every((word) => text.includes(word));
};

function useCommands(show: (dialog: Dialog) => void): (PaletteEntry & { names: string })[] {
  const t = useMessages(messages);
  const can = useCan();
  const canEverywhere = useCanEverywhere();
  const navigate = useNavigate();
  const navigation = useNavigation();
  const { setColorScheme } = useMantineColorScheme();
  const other = useComputedColorScheme() === "dark" ? "light" : "dark";
  const command = (id: string, icon: Icon, label: string, run: () => void) => ({
    id,
    icon,
    content: label,
    run,
    names: `${id} ${label}`,
  });
  // What people look for by other words than the name of its page.
  const tabs = [
    {
      id: "users roles",
      icon: IconUsers,
      label: t("roles"),
      target: { to: "/access", search: { tab: "users" } },
      visible: can("inspect"),
    },
    {
      id: "new access keys",
      icon: IconKey,
      label: t("access_keys"),
      target: { to: "/access", search: { tab: "keys" } },
      visible: can("manage_keys") || can("inspect"),
    },
    {
      id: "environments approvals freeze times",
      icon: IconSnowflake,
      label: t("environments"),
      target: { to: "/settings", search: { tab: "environments" } },
      visible: canEverywhere("manage_environments"),
    },
    {
      id: "notifications webhooks chat mail",
      icon: IconBell,
      label: t("notifications"),
      target: { to: "/settings", search: { tab: "notifications" } },
      visible: can("manage_applications"),
    },
  ] as const;
  return [
    ...(can("manage_applications")
      ? [command("new application", IconPlus, t("new_application"), () => show("application"))]
      : []),
    ...(canEverywhere("manage_users")
      ? [command("new user", IconPlus, t("new_user"), () => void navigate({ to: "/access", search: { new: "user" } }))]
      : []),
    ...navigation.map(({ to, icon, label }) =>
      command(to, icon, t("go_to", { page: label }), () => void navigate({ to })),
    ),
    ...tabs
      .filter(({ visible }) => visible)
      .map(({ id, icon, label, target }) => command(id, icon, label, () => void navigate(target))),
    ...(can("read")
      ? [command("plain passwords secrets", IconLockOpen, t("passwords"), () => void navigate({ to: "/passwords" }))]
      : []),
    command("language", IconLanguage, t("language"), () => setLanguage(getLanguage() === "zh" ? "en" : "zh")),
    command("dark light", IconSunMoon, t(other), () => setColorScheme(other)),
    command("shortcuts", IconKeyboard, t("shortcuts"), () => show("shortcuts")),
    command("log out", IconLogout, t("log_out"), requestLogout),
  ];
}

function ConfigName({ to }: { to: ConfigAddress }) {
  return (
    <Box component="span" display="flex" className={classes.name}>
      <EnvironmentBadge name={to.env} size="sm" />
      <span className="ellipsis">
        <Text span inherit c="dimmed">
          <ApplicationName name={to.app} /> / {to.cluster !== "default" && `${to.cluster} / `}
        </Text>
        {to.name}
      </span>
    </Box>
  );
}

// Returns the grouped palette entries. Search hits come last, so that their arrival does not move the selection.
export function usePaletteEntries(
  query: string,
  hits: readonly SearchHit[],
  marked: string[],
  show: (dialog: Dialog) => void,
): PaletteGroup[] {
  const t = useMessages(messages);
  const navigate = useNavigate();
  const words = tokenizeQuery(query);
  const commands = useCommands(show).filter(({ names }) => matches(words, names));
  const recent = useRecentConfigs().filter((address) => matches(words, formatAddress(address)));
  const applications = useQuery(applicationsQuery).data ?? [];

  const open = (to: ConfigAddress, line?: number) =>
    void navigate({ to: "/apps/$app/$env/$cluster/$", params: configRouteParams(to), search: { line } });
  const recentEntries = recent.slice(0, words.length > 0 ? 3 : 6).map((address) => ({
    id: `recent ${formatAddress(address)}`,
    icon: IconClock,
    content: <ConfigName to={address} />,
    run: () => open(address),
  }));
  const matching = applications.filter(({ name }) => words.length > 0 && matches(words, name));
  const appEntries = matching.slice(0, 5).map(({ name }) => ({
    id: `application ${name}`,
    icon: IconApps,
    content: <ApplicationName name={name} />,
    run: () => void navigate({ to: "/apps/$app", params: { app: name } }),
  }));
  const isNew = (hit: SearchHit) =>
    hit.line !== undefined ||
    !recent.slice(0, 3).some((address) => formatAddress(address) === formatAddress(hit.address));
  const hitEntries = hits
    .filter(isNew)
    .slice(0, 30)
    .map((hit) => ({
      id: `config ${formatAddress(hit.address)} ${hit.line ?? ""}`,
      icon: IconFileText,
      content: (
        <>
          <ConfigName to={hit.address} />
          {hit.line !== undefined && <SearchHitLine hit={hit} words={marked} />}
        </>
      ),
      run: () => open(hit.address, hit.line),
      isHit: true,
    }));
  return [
    { title: t("recent"), entries: recentEntries },
    {
      title: matching.length > 5 ? t("some_applications", { shown: 5, all: matching.length }) : t("applications"),
      entries: appEntries,
    },
    { title: t("commands"), entries: commands },
    { title: t("configs"), entries: hitEntries },
  ].filter(({ entries }) => entries.length > 0);
}
