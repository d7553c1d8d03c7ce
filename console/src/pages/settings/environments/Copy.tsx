import { Alert, Button, Group, List, Modal, Skeleton, Stack } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask } from "../../../api/client";
import { Failure } from "../../../components/Failure";
import { notifyDone } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

interface Props {
  name: string;
  from: string;
  close: () => void;
  done: () => void;
}

// Shows the configs of a new environment that is a copy. The server refuses the copy if they have changed by then.
export function Copy({ name, from, close, done }: Props) {
  const t = useTexts(texts);
  const send = (more: { dry_run?: boolean; previewed?: number }) =>
    ask(api.POST("/v1/environments/{env}", { params: { path: { env: name } }, body: { from, ...more } }));
  const preview = useQuery({
    queryKey: ["copy-environment", name, from],
    queryFn: () => send({ dry_run: true }),
    meta: { live: false },
    gcTime: 0,
    retry: false,
  });
  const copy = useMutation({
    mutationFn: (previewed: number) => send({ previewed }),
    onSuccess: ({ configs }) => {
      notifyDone(t("copied", { name, count: configs.length }));
      done();
    },
    onError: () => preview.refetch(),
  });
  const shown = preview.error ? undefined : preview.data;
  const error = preview.error ?? copy.error;
  const title = t("copy_title", { name, from });
  return (
    <Modal opened onClose={close} title={title} size="lg">
      <Stack gap="md" style={{ overflowWrap: "anywhere" }}>
        <Alert color="yellow" style={{ whiteSpace: "pre-line" }}>
          {[
            t("copy_advice", { from }),
            ...(shown?.with_gray_releases ?? []).map((key) => t("copy_gray", { key })),
          ].join("\n")}
        </Alert>
        {preview.isLoading && <Skeleton h={120} />}
        <List size="sm" className="mono" mah={280} style={{ overflow: "auto" }} tabIndex={0} aria-label={title}>
          {shown?.configs.map((key) => (
            <List.Item key={key}>{key}</List.Item>
          ))}
        </List>
        {error && <Failure error={error} />}
        <Group justify="end">
          <Button variant="default" onClick={close}>
            {t("copy_cancel")}
          </Button>
          <Button disabled={!shown} loading={copy.isPending} onClick={() => shown && copy.mutate(shown.revision)}>
            {t("copy", { count: shown?.configs.length ?? 0 })}
          </Button>
        </Group>
      </Stack>
    </Modal>
  );
}
