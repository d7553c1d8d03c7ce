import { useState } from "react";
import { Alert, Button, Checkbox, Group, Loader, Modal, Select, Stack } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask } from "../api/client";
import { dependsOn } from "../api/dependencies";
import { isConflict, messageOf } from "../api/errors";
import { applicationsQuery, environmentsQuery, useMay } from "../api/rights";
import { useApplicationOption } from "../components/ApplicationName";
import { Failure } from "../components/Failure";
import { StepsNotice, useFollowRollout } from "../components/gray/rollouts";
import { notifyDone } from "../components/notify";
import { useTexts } from "../i18n";
import { Choose } from "./Choose";
import { isZip, pack, type Chosen } from "./files";
import { Preview } from "./Preview";
import { texts } from "./texts";

interface Target {
  env: string;
  app: string | undefined; // absent: the zip says which applications
  force: boolean;
}

function send(zip: Blob, { env, app, force }: Target, dry_run: boolean) {
  const query = { dry_run, force: force || undefined };
  const more = {
    body: zip as unknown as string, // the generated type of a binary body
    bodySerializer: (body: unknown) => body as Blob,
    headers: { "Content-Type": "application/zip" },
  };
  return app === undefined
    ? ask(api.POST("/v1/import/{env}", { params: { path: { env }, query }, ...more }))
    : ask(api.POST("/v1/import/{env}/{app}", { params: { path: { env, app }, query }, ...more }));
}

// Files become configs of an application; what would change is shown before anything does.
export default function Import({ app: given, close }: { app?: string; close: () => void }) {
  const t = useTexts(texts);
  const applicationOption = useApplicationOption();
  const may = useMay();
  const followRollout = useFollowRollout();
  const [chosen, setChosen] = useState<Chosen[]>();
  const [env, setEnv] = useState<string>();
  const [application, setApplication] = useState<string | null>(null);
  const [force, setForce] = useState(false);

  const all = useQuery(environmentsQuery).data ?? [];
  const environments = all
    .map((one) => one.name)
    .filter((environment) => may("publish", { environment, ...(given && { application: given }) }));
  const applications = useQuery(applicationsQuery).data ?? [];
  const target: Target = { env: env ?? environments[0] ?? "", app: given ?? application ?? undefined, force };
  const needsApplication = chosen !== undefined && given === undefined && !isZip(chosen);
  const isReady = chosen !== undefined && target.env !== "" && (!needsApplication || application !== null);

  const preview = useQuery({
    queryKey: ["import", target, chosen?.map(({ path, file }) => [path, file.size, file.lastModified])],
    queryFn: async () => {
      const { zip, files } = await pack(chosen ?? []);
      return { zip, files, result: await send(zip, target, true) };
    },
    enabled: isReady,
    retry: false,
    meta: dependsOn(["config", "schema"], target),
  });
  const run = useMutation({
    mutationFn: (zip: Blob) => send(zip, target, false),
    onSuccess: ({ published, deleted, rollout }) => {
      if (!rollout) notifyDone(t("done", { count: published.filter((one) => !one.unchanged).length + deleted.length }));
      followRollout({ rollout, published });
      close();
    },
  });
  const result = preview.data?.result;
  const count = result ? result.published.filter((one) => !one.unchanged).length + result.deleted.length : 0;
  const error = run.error ?? preview.error;
  const refusal = result?.refused && messageOf(result.refused);

  return (
    <Modal opened onClose={close} title={given ? t("title_app", { app: given }) : t("title")} size="lg">
      <Stack gap="md">
        <Group align="end" grow>
          <Select
            label={t("environment")}
            data={environments}
            value={target.env}
            onChange={(value) => setEnv(value ?? undefined)}
            allowDeselect={false}
          />
          {needsApplication && (
            <Select
              label={t("application")}
              data={applications.map((one) => applicationOption(one.name))}
              value={application}
              onChange={setApplication}
              searchable
              placeholder={t("application_advice")}
            />
          )}
        </Group>
        {!chosen && <Choose choose={setChosen} />}
        {isReady && preview.isPending && <Loader size="sm" />}
        {preview.data && <Preview {...preview.data} application={target.app} />}
        <StepsNotice environments={[target.env]} apps={target.app ? [target.app] : []} />
        {refusal && (
          <Alert color="yellow" py="xs">
            {refusal}
          </Alert>
        )}
        {error && <Failure error={error} />}
        {(isConflict(error) || force) && (
          <Checkbox label={t("force")} checked={force} onChange={(event) => setForce(event.currentTarget.checked)} />
        )}
        <Group justify="end">
          {chosen && (
            <Button variant="subtle" mr="auto" onClick={() => setChosen(undefined)}>
              {t("others")}
            </Button>
          )}
          <Button variant="default" onClick={close}>
            {t("cancel")}
          </Button>
          <Button
            disabled={count === 0 || refusal !== undefined}
            loading={run.isPending}
            onClick={() => preview.data && run.mutate(preview.data.zip)}
          >
            {count === 0 ? t("import") : t("import_to", { count, environment: target.env })}
          </Button>
        </Group>
      </Stack>
    </Modal>
  );
}
