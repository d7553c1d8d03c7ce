import { useState } from "react";
import { Alert, Button, Group, Text } from "@mantine/core";
import { useBlocker } from "@tanstack/react-router";
import { IconKey } from "@tabler/icons-react";

import { CopyButton } from "./CopyButton";

// A key or password that is shown this once.
export interface OneTimeSecret {
  id: string; // whose it is: a newer one replaces it, since it is no longer valid
  title: string;
  value: string;
}

interface Props {
  secrets: OneTimeSecret[];
  copyLabel: string;
  dismissLabel: string;
  leavePrompt: string; // what one is asked who leaves the page without them
  onDismiss: (secret: OneTimeSecret) => void;
}

interface RouteLocation {
  pathname: string;
  search: unknown;
}

const getTab = ({ search }: RouteLocation) => (search as { tab?: string }).tab;

// A filter in the address may change meanwhile.
const leavesPage = (current: RouteLocation, next: RouteLocation) =>
  current.pathname !== next.pathname || getTab(current) !== getTab(next);

// Holds newly created secrets until the user dismisses them.
export function useOneTimeSecrets() {
  const [secrets, setSecrets] = useState<OneTimeSecret[]>([]);
  const show = (secret: OneTimeSecret) =>
    setSecrets((before) => [...before.filter(({ id }) => id !== secret.id), secret]);
  const dismiss = (secret: OneTimeSecret) => setSecrets((before) => before.filter((candidate) => candidate !== secret));
  return { secrets, show, onDismiss: dismiss };
}

// The action that creates a secret can be far down the page. A closing dialog returns the focus to that place, and
// would scroll back to it, so this comes afterwards.
function bringIntoView(alert: HTMLElement | null) {
  const timer = setTimeout(() => {
    if (!document.activeElement?.matches("input, textarea")) alert?.focus({ preventScroll: true });
    alert?.scrollIntoView({ block: "center" });
  }, 100);
  return () => clearTimeout(timer);
}

export function OneTimeSecrets({ secrets, copyLabel, dismissLabel, leavePrompt, onDismiss }: Props) {
  useBlocker({
    shouldBlockFn: ({ current, next }) => leavesPage(current, next) && !window.confirm(leavePrompt),
    enableBeforeUnload: true,
    disabled: secrets.length === 0,
  });
  return secrets.map((secret) => (
    <Alert
      key={`${secret.id} ${secret.value}`}
      ref={bringIntoView}
      tabIndex={-1}
      color="teal"
      icon={<IconKey />}
      title={secret.title}
      role="status"
      mb="md"
    >
      <Group gap="xs" wrap="nowrap">
        <Text size="sm" className="mono" style={{ wordBreak: "break-all" }}>
          {secret.value}
        </Text>
        <CopyButton value={secret.value} label={copyLabel} />
      </Group>
      <Button size="xs" variant="default" mt="sm" onClick={() => onDismiss(secret)}>
        {dismissLabel}
      </Button>
    </Alert>
  ));
}
