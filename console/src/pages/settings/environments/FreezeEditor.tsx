// The times in which an environment takes no changes.
import { useState, type FormEvent } from "react";
import {
  ActionIcon,
  Button,
  Group,
  Modal,
  NativeSelect,
  SegmentedControl,
  Stack,
  Text,
  TextInput,
} from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { IconTrash } from "@tabler/icons-react";

import type { Schemas } from "../../../api/client";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifyError } from "../../../components/notify";
import { formatDateTime } from "../../../components/RelativeTime";
import { getLanguage, useMessages } from "../../../i18n";
import { updateRules, useCanUpdateRules, type RuleTarget } from "./mutations";
import { messages } from "./messages";

type Freeze = Schemas["Freeze"];

const days = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]; // as the API writes them

// 1 January 2024 was a Monday.
const dayName = (day: string, weekday: "short" | "long") =>
  // eslint-disable-next-line no-restricted-syntax -- a day of the week, not a time
  new Date(2024, 0, 1 + days.indexOf(day)).toLocaleDateString(getLanguage(), { weekday });

const describe = ({ from, until, weekly, zone }: Freeze) =>
  weekly
    ? `${weekly.replace(/[A-Z][a-z]{2}/g, (day) => dayName(day, "short"))} · ${zone}`
    : [from, until].map((time) => (time ? formatDateTime(new Date(time)) : "…")).join(" – ");

const blank = {
  from: "",
  until: "",
  from_day: "Fri",
  from_time: "16:00",
  until_day: "Mon",
  until_time: "08:00",
  reason: "",
};

function AddForm({ target }: { target: RuleTarget }) {
  const t = useMessages(messages);
  const [isWeekly, setWeekly] = useState(false);
  const [values, setValues] = useState(blank);
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const from = isWeekly ? `${values.from_day} ${values.from_time}` : values.from;
  const until = isWeekly ? `${values.until_day} ${values.until_time}` : values.until;
  const isEmpty = isWeekly ? from === until : until !== "" && until <= from;
  const add = useMutation({
    mutationFn: () => {
      const time = isWeekly
        ? { weekly: `${from}-${until}`, zone }
        : { from: new Date(from).toISOString(), until: new Date(until).toISOString() };
      return updateRules(target, { add_freezes: [{ ...time, ...(values.reason && { reason: values.reason }) }] });
    },
    onSuccess: () => setValues(blank),
  });
  const handleSubmit = (event: FormEvent) => {
    event.preventDefault();
    add.mutate();
  };
  const field = (id: keyof typeof values) => ({
    label: t(id),
    value: values[id],
    onChange: (event: { currentTarget: { value: string } }) =>
      setValues({ ...values, [id]: event.currentTarget.value }),
  });
  return (
    <form onSubmit={handleSubmit}>
      <Stack gap="sm">
        <SegmentedControl
          size="xs"
          aria-label={t("repeats")}
          value={isWeekly ? "weekly" : "once"}
          onChange={(value) => setWeekly(value === "weekly")}
          data={[
            { value: "once", label: t("once") },
            { value: "weekly", label: t("every_week") },
          ]}
        />
        {(["from", "until"] as const).map((end) =>
          isWeekly ? (
            <Group key={end} grow>
              <NativeSelect
                {...field(`${end}_day`)}
                data={days.map((day) => ({ value: day, label: dayName(day, "long") }))}
              />
              <TextInput {...field(`${end}_time`)} type="time" required withAsterisk={false} />
            </Group>
          ) : (
            <TextInput key={end} {...field(end)} type="datetime-local" required />
          ),
        )}
        <Text size="xs" c={isEmpty ? "var(--mantine-color-error)" : "dimmed"} role="status">
          {isEmpty ? t("empty_freeze") : t("zone", { zone })}
        </Text>
        <TextInput {...field("reason")} />
        {add.error && <ErrorAlert error={add.error} />}
        <Group justify="flex-end">
          <Button type="submit" loading={add.isPending} disabled={isEmpty}>
            {t("add_freeze")}
          </Button>
        </Group>
      </Stack>
    </form>
  );
}

function RemoveButton({ target, freeze }: { target: RuleTarget; freeze: Freeze }) {
  const { name } = target;
  const t = useMessages(messages);
  const [isConfirming, setConfirming] = useState(false);
  const remove = useMutation({
    mutationFn: () => updateRules(target, { remove_freezes: [freeze] }),
    onSettled: () => setConfirming(false),
    onError: notifyError,
  });
  const hasEnded = () => freeze.until !== undefined && Date.parse(freeze.until) < Date.now();
  return (
    <ConfirmPopover
      opened={isConfirming}
      onClose={() => setConfirming(false)}
      message={t("freeze_question", { name })}
      confirmLabel={t("freeze_action")}
      onConfirm={() => remove.mutate()}
      isLoading={remove.isPending}
    >
      <ActionIcon
        aria-label={t("remove_freeze", { time: describe(freeze) })}
        onClick={() => (hasEnded() ? remove.mutate() : setConfirming(true))}
      >
        <IconTrash size={16} />
      </ActionIcon>
    </ConfirmPopover>
  );
}

export function FreezeEditor(target: RuleTarget) {
  const { name, freezes = [], frozen_until: until } = target;
  const t = useMessages(messages);
  const [isOpen, setOpen] = useState(false);
  const canUpdate = useCanUpdateRules(target);
  const state = until ? t("frozen") : freezes.length > 0 ? String(freezes.length) : t("no_freezes");
  return (
    <>
      <Button
        size="compact-sm"
        variant={until ? "light" : "default"}
        color={until ? "caution" : undefined}
        onClick={() => setOpen(true)}
        aria-label={`${t("freezes_of", { name })}: ${state}`}
        aria-haspopup="dialog"
      >
        {state}
      </Button>
      <Modal opened={isOpen} onClose={() => setOpen(false)} title={t("freezes_of", { name })}>
        <Stack gap="md">
          <Text size="sm" c="dimmed">
            {t("freeze_help")}
          </Text>
          {freezes.map((freeze) => (
            <Group key={JSON.stringify(freeze)} justify="space-between" wrap="nowrap">
              <div>
                <Text size="sm">{describe(freeze)}</Text>
                {freeze.reason && (
                  <Text size="xs" c="dimmed">
                    {freeze.reason}
                  </Text>
                )}
              </div>
              {canUpdate && <RemoveButton target={target} freeze={freeze} />}
            </Group>
          ))}
          {canUpdate && <AddForm target={target} />}
        </Stack>
      </Modal>
    </>
  );
}
