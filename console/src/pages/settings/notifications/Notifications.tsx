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
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifySuccess, notifyError, notifyWarning } from "../../../components/notify";
import { OneTimeSecrets, useOneTimeSecrets } from "../../../components/OneTimeSecrets";
import { formatDateTime } from "../../../components/RelativeTime";
import { TeamScope } from "../../../components/ScopeSelect";
import { useMessages } from "../../../i18n";
import { deleteSubscription, subscriptionsQuery, testSubscription, type Subscription } from "./queries";
import { DeliveryTable } from "./DeliveryTable";
import { SubscriptionForm } from "./SubscriptionForm";
import { messages } from "./messages";

function Actions({ subscription: { name, form }, edit }: { subscription: Subscription; edit: () => void }) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const [isConfirming, setConfirming] = useState(false);
  const show = () => client.invalidateQueries({ queryKey: ["subscriptions"] });
  const test = useMutation({
    mutationFn: () => testSubscription(name),
    onSuccess: ({ accepted, status, response }) => {
      if (!accepted) notifyError(t("refused", { name, answer: `${status || ""} ${response}`.trim() }));
      else if (form === "email" && response) notifyWarning(t("partly_accepted", { name, answer: response }));
      else notifySuccess(t("accepted", { name }));
    },
    onError: notifyError,
    onSettled: show,
  });
  const remove = useMutation({ mutationFn: () => deleteSubscription(name), onError: notifyError, onSettled: show });
  return (
    <ConfirmPopover
      opened={isConfirming}
      onClose={() => setConfirming(false)}
      message={t("remove_question")}
      confirmLabel={t("remove")}
      onConfirm={() => remove.mutate()}
      isLoading={remove.isPending}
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
            <Menu.Item leftSection={<IconTrash size={15} />} onClick={() => setConfirming(true)}>
              {t("remove")}
            </Menu.Item>
          </Menu.Dropdown>
        </Menu>
      </Box>
    </ConfirmPopover>
  );
}

export default function Notifications() {
  const t = useMessages(messages);
  const { data, error, refetch } = useQuery(subscriptionsQuery);
  const [opened, setOpened] = useState<string>();
  const [form, setForm] = useState<Subscription | "new">();
  const { secrets, show, onDismiss } = useOneTimeSecrets();
  const toggle = ({ name }: Subscription) => setOpened(name === opened ? undefined : name);

  const columns: Column<Subscription>[] = [
    {
      id: "name",
      title: t("name"),
      sortValue: ({ name }) => name,
      cell: (subscription) => {
        const isOpen = subscription.name === opened;
        const Icon = isOpen ? IconChevronDown : IconChevronRight;
        return (
          <UnstyledButton fz="sm" onClick={() => toggle(subscription)} aria-expanded={isOpen} mih={24}>
            <Icon size={14} /> {subscription.name}
          </UnstyledButton>
        );
      },
    },
    {
      id: "place",
      title: t("place"),
      hideOnMobile: true,
      cell: ({ environment, application, team }) =>
        environment || application || team ? (
          <Group gap={6} wrap="nowrap">
            {environment && <EnvironmentBadge name={environment} size="sm" />}
            {team ? (
              <TeamScope team={team} />
            ) : application ? (
              <ApplicationName name={application} />
            ) : (
              t("any_application")
            )}
          </Group>
        ) : (
          t("everywhere")
        ),
    },
    {
      id: "form",
      title: t("form"),
      hideOnMobile: true,
      cell: ({ form: item, address }) => (
        <span>
          {t(item)}{" "}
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
          <Badge color="gray" title={t("paused_explanation")}>
            {t("paused")}
          </Badge>
        ) : failing ? (
          <Badge
            color="failure"
            title={t("failing_since", {
              reason: failing.reason,
              count: failing.attempts,
              time: formatDateTime(new Date(failing.since)),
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
      cell: (subscription) => <Actions subscription={subscription} edit={() => setForm(subscription)} />,
    },
  ];
  return (
    <>
      <Group justify="space-between" mb="md">
        <Text size="sm" c="dimmed">
          {t("help")}
        </Text>
        <Button leftSection={<IconPlus size={16} />} onClick={() => setForm("new")}>
          {t("add")}
        </Button>
      </Group>
      <OneTimeSecrets
        secrets={secrets}
        copyLabel={t("copy")}
        dismissLabel={t("copied")}
        leavePrompt={t("leave")}
        onDismiss={onDismiss}
      />
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} />}
      {!data && !error && <Skeleton h={160} />}
      {data?.length === 0 && <EmptyState mt="xl" icon={<IconBell size={36} stroke={1.5} />} title={t("none")} />}
      {data && data.length > 0 && (
        <DataTable
          label={t("title")}
          columns={columns}
          rows={data}
          id={({ name }) => name}
          onRowClick={toggle}
          renderDetails={({ name }) => name === opened && <DeliveryTable name={name} />}
        />
      )}
      {form && (
        <SubscriptionForm
          subscription={form === "new" ? undefined : form}
          onClose={() => setForm(undefined)}
          onCreated={(name, value) => show({ id: name, title: t("once", { name }), value })}
        />
      )}
    </>
  );
}
