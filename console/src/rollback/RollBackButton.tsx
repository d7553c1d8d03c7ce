import { useState } from "react";
import { Button, Modal, type ButtonProps } from "@mantine/core";
import { IconArrowBackUp } from "@tabler/icons-react";

import { useTexts } from "../i18n";
import { RollBackForm } from "./RollBackForm";
import { texts } from "./texts";

export interface OfRevision {
  revision: number;
  scope?: string | undefined; // only the revision's configs there, such as prod/shop
}

export function RollBackDialog({ revision, scope, close }: OfRevision & { close: () => void }) {
  const title = useTexts(texts)("of_revision", { revision });
  return (
    <Modal opened onClose={close} title={title} size="lg">
      <RollBackForm target={{ revision, scope }} title={title} close={close} />
    </Modal>
  );
}

interface Props extends ButtonProps {
  revision: number;
  open?: () => void; // the page shows the dialog, because this button can disappear meanwhile
}

export function RollBackButton({ revision, open, ...look }: Props) {
  const t = useTexts(texts);
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button
        variant="default"
        leftSection={<IconArrowBackUp size={16} />}
        aria-label={t("of_revision", { revision })}
        aria-haspopup="dialog"
        onClick={open ?? (() => setOpen(true))}
        {...look}
      >
        {t("roll_back")}
      </Button>
      {isOpen && <RollBackDialog revision={revision} close={() => setOpen(false)} />}
    </>
  );
}
