import { Anchor } from "@mantine/core";
import { notifications } from "@mantine/notifications";

import { formatError } from "../api/errors";

// Shows a success toast, optionally with an action such as Undo.
export function notifySuccess(message: string, undo?: { label: string; onClick: () => void }) {
  const id = notifications.show({
    color: "teal",
    withBorder: true,
    message: (
      <>
        {message}
        {undo && (
          <Anchor
            component="button"
            size="sm"
            ml="sm"
            onClick={() => {
              notifications.hide(id);
              undo.onClick();
            }}
          >
            {undo.label}
          </Anchor>
        )}
      </>
    ),
  });
}

export function notifyWarning(message: string) {
  notifications.show({
    color: "yellow",
    withBorder: true,
    autoClose: false,
    message: <span style={{ whiteSpace: "pre-line" }}>{message}</span>,
  });
}

export function notifyError(error: unknown) {
  notifications.show({
    color: "failure",
    withBorder: true,
    autoClose: false,
    message: formatError(error),
  });
}
