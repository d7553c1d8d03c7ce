// What an environment asks of changes. A rule is made stricter at once, and weaker after a question.
import { useState } from "react";
import { NativeSelect, Switch } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";

import type { Schemas } from "../../../api/client";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { updateEnvironment, updateRules, useCanUpdateRules, type RuleTarget } from "./mutations";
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
  if (!useCanUpdateRules(target)) return approvals || t("no_approvals");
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

interface RuleSwitchProps {
  target: RuleTarget;
  checked: boolean;
  weakerValue: boolean; // switching to it is confirmed first
  label: string;
  title?: string;
  description?: string | undefined;
  question: string;
  action: string;
  onSave: (checked: boolean) => Promise<unknown>;
}

function RuleSwitch(props: RuleSwitchProps) {
  const { target, checked, weakerValue, label, title, description, question, action, onSave } = props;
  const t = useMessages(messages);
  const [isConfirming, setConfirming] = useState(false);
  const close = () => setConfirming(false);
  const save = useMutation({ mutationFn: onSave, onError: notifyError, onSettled: close });
  if (!useCanUpdateRules(target)) return <span title={title}>{description ?? t(checked ? "yes" : "no")}</span>;
  return (
    <ConfirmPopover
      opened={isConfirming}
      onClose={close}
      message={question}
      confirmLabel={action}
      onConfirm={() => save.mutate(weakerValue)}
      isLoading={save.isPending}
    >
      <div>
        <Switch
          checked={checked}
          aria-label={label}
          title={title}
          description={description}
          onChange={(event) =>
            event.currentTarget.checked === weakerValue ? setConfirming(true) : save.mutate(!weakerValue)
          }
        />
      </div>
    </ConfirmPopover>
  );
}

export function RefuseWarningsSwitch({ name, refuse_warnings: refused = [] }: Environment) {
  const t = useMessages(messages);
  return (
    <RuleSwitch
      target={{ name }}
      checked={refused.length > 0}
      weakerValue={false}
      label={t("strict_of", { name })}
      title={refused.join(", ")}
      question={t("warnings_question", { name })}
      action={t("warnings_action")}
      onSave={(checked) => updateEnvironment(name, { refuse_warnings: checked ? ["all"] : [] })}
    />
  );
}

export function DeclaredOnlySwitch({ name, declared_applications_only: checked = false }: Environment) {
  const t = useMessages(messages);
  return (
    <RuleSwitch
      target={{ name }}
      checked={checked}
      weakerValue={false}
      label={t("declared_of", { name })}
      question={t("declared_question", { name })}
      action={t("declared_action")}
      onSave={(declared_applications_only) => updateEnvironment(name, { declared_applications_only })}
    />
  );
}

// For an environment, it allows the rule. For a team, it is the rule, which has no effect unless `isAllowed`.
export function QuickRollbackSwitch({
  checked,
  isAllowed = true,
  ...target
}: RuleTarget & { checked: boolean; isAllowed?: boolean }) {
  const t = useMessages(messages);
  const { name, team } = target;
  return (
    <RuleSwitch
      target={target}
      checked={checked}
      weakerValue
      label={t("quick_of", { name })}
      description={checked && !isAllowed ? t("quick_not_allowed") : undefined}
      question={t(team ? "quick_team_question" : "quick_question", { name })}
      action={t("quick_action")}
      onSave={(value) =>
        team ? updateRules(target, { quick_rollback: value }) : updateEnvironment(name, { allow_quick_rollback: value })
      }
    />
  );
}
