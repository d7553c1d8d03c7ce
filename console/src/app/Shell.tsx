import { lazy, Suspense, useEffect, useState } from "react";
import {
  ActionIcon,
  AppShell,
  Badge,
  Box,
  Burger,
  Group,
  Kbd,
  Loader,
  Menu,
  NavLink,
  Text,
  UnstyledButton,
  VisuallyHidden,
} from "@mantine/core";
import { useDisclosure, useMediaQuery } from "@mantine/hooks";
import { useMantineColorScheme } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { Link, Outlet, useLocation } from "@tanstack/react-router";
import {
  IconBook,
  IconCheck,
  IconFileCode,
  IconLanguage,
  IconLogout,
  IconMoon,
  IconPassword,
  IconSearch,
  IconSun,
  IconUserCircle,
} from "@tabler/icons-react";

import { useWaitingChanges } from "../api/changes";
import { sessionQuery } from "../api/authorization";
import { useLiveUpdates } from "../api/liveUpdates";
import { renewSession, session, useUser } from "../api/session";
import { useStore } from "../api/store";
import { loginRequiredAt } from "../api/transport";
import { useNavigation } from "../components/navigation";
import { getLanguage, languages, setLanguage, useMessages, type Language } from "../i18n";
import { isAskingBeforeLogout, requestLogout } from "../pages/login/logout";
import { openPalette, CommandPalette } from "../palette/CommandPalette";
import { ConnectionBanner, useUnconfirmedWriteNotices } from "./Connection";
import { PermissionGate } from "./PermissionGate";
import classes from "./Shell.module.css";
import { messages } from "./messages";
import { consoleBasePath, basePath } from "../api/basePath";

const ChangePasswordDialog = lazy(() => import("./ChangePasswordDialog"));
const ReloginDialog = lazy(() => import("../pages/login/ReloginDialog"));
const LogoutDialog = lazy(() => import("../pages/login/LogoutDialog"));

function Preferences() {
  const t = useMessages(messages);
  const { colorScheme, setColorScheme } = useMantineColorScheme();
  const user = useUser();
  const hasPassword = useStore(session)?.password;
  const [isChangingPassword, setChangingPassword] = useState(false);
  const isLoggingOut = useStore(isAskingBeforeLogout);
  const mark = (selected: boolean) => (selected ? <IconCheck size={14} /> : null);
  return (
    <Group gap={4} wrap="nowrap">
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon size="lg" aria-label={t("language")}>
            <IconLanguage size={19} />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          {Object.entries(languages).map(([code, name]) => (
            <Menu.Item
              key={code}
              lang={code}
              onClick={() => setLanguage(code as Language)}
              rightSection={mark(getLanguage() === code)}
            >
              {name}
            </Menu.Item>
          ))}
        </Menu.Dropdown>
      </Menu>
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon size="lg" aria-label={t("scheme")}>
            <Box component={IconSun} size={19} darkHidden />
            <Box component={IconMoon} size={19} lightHidden />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          {(["light", "dark", "auto"] as const).map((scheme) => (
            <Menu.Item key={scheme} onClick={() => setColorScheme(scheme)} rightSection={mark(colorScheme === scheme)}>
              {t(scheme === "auto" ? "system" : scheme)}
            </Menu.Item>
          ))}
        </Menu.Dropdown>
      </Menu>
      <Menu position="bottom-end">
        <Menu.Target>
          <UnstyledButton className={classes.account} aria-label={`${t("account")}: ${user.display_name || user.name}`}>
            <IconUserCircle size={19} />
            <Text size="sm" visibleFrom="sm" maw={140} truncate>
              {user.display_name || user.name}
            </Text>
          </UnstyledButton>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Label>{user.name}</Menu.Label>
          <Menu.Item
            leftSection={<IconBook size={15} />}
            component="a"
            href={`${basePath}/docs/${getLanguage() === "zh" ? "zh/" : ""}`}
            target="_blank"
          >
            {t("guide")}
          </Menu.Item>
          <Menu.Item
            leftSection={<IconFileCode size={15} />}
            component="a"
            href={`${basePath}/openapi.json`}
            target="_blank"
          >
            {t("documentation")}
          </Menu.Item>
          {hasPassword && (
            <Menu.Item leftSection={<IconPassword size={15} />} onClick={() => setChangingPassword(true)}>
              {t("change_password")}
            </Menu.Item>
          )}
          <Menu.Item leftSection={<IconLogout size={15} />} onClick={requestLogout}>
            {t("log_out")}
          </Menu.Item>
        </Menu.Dropdown>
      </Menu>
      {isChangingPassword && (
        <Suspense fallback={null}>
          <ChangePasswordDialog onClose={() => setChangingPassword(false)} />
        </Suspense>
      )}
      {isLoggingOut && (
        <Suspense fallback={null}>
          <LogoutDialog onClose={() => isAskingBeforeLogout.set(false)} />
        </Suspense>
      )}
    </Group>
  );
}

// A login lasts as long as its user is active.
function useSessionRenewal() {
  useEffect(() => {
    let renewed = Date.now();
    const renew = () => {
      if (Date.now() - renewed < 10 * 60_000) return;
      renewed = Date.now();
      void renewSession().catch(() => null);
    };
    window.addEventListener("keydown", renew);
    window.addEventListener("pointerdown", renew);
    return () => {
      window.removeEventListener("keydown", renew);
      window.removeEventListener("pointerdown", renew);
    };
  }, []);
}

export function Shell() {
  const t = useMessages(messages);
  const navigation = useNavigation();
  const waiting = useWaitingChanges().length;
  const path = useLocation({ select: (at) => at.pathname });
  const [opened, { toggle, close }] = useDisclosure();
  const isMobile = useMediaQuery("(max-width: 48em)");
  useEffect(close, [path, close]);
  const needsLogin = useStore(loginRequiredAt) !== null;
  useLiveUpdates();
  useQuery(sessionQuery);
  useSessionRenewal();
  useUnconfirmedWriteNotices();
  return (
    <AppShell
      header={{ height: "var(--bar)" }}
      navbar={{ width: { base: 200, lg: 216 }, breakpoint: "sm", collapsed: { mobile: !opened } }}
      padding={{ base: "sm", sm: "lg" }}
      transitionDuration={0}
    >
      <a href="#content" className={classes.skip}>
        {t("skip")}
      </a>
      <AppShell.Header className={classes.header}>
        <Burger
          opened={opened}
          onClick={toggle}
          hiddenFrom="sm"
          size="sm"
          aria-label={t(opened ? "close_menu" : "open_menu")}
          aria-expanded={opened}
        />
        <Link to="/" className={classes.brand} aria-label="config-center">
          <img src={`${consoleBasePath}icon.svg`} alt="" width={24} height={24} />
          <Text fw={650} size="sm" visibleFrom="xs">
            config-center
          </Text>
        </Link>
        <UnstyledButton className={classes.search} onClick={openPalette}>
          <IconSearch size={16} />
          <Text size="sm" truncate className={classes.hint}>
            {t("palette")}
          </Text>
          <VisuallyHidden hiddenFrom="xs">{t("palette")}</VisuallyHidden>
          <Kbd size="xs" visibleFrom="sm" ml="auto">
            Ctrl K
          </Kbd>
        </UnstyledButton>
        <Preferences />
      </AppShell.Header>
      <AppShell.Navbar p="xs" aria-label={t("navigation")} inert={isMobile && !opened}>
        {navigation.map(({ to, label, icon: Icon }) => (
          <NavLink
            key={to}
            component={Link}
            to={to}
            label={label}
            leftSection={<Icon size={18} stroke={1.7} />}
            rightSection={
              to === "/" &&
              waiting > 0 && (
                <Badge variant="filled" size="sm" px={5} title={t("waiting", { count: waiting })}>
                  {waiting}
                </Badge>
              )
            }
            active={path === to || path.startsWith(to === "/" ? "/changes/" : `${to}/`)}
            noWrap
            classNames={{ section: classes.navBadge }}
            className={classes.entry}
          />
        ))}
      </AppShell.Navbar>
      <AppShell.Main id="content" tabIndex={-1}>
        <ConnectionBanner />
        <Suspense fallback={<Loader m="xl" />}>
          <PermissionGate>
            <Outlet />
          </PermissionGate>
        </Suspense>
      </AppShell.Main>
      <CommandPalette />
      <Suspense fallback={null}>{needsLogin && <ReloginDialog />}</Suspense>
    </AppShell>
  );
}
