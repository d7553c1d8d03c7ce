// What an environment asks of changes. A rule is made stricter at once, and weaker after a question.
import { useState } from "react";
import { NativeSelect, Switch } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";

import type { Schemas } from "../../../api/client";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { updateEnvironment, updateRules, type RuleTarget } from "./mutations";
import { messages } from "./messages";

type Environment = Schemas["Environment"];

export function ApprovalsSelect(target: RuleTarget) {
  const { name, approvals = 0 } = target;
  const t = useMessages(messages);
  const [fewer, setFewer] = useState<number>();
  const close = () => setFewer(undefined);
  const save = useMutation({
    mutationFn: (body: { approvals?: number }) => updateRules(target, body),
    onError: notifyError,
    onSettled: close,
  });
  const choose = (count: number) => (count < approvals ? setFewer(count) : save.mutate({ approvals: count }));
  return (
    <ConfirmPopover
      opened={fewer !== undefined}
      onClose={close}
      message={fewer ? t("fewer_question", { name, after: fewer, before: approvals }) : t("none_question", { name })}
      confirmLabel={t(fewer ? "fewer_action" : "none_action")}
      onConfirm={() => save.mutate({ approvals: fewer })}
      isLoading={save.isPending}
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

export function RefuseWarningsSwitch({ name, refuse_warnings: refused = [] }: Environment) {
  const t = useMessages(messages);
  const [isConfirming, setConfirming] = useState(false);
  const close = () => setConfirming(false);
  const save = useMutation({
    mutationFn: (body: Schemas["EnvironmentChange"]) => updateEnvironment(name, body),
    onError: notifyError,
    onSettled: close,
  });
  return (
    <ConfirmPopover
      opened={isConfirming}
      onClose={close}
      message={t("warnings_question", { name })}
      confirmLabel={t("warnings_action")}
      onConfirm={() => save.mutate({ refuse_warnings: [] })}
      isLoading={save.isPending}
    >
      <div>
        <Switch
          checked={refused.length > 0}
          aria-label={t("strict_of", { name })}
          title={refused.join(", ")}
          onChange={(event) =>
            event.currentTarget.checked ? save.mutate({ refuse_warnings: ["all"] }) : setConfirming(true)
          }
        />
      </div>
    </ConfirmPopover>
  );
}
