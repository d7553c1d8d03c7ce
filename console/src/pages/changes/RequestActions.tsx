import { useState } from "react";
import { ActionIcon, Button, Menu } from "@mantine/core";
import { IconDots, IconPencil, IconTrash } from "@tabler/icons-react";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import { reviewChangeRequest, type ChangeRequestDetail, type RequestPermissions } from "../../api/changeRequests";
import { ConfirmPopover } from "../../components/ConfirmPopover";
import { notifyError } from "../../components/notify";
import { useMessages } from "../../i18n";
import { RollbackButton } from "../../rollback/RollbackButton";
import { canEditContent, buttonVariant, type NextStep } from "./nextStep";
import { messages } from "./messages";

interface Props {
  request: ChangeRequestDetail;
  permissions: RequestPermissions;
  next: NextStep;
  onEdit: () => void;
}

export function RequestActions({ request, permissions, next, onEdit }: Props) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const [isConfirming, setConfirming] = useState(false);
  const refresh = () => client.invalidateQueries({ queryKey: ["change-requests"] });
  const withdraw = useMutation({
    mutationFn: () => reviewChangeRequest(request, { verdict: "withdraw" }),
    onError: notifyError,
    onSettled: () => {
      setConfirming(false);
      return refresh();
    },
  });
  return (
    <>
      {canEditContent(request, permissions) && (
        <Button variant={buttonVariant("edit", next)} leftSection={<IconPencil size={16} />} onClick={onEdit}>
          {t("edit")}
        </Button>
      )}
      {request.published_revision && permissions.canRollBack && (
        <RollbackButton revision={request.published_revision} />
      )}
      {permissions.canWithdraw && (
        <ConfirmPopover
          opened={isConfirming}
          onClose={() => setConfirming(false)}
          message={t("withdraw_question")}
          confirmLabel={t("withdraw")}
          onConfirm={() => withdraw.mutate()}
          isLoading={withdraw.isPending}
        >
          <span>
            <Menu position="bottom-end">
              <Menu.Target>
                <ActionIcon variant="default" size={36} aria-label={t("more")}>
                  <IconDots size={18} />
                </ActionIcon>
              </Menu.Target>
              <Menu.Dropdown>
                <Menu.Item leftSection={<IconTrash size={15} />} onClick={() => setConfirming(true)}>
                  {t("withdraw")}
                </Menu.Item>
              </Menu.Dropdown>
            </Menu>
          </span>
        </ConfirmPopover>
      )}
    </>
  );
}
