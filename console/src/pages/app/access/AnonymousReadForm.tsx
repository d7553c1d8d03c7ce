import { useState } from "react";
import { Button, Group, MultiSelect } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, unwrap } from "../../../api/client";
import { applicationsQuery } from "../../../api/authorization";
import { notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";

// Chooses the environments in which the application is read without a credential.
export function AnonymousReadForm({ app, environments }: { app: string; environments: string[] }) {
  const t = useMessages(messages);
  const applications = useQuery(applicationsQuery);
  const stored = applications.data?.find((item) => item.name === app)?.anonymous_read ?? [];
  // Only the changes are sent, so they do not undo those of another user.
  const [changes, setChanges] = useState<Record<string, boolean>>({});
  const choose = (names: string[]) => {
    const changed = environments.filter((environment) => names.includes(environment) !== stored.includes(environment));
    setChanges(Object.fromEntries(changed.map((item) => [item, names.includes(item)])));
  };
  const save = useMutation({
    mutationFn: () =>
      unwrap(api.PUT("/v1/applications/{app}", { params: { path: { app } }, body: { anonymous_read: changes } })),
    onSuccess: async () => {
      await applications.refetch();
      setChanges({});
    },
    onError: notifyError,
  });
  return (
    <Group mb="md" align="flex-end">
      <MultiSelect
        label={t("open")}
        description={t("open_help")}
        data={environments}
        value={environments.filter((environment) => changes[environment] ?? stored.includes(environment))}
        onChange={choose}
      />
      <Button
        variant="default"
        disabled={Object.keys(changes).length === 0}
        loading={save.isPending}
        onClick={() => save.mutate()}
      >
        {t("save")}
      </Button>
    </Group>
  );
}
