// What an environment asks of changes. A rule is made stricter at once, and weaker after a question.
import { useState } from "react";
import { NativeSelect, Switch } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";

import type { Schemas } from "../../../api/client";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { change, changeRules, type Ruled } from "./change";
import { texts } from "./texts";

type Environment = Schemas["Environment"];

export function Approvals(ruled: Ruled) {
  const { name, approvals = 0 } = ruled;
  const t = useTexts(texts);
  const [fewer, setFewer] = useState<number>();
  const close = () => setFewer(undefined);
  const save = useMutation({
    mutationFn: (body: { approvals?: number }) => changeRules(ruled, body),
    onError: notifyFailed,
    onSettled: close,
  });
  const choose = (count: number) => (count < approvals ? setFewer(count) : save.mutate({ approvals: count }));
  return (
    <ConfirmPopover
      opened={fewer !== undefined}
      close={close}
      question={fewer ? t("fewer_question", { name, after: fewer, before: approvals }) : t("none_question", { name })}
      action={t(fewer ? "fewer_action" : "none_action")}
      act={() => save.mutate({ approvals: fewer })}
      isBusy={save.isPending}
    >
      <div>
        <NativeSelect
          size="xs"
          aria-label={t("approvals_of", { name })}
          value={String(approvals)}
          onChange={(event) => choose(Number(event.currentTarget.value))}
          data={[
            { value: "0", label: t("no_approvals") },
            ...Array.from({ length: 10 }, (_, index) => String(index + 1)),
          ]}
        />
      </div>
    </ConfirmPopover>
  );
}

export function RefusedWarnings({ name, refuse_warnings: refused = [] }: Environment) {
  const t = useTexts(texts);
  const [asked, setAsked] = useState(false);
  const close = () => setAsked(false);
  const save = useMutation({
    mutationFn: (body: Schemas["EnvironmentChange"]) => change(name, body),
    onError: notifyFailed,
    onSettled: close,
  });
  return (
    <ConfirmPopover
      opened={asked}
      close={close}
      question={t("warnings_question", { name })}
      action={t("warnings_action")}
      act={() => save.mutate({ refuse_warnings: [] })}
      isBusy={save.isPending}
    >
      <div>
        <Switch
          checked={refused.length > 0}
          aria-label={t("strict_of", { name })}
          title={refused.join(", ")}
          onChange={(event) =>
            event.currentTarget.checked ? save.mutate({ refuse_warnings: ["all"] }) : setAsked(true)
          }
        />
      </div>
    </ConfirmPopover>
  );
}
