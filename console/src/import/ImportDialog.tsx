import { useState } from "react";
import { Alert, Button, Checkbox, Group, Loader, Modal, Select, Stack } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, unwrap } from "../api/client";
import { dependsOn } from "../api/dependencies";
import { isConflict, formatError } from "../api/errors";
import { applicationsQuery, environmentsQuery, useCan } from "../api/authorization";
import { useApplicationOption } from "../components/ApplicationName";
import { ErrorAlert } from "../components/ErrorAlert";
import { StepsNotice, useFollowChanges } from "../components/changes/publishing";
import { notifyError, notifySuccess } from "../components/notify";
import { useMessages } from "../i18n";
import { FileDropzone } from "./FileDropzone";
import { isZip, buildArchive, type SelectedFile } from "./files";
import { ImportPreview } from "./ImportPreview";
import { messages } from "./messages";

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
    ? unwrap(api.POST("/v1/import/{env}", { params: { path: { env }, query }, ...more }))
    : unwrap(api.POST("/v1/import/{env}/{app}", { params: { path: { env, app }, query }, ...more }));
}

// Imports files as configs, after a preview of the changes.
export default function ImportDialog({ app: fixedApp, onClose }: { app?: string; onClose: () => void }) {
  const t = useMessages(messages);
  const applicationOption = useApplicationOption();
  const can = useCan();
  const followChanges = useFollowChanges();
  const [selected, setSelected] = useState<SelectedFile[]>();
  const [env, setEnv] = useState<string>();
  const [application, setApplication] = useState<string | null>(null);
  const [force, setForce] = useState(false);

  const all = useQuery(environmentsQuery).data ?? [];
  const environments = all
    .map((item) => item.name)
    .filter((environment) => can("publish", { environment, ...(fixedApp && { application: fixedApp }) }));
  const applications = useQuery(applicationsQuery).data ?? [];
  const target: Target = { env: env ?? environments[0] ?? "", app: fixedApp ?? application ?? undefined, force };
  const needsApplication = selected !== undefined && fixedApp === undefined && !isZip(selected);
  const isReady = selected !== undefined && target.env !== "" && (!needsApplication || application !== null);

  const preview = useQuery({
    queryKey: ["import", target, selected?.map(({ path, file }) => [path, file.size, file.lastModified])],
    queryFn: async () => {
      const { zip, files } = await buildArchive(selected ?? []);
      return { zip, files, result: await send(zip, target, true) };
    },
    enabled: isReady,
    retry: false,
    meta: dependsOn(["config", "schema"], target),
  });
  const run = useMutation({
    mutationFn: (zip: Blob) => send(zip, target, false),
    onSuccess: ({ published, deleted, changes, refused_applications: refused = [] }) => {
      for (const rejection of refused) notifyError(rejection.reason);
      if (!followChanges({ changes, published }))
        notifySuccess(t("done", { count: published.filter((item) => !item.unchanged).length + deleted.length }));
      onClose();
    },
  });
  const result = preview.data?.result;
  const count = result ? result.published.filter((item) => !item.unchanged).length + result.deleted.length : 0;
  const error = run.error ?? preview.error;
  const rejection = result?.refused && formatError(result.refused);

  return (
    <Modal opened onClose={onClose} title={fixedApp ? t("title_app", { app: fixedApp }) : t("title")} size="lg">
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
              data={applications.map((application) => applicationOption(application.name))}
              value={application}
              onChange={setApplication}
              searchable
              placeholder={t("application_help")}
            />
          )}
        </Group>
        {!selected && <FileDropzone onSelect={setSelected} />}
        {isReady && preview.isPending && <Loader size="sm" />}
        {preview.data && <ImportPreview {...preview.data} application={target.app} />}
        <StepsNotice environments={[target.env]} apps={target.app ? [target.app] : []} />
        {rejection && (
          <Alert color="yellow" py="xs">
            {rejection}
          </Alert>
        )}
        {error && <ErrorAlert error={error} />}
        {(isConflict(error) || force) && (
          <Checkbox label={t("force")} checked={force} onChange={(event) => setForce(event.currentTarget.checked)} />
        )}
        <Group justify="end">
          {selected && (
            <Button variant="subtle" mr="auto" onClick={() => setSelected(undefined)}>
              {t("others")}
            </Button>
          )}
          <Button variant="default" onClick={onClose}>
            {t("cancel")}
          </Button>
          <Button
            disabled={count === 0 || rejection !== undefined}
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
