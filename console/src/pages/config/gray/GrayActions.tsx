import { useState } from "react";
import { Button } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import {
  abandonGray,
  awaitsPromotion,
  isRollout,
  pauseGray,
  promoteGray,
  putGray,
  type GrayRelease,
} from "../../../api/gray";
import { qualifiedConfigName, parseAddress } from "../../../api/address";
import { usePublishRules } from "../../../api/publishRules";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { notifySuccess, notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";

// Pause, abandon and promote. They also apply to the other gray releases of its group.
export function GrayActions({ gray, withPromote = true }: { gray: GrayRelease; withPromote?: boolean }) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const [confirming, setConfirming] = useState<"promote" | "abandon">();
  const address = parseAddress(gray.address);
  // Where steps are required, only a rollout that the leader has paused leaves the decision to a person.
  const { steps: required } = usePublishRules()(address.env, qualifiedConfigName(address));
  const canPromote = !required || (isRollout(gray) && gray.held && Boolean(gray.problem));
  const refresh = () => client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });

  const promote = useMutation({
    mutationFn: () => promoteGray(gray),
    onSuccess: ({ release: releaseNumber = 0 }) => notifySuccess(t("promoted", { version: releaseNumber })),
    onError: notifyError,
    onSettled: refresh,
  });
  const abandon = useMutation({ mutationFn: () => abandonGray(gray), onError: notifyError, onSettled: refresh });
  const hold = useMutation({
    mutationFn: () => (gray.held ? putGray(address, gray.name, gray, { held: false }) : pauseGray(gray)),
    onError: notifyError,
    onSettled: refresh,
  });

  return (
    <>
      {gray.steps && (
        <Button size="xs" variant="default" onClick={() => hold.mutate()} loading={hold.isPending}>
          {t(gray.held ? "resume" : "hold")}
        </Button>
      )}
      <ConfirmPopover
        opened={confirming === "abandon"}
        onClose={() => setConfirming(undefined)}
        message={t("abandon_question")}
        confirmLabel={t("abandon")}
        onConfirm={() => abandon.mutate()}
        isLoading={abandon.isPending}
      >
        <Button size="xs" variant="default" onClick={() => setConfirming("abandon")}>
          {t("abandon")}
        </Button>
      </ConfirmPopover>
      {withPromote && canPromote && (
        <ConfirmPopover
          opened={confirming === "promote"}
          onClose={() => setConfirming(undefined)}
          message={t("promote_question", { env: address.env })}
          confirmLabel={t("promote")}
          onConfirm={() => promote.mutate()}
          isLoading={promote.isPending}
        >
          <Button
            size="xs"
            variant={awaitsPromotion(gray) ? "filled" : "default"}
            onClick={() => setConfirming("promote")}
          >
            {t("promote")}
          </Button>
        </ConfirmPopover>
      )}
    </>
  );
}
