import { useEffect, useState } from "react";
import { Button, Modal, Text } from "@mantine/core";

import { loadSession, useUser } from "../../api/session";
import { useStore } from "../../api/store";
import { loginRequiredAt } from "../../api/transport";
import { useMessages } from "../../i18n";
import { LoginForm } from "./LoginForm";
import { messages } from "./messages";

// Prompts for a new login without unmounting the page. Pending requests resume afterwards (see api/transport.ts).
export default function ReloginDialog() {
  const t = useMessages(messages);
  const requiredAt = useStore(loginRequiredAt);
  const { name } = useUser();
  const [other, setOther] = useState<string>(); // the user who has logged in on another tab

  // A login on another tab, for example with single sign-on, is valid here, too.
  useEffect(() => {
    if (!requiredAt) return;
    const checkSession = () =>
      void loadSession().then(
        ({ user }) => {
          if (user?.name === name) loginRequiredAt.set(null);
          setOther(user?.name === name ? undefined : user?.name);
        },
        () => undefined, // the node is away
      );
    checkSession();
    window.addEventListener("focus", checkSession);
    return () => window.removeEventListener("focus", checkSession);
  }, [requiredAt, name]);

  return (
    <Modal
      opened={requiredAt !== null}
      onClose={() => undefined}
      withCloseButton={false}
      title={other === undefined ? t("again") : t("other", { other })}
      closeOnEscape={false}
      closeOnClickOutside={false}
    >
      <Text size="sm" mb="md">
        {other === undefined ? t("again_help") : t("other_help", { name })}
      </Text>
      <LoginForm user={name} />
      <Button variant="subtle" fullWidth mt="xs" onClick={() => window.location.reload()}>
        {other === undefined ? t("switch_user") : t("continue_as", { other })}
      </Button>
    </Modal>
  );
}
