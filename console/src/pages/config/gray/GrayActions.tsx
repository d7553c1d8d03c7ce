import { useState } from "react";
import { Button } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";

import { abandonGray, awaitsPromotion, isRollout, pauseGray, promoteGray, putGray, type Gray } from "../../../api/gray";
import { inApplication, parseKey } from "../../../api/keys";
import { useRules } from "../../../api/rules";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

// Pause, abandon and promote. They also apply to the other gray releases of its group.
export function GrayActions({ gray, withPromote = true }: { gray: Gray; withPromote?: boolean }) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const [asked, setAsked] = useState<"promote" | "abandon">();
  const key = parseKey(gray.address);
  // Where steps are required, only a rollout that the leader has paused leaves the decision to a person.
  const { steps: required } = useRules()(key.env, inApplication(key));
  const mayPromote = !required || (isRollout(gray) && gray.held && Boolean(gray.problem));
  const show = () => client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });

  const promote = useMutation({
    mutationFn: () => promoteGray(gray),
    onSuccess: ({ release: version = 0 }) => notifyDone(t("promoted", { version })),
    onError: notifyFailed,
    onSettled: show,
  });
  const abandon = useMutation({ mutationFn: () => abandonGray(gray), onError: notifyFailed, onSettled: show });
  const hold = useMutation({
    mutationFn: () => (gray.held ? putGray(key, gray.name, gray, { held: false }) : pauseGray(gray)),
    onError: notifyFailed,
    onSettled: show,
  });

  return (
    <>
      {gray.steps && (
        <Button size="xs" variant="default" onClick={() => hold.mutate()} loading={hold.isPending}>
          {t(gray.held ? "resume" : "hold")}
        </Button>
      )}
      <ConfirmPopover
        opened={asked === "abandon"}
        close={() => setAsked(undefined)}
        question={t("abandon_question")}
        action={t("abandon")}
        act={() => abandon.mutate()}
        isBusy={abandon.isPending}
      >
        <Button size="xs" variant="default" onClick={() => setAsked("abandon")}>
          {t("abandon")}
        </Button>
      </ConfirmPopover>
      {withPromote && mayPromote && (
        <ConfirmPopover
          opened={asked === "promote"}
          close={() => setAsked(undefined)}
          question={t("promote_question", { env: key.env })}
          action={t("promote")}
          act={() => promote.mutate()}
          isBusy={promote.isPending}
        >
          <Button size="xs" variant={awaitsPromotion(gray) ? "filled" : "default"} onClick={() => setAsked("promote")}>
            {t("promote")}
          </Button>
        </ConfirmPopover>
      )}
    </>
  );
}
