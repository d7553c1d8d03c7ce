import { useState } from "react";
import { ActionIcon, Button, Menu } from "@mantine/core";
import { IconDots, IconPencil, IconTrash } from "@tabler/icons-react";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import { reviewRequest, type OpenedRequest, type RequestRights } from "../../api/changeRequests";
import { ConfirmPopover } from "../../components/ConfirmPopover";
import { notifyFailed } from "../../components/notify";
import { useTexts } from "../../i18n";
import { RollBackButton } from "../../rollback/RollBackButton";
import { mayEditContent, variantOf, type Step } from "./nextStep";
import { texts } from "./texts";

interface Props {
  request: OpenedRequest;
  rights: RequestRights;
  next: Step;
  edit: () => void;
}

export function Actions({ request, rights, next, edit }: Props) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const [isAsked, setAsked] = useState(false);
  const show = () => client.invalidateQueries({ queryKey: ["change-requests"] });
  const withdraw = useMutation({
    mutationFn: () => reviewRequest(request, { verdict: "withdraw" }),
    onError: notifyFailed,
    onSettled: () => {
      setAsked(false);
      return show();
    },
  });
  return (
    <>
      {mayEditContent(request, rights) && (
        <Button variant={variantOf("edit", next)} leftSection={<IconPencil size={16} />} onClick={edit}>
          {t("edit")}
        </Button>
      )}
      {request.published_revision && rights.mayRollBack && <RollBackButton revision={request.published_revision} />}
      {rights.mayWithdraw && (
        <ConfirmPopover
          opened={isAsked}
          close={() => setAsked(false)}
          question={t("withdraw_question")}
          action={t("withdraw")}
          act={() => withdraw.mutate()}
          isBusy={withdraw.isPending}
        >
          <span>
            <Menu position="bottom-end">
              <Menu.Target>
                <ActionIcon variant="default" size={36} aria-label={t("more")}>
                  <IconDots size={18} />
                </ActionIcon>
              </Menu.Target>
              <Menu.Dropdown>
                <Menu.Item leftSection={<IconTrash size={15} />} onClick={() => setAsked(true)}>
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
