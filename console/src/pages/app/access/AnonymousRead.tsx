import { useState } from "react";
import { Button, Group, MultiSelect } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask } from "../../../api/client";
import { applicationsQuery } from "../../../api/rights";
import { notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

// Chooses the environments in which the application is read without a credential.
export function AnonymousRead({ app, environments }: { app: string; environments: string[] }) {
  const t = useTexts(texts);
  const applications = useQuery(applicationsQuery);
  const stored = applications.data?.find((one) => one.name === app)?.anonymous_read ?? [];
  // Only the changes are sent, so they do not undo those of another user.
  const [changes, setChanges] = useState<Record<string, boolean>>({});
  const choose = (names: string[]) => {
    const changed = environments.filter((one) => names.includes(one) !== stored.includes(one));
    setChanges(Object.fromEntries(changed.map((one) => [one, names.includes(one)])));
  };
  const save = useMutation({
    mutationFn: () =>
      ask(api.PUT("/v1/applications/{app}", { params: { path: { app } }, body: { anonymous_read: changes } })),
    onSuccess: async () => {
      await applications.refetch();
      setChanges({});
    },
    onError: notifyFailed,
  });
  return (
    <Group mb="md" align="flex-end">
      <MultiSelect
        label={t("open")}
        description={t("open_advice")}
        data={environments}
        value={environments.filter((one) => changes[one] ?? stored.includes(one))}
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
