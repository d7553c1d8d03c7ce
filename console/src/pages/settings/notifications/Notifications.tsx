import { useState } from "react";
import { ActionIcon, Badge, Box, Button, EmptyState, Group, Menu, Skeleton, Text, UnstyledButton } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import {
  IconBell,
  IconChevronDown,
  IconChevronRight,
  IconDots,
  IconPencil,
  IconPlus,
  IconSend,
  IconTrash,
} from "@tabler/icons-react";

import { ApplicationName } from "../../../components/ApplicationName";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { DataTable, type Column } from "../../../components/DataTable";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { Failure } from "../../../components/Failure";
import { notifyDone, notifyFailed, notifyWarning } from "../../../components/notify";
import { ShownOnce, useSecrets } from "../../../components/ShownOnce";
import { exactTime } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import { deleteSubscription, subscriptionsQuery, testSubscription, type Subscription } from "./data";
import { Deliveries } from "./Deliveries";
import { SubscriptionForm } from "./SubscriptionForm";
import { texts } from "./texts";

function Actions({ subscription: { name, form }, edit }: { subscription: Subscription; edit: () => void }) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const [isAsked, setAsked] = useState(false);
  const show = () => client.invalidateQueries({ queryKey: ["subscriptions"] });
  const test = useMutation({
    mutationFn: () => testSubscription(name),
    onSuccess: ({ accepted, status, response: answer }) => {
      if (!accepted) notifyFailed(t("refused", { name, answer: `${status || ""} ${answer}`.trim() }));
      else if (form === "email" && answer) notifyWarning(t("partly_accepted", { name, answer }));
      else notifyDone(t("accepted", { name }));
    },
    onError: notifyFailed,
    onSettled: show,
  });
  const remove = useMutation({ mutationFn: () => deleteSubscription(name), onError: notifyFailed, onSettled: show });
  return (
    <ConfirmPopover
      opened={isAsked}
      close={() => setAsked(false)}
      question={t("remove_question")}
      action={t("remove")}
      act={() => remove.mutate()}
      isBusy={remove.isPending}
    >
      <Box display="inline-block">
        <Menu position="bottom-end">
          <Menu.Target>
            <ActionIcon aria-label={t("actions_for", { name })} loading={test.isPending}>
              <IconDots size={17} />
            </ActionIcon>
          </Menu.Target>
          <Menu.Dropdown>
            <Menu.Item leftSection={<IconSend size={15} />} onClick={() => test.mutate()}>
              {t("test")}
            </Menu.Item>
            <Menu.Item leftSection={<IconPencil size={15} />} onClick={edit}>
              {t("edit")}
            </Menu.Item>
            <Menu.Item leftSection={<IconTrash size={15} />} onClick={() => setAsked(true)}>
              {t("remove")}
            </Menu.Item>
          </Menu.Dropdown>
        </Menu>
      </Box>
    </ConfirmPopover>
  );
}

export default function Notifications() {
  const t = useTexts(texts);
  const { data, error, refetch } = useQuery(subscriptionsQuery);
  const [opened, setOpened] = useState<string>();
  const [form, setForm] = useState<Subscription | "new">();
  const { secrets, show, done } = useSecrets();
  const toggle = ({ name }: Subscription) => setOpened(name === opened ? undefined : name);

  const columns: Column<Subscription>[] = [
    {
      id: "name",
      title: t("name"),
      sort: ({ name }) => name,
      cell: (one) => {
        const isOpen = one.name === opened;
        const Icon = isOpen ? IconChevronDown : IconChevronRight;
        return (
          <UnstyledButton fz="sm" onClick={() => toggle(one)} aria-expanded={isOpen} mih={24}>
            <Icon size={14} /> {one.name}
          </UnstyledButton>
        );
      },
    },
    {
      id: "place",
      title: t("place"),
      wide: true,
      cell: ({ environment, application }) =>
        environment || application ? (
          <Group gap={6} wrap="nowrap">
            {environment && <EnvironmentBadge name={environment} size="sm" />}
            {application ? <ApplicationName name={application} /> : t("any_application")}
          </Group>
        ) : (
          t("everywhere")
        ),
    },
    {
      id: "form",
      title: t("form"),
      wide: true,
      cell: ({ form: one, address }) => (
        <span>
          {t(one)}{" "}
          <Text span size="xs" c="dimmed" className="mono" title={address}>
            {address}
          </Text>
        </span>
      ),
    },
    {
      id: "state",
      title: t("state"),
      width: 120,
      cell: ({ failing, paused }) =>
        paused ? (
          <Badge color="gray" title={t("paused_why")}>
            {t("paused")}
          </Badge>
        ) : failing ? (
          <Badge
            color="failure"
            title={t("failing_since", {
              reason: failing.reason,
              count: failing.attempts,
              time: exactTime(new Date(failing.since)),
            })}
          >
            {t("failing")}
          </Badge>
        ) : (
          <Badge color="gray">{t("active")}</Badge>
        ),
    },
    {
      id: "actions",
      title: t("actions"),
      width: 80,
      align: "right",
      cell: (one) => <Actions subscription={one} edit={() => setForm(one)} />,
    },
  ];
  return (
    <>
      <Group justify="space-between" mb="md">
        <Text size="sm" c="dimmed">
          {t("advice")}
        </Text>
        <Button leftSection={<IconPlus size={16} />} onClick={() => setForm("new")}>
          {t("add")}
        </Button>
      </Group>
      <ShownOnce secrets={secrets} copy={t("copy")} copied={t("copied")} leave={t("leave")} done={done} />
      {error && <Failure error={error} retry={() => void refetch()} />}
      {!data && !error && <Skeleton h={160} />}
      {data?.length === 0 && <EmptyState mt="xl" icon={<IconBell size={36} stroke={1.5} />} title={t("none")} />}
      {data && data.length > 0 && (
        <DataTable
          label={t("title")}
          columns={columns}
          rows={data}
          id={({ name }) => name}
          open={toggle}
          details={({ name }) => name === opened && <Deliveries name={name} />}
        />
      )}
      {form && (
        <SubscriptionForm
          subscription={form === "new" ? undefined : form}
          close={() => setForm(undefined)}
          made={(name, value) => show({ id: name, title: t("once", { name }), value })}
        />
      )}
    </>
  );
}
