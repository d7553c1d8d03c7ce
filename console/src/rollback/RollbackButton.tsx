import { useState } from "react";
import { Button, Checkbox, Modal, type ButtonProps } from "@mantine/core";
import { IconArrowBackUp } from "@tabler/icons-react";

import { useMessages } from "../i18n";
import { RollbackForm } from "./RollbackForm";
import { messages } from "./messages";

// A change, or a revision. With both, the user can choose the revision, which has changes to other applications too.
interface Target {
  change?: number | undefined;
  revision?: number | undefined;
  isUndo?: boolean | undefined; // the change is a rollback itself
}

function useTitle({ change, revision = 0, isUndo }: Target) {
  const t = useMessages(messages);
  return change ? t(isUndo ? "undo_change" : "of_change", { change }) : t("of_revision", { revision });
}

export function RollbackDialog({ change, revision, isUndo, onClose }: Target & { onClose: () => void }) {
  const t = useMessages(messages);
  const [isWhole, setWhole] = useState(false);
  const target = change && !isWhole ? { change } : { revision };
  const title = useTitle({ ...target, isUndo });
  return (
    <Modal opened onClose={onClose} title={title} size="lg">
      {change && revision && (
        <Checkbox mb="sm" label={t("whole_revision")} checked={isWhole} onChange={() => setWhole(!isWhole)} />
      )}
      <RollbackForm target={target} title={title} onClose={onClose} />
    </Modal>
  );
}

interface Props extends ButtonProps, Target {
  onOpen?: () => void; // the page shows the dialog, because this button can disappear meanwhile
}

export function RollbackButton({ change, revision, isUndo, onOpen, ...styleProps }: Props) {
  const t = useMessages(messages);
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button
        variant="default"
        leftSection={<IconArrowBackUp size={16} />}
        aria-label={useTitle({ change, revision, isUndo })}
        aria-haspopup="dialog"
        onClick={onOpen ?? (() => setOpen(true))}
        {...styleProps}
      >
        {t(isUndo ? "undo" : "roll_back")}
      </Button>
      {isOpen && <RollbackDialog change={change} revision={revision} isUndo={isUndo} onClose={() => setOpen(false)} />}
    </>
  );
}
