import { useState } from "react";
import { Button, Modal, type ButtonProps } from "@mantine/core";
import { IconArrowBackUp } from "@tabler/icons-react";

import { useMessages } from "../i18n";
import { RollbackForm } from "./RollbackForm";
import { messages } from "./messages";

export interface RevisionTarget {
  revision: number;
  scope?: string | undefined; // only the revision's configs there, such as prod/shop
}

export function RollbackDialog({ revision, scope, onClose }: RevisionTarget & { onClose: () => void }) {
  const title = useMessages(messages)("of_revision", { revision });
  return (
    <Modal opened onClose={onClose} title={title} size="lg">
      <RollbackForm target={{ revision, scope }} title={title} onClose={onClose} />
    </Modal>
  );
}

interface Props extends ButtonProps {
  revision: number;
  onOpen?: () => void; // the page shows the dialog, because this button can disappear meanwhile
}

export function RollbackButton({ revision, onOpen, ...styleProps }: Props) {
  const t = useMessages(messages);
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button
        variant="default"
        leftSection={<IconArrowBackUp size={16} />}
        aria-label={t("of_revision", { revision })}
        aria-haspopup="dialog"
        onClick={onOpen ?? (() => setOpen(true))}
        {...styleProps}
      >
        {t("roll_back")}
      </Button>
      {isOpen && <RollbackDialog revision={revision} onClose={() => setOpen(false)} />}
    </>
  );
}
