import { useState } from "react";
import { Button, Modal, type ButtonProps } from "@mantine/core";
import { IconArrowBackUp } from "@tabler/icons-react";

import { useTexts } from "../i18n";
import { RollBackForm } from "./RollBackForm";
import { texts } from "./texts";

interface Props extends ButtonProps {
  revision: number;
  place?: string | undefined; // only the revision's configs there, such as prod/shop
}

export function RollBackButton({ revision, place, ...look }: Props) {
  const t = useTexts(texts);
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const title = t("of_revision", { revision });
  return (
    <>
      <Button
        variant="default"
        leftSection={<IconArrowBackUp size={16} />}
        aria-label={title}
        aria-haspopup="dialog"
        onClick={() => setOpen(true)}
        {...look}
      >
        {t("roll_back")}
      </Button>
      {isOpen && (
        <Modal opened onClose={close} title={title} size="lg">
          <RollBackForm target={{ revision, place }} title={title} close={close} />
        </Modal>
      )}
    </>
  );
}
