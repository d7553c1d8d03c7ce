import { useState } from "react";
import { Badge, Button, Group, Paper, Skeleton, Text } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";

import { abandonGray, grayTextQuery, promoteGray, putGray, type Gray } from "../../../api/gray";
import { parseKey } from "../../../api/keys";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { Failure } from "../../../components/Failure";
import { ConfigLink } from "../../../components/links";
import { MissingNodes } from "../../../components/MissingNodes";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { exactTime, Time } from "../../../components/Time";
import { Difference } from "../../../editor/Difference";
import { useTexts } from "../../../i18n";
import { releaseQuery, type Release } from "../data";
import GrayForm from "./GrayForm";
import { texts } from "./texts";

// The published text and the gray one.
function Changed({ gray, newest }: { gray: Gray; newest: Release }) {
  const t = useTexts(texts);
  const text = useQuery(grayTextQuery(gray));
  const live = useQuery({ ...releaseQuery(parseKey(gray.key), newest.version), enabled: !newest.deleted });
  const failed = [text, live].find((query) => query.error);
  if (failed) return <Failure error={failed.error} retry={() => void failed.refetch()} />;
  if (text.data === undefined || (!newest.deleted && !live.data)) return <Skeleton h={80} />;
  return (
    <Difference
      before={live.data?.content ?? ""}
      after={text.data}
      format={gray.format}
      beforeLabel={{ name: newest.deleted ? t("nothing") : t("published_version", { version: newest.version }) }}
      afterLabel={{ name: gray.name }}
      height="24rem"
    />
  );
}

function Rule({ percent, labels, addresses }: Gray) {
  const t = useTexts(texts);
  const some = [...labels, ...addresses];
  return (
    <Group gap={6}>
      <Text size="sm">{t(some.length > 0 ? "share_of" : "share", { percent })}</Text>
      {some.map((one) => (
        <Badge key={one} color="gray" className="mono">
          {one}
        </Badge>
      ))}
    </Group>
  );
}

// What happens next by itself.
function Progress({ steps, held, problem }: Gray) {
  const t = useTexts(texts);
  if (!steps) return null;
  const [next, ...later] = steps.percents;
  const time = steps.due ? exactTime(new Date(steps.due)) : "";
  return (
    <Text size="sm" component="div">
      {!held && next !== undefined && t("next", { percent: next, time })}
      {!held && next === undefined && steps.then_promote && t("then_promoted", { time })}
      {!held && next === undefined && !steps.then_promote && steps.due && t("guarded_until", { time })}
      {!held && later.length > 0 && `, ${t("goes_on", { percents: later.join(", ") })}`}
      {problem && (
        <Text size="sm" c="red">
          {problem}
        </Text>
      )}
    </Text>
  );
}

export function GrayCard({ gray, newest, mayChange }: { gray: Gray; newest: Release; mayChange: boolean }) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const [asked, setAsked] = useState<"promote" | "abandon">();
  const [open, setOpen] = useState<"difference" | "form">();
  const [edited, setEdited] = useState(gray); // as it was when the form was opened: a newer one replaces no input
  const key = parseKey(gray.key);
  const text = useQuery({ ...grayTextQuery(edited), enabled: open === "form" });
  const show = () => client.invalidateQueries({ predicate: (query) => query.meta?.["live"] !== false });

  const promote = useMutation({
    mutationFn: () => promoteGray(gray),
    onSuccess: ({ version }) => notifyDone(t("promoted", { version })),
    onError: notifyFailed,
    onSettled: show,
  });
  const abandon = useMutation({ mutationFn: () => abandonGray(gray), onError: notifyFailed, onSettled: show });
  const hold = useMutation({
    mutationFn: () => putGray(key, gray.name, gray, { held: !gray.held }),
    onError: notifyFailed,
    onSettled: show,
  });

  return (
    <Paper withBorder p="md" component="section" aria-label={gray.name}>
      <Group justify="space-between" align="start">
        <div>
          <Group gap="xs" mb={4}>
            <Text fw={600}>{gray.name}</Text>
            {gray.held && <Badge color="orange">{t("held")}</Badge>}
            <Text size="sm">
              <ConfigLink to={key} tab="instances">
                {t("instances", { count: gray.instances })}
              </ConfigLink>
            </Text>
          </Group>
          <MissingNodes nodes={gray.missing_nodes} />
          <Rule {...gray} />
          <Progress {...gray} />
          {gray.together_with && <Text size="sm">{t("together", { keys: gray.together_with.join(", ") })}</Text>}
          <Text size="xs" c="dimmed" mt={4}>
            {t("by", { author: gray.author })}, <Time at={gray.started} />
            {gray.comment && ` · ${gray.comment}`}
          </Text>
        </div>
        <Group gap="xs">
          <Button
            size="xs"
            variant="subtle"
            onClick={() => setOpen(open === "difference" ? undefined : "difference")}
            aria-expanded={open === "difference"}
          >
            {t(open === "difference" ? "hide" : "differences")}
          </Button>
          {mayChange && (
            <>
              {gray.steps && (
                <Button size="xs" variant="default" onClick={() => hold.mutate()} loading={hold.isPending}>
                  {t(gray.held ? "resume" : "hold")}
                </Button>
              )}
              <Button
                size="xs"
                variant="default"
                onClick={() => {
                  setEdited(gray);
                  setOpen(open === "form" ? undefined : "form");
                }}
              >
                {t("change")}
              </Button>
              <ConfirmPopover
                opened={asked === "abandon"}
                close={() => setAsked(undefined)}
                question={t("abandon_question")}
                action={t("abandon")}
                act={() => abandon.mutate()}
                isBusy={abandon.isPending}
              >
                <Button size="xs" variant="default" onClick={() => setAsked("abandon")}>
                  {t("abandon")}
                </Button>
              </ConfirmPopover>
              <ConfirmPopover
                opened={asked === "promote"}
                close={() => setAsked(undefined)}
                question={t("promote_question", { env: key.env })}
                action={t("promote")}
                act={() => promote.mutate()}
                isBusy={promote.isPending}
              >
                <Button size="xs" onClick={() => setAsked("promote")}>
                  {t("promote")}
                </Button>
              </ConfirmPopover>
            </>
          )}
        </Group>
      </Group>
      {open === "difference" && (
        <div style={{ marginTop: 12 }}>
          <Changed gray={gray} newest={newest} />
        </div>
      )}
      {open === "form" && text.error && <Failure error={text.error} />}
      {open === "form" && text.data !== undefined && (
        <div style={{ marginTop: 12 }}>
          <GrayForm
            configKey={key}
            gray={edited}
            text={text.data}
            format={edited.format}
            close={() => setOpen(undefined)}
          />
        </div>
      )}
    </Paper>
  );
}
