import { Anchor } from "@mantine/core";
import { notifications } from "@mantine/notifications";

import { messageOf } from "../api/errors";

// One line that something is done, with what takes it back.
export function notifyDone(message: string, undo?: { label: string; act: () => void }) {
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
              undo.act();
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

export function notifyFailed(error: unknown) {
  notifications.show({
    color: "failure",
    withBorder: true,
    autoClose: false,
    message: messageOf(error),
  });
}
