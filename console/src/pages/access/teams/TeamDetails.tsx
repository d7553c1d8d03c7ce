// One team. Its administrators can change it here; the others see it.
import { useState, type ReactNode } from "react";
import { Anchor, Button, Group, Paper, Stack, Table, Text, TextInput, Title } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "../../../api/client";
import { environmentsQuery, useCanEverywhere } from "../../../api/authorization";
import { useIsTeamAdmin } from "../../../api/teams";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { FreezeEditor } from "../../settings/environments/FreezeEditor";
import { RequiredSteps } from "../../settings/environments/RequiredSteps";
import { ApprovalsSelect, QuickRollbackSwitch } from "../../settings/environments/Rules";
import { TeamApplications } from "./TeamApplications";
import { TeamGrants } from "./TeamGrants";
import { TeamMembers } from "./TeamMembers";
import { messages } from "./messages";

interface Props {
  team: Schemas["Team"];
}

function Section({ title, description, children }: { title: string; description: string; children: ReactNode }) {
  return (
    <Paper withBorder p="md" component="section" aria-label={title}>
      <Title order={3} size="h5">
        {title}
      </Title>
      <Text size="xs" c="dimmed" mb="sm">
        {description}
      </Text>
      <Stack gap="sm">{children}</Stack>
    </Paper>
  );
}

function Rules({ team }: Props) {
  const t = useMessages(messages);
  const environments = useQuery(environmentsQuery).data ?? [];
  const row = ({ name: env, allow_quick_rollback: isAllowed = false }: Schemas["Environment"]) => {
    const rules = team.rules.find((rule) => rule.environment === env);
    const target = { ...rules, name: t("team_in", { team: team.name, env }), team: { name: team.name, env } };
    return (
      <Table.Tr key={env}>
        <Table.Td>
          <EnvironmentBadge name={env} />
        </Table.Td>
        <Table.Td>
          <ApprovalsSelect {...target} />
        </Table.Td>
        <Table.Td>
          <FreezeEditor {...target} />
        </Table.Td>
        <Table.Td>
          <RequiredSteps {...target} />
        </Table.Td>
        <Table.Td>
          <QuickRollbackSwitch {...target} checked={rules?.quick_rollback ?? false} isAllowed={isAllowed} />
        </Table.Td>
      </Table.Tr>
    );
  };
  return (
    <Table aria-label={t("rules")} layout="fixed" horizontalSpacing={4}>
      <Table.Thead>
        <Table.Tr>
          {(["environment", "approvals", "freezes", "steps", "quick"] as const).map((id) => (
            <Table.Th key={id}>{t(id)}</Table.Th>
          ))}
        </Table.Tr>
      </Table.Thead>
      <Table.Tbody>{environments.map(row)}</Table.Tbody>
    </Table>
  );
}

function DeleteButton({ team: { name, applications }, onClose }: Props & { onClose: () => void }) {
  const t = useMessages(messages);
  const [isConfirming, setConfirming] = useState(false);
  const remove = useMutation({
    mutationFn: () => unwrap(api.DELETE("/v1/teams/{name}", { params: { path: { name } } })),
    onSuccess: onClose,
    onError: notifyError,
  });
  const isEmpty = applications.length === 0;
  return (
    <ConfirmPopover
      opened={isConfirming}
      onClose={() => setConfirming(false)}
      message={t(isEmpty ? "delete_question" : "delete_applications", { name })}
      confirmLabel={isEmpty ? t("delete") : ""}
      onConfirm={() => remove.mutate()}
      isLoading={remove.isPending}
    >
      <Button variant="default" onClick={() => setConfirming(true)}>
        {t("delete")}
      </Button>
    </ConfirmPopover>
  );
}

export function TeamDetails({ team, onClose }: Props & { onClose: () => void }) {
  const t = useMessages(messages);
  const isTeamAdmin = useIsTeamAdmin()(team.name);
  const canDelete = useCanEverywhere()("manage_users");
  const describe = (description: string) => {
    if (description === team.description) return;
    const params = { path: { name: team.name } };
    unwrap(api.PUT("/v1/teams/{name}", { params, body: { description } })).catch(notifyError);
  };
  return (
    <Stack gap="md">
      <Group justify="space-between">
        <div>
          <Anchor component="button" size="sm" onClick={onClose}>
            {t("all")}
          </Anchor>
          <Title order={2} size="h3">
            {team.name}
          </Title>
        </div>
        {canDelete && <DeleteButton team={team} onClose={onClose} />}
      </Group>
      {isTeamAdmin ? (
        <TextInput
          key={team.description}
          label={t("description")}
          defaultValue={team.description}
          onBlur={(event) => describe(event.currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && !event.nativeEvent.isComposing && event.currentTarget.blur()}
        />
      ) : (
        <Text size="sm">{team.description}</Text>
      )}
      <Section title={t("members")} description={t("members_help")}>
        <TeamMembers team={team} isTeamAdmin={isTeamAdmin} />
      </Section>
      <Section title={t("roles")} description={t("roles_help")}>
        <TeamGrants team={team} isTeamAdmin={isTeamAdmin} />
      </Section>
      <Section title={t("applications")} description={t("applications_help")}>
        <TeamApplications team={team} isTeamAdmin={isTeamAdmin} />
      </Section>
      <Section title={t("rules")} description={t("rules_help")}>
        <Rules team={team} />
      </Section>
    </Stack>
  );
}
