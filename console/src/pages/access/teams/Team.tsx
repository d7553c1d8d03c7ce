// One team. Its administrators can change it here; the others see it.
import { useState, type ReactNode } from "react";
import { Anchor, Button, Group, Paper, Stack, Table, Text, TextInput, Title } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../../api/client";
import { environmentsQuery, useMayEverywhere } from "../../../api/rights";
import { useRunsTeam } from "../../../api/teams";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { Freezes } from "../../settings/environments/Freezes";
import { RequiredSteps } from "../../settings/environments/RequiredSteps";
import { Approvals } from "../../settings/environments/Rules";
import { Applications } from "./Applications";
import { Grants } from "./Grants";
import { Members } from "./Members";
import { texts } from "./texts";

interface Props {
  team: Schemas["Team"];
}

function Section({ title, advice, children }: { title: string; advice: string; children: ReactNode }) {
  return (
    <Paper withBorder p="md" component="section" aria-label={title}>
      <Title order={3} size="h5">
        {title}
      </Title>
      <Text size="xs" c="dimmed" mb="sm">
        {advice}
      </Text>
      <Stack gap="sm">{children}</Stack>
    </Paper>
  );
}

function Rules({ team }: Props) {
  const t = useTexts(texts);
  const runs = useRunsTeam();
  const environments = useQuery(environmentsQuery).data ?? [];
  const row = (env: string) => {
    const rules = team.rules.find((one) => one.environment === env);
    const ruled = { ...rules, name: t("team_in", { team: team.name, env }), ofTeam: { name: team.name, env } };
    const cells = runs(team.name, env)
      ? { approvals: <Approvals {...ruled} />, freezes: <Freezes {...ruled} />, steps: <RequiredSteps {...ruled} /> }
      : { approvals: rules?.approvals, freezes: rules?.freezes?.length, steps: rules?.steps && t("required") };
    return (
      <Table.Tr key={env}>
        <Table.Td>
          <EnvironmentBadge name={env} />
        </Table.Td>
        <Table.Td>{cells.approvals ?? "–"}</Table.Td>
        <Table.Td>{cells.freezes ?? "–"}</Table.Td>
        <Table.Td>{cells.steps ?? "–"}</Table.Td>
      </Table.Tr>
    );
  };
  return (
    <Table aria-label={t("rules")} layout="fixed" horizontalSpacing={4}>
      <Table.Thead>
        <Table.Tr>
          {(["environment", "approvals", "freezes", "steps"] as const).map((id) => (
            <Table.Th key={id}>{t(id)}</Table.Th>
          ))}
        </Table.Tr>
      </Table.Thead>
      <Table.Tbody>{environments.map((one) => row(one.name))}</Table.Tbody>
    </Table>
  );
}

function Delete({ team: { name, applications }, close }: Props & { close: () => void }) {
  const t = useTexts(texts);
  const [asked, setAsked] = useState(false);
  const remove = useMutation({
    mutationFn: () => ask(api.DELETE("/v1/teams/{name}", { params: { path: { name } } })),
    onSuccess: close,
    onError: notifyFailed,
  });
  const isEmpty = applications.length === 0;
  return (
    <ConfirmPopover
      opened={asked}
      close={() => setAsked(false)}
      question={t(isEmpty ? "delete_question" : "delete_applications", { name })}
      action={isEmpty ? t("delete") : ""}
      act={() => remove.mutate()}
      isBusy={remove.isPending}
    >
      <Button variant="default" onClick={() => setAsked(true)}>
        {t("delete")}
      </Button>
    </ConfirmPopover>
  );
}

export function Team({ team, close }: Props & { close: () => void }) {
  const t = useTexts(texts);
  const runs = useRunsTeam()(team.name);
  const deletes = useMayEverywhere()("manage_users");
  const describe = (description: string) => {
    if (description === team.description) return;
    const params = { path: { name: team.name } };
    ask(api.PUT("/v1/teams/{name}", { params, body: { description } })).catch(notifyFailed);
  };
  return (
    <Stack gap="md">
      <Group justify="space-between">
        <div>
          <Anchor component="button" size="sm" onClick={close}>
            {t("all")}
          </Anchor>
          <Title order={2} size="h3">
            {team.name}
          </Title>
        </div>
        {deletes && <Delete team={team} close={close} />}
      </Group>
      {runs ? (
        <TextInput
          key={team.description}
          label={t("description")}
          defaultValue={team.description}
          onBlur={(event) => describe(event.currentTarget.value)}
        />
      ) : (
        <Text size="sm">{team.description}</Text>
      )}
      <Section title={t("members")} advice={t("members_advice")}>
        <Members team={team} runs={runs} />
      </Section>
      <Section title={t("roles")} advice={t("roles_advice")}>
        <Grants team={team} runs={runs} />
      </Section>
      <Section title={t("applications")} advice={t("applications_advice")}>
        <Applications team={team} runs={runs} />
      </Section>
      <Section title={t("rules")} advice={t("rules_advice")}>
        <Rules team={team} />
      </Section>
    </Stack>
  );
}
